// @ts-check
// Takes the words of the API out of the store's sentences, which also serve programmers.
//
// This only decides what is shown. What a page does depends on the fields of a reply alone.

/** A sentence that names a field, a flag or a command. */
const FOR_PROGRAMS = /`|\(--|\s--[a-z]|\bpygmy [a-z]/;
/** A quoted reference can have full stops. */
const SENTENCE = /(?:"[^"]*"|.)+?(?:[.?](?= [^a-z])|$)\s*/gs;
const TIME = /\d{4}-\d\d-\d\dT[\d:.]+Z/g;
/** @type {Intl.DateTimeFormatOptions} */
const LOCAL_TIME = { dateStyle: "medium", timeStyle: "short" };
const TITLES_MAX = 10_000;

/** @type {Map<string, string>} The titles in the last replies, by the numbers of their items. */
const titles = new Map();

/** The store names an item without a SKU by its number, which no clerk knows. */
export function rememberTitles(reply) {
  if (titles.size > TITLES_MAX) titles.clear();
  for (const one of [reply, reply?.items, reply?.lines].flat()) {
    if (one?.title && (one.item ?? one.id)) titles.set(String(one.item ?? one.id), one.title);
  }
}

/**
 * The sentences that a clerk can act on. The first one says what has happened, so it always stays.
 * @param {string} text
 */
export function plain(text) {
  const [first = "", ...others] = text.match(SENTENCE) ?? [];
  const words = (name) => name.replaceAll("_", " ");
  return [first, ...others.filter((sentence) => !FOR_PROGRAMS.test(sentence))]
    .join("")
    .replace(/ \(--[^)]*\)/g, "")
    .replace(/`(\w+)`/g, (_, name) => `“${words(name)}”`)
    .replace(/^\/(?:\w+\/)*(\w+) /, (_, name) => `“${words(name)}” `)
    .replace(/\b[Ii]tem (\d+)\b/g, (all, id) => (titles.has(id) ? `“${titles.get(id)}”` : all))
    .replace(TIME, (time) => new Date(time).toLocaleString(undefined, LOCAL_TIME))
    .trim();
}
