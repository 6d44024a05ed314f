// Line and bar charts over time. Only the shapes are stretched; the labels are HTML and keep their size.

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

/** The axis for `values`: its ticks, and the height of a value, from 0 at the top to 100. */
function axisOf(values) {
  const ticks = ticksOf(values);
  const y = (value) => ((100 * (ticks[0] - value)) / (ticks[0] - ticks.at(-1))).toFixed(2);
  return { ticks, y };
}

/** The grid and the labels around `shapes`. `times` are spread over the width. */
const frame = ({ label, axis: { ticks, y }, format, shapes, times, legend }) =>
  h(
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
      shapes,
    ),
    h(
      "div.times",
      times.map((text) => h("span", text)),
    ),
    legend && h("div.row.legend", legend),
  );

/** A bar for each point: a pair of its name and a value that is not negative. */
export function bars(name, points, format) {
  const axis = axisOf(points.map(([, value]) => value));
  const width = 100 / points.length;
  const text = ([at, value]) => `${at}: ${format(value)}`;
  const bar = (point, place) => {
    const d = `M${(place + 0.15) * width} 100V${axis.y(point[1])}h${0.7 * width}V100Z`;
    return h("path.bar", { d }, h("title", text(point)));
  };
  const highest = points.reduce((best, point) => (point[1] > best[1] ? point : best));
  return frame({
    label: `${name}: highest on ${text(highest)}.`,
    axis,
    format,
    shapes: h("g.series0", points.map(bar)),
    times: [points[0][0], points.at(-1)[0]],
  });
}

/** A series has a `name` and `points`: pairs of a time in milliseconds and a value, in order. */
export function chart(series, { format, isStepped, gapMs = Infinity }) {
  const all = series.flatMap(({ points }) => points);
  if (!all.length) return empty("No values yet.");
  const times = all.map(([at]) => at);
  const [from, to] = [Math.min(...times), Math.max(...times)];
  const axis = axisOf(all.map(([, value]) => value));
  const { y } = axis;
  const x = (at) => ((100 * (at - from)) / (to - from || 1)).toFixed(2);
  const segment = ([at, value]) => (isStepped ? `H${x(at)}V${y(value)}` : `L${x(at)} ${y(value)}`);

  function draw(run) {
    const [at, value] = run[0];
    const d = `M${x(at)} ${y(value)}${run.map(segment).join("")}`;
    return [
      series.length === 1 && h("path.area", { d: `${d}V${y(0)}H${x(at)}Z` }),
      h("path.line", { d }),
    ];
  }

  const legend = series.map(({ name }, place) => h(`span.series${place}`, `● ${name}`));
  return frame({
    label: series.map((one) => describe(one, format)).join(" "),
    axis,
    format,
    shapes: series.map(({ points }, place) =>
      h(`g.series${place}`, runsOf(points, gapMs).map(draw)),
    ),
    times: [time(from), time(to)],
    legend: series.length > 1 && legend,
  });
}
