//! What the lines of a hold may have beyond the books: back-orders, and goods in hand.
//!
//! A shop decides for each of its products whether it accepts a back-order, and can change that at
//! any time. If the item had to follow, a pre-order in one shop would let all others sell beyond
//! the stock.

use std::{borrow::Cow, collections::BTreeMap};

use crate::{
    apply::stock::update_copy,
    model::{Event, Item, ItemId, OrderLine},
    state::State,
};

/// By item. The other items follow their own limits.
#[derive(Default)]
pub(crate) struct Backorders {
    accepted: BTreeMap<ItemId, bool>,
    /// The units that the lines may have, whatever the books say, because they are in hand.
    in_hand: BTreeMap<ItemId, u64>,
}

impl Backorders {
    /// The lines of one item accept a back-order only if all of them do.
    pub(crate) fn add(&mut self, item: ItemId, is_accepted: bool) {
        *self.accepted.entry(item).or_insert(true) &= is_accepted;
    }

    pub(crate) fn allow_in_hand(&mut self, item: ItemId, units: u64) {
        self.in_hand.insert(item, units);
    }

    pub(crate) fn in_hand(&self, item: ItemId) -> u64 {
        self.in_hand.get(&item).copied().unwrap_or(0)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.accepted.is_empty()
    }

    pub(crate) fn refuses(&self, item: ItemId) -> bool {
        self.accepted.get(&item) == Some(&false)
    }

    /// An item with the limit that these lines have. An accepting line keeps a limit that is set.
    #[inline]
    pub(crate) fn limited<'a>(&self, item: &'a Item) -> Cow<'a, Item> {
        let backorder_limit = match (self.accepted.get(&item.id), item.backorder_limit) {
            (Some(true), None | Some(0)) => Some(u64::MAX),
            (Some(false), Some(1..)) => Some(0),
            _ => return Cow::Borrowed(item),
        };
        Cow::Owned(Item { backorder_limit, ..item.clone() })
    }

    /// Lets the items have the back-orders that these planned lines are about to reserve.
    #[inline]
    pub(crate) fn admit(&self, state: &mut State, lines: &[OrderLine]) {
        for line in lines.iter().filter(|line| self.accepted.get(&line.item) == Some(&true)) {
            if state.item(line.item).is_some_and(|item| item.backorder_limit.is_none()) {
                update_copy(state, line.item, Event::Reserved, |books| {
                    books.item.backorder_limit = Some(0);
                });
            }
        }
    }
}
