//! The relay: posts the changes of a store to receivers, as Standard Webhooks.
//!
//! The change history of the store is the only queue. Each receiver has a task and a position of
//! its own, and reads the next page when it has delivered the last one. So no receiver waits for
//! another, and nothing piles up in memory.

mod connection;
mod delivery;
mod message;
mod positions;
mod progress;
mod receiver;
mod store;

use std::{sync::Arc, time::Duration};

use pygmy_http::metrics::Scrape;
use tokio::{
    task::JoinSet,
    time::{Instant, sleep},
};

use self::{delivery::Delivery, progress::Progress, receiver::Receiver};
pub(crate) use self::{
    positions::Positions,
    store::{Place, Store, StoreError},
};
use crate::config::relay::RelayConfig;

/// The deliveries of this time may be repeated after a kill.
const SAVE_INTERVAL: Duration = Duration::from_millis(250);
/// Between two reads of the newest log index.
const HEAD_INTERVAL: Duration = Duration::from_secs(1);

/// A relay that has locked its directory.
pub(crate) struct Relay {
    store: Store,
    positions: Arc<Positions>,
    receivers: Vec<(Receiver, Progress)>,
}

impl Relay {
    pub(crate) fn open(config: RelayConfig) -> anyhow::Result<Self> {
        let (store, positions) = (Store::new(&config)?, Positions::open(&config.data_dir)?);
        let receiver = |config| Ok((Receiver::new(config)?, Progress::new(Instant::now())));
        let receivers =
            config.receivers.into_iter().map(receiver).collect::<anyhow::Result<_>>()?;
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
                let (receiver, progress) = &relay.receivers[place];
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
                Ok(head) => self.receivers.iter().for_each(|(_, each)| each.mark(*head, asked)),
                Err(_) if is_failing => {}
                Err(error) => tracing::warn!(%error, "the newest log index is unknown"),
            }
            is_failing = head.is_err();
            sleep(HEAD_INTERVAL).await;
        }
    }

    /// Adds the metrics of the receivers.
    pub(crate) fn collect(&self, scrape: &Scrape) {
        let gauge = |metric: &str, help: &str, value: &dyn Fn(&str, &Progress) -> Option<f64>| {
            let values = self.receivers.iter().filter_map(|(receiver, progress)| {
                Some(([receiver.name()], value(receiver.name(), progress)?))
            });
            scrape.gauges(metric, help, ["receiver"], values);
        };
        let after = |name: &str| Some(self.positions.get(name)?.after);
        let help = "The time for which changes may be undelivered.";
        gauge("pygmy_relay_lag_seconds", help, &|_, progress| {
            Some(progress.complete_at().elapsed().as_secs_f64())
        });
        gauge("pygmy_relay_lag_entries", "Log entries after the position.", &|name, progress| {
            Some(progress.head()?.saturating_sub(after(name)?) as f64)
        });
        let help = "The log index up to which all changes are delivered.";
        gauge("pygmy_relay_position", help, &|name, _| Some(after(name)? as f64));
        let help = "1 if the store cannot continue from the position.";
        gauge("pygmy_relay_position_lost", help, &|_, progress| Some(progress.is_lost().into()));
        let help = "Failed attempts since the last success.";
        gauge("pygmy_relay_failed_attempts", help, &|_, progress| Some(progress.failures().into()));
    }
}
