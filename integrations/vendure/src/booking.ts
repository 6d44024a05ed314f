// The table `pygmy_booking`, with a row for each placed order.

import { type DeepPartial, EntityId, type ID, Order, VendureEntity } from "@vendure/core";
import { Column, Entity, Index, ManyToOne } from "typeorm";

import type { Receipt } from "./receipt.js";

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
  receipt!: Receipt;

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
