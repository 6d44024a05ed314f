// The options of the plugin, with their defaults and limits.

import { badOption, type ShopOptions, shopSettingsOf } from "./shared/settings.js";

export interface PygmyOptions extends ShopOptions {
  /** What becomes of a late payment whose units are gone; by default `refund`. */
  whenSoldOut?: "refund" | "backorder" | undefined;
}

export type Settings = ReturnType<typeof settingsOf>;

export function settingsOf(options: PygmyOptions) {
  const { whenSoldOut = "refund" } = options;
  if (!["refund", "backorder"].includes(whenSoldOut)) {
    throw badOption("whenSoldOut", whenSoldOut, "refund or backorder");
  }
  return { ...shopSettingsOf(options), whenSoldOut };
}
