// Tells the keys of a barcode scanner from those of a person, and takes back their effect.
//
// A scanner types a code faster than a person can, and then Enter or Tab. Only that last key shows
// what the others were. So all keys take effect at once, and the fields are restored after a scan.
// The times are those of the events, which a busy browser does not stretch.

/** A longer pause begins a new run of keys. */
const PAUSE_MS = 100;
/** After keys that no person can type, the radio of a scanner may stall for this long. */
const STALL_MS = 400;
const isMachine = ({ code, firstMs, lastMs }) =>
  code.length >= 3 && lastMs - firstMs <= 15 * (code.length - 1);
/** The longest mean time for a key of a scan. A person can hit two keys almost at once. */
const keyMsMax = (code) => (code.length < 3 ? 10 : 50);
const END_KEYS = ["Enter", "Tab"];
/** Keys that a scanner may press on the way to a character. */
const MODIFIERS = /^(Shift|Control|Alt|AltGraph|CapsLock|NumLock|Dead|Unidentified)$/;

/** Returns a function that gives a field its present value and selection again. */
function remember(field) {
  const { value, checked, selectionStart: start, selectionEnd: end } = field;
  // An input for numbers does not tell its selection.
  const isSelected = value && String(getSelection()) === value;
  return () => {
    const isChanged = field.value !== value || field.checked !== checked;
    Object.assign(field, { value, checked });
    if (Number.isInteger(start)) field.setSelectionRange(start, end);
    else if (isSelected) field.select?.();
    if (isChanged) field.dispatchEvent(new Event("input", { bubbles: true }));
  };
}

/**
 * Calls `onScan` with each code. If the code was taken out of a field, the second argument has that
 * `field`, and a function `putBack`.
 */
export function watchKeys(onScan) {
  /** The keys since the last pause, and how to restore each field that they went to. */
  let run = null;
  let scanEndMs = -Infinity;

  function add({ key, target, timeStamp }) {
    run ??= { code: "", firstMs: timeStamp, fields: new Map() };
    const isField = target.matches("input:not([type=file]), select, textarea");
    if (isField && !run.fields.has(target)) run.fields.set(target, remember(target));
    run.code += key;
    run.lastMs = timeStamp;
  }

  function takeBack({ code, fields }, field) {
    const isTyped = fields.has(field) && field.matches("input") && field.value.includes(code);
    const typed = isTyped ? { field, putBack: remember(field) } : undefined;
    for (const restore of fields.values()) restore();
    onScan(code.trim(), typed);
  }

  function onkeydown(event) {
    const { key = "", target, timeStamp } = event;
    const follows = (ms) => Math.abs(timeStamp - ms) <= PAUSE_MS;
    // A password manager types as a scanner does, and a secret must not be shown or looked up.
    if (MODIFIERS.test(key) || target.type === "password") return;
    if (run && !follows(run.lastMs) && isMachine(run) && timeStamp - run.lastMs <= STALL_MS) {
      run.firstMs += timeStamp - run.lastMs;
      run.lastMs = timeStamp;
    }
    if (event.repeat || !follows(run?.lastMs)) run = null;
    if (key.length === 1) {
      // A space would press a button. The effect of a choice on a form with `onchange` is not
      // taken back with the choice, so no character chooses an option there.
      const presses = key === " " && run && !target.matches(":read-write");
      const chooses = key !== " " && target.options && (target.onchange || target.form?.onchange);
      // Firefox would open its quick search, which takes all further keys.
      const searches = "/'".includes(key) && !target.matches(":read-write");
      const isShortcut = event.ctrlKey || event.metaKey;
      if ((presses || chooses || searches) && !isShortcut) event.preventDefault();
      return add(event);
    }
    const keys = run;
    run = null;
    if (!END_KEYS.includes(key)) return;
    const isScan =
      keys?.code.trim() && timeStamp - keys.firstMs <= keys.code.length * keyMsMax(keys.code);
    // Some scanners end a code with two keys.
    if (!isScan && !follows(scanEndMs)) return;
    event.preventDefault();
    event.stopImmediatePropagation();
    if (!isScan) return;
    scanEndMs = timeStamp;
    takeBack(keys, target);
  }

  addEventListener("keydown", onkeydown, { capture: true });
}
