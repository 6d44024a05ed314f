// The options of the plugin, with their defaults and limits.

export interface PygmyOptions {
  /** Facades or nodes of one store, as a list or separated by commas. */
  url: string | readonly string[];
  /** Begins the references of this shop's orders. Each shop needs its own name, and keeps it. */
  shop: string;
  /** The secret of a token with the scope `order`, and `stock` for variants and their stock. */
  token?: string | undefined;
  /** The certificate authorities to trust, as PEM, in place of those of the system. */
  ca?: string | Buffer | undefined;
  /** How long the units are held for a payment; by default 900. */
  holdSeconds?: number | undefined;
  /** How long a checkout waits for Pygmy in each call; by default 10,000. */
  timeoutMs?: number | undefined;
  /** What becomes of a late payment whose units are gone; by default `refund`. */
  whenSoldOut?: "refund" | "backorder" | undefined;
}

export interface Settings extends PygmyOptions {
  holdSeconds: number;
  timeoutMs: number;
  whenSoldOut: "refund" | "backorder";
}

/** Adds the defaults. A bad option stops the start of the shop, and not its first checkout. */
export function settingsOf(options: PygmyOptions): Settings {
  const { url, shop, holdSeconds = 900, timeoutMs = 10_000, whenSoldOut = "refund" } = options;
  const expect = (isValid: boolean, name: keyof PygmyOptions, rule: string): void => {
    if (!isValid) {
      const value = JSON.stringify(options[name]);
      throw new TypeError(`cannot start PygmyPlugin: ${name} is ${value}; it must be ${rule}`);
    }
  };
  expect(Boolean(url?.length), "url", "the address of a store");
  expect(/^[\w.-]{1,40}$/.test(shop ?? ""), "shop", "1 to 40 letters, digits, or . _ -");
  expect(Number.isInteger(holdSeconds) && holdSeconds > 0, "holdSeconds", "a positive integer");
  expect(Number.isInteger(timeoutMs) && timeoutMs > 0, "timeoutMs", "a positive integer");
  expect(["refund", "backorder"].includes(whenSoldOut), "whenSoldOut", "refund or backorder");
  return { ...options, holdSeconds, timeoutMs, whenSoldOut };
}
