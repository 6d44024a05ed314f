//! The movements of the shelves since a time, and from them the stock at that time.
//!
//! Like a late count, it goes back from the present, so it reads no row from before that time.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::{View, rows::Rows};
use crate::{
    Result,
    apply::catalog::stock_search::Departure,
    model::{Amendment, ItemId, LogTimeMs, MAIN, Sale, Shipment},
    packed::{CHUNK_ROWS, chunks_before},
};

/// Units have arrived on a shelf, or have left it.
pub(super) struct ShelfMove<'a> {
    pub(super) item: ItemId,
    /// Whether that item was deleted since. Another one may have its number now.
    pub(super) is_deleted: bool,
    pub(super) location: &'a Arc<str>,
    pub(super) at_ms: LogTimeMs,
    pub(super) units: i128,
    pub(super) is_count: bool,
}

/// The units on each shelf, by item, by whether that was deleted since, and by location.
pub type ShelfUnits = BTreeMap<(ItemId, bool, Arc<str>), i128>;

impl View {
    /// The shelves that were not empty at a time, as far as the reports until now tell.
    pub fn stock_at(&self, ms: LogTimeMs, location: Option<&str>) -> Result<ShelfUnits> {
        let is_wanted = |name: &str| location.is_none_or(|wanted| wanted == name);
        let mut all = ShelfUnits::new();
        for item in self.state.catalog.items().values() {
            let shelves = item.used_shelves().filter(|shelf| is_wanted(&shelf.location));
            all.extend(shelves.map(|shelf| ((item.id, false, shelf.location), shelf.units)));
        }
        self.moves_since(ms, location, &mut |one| {
            let shelf = (one.item, one.is_deleted, Arc::clone(one.location));
            *all.entry(shelf).or_default() -= one.units;
        })?;
        all.retain(|_, units| *units != 0);
        Ok(all)
    }

    /// Visits what has happened at a time or later, at all locations or at one, in any sequence.
    pub(super) fn moves_since(
        &self,
        since_ms: LogTimeMs,
        location: Option<&str>,
        visit: &mut dyn FnMut(ShelfMove<'_>),
    ) -> Result<()> {
        let is_wanted = |name: &str| location.is_none_or(|wanted| wanted == name);
        let (state, history, index) = (&self.state, Some(&*self.history), self.history.index());
        // A deleted item no longer tells since when it had shelves, but its rows do.
        let mut with_rows = BTreeSet::new();
        let rows = chunks_before(&index.ledger(), since_ms) * CHUNK_ROWS..u64::MAX;
        state.walk_ledger(history, (rows, &|_| true), &mut |row| {
            let (item, at_ms) = (row.item, row.source.time(row.at_ms));
            let is_deleted = state.item_since(item, row.index).is_none();
            if is_deleted && row.reason.is_of_sale() && row.delta == 0 {
                with_rows.insert((item, row.index));
            }
            let units = row.moved_units(state.stock_policy().commits).into();
            if at_ms >= since_ms && units != 0 && is_wanted(row.source.shelf()) {
                let (location, is_count) = (row.source.shelf(), row.is_count());
                visit(ShelfMove { item, is_deleted, location, at_ms, units, is_count });
            }
            Ok(())
        })?;
        if !is_wanted(&MAIN) {
            return Ok(());
        }
        let mut depart = |Departure { item, sold_index, index, at_ms, units }| {
            let current = state.item_since(item, sold_index);
            let has_row =
                current.map_or(with_rows.contains(&(item, index)), |it| it.had_shelves_at(index));
            if !has_row && at_ms >= since_ms && units > 0 {
                let (is_deleted, units) = (current.is_none(), -i128::from(units));
                visit(ShelfMove {
                    item,
                    is_deleted,
                    location: &MAIN,
                    at_ms,
                    units,
                    is_count: false,
                });
            }
        };
        let rows = chunks_before(&index.orders(), since_ms) * CHUNK_ROWS..u64::MAX;
        state.walk_orders(history, (rows, &|_| true), &mut |order| {
            Departure::at_sale(order).for_each(&mut depart);
            Ok(())
        })?;
        self.shipments_since(since_ms, &mut depart)
    }

    /// Visits the shipments without a time of their own. Most have no row in the ledger, because
    /// each checkout would pay for it.
    pub(super) fn shipments_since(
        &self,
        since_ms: LogTimeMs,
        visit: &mut dyn FnMut(Departure),
    ) -> Result<()> {
        let mut each = |row: &Arc<Amendment>| -> Result<()> {
            let is_remainder = |one: &Shipment| {
                let mut all = row.shipments.iter();
                all.any(|other| other.taken_back.is_some_and(|(at, _)| at == one.index))
            };
            let later = row.shipments.iter().filter(|one| {
                one.at_ms >= since_ms && one.source.happened_ms.is_none() && !is_remainder(one)
            });
            for &Shipment { index, at_ms, ref lines, .. } in later {
                let Some(order) = self.order(row.order)? else { continue };
                let sale = Sale::with(&order, row);
                let order = sale.order.as_ref().unwrap_or(&order);
                for &(at, units) in lines {
                    let line = order.lines.get(at as usize).filter(|line| !line.is_untracked);
                    if let Some(item) = line.map(|line| line.item) {
                        let sold_index = sale.index_of(at as usize);
                        visit(Departure { item, sold_index, index, at_ms, units });
                    }
                }
            }
            Ok(())
        };
        // A page has no times, but it is older than the last sale before that time.
        let mut sales = Rows::new(self, self.state.orders.sales(), Self::order_chunk, 0);
        sales.skip_until(&self.history.index().orders(), since_ms)?;
        sales.next = sales.next.saturating_sub(1);
        let index = sales.peek()?.map_or(0, |order| order.index);
        for (page, _) in
            self.history.cold_summaries().into_iter().filter(|(_, summary)| summary.index >= index)
        {
            self.valid_rows(self.history.cold_page(page)?).iter().try_for_each(&mut each)?;
        }
        self.state.orders.amendments().range(..).try_for_each(each)
    }
}
