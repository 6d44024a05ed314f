// The tests of a shop in a CommonJS project. test_packages.py compiles them, and runs Jest.

import { expect, test } from "@jest/globals";
import { type ChannelReport, Refused, Unavailable, type WithDates } from "pygmy-client";
import { trusting } from "pygmy-client/node";
import { startStore } from "pygmy-client/testing";

test("the client works in the sandbox of Jest", async () => {
  const { client, stop } = await startStore();
  const lines = [{ sku: "LAMP", quantity: 1, happened_at: new Date() }];
  const report: WithDates<ChannelReport> = { lines, revision: new Date(1) };
  expect((await client.reportChannelOrder("web:1", report)).revision).toBe(1000);
  const hold = { lines: [{ sku: "LAMP", quantity: 1 }] };
  await expect(client.holdChannelOrder("web:2", hold)).rejects.toBeInstanceOf(Refused);
  expect(trusting("")).toBeInstanceOf(Function);

  await stop();
  // The first call may still find an open connection.
  await expect(client.getStock(["LAMP"], { timeoutMs: 200 })).rejects.toBeInstanceOf(Unavailable);
  const late = client.holdChannelOrder("web:2", hold, { timeoutMs: 500 });
  await expect(late).rejects.toBeInstanceOf(Unavailable);
}, 60_000);
