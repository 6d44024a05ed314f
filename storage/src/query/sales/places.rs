//! Says where the units of an order count: at the location that they have left.
//!
//! Say that an order has 3 lamps, of which 1 was shipped from the depot and 1 from town. The third
//! counts where the order is collected, or else without a location, until it leaves. A returned
//! lamp counts at the depot or in town, wherever it arrives. So no location has more returns than
//! sales. What has no shelf, such as the shipping, counts with most of the order's units.

use std::{collections::BTreeMap, sync::Arc};

use super::moves::{Move, MoveKind, Step};
use crate::model::{FullOrder, ItemId, MAIN};

pub(super) type Place = Option<Arc<str>>;

/// Units by their place.
pub(super) type Lots = Vec<(Place, u64)>;

/// Why units are counted.
#[derive(Clone, Copy)]
pub(super) enum Purpose<'a> {
    Sale,
    /// It prefers the units that have left the location at which it arrives.
    Return(Option<&'a Arc<str>>),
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
    origins: Vec<(Arc<str>, i64)>,
}

/// The units of one item that no share has yet. Those that have not left come last.
struct Remaining {
    unsold: Lots,
    unreturned: Lots,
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
            if let (MoveKind::Left { location, units }, Some(item)) =
                (&one.kind, items.get_mut(&one.item))
            {
                *item.origin(location) = item.origin(location).saturating_add(*units);
            }
        }
        // A report can correct a place. The ledger then has a transfer, which names no order.
        let report = order.amendment.as_ref().and_then(|row| row.report());
        for line in report.iter().flat_map(|report| &report.lines) {
            if let Some(item) = items.get_mut(&line.sold.item) {
                line.gone.iter().for_each(|(location, units)| item.prefer(location, *units));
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
        let mut take_from = |(place, units): &mut (Place, u64)| {
            let count = wanted.min(*units);
            (wanted, *units) = (wanted - count, *units - count);
            taken.extend((count > 0).then(|| (place.clone(), count)));
        };
        if let Some(Remaining { unsold, unreturned }) = item.and_then(|id| self.items.get_mut(&id))
        {
            match purpose {
                Purpose::Sale => unsold.iter_mut().for_each(take_from),
                Purpose::Return(arrival) => {
                    let own = unreturned.iter_mut().find(|(place, _)| place.as_ref() == arrival);
                    own.filter(|_| arrival.is_some()).into_iter().for_each(&mut take_from);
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
    fn origin(&mut self, location: &Arc<str>) -> &mut i64 {
        let known = self.origins.iter().position(|(own, _)| own == location);
        let at = known.unwrap_or_else(|| {
            self.origins.push((Arc::clone(location), 0));
            self.origins.len() - 1
        });
        &mut self.origins[at].1
    }

    /// Lets a location have these units before the others get any.
    fn prefer(&mut self, location: &Arc<str>, units: i32) {
        if units > 0 {
            *self.origin(location) = self.origin(location).saturating_sub(units.into());
            self.origins.insert(0, (Arc::clone(location), units.into()));
        }
    }

    fn into_lots(self, pickup: &Place) -> Lots {
        let (mut lots, mut left) = (Lots::new(), self.left.min(self.sold));
        let unshipped = self.sold - left;
        let origins = self.origins.into_iter();
        let origins = origins.map(|(location, units)| (location, units.try_into().unwrap_or(0)));
        for (location, units) in origins.chain([(Arc::clone(&MAIN), u64::MAX)]) {
            let count = left.min(units);
            left -= count;
            lots.extend((count > 0).then_some((Some(location), count)));
        }
        lots.extend((unshipped > 0).then(|| (pickup.clone(), unshipped)));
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
fn commonest<'a>(lots: impl Iterator<Item = &'a (Place, u64)>) -> Option<Place> {
    let mut sums = BTreeMap::<&Place, u128>::new();
    lots.for_each(|(place, units)| *sums.entry(place).or_default() += u128::from(*units));
    let most = sums.into_iter().rev().max_by_key(|(place, units)| (place.is_some(), *units));
    most.map(|(place, _)| place.clone())
}
