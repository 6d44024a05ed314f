//! The times of the most recent syncs of the log, for traces.

use std::{collections::VecDeque, time::Duration};

use openraft::type_config::{TypeConfigExt, alias::InstantOf};
use parking_lot::Mutex;

use crate::{environment::Environment, types::TypeConfig};

/// More syncs than complete between an append and the reply to its client.
const SYNCS_MAX: usize = 64;

struct Synced<E: Environment> {
    /// The index after the last entry.
    next: u64,
    times: [InstantOf<TypeConfig<E>>; 2],
}

pub(super) struct RecentSyncs<E: Environment>(Mutex<VecDeque<Synced<E>>>);

impl<E: Environment> RecentSyncs<E> {
    pub(super) fn new() -> Self {
        Self(Mutex::default())
    }

    /// Records a sync of the entries before `next` that has just ended.
    pub(super) fn record(&self, next: u64, began: InstantOf<TypeConfig<E>>) {
        let mut syncs = self.0.lock();
        syncs.truncate(SYNCS_MAX - 1);
        syncs.push_front(Synced { next, times: [began, TypeConfig::<E>::now()] });
    }

    /// How long ago the sync of an entry began and ended.
    pub(super) fn find(&self, index: u64) -> Option<[Duration; 2]> {
        let syncs = self.0.lock();
        let before = syncs.iter().position(|sync| sync.next <= index)?;
        let now = TypeConfig::<E>::now();
        Some(syncs[before.checked_sub(1)?].times.map(|time| now - time))
    }
}
