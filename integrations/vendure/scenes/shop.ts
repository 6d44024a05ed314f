// A running shop, with its database and the session of its clerk.

import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { promisify } from "node:util";

import { Client as Database } from "pg";

import { ask, eventually, TIMEOUT_MS } from "./script.js";
import { ERROR, Session } from "./session.js";
import { Wire } from "./wire.js";

export interface ShopOrder {
  id: string;
  code: string;
  state: string;
  lines: {
    id: string;
    quantity: number;
    productVariant: { sku: string };
  }[];
  fulfillments: { id: string; state: string; lines: { orderLineId: string; quantity: number }[] }[];
  payments: { id: string; state: string; amount: number; refunds: { total: number }[] }[];
}

interface Traits {
  /** The name in Pygmy, if it is another one. */
  alias?: string;
  location?: string;
  whenSoldOut?: "backorder";
  poolSize?: number;
  hasSearch?: boolean;
}

/** What config.ts needs to know. */
export interface Setup extends Traits {
  url: string;
  providersPort: number;
  password: string;
  hasPlugin: boolean;
  hasToken: boolean;
}

const { SCENES_DIR, VENDURE_SCENES, WITH_PLUGIN } = process.env;

export class Shop {
  readonly wire = new Wire();
  readonly clerk = new Session(() => `${this.url}/admin-api`);
  /** The id of the variant with each SKU. */
  readonly variants = new Map<string, string>();
  url = "";
  /** These two apply from the next start on. */
  hasPlugin = WITH_PLUGIN !== "false";
  hasToken = true;
  private providersPort = 0;
  private readonly password = randomUUID();

  constructor(
    readonly name: string,
    readonly traits: Traits = {},
  ) {}

  async open(store: string, providersPort: number, { hasPlugin = this.hasPlugin } = {}) {
    [this.providersPort, this.hasPlugin] = [providersPort, hasPlugin];
    await sql("postgres", `CREATE DATABASE ${this.name}`);
    await this.wire.open(store);
    await this.start();
    const login = `login(username: "clerk", password: "${this.password}")`;
    await this.clerk.call(`mutation { ${login} { ${ERROR} } }`);
  }

  async start(): Promise<void> {
    const file = `${SCENES_DIR}/${this.name}.json`;
    rmSync(file, { force: true });
    this.configure();
    await ask("start-shop", this.name);
    const read = () => JSON.parse(readFileSync(file, "utf8")) as { url: string };
    this.url = (await eventually(read)).url;
  }

  /** Adds the plugin to the configuration and the database, but not to the running server. */
  async migrate(): Promise<void> {
    this.hasPlugin = true;
    await this.run("migrate.js");
  }

  /** Runs `pygmy-vendure`, and returns its output. */
  command(...words: string[]): Promise<string> {
    const program = "../node_modules/pygmy-vendure-plugin/dist/command.js";
    return this.run(program, ...words, "--config", `${VENDURE_SCENES}/config.js`);
  }

  /** Also gives the checker to the method `card`, which is the fourth. */
  async restartWithPlugin(): Promise<void> {
    await ask("kill-shop", this.name);
    await this.start();
    const card = { id: 4, checker: { code: "pygmy-hold", arguments: [] } };
    await this.clerk.mutate("updatePaymentMethod", "UpdatePaymentMethodInput", card, "id");
  }

  log(): string {
    return readFileSync(`${SCENES_DIR}/${this.name}.log`, "utf8");
  }

  private configure(): void {
    const { providersPort, password, hasPlugin, hasToken, traits, wire } = this;
    const setup: Setup = { ...traits, url: wire.url, providersPort, password, hasPlugin, hasToken };
    writeFileSync(`${SCENES_DIR}/${this.name}.setup.json`, JSON.stringify(setup));
  }

  private async run(program: string, ...words: string[]): Promise<string> {
    this.configure();
    const env = { ...process.env, SHOP: this.name };
    const options = { cwd: SCENES_DIR, env, timeout: TIMEOUT_MS };
    const line = [`${VENDURE_SCENES}/${program}`, ...words];
    return (await promisify(execFile)(process.execPath, line, options)).stdout;
  }

  /** Adds a variant for 10.00 and a tax of 1.90, with this stock in Vendure's own counter. */
  async offer(sku: string, stockOnHand: number, fields: object = {}): Promise<void> {
    const name = { languageCode: "en", name: sku || "nameless" };
    const product = { translations: [{ ...name, slug: name.name, description: "" }] };
    type Created = { id: string };
    const { clerk } = this;
    const { id } = await clerk.mutate<Created>(
      "createProduct",
      "CreateProductInput",
      product,
      "id",
    );
    const own = { sku, price: 1000, stockOnHand, ...fields };
    const input = [{ productId: id, translations: [name], ...own }];
    const type = "[CreateProductVariantInput!]";
    const [variant] = await clerk.mutate<[Created]>("createProductVariants", type, input, "id");
    this.variants.set(sku, variant.id);
  }

  async update(sku: string, fields: object): Promise<void> {
    const input = [{ id: this.variants.get(sku), ...fields }];
    await this.clerk.mutate("updateProductVariants", "[UpdateProductVariantInput!]", input, "id");
  }

  /** The units on hand and allocated, as the dashboard shows them. */
  async counters(sku: string): Promise<number[]> {
    const variant = `productVariant(id: ${this.variants.get(sku)})`;
    const { stockLevels } = await this.clerk.call<{ stockLevels: Record<string, number>[] }>(
      `{ ${variant} { stockLevels { stockOnHand stockAllocated } } }`,
    );
    return stockLevels.flatMap((level) => Object.values(level));
  }

  /** What the shop shows for each SKU. */
  async stock(): Promise<Record<string, { onHand: number; saleable: number }>> {
    const { items } = await this.clerk.call<{
      items: { sku: string; stockOnHand: number; stockAllocated: number }[];
    }>("{ productVariants { items { sku stockOnHand stockAllocated } } }");
    return Object.fromEntries(
      items.map(({ sku, stockOnHand: onHand, stockAllocated }) => {
        return [sku, { onHand, saleable: onHand - stockAllocated }];
      }),
    );
  }

  async placedOrders(filter = ""): Promise<ShopOrder[]> {
    const { items } = await this.clerk.call<{ items: ShopOrder[] }>(`{
      orders(options: { filter: { orderPlacedAt: { isNull: false } ${filter} } }) { items {
        id code state
        lines { id quantity productVariant { sku } }
        fulfillments { id state lines { orderLineId quantity } }
        payments { id state amount refunds { total } }
      } }
    }`);
    for (const { payments } of items) payments.sort((a, b) => Number(a.id) - Number(b.id));
    return items;
  }

  /** The query that the README gives to operators. */
  unbooked(): Promise<{ error: string | null }[]> {
    const query = 'SELECT "orderId", attempts, error FROM pygmy_booking WHERE "dueAt" IS NOT NULL';
    return sql(this.name, query);
  }

  async ageHistory(code: string, age: string): Promise<void> {
    const query = `UPDATE history_entry SET "createdAt" = "createdAt" - interval '${age}'
      WHERE "orderId" = (SELECT id FROM "order" WHERE code = '${code}')`;
    await sql(this.name, query);
  }
}

async function sql<Row extends object>(database: string, query: string): Promise<Row[]> {
  const connection = new Database({ database });
  await connection.connect();
  try {
    return (await connection.query<Row>(query)).rows;
  } finally {
    await connection.end();
  }
}
