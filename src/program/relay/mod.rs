//! The relay: posts the changes of a store to receivers, as Standard Webhooks.
//!
//! The change history of the store is the only queue. Each receiver has a task and a position of
//! its own, and reads the next page when it has delivered the last one. So no receiver waits for
//! another, and nothing piles up in memory. A receiver of [`stock`] gets no single changes.

mod connection;
mod delivery;
mod message;
mod positions;
mod progress;
mod receiver;
mod retry;
mod stock;
mod store;

use std::{sync::Arc, time::Duration};

use anyhow::ensure;
use pygmy_http::metrics::Scrape;
use tokio::{
    task::JoinSet,
    time::{Instant, sleep},
};

use self::{delivery::Delivery, progress::Progress, receiver::Receiver, stock::StockDelivery};
pub(crate) use self::{
    positions::Positions,
    stock::ConfirmedFile,
    store::{Place, Store, StoreError},
};
use crate::config::relay::{Mode, RelayConfig};

/// The deliveries of this time may be repeated after a kill.
const SAVE_INTERVAL: Duration = Duration::from_millis(250);
/// Between two reads of the newest log index.
const HEAD_INTERVAL: Duration = Duration::from_secs(1);

/// A relay that has locked its directory.
pub(crate) struct Relay {
    store: Store,
    positions: Arc<Positions>,
    receivers: Vec<Target>,
}

/// A receiver, and the state of its deliveries.
struct Target {
    receiver: Receiver,
    progress: Progress,
    stock: Option<StockDelivery>,
}

impl Relay {
    pub(crate) fn open(config: RelayConfig) -> anyhow::Result<Self> {
        let (store, positions) = (Store::new(&config)?, Positions::open(&config.data_dir)?);
        require_positions(&config, &positions)?;
        let mut receivers = Vec::new();
        for each in config.receivers {
            let stock = match each.mode {
                Mode::Stock(terms) => Some(StockDelivery::new(&config.data_dir, terms)),
                Mode::Changes => {
                    // The changes replace any stock that it has confirmed in the other mode.
                    ConfirmedFile::new(&config.data_dir, &each.name).reset()?;
                    None
                }
            };
            let (receiver, progress) = (Receiver::new(each)?, Progress::new(Instant::now()));
            receivers.push(Target { receiver, progress, stock });
        }
        Ok(Self { store, positions, receivers })
    }

    /// Delivers until `stop` resolves, the positions cannot be saved, or a task panics.
    pub(crate) async fn run(self: Arc<Self>, stop: impl Future<Output = ()>) -> anyhow::Result<()> {
        // A relay that cannot save would repeat its first messages at each start.
        self.positions.save().await?;
        let mut tasks = JoinSet::new();
        for place in 0..self.receivers.len() {
            let relay = self.clone();
            tasks.spawn(async move {
                let Target { receiver, progress, stock } = &relay.receivers[place];
                if let Some(stock) = stock {
                    return stock.run(&relay.store, receiver, progress).await;
                }
                Delivery::new(&relay.store, &relay.positions, receiver, progress).run().await
            });
        }
        tokio::select! {
            () = stop => {}
            () = self.watch_head() => {}
            failed = self.keep_saving() => failed?,
            Some(failed) = tasks.join_next() => failed??,
        }
        tasks.shutdown().await;
        self.positions.save().await
    }

    async fn keep_saving(&self) -> anyhow::Result<()> {
        loop {
            sleep(SAVE_INTERVAL).await;
            self.positions.save().await?;
        }
    }

    /// A replica that is cut off answers with empty pages. It cannot answer these reads, so the lag
    /// rises, and the relay goes to the next address.
    async fn watch_head(&self) {
        let mut is_failing = false;
        loop {
            let asked = Instant::now();
            let head = self.store.head().await;
            match &head {
                Ok(head) => self.receivers.iter().for_each(|to| to.progress.mark(*head, asked)),
                Err(_) if is_failing => {}
                Err(error) => tracing::warn!(%error, "the newest log index is unknown"),
            }
            is_failing = head.is_err();
            sleep(HEAD_INTERVAL).await;
        }
    }

    /// Adds the metrics of the receivers.
    pub(crate) fn collect(&self, scrape: &Scrape) {
        let gauge = |metric: &str, help: &str, value: &dyn Fn(&Target) -> Option<f64>| {
            let values =
                self.receivers.iter().filter_map(|to| Some(([to.receiver.name()], value(to)?)));
            scrape.gauges(metric, help, ["receiver"], values);
        };
        let after = |to: &Target| {
            Some(self.positions.get(to.receiver.name()).filter(|_| to.stock.is_none())?.after)
        };
        let help = "The time for which changes may be undelivered.";
        gauge("pygmy_relay_lag_seconds", help, &|to| {
            let waiting = to.stock.as_ref().and_then(StockDelivery::waiting_since);
            let since = waiting.into_iter().fold(to.progress.complete_at(), Instant::min);
            Some(since.elapsed().as_secs_f64())
        });
        gauge("pygmy_relay_lag_entries", "Log entries after the position.", &|to| {
            Some(to.progress.head()?.saturating_sub(after(to)?) as f64)
        });
        let help = "The log index up to which all changes are delivered.";
        gauge("pygmy_relay_position", help, &|to| Some(after(to)? as f64));
        let help = "1 if the store cannot continue from the position.";
        gauge("pygmy_relay_position_lost", help, &|to| Some(to.progress.is_lost().into()));
        gauge("pygmy_relay_failed_attempts", "Failed attempts since the last success.", &|to| {
            let calls = to.stock.as_ref().map_or(0, StockDelivery::failures);
            Some(to.progress.failures().saturating_add(calls).into())
        });
        gauge("pygmy_relay_waiting_items", "Items whose present stock is unconfirmed.", &|to| {
            Some(to.stock.as_ref()?.waiting_items() as f64)
        });
        gauge("pygmy_relay_refused_items", "Items whose stock the receiver refuses.", &|to| {
            Some(to.stock.as_ref()?.refused_items() as f64)
        });
    }
}

/// A new receiver of changes cannot be told from one whose position was lost with its disk, so only
/// the operator can say where it begins.
fn require_positions(config: &RelayConfig, positions: &Positions) -> anyhow::Result<()> {
    let missing: Vec<&str> = config
        .receivers
        .iter()
        .filter(|receiver| receiver.mode == Mode::Changes)
        .map(|receiver| receiver.name.as_str())
        .filter(|name| positions.get(name).is_none())
        .collect();
    ensure!(
        missing.is_empty(),
        "cannot start the relay: {} has no position for {}, so changes could be skipped. Run this \
         command once with --set-position NAME=now for a new receiver. If the directory was lost, \
         use NAME=oldest, or the last log index that the receiver has got",
        config.data_dir.display(),
        missing.join(", ")
    );
    Ok(())
}
