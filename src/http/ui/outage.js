// @ts-check
// The one banner that says why no page is up to date, and whether sales have stopped.

import { get } from "./api.js";
import { h, patch } from "./dom.js";
import { time } from "./format.js";
import { sees } from "./token.js";

// With these, the banner is in view within 5 s.
const PAUSE_MS = 700;
const TIMEOUT_MS = 4000;
/** One refusal can be an election, which sales outlast. */
const REFUSALS_MIN = 2;
/** Maintenance is rare, so it is asked for with every fifth probe. */
const PROBES_PER_STATUS = 5;

const STOPPED = "Sales have stopped, because too few of the store’s servers are reached.";
const UNREACHED = "This device cannot reach the store, so it cannot tell whether sales go on.";
const MAINTENANCE = "Sales have stopped, because the store is in maintenance. Reading goes on.";

/** @type {string | null} */
let outage = null;
let isInMaintenance = false;
/** @type {{ status?: number, message: string } | null} The failure of the page's own requests. */
let pageProblem = null;
/** The last moment at which the store had a majority. */
let confirmedAt = null;

export const isOutage = () => outage !== null;

function render() {
  const isInvalid = [400, 422].includes(pageProblem?.status);
  const since = confirmedAt ? ` Its figures are from ${time(confirmedAt)}.` : "";
  const stale = "This page is not up to date, and keeps trying.";
  const notes = [
    outage && h("p.note.bad", h("strong", outage), ` ${stale}${since}`),
    isInMaintenance && h("p.note.bad", h("strong", MAINTENANCE)),
    pageProblem && h("p.note.warn", isInvalid ? "" : `${stale} `, pageProblem.message),
  ];
  patch(document.querySelector("#connection"), notes.find(Boolean));
  document.body.classList.toggle("stale", Boolean(outage || pageProblem));
}

/** Shows why the page is not up to date, or with null that it is. */
export function showConnection(problem) {
  pageProblem = problem;
  render();
}

/** @returns {Promise<boolean | null>} Whether the store has a majority; null without a reply. */
async function probe() {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const reply = await fetch("/clusterz", { cache: "no-store", signal }).catch(() => null);
  const body = await reply?.json().catch(() => null);
  // A proxy in front of a dead store sends no JSON.
  return body ? reply.status < 500 : null;
}

async function readMaintenance() {
  const status = sees.cluster() && (await get("/v1/cluster").catch(() => null));
  isInMaintenance = Boolean(status && status.maintenance);
}

export async function watchOutages() {
  for (let probes = 1, refusals = 0; ; probes++) {
    if (!document.hidden) {
      const [hasMajority, before] = [await probe(), outage];
      refusals = hasMajority === false ? refusals + 1 : 0;
      if (hasMajority) [outage, confirmedAt] = [null, Date.now()];
      else if (hasMajority === null) outage = UNREACHED;
      else if (refusals >= REFUSALS_MIN) outage = STOPPED;
      if (hasMajority && probes % PROBES_PER_STATUS === 0) readMaintenance();
      render();
      if (outage !== before) document.dispatchEvent(new Event("outage"));
    }
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}
