// The module through which Medusa starts and stops the plugin.

import type { LoaderOptions, Logger, ModuleExports } from "@medusajs/framework/types";
import { Module } from "@medusajs/framework/utils";

import { runOutbox } from "../../outbox.js";
import { checkAccess } from "../../shared/access.js";
import { connect, shopSettingsOf } from "../../shared/settings.js";
import { isConnected, MODULE, type PygmyOptions, type Shop } from "../../shop.js";

class PygmyService implements Shop {
  readonly settings;
  readonly client;
  readonly log;
  private readonly stop = new AbortController();
  private outbox: Promise<void> | undefined;

  readonly __hooks = {
    onApplicationStart: async (): Promise<void> => {
      // A script exits without a shutdown, and its claimed work would wait for the lease.
      if (process.argv[2] === "exec") return;
      this.outbox = runOutbox(this.stop.signal);
      if (await isConnected()) return;
      const command = "npx medusa exec node_modules/pygmy-medusa-plugin/run.js adopt";
      this.log.warn(`this shop does not share its stock yet; run \`${command}\``);
    },
    onApplicationPrepareShutdown: async (): Promise<void> => {
      this.stop.abort();
      await this.outbox;
    },
  };

  constructor({ logger }: { logger: Logger }, options: PygmyOptions) {
    this.settings = shopSettingsOf(options);
    this.client = connect(this.settings);
    this.log = logger;
  }
}

/** Only the error of a loader stops the start. */
async function check({ options, logger }: LoaderOptions<unknown>): Promise<void> {
  const settings = shopSettingsOf(options as PygmyOptions);
  await checkAccess(connect(settings), logger ?? console, { location: settings.location });
}

const definition: ModuleExports = Module(MODULE, { service: PygmyService, loaders: [check] });
export default definition;
