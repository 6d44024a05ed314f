//! The locations at which the steps of a report move the units of one item.
//!
//! A report may say how many units have gone from each location. The steps follow the differences
//! of these numbers, and a transfer books what no step explains. So the shelves depend only on the
//! last report.

use std::{collections::BTreeMap, sync::Arc};

use crate::{
    apply::stock::shelves::{Parts, origins},
    model::{GoneUnits, Item, MAIN, ReportedLine},
    state::State,
};

#[derive(Default)]
pub(super) struct Route {
    pub(super) shipped: Parts,
    pub(super) unshipped: Parts,
    pub(super) restocked: Parts,
    pub(super) arrived: Parts,
    /// Each with its start and its end.
    pub(super) transfers: Vec<(Arc<str>, Arc<str>, i64)>,
    /// The first location that the line names.
    pub(super) named: Option<Arc<str>>,
}

/// The units that are still to leave each location; negative if they are to arrive.
struct Leaving {
    units: BTreeMap<Option<Arc<str>>, i64>,
    /// The location of units that both leave and arrive.
    rest: Option<Arc<str>>,
}

impl Leaving {
    fn take(&mut self, mut left: u64, sign: i64) -> Parts {
        let mut parts = Parts::new();
        for (location, units) in self.units.iter_mut().rev() {
            let taken = (sign * *units).max(0).unsigned_abs().min(left);
            parts.extend((taken > 0).then(|| (location.clone(), taken)));
            *units -= sign * taken.cast_signed();
            left -= taken;
        }
        if left > 0 {
            *self.units.entry(self.rest.clone()).or_default() -= sign * left.cast_signed();
            parts.push((self.rest.clone(), left));
        }
        parts
    }
}

impl Route {
    /// Gives a line its new locations.
    pub(super) fn of(
        state: &State,
        (item, line): (&Item, &mut ReportedLine),
        gone: GoneUnits,
        [shipped, unshipped, restocked, arrived]: [u64; 4],
    ) -> Self {
        let present = |name: &Arc<str>| Arc::clone(state.locations().or_main(name));
        let net = shipped.cast_signed() - (unshipped + restocked + arrived).cast_signed();
        let named = gone.keys().next().map(present);
        let mut leaving = Leaving { units: [(None, net)].into(), rest: named.clone() };
        for (sign, all) in [(1, &gone), (-1, &line.gone)] {
            for (name, units) in all {
                *leaving.units.entry(Some(present(name))).or_default() += sign * i64::from(*units);
                *leaving.units.entry(None).or_default() -= sign * i64::from(*units);
            }
        }
        let shipped = leaving.take(shipped, 1);
        let [mut unshipped, restocked, arrived] =
            [unshipped, restocked, arrived].map(|units| leaving.take(units, -1));
        let earlier = present(line.shipped_from.as_ref().unwrap_or(&MAIN));
        for (location, _) in &mut unshipped {
            location.get_or_insert_with(|| Arc::clone(&earlier));
        }
        let mut transfers = Vec::new();
        // The units of a baseline have left no shelf of this store.
        let unexplained =
            (line.index < state.index() && line.baseline == 0).then(|| leaving.units.clone());
        for (from, units) in unexplained.into_iter().flatten() {
            let from = from.or_else(|| state.source().location.clone());
            for (to, units) in leaving.take(units.max(0).unsigned_abs(), -1) {
                let [from, to] = [&from, &to].map(|it| Arc::clone(it.as_ref().unwrap_or(&earlier)));
                transfers.extend((from != to).then(|| (from, to, units.cast_signed())));
            }
        }
        if let Some((_, units)) = shipped.iter().find(|(location, _)| location.is_none()) {
            let most = origins(state, item, *units).into_iter().max_by_key(|(_, units)| *units);
            line.shipped_from = most.map(|(name, _)| name).filter(|name| *name != *MAIN);
        }
        line.gone = gone;
        Self { shipped, unshipped, restocked, arrived, transfers, named }
    }

    /// Whether it names another location than `main`.
    pub(super) fn leaves_main(&self) -> bool {
        let steps = [&self.shipped, &self.unshipped, &self.restocked, &self.arrived];
        let mut locations = steps.into_iter().flatten().flat_map(|(location, _)| location);
        !self.transfers.is_empty() || locations.any(|it| *it != *MAIN)
    }
}
