//! A scan over a history, in either direction, that reads only the chunks that may have matching
//! rows.

use std::{ops::Range, sync::Arc};

use super::{CHUNK_ROWS, Indexed, Sequence, SharedChunk, Summaries, Summary, chunks_before};
use crate::{Error, Result, model::LogTimeMs};

/// Packed chunks that one page may read in addition to those that its rows fill. A page that needs
/// more ends early, and the next one continues there. At least two, or a scan over two histories
/// might make no progress.
///
/// The filter of a chunk has one false positive in a thousand. So for one item or one customer, a
/// page covers tens of millions of rows without a match. Pages are short or empty only if the
/// filter cannot exclude chunks, for example for two keys that are in most chunks but never in the
/// same row.
pub const CHUNKS_READ_MAX: usize = 64;

/// The packed chunks that may still be read for a page.
#[derive(Debug)]
pub(crate) struct ChunkBudget(usize);

impl ChunkBudget {
    /// The budget of a page with `limit` rows.
    pub(crate) fn of_page(limit: usize) -> Self {
        let filled = limit as u64 / CHUNK_ROWS;
        Self(CHUNKS_READ_MAX.saturating_add(usize::try_from(filled).unwrap_or(usize::MAX)))
    }

    fn take(&mut self) -> bool {
        let left = self.0.checked_sub(1);
        self.0 = left.unwrap_or(0);
        left.is_some()
    }
}

/// The conditions that a chunk's summary can check.
#[derive(Clone, Default)]
pub(crate) struct Criteria<'a> {
    /// Keys that a matching row has.
    pub(crate) keys: Vec<u64>,
    /// The earliest log time.
    pub(crate) from_ms: LogTimeMs,
    /// The end of the time range, exclusive; `None` for no end.
    pub(crate) to_ms: Option<LogTimeMs>,
    /// A further test whether a chunk may have a matching row.
    pub(crate) chunks: Option<&'a dyn Fn(&Summary) -> bool>,
    /// Finds the first row of a range that can match, in the direction of the scan; `None` if all
    /// can.
    pub(crate) rows: Option<&'a dyn Fn(Range<u64>) -> Option<u64>>,
}

impl Criteria<'_> {
    fn may_match(&self, summary: &Summary) -> bool {
        self.keys.iter().all(|key| summary.filter.may_contain(*key))
            && self.chunks.is_none_or(|may_match| may_match(summary))
    }

    /// The rows in the time range, and up to one more chunk at each end.
    fn narrow(&self, summaries: &Summaries, rows: Range<u64>) -> Range<u64> {
        let place = |before: &dyn Fn(&Summary) -> bool| {
            summaries
                .binary_search_by(|summary| {
                    if before(summary) {
                        std::cmp::Ordering::Less
                    } else {
                        std::cmp::Ordering::Greater
                    }
                })
                .unwrap_or_else(|place| place)
        };
        let first = chunks_before(summaries, self.from_ms) * CHUNK_ROWS;
        let end = match self.to_ms {
            Some(to_ms) => match place(&|summary| summary.first_ms < to_ms) {
                // Rows after the last full chunk have no summary.
                end if end == summaries.len() => rows.end,
                end => end as u64 * CHUNK_ROWS,
            },
            None => rows.end,
        };
        rows.start.max(first)..rows.end.min(end)
    }
}

/// The direction of a scan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ScanOrder {
    /// From the oldest row.
    OldestFirst,
    /// From the newest row.
    NewestFirst,
}

/// The result of one step of a scan.
pub(crate) enum Step<T> {
    /// A matching row with its number.
    Row(u64, Arc<T>),
    /// No more rows match.
    End,
    /// The next chunk exceeds the budget.
    OverBudget,
}

/// A scan over the rows of a history.
pub(crate) struct HistoryScan<'a, T, R> {
    sequence: &'a Sequence<Arc<T>>,
    summaries: Summaries,
    /// Reads a packed row with its neighbours: the whole chunk, or a part of it.
    read: R,
    criteria: Criteria<'a>,
    order: ScanOrder,
    /// The remaining rows.
    left: Range<u64>,
    /// The number of the current chunk.
    chunk: Option<u64>,
    /// The packed rows that were read last.
    packed: Option<SharedChunk<T>>,
}

impl<'a, T: Indexed, R: Fn(u64) -> Result<SharedChunk<T>>> HistoryScan<'a, T, R> {
    /// A scan over the existing ones of these rows.
    pub(crate) fn new(
        sequence: &'a Sequence<Arc<T>>,
        summaries: Summaries,
        read: R,
        criteria: Criteria<'a>,
        order: ScanOrder,
        rows: Range<u64>,
    ) -> Self {
        let left = criteria.narrow(&summaries, rows.start..rows.end.min(sequence.next()));
        Self { sequence, summaries, read, criteria, order, left, chunk: None, packed: None }
    }

    /// The boundary between the scanned and the remaining rows.
    pub(crate) fn boundary(&self) -> u64 {
        match self.order {
            ScanOrder::OldestFirst => self.left.start,
            ScanOrder::NewestFirst => self.left.end,
        }
    }

    /// The next row that matches.
    pub(crate) fn next(
        &mut self,
        budget: &mut ChunkBudget,
        matches: impl Fn(&T) -> bool,
    ) -> Result<Step<T>> {
        while !self.left.is_empty() {
            if !self.skip_to_row() {
                return Ok(Step::End);
            }
            let number = match self.order {
                ScanOrder::OldestFirst => self.left.start,
                ScanOrder::NewestFirst => self.left.end - 1,
            };
            let chunk = number / CHUNK_ROWS;
            if self.chunk != Some(chunk) {
                if !self.may_match(chunk) {
                    self.skip(chunk);
                    continue;
                }
                if number < self.sequence.base() && !budget.take() {
                    return Ok(Step::OverBudget);
                }
                self.chunk = Some(chunk);
            }
            let row = self.row(number)?;
            match self.order {
                ScanOrder::OldestFirst => self.left.start += 1,
                ScanOrder::NewestFirst => self.left.end -= 1,
            }
            if matches(&row) {
                return Ok(Step::Row(number, row));
            }
        }
        Ok(Step::End)
    }

    /// Skips rows that cannot match. `false` if there are no others.
    fn skip_to_row(&mut self) -> bool {
        let Some(first_row) = self.criteria.rows else { return true };
        match (first_row(self.left.clone()), self.order) {
            (Some(row), ScanOrder::OldestFirst) => self.left.start = row,
            (Some(row), ScanOrder::NewestFirst) => self.left.end = row + 1,
            (None, _) => return false,
        }
        true
    }

    fn may_match(&self, chunk: u64) -> bool {
        let summary = usize::try_from(chunk).ok().and_then(|chunk| self.summaries.get(chunk));
        summary.is_none_or(|summary| self.criteria.may_match(summary))
    }

    /// Skips a chunk.
    fn skip(&mut self, chunk: u64) {
        match self.order {
            ScanOrder::OldestFirst => self.left.start = (chunk + 1) * CHUNK_ROWS,
            ScanOrder::NewestFirst => self.left.end = chunk * CHUNK_ROWS,
        }
    }

    /// A row of the current chunk. Reads it unless it was read with an earlier one.
    fn row(&mut self, number: u64) -> Result<Arc<T>> {
        let row = if number >= self.sequence.base() {
            self.sequence.get(number)
        } else {
            let rows = match self.packed.take().filter(|rows| rows.get(number).is_some()) {
                Some(rows) => rows,
                None => (self.read)(number)?,
            };
            self.packed.insert(rows).get(number)
        };
        row.cloned().ok_or_else(|| {
            let chunk = T::chunk(number / CHUNK_ROWS);
            Error::corrupt(format!("{chunk:?}"), format!("row {number} is not in it"))
        })
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;
    use crate::{
        model::{LedgerRow, StockReason, item_key},
        packed::Chunk,
    };

    /// The test's history has 100 packed chunks, and some rows in memory.
    const PACKED: u64 = 100 * CHUNK_ROWS;
    const ROWS: u64 = PACKED + 500;

    /// Row `n` has the log time `n` and the item `n % 1000`, except for two rows of item 5000.
    fn row(number: u64) -> Arc<LedgerRow> {
        let item = if number % 50_000 == 20_000 { 5000 } else { number % 1000 };
        let reason = StockReason::Count;
        Arc::new(LedgerRow {
            item,
            delta: 1,
            reason,
            reference: None,
            index: number,
            at_ms: number,
            order: None,
            counted: None,
            shelf: None,
            other_location: None,
            takes_back: false,
            is_left_out: false,
            note: None,
            source: Default::default(),
        })
    }

    fn chunk(number: u64) -> SharedChunk<LedgerRow> {
        let first = number * CHUNK_ROWS;
        Arc::new(Chunk { first, rows: (first..first + CHUNK_ROWS).map(row).collect() })
    }

    /// Scans in pages of at most three rows. Returns the rows, and the chunks that each page has
    /// read.
    fn scan(
        criteria: &Criteria<'_>,
        order: ScanOrder,
        matches: impl Fn(&LedgerRow) -> bool,
    ) -> (Vec<u64>, Vec<Vec<u64>>) {
        let sequence = Sequence::with_rows(PACKED, (PACKED..ROWS).map(row));
        let summaries: Summaries =
            (0..PACKED / CHUNK_ROWS).map(|n| Arc::new(Summary::of(&chunk(n)))).collect();
        let (mut rows, mut pages) = (Vec::new(), Vec::new());
        let mut left = 0..u64::MAX;
        loop {
            let read_chunks = RefCell::new(Vec::new());
            let read = |row| {
                read_chunks.borrow_mut().push(row / CHUNK_ROWS);
                Ok(chunk(row / CHUNK_ROWS))
            };
            let mut scan = HistoryScan::new(
                &sequence,
                summaries.clone(),
                read,
                criteria.clone(),
                order,
                left.clone(),
            );
            let mut budget = ChunkBudget::of_page(3);
            let mut ended = false;
            for _ in 0..3 {
                match scan.next(&mut budget, &matches).unwrap() {
                    Step::Row(number, row) => {
                        assert_eq!(row.index, number);
                        rows.push(number);
                    }
                    Step::End => ended = true,
                    Step::OverBudget => break,
                }
            }
            match order {
                ScanOrder::OldestFirst => left.start = scan.boundary(),
                ScanOrder::NewestFirst => left.end = scan.boundary(),
            }
            drop(scan);
            pages.push(read_chunks.into_inner());
            if ended {
                return (rows, pages);
            }
        }
    }

    fn of_keys(keys: &[u64]) -> Criteria<'static> {
        Criteria { keys: keys.to_vec(), ..Criteria::default() }
    }

    #[test]
    fn scan_reads_only_chunks_that_may_match() {
        let criteria = of_keys(&[item_key(5000)]);
        let (rows, pages) = scan(&criteria, ScanOrder::OldestFirst, |row| row.item == 5000);
        assert_eq!(rows, [20_000, 70_000]);
        let read_chunks = pages.concat();
        assert!(
            read_chunks.contains(&19) && read_chunks.contains(&68) && read_chunks.len() <= 4,
            "{read_chunks:?}"
        );

        let (rows, _) = scan(&criteria, ScanOrder::NewestFirst, |row| row.item == 5000);
        assert_eq!(rows, [70_000, 20_000]);

        let (rows, pages) =
            scan(&of_keys(&[item_key(777)]), ScanOrder::NewestFirst, |row| row.item == 777);
        assert!(rows.iter().copied().eq((0..ROWS).filter(|n| row(*n).item == 777).rev()));
        assert!(pages.iter().all(|read_chunks| read_chunks.len() <= 4), "{pages:?}");
    }

    #[test]
    fn time_range_skips_chunks_outside() {
        for (from_ms, to_ms) in
            [(50_000, Some(50_010)), (0, Some(7)), (PACKED - 3, None), (PACKED + 9, Some(u64::MAX))]
        {
            let criteria = Criteria { from_ms, to_ms, ..Criteria::default() };
            let inside = |ms| (from_ms..to_ms.unwrap_or(u64::MAX)).contains(&ms);
            let (rows, pages) = scan(&criteria, ScanOrder::OldestFirst, |row| inside(row.at_ms));
            assert!(rows.iter().copied().eq((0..ROWS).filter(|ms| inside(*ms))), "{rows:?}");
            let read_chunks: std::collections::BTreeSet<_> = pages.concat().into_iter().collect();
            assert!(read_chunks.len() <= 1, "{read_chunks:?}");
        }
        for (from_ms, to_ms) in [(ROWS, None), (0, Some(0)), (9_000, Some(9_000)), (9_000, Some(1))]
        {
            let criteria = Criteria { from_ms, to_ms, ..Criteria::default() };
            let inside = |row: &LedgerRow| row.at_ms >= from_ms && Some(row.at_ms) < to_ms;
            assert_eq!(scan(&criteria, ScanOrder::NewestFirst, inside).0, []);
        }
    }

    #[test]
    fn page_without_match_ends_and_next_continues() {
        // Two items that are in every chunk, but never in the same row.
        let criteria = of_keys(&[item_key(1), item_key(2)]);
        for order in [ScanOrder::OldestFirst, ScanOrder::NewestFirst] {
            let (rows, pages) = scan(&criteria, order, |row| row.item == 1 && row.item == 2);
            assert_eq!(rows, []);
            let read_chunks: Vec<_> = pages.iter().map(Vec::len).collect();
            assert_eq!(read_chunks, [CHUNKS_READ_MAX, 100 - CHUNKS_READ_MAX]);
        }
    }

    #[test]
    fn chunks_without_summary_are_read() {
        let sequence = Sequence::with_rows(PACKED, []);
        let criteria = of_keys(&[item_key(5000)]);
        let read = |row| Ok(chunk(row / CHUNK_ROWS));
        let mut scan = HistoryScan::new(
            &sequence,
            Summaries::new(),
            read,
            criteria,
            ScanOrder::OldestFirst,
            0..u64::MAX,
        );
        let step = scan.next(&mut ChunkBudget::of_page(1), |row| row.item == 5000).unwrap();
        assert!(matches!(step, Step::Row(20_000, _)));
    }
}
