//! The stock mode: sends a receiver the offers that differ from those that it has confirmed.
//!
//! It saves these offers, and no position. So a first start, a kill, a pruned feed and a restore
//! are one case: a pass over all items finds the differences. Memory grows with the number of
//! items and their locations, and not with the number of changes.

mod backlog;
mod confirmed;
mod offer;
mod queues;
mod reading;

use std::{
    path::{Path, PathBuf},
    sync::atomic::{AtomicU32, Ordering},
};

use parking_lot::Mutex;
use serde_json::json;
use tokio::time::{Instant, sleep};

pub(crate) use self::confirmed::ConfirmedFile;
use self::{backlog::Backlog, offer::Line, reading::Reading};
use super::{
    message::Message,
    progress::Progress,
    receiver::{Receiver, Undelivered},
    retry::{PAUSE_MIN, SHORT_PAUSE_MAX, back_off},
    store::{PAGE_INTERVAL, Store},
};
use crate::config::relay::StockTerms;

pub(super) struct StockDelivery {
    directory: PathBuf,
    backlog: Mutex<Backlog>,
    /// Calls in a row that were neither confirmed nor refused.
    failures: AtomicU32,
}

impl StockDelivery {
    pub(super) fn new(directory: &Path, terms: StockTerms) -> Self {
        let backlog = Mutex::new(Backlog::new(terms));
        Self { directory: directory.to_owned(), backlog, failures: AtomicU32::new(0) }
    }

    /// Returns only if the confirmed offers cannot be read or saved.
    pub(super) async fn run(
        &self,
        store: &Store,
        receiver: &Receiver,
        progress: &Progress,
    ) -> anyhow::Result<()> {
        let mut file = ConfirmedFile::new(&self.directory, receiver.name());
        let offers = file.compact().await?;
        self.backlog.lock().load(offers);
        let reading = Reading { store, backlog: &self.backlog, progress };
        tokio::select! {
            never = reading.run(receiver.name()) => match never {},
            failed = self.keep_sending(receiver, file) => failed,
        }
    }

    async fn keep_sending(&self, to: &Receiver, mut file: ConfirmedFile) -> anyhow::Result<()> {
        loop {
            let batch = self.backlog.lock().next_batch();
            if batch.is_empty() {
                sleep(PAGE_INTERVAL).await;
                continue;
            }
            let message = Message::of_stock(&self.backlog.lock().cluster_id, &batch);
            file.append(batch.iter().map(|line| (line.key.clone(), None)).collect()).await?;
            if let Err(error) = to.post(message).await {
                self.pause(to.name(), &batch, &error).await;
                continue;
            }
            let offers =
                batch.iter().map(|line| (line.key.clone(), Some(line.offer.clone()))).collect();
            file.append(offers).await?;
            self.failures.store(0, Ordering::Relaxed);
            self.backlog.lock().confirm(&batch);
        }
    }

    /// Notes a failure, and waits until the next call is due.
    async fn pause(&self, receiver: &str, batch: &[Line], error: &Undelivered) {
        let pause = if error.may_be_about_content() {
            self.failures.store(0, Ordering::Relaxed);
            self.backlog.lock().refuse(batch);
            if let [line] = batch {
                let item = json!(line.key);
                tracing::warn!(receiver, %item, %error, "an item is refused");
            } else {
                tracing::info!(receiver, items = batch.len(), %error, "a refused batch is split");
            }
            PAUSE_MIN
        } else {
            let failures = self.failures.fetch_add(1, Ordering::Relaxed).saturating_add(1);
            let asked = error.retry_after.unwrap_or_default();
            let pause = back_off(failures, SHORT_PAUSE_MAX).max(asked);
            let retry_in_ms = pause.as_millis();
            tracing::warn!(receiver, failures, retry_in_ms, %error, "a delivery failed");
            pause
        };
        sleep(pause).await;
    }

    pub(super) fn failures(&self) -> u32 {
        self.failures.load(Ordering::Relaxed)
    }

    pub(super) fn waiting_since(&self) -> Option<Instant> {
        self.backlog.lock().queues.oldest()
    }

    pub(super) fn waiting_items(&self) -> usize {
        self.backlog.lock().queues.waiting_items()
    }

    pub(super) fn refused_items(&self) -> usize {
        self.backlog.lock().queues.refused_items()
    }
}
