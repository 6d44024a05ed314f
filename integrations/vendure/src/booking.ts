// The table `pygmy_booking`, with a row for each placed order.

import { type DeepPartial, EntityId, type ID, Order, VendureEntity } from "@vendure/core";
import { Column, Entity, Index, ManyToOne } from "typeorm";
import type { EntityManager, ObjectLiteral, SelectQueryBuilder } from "typeorm";

import type { Adopted } from "./adopted.js";
import type { Receipt } from "./receipt.js";

/** The `soldAt` of an order that was placed without the plugin. */
export const ADOPTED = "adopted";
/** The same for a closed order. Pygmy hears of it only if its units change. */
export const DORMANT = "dormant";

@Entity()
export class PygmyBooking extends VendureEntity {
  // The constructor of the base class is protected.
  public constructor(input?: DeepPartial<PygmyBooking>) {
    super(input);
  }

  @Index({ unique: true })
  @ManyToOne(() => Order, { onDelete: "CASCADE" })
  order!: Order;

  @EntityId()
  orderId!: ID;

  @Column("simple-json")
  receipt!: Receipt | Adopted;

  /** The number of the order in Pygmy, as text because it may have 64 bits. */
  @Column("varchar", { nullable: true })
  sale!: string | null;

  /** Its `placed_at`, because a restored store may give the number to another order. */
  @Column("varchar", { nullable: true })
  soldAt!: string | null;

  /** Whether the order was cancelled because its units were gone. */
  @Column({ default: false })
  isSoldOut!: boolean;

  /** Grows with each change and each attempt, so that an attempt cannot tick off a later change. */
  @Column({ default: 0 })
  revision!: number;

  /** The time of the next attempt; null while Pygmy agrees with the order. */
  @Index()
  @Column({ type: Date, nullable: true })
  dueAt!: Date | null;

  @Column({ default: 0 })
  attempts!: number;

  /** Why the last attempt failed. */
  @Column("text", { nullable: true })
  error!: string | null;
}

/** The update that makes the outbox book a row. */
export function due() {
  return { revision: () => "revision + 1", dueAt: new Date(), attempts: 0, error: null };
}

/** Reads lines and fulfillments in one statement, because they must be of the same moment. */
export function withGoods<T extends ObjectLiteral>(query: SelectQueryBuilder<T>) {
  return query
    .leftJoinAndSelect("order.customer", "customer")
    .leftJoinAndSelect("order.lines", "line")
    .leftJoinAndSelect("line.productVariant", "variant")
    .leftJoinAndSelect("order.fulfillments", "parcel")
    .leftJoinAndSelect("parcel.lines", "packed", "packed.orderLineId = line.id");
}

export function withOrders(db: EntityManager): SelectQueryBuilder<PygmyBooking> {
  const bookings = db.createQueryBuilder(PygmyBooking, "booking");
  return withGoods(bookings.innerJoinAndSelect("booking.order", "order"));
}

export function loadBooking(db: EntityManager, orderId: ID): Promise<PygmyBooking> {
  return withOrders(db).where({ orderId }).getOneOrFail();
}
