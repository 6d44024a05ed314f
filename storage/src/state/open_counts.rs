//! The parts of the counts that are not finished.

use std::{collections::BTreeSet, sync::Arc};

use super::{Effects, PAGE_IDS, State, Table};
use crate::{
    disk::level::OWN_ROOM,
    model::{CountPart, LogIndex, LogTimeMs},
};

/// There are few parts, so each look-up reads the names of all.
#[derive(Debug, Clone, Default)]
pub(crate) struct OpenCounts {
    /// The number follows from the log index of a part, so each has a page of its own.
    parts: Table<CountPart>,
}

impl OpenCounts {
    pub(crate) fn all(&self) -> &Table<CountPart> {
        &self.parts
    }

    /// The parts of one count with their numbers, oldest first.
    pub(crate) fn of<'a>(
        &'a self,
        reference: &'a str,
        location: &'a str,
    ) -> impl Iterator<Item = (u64, &'a Arc<CountPart>)> {
        let all = self.parts.iter().map(|(id, part)| (*id, part));
        all.filter(move |(_, part)| part.reference == reference && part.location == location)
    }

    /// A number that changes with each part of a count. `None` if the count is not open.
    pub(crate) fn version(&self, reference: &str, location: &str) -> Option<u64> {
        let named = self.of(reference, location).filter(|(_, part)| !part.name.is_empty());
        named.map(|(id, _)| id).reduce(u64::wrapping_add)
    }

    /// The log index at which the part with a number was added.
    pub(crate) fn index_of(id: u64) -> LogIndex {
        id / PAGE_IDS
    }

    /// An entry adds at most one part.
    pub(crate) fn add(&mut self, index: LogIndex, part: CountPart) {
        self.load(index * PAGE_IDS, part);
    }

    pub(crate) fn load(&mut self, id: u64, part: CountPart) {
        self.parts.insert(id, Arc::new(part));
    }

    /// Removes the part with a name, or all parts of a count.
    pub(crate) fn remove(&mut self, reference: &str, location: &str, name: Option<&str>) {
        let own = self.of(reference, location);
        let own = own.filter(|(_, part)| name.is_none_or(|name| part.name == name));
        for id in Vec::from_iter(own.map(|(id, _)| id)) {
            self.parts.remove(id);
        }
    }

    pub(super) fn sum(&self) -> u128 {
        self.parts.sum()
    }

    pub(super) fn take_dirty(&mut self, effects: &mut Effects) {
        self.parts.take_dirty(&mut effects.count_parts, |id| id);
    }
}

impl State {
    /// The references and the locations of the open counts that have only outdated lines. While a
    /// count has a newer line, its old parts stay, because a full count without them would set
    /// their items to 0.
    pub fn outdated_counts(&self, now_ms: LogTimeMs) -> BTreeSet<(String, String)> {
        let parts = self.open_counts.parts.values().filter(|_| self.level() >= OWN_ROOM);
        let (old, recent): (Vec<_>, Vec<_>) =
            parts.partition(|part| part.outdated_lines(now_ms).all(|is_outdated| is_outdated));
        let mut counts = BTreeSet::from_iter(old.iter().map(|it| (&it.reference, &it.location)));
        for part in recent {
            counts.remove(&(&part.reference, &part.location));
        }
        counts.into_iter().map(|(reference, place)| (reference.clone(), place.clone())).collect()
    }
}
