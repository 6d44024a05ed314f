// The browser of the scenario, and the actions and checks that its steps share.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

export const [origin, executablePath, work, mode] = process.argv.slice(2);
export const isFirefox = mode === "--firefox";
const require = createRequire(resolve(work, "package.json"));
const { chromium, firefox } = require("playwright-core");
const axe = require("axe-core");

/** Only a failing check waits this long. */
const TIMEOUT_MS = 60_000;
const DESKTOP = { width: 1366, height: 768 };
export const LAPTOP = { width: 1280, height: 800 };
export const PHONE = { width: 390, height: 844 };
const NARROW = { width: 320, height: 700 };

export const browser = isFirefox
  ? await firefox.launch({ executablePath, channel: "moz-firefox", headless: false })
  : await chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-lcd-text"] });
/** Errors of scripts, and violations of the content security policy, in any window. */
export const faults = [];

export async function newWindow(options) {
  const page = await browser.newPage({
    viewport: DESKTOP,
    locale: "en-GB",
    timezoneId: "UTC",
    ...options,
  });
  page.setDefaultTimeout(TIMEOUT_MS);
  page.on("pageerror", (error) => faults.push(error.stack));
  page.on("console", (message) => {
    const isFault =
      message.type() === "error" && !message.text().startsWith("Failed to load resource");
    if (isFault) faults.push(message.text());
  });
  return page;
}

export const page = await newWindow();
// Real keys go to the window with the focus, so Firefox has only one.
export const second = isFirefox ? page : await newWindow();
export const phone = isFirefox
  ? page
  : await newWindow({ viewport: PHONE, hasTouch: true, timezoneId: "Asia/Tokyo" });

export async function until(what, condition) {
  const deadline = Date.now() + TIMEOUT_MS;
  while (!(await condition())) {
    assert(Date.now() < deadline, `timed out: ${what}`);
    await sleep(50);
  }
}

/** A request beside the browser, retried through elections. */
export async function api(method, path, body, token) {
  const headers = { "Content-Type": "application/json", "Idempotency-Key": randomUUID() };
  if (token) headers.Authorization = `Bearer ${token.secret}`;
  let response, text;
  await until(`${method} ${path}`, async () => {
    response = await fetch(origin + path, { method, headers, body: JSON.stringify(body) });
    text = await response.text();
    return response.status < 500;
  });
  assert(response.ok, text);
  return JSON.parse(text);
}

/**
 * Waits for the contents, because the last page stays until the script of the new one runs. The
 * location that an earlier step has chosen is forgotten.
 */
export async function open(page, path) {
  const { href } = new URL(`${origin}/ui/#${path}`);
  if (page.url().startsWith(origin)) {
    await page.evaluate(() => sessionStorage.removeItem("pygmy-location"));
  }
  if (page.url() !== href) {
    await page.evaluate(() => document.querySelector("#page > div")?.classList.add("left"));
  }
  await page.goto(href);
  await page.locator("#page > div:not(.left)").waitFor({ state: "attached" });
}

export const see = (page, selector, hasText) =>
  page.locator(selector, { hasText }).first().waitFor();
export const stat = (page, name, value) =>
  see(page, ".stats > div", new RegExp(`^${name}${value}$`));

/** Presses a button or follows a link, and first opens the menu that has it. */
export async function press(scope, name, role = "button") {
  const shown = scope.getByRole(role, { name });
  const inMenu = scope.locator(".menu").getByRole(role, { name, includeHidden: true }).first();
  await shown.or(inMenu).first().waitFor({ state: "attached" });
  if (!(await shown.count())) await inMenu.locator("xpath=../../button").press("Enter");
  await shown.first().press("Enter");
}

export const follow = (scope, name) => press(scope, name, "link");

/**
 * Waits for the expected result of a write. On a busy machine any write can time out or meet an
 * election; it is then retried with the page's own buttons.
 */
export async function settle(page, expected, selector = ".notice, .note") {
  function isSettled([expected, selector]) {
    const results = [...document.querySelectorAll(selector)];
    if (results.some((result) => result.textContent.includes(expected))) return true;
    const isRetry = (button) =>
      /^(Retry safely|(Check|Import|Book) again)$/.test(button.textContent);
    [...document.querySelectorAll("button")].find(isRetry)?.click();
    document.querySelector("[role=alert]:has(.note) + .row .primary")?.click();
    return false;
  }
  await until(expected, () => page.evaluate(isSettled, [expected, selector]));
}

/** Fills in fields by their labels. */
export async function fill(scope, values) {
  for (const [label, value] of Object.entries(values)) {
    // The driver of Firefox would append to a number.
    if (isFirefox) await scope.getByLabel(label).evaluate((input) => (input.value = ""));
    await scope.getByLabel(label).fill(value);
  }
}

const KEY_CODES = { Enter: 13, Tab: 9, ArrowLeft: 37, " ": 32 };
/** The time of the last key of `type`. It is far from the clock, which all other keys carry. */
let keyMs = Date.now() + 3_600_000;

/**
 * Presses keys, by default at the speed of a person. Each has the next of `gapsMs` before it. The
 * events carry these times, so they are the same on a busy machine.
 */
export async function type(page, keys, gapsMs = [150]) {
  keyMs += 2000;
  const timed = [...keys].map((key, place) => [key, (keyMs += gapsMs[place % gapsMs.length])]);
  await (isFirefox ? typeOnDisplay : typeInProtocol)(page, timed);
}

async function typeInProtocol(page, keys) {
  const session = await page.context().newCDPSession(page);
  for (const [key, ms] of keys) {
    const event = { key, windowsVirtualKeyCode: KEY_CODES[key] ?? 0, timestamp: ms / 1000 };
    const text = key.length === 1 ? key : { Enter: "\r" }[key];
    await session.send("Input.dispatchKeyEvent", { type: "keyDown", text, ...event });
    await session.send("Input.dispatchKeyEvent", { type: "keyUp", ...event });
  }
  await session.detach();
}

/** The keys of a driver would pass by the browser's own shortcuts. */
async function typeOnDisplay(page, keys) {
  const names = { Enter: "Return", Tab: "Tab", ArrowLeft: "Left" };
  await page.evaluate((keys) => (window.expectedKeys = keys), keys);
  for (const [key] of keys) {
    execFileSync("xdotool", key in names ? ["key", names[key]] : ["type", "--", key]);
  }
  await until("the page has all keys", () => page.evaluate(() => !window.expectedKeys.length));
}

if (isFirefox) {
  await page.addInitScript(() => {
    function stamp(event) {
      if (event.key !== window.expectedKeys?.[0]?.[0]) return;
      Object.defineProperty(event, "timeStamp", { value: window.expectedKeys.shift()[1] });
    }
    addEventListener("keydown", stamp, { capture: true });
  });
}

export const scan = (page, code) => type(page, [...code, "Enter"], [1]);

/** Presses the button of a form, and again if the read for the form has timed out. */
export async function openForm(page, name) {
  const dialog = page.locator("dialog[open]");
  const failure = page.locator(".notice", { hasText: "Cannot open the form" });
  await until(name, async () => {
    await press(page, name);
    await dialog.or(failure).waitFor();
    return (await dialog.isVisible()) || press(failure, "Dismiss");
  });
  return dialog;
}

/** For steps that expect a refusal in an open form, which an unknown outcome would close. */
export const hideTimeouts = (page) =>
  // The driver of Firefox cannot read the body of a request.
  isFirefox ||
  page.route(/\/v1\/(orders|items|reservations)/, async (route) => {
    let response;
    const isAnswered = async () => (response = await route.fetch()).status() < 500;
    await until(route.request().url(), isAnswered);
    await route.fulfill({ response });
  });

/** Opens the form of a write, fills in fields by their labels, and sends it. */
export async function act(page, name, values, expected) {
  const dialog = await openForm(page, name);
  await fill(dialog, values);
  await dialog.locator(".primary").press("Enter");
  await settle(page, expected);
}

/** The store gets the requests to this address, and the page gets no reply. */
export const loseReplies = (page, address) =>
  page.route(address, async (route) => {
    if (/\/orders\/.*dry_run/.test(route.request().url())) return route.continue();
    await until(address, async () => (await route.fetch()).ok());
    await route.abort();
  });

export async function download(page, name) {
  const [file] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("link", { name }).press("Enter"),
  ]);
  return (await file.failure()) ? "" : readFileSync(await file.path(), "latin1");
}

export async function drop(page, name, bytes, lastModified) {
  const dataTransfer = await page.evaluateHandle(
    ([name, bytes, lastModified]) => {
      const transfer = new DataTransfer();
      transfer.items.add(new File([new Uint8Array(bytes)], name, { lastModified }));
      return transfer;
    },
    [name, [...bytes], lastModified],
  );
  await page.dispatchEvent("h1", "drop", { dataTransfer });
}

/** Checks accessibility, and then contrast and width in a dark, narrow window. */
export async function audit(page) {
  if (isFirefox) return;
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe.source);
  const violations = (rules) =>
    page.evaluate(async (rules) => {
      const options = { ...rules, preload: false, resultTypes: ["violations"] };
      const { violations } = await window.axe.run(options);
      return violations.map(
        ({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`,
      );
    }, rules);
  // A live update during a run can cause a finding. A defect is found by each run.
  const expectNone = async (rules) => {
    let found = await violations(rules);
    for (let run = 0; found.length && run < 3; run++) found = await violations(rules);
    assert.deepEqual(found, []);
  };
  await expectNone({});
  const viewport = page.viewportSize();
  await page.emulateMedia({ colorScheme: "dark" });
  await page.setViewportSize(NARROW);
  await expectNone({ runOnly: ["color-contrast", "scrollable-region-focusable"] });
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), NARROW.width);
  await page.emulateMedia({ colorScheme: "light" });
  await page.setViewportSize(viewport);
}

export async function picture(page, name, colorScheme = "light") {
  if (mode !== "--record") return;
  await page.emulateMedia({ colorScheme });
  await page.evaluate(() => {
    document.querySelector(".notice.good button")?.click();
    document.activeElement.blur();
  });
  const input = await page.screenshot({ fullPage: true, caret: "initial" });
  execFileSync("pngquant", ["--force", "--nofs", "--output", `docs/ui-${name}.png`, "128", "-"], {
    input,
  });
  await page.emulateMedia({ colorScheme: "light" });
}
