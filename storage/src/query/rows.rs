//! Reads a history from a position on, row by row.

use std::sync::Arc;

use super::View;
use crate::{
    Result,
    packed::{CHUNK_ROWS, Sequence, SharedChunk},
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
        if !self.peek()?.is_some_and(|row| is_earlier(&row)) {
            return Ok(());
        }
        let mut end = self.sequence.next();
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
