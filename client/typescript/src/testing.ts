// A real store for the tests of a shop.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { setTimeout } from "node:timers/promises";

import { Client } from "./client.js";

const START_MS = 60_000;
const POLL_MS = 10;
/**
 * Runs a command until its own input ends, and then removes the directory $0. The input also ends
 * with the process of the test, so not even a killed test leaves anything behind.
 */
const SUPERVISOR = `
exec 3<&0
"$@" 2>&1 & node=$!
{ read -r _ <&3; kill -KILL $node; } & reader=$!
wait $node
kill $reader
wait
rm -rf "$0"
`;

export interface TemporaryStore {
  url: string;
  /** A client without a token, which may do everything. */
  client: Client;
  /** Ends the node, and removes its data. */
  stop: () => Promise<void>;
}

/**
 * Starts an empty store of one node on loopback. The program is that of the variable `PYGMY_BIN`,
 * or else `pygmy` on the `PATH`.
 */
export async function startStore(): Promise<TemporaryStore> {
  const [program, address] = [findProgram(), await freeAddress()];
  const directory = mkdtempSync(join(resolve(tmpdir()), "pygmy-"));
  const serve = [program, "serve", "--single", "--data", "data", "--listen", address];
  // The variables of a real store would configure this one.
  const variables = Object.entries(process.env).filter(([name]) => !name.startsWith("PYGMY_"));
  const supervisor = spawn("/bin/sh", ["-c", SUPERVISOR, directory, ...serve], {
    cwd: directory,
    env: Object.fromEntries(variables),
    stdio: ["pipe", "pipe", "ignore"],
    // Ctrl-C must not end the supervisor before it has cleaned up.
    detached: true,
  });
  let output = "";
  supervisor.stdout.on("data", (chunk) => (output += String(chunk)));
  const closed = once(supervisor, "close");
  const handles = [supervisor, supervisor.stdout as Socket];
  const stop = async (): Promise<void> => {
    handles.forEach((handle) => handle.ref());
    supervisor.stdin.destroy();
    await closed;
  };
  const url = `http://${address}`;
  if (!(await becomesReady(url, supervisor))) {
    await stop();
    throw new Error(`${program} did not start a store. Its output:\n${output}`);
  }
  // A test that forgets to stop its store still ends.
  handles.forEach((handle) => handle.unref());
  return { url, client: new Client(url), stop };
}

function findProgram(): string {
  const name = process.env.PYGMY_BIN || "pygmy";
  const directories = name.includes("/") ? ["."] : (process.env.PATH ?? "").split(delimiter);
  const program = directories.map((directory) => resolve(directory, name)).find(existsSync);
  if (!program) {
    throw new Error(
      `cannot start a store: the program ${name} is missing; ` +
        "put pygmy on the PATH, or set PYGMY_BIN to its file",
    );
  }
  return program;
}

async function freeAddress(): Promise<string> {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), "close");
  return `127.0.0.1:${port}`;
}

async function becomesReady(url: string, supervisor: ChildProcess): Promise<boolean> {
  const signal = AbortSignal.timeout(START_MS);
  while (supervisor.exitCode === null && !signal.aborted) {
    const reply = await fetch(`${url}/readyz`, { method: "HEAD", signal }).catch(() => undefined);
    if (reply?.ok) {
      return true;
    }
    await setTimeout(POLL_MS);
  }
  return false;
}
