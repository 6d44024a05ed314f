// The business of the scenes: a Medusa shop, the till in PHP, and their warehouse.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";

import { Client, type Item } from "pygmy-client";
import { trusting } from "pygmy-client/node";

import { TIMEOUT_MS } from "../../vendure/scenes/script.js";
import { ca } from "../../vendure/scenes/tls.js";
import { DIR, Medusa } from "./medusa.js";

export class Business {
  readonly west = new Medusa();
  readonly store: Client;
  /** The units of each shared SKU that have ever arrived. */
  readonly received = new Map<string, number>();

  constructor(readonly url: string) {
    const token = readFileSync(`${DIR}/admin.token`, "utf8");
    this.store = new Client(url, { token, fetch: trusting(ca), timeoutMs: TIMEOUT_MS });
  }

  async open(): Promise<void> {
    await this.store.request("PUT", "/v1/policy/money", { body: { currency: "USD" } });
    await this.west.open(this.url);
  }

  /** A clerk adds a product to the connected shop. */
  async offer(sku: string, units: number): Promise<void> {
    await this.west.offer(sku, units);
    this.arrive(sku, units);
    await this.west.idle();
  }

  arrive(sku: string, units: number): void {
    this.received.set(sku, (this.received.get(sku) ?? 0) + units);
  }

  async item(sku: string): Promise<Item> {
    const [item] = await this.store.getItemsBySku([sku]);
    assert(item, `Pygmy has no ${sku}`);
    return item;
  }

  async till(line: string): Promise<void> {
    const env = { ...process.env, PYGMY_URL: this.url, PYGMY_TOKEN_FILE: "till.token" };
    const words = [process.env.TILL ?? "", ...line.split(" ")];
    await promisify(execFile)("php", words, { cwd: DIR, env });
  }
}
