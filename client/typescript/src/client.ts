// The methods of the client, except those of shop.ts.

import type { ClientOptions, Core } from "./core.js";
import { isRefused, ownProblem, type PendingWrite, Refused } from "./errors.js";
import type * as t from "./openapi.js";
import { type ReadOptions, Requests, type Rows, type Values, withQuery } from "./requests.js";
import type { WriteOptions } from "./requests.js";
import type { Input, Method, Output, PathOf, Query } from "./routes.js";
import { ShopMethods } from "./shop.js";
import { required, toJson, toListed, toText, type WithDates } from "./values.js";

/** The store replies to a request for changes after this time if there is none. */
const FEED_WAIT_MS = 5000;
const FEED_LIMIT = 1000;

export interface SheetOptions extends Omit<WriteOptions, "ifVersion"> {
  /** Reports the result, and changes nothing. */
  dryRun?: boolean | undefined;
}

/** A position in the change feed, as JSON. It is valid only in its cluster. */
export interface Position {
  cluster: string;
  after: number;
}

/** Changes, and the position after them. Store their effect and the position in one step. */
export interface FeedPage {
  changes: t.Change[];
  position: Position;
}

type FeedOptions = ReadOptions & { kinds?: readonly string[]; location?: string | undefined };

/** A client of a store. Concurrent calls may share it. */
export class Client extends ShopMethods {
  readonly #core: Core;
  readonly #requests: Requests;

  /** `urls` are facades or nodes of one store, as a list or separated by commas. */
  constructor(urls: string | readonly string[], options: ClientOptions = {}) {
    const requests = new Requests(urls, options);
    super(requests);
    this.#requests = requests;
    this.#core = requests.core;
  }

  /** The newest log index of all replies. Reads with `session` consistency reflect it. */
  get sessionIndex(): number {
    return this.#core.sessionIndex;
  }

  /** Makes session reads include the writes of the client with this `sessionIndex`. */
  advanceSession(index: number): void {
    if (index > this.#core.sessionIndex) {
      this.#core.sessionIndex = index;
    }
  }

  /** Sends JSON to any route below `/v1/`, with the same retries as the other methods. */
  request<M extends Method, P extends PathOf<M>>(
    method: M,
    path: P,
    input: Input<M, P> & WriteOptions,
  ): Promise<Output<M, P>> {
    return this.#requests.send(method, path, input);
  }

  /** Returns a write of `request` without sending it. Store it, and pass it to `resume`. */
  async prepare<M extends Exclude<Method, "GET">, P extends PathOf<M>>(
    method: M,
    path: P,
    input: Input<M, P> & WriteOptions,
  ): Promise<PendingWrite> {
    return this.#core.prepare(this.#requests.toCall(method, path, input));
  }

  /**
   * Sends the write of `prepare` or of an `OutcomeUnknown`, in any process, and returns its reply.
   * The write is not applied twice even if the store has forgotten its key, and a store that was
   * restored since then refuses it.
   */
  async resume<Reply = unknown>(pending: PendingWrite, options: ReadOptions = {}): Promise<Reply> {
    const { method, path, key, since, cluster = null } = pending;
    const isDated = Number.isSafeInteger(since) && (cluster === null || /^[!-~]+$/.test(cluster));
    if (typeof key !== "string" || !isDated || method === "GET") {
      throw new TypeError("cannot resume the write: pass `pending` of an error, or of `prepare`");
    }
    const body = toJson(pending.body ?? undefined);
    const ifVersion = pending.if_version ?? undefined;
    const call = { method, path, body, key, ifVersion, signal: options.signal };
    return (await this.#core.call(call, { since, cluster })).document as Reply;
  }

  getItem(id: number, options?: ReadOptions): Promise<t.Item> {
    return this.request("GET", "/v1/items/{id}", { ...options, path: { id } });
  }

  /** Reads the items of a cart at one log index, in this order, without the unknown ones. */
  getItems(ids: Iterable<number>, options?: ReadOptions): Promise<t.Item[]> {
    return this.#readItems("ids", [...ids], options);
  }

  /** Does the same as `getItems` for SKUs. */
  getItemsBySku(skus: Iterable<string>, options?: ReadOptions): Promise<t.Item[]> {
    return this.#readItems("skus", [...skus], options);
  }

  /** Iterates over the matching items. `limit` is the size of a page. */
  listItems(query?: Query<"/v1/items">, options?: ReadOptions): Rows<t.Item> {
    return this.#rows("/v1/items", "items", query, options);
  }

  /** Creates an item with a new number. */
  createItem(body: t.NewItem, options?: WriteOptions): Promise<t.Item> {
    return this.request("POST", "/v1/items", { ...options, body });
  }

  /** Changes the given fields of an item. */
  patchItem(id: number, body: t.PatchItem, options?: WriteOptions): Promise<t.Item> {
    return this.request("PATCH", "/v1/items/{id}", { ...options, path: { id }, body });
  }

  /** Does the same as `patchItem` for the item with this SKU. */
  patchItemBySku(sku: string, body: t.PatchItem, options?: WriteOptions): Promise<t.Item> {
    return this.request("PATCH", "/v1/skus/{sku}", { ...options, path: { sku }, body });
  }

  /** Gives an item further barcodes, or numbers of its suppliers. */
  addItemCodes(
    id: number,
    body: t.ItemCodes,
    options?: Omit<WriteOptions, "ifVersion">,
  ): Promise<t.Item> {
    return this.request("POST", "/v1/items/{id}/codes", { ...options, path: { id }, body });
  }

  /** Adds units, or sets their number. */
  changeStock(id: number, body: WithDates<t.ChangeStock>, options?: WriteOptions): Promise<t.Item> {
    return this.request("POST", "/v1/items/{id}/stock", { ...options, path: { id }, body });
  }

  /** Adds the units of all lines, or of none. Each item is booked once for the `reference`. */
  bookDelivery(body: WithDates<t.StockSheet>, options: SheetOptions = {}): Promise<t.StockReport> {
    const query = { dry_run: options.dryRun };
    return this.#requests.send("POST", "/v1/deliveries", { ...options, query, body });
  }

  /** Sets the units on hand, and keeps the movements after `happened_at`. */
  bookCount(body: WithDates<t.StockSheet>, options: SheetOptions = {}): Promise<t.StockReport> {
    const query = { dry_run: options.dryRun };
    return this.#requests.send("POST", "/v1/counts", { ...options, query, body });
  }

  /** Moves the units of all lines between two locations, or those of none. */
  bookTransfer(body: WithDates<t.Transfer>, options: SheetOptions = {}): Promise<t.StockReport> {
    const query = { dry_run: options.dryRun };
    return this.#requests.send("POST", "/v1/transfers", { ...options, query, body });
  }

  /** Sets the units that a location keeps out of `available`. */
  setSafetyStocks(
    body: WithDates<t.StockSheet>,
    options: SheetOptions = {},
  ): Promise<t.StockReport> {
    const query = { dry_run: options.dryRun };
    return this.#requests.send("POST", "/v1/safety-stocks", { ...options, query, body });
  }

  /** Iterates over the deliveries, those with the newest change first. */
  listDeliveries(query?: Query<"/v1/deliveries">, options?: ReadOptions): Rows<t.StockPaper> {
    return this.#rows("/v1/deliveries", "papers", query, options);
  }

  /** Iterates over the counts, those with the newest change first. */
  listCounts(query?: Query<"/v1/counts">, options?: ReadOptions): Rows<t.StockPaper> {
    return this.#rows("/v1/counts", "papers", query, options);
  }

  /** Iterates over the transfers, those with the newest change first. */
  listTransfers(query?: Query<"/v1/transfers">, options?: ReadOptions): Rows<t.StockPaper> {
    return this.#rows("/v1/transfers", "papers", query, options);
  }

  /** Iterates over the tokens that sell, with their last report and their faults. */
  listChannels(options?: ReadOptions): Rows<t.ChannelStatus> {
    return this.#rows("/v1/channels", "channels", {}, options);
  }

  /** Iterates over `main`, and then over the other locations by name. */
  listLocations(options?: ReadOptions): Rows<t.Location> {
    return this.#rows("/v1/locations", "locations", {}, options);
  }

  /** Creates or replaces a location. */
  putLocation(
    name: string,
    body: t.PutLocation,
    options?: Omit<WriteOptions, "ifVersion">,
  ): Promise<t.Location> {
    return this.request("PUT", "/v1/locations/{name}", { ...options, path: { name }, body });
  }

  /** Removes a location. That is refused while it holds goods, or a token has it. */
  deleteLocation(name: string, options?: Omit<WriteOptions, "ifVersion">): Promise<void> {
    return this.request("DELETE", "/v1/locations/{name}", { ...options, path: { name } });
  }

  /** Holds units for a limited time. */
  reserve(body: t.NewReservation, options?: WriteOptions): Promise<t.Reservation> {
    return this.request("POST", "/v1/reservations", { ...options, body });
  }

  /** Replaces the lines of a reservation in one step. A refusal keeps the old ones. */
  replaceLines(
    id: number,
    body: t.ReservationLines,
    options?: WriteOptions,
  ): Promise<t.Reservation> {
    return this.request("PUT", "/v1/reservations/{id}/lines", { ...options, path: { id }, body });
  }

  /** Lets a reservation expire `ttl_seconds` from now. */
  extend(id: number, body: t.ExtendReservation, options?: WriteOptions): Promise<t.Reservation> {
    return this.request("POST", "/v1/reservations/{id}/extend", { ...options, path: { id }, body });
  }

  /** Sells the units of a reservation. */
  confirm(id: number, body: t.ConfirmReservation = {}, options?: WriteOptions): Promise<t.Order> {
    const input = { ...options, path: { id }, body };
    return this.request("POST", "/v1/reservations/{id}/confirm", input);
  }

  /** Ends a reservation, so that its units can be sold again. */
  release(id: number, options?: WriteOptions): Promise<t.Reservation> {
    return this.request("DELETE", "/v1/reservations/{id}", { ...options, path: { id } });
  }

  getReservation(id: number, options?: ReadOptions): Promise<t.Reservation> {
    return this.request("GET", "/v1/reservations/{id}", { ...options, path: { id } });
  }

  /** Iterates over the matching reservations. */
  listReservations(query?: Query<"/v1/reservations">, options?: ReadOptions): Rows<t.Reservation> {
    return this.#rows("/v1/reservations", "reservations", query, options);
  }

  /** Sells all lines, or none. */
  placeOrder(body: WithDates<t.NewOrder>, options?: WriteOptions): Promise<t.Order> {
    return this.request("POST", "/v1/orders", { ...options, body });
  }

  /** Adds units to an order and removes unshipped ones, all or nothing. */
  editOrder(id: number, body: t.EditOrder, options?: WriteOptions): Promise<t.Order> {
    return this.request("POST", "/v1/orders/{id}/edit", { ...options, path: { id }, body });
  }

  /** Ships the given lines of an order, or all that are left. */
  ship(id: number, body: WithDates<t.ShipOrder> = {}, options?: WriteOptions): Promise<t.Order> {
    return this.request("POST", "/v1/orders/{id}/ship", { ...options, path: { id }, body });
  }

  /** Takes a shipment back. Its units are on the shelf again, and still belong to the order. */
  unship(id: number, body: t.UnshipOrder, options?: WriteOptions): Promise<t.Order> {
    return this.request("POST", "/v1/orders/{id}/unship", { ...options, path: { id }, body });
  }

  /** Cancels an order, or the units in `lines`, and frees the unshipped units. */
  cancelOrder(
    id: number,
    body: WithDates<t.CancelOrder> = {},
    options?: WriteOptions,
  ): Promise<t.Order> {
    return this.request("POST", "/v1/orders/{id}/cancel", { ...options, path: { id }, body });
  }

  /** Takes back units of an order, or refunds an amount. */
  returnOrder(
    id: number,
    body: WithDates<t.ReturnOrder>,
    options?: WriteOptions,
  ): Promise<t.Order> {
    return this.request("POST", "/v1/orders/{id}/return", { ...options, path: { id }, body });
  }

  /** Takes back goods without a receipt, as an order whose units are all returned. */
  returnWithoutOrder(body: WithDates<t.NewReturn>, options?: WriteOptions): Promise<t.Order> {
    return this.request("POST", "/v1/returns", { ...options, body });
  }

  /** Refunds lines, the shipping or an amount, and moves no goods. */
  refundOrder(
    id: number,
    body: WithDates<t.RefundOrder>,
    options?: WriteOptions,
  ): Promise<t.Order> {
    return this.request("POST", "/v1/orders/{id}/refund", { ...options, path: { id }, body });
  }

  getOrder(id: number, options?: ReadOptions): Promise<t.Order> {
    return this.request("GET", "/v1/orders/{id}", { ...options, path: { id } });
  }

  /** Iterates over the matching orders. */
  listOrders(query?: Query<"/v1/orders">, options?: ReadOptions): Rows<t.Order> {
    return this.#rows("/v1/orders", "orders", query, options);
  }

  /** Iterates over the orders of one customer. A missing customer is an error. */
  async *listOrdersOf(
    customer: string,
    query?: Omit<Query<"/v1/orders">, "customer">,
    options?: ReadOptions,
  ): Rows<t.Order> {
    yield* this.listOrders({ ...query, customer: required("the customer", customer) }, options);
  }

  /** Iterates over sales and refunds. */
  listJournal(query?: Query<"/v1/journal">, options?: ReadOptions): Rows<t.JournalRow> {
    return this.#rows("/v1/journal", "rows", query, options);
  }

  /** Iterates over the units and the money of a period, `by` item, channel, location or day. */
  listSales(query?: Query<"/v1/sales">, options?: ReadOptions): Rows<t.SalesRow> {
    return this.#rows("/v1/sales", "rows", query, options);
  }

  /** Reads one page of `listSales`, with the `totals` of all pages. */
  getSales(query: Query<"/v1/sales"> = {}, options?: ReadOptions): Promise<t.SalesReport> {
    return this.request("GET", "/v1/sales", { ...options, query });
  }

  /** The present end of the change feed. */
  async position(options: ReadOptions = {}): Promise<Position> {
    // All kinds end at the same position, and a narrow token may ask only for this one.
    return (await this.#readChanges(undefined, { kinds: "item" }, options.signal)).position;
  }

  /**
   * Iterates without end over the changes after a position, or over those from now on. Each change
   * comes once, also after a fail-over. A page without changes moves the position. Throws the
   * refusal `history_gone` if the position is pruned, or the store was restored.
   */
  async *follow(
    position?: Position,
    { kinds = [], location, signal }: FeedOptions = {},
  ): Rows<FeedPage> {
    const query = {
      ...(kinds.length > 0 && { kinds: kinds.join(",") }),
      ...(location != null && { location }),
      wait_ms: 0,
    };
    for (; ; query.wait_ms = FEED_WAIT_MS) {
      const page = await this.#readChanges(position, query, signal);
      if (page.position.after !== position?.after) {
        position = { ...page.position };
        yield page;
      } else if (query.wait_ms > 0) {
        // A replica that is cut off has no changes either.
        await this.#core.leaveIfCutOff(signal);
      }
    }
  }

  async #readChanges(
    position: Position | undefined,
    query: Values & { wait_ms?: number },
    signal: AbortSignal | undefined,
  ): Promise<FeedPage> {
    const after = position && { after: required("`after` of the position", position.after) };
    const path = withQuery("/v1/changes", { ...query, ...after, limit: FEED_LIMIT });
    const detail = "The store was restored or replaced, so the position of this feed is not valid.";
    const restored = ownProblem(410, "history_gone", "History gone", detail);
    const call = { method: "GET", path, signal, waitMs: query.wait_ms ?? 0 };
    const reply = await this.#core.call(call).catch((error: unknown) => {
      throw isRefused(error, "index_ahead") ? new Refused(restored) : error;
    });
    const cluster = reply.headers.get("Pygmy-Cluster-Id") ?? "";
    if (position && position.cluster !== cluster) {
      throw new Refused(restored);
    }
    const { changes, next_after } = reply.document as t.ChangePage;
    return { changes, position: { cluster, after: next_after } };
  }

  async #readItems(name: string, values: unknown[], options?: ReadOptions): Promise<t.Item[]> {
    const texts = values.map((value) => toText(`one of the ${name}`, value));
    const listed = texts.map(toListed).join(",");
    // The store ignores an empty parameter, and would list all items.
    if (!listed) {
      return [];
    }
    const input = { ...options, query: { [name]: listed } };
    return (await this.#requests.send<t.ItemPage>("GET", "/v1/items", input)).items;
  }

  async *#rows<Row>(path: string, name: string, query: Values = {}, options = {}): Rows<Row> {
    let { cursor } = query;
    do {
      const input = { ...options, query: { ...query, cursor } };
      const page = await this.#requests.send<Record<string, unknown>>("GET", path, input);
      cursor = page.next_cursor as string | null;
      yield* page[name] as Row[];
    } while (cursor);
  }
}
