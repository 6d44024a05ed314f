//! The sums of one item under one title, before the catalog says which row they belong to.

use super::groups::SalesSums;
use crate::model::{ItemId, LogIndex, OrderId};

/// Its fields are sorted like the rows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Key {
    pub(super) item: ItemId,
    pub(super) cell: u32,
    pub(super) title_hash: u32,
    pub(super) subject: Subject,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Subject {
    /// Shipping, and refunds that name no units.
    NoItem,
    Item,
    /// One that had the number before the present item, with the same title.
    FormerItem,
}

#[derive(Clone, Copy)]
pub(super) struct Tally {
    pub(super) sums: SalesSums,
    /// The log indexes of the oldest and the newest sale.
    pub(super) oldest: LogIndex,
    pub(super) newest: LogIndex,
    /// An order with a line.
    pub(super) order: OrderId,
}

impl Tally {
    pub(super) fn new(order: OrderId) -> Self {
        Self { sums: SalesSums::default(), oldest: LogIndex::MAX, newest: 0, order }
    }

    pub(super) fn join(&mut self, other: &Self) {
        self.sums.join(&other.sums);
        (self.oldest, self.newest) = (self.oldest.min(other.oldest), self.newest.max(other.newest));
    }
}
