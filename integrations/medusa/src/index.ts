// What a shop's own code can use. Medusa finds the rest by the names of the directories.

export { holdCart } from "./holds.js";
export type { PygmyOptions } from "./shop.js";
