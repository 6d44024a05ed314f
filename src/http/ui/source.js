// Who has written a fact, in which channel, and when and where it happened: as columns and filters.

import { get } from "./api.js";
import { field, patch, select } from "./dom.js";
import { time } from "./format.js";
import { locationFilter, titleOf } from "./locations.js";
import { can, isBranch, isClerk, isConfined, token } from "./token.js";

/** Without the columns that are empty in all rows. */
export const usedColumns = (rows, columns) => columns.filter(([, cell]) => rows.some(cell));

export const sourceColumns = (rows) =>
  usedColumns(rows, [
    ["Happened", (row) => row.happened_at && time(row.happened_at), "wraps"],
    // A token is often named after its channel.
    ["Staff", (row) => (row.actor === row.channel ? null : row.actor)],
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

/** A choice between the channels that the store knows, and those of the rows that `add` gets. */
function channelFilter(chosen) {
  const names = new Set(chosen && [chosen]);
  const element = select(
    "Channel",
    "channel",
    { "": "All", [chosen ?? ""]: chosen || "All" },
    chosen,
  );
  function add(rows) {
    for (const { channel } of rows) if (channel) names.add(channel);
    const options = new Map([["", "All"], ...[...names].sort().map((name) => [name, name])]);
    patch(element.control, [...select("", "", options, element.control.value).control.options]);
    element.hidden = !names.size;
  }
  add([]);
  // Without this list, the rows still offer their own channels.
  if (can("read"))
    get("/v1/channels").then(
      ({ channels }) => add(channels),
      () => {},
    );
  return { element, add };
}

/** In a store without tokens, a field is hidden until `reveal` gets a row with a value for it. */
export function sourceFilter(query, { hasLocation = true } = {}) {
  const actor = field("Staff", "actor", { value: query.get("actor"), placeholder: "Token name" });
  actor.hidden = isClerk() || (!token && !actor.control.value);
  const channel = (!isConfined() || isBranch()) && channelFilter(query.get("channel"));
  const fields = [actor, channel.element, hasLocation && locationFilter(query)].filter(Boolean);
  function reveal(rows) {
    actor.hidden &&= isClerk() || !rows.some((row) => row.actor);
    if (channel) channel.add(rows);
  }
  const values = () =>
    Object.fromEntries(fields.map(({ control }) => [control.name, control.value.trim()]));
  return { fields, reveal, values };
}
