// The pages of the operator.

import { act, api, audit, download, open, page, picture, second, see, until } from "../browser.mjs";

// Unlike a locator, this checks in each frame, so that the printed times are exact.
const member = (page, name, state) =>
  page.waitForFunction(
    (pattern) => pattern.test(document.querySelector(".map").ariaLabel),
    new RegExp(`${name}: (${state})`),
  );

export async function killedLeaderIsSeenAndReturns() {
  await open(page, "/cluster");
  await see(page, "tr", /[\d.]+ ms[-+\d,]+ ms(ok|low)/);
  const leader = await page.locator(".map .lead .name").textContent();
  let began = Date.now();
  console.log(`@kill ${leader}`);
  await member(page, leader, "Silent|Down");
  console.log(`the killed leader was seen after ${Date.now() - began} ms`);
  await see(page, "code", `"${leader}": 0`);
  await open(second, "/shop");
  await act(second, "Buy: RPCs", {}, "Order 5 is placed");
  await see(page, ".map", "Leader");
  await audit(page);
  await picture(page, "cluster", "dark");
  began = Date.now();
  console.log(`@start ${leader}`);
  await member(page, leader, "Follower|Leader");
  console.log(`its return was seen ${Date.now() - began} ms after its start`);
  await see(page, "code", `"${leader}": 1`);
}

/** On a busy machine a member can be silent, which hides its button, or refuse a change. */
function changeMember(label, expected) {
  const attempt = ([label, expected]) => {
    if (document.querySelector(".notice.good")?.textContent.includes(expected)) return true;
    const form = document.querySelector("dialog[open] .primary");
    const retry = document.querySelector(".notice.warn .primary");
    (form ?? retry ?? document.querySelector(`td button[aria-label^="${label}"]`))?.click();
    return false;
  };
  return until(label, () => page.evaluate(attempt, [label, expected]));
}

export async function operatorTransfersDrainsAndBacksUp() {
  const term = Number(/Term(\d+)/.exec(await page.textContent(".stats"))[1]);
  await changeMember("Make leader", "transferred");
  await until("a new term", async () => (await api("GET", "/v1/cluster")).term > term);
  await changeMember("Drain: node2", "node2 is drained");
  await member(page, "node2", "Drained");
  await changeMember("Resume: node2", "node2 is resumed");
  await member(page, "node2", "Follower|Leader");
  await until("the backup", () => download(page, "Download a backup"));
}

export async function numbersShowTheLoad() {
  await until("a sample with orders", async () => {
    await api("POST", "/v1/orders", { lines: [{ item: 1, quantity: 1 }] });
    return (await api("GET", "/v1/metrics/orders")).samples.some((sample) => sample.per_second > 0);
  });
  await open(page, "/numbers");
  for (const name of ["Orders a second", "Requests a second", "p99"]) {
    await page.getByRole("img", { name: `${name}: between` }).waitFor();
  }
  await audit(page);
}
