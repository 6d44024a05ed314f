//! The warnings that another location may have the units of a count or a delivery in its books.

use std::{collections::BTreeMap, sync::Arc};

use pygmy_client::api::Advice;
use pygmy_storage::{
    Result,
    disk::level::STOCKROOM,
    model::{ChangeStock, Item, ItemId, LogIndex, MAIN, Shelf, StockChange, StockReason},
    query::View,
};

/// The rows that a message names.
pub(super) const NAMED_ROWS_MAX: usize = 10;

const HOW_TO_DOUBT: &str =
    "To prevent that at all locations, run `pygmy location set main --withhold-found true`.";
pub(super) const HOW_TO_DISMISS: &str = "If all withheld units of an item are new goods, also \
    those of earlier counts, someone with the scope `stock` can run `pygmy stock ITEM \
    --dismiss-withheld`.";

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
    withheld: Names,
    /// A count has found units of these, and they are offered.
    believed: Names,
    /// These were delivered again, and the first of them was at that location.
    delivered: (Names, Option<Arc<str>>),
}

impl<'a> Doubled<'a> {
    pub(super) fn new(after: &'a View, new_goods: Option<bool>) -> Self {
        let (withheld, believed, delivered) = Default::default();
        Self { after, new_goods, withheld, believed, delivered }
    }

    /// `is_counted` says whether the request also counts the item at another location.
    pub(super) fn add_count(&mut self, change: &Change, is_counted: impl Fn(&Arc<str>) -> bool) {
        let Change { items: (before, item), location, quantity, difference } = *change;
        let Some(found @ 1..) = difference else { return };
        let doubts = self.after.state.locations().doubts(location, self.new_goods);
        // Without the earlier item, only a doubted count is taken for the cause of withheld units.
        let earlier = before.map_or(if doubts { 0 } else { u64::MAX }, Item::withheld);
        let debt = item.withheld().saturating_sub(earlier);
        self.withheld.extend((debt > 0).then(|| name(item)));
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

    /// A delivery that is sent again with another location is probably meant to move there. May
    /// wait for the disk.
    pub(super) fn add_delivery(&mut self, reference: &str, changes: &[Change]) -> Result<()> {
        if !self.after.state.locations().are_several() {
            return Ok(());
        }
        let shelves = changes.iter().map(|it| (it.items.1.id, Arc::clone(it.location)));
        let others = self.after.delivered_elsewhere(reference, shelves)?;
        let others: BTreeMap<_, _> = others.into_keys().collect();
        for &Change { items: (before, item), location, quantity, difference } in changes {
            let is_share = |other| {
                before.is_some_and(|it| it.expects_share(reference, (location, quantity), other))
            };
            if let Some(other) =
                others.get(&item.id).filter(|at| difference.is_some() && !is_share(at))
            {
                self.delivered.0.extend([name(item)]);
                self.delivered.1.get_or_insert_with(|| Arc::clone(other));
            }
        }
        Ok(())
    }

    /// Each warning, followed by its remedy. `how_to_offer` is that for withheld units.
    pub(super) fn advice(self, how_to_offer: &str) -> Vec<Advice> {
        let withheld = listed(&self.withheld).map(|names| {
            format!(
                "Units of {names} are withheld from the offer, because another location may have \
                 them in its books. Enter the forgotten transfer or delivery with its true time, \
                 or count the other locations after this one."
            )
        });
        let believed = listed(&self.believed).map(|names| {
            format!(
                "The count finds more of {names} than the books had. If these units have come from \
                 another location, enter that transfer with its true time or count there too, or \
                 they are offered twice."
            )
        });
        let delivered = listed(&self.delivered.0).zip(self.delivered.1).map(|(names, at)| {
            format!(
                "{at} has this delivery of {names} already, so this adds the units a second time. \
                 If they have arrived only once, someone who may book at both locations must send \
                 all lines of this reference, of any item, with `replace`."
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
                let remedy = remedy.filter(|_| state.level() >= STOCKROOM);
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
    Ok(doubled.advice(HOW_TO_DISMISS))
}
