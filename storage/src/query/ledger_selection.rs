//! Which records a listing of the ledger has. With a location it lists the movements of that shelf.

use crate::{
    model::{ItemId, LedgerRow, LogIndex, MAIN, Order, SourceFilter, StockReason},
    state::State,
};

pub(super) struct Selection<'a> {
    state: &'a State,
    location: Option<&'a str>,
    /// Without `main`, which a record need not name.
    pub(super) source: SourceFilter,
    has_sales: bool,
}

impl<'a> Selection<'a> {
    pub(super) fn of(state: &'a State, filter: &'a SourceFilter) -> Self {
        let mut source = filter.clone();
        source.location.take_if(|name| *name == *MAIN);
        Self { state, location: filter.location.as_deref(), source, has_sales: true }
    }

    /// Leaves out the rows of sold units, which channel orders, edits and shelves have.
    pub(super) fn without_sales(self) -> Self {
        Self { has_sales: false, ..self }
    }

    /// Whether the item's ordinary rows stand for the entry with this index.
    fn is_ordinary(&self, item: ItemId, index: LogIndex) -> bool {
        let has_shelves = || self.state.item(item).is_some_and(|it| it.had_shelves_at(index));
        self.location.is_none_or(|name| name == &**MAIN && !has_shelves())
    }

    pub(super) fn has_sale(&self, item: ItemId, order: &Order) -> bool {
        self.source.matches(&order.source) && self.is_ordinary(item, order.index)
    }

    /// The units with which it has a row.
    pub(super) fn delta(&self, row: &LedgerRow) -> Option<i64> {
        if !self.has_sales && matches!(row.reason, StockReason::Sold | StockReason::Shipped) {
            return None;
        }
        let (delta, is_here) = match self.is_ordinary(row.item, row.index) {
            true => (row.delta, true),
            false => (row.moved(), self.location == Some(&**row.source.shelf())),
        };
        let is_listed = delta != 0 || row.counted.is_some();
        (is_here && is_listed && self.source.matches(&row.source)).then_some(delta)
    }
}
