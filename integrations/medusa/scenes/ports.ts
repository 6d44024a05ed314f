// Ports for servers that start later. They are below the range from which the kernel chooses, and
// reserved as in tests/harness/src/ports.rs: by a UDP socket on the first port of their block.

import { randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";

const PORT_MIN = 10_000;
const BLOCK_PORTS = 32;
const BLOCKS = 500;

/** A port that no other test and no outgoing connection takes while this process runs. */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = PORT_MIN + randomInt(BLOCKS) * BLOCK_PORTS;
    const reservation = createSocket("udp4").unref();
    try {
      await once(reservation.bind(port, "127.0.0.1"), "listening");
      const probe = createServer().listen(port, "127.0.0.1");
      await once(probe, "listening");
      await once(probe.close(), "close");
      return port;
    } catch (error) {
      reservation.close();
      if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
    }
  }
}
