//! Adds up the parts of a count, and finds the items of its location that it has left out.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::View;
use crate::{
    Result,
    model::{CountPart, Item, ItemId, LedgerRow, LogTimeMs, StockReason},
    packed::{CHUNK_ROWS, Summary, chunks_before},
    state::OpenCounts,
};

/// The units of one item, and the times of its first and its last part.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Counted {
    pub units: u64,
    pub first_ms: LogTimeMs,
    pub last_ms: LogTimeMs,
}

/// A count of one location.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Stocktake {
    pub lines: BTreeMap<ItemId, Counted>,
    /// The items that it cannot judge, because they have moved while it went on.
    pub recount: BTreeSet<ItemId>,
    /// Of a booked full count: the items that it has set to 0 without naming them.
    pub left_out: BTreeSet<ItemId>,
}

impl Stocktake {
    pub fn add(&mut self, item: ItemId, units: u64, ms: LogTimeMs) {
        let sum = self.lines.entry(item).or_insert(Counted { units: 0, first_ms: ms, last_ms: ms });
        sum.units = sum.units.saturating_add(units);
        (sum.first_ms, sum.last_ms) = (sum.first_ms.min(ms), sum.last_ms.max(ms));
    }

    pub fn is_empty(&self) -> bool {
        self.lines.is_empty() && self.recount.is_empty()
    }

    /// Lets the items of this count be as an earlier attempt has booked them.
    pub fn resume(&mut self, booked: Self) {
        self.recount.extend(booked.recount);
        self.recount.retain(|item| !booked.lines.contains_key(item));
        self.lines.retain(|item, _| !self.recount.contains(item));
        self.lines.extend(booked.lines);
    }

    pub fn first_ms(&self) -> Option<LogTimeMs> {
        self.lines.values().map(|line| line.first_ms).min()
    }
}

impl View {
    /// The parts of all open counts, oldest first. One without a name marks a count whose booking
    /// has begun.
    pub fn count_parts(&self) -> impl Iterator<Item = &Arc<CountPart>> {
        self.state.open_counts.all().values()
    }

    /// Adds the parts of an open count, and returns its version.
    pub fn add_parts(&self, count: &mut Stocktake, reference: &str, location: &str) -> Option<u64> {
        for (id, part) in self.state.open_counts.of(reference, location) {
            // A new item can have the number of one that was deleted since.
            let exists = |item| self.state.item_since(item, OpenCounts::index_of(id)).is_some();
            for &(item, units, ms) in part.lines.iter().filter(|line| exists(line.0)) {
                count.add(item, units, ms.min(self.state.log_time_ms()));
            }
        }
        self.state.open_counts.version(reference, location)
    }

    /// What a reference has booked at a location.
    pub fn counted_under(&self, reference: &str, location: &str) -> Result<Stocktake> {
        let mut count = Stocktake::default();
        self.paper_rows((StockReason::Count, reference), &mut |row| {
            if **row.source.shelf() == *location {
                count.lines.remove(&row.item);
                count.add(row.item, row.counted.unwrap_or(0), row.source.time(row.at_ms));
                count.left_out.extend(row.is_left_out.then_some(row.item));
            }
        })?;
        self.paper_rows((StockReason::Recount, reference), &mut |row| {
            if **row.source.shelf() == *location && !count.lines.contains_key(&row.item) {
                count.recount.insert(row.item);
            }
        })?;
        Ok(count)
    }

    /// The rows of a count that has changed their shelves. Each `delta` is without the earlier
    /// movements that were reported or corrected after the count.
    pub fn count_differences(&self, reference: &str) -> Result<Vec<LedgerRow>> {
        let key = |row: &LedgerRow| {
            (row.item, Arc::clone(row.source.shelf()), row.source.time(row.at_ms))
        };
        let (mut rows, mut first_ms) = (BTreeMap::new(), LogTimeMs::MAX);
        self.paper_rows((StockReason::Count, reference), &mut |row| {
            rows.insert(key(row), row.clone());
            first_ms = first_ms.min(row.at_ms);
        })?;
        let later = chunks_before(&self.history.index().ledger(), first_ms) * CHUNK_ROWS..u64::MAX;
        // A correction has the time of its count.
        let last_ms = rows.keys().map(|(.., ms)| *ms).max();
        let may_correct = |summary: &Summary| Some(summary.earliest_ms()) <= last_ms;
        self.state.walk_ledger(Some(&self.history), (later, &may_correct), &mut |row| {
            if (row.reason, row.counted) == (StockReason::Count, None)
                && let Some(count) = rows.get_mut(&key(row)).filter(|it| it.index < row.index)
            {
                count.delta = count.delta.saturating_add(row.delta);
            }
            Ok(())
        })?;
        Ok(rows.into_values().filter(|row| row.delta != 0).collect())
    }

    /// The items that the books have at a location, and that were not counted there since a time.
    pub fn uncounted<'a>(
        &'a self,
        location: &'a str,
        since_ms: LogTimeMs,
    ) -> impl Iterator<Item = ItemId> {
        let tracked = self.state.catalog.items().values().filter(|item| !item.is_untracked);
        tracked.filter_map(move |item| {
            let shelf = item.shelf_at(location)?;
            (shelf.units != 0 && shelf.counted_ms < since_ms).then_some(item.id)
        })
    }

    /// The number of the items that the books have at a location, without some counted ones.
    pub fn uncounted_beside(&self, location: &str, counted: &BTreeSet<ItemId>) -> u64 {
        let counted = counted.iter().filter_map(|id| self.item(*id));
        let counted = counted.filter(|item| !item.is_untracked && item.units_at(location) != 0);
        self.state.catalog.countable_at(location) - counted.count() as u64
    }

    /// The items that a full count has to answer for, although it does not name them: those that
    /// the books have at its location now, or had there at its beginning. May wait for the disk.
    pub fn expected_by_count(
        &self,
        location: &str,
        start_ms: LogTimeMs,
    ) -> Result<BTreeSet<ItemId>> {
        let mut moved: BTreeMap<ItemId, i128> = BTreeMap::new();
        self.moves_since(start_ms, Some(location), &mut |one| {
            if !one.is_deleted {
                *moved.entry(one.item).or_default() += one.units;
            }
        })?;
        let is_uncounted =
            |item: &Arc<Item>| !item.is_untracked && item.counted_at(location) < Some(start_ms);
        moved.retain(|id, units| *units != 0 && self.item(*id).is_some_and(is_uncounted));
        Ok(self.uncounted(location, start_ms).chain(moved.into_keys()).collect())
    }

    /// Completes a count that has begun at a time, and sets the `missing` items to 0.
    ///
    /// A unit that is sold between two parts may have been counted in the first one, or be missing
    /// from the second. An item that no part has may have arrived in an aisle that was done. Such
    /// items get no line.
    pub fn settle(
        &self,
        count: &mut Stocktake,
        (location, start_ms): (&str, LogTimeMs),
        missing: BTreeSet<ItemId>,
    ) -> Result<()> {
        let Stocktake { lines, recount, .. } = count;
        if !missing.is_empty() || lines.values().any(|line| line.first_ms < line.last_ms) {
            self.moves_since(start_ms, Some(location), &mut |one| {
                let is_between =
                    |line: &Counted| (line.first_ms..line.last_ms).contains(&one.at_ms);
                if !one.is_deleted
                    && !one.is_count
                    && lines.get(&one.item).map_or(missing.contains(&one.item), is_between)
                {
                    recount.insert(one.item);
                }
            })?;
        }
        missing.into_iter().for_each(|item| count.add(item, 0, start_ms));
        count.lines.retain(|item, _| !count.recount.contains(item));
        Ok(())
    }
}
