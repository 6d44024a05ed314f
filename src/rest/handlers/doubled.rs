//! The warnings that the books may have the units of a count or a delivery already.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use pygmy_client::api::Advice;
use pygmy_storage::{
    Result,
    model::{
        ChangeStock, DeductionKind, Item, ItemId, LogIndex, MAIN, Shelf, StockChange, StockReason,
    },
    query::View,
};

use super::open_orders;
use crate::deductions::enumerated;

/// The rows that a message names.
pub(super) const NAMED_ROWS_MAX: usize = 10;

const HOW_TO_DOUBT: &str =
    "To prevent that at all locations, run `pygmy location set main --withhold-found true`.";

type Names = BTreeMap<ItemId, String>;

pub(super) fn name(item: &Item) -> (ItemId, String) {
    (item.id, item.sku.as_deref().map_or_else(|| format!("item {}", item.id), str::to_owned))
}

/// The first names, if there are any.
pub(super) fn listed(items: &Names) -> Option<String> {
    let names: Vec<_> = items.values().take(NAMED_ROWS_MAX).map(String::as_str).collect();
    let more = if items.len() > NAMED_ROWS_MAX { " and others" } else { "" };
    (!names.is_empty()).then(|| names.join(", ") + more)
}

/// What a request has done to one shelf.
pub(super) struct Change<'a> {
    /// The item before it, if that is known, and after it.
    pub(super) items: (Option<&'a Item>, &'a Item),
    pub(super) location: &'a Arc<str>,
    /// The counted or delivered units.
    pub(super) quantity: u64,
    /// `None` if the shelf had this line already.
    pub(super) difference: Option<i64>,
}

/// The items of a request that need a warning.
pub(super) struct Doubled<'a> {
    after: &'a View,
    new_goods: Option<bool>,
    /// A count has withheld units of these, at those locations.
    withheld: (Names, BTreeSet<Arc<str>>),
    /// The locations whose counts would release these units.
    count_at: BTreeSet<Arc<str>>,
    /// A count has found units of these, and they are offered.
    believed: Names,
    /// These were delivered again, and that text says where the books have the first of them.
    delivered: (Names, Option<String>),
}

impl<'a> Doubled<'a> {
    pub(super) fn new(after: &'a View, new_goods: Option<bool>) -> Self {
        let (withheld, count_at, believed, delivered) = Default::default();
        Self { after, new_goods, withheld, count_at, believed, delivered }
    }

    /// `is_counted` says whether the request also counts the item at another location.
    pub(super) fn add_count(&mut self, change: &Change, is_counted: impl Fn(&Arc<str>) -> bool) {
        let Change { items: (_, item), location, quantity, difference } = *change;
        let Some(found @ 1..) = difference else { return };
        let doubts = self.after.state.locations().doubts(location, self.new_goods);
        let is_own = |at, ms| at == location && Some(ms) == item.counted_at(location);
        let own = item.withholding_counts().find(|count| is_own(count.location, count.at_ms));
        let debt = own.map_or(0, |count| count.units);
        if debt > 0 {
            self.withheld.0.extend([name(item)]);
            self.withheld.1.insert(Arc::clone(location));
            let own = item.deductions().into_iter().filter(|it| it.kind == DeductionKind::Withheld);
            self.count_at.extend(own.flat_map(|deduction| deduction.count_at));
        }
        let is_left_out = |other: Shelf| {
            other.units > 0 && other.location != *location && !is_counted(&other.location)
        };
        if found.unsigned_abs() > debt
            && quantity > 0
            && !doubts
            && item.used_shelves().any(is_left_out)
        {
            self.believed.extend([name(item)]);
        }
    }

    /// A delivery that is sent again with another location or a similar reference is probably meant
    /// to correct the first. May wait for the disk.
    pub(super) fn add_delivery(&mut self, reference: &str, changes: &[Change]) -> Result<()> {
        let shelves = changes.iter().map(|it| (it.items.1.id, Arc::clone(it.location)));
        let others = self.after.delivered_already(reference, shelves)?.into_iter();
        let others: BTreeMap<_, _> = others.map(|((id, at), rest)| (id, (at, rest))).collect();
        // The log has compared the doubted ones.
        let (locations, new_goods) = (self.after.state.locations(), self.new_goods);
        let is_believed = |it: &&Change| !locations.doubts_delivery(it.location, new_goods);
        let booked = || changes.iter().filter(|it| it.difference.is_some()).filter(is_believed);
        let mut units = BTreeMap::<_, u64>::new();
        booked().for_each(|it| *units.entry(it.items.1.id).or_default() += it.quantity);
        for &Change { items: (before, item), location, quantity, .. } in booked() {
            // A retry no longer knows what the order has lacked.
            let is_share = |other| match before {
                Some(before) => before.expects_share(reference, (location, quantity), other),
                None => item.expected_lines().iter().any(|line| line.is_served_by(reference)),
            };
            let other = others.get(&item.id).filter(|(at, it)| !is_share((at, it.single_units())));
            let order = item
                .complete_order(reference, self.after.state.recent_since_ms(None))
                .filter(|(_, more)| *more >= units[&item.id]);
            let place = match (other, order) {
                (Some((at, earlier)), _) => match &earlier.reference {
                    Some(similar) => format!("{at} has the delivery {similar:?}"),
                    None => format!("{at} has this delivery"),
                },
                (None, Some((order, _))) => format!("{order:?} has got all of its units"),
                (None, None) => continue,
            };
            self.delivered.0.extend([name(item)]);
            self.delivered.1.get_or_insert(place);
        }
        Ok(())
    }

    /// The remedy for the units that a booked count has withheld.
    pub(super) fn how_to_dismiss(&self) -> String {
        format!(
            "If the goods that this count has found are new, someone with the scope `stock` can \
             run `pygmy stock ITEM --dismiss-withheld --location {}`.",
            self.withheld.1.first().filter(|_| self.withheld.1.len() == 1).map_or("NAME", |it| it)
        )
    }

    /// Each warning, followed by its remedy. `how_to_offer` is that for withheld units.
    pub(super) fn advice(self, how_to_offer: &str) -> Vec<Advice> {
        let withheld = listed(&self.withheld.0).map(|names| {
            format!(
                "Units of {names} are withheld from the offer, because another location may have \
                 them in its books. Enter the forgotten transfer or delivery with its true time, \
                 or count these items at {}.",
                enumerated(&self.count_at)
            )
        });
        let believed = listed(&self.believed).map(|names| {
            format!(
                "The count finds more of {names} than the books had. If these units have come from \
                 another location, enter that transfer with its true time or count there too, or \
                 they are offered twice."
            )
        });
        let delivered = listed(&self.delivered.0).zip(self.delivered.1).map(|(names, place)| {
            format!(
                "{place} of {names} already, so this adds the units a second time. If they have \
                 arrived only once, keep one entry, and correct it by sending all of its lines, of \
                 any item, with `replace` (pygmy receive --replace)."
            )
        });
        let state = &self.after.state;
        let may_doubt = self.new_goods.is_none() && !state.locations().withholds_found(&MAIN);
        let mut advice = Vec::new();
        for (warning, remedy) in [
            (withheld, Some(how_to_offer)),
            (believed.or(delivered), may_doubt.then_some(HOW_TO_DOUBT)),
        ] {
            if let Some(warning) = warning.filter(|_| self.new_goods != Some(true)) {
                advice.push(Advice::new("doubled", warning));
                advice.extend(remedy.map(|text| Advice::new("for_programs", text)));
            }
        }
        advice
    }
}

/// The warnings for the log entry that has changed one item, which is given as in a [`Change`]. May
/// wait for the disk.
pub(super) fn of_one(
    (after, entry): (&View, LogIndex),
    items: (Option<&Item>, &Item),
    ChangeStock { change, reason, reference, fact, .. }: &ChangeStock,
) -> Result<Vec<Advice>> {
    let mut doubled = Doubled::new(after, fact.new_goods);
    let rows = after.rows_of_entry((entry, items.1.updated_ms))?;
    for ((_, location), units) in &after.stock_differences(&rows)? {
        let change_of = |quantity| Change { items, location, quantity, difference: Some(*units) };
        match (*change, reason, reference) {
            (StockChange::Set(counted), ..) => doubled.add_count(&change_of(counted), |_| false),
            (StockChange::Delta(delta), StockReason::Received, Some(reference)) => {
                doubled.add_delivery(reference, &[change_of(delta.unsigned_abs())])?;
            }
            _ => {}
        }
    }
    let remedy = doubled.how_to_dismiss();
    let mut advice = doubled.advice(&remedy);
    if let Some(delivery) = reference.as_ref().filter(|_| *reason == StockReason::Received) {
        let orders = open_orders::of(delivery, [items.1].into_iter());
        advice.extend(open_orders::advice(after, &orders));
    }
    Ok(advice)
}
