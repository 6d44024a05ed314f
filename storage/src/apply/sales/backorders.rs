//! The lines of a hold that say themselves whether they accept a back-order.
//!
//! A shop decides that for each of its products, and can change it at any time. If the item had to
//! follow, a pre-order in one shop would let all others sell beyond the stock.

use std::{borrow::Cow, collections::BTreeMap};

use crate::{
    apply::stock::update_copy,
    model::{Event, Item, ItemId, OrderLine},
    state::State,
};

/// By item. The other items follow their own limits.
#[derive(Default)]
pub(crate) struct Backorders(BTreeMap<ItemId, bool>);

impl Backorders {
    /// The lines of one item accept a back-order only if all of them do.
    pub(crate) fn add(&mut self, item: ItemId, is_accepted: bool) {
        *self.0.entry(item).or_insert(true) &= is_accepted;
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn refuses(&self, item: ItemId) -> bool {
        self.0.get(&item) == Some(&false)
    }

    /// An item with the limit that these lines have. An accepting line keeps a limit that is set.
    #[inline]
    pub(crate) fn limited<'a>(&self, item: &'a Item) -> Cow<'a, Item> {
        let backorder_limit = match (self.0.get(&item.id), item.backorder_limit) {
            (Some(true), None | Some(0)) => Some(u64::MAX),
            (Some(false), Some(1..)) => Some(0),
            _ => return Cow::Borrowed(item),
        };
        Cow::Owned(Item { backorder_limit, ..item.clone() })
    }

    /// Lets the items have the back-orders that these planned lines are about to reserve.
    #[inline]
    pub(crate) fn admit(&self, state: &mut State, lines: &[OrderLine]) {
        for line in lines.iter().filter(|line| self.0.get(&line.item) == Some(&true)) {
            if state.item(line.item).is_some_and(|item| item.backorder_limit.is_none()) {
                update_copy(state, line.item, Event::Reserved, |books| {
                    books.item.backorder_limit = Some(0);
                });
            }
        }
    }
}
