// Requests to scripts/check/vendure-check.sh, which owns all processes, and waiting for their
// effects.

import { writeSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";

/** Bounds each wait. Only a failing scene reaches it. */
export const TIMEOUT_MS = 180_000;
const REQUESTS_FD = 3;
const replies = createInterface({ input: process.stdin })[Symbol.asyncIterator]();

export async function ask(...words: (string | number)[]): Promise<void> {
  writeSync(REQUESTS_FD, `${words.join(" ")}\n`);
  await replies.next();
}

/** Repeats a step until it throws no error. */
export async function eventually<T>(step: () => T | Promise<T>): Promise<T> {
  const deadline = performance.now() + TIMEOUT_MS;
  for (;;) {
    try {
      return await step();
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
    await ask("check-processes");
    await setTimeout(200);
  }
}
