// Connects a shop that already sells: copies its catalog and stock, and adopts its orders.

import { isDeepStrictEqual } from "node:util";

import { Injectable } from "@nestjs/common";
import { ChannelService, type ID, Order, TransactionalConnection } from "@vendure/core";
import { type EntityManager, In, IsNull, MoreThan, Not } from "typeorm";

import { type Adopted, isOpen, progressOf } from "./adopted.js";
import { ADOPTED, DORMANT, due, PygmyBooking, withGoods, withOrders } from "./booking.js";
import { recall, remember } from "./memory.js";
import { Outbox } from "./outbox.js";
import { Policies } from "./policies.js";
import { checkAccess } from "./shared/access.js";
import { copyCatalog, describeCopy } from "./shared/catalog.js";
import { chunks } from "./shared/items.js";
import { isSqlite, log, Store } from "./store.js";
import { readVariants, ROWS_PER_QUERY } from "./variants.js";

/** Vendure's times have no zone, and come from the database's clock. */
const CLOCK_MARGIN_MS = 86_400_000;

type Row = Pick<PygmyBooking, "orderId" | "receipt" | "soldAt">;

@Injectable()
export class Adoption {
  constructor(
    private readonly db: TransactionalConnection,
    private readonly channels: ChannelService,
    private readonly store: Store,
    private readonly policies: Policies,
    private readonly outbox: Outbox,
  ) {}

  async run(isDryRun: boolean, print: (line: string) => void): Promise<void> {
    const { manager, options } = this.db.rawConnection;
    const { client } = this.store;
    const { location } = this.store.settings;
    await checkAccess(client, log, this.store.settings);
    const { defaultCurrencyCode } = await this.channels.getDefaultChannel();
    const mismatch = await this.policies.check(defaultCurrencyCode);
    if (mismatch) throw new Error(mismatch);
    const isFirst = !(await recall(manager, "adoptedAt"));
    if (!isDryRun) {
      await this.outbox.useCluster((await client.position()).cluster);
      // Pygmy must know which units have left before it gets an item that lacks them.
      await this.catchUp();
      await this.outbox.flush();
    }

    // Stock and orders are of one moment, so a parcel is missing in both or in neither.
    const now = new Date().toISOString();
    const isolation = isSqlite(options) ? "SERIALIZABLE" : "REPEATABLE READ";
    const { variants, rows } = await manager.transaction(isolation, async (db) => {
      return { variants: await readVariants(db), rows: await missingRows(db, isFirst) };
    });
    const open = rows.filter(({ soldAt }) => soldAt === ADOPTED);
    if (isFirst) await this.expectUnknown(open);
    if (isFirst && !isDryRun) {
      await manager.transaction(async (db) => {
        await insert(db, rows);
        await remember(db, "adoptedAt", now);
      });
    }
    const copy = await copyCatalog(client, variants, { location, isDryRun, progress: print });
    for (const line of describeCopy(copy)) print(line);
    if (isDryRun) {
      print(`open orders to adopt: ${open.length}`);
      return;
    }
    await remember(manager, "copiedAt", now);
    await this.catchUp();
    await this.outbox.flush();
    await this.outbox.expectNoFailure();
    print(`orders adopted so far: ${await manager.countBy(PygmyBooking, { soldAt: ADOPTED })}`);
  }

  /** A removal has closed its orders in Pygmy, and their references cannot be used again. */
  private async expectUnknown(rows: Row[]): Promise<void> {
    for (const { orderId: id } of rows) {
      const order = await this.db.rawConnection.manager.findOneByOrFail(Order, { id });
      if (!(await this.store.saleOf(order))) continue;
      const reason = `Pygmy has ${this.store.referenceOf(order)} from an earlier connection`;
      throw new Error(`cannot adopt the orders: ${reason}; give the option \`shop\` a new name`);
    }
  }

  /** Marks what servers without the plugin may have sold or changed since the adoption. */
  async catchUp({ onlyChanged = false } = {}): Promise<void> {
    const { manager } = this.db.rawConnection;
    const adoptedAt = await recall(manager, "adoptedAt");
    if (!adoptedAt) return;
    await insert(manager, await missingRows(manager, false));
    const updatedAt = MoreThan(new Date(Date.parse(adoptedAt) - CLOCK_MARGIN_MS));
    const where = [{ soldAt: ADOPTED }, { soldAt: DORMANT, order: { updatedAt } }];
    const all = await manager.find(PygmyBooking, { where, select: { id: true } });
    for (const chunk of chunks(all.map(({ id }) => id), ROWS_PER_QUERY)) {
      const rows = await withOrders(manager).where({ id: In(chunk) }).getMany();
      const ids = rows.filter((row) => !onlyChanged || hasChanged(row)).map(({ id }) => id);
      if (ids.length > 0) await manager.update(PygmyBooking, { id: In(ids) }, due());
    }
  }
}

function hasChanged({ order, receipt, soldAt }: PygmyBooking): boolean {
  const { baseline, reported } = receipt as Adopted;
  return !isDeepStrictEqual(progressOf(order), soldAt === DORMANT ? baseline : reported);
}

/** A closed order gets a row, too, because its baseline must be from before its return. */
async function missingRows(db: EntityManager, hasBaseline: boolean): Promise<Row[]> {
  const orders = () => db.createQueryBuilder(Order, "order");
  const missing = await orders()
    .select("order.id", "id")
    .leftJoin(PygmyBooking, "booking", "booking.orderId = order.id")
    .where({ orderPlacedAt: Not(IsNull()) })
    .andWhere("booking.id IS NULL")
    .getRawMany<{ id: ID }>();
  const rows = [];
  for (const chunk of chunks(missing, ROWS_PER_QUERY)) {
    for (const order of await withGoods(orders().whereInIds(chunk)).getMany()) {
      const baseline = hasBaseline ? progressOf(order) : {};
      const soldAt = hasBaseline && !isOpen(baseline) ? DORMANT : ADOPTED;
      rows.push({ orderId: order.id, receipt: { baseline }, soldAt });
    }
  }
  return rows;
}

async function insert(db: EntityManager, rows: Row[]): Promise<void> {
  for (const chunk of chunks(rows, ROWS_PER_QUERY)) {
    const query = db.createQueryBuilder().insert().into(PygmyBooking).values(chunk);
    await query.orIgnore().updateEntity(false).execute();
  }
}
