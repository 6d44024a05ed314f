// Lets Vendure shops sell one stock, which Pygmy keeps.

export type { PygmyOptions } from "./options.js";
export { PygmyPlugin } from "./plugin.js";
export { PygmySoldOutEvent } from "./sold-out.js";
