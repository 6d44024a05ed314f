//! The filters of `GET /v1/items` for one location.
//!
//! Alone, `location` lists what lies there. With a filter for available units, that filter judges
//! the location's shelf, and also finds the items of which it has none.

use pygmy_client::api::ItemDetails;
use pygmy_storage::model::{Item, Shelf};

use crate::{extract::Params, item_fields, listing::ItemQuery};

/// The value of `refill_from` for all other locations.
pub(super) const ANY_LOCATION: &str = "*";

#[derive(Clone)]
pub(super) struct ShelfFilter {
    location: String,
    in_stock: Option<bool>,
    available_below: Option<u64>,
    reorder: Option<bool>,
    refill_from: Option<String>,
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
        Some(Self { location, in_stock, available_below, reorder, refill_from })
    }

    pub(super) fn matches(&self, item: &Item) -> bool {
        let judges = self.in_stock.or(self.reorder).is_some() || self.available_below.is_some();
        if !judges && self.refill_from.is_none() {
            return item.shelf_at(&self.location).is_some_and(|shelf| shelf.is_in_use());
        }
        let (units, is_tracked) = (item.available_at(&self.location), !item.is_untracked);
        let ahead = units.saturating_add(item.incoming(Some(&self.location)));
        let is_low = is_tracked && !item.is_inactive && item.reorder_point >= Some(ahead);
        self.in_stock.is_none_or(|wanted| wanted == (units > 0 || !is_tracked))
            && self.available_below.is_none_or(|limit| is_tracked && units < limit)
            && self.reorder.is_none_or(|wanted| wanted == is_low)
            && (self.refill_from.is_none()
                || item.used_shelves().any(|it| self.wanted(item, &it) > 0))
    }

    /// The units that another shelf should send. After that, no customer waits here, and this shelf
    /// has a unit, has its safety stock, and has left the list of the other filters.
    fn wanted(&self, item: &Item, from: &Shelf) -> u64 {
        let is_asked = |name: &String| *name == *from.location || name == ANY_LOCATION;
        let is_for_sale = !item.is_untracked && !item.is_inactive;
        if !self.refill_from.as_ref().is_some_and(is_asked) || *from.location == *self.location {
            return 0;
        }
        let here = item.shelf_at(&self.location);
        let point = item.reorder_point.filter(|_| self.reorder == Some(true));
        let levels = [
            here.as_ref().map(|shelf| shelf.safety.into()),
            point.map(|units| units.saturating_add(1)),
            self.available_below,
        ];
        let level = if is_for_sale { levels.into_iter().flatten().fold(1, u64::max) } else { 0 };
        let (on_hand, bound) = here.map_or((0, 0), |shelf| (shelf.on_hand(), shelf.bound()));
        level.saturating_add(bound).saturating_sub(on_hand).min(item.transferable(from))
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
