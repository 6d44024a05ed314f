// Refuses a modification that adds units or money to an order, because a sale in Pygmy cannot grow.

import { Injectable, type OnModuleInit } from "@nestjs/common";
import {
  Allocation,
  EventBus,
  IllegalOperationError,
  type Order,
  OrderEvent,
  OrderModification,
  type RequestContext,
  StockMovementEvent,
  TransactionalConnection,
} from "@vendure/core";
import { MoreThan } from "typeorm";

import { PygmyBooking } from "./booking.js";

@Injectable()
export class Modifications implements OnModuleInit {
  constructor(
    private readonly db: TransactionalConnection,
    private readonly events: EventBus,
  ) {}

  // Both errors roll the modification back before Vendure would pay a refund for it.
  onModuleInit(): void {
    const id = "pygmy-modifications";
    this.events.registerBlockingEventHandler({
      id,
      event: StockMovementEvent,
      handler: async ({ ctx, stockMovements }) => {
        for (const { orderLine } of stockMovements.filter((one) => one instanceof Allocation)) {
          if (orderLine.order.state === "Modifying") await this.refuse(ctx, orderLine.order);
        }
      },
    });
    this.events.registerBlockingEventHandler({
      id,
      event: OrderEvent,
      handler: async ({ ctx, entity: order }) => {
        if (order.state !== "Modifying") return;
        const dearer = { order: { id: order.id }, priceChange: MoreThan(0) };
        if (await this.db.getRepository(ctx, OrderModification).existsBy(dearer)) {
          await this.refuse(ctx, order);
        }
      },
    });
  }

  /** An order from before the plugin is unknown to Pygmy, and may grow. */
  private async refuse(ctx: RequestContext, order: Order): Promise<void> {
    if (await this.db.getRepository(ctx, PygmyBooking).existsBy({ orderId: order.id })) {
      throw new IllegalOperationError(
        "A paid order cannot get more units or a higher total in Pygmy. Place a second order.",
      );
    }
  }
}
