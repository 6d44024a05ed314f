//! Earlier forms of records that a checkpoint replaces in the engine, for older views.

use std::{
    collections::BTreeMap,
    ops::Range,
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
};

/// Numbered records that were read from the engine for a change, as they were before it.
///
/// A state refers to the newest segment, and each segment to the next one. So a view keeps the
/// segments from its own on, and no others stay in memory.
#[derive(Clone)]
pub(crate) struct UndoLog<T>(Arc<Segment<T>>);

struct Segment<T> {
    rows: Mutex<BTreeMap<u64, T>>,
    next: OnceLock<Arc<Self>>,
}

impl<T> Segment<T> {
    fn empty() -> Arc<Self> {
        Arc::new(Self { rows: Mutex::default(), next: OnceLock::new() })
    }

    fn rows(&self) -> MutexGuard<'_, BTreeMap<u64, T>> {
        self.rows.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// In a loop, because a recursion over many segments would overflow the stack.
impl<T> Drop for Segment<T> {
    fn drop(&mut self) {
        let mut next = self.next.take();
        while let Some(mut segment) = next.and_then(Arc::into_inner) {
            next = segment.next.take();
        }
    }
}

impl<T> Default for UndoLog<T> {
    fn default() -> Self {
        Self(Segment::empty())
    }
}

impl<T> std::fmt::Debug for UndoLog<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("UndoLog")
    }
}

impl<T: Clone> UndoLog<T> {
    pub(crate) fn add(&self, number: u64, row: T) {
        self.0.rows().entry(number).or_insert(row);
    }

    /// Begins a segment. Must be called whenever changed records leave memory, so that a segment
    /// needs one row for a number.
    pub(crate) fn begin_segment(&mut self) {
        self.0 = Arc::clone(self.0.next.get_or_init(Segment::empty));
    }

    /// The oldest form of a record.
    pub(crate) fn oldest(&self, number: u64) -> Option<T> {
        self.segments().find_map(|segment| segment.rows().get(&number).cloned())
    }

    /// The oldest form of each record in a range of numbers.
    pub(crate) fn oldest_in(&self, numbers: Range<u64>) -> BTreeMap<u64, T> {
        let mut oldest = BTreeMap::new();
        for segment in self.segments() {
            for (number, row) in segment.rows().range(numbers.clone()) {
                oldest.entry(*number).or_insert_with(|| row.clone());
            }
        }
        oldest
    }

    fn segments(&self) -> impl Iterator<Item = &Arc<Segment<T>>> {
        std::iter::successors(Some(&self.0), |segment| segment.next.get())
    }
}
