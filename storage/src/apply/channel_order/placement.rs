//! The places and times at which the steps of a report move the units of one item.
//!
//! A report may say how many units have gone from each location, and when. The steps follow the
//! differences of these numbers, and a transfer books what no step explains. So the shelves depend
//! only on the last report.

use std::{collections::BTreeMap, sync::Arc};

use super::dated::DatedChange;
use crate::{
    apply::stock::{Parts, origins},
    model::{GoneUnits, Item, MAIN, ReportedLine, Spot},
    state::State,
};

/// A part without a location or a time has those of the report.
#[derive(Default)]
pub(super) struct Placement {
    pub(super) shipped: Parts,
    pub(super) unshipped: Parts,
    pub(super) restocked: Parts,
    pub(super) arrived: Parts,
    /// Each with its start and its end.
    pub(super) transfers: Vec<(Spot, Spot, u64)>,
    /// The first location that the line names.
    pub(super) named: Option<Arc<str>>,
}

/// The units of the steps that change a shelf.
#[derive(Clone, Copy)]
pub(super) struct StepUnits {
    pub(super) shipped: u64,
    pub(super) unshipped: u64,
    pub(super) restocked: u64,
    pub(super) arrived: u64,
    /// Whether an earlier report has booked the line, so that this one can correct its places.
    pub(super) is_booked: bool,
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
        if left == 0 {
            return parts;
        }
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

impl Placement {
    /// Gives a line its new locations.
    pub(super) fn of(
        state: &State,
        item: &Item,
        line: &mut ReportedLine,
        gone: GoneUnits,
        dated: Vec<DatedChange>,
        steps: StepUnits,
    ) -> Self {
        let names_nothing = gone.is_empty() && line.gone.is_empty() && dated.is_empty();
        let is_plain = names_nothing && steps.unshipped + steps.restocked + steps.arrived == 0;
        let placement = match steps.shipped {
            0 if is_plain => Self::default(),
            units if is_plain => {
                Self { shipped: vec![(Spot::default(), units)], ..Self::default() }
            }
            _ => Self::between(state, item, line, &gone, dated, steps),
        };
        if let Some((at, units)) = placement.shipped.iter().find(|(at, _)| at.location.is_none()) {
            let all = origins(item, &at.or(&state.source().spot()), *units);
            let most = all.into_iter().max_by_key(|(_, units)| *units);
            line.shipped_from = most.map(|(name, _)| name).filter(|name| *name != *MAIN);
        }
        line.gone = gone;
        placement
    }

    /// The placement from the stored places and times of a line to the new ones.
    fn between(
        state: &State,
        item: &Item,
        line: &ReportedLine,
        gone: &GoneUnits,
        dated: Vec<DatedChange>,
        steps: StepUnits,
    ) -> Self {
        let StepUnits { shipped, unshipped, restocked, arrived, is_booked } = steps;
        let place = |name: Option<&Arc<str>>| {
            Spot::default().at(name.map(|it| state.locations().or_main(it)))
        };
        let net = shipped.cast_signed() - (unshipped + restocked + arrived).cast_signed();
        let mut leaving =
            Leaving { units: [(place(None), net)].into(), rest: place(gone.keys().next()) };
        for (sign, all) in [(1, gone), (-1, &line.gone)] {
            for (name, units) in all {
                leaving.refine(place(None), place(Some(name)), sign * i64::from(*units));
            }
        }
        for DatedChange { named, at, leaving: units } in dated {
            leaving.refine(place(named.as_ref()), place(at.location.as_ref()).or(&at), units);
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
        let has_left_shelf =
            |at: &Spot| line.baseline == 0 || at.happened_ms >= Some(item.created_ms);
        leaving.units.retain(|at, units| *units != 0 && is_booked && has_left_shelf(at));
        for (from, units) in leaving.units.clone().into_iter().filter(|(_, units)| *units > 0) {
            let from = from.or(&earlier.at(report.location.as_ref()));
            let arriving = leaving.units.values().map(|units| (-units).max(0)).sum();
            for (to, units) in leaving.take(units.min(arriving).unsigned_abs(), -1) {
                let to = to.or(&earlier);
                transfers.extend((from != to).then(|| (from.clone(), to, units)));
            }
        }
        Self { shipped, unshipped, restocked, arrived, transfers, named: leaving.rest.location }
    }

    /// The oldest of the new parcels that have their own time.
    pub(super) fn first_parcel(&self) -> Option<&Spot> {
        self.shipped.iter().map(|(at, _)| at).filter(|at| at.happened_ms.is_some()).min()
    }

    /// Whether it names another location than `main`, or one of its movements has several times.
    pub(super) fn is_spread(&self) -> bool {
        let steps = [&self.shipped, &self.unshipped, &self.restocked, &self.arrived];
        let has_times =
            |parts: &Parts| parts.iter().any(|(at, _)| at.happened_ms != parts[0].0.happened_ms);
        !self.transfers.is_empty()
            || has_times(&self.shipped)
            || has_times(&self.unshipped)
            || steps.into_iter().flatten().any(|(at, _)| *at.shelf() != *MAIN)
    }
}
