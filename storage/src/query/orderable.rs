//! What a shop can sell under each of its texts, and the texts for which that has changed.

use std::{collections::BTreeSet, sync::Arc};

use super::View;
use crate::{
    Result,
    model::{Item, ItemId, LogIndex, barcode::usual_forms},
    packed::{CHUNK_ROWS, ItemChange},
    state::State,
};

/// The chunks of the change history that one page reads. Most rows repeat an item or name none.
const CHUNKS_PER_PAGE: u64 = 16;
/// The most names in other capitals that an unknown text gets.
const OTHER_CAPITALS_MAX: usize = 10;

/// What a new hold from the pool finds under a text. The default is that of an unknown text.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Orderable {
    pub item: Option<ItemId>,
    /// For an unknown text: the names that differ from it only in their capitals.
    pub other_capitals: Vec<String>,
    /// The most units that the hold gets.
    pub max_quantity: u64,
    /// The units that can be sold without a back-order.
    pub available: u64,
    pub backordered: u64,
    /// The units in the holds of the channel that asks.
    pub held: u64,
    pub is_tracked: bool,
}

impl Orderable {
    fn of(item: &Item, held: u64) -> Self {
        let (in_stock, available) = match (item.is_inactive, item.is_untracked) {
            (true, _) => (0, 0),
            (false, true) => (u64::MAX, 0),
            (false, false) => (item.sellable(), item.available()),
        };
        let limit = if item.customer_limit == 0 { u64::MAX } else { item.customer_limit };
        Self {
            item: Some(item.id),
            other_capitals: Vec::new(),
            max_quantity: in_stock.min(limit),
            available,
            backordered: item.backordered(),
            held,
            is_tracked: !item.is_untracked,
        }
    }
}

/// How far a shop has read the stock. All replicas of a cluster number the changes alike.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StockCursor {
    /// The first change that it has not seen.
    pub change: u64,
    /// The next item of a pass over the whole catalog, which began before that change.
    pub pass: Option<ItemId>,
}

/// The texts of some items.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StockPage {
    pub texts: BTreeSet<String>,
    pub next: StockCursor,
    pub has_more: bool,
}

impl State {
    /// One answer for each text, as a channel sees it.
    pub fn orderable(&self, texts: &[String], channel: &Option<Arc<str>>) -> Vec<Orderable> {
        let items = Vec::from_iter(texts.iter().map(|text| self.item_with_code(text)));
        let held = self.holds.units_of_channel(channel, items.iter().flatten().copied());
        let of = |item: &Arc<Item>| Orderable::of(item, held.get(&item.id).copied().unwrap_or(0));
        let found = items.into_iter().zip(texts);
        found.map(|(item, text)| item.map_or_else(|| self.unknown(text), of)).collect()
    }

    fn unknown(&self, text: &str) -> Orderable {
        let names = self.names_in_any_capitals(text).into_iter().take(OTHER_CAPITALS_MAX);
        let other_capitals = names.map(|name| name.text.to_string()).collect();
        Orderable { other_capitals, ..Orderable::default() }
    }
}

/// Adds the texts under which a shop may list an item, with those that the item has lost from a log
/// index on.
pub fn add_texts(texts: &mut BTreeSet<String>, item: &Item, lost_from: LogIndex) {
    let lost = item.codes.iter().flat_map(|codes| codes.lost());
    let lost = lost.filter(|(_, index)| *index >= lost_from).map(|(text, _)| text);
    for text in item.names().map(|(_, text)| text).chain(lost) {
        add_forms(texts, text);
    }
}

fn add_forms(texts: &mut BTreeSet<String>, text: &str) {
    texts.extend(usual_forms(text));
    if !texts.contains(text) {
        texts.insert(text.to_owned());
    }
}

impl View {
    /// The texts of at most `limit` items that have changed from a cursor on. Without a cursor, or
    /// if its changes are pruned, a pass over all items begins. May wait for the disk.
    pub fn stock_page(&self, cursor: Option<StockCursor>, limit: usize) -> Result<StockPage> {
        let changed = match cursor {
            Some(StockCursor { change, pass: Some(first) }) => {
                Some(self.pass(change, first, limit))
            }
            Some(StockCursor { change, pass: None }) => self.changed_texts(change, limit)?,
            None => None,
        };
        Ok(changed.unwrap_or_else(|| self.pass(self.state.change_count(), 0, limit)))
    }

    fn pass(&self, change: u64, first: ItemId, limit: usize) -> StockPage {
        let (mut texts, mut items) = (BTreeSet::new(), self.state.catalog.items().range(first..));
        for (_, item) in items.by_ref().take(limit) {
            add_texts(&mut texts, item, 0);
        }
        let pass = items.next().map(|(id, _)| *id);
        let has_more = pass.is_some() || change < self.state.change_count();
        StockPage { texts, next: StockCursor { change, pass }, has_more }
    }

    /// `None` if the history lacks the first change.
    fn changed_texts(&self, first: u64, limit: usize) -> Result<Option<StockPage>> {
        let log = &self.state.changes;
        if !(log.first_chunk() * CHUNK_ROWS..=log.next()).contains(&first) {
            return Ok(None);
        }
        let end = log.next().min((first / CHUNK_ROWS + CHUNKS_PER_PAGE) * CHUNK_ROWS);
        let (mut items, mut texts, mut next) = (BTreeSet::new(), BTreeSet::new(), first);
        'page: while next < end {
            let Some(changes) = self.item_changes(next)? else { return Ok(None) };
            for change in changes.iter().skip_while(|change| change.number < first) {
                if items.len() == limit && !items.contains(&change.item) {
                    next = change.number;
                    break 'page;
                }
                change.former_texts.iter().for_each(|text| add_forms(&mut texts, text));
                let is_new = items.insert(change.item);
                if let Some(item) = is_new.then(|| self.item(change.item)).flatten() {
                    add_texts(&mut texts, item, change.first_index);
                }
            }
            next = end.min((next / CHUNK_ROWS + 1) * CHUNK_ROWS);
        }
        let has_more = next < log.next();
        Ok(Some(StockPage { texts, next: StockCursor { change: next, pass: None }, has_more }))
    }

    /// The changes of items in the chunk of a row, at least from that row on. `None` if the chunk
    /// is pruned.
    fn item_changes(&self, row: u64) -> Result<Option<Arc<[ItemChange]>>> {
        let (rows, cache) = (self.state.changes.rows(), &self.history.item_changes);
        let chunk = row / CHUNK_ROWS;
        let start = chunk * CHUNK_ROWS;
        if rows.next() < start + CHUNK_ROWS {
            return Ok(Some(ItemChange::each(row, rows.from(row)).collect()));
        }
        if let Some(condensed) = cache.get(chunk) {
            return Ok(Some(condensed));
        }
        if start >= rows.base() {
            let changes = ItemChange::each(start, rows.borrowed_chunk(chunk).rows);
            return Ok(Some(cache.condense(chunk, changes)));
        }
        let packed = self.history.change_rows(chunk)?;
        Ok(packed.map(|packed| cache.condense(chunk, ItemChange::each(start, &packed.rows))))
    }
}
