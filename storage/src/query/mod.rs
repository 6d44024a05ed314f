//! Layer 6: reads from a [`View`]: a state together with its history.

mod aftermath;
mod channel_orders;
mod erasure_parts;
mod erasure_plan;
pub mod journal;
mod ledger;
mod ledger_selection;
mod losses;
mod open_orders;
mod order_listing;
mod orderable;
mod orders;
mod papers;
mod parcels;
mod past_orders;
mod preview;
mod promises;
mod references;
mod reservations;
mod rows;
mod sales;
pub mod search;
mod shelf_moves;
mod stock;
mod stocktake;
mod undated_rows;

use std::sync::Arc;

pub(crate) use self::orders::*;
pub use self::{
    aftermath::Aftermath,
    ledger::{LedgerCursor, LedgerPage, Movement, MovementReason},
    losses::{Loss, Losses, undo_reference},
    open_orders::{OpenOrders, Work},
    order_listing::{OrderFilter, OrderListing, OrderPage},
    orderable::{Orderable, StockCursor, StockPage, add_texts},
    parcels::{Parcels, ReportedMoves},
    past_orders::Searches,
    reservations::ReservationFilter,
    sales::{Day, GoneItem, SalesGroup, SalesQuery, SalesReport, SalesSums, Share},
    shelf_moves::ShelfUnits,
    stocktake::{Counted, Stocktake},
};
pub use crate::state::OrderLocation;
use crate::{
    Result,
    apply::catalog::names,
    disk::Key,
    model::{
        ChangePage, ChangeRow, Changes, Item, ItemId, LogIndex, NewCodes, Pool, Prices, Rejection,
        Reservation, ReservationId, StockroomRefusal,
    },
    packed::{CHUNK_ROWS, History, Pin},
    state::{State, Watch},
};

/// A state at one log index with its history. The state machine publishes views.
#[derive(Debug, Clone)]
pub struct View {
    /// The working state.
    pub state: State,
    /// The history that left memory.
    pub history: Arc<History>,
}

/// A page of a listing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Page<T> {
    /// The rows.
    pub rows: Vec<Arc<T>>,
    /// The next page continues after this number; `None` on the last one.
    pub next_after: Option<u64>,
}

impl View {
    /// The log index of this view; 0 before the first entry.
    pub fn index(&self) -> LogIndex {
        self.state.applied().unwrap_or(0)
    }

    /// An item.
    pub fn item(&self, id: ItemId) -> Option<&Arc<Item>> {
        self.state.item(id)
    }

    /// The item with a SKU.
    pub fn item_with_sku(&self, sku: &str) -> Option<&Arc<Item>> {
        self.state.item_with_sku(sku)
    }

    /// The codes that an item would have with further ones, and the reasons against those that it
    /// cannot have.
    pub fn preview_codes(&self, item: &Item, new: &NewCodes) -> (Item, Vec<StockroomRefusal>) {
        let mut item = item.clone();
        let refusals = names::change_codes(&self.state, &mut item, new, false);
        (item, refusals)
    }

    /// The refusal that a write would get which gives a SKU to the item with a number.
    pub fn preview_sku(&self, item: ItemId, sku: &str, takes: bool) -> Option<Rejection> {
        names::check_sku(&self.state, item, sku, takes).err()
    }

    /// Items with numbers above `after`, sorted by number: those of one topic, or all.
    pub fn items(&self, topic: Option<&str>, after: Option<ItemId>, limit: usize) -> Page<Item> {
        let from = match after {
            Some(ItemId::MAX) => return Page { rows: Vec::new(), next_after: None },
            Some(after) => after + 1,
            None => 0,
        };
        let rows: Vec<Arc<Item>> = match topic {
            None => {
                let range = self.state.catalog.items().range(from..);
                range.take(limit + 1).map(|(_, item)| item.clone()).collect()
            }
            Some(topic) => match self.state.catalog.topics().get(topic) {
                Some(ids) => ids
                    .range(from..)
                    .filter_map(|id| self.item(*id).cloned())
                    .take(limit + 1)
                    .collect(),
                None => Vec::new(),
            },
        };
        page(rows, limit, |item| item.id)
    }

    /// The number of items with a shelf below zero.
    pub fn items_below_zero(&self) -> usize {
        let doubted = self.state.catalog.watched().items(Watch::Doubt).iter();
        doubted.filter_map(|id| self.item(*id)).filter(|item| item.below_zero() > 0).count()
    }

    /// The topics, sorted, with the number of their items.
    pub fn topics(&self) -> impl Iterator<Item = (&str, usize)> {
        self.state.catalog.topics().iter().map(|(topic, ids)| (&**topic, ids.len()))
    }

    /// A reservation, unless it was pruned after its end.
    pub fn reservation(&self, id: ReservationId) -> Option<&Arc<Reservation>> {
        self.state.holds.all().get(&id)
    }

    /// The retained prices of an item.
    pub fn prices(&self, id: ItemId) -> Option<Prices> {
        let item = self.item(id)?;
        let history = self.state.catalog.prices().get(&id);
        Some(Prices::of(item, history.map(|history| &**history), self.state.log_time_ms()))
    }

    /// The changes after an index, about `limit` of them: those of one log index stay together.
    /// Reads the engine for rows that left memory.
    pub fn changes(&self, after: LogIndex, limit: usize) -> Result<Changes> {
        let log = &self.state.changes;
        if after < log.complete_after() {
            return Ok(Changes::Gone { oldest: log.complete_after() });
        }
        let mut page = ChangePageBuilder { after, limit, changes: Vec::new() };
        for chunk in log.chunk_after(after)..log.rows().base() / CHUNK_ROWS {
            let Some(packed) = self.history.change_rows(chunk)? else {
                // The view is old, and its changes were pruned.
                let oldest = log.last_index_of(chunk).unwrap_or_else(|| self.index());
                return Ok(Changes::Gone { oldest });
            };
            if !ChangeRow::completed(&packed.rows).all(|change| page.take(change)) {
                return Ok(page.partial());
            }
        }
        let from = log.rows().partition_point(|change| change.index <= after);
        match ChangeRow::completed(log.rows().from(from)).all(|change| page.take(change)) {
            true => {
                let next_after = self.index().max(after);
                Ok(Changes::Page(ChangePage { changes: page.changes, next_after }))
            }
            false => Ok(page.partial()),
        }
    }

    /// At most `limit` changes after an index, without the first `skip` of them. Unlike a page of
    /// [`View::changes`], this may end within the changes of the index after `next_after`.
    pub fn change_slice(&self, after: LogIndex, skip: u64, limit: usize) -> Result<Changes> {
        let log = &self.state.changes;
        if after < log.complete_after() {
            return Ok(Changes::Gone { oldest: log.complete_after() });
        }
        // The view is old, and its changes were pruned.
        let gone = |chunk| {
            Ok(Changes::Gone { oldest: log.last_index_of(chunk).unwrap_or_else(|| self.index()) })
        };
        let is_earlier = |change: &ChangeRow| change.index <= after;
        let first = if self.state.changes_are_in_memory(after) {
            log.rows().partition_point(is_earlier)
        } else {
            let chunk = log.chunk_after(after);
            let Some(packed) = self.history.change_rows(chunk)? else { return gone(chunk) };
            packed.first + packed.rows.partition_point(is_earlier) as u64
        };
        // One more change tells up to which index the slice is complete.
        let (first, count) = (first.saturating_add(skip), limit.saturating_add(1));
        let mut changes: Vec<ChangeRow> = Vec::new();
        for chunk in first / CHUNK_ROWS..log.rows().base() / CHUNK_ROWS {
            if changes.len() == count {
                break;
            }
            let Some(packed) = self.history.change_rows(chunk)? else { return gone(chunk) };
            let rows = (packed.first..)
                .zip(ChangeRow::completed(&packed.rows))
                .filter(|(row, _)| *row >= first);
            changes.extend(rows.map(|(_, change)| change).take(count - changes.len()));
        }
        let start = log.rows().base().max(first - first % CHUNK_ROWS);
        let rows = ChangeRow::completed(log.rows().from(start))
            .zip(start..)
            .skip_while(|(_, row)| *row < first);
        changes.extend(rows.map(|(change, _)| change).take(count - changes.len()));
        let next_after = changes.get(limit).map_or(self.index().max(after), |next| next.index - 1);
        changes.truncate(limit);
        Ok(Changes::Page(ChangePage { changes, next_after }))
    }

    /// Prevents changes of this view's history until the pin is dropped.
    ///
    /// Errors: [`Error::Gone`](crate::Error::Gone) if some of it was deleted. The newest view
    /// always has all retained history.
    pub fn pin(&self) -> Result<Pin> {
        let keys = Pool::ALL.into_iter().filter_map(|pool| self.state.keys.evicted(pool).next());
        let first = keys.map(Key::Keys).chain([Key::Changes(self.state.changes.first_chunk())]);
        History::required(self.history.pin(self.index(), first))
    }
}

/// Builds a page of changes.
struct ChangePageBuilder {
    after: LogIndex,
    limit: usize,
    changes: Vec<ChangeRow>,
}

impl ChangePageBuilder {
    /// Adds a change; `false` if it belongs to the next page.
    fn take(&mut self, change: ChangeRow) -> bool {
        if change.index <= self.after {
            return true;
        }
        let new_index = self.changes.last().is_none_or(|last| last.index != change.index);
        if self.changes.len() >= self.limit && new_index {
            return false;
        }
        self.changes.push(change);
        true
    }

    /// The page, followed by another one.
    fn partial(self) -> Changes {
        let next_after = self.changes.last().map_or(self.after, |last| last.index);
        Changes::Page(ChangePage { changes: self.changes, next_after })
    }
}

/// Removes the extra row, which exists only to show that there is a next page.
fn page<T>(mut rows: Vec<Arc<T>>, limit: usize, number: impl Fn(&T) -> u64) -> Page<T> {
    let more = rows.len() > limit;
    rows.truncate(limit);
    let next_after = rows.last().filter(|_| more).map(|row| number(row));
    Page { rows, next_after }
}
