// Adds the parts of the plugin to Vendure.

import { APP_INTERCEPTOR } from "@nestjs/core";
import { ConfigService, type OrderProcess, PluginCommonModule, VendurePlugin } from "@vendure/core";

import { Adoption } from "./adoption.js";
import { PygmyBooking } from "./booking.js";
import { Bookkeeper } from "./bookkeeper.js";
import { Catalog } from "./catalog.js";
import { holdChecker, withHolds } from "./checkout.js";
import { Holds } from "./holds.js";
import { Intents } from "./intents.js";
import { Lifecycle } from "./lifecycle.js";
import { FACTS } from "./memory.js";
import { Mirror } from "./mirror.js";
import { Modifications } from "./modifications.js";
import { type PygmyOptions, type Settings, settingsOf } from "./options.js";
import { Outbox } from "./outbox.js";
import { packingProcess } from "./packing.js";
import { Policies } from "./policies.js";
import { Removal } from "./removal.js";
import { SoldOut } from "./sold-out.js";
import { SharedStock } from "./stock.js";
import { Store } from "./store.js";

const stock = new SharedStock();

/**
 * Sells the stock that Pygmy keeps, by SKU. Before a payment Pygmy decides: without a hold there is
 * no charge. After the payment Vendure decides, and the plugin books each change in Pygmy.
 */
@VendurePlugin({
  imports: [PluginCommonModule],
  entities: [PygmyBooking],
  providers: [
    {
      provide: Store,
      inject: [ConfigService],
      useFactory: (config: ConfigService): Store => PygmyPlugin.connect(config),
    },
    { provide: SharedStock, useValue: stock },
    { provide: APP_INTERCEPTOR, useClass: Intents },
    Adoption,
    Bookkeeper,
    Catalog,
    Holds,
    Lifecycle,
    Mirror,
    Modifications,
    Outbox,
    Policies,
    Removal,
    SoldOut,
  ],
  compatibility: "^3.8.2",
  configuration(config) {
    const { catalogOptions, orderOptions, paymentOptions, shippingOptions } = config;
    if (orderOptions.orderSellerStrategy.splitOrder !== undefined) {
      throw new Error("cannot start PygmyPlugin: it cannot book orders that are split by seller");
    }
    // Vendure deletes the settings that no plugin declares.
    const pygmy = FACTS.map((name) => ({ name, readonly: true }));
    config.settingsStoreFields = { ...config.settingsStoreFields, pygmy };
    catalogOptions.stockLocationStrategy = stock;
    orderOptions.process = withHolds(orderOptions.process as OrderProcess<never>[], stock);
    shippingOptions.process = [...shippingOptions.process, packingProcess()];
    const checkers = paymentOptions.paymentMethodEligibilityCheckers ?? [];
    paymentOptions.paymentMethodEligibilityCheckers = [...checkers, holdChecker()];
    return config;
  },
})
export class PygmyPlugin {
  private static settings: Settings | undefined;

  /** Returns the entry for `plugins` in Vendure's configuration. */
  static init(options: PygmyOptions): typeof PygmyPlugin {
    this.settings = settingsOf(options);
    return this;
  }

  private static connect(config: ConfigService): Store {
    if (!this.settings) {
      throw new Error("cannot start PygmyPlugin: it has no options; list PygmyPlugin.init({...})");
    }
    return new Store(this.settings, config.dbConnectionOptions);
  }
}
