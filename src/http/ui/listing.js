// Live lists that grow with "Show more", and keep their rows and position for the back button.

import { url } from "./api.js";
import { button } from "./dom.js";
import { follow } from "./live.js";

/** Keeps the filters of a page in its address. */
export function setQuery(parameters) {
  const [path] = location.hash.split("?");
  history.replaceState(history.state, "", url(path || "#/", parameters));
}

/**
 * Follows the `changes` of the store with `load`, which gets the number of wanted rows, the button
 * for more rows, and a signal. Returns a function that starts over with other filters.
 */
export function listing({ memory, signal }, pageRows, changes, load) {
  memory.rows ??= pageRows;
  const showMore = () => {
    memory.rows += pageRows;
    refresh();
  };
  const refresh = follow(signal, changes, async (signal) => {
    await load(memory.rows, button("Show more", showMore), signal);
    if (memory.scroll) scrollTo(0, memory.scroll);
    memory.scroll = 0;
  });
  return (parameters) => {
    memory.rows = pageRows;
    setQuery(parameters);
    refresh();
  };
}
