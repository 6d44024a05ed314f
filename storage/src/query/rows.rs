//! Reads a history from a position on, row by row.

use std::sync::Arc;

use super::View;
use crate::{
    Result,
    model::LogTimeMs,
    packed::{CHUNK_ROWS, Indexed, Sequence, SharedChunk, Summaries, chunks_before},
};

/// A position in a history, with the packed chunk that was read last.
pub(super) struct Rows<'a, T> {
    view: &'a View,
    pub(super) sequence: &'a Sequence<Arc<T>>,
    read: fn(&View, u64) -> Result<SharedChunk<T>>,
    chunk: Option<SharedChunk<T>>,
    pub(super) next: u64,
}

impl<'a, T> Rows<'a, T> {
    pub(super) fn new(
        view: &'a View,
        sequence: &'a Sequence<Arc<T>>,
        read: fn(&View, u64) -> Result<SharedChunk<T>>,
        next: u64,
    ) -> Self {
        Self { view, sequence, read, chunk: None, next }
    }

    fn get(&mut self, number: u64) -> Result<Option<Arc<T>>> {
        if number >= self.sequence.base() {
            return Ok(self.sequence.get(number).cloned());
        }
        let chunk = match &mut self.chunk {
            Some(chunk) if chunk.first / CHUNK_ROWS == number / CHUNK_ROWS => chunk,
            chunk => chunk.insert((self.read)(self.view, number / CHUNK_ROWS)?),
        };
        chunk.row(number).cloned().map(Some)
    }

    pub(super) fn peek(&mut self) -> Result<Option<Arc<T>>> {
        self.get(self.next)
    }

    /// Skips the rows for which `is_earlier` holds, by binary search. They precede all others.
    pub(super) fn skip(&mut self, is_earlier: impl Fn(&T) -> bool) -> Result<()> {
        self.skip_below(self.sequence.next(), is_earlier)
    }

    /// Skips the rows before a log time. With their summaries, that reads one chunk.
    pub(super) fn skip_until(&mut self, summaries: &Summaries, ms: LogTimeMs) -> Result<()>
    where
        T: Indexed,
    {
        let place = chunks_before(summaries, ms);
        // The summaries may be newer than the view.
        let start = |place: u64| self.sequence.next().min(place * CHUNK_ROWS);
        let is_summarized = place < summaries.len() as u64;
        let end = if is_summarized { start(place + 1) } else { self.sequence.next() };
        self.next = self.next.max(start(place));
        self.skip_below(end, |row| row.at_ms() < ms)
    }

    fn skip_below(&mut self, mut end: u64, is_earlier: impl Fn(&T) -> bool) -> Result<()> {
        if !self.peek()?.is_some_and(|row| is_earlier(&row)) {
            return Ok(());
        }
        while self.next < end {
            let middle = self.next.midpoint(end);
            match self.get(middle)?.is_some_and(|row| is_earlier(&row)) {
                true => self.next = middle + 1,
                false => end = middle,
            }
        }
        Ok(())
    }
}
