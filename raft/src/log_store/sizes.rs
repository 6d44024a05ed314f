//! Approximate bytes of the log between two indexes, from marks at regular distances.

use std::collections::VecDeque;

/// The bytes between two marks.
const STEP_BYTES: u64 = 64 << 10;

/// Counts the bytes of the log's entries.
#[derive(Debug, Default)]
pub(super) struct Sizes {
    /// The bytes of all entries so far, purged ones included.
    total: u64,
    /// Pairs of an index and the bytes up to it, ascending. The first mark is at the start of the
    /// log.
    marks: VecDeque<(u64, u64)>,
}

impl Sizes {
    /// Adds an entry.
    pub(super) fn append(&mut self, index: u64, bytes: usize) {
        self.total += bytes as u64;
        if self.marks.back().is_none_or(|(_, marked)| self.total - marked >= STEP_BYTES) {
            self.marks.push_back((index, self.total));
        }
    }

    /// Removes the entries from an index on.
    pub(super) fn truncate(&mut self, next: u64) {
        while self.marks.back().is_some_and(|(index, _)| *index >= next) {
            self.marks.pop_back();
        }
        self.total = self.marks.back().map_or(0, |(_, bytes)| *bytes);
    }

    /// Removes the entries up to an index.
    pub(super) fn purge(&mut self, upto: u64) {
        while self.marks.get(1).is_some_and(|(index, _)| *index <= upto) {
            self.marks.pop_front();
        }
    }

    /// The bytes of the entries after an index.
    pub(super) fn bytes_after(&self, index: u64) -> u64 {
        let after = self.marks.partition_point(|(marked, _)| *marked <= index);
        let before = self.marks.get(after.saturating_sub(1)).map_or(0, |(_, bytes)| *bytes);
        self.total - before
    }

    /// The lowest index after which there are at most this many bytes.
    pub(super) fn index_before(&self, bytes: u64) -> u64 {
        let found = self.marks.partition_point(|(_, marked)| self.total - marked > bytes);
        self.marks.get(found).or(self.marks.back()).map_or(0, |(index, _)| *index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENTRY: usize = 32 << 10;

    #[test]
    fn bytes_match_marks_after_purge_and_truncate() {
        let mut sizes = Sizes::default();
        assert_eq!((sizes.bytes_after(0), sizes.index_before(0)), (0, 0));
        (1..=100).for_each(|index| sizes.append(index, ENTRY));
        let expected = 50 * ENTRY as u64;
        assert!(sizes.bytes_after(50).abs_diff(expected) <= STEP_BYTES);
        assert!(sizes.index_before(expected).abs_diff(50) <= 2);
        assert!(sizes.bytes_after(sizes.index_before(expected)) <= expected);

        sizes.purge(40);
        assert!(
            sizes.bytes_after(50).abs_diff(expected) <= STEP_BYTES,
            "purging changes no later entry"
        );
        assert!(
            sizes.bytes_after(0).abs_diff(60 * ENTRY as u64) <= STEP_BYTES,
            "the purged entries do not count"
        );
        sizes.truncate(81);
        assert!(sizes.bytes_after(50).abs_diff(30 * ENTRY as u64) <= 2 * STEP_BYTES);
        assert!(sizes.bytes_after(80) <= STEP_BYTES);
        sizes.truncate(0);
        assert_eq!((sizes.bytes_after(0), sizes.index_before(0)), (0, 0));
    }
}
