#!/usr/bin/env node
// The command `pygmy-vendure`, which runs as a worker with the shop's own configuration.

import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { parseArgs } from "node:util";

import * as vendure from "@vendure/core";

import { Adoption } from "./adoption.js";
import { PygmyBooking } from "./booking.js";
import { Lifecycle } from "./lifecycle.js";
import { PygmyPlugin } from "./plugin.js";
import { Removal } from "./removal.js";
import { messageOf } from "./shared/settings.js";

const USAGE = "usage: pygmy-vendure adopt|remove [--dry-run] [--config dist/vendure-config.js]";

function loadConfig(file: string): vendure.VendureConfig {
  const failure = (reason: string) =>
    new Error(`cannot use ${file}: ${reason}; build the shop, or name another file with --config`);
  if (!existsSync(file)) throw failure("the file is missing");
  if (file.endsWith(".ts")) throw failure("it is not compiled");
  const { config } = createRequire(__filename)(file) as { config?: vendure.VendureConfig };
  if (config?.plugins?.includes(PygmyPlugin)) return config;
  throw failure("it exports no `config` with PygmyPlugin");
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      "dry-run": { type: "boolean", default: false },
      config: { type: "string", default: "dist/vendure-config.js" },
      help: { type: "boolean" },
    },
  });
  if (values.help) return console.log(USAGE);
  const verb = positionals.join(" ");
  if (verb !== "adopt" && verb !== "remove") throw new Error(USAGE);
  Lifecycle.isCommand = true;
  const config = loadConfig(resolve(values.config));
  const logger = new vendure.DefaultLogger({ level: vendure.LogLevel.Warn });
  const { app } = await vendure.bootstrapWorker({ ...config, logger });
  const { manager } = app.get(vendure.TransactionalConnection).rawConnection;
  await manager.exists(PygmyBooking).catch((error: unknown) => {
    throw new Error(`cannot read pygmy_booking: ${messageOf(error)}; generate and run a migration`);
  });
  const command = verb === "adopt" ? app.get(Adoption) : app.get(Removal);
  await command.run(values["dry-run"], console.log);
  if (values["dry-run"]) console.log("nothing was changed");
  await app.close();
}

/** Other plugins may keep the process alive. A pipe gets the whole output first. */
const exit = (code: number) => process.stdout.write("", () => process.exit(code));

main().then(
  () => exit(0),
  (error: unknown) => {
    console.error(`pygmy-vendure: ${messageOf(error)}`);
    exit(1);
  },
);
