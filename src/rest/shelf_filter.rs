//! The filters of `GET /v1/items` for one location.
//!
//! Alone, `location` lists what lies there. With a filter for available units, that filter judges
//! the location's shelf, and also finds the items of which it has none.

use std::sync::Arc;

use pygmy_client::api::ItemDetails;
use pygmy_storage::{
    model::{Item, Shelf},
    query::search::{ListingPage, Position, Sort, SortKey},
    state::Watch,
};

use crate::{extract::Params, item_fields, listing::ItemQuery};

/// The value of `refill_from` for all other locations.
pub(super) const ANY_LOCATION: &str = "*";

#[derive(Clone)]
pub(super) struct ShelfFilter {
    location: String,
    in_stock: Option<bool>,
    available_below: Option<u64>,
    reorder: Option<bool>,
    below_zero: Option<bool>,
    refill_from: Option<String>,
    /// Whether the store has no other location, so that the item's reorder point is this one's.
    pub(super) is_only_location: bool,
}

impl ShelfFilter {
    /// Takes its parameters, so that they do not judge the pool. `None` without a location.
    pub(super) fn take(params: &mut Params) -> Option<Self> {
        let refill_from = params.get(&ItemQuery::REFILL_FROM);
        let Some(location) = params.get(&ItemQuery::LOCATION) else {
            if refill_from.is_some() {
                params.refuse(&ItemQuery::REFILL_FROM, "needs the `location` that gets the goods");
            }
            return None;
        };
        let in_stock = params.get(&ItemQuery::IN_STOCK);
        let reorder = params.get(&ItemQuery::REORDER);
        let available_below = params.get(&ItemQuery::AVAILABLE_BELOW);
        let below_zero = params.get(&ItemQuery::BELOW_ZERO);
        Some(Self {
            location,
            in_stock,
            available_below,
            reorder,
            below_zero,
            refill_from,
            is_only_location: false,
        })
    }

    /// The few items among which all matches are, if there are such.
    pub(super) fn watch(&self) -> Option<Watch> {
        (self.below_zero == Some(true)).then_some(Watch::Doubt)
    }

    pub(super) fn matches(&self, item: &Item) -> bool {
        let judges = self.in_stock.or(self.reorder).or(self.below_zero).is_some()
            || self.available_below.is_some();
        if !judges && self.refill_from.is_none() {
            return item.shelf_at(&self.location).is_some_and(|shelf| shelf.is_in_use());
        }
        let (units, is_tracked) = (item.available_at(&self.location), !item.is_untracked);
        self.in_stock.is_none_or(|wanted| wanted == (units > 0 || !is_tracked))
            && self.available_below.is_none_or(|limit| is_tracked && units < limit)
            && self.reorder.is_none_or(|wanted| wanted == self.is_low(item))
            && self.below_zero.is_none_or(|wanted| wanted == self.is_doubted(item))
            && (self.refill_from.is_none()
                || item.used_shelves().any(|it| self.wanted(item, &it) > 0))
    }

    /// Whether the shelf lacks units for its customers or for its minimum, even after those on
    /// order have arrived.
    fn is_low(&self, item: &Item) -> bool {
        let (shelf, incoming) =
            (item.shelf_at(&self.location), item.incoming(Some(&self.location)));
        if shelf.as_ref().is_some_and(|it| it.bound() > it.on_hand().saturating_add(incoming)) {
            return true;
        }
        let minimum = shelf.map_or(0, |shelf| shelf.minimum);
        if minimum == 0 {
            return self.is_only_location && item.needs_reorder();
        }
        let ahead = item.available_at(&self.location).saturating_add(incoming);
        !item.is_untracked && !item.is_inactive && ahead < minimum.into()
    }

    /// Whether the shelf is below zero, or a count there withholds units.
    fn is_doubted(&self, item: &Item) -> bool {
        item.units_at(&self.location) < 0
            || item.withholding_counts().any(|count| **count.location == *self.location)
    }

    /// The units that another shelf should send. After that, no customer waits here, and this shelf
    /// has a unit, its safety stock and its minimum, and has left the list of the other filters.
    ///
    /// The sender keeps its own minimum, and at least one unit, unless a customer waits here.
    fn wanted(&self, item: &Item, from: &Shelf) -> u64 {
        let is_asked = |name: &String| *name == *from.location || name == ANY_LOCATION;
        let is_for_sale = !item.is_untracked && !item.is_inactive;
        if !self.refill_from.as_ref().is_some_and(is_asked) || *from.location == *self.location {
            return 0;
        }
        let here = item.shelf_at(&self.location);
        let own_level = here.as_ref().map(|shelf| shelf.safety.max(shelf.minimum).into());
        let levels = [own_level, self.available_below].into_iter().flatten();
        let level = if is_for_sale { levels.fold(1, u64::max) } else { 0 };
        let is_pooled = here.as_ref().is_some_and(|shelf| shelf.is_pooled);
        let (on_hand, bound) = here.map_or((0, 0), |shelf| (shelf.on_hand(), shelf.bound()));
        let for_customers = bound.saturating_sub(on_hand).min(item.transferable(from));
        // The pool has set the units aside already that the customers of a pooled shelf lack.
        let unseen = if is_pooled && from.is_pooled { 0 } else { for_customers };
        let on_shelf = from.on_hand().saturating_sub(from.bound()).saturating_sub(for_customers);
        let left = on_shelf.min(item.available_on(from).saturating_sub(unseen));
        let spare = (left.saturating_sub(from.minimum.max(1).into()))
            .min(on_shelf.saturating_sub(from.safety.into()))
            .min(item.transferable(from).saturating_sub(unseen));
        let lacking = level.saturating_add(bound).saturating_sub(on_hand);
        lacking.min(for_customers + spare)
    }

    /// A page of items by the units that are available here. `all` has every match.
    pub(super) fn by_available(
        &self,
        all: Vec<Arc<Item>>,
        (sort, after): (Sort, Option<&Position>),
        limit: usize,
    ) -> ListingPage {
        let directed = |key: (u64, u64)| if sort.descending { (!key.0, !key.1) } else { key };
        let key = |item: &Item| (item.available_at(&self.location), item.id);
        let after = after.and_then(|position| match position.key {
            SortKey::Number(units) => Some(directed((units, position.id))),
            SortKey::Text(_) => None,
        });
        let mut rows = all;
        rows.retain(|item| Some(directed(key(item))) > after);
        rows.sort_by_cached_key(|item| directed(key(item)));
        let last = rows.get(limit).and(rows[..limit.min(rows.len())].last()).map(|it| key(it));
        rows.truncate(limit);
        let next = last.map(|(units, id)| Position { key: SortKey::Number(units), id });
        ListingPage { rows, next }
    }

    /// Adds what each location should send, also to an item that lies only at `main`. A shelf below
    /// zero gets nothing, because a transfer would hide that an earlier one is not entered.
    pub(super) fn add_refills(&self, item: &Item, details: &mut ItemDetails) {
        if self.refill_from.is_some() {
            let is_known = item.units_at(&self.location) >= 0;
            let each = item.used_shelves().map(|shelf| {
                let mut shown = item_fields::location(item, &shelf);
                shown.refill = if is_known { self.wanted(item, &shelf) } else { 0 };
                shown
            });
            details.locations = each.collect();
        }
    }
}
