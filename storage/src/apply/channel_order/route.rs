//! The locations at which the steps of a report move the units of one item.
//!
//! A report may say how many units have gone from each location. The steps follow the differences
//! of these numbers, and a transfer books what no step explains. So the shelves depend only on the
//! last report.

use std::{collections::BTreeMap, sync::Arc};

use crate::{
    apply::stock::{Parts, origins},
    model::{GoneUnits, Item, MAIN, ReportedLine, Spot},
    state::State,
};

/// A part without a location or a time has those of the report.
#[derive(Default)]
pub(super) struct Route {
    pub(super) shipped: Parts,
    pub(super) unshipped: Parts,
    pub(super) restocked: Parts,
    pub(super) arrived: Parts,
    /// Each with its start and its end.
    pub(super) transfers: Vec<(Spot, Spot, u64)>,
    /// The first location that the line names.
    pub(super) named: Option<Arc<str>>,
}

/// The units that are still to leave each spot; negative if they are to arrive.
struct Leaving {
    units: BTreeMap<Spot, i64>,
    /// The spot of units that both leave and arrive.
    rest: Spot,
}

impl Leaving {
    /// Makes units leave at a spot that is known more exactly than `vague`.
    fn refine(&mut self, vague: Spot, exact: Spot, units: i64) {
        *self.units.entry(vague).or_default() -= units;
        *self.units.entry(exact).or_default() += units;
    }

    fn take(&mut self, mut left: u64, sign: i64) -> Parts {
        let mut parts = Parts::new();
        for (at, units) in self.units.iter_mut().rev() {
            let taken = (sign * *units).max(0).unsigned_abs().min(left);
            parts.extend((taken > 0).then(|| (at.clone(), taken)));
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
        let place = |name: Option<&Arc<str>>| {
            Spot::default().at(name.map(|it| state.locations().or_main(it)))
        };
        let net = shipped.cast_signed() - (unshipped + restocked + arrived).cast_signed();
        let mut leaving =
            Leaving { units: [(place(None), net)].into(), rest: place(gone.keys().next()) };
        for (sign, all) in [(1, &gone), (-1, &line.gone)] {
            for (name, units) in all {
                leaving.refine(place(None), place(Some(name)), sign * i64::from(*units));
            }
        }
        let shipped = leaving.take(shipped, 1);
        let [mut unshipped, restocked, arrived] =
            [unshipped, restocked, arrived].map(|units| leaving.take(units, -1));
        // Both correct the last shipment, which a count may have seen since.
        let earlier = place(line.shipped_from.as_ref().or(Some(&MAIN)));
        let earlier = Spot { happened_ms: Some(line.shipped_ms), ..earlier };
        unshipped.iter_mut().for_each(|(at, _)| *at = at.or(&earlier));
        let (mut transfers, report) = (Vec::new(), state.source().spot());
        // The units of a baseline have left no shelf of this store.
        let unexplained =
            (line.index < state.index() && line.baseline == 0).then(|| leaving.units.clone());
        for (from, units) in unexplained.into_iter().flatten().filter(|(_, units)| *units > 0) {
            let from = from.or(&earlier.at(report.location.as_ref()));
            for (to, units) in leaving.take(units.unsigned_abs(), -1) {
                let to = to.or(&earlier);
                transfers.extend((from != to).then(|| (from.clone(), to, units)));
            }
        }
        if let Some((_, units)) = shipped.iter().find(|(at, _)| at.location.is_none()) {
            let most = origins(item, &report, *units).into_iter().max_by_key(|(_, units)| *units);
            line.shipped_from = most.map(|(name, _)| name).filter(|name| *name != *MAIN);
        }
        line.gone = gone;
        Self { shipped, unshipped, restocked, arrived, transfers, named: leaving.rest.location }
    }

    /// Whether it names another location than `main`.
    pub(super) fn is_spread(&self) -> bool {
        let steps = [&self.shipped, &self.unshipped, &self.restocked, &self.arrived];
        !self.transfers.is_empty()
            || steps.into_iter().flatten().any(|(at, _)| *at.shelf() != *MAIN)
    }
}
