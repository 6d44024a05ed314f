// The certificates that scripts/check/vendure-check.sh has issued, and servers that use them.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { RequestListener } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";

const read = (name: string): Buffer => readFileSync(`${process.env.SCENES_DIR}/certs/${name}`);

export const ca = read("ca.pem");

/** Listens on loopback, and returns the port. Only the client closes an idle connection. */
export async function listen(serve: RequestListener): Promise<number> {
  const options = { cert: read("scenes.pem"), key: read("scenes.key"), keepAliveTimeout: 0 };
  const server = createServer(options, serve);
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}
