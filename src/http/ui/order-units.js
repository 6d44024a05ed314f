// The units of an order's line that can be shipped, returned or cancelled.

/** Nodes of earlier versions do not say which lines need a shipment. */
export const namesUnitsToShip = (order) => order.lines.some((line) => line.to_ship);

export const uncancelled = (line) => line.quantity - (line.cancelled ?? 0);
export const kept = (line) => uncancelled(line) - (line.returned ?? 0);

/** The unshipped units that do not wait for stock. */
export const unshipped = (line) =>
  uncancelled(line) - (line.shipped ?? 0) - (line.backordered ?? 0);

/** Whether units wait for a shipment. `hasShipments` is the policy, for an earlier version. */
export const isOpen = (order, line, hasShipments) =>
  namesUnitsToShip(order)
    ? line.to_ship > 0
    : order.fulfillment === "ready" || (order.fulfillment === "waiting" && hasShipments);

/** The units that the customer has. Without shipments, they leave at the sale. */
export function returnable(order, line, hasShipments) {
  const hasLeft = order.status === "placed" && !isOpen(order, line, hasShipments);
  return (line.shipped ?? (hasLeft ? unshipped(line) : 0)) - (line.returned ?? 0);
}

export const cancellable = (order, line) =>
  order.status === "placed" ? (line.to_ship ?? (line.shipped ? 0 : kept(line))) : 0;
