// Who has written a fact, in which channel, and when and where it happened: as columns and filters.

import { field } from "./dom.js";
import { time } from "./format.js";
import { locationFilter, titleOf } from "./locations.js";
import { isConfined, token } from "./token.js";

/** Without the columns that are empty in all rows. */
export const usedColumns = (rows, columns) => columns.filter(([, cell]) => rows.some(cell));

export const sourceColumns = (rows) =>
  usedColumns(rows, [
    ["Happened", (row) => row.happened_at && time(row.happened_at), "wraps"],
    // A token is often named after its channel.
    ["Actor", (row) => (row.actor === row.channel ? null : row.actor)],
    ["Channel", (row) => row.channel],
    ["Location", (row) => titleOf(row.location)],
  ]);

/** The same as texts, where columns would take too much room. */
export const sourceOf = ({ actor, channel, happened_at, location }) => [
  happened_at && `happened ${time(happened_at)}`,
  actor && `by ${actor}`,
  channel && `channel ${channel}`,
  location && `at ${titleOf(location)}`,
];

/** In a store without tokens, a field is hidden until `reveal` gets a row with a value for it. */
export function sourceFilter(query, { hasLocation = true } = {}) {
  const fields = [
    field("Actor", "actor", { value: query.get("actor"), placeholder: "Token name" }),
    !isConfined() && field("Channel", "channel", { value: query.get("channel") }),
  ].filter(Boolean);
  for (const one of fields) one.hidden = !token && !one.control.value;
  const place = hasLocation && locationFilter(query);
  if (place) fields.push(place);
  function reveal(rows) {
    for (const one of fields) one.hidden &&= !rows.some((row) => row[one.control.name]);
  }
  const values = () =>
    Object.fromEntries(fields.map(({ control }) => [control.name, control.value.trim()]));
  return { fields, reveal, values };
}
