//! Delivers the changes to one receiver, in order, and retries without end.
//!
//! Each retry begins with a new read of the store. So a message that has waited has the present
//! stock, and a position that is lost while its receiver is down is noticed.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use anyhow::Context;
use tokio::time::{Instant, sleep};

use super::{
    message::{Change, Item, Message},
    positions::{Position, Positions},
    progress::Progress,
    receiver::{Receiver, Undelivered},
    retry::{PAUSE_MAX, SHORT_PAUSE_MAX, back_off},
    store::{PAGE_INTERVAL, Store, StoreError},
};

/// The changes that are decoded together, and whose items are read with one request.
const GROUP_CHANGES: usize = 100;
/// Items are read again after this time, so that a slow receiver gets no old stock.
const ITEMS_AGE_MAX: Duration = Duration::from_secs(1);

#[derive(Debug, thiserror::Error)]
enum Interruption {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("a change cannot be decoded: {0}; upgrade the relay")]
    Change(#[from] serde_json::Error),
    #[error(transparent)]
    Receiver(#[from] Undelivered),
}

pub(super) struct Delivery<'a> {
    store: &'a Store,
    positions: &'a Arc<Positions>,
    receiver: &'a Receiver,
    progress: &'a Progress,
    /// The last confirmed change: its log index, and its place among the changes of that index.
    confirmed: (u64, u64),
}

impl<'a> Delivery<'a> {
    pub(super) fn new(
        store: &'a Store,
        positions: &'a Arc<Positions>,
        receiver: &'a Receiver,
        progress: &'a Progress,
    ) -> Self {
        Self { store, positions, receiver, progress, confirmed: (0, 0) }
    }

    /// Returns only if the receiver has no position.
    pub(super) async fn run(mut self) -> anyhow::Result<()> {
        let receiver = self.receiver.name();
        loop {
            let pace = sleep(PAGE_INTERVAL);
            let position = self.positions.get(receiver).context("a receiver has no position")?;
            match self.deliver_page(&position).await {
                Ok(()) => pace.await,
                Err(error) => self.pause(error).await,
            }
        }
    }

    async fn deliver_page(&mut self, from: &Position) -> Result<(), Interruption> {
        let page = self.store.page(from, self.receiver.kinds()).await?;
        self.progress.set_lost(false);
        let cluster_id = &from.cluster_id;
        // The present log index, and the number of its changes so far, by kind.
        let (mut index, mut counts) = (from.after, BTreeMap::<String, u64>::new());
        for group in page.changes.chunks(GROUP_CHANGES) {
            let group = group.iter().map(|text| serde_json::from_str(text.get()));
            let group: Vec<Change> = group.collect::<Result<_, _>>()?;
            let ids: BTreeSet<u64> = group.iter().filter_map(Change::item).collect();
            let (mut items, mut stale_at) = (Vec::<Item>::new(), Instant::now());
            for change in &group {
                if change.index != index {
                    if index != from.after {
                        self.advance(cluster_id, index);
                    }
                    index = change.index;
                    counts.clear();
                }
                *counts.entry(change.kind.clone()).or_default() += 1;
                let place = (index, counts.values().sum());
                if place <= self.confirmed {
                    continue;
                }
                if change.item().is_some() && Instant::now() >= stale_at {
                    items = self.store.items(cluster_id, ids.iter()).await?;
                    stale_at = Instant::now() + ITEMS_AGE_MAX;
                }
                let item = items.iter().find(|item| Some(item.id) == change.item());
                let message = Message::new(cluster_id, change, counts[&change.kind], item);
                if self.receiver.skips(&message.id) {
                    let receiver = self.receiver.name();
                    tracing::warn!(receiver, id = message.id, "a message is skipped");
                } else {
                    self.receiver.post(message).await?;
                }
                self.confirmed = place;
                self.advance(cluster_id, index.saturating_sub(1));
            }
        }
        self.advance(cluster_id, page.next_after);
        Ok(())
    }

    /// Notes a success, after which all changes up to a log index are delivered.
    fn advance(&self, cluster_id: &str, after: u64) {
        let (receiver, failures) = (self.receiver.name(), self.progress.failures());
        if failures > 0 {
            tracing::info!(receiver, failures, "delivery continues");
        }
        self.positions.set(receiver, Position { cluster_id: cluster_id.to_owned(), after });
        self.progress.reach(after);
    }

    /// Reports a failure, and waits until the next attempt is due.
    async fn pause(&self, error: Interruption) {
        let (receiver, failures) = (self.receiver.name(), self.progress.fail());
        let pause = match &error {
            Interruption::Store(StoreError::Unavailable { .. }) => {
                back_off(failures, SHORT_PAUSE_MAX)
            }
            Interruption::Receiver(Undelivered { retry_after: Some(asked), .. }) => {
                back_off(failures, PAUSE_MAX).max(*asked)
            }
            _ => back_off(failures, PAUSE_MAX),
        };
        if let Interruption::Store(
            StoreError::Gone { .. } | StoreError::Ahead | StoreError::OtherCluster { .. },
        ) = error
        {
            tracing::error!(
                receiver,
                after = self.positions.get(receiver).map(|position| position.after),
                %error,
                "a position is lost, so its receiver gets nothing; stop the relay, choose a \
                 position with --set-position, and let the receiver read the present state"
            );
            self.progress.set_lost(true);
        } else {
            let retry_in_ms = pause.as_millis();
            tracing::warn!(receiver, failures, retry_in_ms, %error, "a delivery failed");
        }
        sleep(pause).await;
    }
}
