// The units of an order's line that can be shipped, returned or cancelled.

export const uncancelled = (line) => line.quantity - (line.cancelled ?? 0);
export const kept = (line) => uncancelled(line) - (line.returned ?? 0);

/** The unshipped units that do not wait for stock. */
export const unshipped = (line) =>
  uncancelled(line) - (line.shipped ?? 0) - (line.backordered ?? 0);

/** Whether units wait for a shipment. */
export const isOpen = (line) => line.to_ship > 0;

/** The units that the customer has. Without shipments, they leave at the sale. */
export function returnable(order, line) {
  const hasLeft = order.status === "placed" && !isOpen(line);
  return (line.shipped ?? (hasLeft ? unshipped(line) : 0)) - (line.returned ?? 0);
}

export const cancellable = (order, line) =>
  order.status === "placed" ? (line.to_ship ?? (line.shipped ? 0 : kept(line))) : 0;
