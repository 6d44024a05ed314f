// A line chart over time. Only the lines are stretched; the labels are HTML and keep their size.

import { empty, h } from "./dom.js";
import { time } from "./format.js";

/** Round whole values that span 0 and all of `values`, highest first. */
function ticksOf(values) {
  const [low, high] = [Math.min(0, ...values), Math.max(1, ...values)];
  const rough = Math.max(1, (high - low) / 4);
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = [1, 2, 5, 10].find((factor) => factor * power >= rough) * power;
  const [first, last] = [Math.floor(low / step), Math.ceil(high / step)];
  return Array.from({ length: last - first + 1 }, (_, place) => (last - place) * step);
}

/** Splits points where samples are missing. */
function runsOf(points, gapMs) {
  const runs = [];
  points.forEach((point, place) => {
    if (!place || point[0] - points[place - 1][0] > gapMs) runs.push([]);
    runs.at(-1).push(point);
  });
  return runs;
}

/** The text for a screen reader. */
function describe({ name, points }, format) {
  const values = points.map(([, value]) => value);
  const [low, high, last] = [Math.min(...values), Math.max(...values), values.at(-1)].map(format);
  return `${name}: between ${low} and ${high}, last ${last}.`;
}

/** A series has a `name` and `points`: pairs of a time in milliseconds and a value, in order. */
export function chart(series, { format, isStepped, gapMs = Infinity }) {
  const all = series.flatMap(({ points }) => points);
  if (!all.length) return empty("No values yet.");
  const times = all.map(([at]) => at);
  const [from, to] = [Math.min(...times), Math.max(...times)];
  const ticks = ticksOf(all.map(([, value]) => value));
  const x = (at) => ((100 * (at - from)) / (to - from || 1)).toFixed(2);
  const y = (value) => ((100 * (ticks[0] - value)) / (ticks[0] - ticks.at(-1))).toFixed(2);
  const segment = ([at, value]) => (isStepped ? `H${x(at)}V${y(value)}` : `L${x(at)} ${y(value)}`);

  function draw(run) {
    const [at, value] = run[0];
    const d = `M${x(at)} ${y(value)}${run.map(segment).join("")}`;
    return [
      series.length === 1 && h("path.area", { d: `${d}V${y(0)}H${x(at)}Z` }),
      h("path.line", { d }),
    ];
  }

  const label = series.map((one) => describe(one, format)).join(" ");
  const legend = series.map(({ name }, place) => h(`span.series${place}`, `● ${name}`));
  return h(
    "div.chart",
    { role: "img", "aria-label": label },
    h(
      "div.values",
      ticks.map((tick) => h("span", format(tick))),
    ),
    h(
      "svg",
      { viewBox: "0 0 100 100", preserveAspectRatio: "none" },
      ticks.map((tick) => h("path.grid", { d: `M0 ${y(tick)}H100` })),
      series.map(({ points }, place) => h(`g.series${place}`, runsOf(points, gapMs).map(draw))),
    ),
    h("div.times", h("span", time(from)), h("span", time(to))),
    series.length > 1 && h("div.row.legend", legend),
  );
}
