//! Reads orders with their amendments and cancellations, from memory or from the history.

use std::{ops::RangeInclusive, sync::Arc};

use super::View;
use crate::{
    Result,
    model::{Amendment, Cancellation, FullOrder, ItemId, Order, OrderId, item_key},
    packed::{
        Chunk, SharedChunk,
        cold_amendments::{ColdPage, PageSummaries, PageSummary, cold_page_of, orders_of},
    },
};

impl View {
    /// An order. Reads the engine if it left memory.
    pub fn order(&self, id: OrderId) -> Result<Option<Arc<Order>>> {
        self.state.find_order(id).load(&self.history)
    }

    /// The cancellation of an order, if there is one. Reads the engine if it left memory.
    pub fn cancellation(&self, order: OrderId) -> Result<Option<Arc<Cancellation>>> {
        let orders = &self.state.orders;
        let found = orders.read_cancellations([order], Some(&self.history))?.pop().flatten();
        Ok(found.map(|row| orders.without_erased_reason(row)))
    }

    /// The cancellation of each order, if there is one. Reads each packed chunk once: cancellations
    /// of neighbouring orders are often in the same chunk.
    pub fn cancellations_of(
        &self,
        orders: &[Arc<Order>],
    ) -> Result<Vec<Option<Arc<Cancellation>>>> {
        let (ids, all) = (orders.iter().map(|order| order.id), &self.state.orders);
        let found = all.read_cancellations(ids, Some(&self.history))?;
        Ok(found.into_iter().map(|row| Some(all.without_erased_reason(row?))).collect())
    }

    /// An order with its later changes. May wait for the disk.
    pub fn full_order(&self, id: OrderId) -> Result<Option<FullOrder>> {
        let Some(order) = self.order(id)? else { return Ok(None) };
        let amendment = AmendmentReader::new(self).get(id)?;
        Ok(Some(FullOrder::new(order, amendment, self.cancellation(id)?)))
    }

    /// Whether [`full_order`](Self::full_order) needs no disk.
    pub fn is_in_memory(&self, id: OrderId) -> bool {
        let state = &self.state;
        state.orders.is_recent(id)
            && state
                .orders
                .cancelled()
                .get(&id)
                .is_none_or(|row| *row >= state.orders.cancellations().base())
    }

    /// The orders of a chunk of the packed history, for a scan.
    pub(crate) fn order_chunk(&self, number: u64) -> Result<SharedChunk<Order>> {
        Ok(self.state.orders.without_erased(self.history.order_chunk(number)?))
    }

    /// The cancellations of a chunk of the packed history.
    pub(crate) fn cancelled_chunk(&self, number: u64) -> Result<SharedChunk<Cancellation>> {
        let Chunk { first, rows } = self.history.cancellation_chunk(number)?;
        let rows =
            rows.into_iter().map(|row| self.state.orders.without_erased_reason(row)).collect();
        Ok(Arc::new(Chunk { first, rows }))
    }

    /// The amendments of a stored page that are valid in this view, and not in its memory.
    pub(crate) fn valid_rows(&self, stored: ColdPage) -> ColdPage {
        let (state, index) = (&self.state, self.index());
        let cooled =
            stored.into_iter().filter(|row| state.orders.amendments().get(row.order).is_none());
        let valid = cooled.filter_map(|row| match row.index <= index {
            true => Some(row),
            false => state
                .orders
                .before_later_changes(row.order)
                .filter(|earlier| earlier.index <= index),
        });
        valid.collect()
    }

    /// Whether all amendments of a page with this summary are [valid](Self::valid_rows).
    pub(crate) fn is_valid_page(&self, page: u64, summary: &PageSummary) -> bool {
        summary.index <= self.index()
            && self.state.orders.amendments().range(orders_of(page)).next().is_none()
    }
}

/// Reads the amendments of a view. Keeps the last ones, because callers read neighbouring orders.
pub(crate) struct AmendmentReader<'a> {
    view: &'a View,
    last: Option<(RangeInclusive<OrderId>, ColdPage)>,
}

impl<'a> AmendmentReader<'a> {
    pub(crate) fn new(view: &'a View) -> Self {
        Self { view, last: None }
    }

    /// The amendment of an order. May wait for the disk.
    pub(crate) fn get(&mut self, order: OrderId) -> Result<Option<Arc<Amendment>>> {
        let state = &self.view.state;
        if state.has_in_memory(order) {
            return Ok(state.orders.amendments().get(order).cloned());
        }
        let rows = match &mut self.last {
            Some((orders, rows)) if orders.contains(&order) => rows,
            last => {
                let (orders, rows) = self.view.history.cold_neighbours(order)?;
                &last.insert((orders, self.view.valid_rows(rows))).1
            }
        };
        Ok(rows.binary_search_by_key(&order, |row| row.order).ok().map(|at| rows[at].clone()))
    }
}

/// Tells whether an amendment of the orders from `first` to `last` may have a key. `false` is
/// certain.
pub(super) struct AmendedKeys<'a> {
    view: &'a View,
    summaries: PageSummaries,
}

impl<'a> AmendedKeys<'a> {
    pub(super) fn of(view: &'a View) -> Self {
        Self { view, summaries: view.history.cold_summaries() }
    }

    pub(super) fn may_have_text(&self, key: u64, first: OrderId, last: OrderId) -> bool {
        self.view.state.orders.amendments().has_text(key, first, last)
            || self.any_page(first, last, |page| page.texts.may_contain(key))
    }

    pub(super) fn may_have_item(&self, item: ItemId, first: OrderId, last: OrderId) -> bool {
        self.view.state.orders.amendments().has_item(item_key(item), first, last)
            || self.any_page(first, last, |page| page.may_have_item(item))
    }

    fn any_page(&self, first: OrderId, last: OrderId, has: impl Fn(&PageSummary) -> bool) -> bool {
        let mut pages = self.summaries.range(cold_page_of(first)..=cold_page_of(last));
        pages.any(|(_, page)| page.index > self.view.index() || has(page))
    }
}
