// Reads from Vendure's history when the parcels of an order were packed, and its units cancelled.

import { type Fulfillment, type ID, idsAreEqual, Order, OrderHistoryEntry } from "@vendure/core";
import type { OrderLine, VendureEntity } from "@vendure/core";
import { type EntityManager, In, type SelectQueryBuilder } from "typeorm";

import { isPacked, unitsIn } from "./lines.js";
import type { Movement } from "./shared/times.js";

const ENTRY_TYPES = ["ORDER_FULFILLMENT_TRANSITION", "ORDER_CANCELLATION"];

/**
 * These databases write `createdAt` in their own zone, and their drivers read it in the zone of the
 * process. So the database converts it. SQLite and its drivers agree on UTC.
 */
const EPOCH_SECONDS: Record<string, string> = {
  postgres: "extract(epoch FROM CAST(dated.createdAt AS timestamptz))",
  mariadb: "unix_timestamp(dated.createdAt)",
  mysql: "unix_timestamp(dated.createdAt)",
};

interface Entry {
  atMs: number;
  fulfillmentId?: ID;
  from?: string;
  lines?: { orderLineId: ID; quantity: number }[];
}

/** The query has the alias `dated`, and no join. */
async function withTimes<Row extends VendureEntity>(
  query: SelectQueryBuilder<Row>,
): Promise<{ row: Row; atMs: number }[]> {
  const seconds = EPOCH_SECONDS[query.connection.options.type];
  if (seconds) query.addSelect(seconds, "seconds");
  const { entities, raw } = await query.getRawAndEntities<{ seconds?: string | number }>();
  return entities.map((row, at) => {
    const atMs = seconds ? Math.round(Number(raw[at]?.seconds) * 1000) : row.createdAt.getTime();
    return { row, atMs };
  });
}

export async function readCreatedMs(db: EntityManager, { id }: Order): Promise<number | undefined> {
  return (await withTimes(db.createQueryBuilder(Order, "dated").where({ id })))[0]?.atMs;
}

export class History {
  private constructor(
    private readonly order: Order,
    private readonly entries: Entry[],
  ) {}

  static async read(db: EntityManager, order: Order): Promise<History> {
    const query = db.createQueryBuilder(OrderHistoryEntry, "dated");
    const rows = await withTimes(query.where({ order: { id: order.id }, type: In(ENTRY_TYPES) }));
    return new History(order, rows.map(({ row, atMs }) => ({ ...(row.data as object), atMs })));
  }

  /** A fulfillment that waits for its units is packed long after its creation. */
  packedMs({ id }: Fulfillment): number | undefined {
    const own = this.entries.filter(({ fulfillmentId }) => idsAreEqual(fulfillmentId, id));
    return own.find(({ from }) => from === "Created")?.atMs;
  }

  parcelsOf(line: OrderLine): Movement[] {
    return this.order.fulfillments.filter(isPacked).flatMap((parcel) => {
      const atMs = this.packedMs(parcel);
      return atMs === undefined ? [] : [{ units: unitsIn([parcel], line), atMs }];
    });
  }

  /** Unshipped units are cancelled first, so the newest of these are the line's returns. */
  cancellationsOf(line: OrderLine): Movement[] {
    return this.entries.flatMap(({ lines, atMs }) => {
      return lines ? [{ units: unitsIn([{ lines }], line), atMs }] : [];
    });
  }
}
