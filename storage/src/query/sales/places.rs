//! Says where the units of an order count: at the location that they have left.
//!
//! Say that an order has 3 lamps, of which 1 was shipped from the depot and 1 from town. The third
//! counts where the order is collected, or else without a location, until it leaves. A returned
//! lamp counts at the depot or in town, wherever it arrives. So no location has more returns than
//! sales. What has no shelf, such as the shipping, counts with most of the order's units.

use std::{collections::BTreeMap, sync::Arc};

use super::moves::{Move, MoveKind, Reported, Step};
use crate::model::{FullOrder, ItemId, LogTimeMs, MAIN, ReportedLine};

pub(super) type Place = Option<Arc<str>>;

/// Units by their place.
pub(super) type Lots = Vec<(Place, u64)>;

/// Why units are counted.
#[derive(Clone, Copy)]
pub(super) enum Purpose<'a> {
    Sale,
    /// It prefers units that had left the location at which it arrives, and then the oldest.
    Return {
        arrival: Option<&'a Arc<str>>,
        time_ms: LogTimeMs,
    },
    /// It prefers the units that have not left.
    Cancellation,
    /// The customer gets money back, and keeps the units.
    Refund,
}

/// The units of one tracked item.
#[derive(Default)]
struct ItemUnits {
    sold: u64,
    /// Those that have left a shelf.
    left: u64,
    /// Where the ledger or the order's last report has them leave. It may lack those from `main`.
    origins: Vec<Origin>,
}

struct Origin {
    location: Arc<str>,
    units: i64,
    /// When the first of them has left; 0 if the ledger does not say.
    first_ms: LogTimeMs,
}

#[derive(Clone)]
struct Lot {
    place: Place,
    units: u64,
    /// See [`Origin::first_ms`]. The latest time for units that have not left.
    left_ms: LogTimeMs,
}

/// The units of one item that no share has yet, in the sequence in which they have left.
struct Remaining {
    unsold: Vec<Lot>,
    unreturned: Vec<Lot>,
}

pub(super) struct Places {
    items: BTreeMap<ItemId, Remaining>,
    /// The place of what has no shelf.
    usual: Place,
}

impl Places {
    pub(super) fn of(order: &FullOrder, moves: &[Move]) -> Self {
        let pickup = order.amendment.as_ref().and_then(|row| row.pickup_location.clone());
        let mut items = match order.order.is_stock_only {
            true => reported_units(order, moves),
            false => listed_units(order),
        };
        for one in moves {
            if let (MoveKind::Left { location, units, time_ms }, Some(item)) =
                (&one.kind, items.get_mut(&one.item))
            {
                let origin = item.origin(location, *time_ms);
                origin.units = origin.units.saturating_add(*units);
                origin.first_ms = origin.first_ms.min(*time_ms);
            }
        }
        let report = order.amendment.as_ref().and_then(|row| row.report());
        // The locations of a baseline include units that the store has not sold.
        for line in report.iter().flat_map(|report| &report.lines).filter(|it| it.baseline == 0) {
            if let Some(item) = items.get_mut(&line.sold.item) {
                item.prefer_reported(line, moves);
            }
        }
        let items = items.into_iter().map(|(id, units)| {
            let lots = units.into_lots(&pickup);
            (id, Remaining { unsold: lots.clone(), unreturned: lots })
        });
        let items = BTreeMap::from_iter(items);
        let usual = commonest(items.values().flat_map(|item| &item.unsold)).unwrap_or_else(|| {
            let shipments = order.amendment.iter().flat_map(|row| row.valid_shipments());
            let parcel = shipments.filter_map(|one| one.source.location.clone()).next();
            parcel.or(pickup).or_else(|| order.order.source.location.clone())
        });
        Self { items, usual }
    }

    /// Divides units of a tracked item, or without an item something that has no shelf.
    pub(super) fn take(&mut self, item: Option<ItemId>, units: u64, purpose: Purpose<'_>) -> Lots {
        let mut taken = Lots::new();
        let mut wanted = units;
        let mut take_from = |lot: &mut Lot| {
            let count = wanted.min(lot.units);
            (wanted, lot.units) = (wanted - count, lot.units - count);
            taken.extend((count > 0).then(|| (lot.place.clone(), count)));
        };
        if let Some(Remaining { unsold, unreturned }) = item.and_then(|id| self.items.get_mut(&id))
        {
            match purpose {
                Purpose::Sale => unsold.iter_mut().for_each(take_from),
                Purpose::Return { arrival, time_ms } => {
                    let is_own = |lot: &&mut Lot| lot.place.as_ref() == arrival;
                    let gone = unreturned.iter_mut().filter(|lot| lot.left_ms <= time_ms);
                    gone.filter(is_own).for_each(&mut take_from);
                    unreturned.iter_mut().for_each(take_from);
                }
                Purpose::Cancellation => unreturned.iter_mut().rev().for_each(take_from),
                Purpose::Refund => unreturned.clone().iter_mut().for_each(take_from),
            }
        }
        if wanted > 0 || taken.is_empty() {
            taken.push((self.usual.clone(), wanted));
        }
        taken
    }
}

impl ItemUnits {
    /// A location that is new has this time.
    fn origin(&mut self, location: &Arc<str>, first_ms: LogTimeMs) -> &mut Origin {
        let known = self.origins.iter().position(|origin| origin.location == *location);
        let at = known.unwrap_or_else(|| {
            self.origins.push(Origin { location: Arc::clone(location), units: 0, first_ms });
            self.origins.len() - 1
        });
        &mut self.origins[at]
    }

    /// Lets the locations that the last report names have their units before the others get any.
    /// The ledger has a corrected place only as a transfer, which may also be that of a return.
    fn prefer_reported(&mut self, line: &ReportedLine, moves: &[Move]) {
        for (location, gone) in &line.gone {
            let of_item = moves.iter().filter(|one| one.item == line.sold.item);
            let returned = of_item.filter_map(|one| match &one.kind {
                MoveKind::Reported(Reported { step: Step::Returned, units, source, .. }) => {
                    (source.shelf() == location).then_some(*units)
                }
                _ => None,
            });
            let units = returned.fold(i64::from(*gone), i64::saturating_add_unsigned);
            if units > 0 {
                let booked = self.origin(location, 0);
                booked.units = booked.units.saturating_sub(units);
                let (location, first_ms) = (Arc::clone(location), booked.first_ms);
                self.origins.insert(0, Origin { location, units, first_ms });
            }
        }
    }

    fn into_lots(self, pickup: &Place) -> Vec<Lot> {
        let (mut lots, mut left) = (Vec::new(), self.left.min(self.sold));
        let unshipped = Lot { place: pickup.clone(), units: self.sold - left, left_ms: u64::MAX };
        let rest = Origin { location: Arc::clone(&MAIN), units: i64::MAX, first_ms: 0 };
        for Origin { location, units, first_ms } in self.origins.into_iter().chain([rest]) {
            let units = left.min(units.try_into().unwrap_or(0));
            left -= units;
            lots.push(Lot { place: Some(location), units, left_ms: first_ms });
        }
        lots.push(unshipped);
        lots.retain(|lot| lot.units > 0);
        lots.sort_by_key(|lot| lot.left_ms);
        lots
    }
}

/// The units of an order that lists its lines and shipments.
fn listed_units(order: &FullOrder) -> BTreeMap<ItemId, ItemUnits> {
    let sale = order.sale();
    let (mut items, progress) = (BTreeMap::<_, ItemUnits>::new(), order.progress());
    for (at, line) in order.order.lines.iter().enumerate() {
        if !line.is_untracked && order.order.imported.is_none() {
            let progress = progress.get(at).copied().unwrap_or_default();
            let left = match sale.ships(at) {
                true => progress.shipped,
                false => line.quantity.saturating_sub(progress.waiting),
            };
            let item = items.entry(line.item).or_default();
            item.sold = item.sold.saturating_add(line.quantity);
            item.left = item.left.saturating_add(left);
        }
    }
    items
}

/// The units of a channel order. Those that are neither cancelled nor open have left.
fn reported_units(order: &FullOrder, moves: &[Move]) -> BTreeMap<ItemId, ItemUnits> {
    let mut items = BTreeMap::<_, ItemUnits>::new();
    for one in moves {
        let MoveKind::Reported(reported) = &one.kind else { continue };
        let item = items.entry(one.item).or_default();
        match reported.step {
            Step::Sold => {
                item.sold = item.sold.saturating_add(reported.units);
                item.left = item.left.saturating_add(reported.units);
            }
            Step::Cancelled => item.left = item.left.saturating_sub(reported.units),
            Step::Returned => {}
        }
    }
    for open in order.amendment.iter().flat_map(|row| &row.open) {
        if let Some(item) = items.get_mut(&open.item) {
            item.left = item.left.saturating_sub(open.allocated.saturating_add(open.waiting));
        }
    }
    items
}

/// The location with the most units. Without a location only if no unit has one, and `None` without
/// units.
fn commonest<'a>(lots: impl Iterator<Item = &'a Lot>) -> Option<Place> {
    let mut sums = BTreeMap::<&Place, u128>::new();
    lots.for_each(|lot| *sums.entry(&lot.place).or_default() += u128::from(lot.units));
    let most = sums.into_iter().rev().max_by_key(|(place, units)| (place.is_some(), *units));
    most.map(|(place, _)| place.clone())
}
