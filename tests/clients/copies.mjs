// A program with both forms of the package. See test_packages.py.

import assert from "node:assert/strict";
import { createRequire } from "node:module";

import * as imported from "pygmy-client";

const required = createRequire(import.meta.url)("pygmy-client");

for (const [one, other] of [
  [imported, required],
  [required, imported],
]) {
  const error = new one.Refused({ code: "out_of_stock", detail: "sold out" });
  assert(error instanceof other.Refused && error instanceof other.PygmyError);
  assert(other.isRefused(error, "out_of_stock"));
  assert(!(error instanceof other.Unavailable) && !(null instanceof other.Refused));

  class OwnError extends other.PygmyError {}
  assert(new OwnError("own") instanceof OwnError && !(error instanceof OwnError));
}
