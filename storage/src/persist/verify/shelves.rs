//! Computes each shelf again from the ledger. That of `main` follows from the others and the item's
//! counters, which have their own check.

use std::{collections::BTreeMap, sync::Arc};

use crate::{
    model::{Item, ItemId, LedgerRow, MAIN, Shelf},
    state::{Findings, State},
};

/// The units that the ledger leaves at the further locations.
#[derive(Default)]
pub(super) struct ShelfChecks(BTreeMap<(ItemId, Arc<str>), i128>);

impl ShelfChecks {
    pub(super) fn add(&mut self, state: &State, row: &LedgerRow) {
        if let Some(name) = row.source.location.as_ref().filter(|name| **name != *MAIN) {
            let shared = Arc::clone(state.locations().find(name).unwrap_or(name));
            *self.0.entry((row.item, shared)).or_default() += i128::from(row.moved());
        }
    }

    pub(super) fn check(&mut self, state: &State, item: &Item, findings: &mut Findings) {
        let (id, locations) = (item.id, state.locations());
        for shelf @ Shelf { location, units, .. } in item.stored_shelves() {
            let booked = self.0.remove(&(id, Arc::clone(location))).unwrap_or(0);
            findings.expect(booked == *units || *location == *MAIN, || {
                format!("item {id} has {units} units at {location}, its ledger gives {booked}")
            });
            let is_swept = locations.sweep_from().is_none_or(|next| id < next);
            let fits = match locations.is_pooled(location) {
                Some(is_pooled) => is_pooled == shelf.is_pooled || !is_swept,
                None => *units == 0 && !is_swept,
            };
            findings.expect(fits, || format!("item {id}: {shelf:?} does not match its location"));
        }
    }

    pub(super) fn finish(&self, findings: &mut Findings) {
        for ((id, location), units) in &self.0 {
            findings.expect(*units == 0, || {
                format!("the ledger leaves {units} units of item {id} at {location}, the item none")
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{Location, StockReason};

    #[test]
    fn wrong_shelf_is_found() {
        let (mut state, town) = (State::default(), Arc::from("town"));
        state.begin_entry(1, 0);
        state.cluster.locations_mut().put(&town, &Location::default()).unwrap();
        let mut row = LedgerRow::new(1, StockReason::Received, 1, 0);
        (row.delta, row.source.location) = (3, Some(Arc::clone(&town)));
        for (units, is_pooled, finding) in [
            (3, false, ""),
            (2, false, "its ledger gives 3"),
            (0, false, "the item none"),
            (3, true, "does not match its location"),
        ] {
            let (mut checks, mut findings) = (ShelfChecks::default(), Findings::default());
            let mut item = Item { id: 1, ..Item::default() };
            item.shelves_mut(1).put(Shelf { units, ..Shelf::empty(&town, is_pooled) });
            checks.add(&state, &row);
            checks.check(&state, &item, &mut findings);
            checks.finish(&mut findings);
            let found = findings.mismatches.concat();
            assert!(found.ends_with(finding) && found.is_empty() == finding.is_empty(), "{found}");
        }
    }
}
