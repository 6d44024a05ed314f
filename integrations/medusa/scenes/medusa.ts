// A running Medusa shop, with its clerk and its operator. It sells in euros.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { promisify } from "node:util";

import { Client as Database } from "pg";

import { ask, eventually, TIMEOUT_MS } from "../../vendure/scenes/script.js";
import { ca } from "../../vendure/scenes/tls.js";
import { Wire } from "../../vendure/scenes/wire.js";
import { freePort } from "./ports.js";
import { Stripe } from "./stripe.js";

/** Units by SKU. */
export type Units = Record<string, number>;

interface Created {
  id: string;
  token: string;
  variants: [Created];
  fulfillment_sets: [Created];
  service_zones: [Created];
}

interface Variant {
  id: string;
  product: string;
  /** As they were when the variant was created. */
  parts: Units;
}

export type Place = Record<"location" | "shipping", string>;

export const DIR = process.env.SCENES_DIR ?? "";
export const PROVIDER = "pp_stripe_stripe";

export class Medusa {
  readonly wire = new Wire();
  readonly stripe = new Stripe();
  readonly variants = new Map<string, Variant>();
  /** The id of each inventory item. */
  readonly items = new Map<string, string>();
  readonly ids = { region: "", channel: "", location: "", profile: "", shipping: "" };
  url = "";
  private stripePort = 0;
  private token = "";
  private key = "";

  /** Starts the shop without the plugin. */
  async open(store: string): Promise<void> {
    await this.wire.open(store);
    this.stripePort = await this.stripe.open();
    this.configure(undefined);
    await this.start();
    const login = { email: "clerk@example.com", password: "scenes" };
    this.token = (await this.call<Created>("/auth/user/emailpass", login)).token;
    await this.furnish();
  }

  /** Without options, the next start has no plugin. */
  configure(options: object | undefined): void {
    const token = readFileSync(`${DIR}/west.token`, "utf8");
    const access = { url: this.wire.url, shop: "west", token, ca: String(ca) };
    const pygmy = options && { ...access, ...options };
    const stripe = { port: this.stripePort, ca: String(ca) };
    writeFileSync(`${DIR}/west.json`, JSON.stringify({ pygmy, stripe }), { mode: 0o600 });
  }

  async start(name = "west"): Promise<void> {
    const port = await freePort();
    await ask("start-medusa", name, port);
    this.url = `http://127.0.0.1:${port}`;
    await eventually(async () => assert((await fetch(`${this.url}/health`)).ok));
  }

  /** Returns this shop with the address of a further server. */
  async addServer(name: string): Promise<Medusa> {
    const server = Object.assign(new Medusa(), this);
    await server.start(name);
    return server;
  }

  async restart(options: object | undefined): Promise<void> {
    await ask("kill-shop", "west");
    this.configure(options);
    await this.start();
  }

  /** Runs the plugin's command as the README says, and returns its output. */
  async run(command: string): Promise<string> {
    const program = "node_modules/pygmy-medusa-plugin/bin.js";
    // Version 0.6.0 has only the script.
    const words = existsSync(`${process.env.MEDUSA_DIR}/${program}`)
      ? [program, command]
      : ["node_modules/.bin/medusa", "exec", "node_modules/pygmy-medusa-plugin/run.js", command];
    const env = { ...process.env, NODE_ENV: "production", XDG_CONFIG_HOME: DIR };
    const options = { env, cwd: process.env.MEDUSA_DIR, timeout: TIMEOUT_MS };
    return (await promisify(execFile)(process.execPath, words, options)).stdout;
  }

  /** A request with a body is a POST. */
  async call<T>(path: string, body?: object, signal = AbortSignal.timeout(TIMEOUT_MS)): Promise<T> {
    const reply = await fetch(this.url + path, {
      method: body ? "POST" : "GET",
      headers: {
        "Content-Type": "application/json",
        "X-Publishable-Api-Key": this.key,
        ...(path.startsWith("/admin") && { Authorization: `Bearer ${this.token}` }),
        // A busy server could close an idle connection just as a request is sent on it.
        Connection: "close",
      },
      body: JSON.stringify(body),
      signal,
    });
    if (!reply.ok) throw new Error(`${path}: ${reply.status} ${await reply.text()}`);
    return (await reply.json()) as T;
  }

  /** Posts as the clerk, and returns the last field of the reply. */
  async post(path: string, body: object = {}): Promise<Created> {
    return Object.values(await this.call<object>(`/admin/${path}`, body)).at(-1) as Created;
  }

  async removeReservations(sku: string): Promise<void> {
    const path = `/admin/reservations?inventory_item_id=${this.items.get(sku)}`;
    const headers = { Authorization: `Bearer ${this.token}`, Connection: "close" };
    for (const { id } of (await this.call<{ reservations: Created[] }>(path)).reservations) {
      const url = `${this.url}/admin/reservations/${id}`;
      assert((await fetch(url, { method: "DELETE", headers })).ok, url);
    }
  }

  /** Adds an inventory item, and a variant that sells it. */
  async offer(name: string, stocked_quantity: number, sku: string | null = name): Promise<void> {
    const location_levels = [{ location_id: this.ids.location, stocked_quantity }];
    const { id } = await this.post("inventory-items", { sku, title: name, location_levels });
    this.items.set(name, id);
    await this.offerKit(name, { [name]: 1 });
  }

  async offerKit(sku: string, parts: Units): Promise<void> {
    const inventory_items = Object.entries(parts).map(([part, required_quantity]) => {
      return { inventory_item_id: this.items.get(part), required_quantity };
    });
    const prices = [{ currency_code: "eur", amount: 10 }, { currency_code: "usd", amount: 11.9 }];
    const { id, variants } = await this.post("products?fields=variants.id", {
      title: sku,
      status: "published",
      shipping_profile_id: this.ids.profile,
      sales_channels: [{ id: this.ids.channel }],
      options: [{ title: "Size", values: ["one"] }],
      variants: [{ title: "one", sku, options: { Size: "one" }, prices, inventory_items }],
    });
    this.variants.set(sku, { id: variants[0].id, product: id, parts });
  }

  linesOf(units: Units): object[] {
    return Object.entries(units).map(([sku, quantity]) => {
      return { variant_id: this.variants.get(sku)?.id, quantity };
    });
  }

  async enterStock(sku: string, stocked_quantity: number, at = this.ids.location): Promise<void> {
    const level = `inventory-items/${this.items.get(sku)}/location-levels/${at}`;
    await this.post(level, { stocked_quantity });
  }

  async changeVariant(sku: string, fields: object): Promise<void> {
    const { id, product } = this.variants.get(sku) ?? {};
    await this.post(`products/${product}/variants/${id}`, fields);
  }

  /** The stocked and the reserved units of an item, by the name of each location. */
  async levels(sku: string): Promise<Record<string, number[]>> {
    const rows = await this.sql<{ name: string; units: number[] }>(
      `SELECT name, ARRAY[stocked_quantity, reserved_quantity]::int[] AS units
       FROM inventory_level l JOIN stock_location place ON place.id = location_id
       WHERE inventory_item_id = '${this.items.get(sku)}' AND l.deleted_at IS NULL`,
    );
    return Object.fromEntries(rows.map(({ name, units }) => [name, units]));
  }

  log(): string {
    return readFileSync(`${DIR}/west.log`, "utf8");
  }

  /** What the shop would let a customer put into a cart. */
  async saleable(): Promise<Units> {
    const { inventory_items: items } = await this.call<{
      inventory_items: { sku: string; stocked_quantity: number; reserved_quantity: number }[];
    }>("/admin/inventory-items?limit=1000");
    const free = items.map((one) => [one.sku, one.stocked_quantity - one.reserved_quantity]);
    return Object.fromEntries(free) as Units;
  }

  async sql<Row extends object>(query: string): Promise<Row[]> {
    const connection = new Database({ database: "postgres" });
    await connection.connect();
    return (await connection.query<Row>(query).finally(() => connection.end())).rows;
  }

  /** Waits until the query that the README gives to operators finds nothing. */
  async idle(): Promise<void> {
    const query = "SELECT kind, key, attempts, error FROM pygmy.due";
    await eventually(async () => assert.deepEqual(await this.sql(query), []));
  }

  private async furnish(): Promise<void> {
    const [{ ids }, name] = [this, "West"];
    const region = { name, currency_code: "eur", countries: ["de"], payment_providers: [PROVIDER] };
    ids.region = (await this.post("regions", region)).id;
    ids.channel = (await this.post("sales-channels", { name })).id;
    ids.profile = (await this.post("shipping-profiles", { name, type: "west" })).id;
    const key = await this.post("api-keys", { title: name, type: "publishable" });
    this.key = key.token;
    await this.post(`api-keys/${key.id}/sales-channels`, { add: [ids.channel] });
    Object.assign(ids, await this.addLocation(name, "shipping"));
  }

  /** Returns the ids of the location and of its shipping option. */
  async addLocation(name: string, type: "shipping" | "pickup"): Promise<Place> {
    const { ids } = this;
    const location = (await this.post("stock-locations", { name })).id;
    const place = `stock-locations/${location}`;
    await this.post(`${place}/sales-channels`, { add: [ids.channel] });
    await this.post(`${place}/fulfillment-providers`, { add: ["manual_manual"] });
    const sets = `${place}/fulfillment-sets?fields=*fulfillment_sets`;
    const [set] = (await this.post(sets, { name, type })).fulfillment_sets;
    const zone = { name, geo_zones: [{ type: "country", country_code: "de" }] };
    const { service_zones } = await this.post(`fulfillment-sets/${set.id}/service-zones`, zone);
    const option = await this.post("shipping-options", {
      name,
      service_zone_id: service_zones[0].id,
      shipping_profile_id: ids.profile,
      provider_id: "manual_manual",
      price_type: "flat",
      type: { label: name, code: name },
      prices: [{ currency_code: "eur", amount: 5 }],
    });
    return { location, shipping: option.id };
  }
}
