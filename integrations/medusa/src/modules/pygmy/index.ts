// The module through which Medusa starts and stops the plugin.

import type { LoaderOptions, Logger, ModuleExports } from "@medusajs/framework/types";
import { Module } from "@medusajs/framework/utils";

import { isConnected } from "../../connection.js";
import { runFollower } from "../../follower.js";
import { runOutbox } from "../../outbox.js";
import { checkMappedNames, checkMapping } from "../../places.js";
import { checkAccess } from "../../shared/access.js";
import { connect, shopSettingsOf } from "../../shared/settings.js";
import { MODULE, type PygmyOptions, type Shop } from "../../shop.js";

class PygmyService implements Shop {
  readonly settings;
  readonly client;
  readonly log;
  private readonly stop = new AbortController();
  private running: Promise<unknown> | undefined;

  readonly __hooks = {
    onApplicationStart: async (): Promise<void> => {
      // A script exits without a shutdown, and its claimed work would wait for the lease.
      if (process.argv[2] === "exec") return;
      this.running = Promise.all([runOutbox(this.stop.signal), runFollower(this.stop.signal)]);
      if (await isConnected()) return;
      this.log.warn("this shop does not share its stock yet; run `npx --no pygmy-medusa adopt`");
    },
    onApplicationPrepareShutdown: async (): Promise<void> => {
      this.stop.abort();
      await this.running;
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
  const [client, { locations }] = [connect(settings), settings];
  checkMapping(locations);
  const hasAnswered = await checkAccess(client, logger ?? console, settings);
  if (hasAnswered && locations) await checkMappedNames(client, locations);
}

const definition: ModuleExports = Module(MODULE, { service: PygmyService, loaders: [check] });
export default definition;
