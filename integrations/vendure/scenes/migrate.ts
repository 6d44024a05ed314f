// Adds the plugin's table to the database of a running shop.

import { preBootstrapConfig } from "@vendure/core";
import { DataSource } from "typeorm";

import { config } from "./config.js";

async function main(): Promise<void> {
  const { dbConnectionOptions } = await preBootstrapConfig(config);
  await (await new DataSource(dbConnectionOptions).initialize()).destroy();
}

void main();
