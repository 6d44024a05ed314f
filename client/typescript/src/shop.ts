// The methods of a shop that keeps its own orders, and shares its stock.

import { deadlineOfCall } from "./deadline.js";
import type * as t from "./openapi.js";
import type { ReadOptions, Requests, Rows, WriteOptions } from "./requests.js";
import { toJson, toListed, toText, type WithDates } from "./values.js";

const STOCK_TIMEOUT_MS = 2000;
const PAGE_LIMIT = 1000;
const STOCK_SKUS_MAX = 200;
const BATCH_ITEMS_MAX = 1000;
/** By default, nginx takes 8 KiB in the first line of a request. */
const QUERY_BYTES_MAX = 6000;
/** By default, a server takes 256 KiB in a body. */
const BATCH_BYTES_MAX = 250_000;

export interface TimeLimit {
  /** The time limit of this call, in place of that of the client. */
  timeoutMs?: number | undefined;
}

type OrderOptions = Omit<WriteOptions, "ifVersion"> & TimeLimit;
type Since = string | null | undefined;

interface Page {
  next_since: string;
  has_more?: boolean;
}

export class ShopMethods {
  readonly #requests: Requests;

  constructor(requests: Requests) {
    this.#requests = requests;
  }

  /**
   * Reads what a hold would get of each SKU, also of an unknown one, by default within 2 s. Any
   * replica answers, also without a majority, unless the client has a `consistency`.
   */
  async getStock(
    skus: Iterable<string>,
    { timeoutMs = STOCK_TIMEOUT_MS, signal }: ReadOptions & TimeLimit = {},
  ): Promise<Map<string, t.StockLine>> {
    if (typeof skus === "string") {
      throw new TypeError(`the SKUs are the one string "${skus}"; pass a list of them`);
    }
    const deadline = deadlineOfCall(timeoutMs);
    const texts = new Set([...skus].map((sku) => toText("a SKU", sku)));
    const lines = new Map<string, t.StockLine>();
    for (const batch of batches(texts, STOCK_SKUS_MAX, QUERY_BYTES_MAX, bytesInQuery)) {
      // A list of one empty SKU would look like an empty list.
      const parts = { query: { skus: batch.map(toListed).join(",") || " " }, deadline, signal };
      const { items } = await this.#requests.send<t.Stock>("GET", "/v1/stock", parts);
      items.forEach((line, place) => lines.set(batch[place] ?? line.sku, line));
    }
    return lines;
  }

  /**
   * Iterates over the pages of stock that has changed, or without `since` over all stock. There is
   * at least one page. Store its `next_since` with its lines, and pass it next time.
   */
  stockChanges(since?: Since, options?: ReadOptions): Rows<t.Stock & Page> {
    return this.#pagesSince("/v1/stock", since, options);
  }

  /** Holds what another system's order lacks of these totals. Empty lines release the hold. */
  holdChannelOrder(
    reference: string,
    body: WithDates<t.ChannelHold>,
    options?: OrderOptions,
  ): Promise<t.ChannelHoldResult> {
    return this.#put("/v1/channel-orders/{reference}/hold", reference, body, options);
  }

  /**
   * Books the present state of another system's order. The `status` of the reply is `booked`,
   * `booked_in_part` or `superseded`.
   */
  reportChannelOrder(
    reference: string,
    body: WithDates<t.ChannelReport>,
    options?: OrderOptions,
  ): Promise<t.ChannelOrder> {
    return this.#put("/v1/channel-orders/{reference}", reference, body, options);
  }

  /** Reads the booked state of another system's order. */
  getChannelOrder(reference: string, options?: ReadOptions): Promise<t.ChannelOrder> {
    const parts = { ...options, path: { reference } };
    return this.#requests.send("GET", "/v1/channel-orders/{reference}", parts);
  }

  /** Does the same as `stockChanges` for the orders of the token's channel. */
  channelOrderChanges(since?: Since, options?: ReadOptions): Rows<t.ChannelOrderPage> {
    return this.#pagesSince("/v1/channel-orders", since, options);
  }

  /**
   * Creates each item unless one has its `sku`, and returns a result for each. A long list takes
   * several requests. After an error, repeat the whole call.
   */
  async createItems(
    items: Iterable<t.NewItem>,
    { signal }: ReadOptions = {},
  ): Promise<t.ItemResult[]> {
    const results: t.ItemResult[] = [];
    for (const batch of batches(items, BATCH_ITEMS_MAX, BATCH_BYTES_MAX, bytesInBody)) {
      const parts = { body: { items: batch }, signal };
      const reply = await this.#requests.send<t.ItemBatchResult>("POST", "/v1/items/batch", parts);
      results.push(...reply.results);
    }
    return results;
  }

  async #put<Reply>(
    route: string,
    reference: string,
    body: unknown,
    options?: OrderOptions,
  ): Promise<Reply> {
    const deadline = deadlineOfCall(options?.timeoutMs);
    return this.#requests.send("PUT", route, { ...options, path: { reference }, body, deadline });
  }

  async *#pagesSince<P extends Page>(path: string, since: Since, options?: ReadOptions): Rows<P> {
    for (let hasMore = true; hasMore; ) {
      const query = { ...(since && { since }), limit: PAGE_LIMIT };
      const page = await this.#requests.send<P>("GET", path, { ...options, query });
      since = page.next_since;
      hasMore = page.has_more ?? false;
      yield page;
    }
  }
}

/** Splits values into lists within both limits. A value that is too large goes alone. */
function batches<Value>(
  values: Iterable<Value>,
  countMax: number,
  bytesMax: number,
  bytesOf: (value: Value) => number,
): Value[][] {
  const all: Value[][] = [];
  let total = 0;
  for (const value of values) {
    const [last, size] = [all.at(-1), bytesOf(value)];
    if (last && last.length < countMax && total + size <= bytesMax) {
      last.push(value);
      total += size;
    } else {
      all.push([value]);
      total = size;
    }
  }
  return all;
}

function bytesInQuery(sku: string): number {
  return new URLSearchParams({ "": `${toListed(sku)},` }).toString().length;
}

function bytesInBody(item: t.NewItem): number {
  return new TextEncoder().encode(toJson(item)).length;
}
