// Checks the access when a server or a worker starts, and runs the outbox and the feed in it.

import { Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from "@nestjs/common";
import {
  BootstrappedEvent,
  ConfigService,
  EventBus,
  RequestContextService,
  TransactionalConnection,
} from "@vendure/core";

import { Adoption } from "./adoption.js";
import { recall, remember } from "./memory.js";
import { Mirror } from "./mirror.js";
import { Outbox } from "./outbox.js";
import { checkAccess } from "./shared/access.js";
import { type Follower, followStore } from "./shared/feed.js";
import { warnOfGuessedShelves } from "./shared/locations.js";
import { isSqlite, log, Store } from "./store.js";

@Injectable()
export class Lifecycle implements OnApplicationBootstrap, OnModuleDestroy {
  /** The command runs nothing in the background, or its dry run would write. */
  static isCommand = false;
  private readonly stop = new AbortController();
  private running: Promise<unknown> | undefined;

  constructor(
    private readonly config: ConfigService,
    private readonly db: TransactionalConnection,
    private readonly events: EventBus,
    private readonly contexts: RequestContextService,
    private readonly store: Store,
    private readonly outbox: Outbox,
    private readonly adoption: Adoption,
    private readonly mirror: Mirror,
  ) {}

  async onApplicationBootstrap(): Promise<void> {
    const { client, settings } = this.store;
    const { manager } = this.db.rawConnection;
    const scopes = await checkAccess(client, log, settings, ["order"]);
    if (Lifecycle.isCommand) return;
    if (scopes && !scopes.includes("stock")) {
      log.warn("the token lacks the scope stock, so create items and change their stock in Pygmy");
    }
    if (isSqlite(this.config.dbConnectionOptions)) {
      const risk = "on SQLite, a crash can lose a payment while another checkout waits for Pygmy";
      log.warn(`${risk}; use PostgreSQL or MariaDB in production`);
    }
    const follower: Follower = {
      onCluster: async (id) => {
        await this.outbox.useCluster(id);
        await this.adoption.catchUp({ onlyChanged: true });
        if (!settings.location) await warnOfGuessedShelves(client, log);
      },
      onItems: async (items, haveChanged) => {
        const ctx = await this.contexts.create({ apiType: "admin" });
        await this.mirror.copy(ctx, items, haveChanged);
      },
      // An adoption can link variants to items that have not changed.
      terms: async () => [settings.location, await recall(manager, "copiedAt")],
      recall: () => recall(manager, "bookmark"),
      remember: (text) => remember(manager, "bookmark", text),
    };
    const { signal } = this.stop;
    this.events.ofType(BootstrappedEvent).subscribe(() => {
      this.running ??= Promise.all([
        this.outbox.run(signal),
        followStore(client, follower, log, signal),
      ]);
    });
  }

  async onModuleDestroy(): Promise<void> {
    this.stop.abort();
    await this.running;
  }
}
