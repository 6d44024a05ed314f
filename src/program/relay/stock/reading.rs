//! Keeps a backlog up to date: follows the feed, and reads all items once between its pages.
//!
//! The reads of items are linearizable and never overlap, so a later one is never older.

use std::{
    collections::{BTreeMap, BTreeSet},
    convert::Infallible,
    iter,
};

use parking_lot::Mutex;
use tokio::time::sleep;

use super::backlog::{Backlog, News};
use crate::{
    api::{ItemDetails, PAGE_LIMIT_MAX},
    relay::{
        positions::Position,
        progress::Progress,
        retry::{SHORT_PAUSE_MAX, back_off},
        store::{PAGE_INTERVAL, Place, Store, StoreError},
    },
};

/// The items of one read. Their URL stays below the 8 KiB that proxies accept.
const READ_ITEMS: usize = 300;

pub(super) struct Reading<'a> {
    pub(super) store: &'a Store,
    pub(super) backlog: &'a Mutex<Backlog>,
    pub(super) progress: &'a Progress,
}

/// What is still to be read.
struct Unread {
    position: Position,
    /// Created and edited items. An import makes many, so they must not delay the sold ones.
    edited: BTreeSet<u64>,
    is_in_pass: bool,
    cursor: Option<String>,
}

impl Unread {
    fn is_empty(&self) -> bool {
        !self.is_in_pass && self.edited.is_empty()
    }
}

impl Reading<'_> {
    pub(super) async fn run(self, receiver: &str) -> Infallible {
        let mut unread = None;
        loop {
            let outcome = match &mut unread {
                Some(unread) => self.step(unread).await,
                None => self.begin().await.map(|all| unread = Some(all)),
            };
            if let Err(error) = outcome {
                let failures = self.progress.fail();
                if let StoreError::Unavailable { .. } = error {
                    tracing::warn!(receiver, failures, %error, "the stock cannot be read");
                } else {
                    tracing::warn!(receiver, %error, "all items are compared again");
                    unread = None;
                }
                sleep(back_off(failures, SHORT_PAUSE_MAX)).await;
            }
        }
    }

    async fn begin(&self) -> Result<Unread, StoreError> {
        let position = self.store.locate(Place::Now).await?;
        self.backlog.lock().begin_pass(&position.cluster_id);
        Ok(Unread { position, edited: BTreeSet::new(), is_in_pass: true, cursor: None })
    }

    /// Can be repeated after a failure.
    async fn step(&self, unread: &mut Unread) -> Result<(), StoreError> {
        let (pace, cluster_id) = (sleep(PAGE_INTERVAL), unread.position.cluster_id.clone());
        let page = self.store.item_changes(&unread.position, unread.is_empty()).await?;
        let [mut sold, mut moved] = [BTreeSet::new(), BTreeSet::new()];
        for change in &page.changes {
            match change.event.as_deref() {
                Some("created" | "edited") => unread.edited.insert(change.id),
                Some("sold" | "reserved") => sold.insert(change.id),
                _ => moved.insert(change.id),
            };
        }
        moved.retain(|id| !sold.contains(id));
        for (mut ids, news) in [(sold, News::Sold), (moved, News::Moved)] {
            while !ids.is_empty() {
                self.read_some(&cluster_id, &mut ids, news).await?;
            }
        }
        unread.position.after = page.next_after;
        // The next page may have a sell-out.
        if page.changes.len() >= PAGE_LIMIT_MAX && !unread.is_empty() {
            return Ok(());
        }
        if !unread.edited.is_empty() {
            self.read_some(&cluster_id, &mut unread.edited, News::None).await?;
        }
        if unread.is_in_pass {
            let page = self.store.catalog(&cluster_id, unread.cursor.clone()).await?;
            let mut backlog = self.backlog.lock();
            page.items.iter().for_each(|item| backlog.observe(item.id, Some(item), News::None));
            (unread.is_in_pass, unread.cursor) = (page.next_cursor.is_some(), page.next_cursor);
            if !unread.is_in_pass {
                backlog.end_pass();
            }
        }
        if unread.is_empty() {
            self.progress.reach(unread.position.after);
            pace.await;
        }
        Ok(())
    }

    /// Reads the first items of a set, and removes them from it.
    async fn read_some(
        &self,
        cluster_id: &str,
        ids: &mut BTreeSet<u64>,
        news: News,
    ) -> Result<(), StoreError> {
        let items: Vec<ItemDetails> =
            self.store.items(cluster_id, ids.iter().take(READ_ITEMS)).await?;
        let items: BTreeMap<_, _> = items.iter().map(|item| (item.id, item)).collect();
        let mut backlog = self.backlog.lock();
        for id in iter::from_fn(|| ids.pop_first()).take(READ_ITEMS) {
            backlog.observe(id, items.get(&id).copied(), news);
        }
        Ok(())
    }
}
