// The options that every plugin has, with their defaults and limits.

import { Client, type ClientOptions } from "pygmy-client";
import { trusting } from "pygmy-client/node";

export interface ShopOptions {
  /** Facades or nodes of one store, as a list or separated by commas. */
  url: string | readonly string[];
  /** Begins the references of this shop's orders. Each shop needs its own name, and keeps it. */
  shop: string;
  /** The secret of a token with the scope `shop`, or with `order` and `stock`. */
  token?: string | undefined;
  /** The certificate authorities to trust, as PEM, in place of those of the system. */
  ca?: string | Buffer | undefined;
  /** The pooled location at which this shop's parcels, returns and stock are booked. */
  location?: string | undefined;
  /** How long the units are held for a payment; by default 900. */
  holdSeconds?: number | undefined;
  /** How long a checkout waits for Pygmy in each call; by default 10,000. */
  timeoutMs?: number | undefined;
}

export type ShopSettings = ShopOptions & { holdSeconds: number; timeoutMs: number };

/** The log of the shop. */
export type Log = Record<"info" | "warn" | "error", (message: string) => void>;

/** Adds the defaults. A bad option stops the start of the shop, and not its first checkout. */
export function shopSettingsOf<T extends ShopOptions>(options: T): T & ShopSettings {
  const { url, shop, token, location, holdSeconds = 900, timeoutMs = 10_000 } = options;
  const expect = (isValid: boolean, name: keyof ShopOptions, rule: string): void => {
    if (!isValid) throw badOption(name, options[name], rule);
  };
  expect(Boolean(url?.length), "url", "the address of a store");
  expect(/^[\w.-]{1,40}$/.test(shop ?? ""), "shop", "1 to 40 letters, digits, or . _ -");
  expect(token?.trim() !== "", "token", "the secret that `pygmy token create` has printed");
  expect(/^[\w-]{1,64}$/.test(location ?? "main"), "location", "the name of a location");
  expect(Number.isInteger(holdSeconds) && holdSeconds > 0, "holdSeconds", "a positive integer");
  expect(Number.isInteger(timeoutMs) && timeoutMs > 0, "timeoutMs", "a positive integer");
  return { ...options, location: location ?? undefined, holdSeconds, timeoutMs };
}

export function badOption(name: string, value: unknown, rule: string): TypeError {
  const found = JSON.stringify(value);
  return new TypeError(`cannot start Pygmy's plugin: ${name} is ${found}; it must be ${rule}`);
}

export function connect(settings: ShopSettings, options: ClientOptions = {}): Client {
  const { url, token, ca, timeoutMs } = settings;
  const fetch = ca === undefined ? undefined : trusting(ca);
  return new Client(url, { token, fetch, timeoutMs, ...options });
}

export function messageOf(error: unknown): string {
  return (error as Partial<Error> | undefined)?.message ?? String(error);
}
