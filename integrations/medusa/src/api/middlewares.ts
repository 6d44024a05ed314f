// The requests that need Pygmy's consent. Medusa has checked their rights and their bodies before.

import type { MedusaRequest, MedusaResponse } from "@medusajs/framework/types";

import { isConnected } from "../connection.js";
import { forwardLevels, type LevelEdit, withDeletions } from "../edits.js";
import { holdCart, holdGrowth, release } from "../holds.js";
import { lockLevelsUntilReply } from "../lock.js";
import { checkReservation, type ReservationEdit } from "../reservations.js";
import { sql } from "../shop.js";

type Step = (id: string, request: MedusaRequest, response: MedusaResponse) => Promise<void>;

function before(matcher: string, step: Step) {
  const handle = async (request: MedusaRequest, response: MedusaResponse, next: () => void) => {
    if (await isConnected()) await step(String(request.params.id), request, response);
    next();
  };
  return { matcher, methods: ["POST"], middlewares: [handle] };
}

const payment: Step = async (id) => {
  const [link] = await sql<{ cart_id: string }>(
    `SELECT cart_id FROM cart_payment_collection
     WHERE payment_collection_id = ? AND deleted_at IS NULL`,
    id,
  );
  if (link) await holdCart(link.cart_id);
};

/** `select` finds the order for the id in the path. */
function growth(select: string): Step {
  return async (id, _, response) => {
    const [order] = await sql<{ id: string }>(`${select} AND deleted_at IS NULL`, id);
    const reference = order && (await holdGrowth(order.id));
    response.once("finish", () => {
      if (reference && response.statusCode >= 400) void release(reference);
    });
  };
}

const edit = growth('SELECT id FROM "order" WHERE id = ? AND NOT is_draft_order');
const draft = growth('SELECT id FROM "order" WHERE id = ? AND is_draft_order');
const exchange = growth("SELECT order_id AS id FROM order_exchange WHERE id = ?");
const claim = growth("SELECT order_id AS id FROM order_claim WHERE id = ?");

const oneLevel: Step = async (inventory_item_id, { params, validatedBody }, response) => {
  await lockLevelsUntilReply(response);
  const level = { inventory_item_id, ...params, ...(validatedBody as LevelEdit) };
  await forwardLevels([{ ...level, isNew: !params.location_id }]);
};

const manyLevels: Step = async (inventory_item_id, { validatedBody }, response) => {
  await lockLevelsUntilReply(response);
  const { create = [], update = [] } = validatedBody as Record<string, LevelEdit[]>;
  const { delete: ids = [], force } = validatedBody as { delete?: string[]; force?: boolean };
  const edits = [
    ...create.map((level) => ({ inventory_item_id, ...level, isNew: true })),
    ...update.map((level) => ({ inventory_item_id, ...level, isNew: false })),
  ];
  await forwardLevels(await withDeletions(edits, ids, force ?? false));
};

const reservation: Step = (id, { validatedBody }) =>
  checkReservation(id, validatedBody as ReservationEdit);

const routes: object[] = [
  before("/store/payment-collections/:id/payment-sessions", payment),
  before("/admin/order-edits/:id/confirm", edit),
  before("/admin/draft-orders/:id/convert-to-order", draft),
  before("/admin/exchanges/:id/request", exchange),
  before("/admin/claims/:id/request", claim),
  before("/admin/reservations", reservation),
  before("/admin/reservations/:id", reservation),
  before("/admin/inventory-items/:id/location-levels", oneLevel),
  before("/admin/inventory-items/:id/location-levels/:location_id", oneLevel),
  before("/admin/inventory-items/:id/location-levels/batch", manyLevels),
  before("/admin/inventory-items/location-levels/batch", manyLevels),
];

export default { routes };
