//! Reads the history for a change of stock: whether its reference is booked, and what the shelf
//! held at the time of its count.
//!
//! The proposer reads nearly all of it. `apply` reads the rows that were added since, so no
//! concurrent write refuses the change, and none is missed.

use crate::{
    Result,
    model::{
        Command, ItemId, LedgerRow, LogTimeMs, Order, StockChange, StockReason, StockSearch,
        reference_keys,
    },
    packed::{History, Summary},
    state::State,
};

/// What a command asks of the history.
pub(crate) struct Question<'a> {
    pub(crate) items: Vec<ItemId>,
    /// The reason and the reference, if they are to be unique.
    unique: Option<(StockReason, &'a str)>,
    /// The time of a count that has one.
    pub(crate) count_ms: Option<LogTimeMs>,
}

/// The movements that a search applies to the shelves.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Replay {
    /// The shelves are the present ones, so the movements after the count are undone.
    Backward,
    /// They are those at the count, which lack the earlier movements that were reported since.
    Forward,
}

impl<'a> Question<'a> {
    pub(crate) fn of(state: &State, command: &'a Command) -> Option<Self> {
        let fact = command.stock_fact()?;
        let (lines, reason, reference) = match command {
            Command::ChangeStock(one) => (vec![(one.item, one.change)], one.reason, &one.reference),
            Command::ChangeStockOfSku { sku, change: one } => {
                (vec![(state.item_with_sku(sku)?.id, one.change)], one.reason, &one.reference)
            }
            Command::BookStock(all) => {
                (all.lines.clone().into_iter().collect(), all.reason, &all.reference)
            }
            _ => return None,
        };
        let counts = lines.iter().any(|(_, change)| matches!(change, StockChange::Set(_)));
        Some(Self {
            items: lines.into_iter().map(|(item, _)| item).collect(),
            unique: reference.as_deref().filter(|_| fact.is_unique).map(|text| (reason, text)),
            count_ms: fact.happened_ms.filter(|_| counts),
        })
    }

    /// Continues a search to the end of the history.
    pub(crate) fn read(
        &self,
        state: &State,
        history: Option<&History>,
        replay: Replay,
        search: &mut StockSearch,
    ) -> Result<()> {
        let has_movements = |summary: &Summary| {
            self.count_ms.is_some_and(|ms| replay == Replay::Forward || summary.last_ms >= ms)
        };
        let keys = self.unique.map(|(_, reference)| reference_keys(reference));
        let may_match = |summary: &Summary| {
            has_movements(summary) || keys.is_some_and(|keys| summary.may_have_reference(keys))
        };
        state.walk_ledger(history, (search.ledger, &may_match), &mut |row| {
            self.add_row(state, row, replay, search);
            Ok(())
        })?;
        if let Some(count_ms) = self.count_ms {
            state.walk_orders(history, (search.orders, &has_movements), &mut |order| {
                let own_ms = order.source.happened_ms.filter(|_| !order.leaves_at_booking);
                let sign = replay.sign(own_ms.unwrap_or(order.placed_ms) >= count_ms);
                leaving_at_sale(order).for_each(|(item, units)| {
                    search.add(state, (item, order.index), -sign * i128::from(units))
                });
                Ok(())
            })?;
        }
        (search.orders, search.ledger) = (state.order_count(), state.catalog.ledger().next());
        Ok(())
    }

    fn add_row(&self, state: &State, row: &LedgerRow, replay: Replay, search: &mut StockSearch) {
        let Some(past) = search.items.get_mut(&row.item) else { return };
        let Some(item) = state.item(row.item).filter(|item| item.created_index <= row.index) else {
            return;
        };
        if self.unique.is_some()
            && self.unique == row.reference.as_deref().map(|text| (row.reason, text))
        {
            past.delivered_ms = (!row.is_count()).then(|| row.source.time(row.at_ms));
            past.booked = Some(match (row.counted, past.booked) {
                (Some(units), _) => StockChange::Set(units),
                (None, Some(StockChange::Delta(sum))) => {
                    StockChange::Delta(sum.saturating_add(row.delta))
                }
                (None, _) => StockChange::Delta(row.delta),
            });
        }
        let Some(count_ms) = self.count_ms else { return };
        let at_ms = row.source.time(row.at_ms);
        if row.is_count() && at_ms > count_ms {
            past.shelf = None;
        }
        // The first stock is no arrival: an item may be created because a count has found it.
        let is_later = at_ms >= count_ms && !row.is_count() && row.index > item.created_index;
        // Cancellations below the level `FACTS` do not say where their units were.
        let stays = row.reason == StockReason::Cancelled && state.stock_policy().commits;
        let units = row.shelf.unwrap_or(if stays { 0 } else { row.delta });
        search.add(state, (row.item, row.index), replay.sign(is_later) * i128::from(units));
    }
}

impl Replay {
    fn sign(self, is_after_count: bool) -> i128 {
        match (self, is_after_count) {
            (Self::Backward, true) => -1,
            (Self::Forward, false) => 1,
            _ => 0,
        }
    }
}

impl StockSearch {
    /// Adds to the shelf of an item, unless the record with this index is of a deleted namesake.
    pub(crate) fn add(&mut self, state: &State, (item, index): (ItemId, u64), units: i128) {
        if let Some(shelf) = self.items.get_mut(&item).and_then(|past| past.shelf.as_mut())
            && state.item(item).is_some_and(|item| item.created_index <= index)
        {
            *shelf += units;
        }
    }
}

/// The units of each line that have left the shelf with the sale.
fn leaving_at_sale(order: &Order) -> impl Iterator<Item = (ItemId, u64)> {
    let waiting = order.backordered.iter().flatten().copied().chain(std::iter::repeat(0));
    let lines = order.lines.iter().zip(waiting);
    lines
        .filter(|(line, _)| !(line.is_untracked || order.commits && line.needs_shipment()))
        .map(|(line, waiting)| (line.item, line.quantity.saturating_sub(waiting)))
}

/// The proposer's search, with the rows that were added since.
pub(super) fn finish(state: &State, command: &Command) -> Result<Option<StockSearch>> {
    let begun = command.stock_fact().and_then(|fact| fact.search.as_deref());
    let Some((question, mut search)) = Question::of(state, command).zip(begun.cloned()) else {
        return Ok(None);
    };
    question.read(state, state.history().as_deref(), Replay::Forward, &mut search)?;
    Ok(Some(search))
}
