//! The held reservations, and the newest ended ones.

use std::{collections::BTreeSet, sync::Arc};

use super::{Effects, Findings, State, Table};
use crate::model::{ItemId, LogIndex, LogTimeMs, Reservation, ReservationId};

/// Reservations are numbered in log order, and each one is in one of the two derived lists.
#[derive(Debug, Clone, Default)]
pub(crate) struct Holds {
    all: Table<Reservation>,
    /// The highest number that was given or skipped.
    count: ReservationId,
    /// Derived: the held reservations, by expiry time.
    expiries: imbl::OrdSet<(LogTimeMs, ReservationId)>,
    /// Derived: the ended reservations, by the log index of their end.
    ended: imbl::OrdSet<(LogIndex, ReservationId)>,
}

impl State {
    /// The highest number of a reservation that was given or skipped.
    pub fn reservation_count(&self) -> ReservationId {
        self.holds.count
    }

    /// The number of held reservations.
    pub fn held_count(&self) -> u64 {
        self.holds.expiries.len() as u64
    }

    /// The log time at which the next reservation expires.
    pub fn next_expiry_ms(&self) -> Option<LogTimeMs> {
        self.holds.expiries.get_min().map(|(expires_ms, _)| *expires_ms)
    }
}

impl Holds {
    pub(crate) fn all(&self) -> &Table<Reservation> {
        &self.all
    }

    pub(crate) fn expiries(&self) -> &imbl::OrdSet<(LogTimeMs, ReservationId)> {
        &self.expiries
    }

    pub(crate) fn ended(&self) -> &imbl::OrdSet<(LogIndex, ReservationId)> {
        &self.ended
    }

    /// The items with reserved units. An item may occur more than once.
    pub(crate) fn held_items(&self) -> impl Iterator<Item = ItemId> + '_ {
        let held = self.expiries.iter().filter_map(|(_, id)| self.all.get(id));
        held.flat_map(|reservation| reservation.lines.iter().map(|line| line.item))
    }

    /// Gives the next number.
    pub(crate) fn take_id(&mut self) -> ReservationId {
        self.count += 1;
        self.count
    }

    /// Gives no number up to this one any more.
    pub(crate) fn skip_ids_up_to(&mut self, id: ReservationId) {
        self.count = self.count.max(id);
    }

    /// Stores a reservation, replacing the one with its number.
    pub(crate) fn put(&mut self, row: &Arc<Reservation>) {
        if let Some(before) = self.all.insert(row.id, Arc::clone(row)) {
            self.unlist(&before);
        }
        match row.ended {
            None => self.expiries.insert((row.expires_ms, row.id)),
            Some((index, _)) => self.ended.insert((index, row.id)),
        };
    }

    pub(crate) fn remove(&mut self, id: ReservationId) {
        if let Some(before) = self.all.remove(id) {
            self.unlist(&before);
        }
    }

    fn unlist(&mut self, row: &Reservation) {
        match row.ended {
            None => self.expiries.remove(&(row.expires_ms, row.id)),
            Some((index, _)) => self.ended.remove(&(index, row.id)),
        };
    }

    pub(super) fn take_dirty(&mut self, effects: &mut Effects) {
        effects.reservations.extend(self.all.take_dirty());
    }

    /// Derives both lists a second time.
    pub(crate) fn check_lists(&self, findings: &mut Findings) {
        let (mut expiries, mut ended) = (BTreeSet::new(), BTreeSet::new());
        for (id, row) in self.all.iter() {
            match row.ended {
                None => expiries.insert((row.expires_ms, *id)),
                Some((index, _)) => ended.insert((index, *id)),
            };
        }
        findings.expect(expiries.iter().eq(&self.expiries), || {
            "the list of expiry times does not match the reservations".to_owned()
        });
        findings.expect(ended.iter().eq(&self.ended), || {
            "the list of ended reservations does not match the reservations".to_owned()
        });
    }
}
