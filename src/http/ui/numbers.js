// Orders and requests a second, and latency percentiles, for the last hour.

import { get, storeTime } from "./api.js";
import { chart } from "./chart.js";
import { card, filters, h, heading, patch, select, stats, valuesOf } from "./dom.js";
import { millis, number } from "./format.js";
import { poll } from "./live.js";
import { isOutage } from "./outage.js";

/** The interval of the server's samples. */
const SAMPLE_MS = 5000;
/** An older sample says nothing about now. A store without a leader takes none. */
const CURRENT_MS = 3 * SAMPLE_MS;
const HOUR_MS = 3_600_000;
const PERIODS = { 5: "5 minutes", 15: "15 minutes", 60: "1 hour" };

const timed = ({ samples }) => samples.map((sample) => ({ ...sample, at: Date.parse(sample.at) }));
const newest = (samples, ms) => samples.filter(({ at }) => at > samples.at(-1).at - ms);

/** A facade asks any replica, and one that was restarted lacks the earlier samples. */
function merge(known, samples) {
  const slot = (sample) => [Math.floor(sample.at / SAMPLE_MS), sample];
  const slots = new Map([...samples, ...known].map(slot));
  return newest(
    [...slots.values()].sort((a, b) => a.at - b.at),
    HOUR_MS,
  );
}

function series(name, samples, field) {
  const points = samples.map((sample) => [sample.at, sample[field]]);
  return { name, points: points.filter(([, value]) => value !== null) };
}

function render(orders, requests) {
  const last = (samples, field, format) => {
    const isCurrent = !isOutage() && samples.at(-1)?.at > storeTime() - CURRENT_MS;
    const value = isCurrent ? samples.at(-1)[field] : null;
    return value === null ? "–" : format(value);
  };
  const gapMs = 2 * SAMPLE_MS;
  const rate = (name, samples) =>
    card(name, chart([series(name, samples, "per_second")], { format: number, gapMs }));
  const percentiles = ["p50", "p90", "p99"].map((name) => series(name, requests, `${name}_ms`));
  return [
    stats({
      "Orders a second": last(orders, "per_second", number),
      "Requests a second": last(requests, "per_second", number),
      "Median latency": last(requests, "p50_ms", millis),
      "99th percentile": last(requests, "p99_ms", millis),
    }),
    h("div.columns", rate("Orders a second", orders), rate("Requests a second", requests)),
    card("Latency", chart(percentiles, { format: millis, gapMs })),
  ];
}

export function page({ signal }) {
  const view = h("div.stack");
  const form = filters(show, select("Period", "minutes", PERIODS, "60"));
  let [orders, requests] = [[], []];

  function show() {
    const ms = valuesOf(form).minutes * 60_000;
    patch(view, render(newest(orders, ms), newest(requests, ms)));
  }

  document.addEventListener("outage", show, { signal });
  poll(signal, SAMPLE_MS / 2, async (signal) => {
    // A facade has its requests also while the nodes are down.
    requests = timed(await get("/v1/metrics/requests", {}, signal));
    show();
    orders = merge(orders, timed(await get("/v1/metrics/orders", {}, signal)));
    show();
  });
  return [
    heading("Performance", `Orders of the whole store, and requests to ${location.host}.`, form),
    view,
  ];
}
