//! How far a receiver is behind.
//!
//! A change has no time. So the relay marks the newest log index with the time at which it asked
//! for it, and a receiver that reaches a mark has all changes up to that time. Without new marks,
//! as when the store is out of reach, the lag rises too.

use std::collections::VecDeque;

use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

/// With this many marks, every second one is dropped, which can only overstate the lag.
const MARKS_MAX: usize = 1024;

pub(super) struct Progress(Mutex<State>);

struct State {
    /// The marks that the receiver has not reached, oldest first.
    marks: VecDeque<(u64, Instant)>,
    head: Option<u64>,
    complete_at: Instant,
    failures: u32,
    is_lost: bool,
}

impl Progress {
    pub(super) fn new(complete_at: Instant) -> Self {
        let marks = VecDeque::new();
        Self(Mutex::new(State { marks, head: None, complete_at, failures: 0, is_lost: false }))
    }

    /// Notes that the log had no entry after `head` at a time.
    pub(super) fn mark(&self, head: u64, time: Instant) {
        let mut state = self.state();
        // Only the log of another cluster can be shorter, and its marks do not compare.
        if state.head.replace(head) > Some(head) {
            state.marks.clear();
        }
        if state.marks.len() == MARKS_MAX {
            state.marks = state.marks.iter().copied().step_by(2).collect();
        }
        state.marks.push_back((head, time));
    }

    /// Notes a success, after which all changes up to a log index are delivered.
    pub(super) fn reach(&self, after: u64) {
        let mut state = self.state();
        while let Some(&(_, time)) = state.marks.front().filter(|(head, _)| *head <= after) {
            state.complete_at = time;
            state.marks.pop_front();
        }
        state.failures = 0;
    }

    /// Counts a failure, and returns their number since the last success.
    pub(super) fn fail(&self) -> u32 {
        let mut state = self.state();
        state.failures = state.failures.saturating_add(1);
        state.failures
    }

    pub(super) fn set_lost(&self, is_lost: bool) {
        self.state().is_lost = is_lost;
    }

    /// The time up to which all changes are delivered; at first the start of the relay.
    pub(super) fn complete_at(&self) -> Instant {
        self.state().complete_at
    }

    pub(super) fn head(&self) -> Option<u64> {
        self.state().head
    }

    pub(super) fn failures(&self) -> u32 {
        self.state().failures
    }

    pub(super) fn is_lost(&self) -> bool {
        self.state().is_lost
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn marks_are_bounded_and_never_understate_lag() {
        let start = Instant::now();
        let time = |index: u64| start + Duration::from_secs(index);
        let progress = Progress::new(start);
        (1..=10_000).for_each(|index| progress.mark(index, time(index)));
        assert!(progress.state().marks.len() <= MARKS_MAX);
        progress.reach(9_000);
        assert!((time(8_900)..=time(9_000)).contains(&progress.complete_at()));
        progress.reach(10_000);
        assert_eq!(progress.complete_at(), time(10_000));
    }
}
