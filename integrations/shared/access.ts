// Checks at the start of a shop that its address, its token and its location will serve.

import { type Client, isRefused, PygmyError, type Scope, Unavailable } from "pygmy-client";

import { checkLocation } from "./locations.js";
import { badOption, type Log, type ShopOptions } from "./settings.js";

/** The feature level of version 0.7.0. */
const LEVEL_MIN = 16;
const EXPIRY_WARNING_MS = 14 * 86_400_000;

/** With the scopes that a shop needs in place of the scope `shop`, which has their narrow parts. */
export async function identityOf(client: Client) {
  const identity = await client.request("GET", "/v1/identity", {});
  const scopes: Scope[] = identity.shop ? ["order", "stock"] : identity.scopes;
  return { ...identity, scopes };
}

/**
 * Throws if the settings cannot work. A store that is out of reach is only logged, because a shop
 * must be able to start during an outage. Returns the token's scopes, if the store has answered.
 */
export async function checkAccess(
  client: Client,
  log: Log,
  { shop, location }: ShopOptions,
  scopes: Scope[] = ["order", "stock"],
): Promise<Scope[] | undefined> {
  const failure = (reason: string): Error => new Error(`cannot use Pygmy: ${reason}`);
  const channel = shop.replaceAll(".", "-");
  const command = `pygmy token create NAME --scope shop --channel ${channel}`;
  const advice = `set \`token\` to the output of \`${command}\``;
  try {
    const identity = await identityOf(client);
    if (identity.shop && identity.channel !== channel) {
      throw failure(`the token is for the shop ${identity.channel}, and not ${shop}; ${advice}`);
    }
    const missing = scopes.filter((scope) => !identity.scopes.includes(scope));
    if (missing.length > 0) {
      throw failure(`the token lacks the scope ${missing.join(" and ")}; ${advice}`);
    }
    // A token with the scope `shop` cannot ask, but exists only from this level on.
    const cluster = identity.shop ? undefined : await client.request("GET", "/v1/cluster", {});
    const level = cluster?.level ?? LEVEL_MIN;
    if (level < LEVEL_MIN) {
      throw failure(`the store is at feature level ${level}; upgrade it to level ${LEVEL_MIN}`);
    }
    const rule = await checkLocation(client, location);
    if (rule) throw badOption("location", location, rule);
    if (identity.expires_at && Date.parse(identity.expires_at) < Date.now() + EXPIRY_WARNING_MS) {
      log.warn(`the token for Pygmy expires at ${identity.expires_at}; ${advice}`);
    }
    return identity.scopes;
  } catch (error) {
    if (!(error instanceof PygmyError)) throw error;
    if (isRefused(error, "unauthenticated")) {
      throw failure(`the token is missing, unknown or expired; ${advice}`);
    }
    if (!(error instanceof Unavailable)) throw failure(`${error.message}; check \`url\``);
    if (/certificate/i.test(error.message)) {
      throw failure(`${error.message}; check \`url\`, and set \`ca\` to the content of ca.pem`);
    }
    log.error(`no customer can pay until Pygmy answers: ${error.message}; check it, and \`url\``);
    return undefined;
  }
}
