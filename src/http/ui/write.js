// Sends a write and reports its outcome: applied, refused, or unknown with a safe retry.

import { KEY_FORGOTTEN } from "./api.js";
import { button, h, patch } from "./dom.js";
import { messageOf } from "./refusal.js";

const notices = document.querySelector("#notices");
/** The writes in flight or with an unknown outcome. Their keys exist only in this page. */
const unsettled = new Set();
const clearSuccess = () => notices.querySelectorAll(".good").forEach((one) => one.remove());
/** Most writes are answered before a notice could be read. */
const PENDING_MS = 500;

/** The names of the writes that must not be entered again. */
export const unsettledNames = () => [...unsettled].map(({ name }) => name);

/** Keeps a write in view until the returned function is called, whichever page is open. */
export function showPending(name) {
  const notice = h("div.notice.plain", h("p", `“${name}” is being sent. Do not repeat it.`));
  const timer = setTimeout(() => notices.append(notice), PENDING_MS);
  return () => {
    clearTimeout(timer);
    notice.remove();
  };
}

/** The next person at this browser must not read them, and has no token to retry a write. */
export function clearNotices() {
  notices.replaceChildren();
  unsettled.clear();
}

addEventListener("beforeunload", (event) => {
  if (unsettled.size) event.preventDefault();
});

/**
 * `attempt.send` is from `prepare`, `attempt.name` names the write, and `attempt.done` describes
 * its reply. Returns the text of a refusal, which the caller shows: that of the store, unless the
 * optional `attempt.explain` returns one for the problem.
 */
export async function write(attempt) {
  unsettled.add(attempt);
  // An earlier success could be taken for the outcome of this write.
  clearSuccess();
  try {
    const reply = await attempt.send().finally(showPending(attempt.name));
    addNotice("good", attempt.done(reply));
    document.dispatchEvent(new Event("written"));
  } catch (problem) {
    if (problem.outcome === "applied") {
      addNotice("good", `${attempt.name}: done. ${problem.message}`);
    } else if (problem.outcome === "not_applied") {
      unsettled.delete(attempt);
      const reason = (await attempt.explain?.(problem)) || messageOf(problem);
      // After "The order has changed", the usual sentence would read as a contradiction.
      const isConflict = problem.code === "version_mismatch";
      const result = isConflict ? "Your entry was not stored." : "Nothing was changed.";
      return reason.includes(result) ? reason : `${reason} ${result}`;
    } else if (problem.code === KEY_FORGOTTEN) {
      const advice = "Check whether it has happened before you enter it again.";
      notify("warn", `${attempt.name}: the store no longer knows the outcome. ${advice}`);
    } else {
      return offerRetry(attempt, problem);
    }
  }
  unsettled.delete(attempt);
}

function offerRetry(attempt, problem) {
  const notice = h("div.notice.warn", { role: "alert" });
  const retry = async () => {
    patch(notice, h("p", `${attempt.name}: retrying…`));
    attempt.isRetry = true;
    const refusal = await write(attempt);
    notice.remove();
    if (refusal) notify("bad", `${attempt.name}: ${refusal}`);
  };
  const dismiss = () => {
    unsettled.delete(attempt);
    notice.remove();
  };
  patch(
    notice,
    h(
      "p",
      h("strong", `The outcome is ${attempt.isRetry ? "still " : ""}unknown. `),
      `“${attempt.name}” may or may not have happened (${problem.title ?? "No reply"}). `,
      "Do not enter it again: a retry from here applies it at most once, and shows the result.",
    ),
    button("Retry safely", retry, { primary: true }),
    button("Dismiss", dismiss),
  );
  notices.append(notice);
  // After the dialog has closed and returned the focus.
  setTimeout(() => notice.querySelector("button")?.focus());
}

/** Replaces the earlier successes. Other notices stay until they are dismissed. */
export function notify(tone, message, action) {
  clearSuccess();
  return addNotice(tone, message, action);
}

/** Of two writes that were in flight together, neither result replaces the other. */
function addNotice(tone, message, action) {
  const notice = h(
    `div.notice.${tone}`,
    h("p", message),
    action,
    button("Dismiss", () => notice.remove()),
  );
  notices.append(notice);
  return notice;
}

addEventListener("hashchange", clearSuccess);
