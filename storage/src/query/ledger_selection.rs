//! Which records a listing of the ledger has. With a location it lists the movements of that shelf.

use std::{cell::OnceCell, sync::PoisonError};

use super::View;
use crate::{
    Result,
    model::{ItemId, LedgerRow, LogIndex, MAIN, Order, RareRow, SourceFilter},
    packed::{ShelfPeriods, Summary},
};

pub(super) struct Selection<'a> {
    view: &'a View,
    location: Option<&'a str>,
    /// Without `main`, which a record need not name.
    pub(super) source: SourceFilter,
    has_sales: bool,
    /// Read for the first record of a deleted item.
    periods: OnceCell<Result<ShelfPeriods>>,
}

impl<'a> Selection<'a> {
    pub(super) fn of(view: &'a View, filter: &'a SourceFilter) -> Self {
        let mut source = filter.clone();
        source.location.take_if(|name| *name == *MAIN);
        let location = filter.location.as_deref();
        Self { view, location, source, has_sales: true, periods: OnceCell::new() }
    }

    /// Leaves out the rows of sold units, which channel orders, edits and shelves have.
    pub(super) fn without_sales(self) -> Self {
        Self { has_sales: false, ..self }
    }

    /// Whether an order's record can be one of its rows. A branch has its sales in the ledger.
    pub(super) fn has_orders(&self) -> bool {
        self.location.is_none_or(|name| name == &**MAIN)
    }

    /// Whether a chunk of the ledger may have a selected row of an item.
    pub(super) fn may_have(&self, item: ItemId, summary: &Summary) -> bool {
        let needs_rare_row = !self.has_sales && self.location != Some(&**MAIN);
        summary.may_have_shelf(item, self.location.unwrap_or(&MAIN))
            && (!needs_rare_row || summary.may_have_kind(RareRow::NoSale(item)))
    }

    /// Whether the item's ordinary rows stand for the entry with this index.
    fn is_ordinary(&self, item: ItemId, index: LogIndex) -> bool {
        let has_shelves = || match self.view.state.item_since(item, index) {
            Some(item) => item.had_shelves_at(index),
            None => {
                let periods = self.periods.get_or_init(|| self.view.shelf_periods());
                periods.as_ref().is_ok_and(|periods| periods.contains(item, index))
            }
        };
        self.location.is_none_or(|name| name == &**MAIN && !has_shelves())
    }

    /// Returns the selected page, unless a read for the selection has failed.
    pub(super) fn finish<T>(self, page: T) -> Result<T> {
        self.periods.into_inner().transpose().map(|_| page)
    }

    pub(super) fn has_sale(&self, item: ItemId, order: &Order) -> bool {
        self.source.matches(&order.source) && self.is_ordinary(item, order.index)
    }

    /// The units with which it has a row.
    pub(super) fn delta(&self, row: &LedgerRow) -> Option<i64> {
        if !self.has_sales && row.reason.is_of_sale() {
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

impl View {
    /// The first call reads the whole ledger, and later ones only its new rows.
    fn shelf_periods(&self) -> Result<ShelfPeriods> {
        let mut periods = self.history.shelf_periods.lock().unwrap_or_else(PoisonError::into_inner);
        if periods.rows() < self.state.catalog.ledger().next() {
            self.state.walk_ledger(
                Some(&self.history),
                (periods.rows()..u64::MAX, &|_| true),
                &mut |row| periods.add(row, |id| Ok(self.order(id)?.map(|order| order.index))),
            )?;
        }
        Ok(periods.clone())
    }
}
