// A running shop, with its database and the session of its clerk.

import { readFileSync, rmSync } from "node:fs";

import { Client as Database } from "pg";

import { ask, eventually } from "./script.js";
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

export class Shop {
  readonly wire = new Wire();
  readonly clerk = new Session(() => `${this.url}/admin-api`);
  /** The id of the variant with each SKU. */
  readonly variants = new Map<string, string>();
  url = "";
  private providersPort = 0;

  constructor(
    readonly name: string,
    private readonly whenSoldOut = "",
  ) {}

  async open(store: string, providersPort: number): Promise<void> {
    this.providersPort = providersPort;
    await sql("postgres", `CREATE DATABASE ${this.name}`);
    await this.wire.open(store);
    const password = await this.start();
    const login = `login(username: "clerk", password: "${password}")`;
    await this.clerk.call(`mutation { ${login} { ${ERROR} } }`);
  }

  /** Returns the clerk's password, if this is the first start. */
  async start(): Promise<string> {
    const file = `${process.env.SCENES_DIR}/${this.name}.json`;
    rmSync(file, { force: true });
    await ask("start-shop", this.name, this.wire.url, this.providersPort, this.whenSoldOut);
    const started = await eventually(
      () => JSON.parse(readFileSync(file, "utf8")) as { url: string; password: string },
    );
    this.url = started.url;
    return started.password;
  }

  /** Adds a variant for 10.00 and a tax of 1.90, with this stock in Vendure's own counter. */
  async offer(sku: string, stockOnHand: number): Promise<void> {
    const name = { languageCode: "en", name: sku };
    const product = { translations: [{ ...name, slug: sku, description: "" }] };
    type Created = { id: string };
    const { clerk } = this;
    const { id } = await clerk.mutate<Created>(
      "createProduct",
      "CreateProductInput",
      product,
      "id",
    );
    const input = [{ productId: id, sku, price: 1000, stockOnHand, translations: [name] }];
    const type = "[CreateProductVariantInput!]";
    const [variant] = await clerk.mutate<[Created]>("createProductVariants", type, input, "id");
    this.variants.set(sku, variant.id);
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
    return items;
  }

  /** The query that the README gives to operators. */
  unbooked(): Promise<{ error: string | null }[]> {
    const query = 'SELECT "orderId", attempts, error FROM pygmy_booking WHERE "dueAt" IS NOT NULL';
    return sql(this.name, query);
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
