// Keeps a page up to date, and says so when it is not.

import { get } from "./api.js";
import { showConnection } from "./outage.js";
import { can } from "./token.js";

/** The shortest time between two updates that changes of the store cause. */
const THROTTLE_MS = 400;
/** The time between two updates for a token that cannot read the feed. */
const NO_FEED_MS = 2000;
const RETRY_MS = 500;
/** Short, because a server that shuts down waits for its requests. */
const LONG_POLL_MS = 1000;
/**
 * After this time, a page reloads without a change. That checks that the store has a quorum, and
 * shows what the feed lacks, or what it has only behind the changes of a rush.
 */
const RELOAD_MS = 10_000;
const CHANGES_MAX = 200;

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * Calls `step` with pauses until the page is left. Returns a function that aborts the current step
 * and starts the next one at once, so that a slow reply never replaces a newer one.
 */
export function poll(page, pauseMs, step) {
  let current;
  async function restart() {
    current?.abort();
    current = new AbortController();
    const signal = AbortSignal.any([page, current.signal]);
    // A hidden tab holds no connection: a browser has only six for each server.
    while (!signal.aborted && !document.hidden) {
      try {
        await step(signal);
        if (!signal.aborted) showConnection(null);
        await sleep(pauseMs);
      } catch (problem) {
        if (!signal.aborted) showConnection(problem);
        await sleep(RETRY_MS);
      }
    }
  }
  document.addEventListener("visibilitychange", restart, { signal: page });
  document.addEventListener("written", restart, { signal: page });
  queueMicrotask(restart);
  return restart;
}

/**
 * Like `poll`, but calls `load` after a change of one of the `kinds` for which `isShown` holds, and
 * after some time without one. It uses a long poll, because a live feed would deliver each of
 * thousands of changes a second.
 */
export function follow(page, { kinds, isShown = () => true }, load) {
  if (!can("read")) return poll(page, NO_FEED_MS, load);
  const query = { kinds: `${kinds},policy`, limit: CHANGES_MAX, wait_ms: LONG_POLL_MS };
  return poll(page, THROTTLE_MS, async (signal) => {
    // The position is read first, so that no change during `load` is missed.
    let { next_after: after } = await get("/v1/changes", {}, signal);
    await load(signal);
    showConnection(null);
    for (const end = performance.now() + RELOAD_MS; performance.now() < end;) {
      const { changes, next_after } = await get("/v1/changes", { ...query, after }, signal);
      if (changes.some((change) => change.kind === "policy" || isShown(change))) break;
      if (next_after !== after) await sleep(THROTTLE_MS);
      after = next_after;
    }
  });
}
