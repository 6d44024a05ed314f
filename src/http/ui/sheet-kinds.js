// @ts-check
// The kinds of sheets, by their names in the address.

export const KINDS = {
  receive: {
    path: "/v1/deliveries",
    title: "Receive a delivery",
    about: "Adds units to the stock, once for each delivery note.",
    referenceLabel: "Reference of the delivery note",
    timeLabel: "Arrived at",
    unitsLabel: "Delivered",
  },
  count: {
    path: "/v1/counts",
    isCount: true,
    title: "Count the stock",
    about: "Sets the units on hand of the items that you count, and keeps later sales.",
    referenceLabel: "Reference of the count",
    timeLabel: "Counted at",
    unitsLabel: "Counted",
  },
  move: {
    path: "/v1/transfers",
    isTransfer: true,
    title: "Move goods",
    about: "Moves all lines or none. A lack of stock refuses them, unless they have moved already.",
    referenceLabel: "Reference of the transfer",
    timeLabel: "Already moved at",
    unitsLabel: "Moved",
  },
  minimums: {
    path: "/v1/minimums",
    isSetting: true,
    title: "Set minimums",
    about: "Below its minimum, a location lists an item under “To refill”. 0 removes it.",
    unitsLabel: "Minimum",
  },
};
