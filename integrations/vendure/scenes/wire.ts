// The connection from a shop to Pygmy, as a proxy that a scene can watch and cut.

import type { IncomingMessage, ServerResponse } from "node:http";
import { request } from "node:https";
import { buffer, text } from "node:stream/consumers";

import { ca, listen } from "./tls.js";

/** Sees a request such as `POST /v1/orders`. If it returns false, the connection breaks. */
type Tap = (request: string) => boolean | Promise<boolean>;

/** Two texts of equal length. */
type Replacement = readonly [string, string];

export const CLOCK_AHEAD: Replacement = ['"happened_at":"20', '"happened_at":"21'];

export class Wire {
  /** Runs before Pygmy gets a request. */
  before: Tap | undefined;
  /** Runs before the shop gets the reply. */
  after: Tap | undefined;
  /** Lets new holds last one second. If all were short, they would expire on a busy machine. */
  shortensHolds = false;
  /** Replaces the token of the shop, which saves two restarts. */
  token: string | undefined;
  /** Changes the body of each request. */
  replaces: Replacement | undefined;
  url = "";

  async open(store: string): Promise<void> {
    const port = await listen((incoming, outgoing) => {
      this.pass(store, incoming, outgoing).catch(() => outgoing.destroy());
    });
    this.url = `https://127.0.0.1:${port}`;
  }

  mend(): void {
    this.before = this.after = this.token = this.replaces = undefined;
  }

  private async pass(store: string, from: IncomingMessage, to: ServerResponse): Promise<void> {
    const { method, url: path, headers } = from;
    if (this.token) headers.authorization = `Bearer ${this.token}`;
    let body = await text(from);
    if (this.replaces) body = body.replaceAll(...this.replaces);
    if (this.shortensHolds) {
      body = body.replace(/(?<="ttl_seconds":)\d+/, (seconds) => "1".padEnd(seconds.length));
    }
    if ((await this.before?.(`${method} ${path}`)) === false) throw new Error("cut");
    const reply = await new Promise<IncomingMessage>((resolve, reject) => {
      request(store, { method, path, headers, ca }, resolve).on("error", reject).end(body);
    });
    const content = await buffer(reply);
    if ((await this.after?.(`${method} ${path}`)) === false) throw new Error("cut");
    to.writeHead(reply.statusCode ?? 502, reply.headers).end(content);
  }
}
