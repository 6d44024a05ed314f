//! The overdue reservations of each item, while [many are due](crate::apply).
//!
//! An index of all reservations by item would cost each checkout six changes of a tree. This one is
//! filled only when a refusal needs it, and is no part of the state.

use std::{
    collections::{BTreeMap, VecDeque},
    ops::Bound,
};

use crate::{
    model::{ItemId, LogTimeMs, ReservationId},
    state::State,
};

/// An overdue reservation keeps its lines and its time until it ends, and no other one gets a time
/// that has passed. So only those after `read_up_to` can be missing.
#[derive(Debug, Default)]
pub(crate) struct OverdueIndex {
    /// Oldest first. Some may have ended.
    by_item: BTreeMap<ItemId, VecDeque<ReservationId>>,
    read_up_to: Option<(LogTimeMs, ReservationId)>,
}

impl OverdueIndex {
    /// Removes the oldest overdue reservation with an item. The caller expires it.
    pub(crate) fn take(&mut self, state: &State, item: ItemId) -> Option<ReservationId> {
        let from = self.read_up_to.map_or(Bound::Unbounded, Bound::Excluded);
        let unread = state.holds.expiries().range((from, Bound::Unbounded));
        for &(due, id) in unread.take_while(|(due, _)| *due <= state.log_time_ms()) {
            for line in state.holds.all().get(&id).into_iter().flat_map(|row| &row.lines) {
                self.by_item.entry(line.item).or_default().push_back(id);
            }
            self.read_up_to = Some((due, id));
        }
        let ids = self.by_item.get_mut(&item)?;
        let is_held = |id: &_| state.holds.all().get(id).is_some_and(|row| row.ended.is_none());
        std::iter::from_fn(|| ids.pop_front()).find(is_held)
    }

    /// Frees its memory.
    #[inline]
    pub(crate) fn clear(&mut self) {
        if self.read_up_to.is_some() {
            *self = Self::default();
        }
    }
}
