//! Throttles replication to a follower that lags far behind.
//!
//! On a shared machine such a follower would take a CPU to itself, and requests would wait. So its
//! appends are sent one at a time, with the longest pauses that still let it catch up within
//! `CATCH_UP_TARGET`.

use std::time::Duration;

use openraft::{
    raft::AppendEntriesRequest,
    type_config::{TypeConfigExt, alias::InstantOf},
};

use crate::{environment::Environment, types::TypeConfig};

/// A follower that lacks more committed entries than this lags far behind.
const FAR_BEHIND_ENTRIES: u64 = 20_000;
/// The time in which it should catch up, if the shortest pauses allow it. Until then the cluster
/// may be closer to losing its majority.
const CATCH_UP_TARGET: Duration = Duration::from_secs(25);
/// The shortest and the longest pause, as multiples of the work before. With pauses as long as the
/// work, the follower uses about as much CPU as one that is caught up. With the longest, the others
/// are nearly as fast as without it.
const PAUSE_RATIO: std::ops::RangeInclusive<f64> = 0.5..=3.0;

/// A follower that is catching up.
pub(super) struct CatchUp<E: Environment> {
    began: InstantOf<TypeConfig<E>>,
    /// The commit index at that time.
    committed: u64,
}

impl<E: Environment> CatchUp<E> {
    /// The next step of a catch-up; `None` if this append brings the follower close to the end of
    /// the log.
    pub(super) fn next_step(
        catching_up: Option<Self>,
        append: &AppendEntriesRequest<TypeConfig<E>>,
    ) -> Option<(Self, Step)> {
        let last = append.entries.last()?.log_id.index;
        let committed = append.leader_commit.map_or(0, |id| id.index);
        let lacking = committed.saturating_sub(last);
        if lacking <= FAR_BEHIND_ENTRIES {
            return None;
        }
        let now = TypeConfig::<E>::now();
        let catch_up = catching_up.unwrap_or(Self { began: now, committed });
        let step = Step {
            entries: append.entries.len() as u64,
            lacking,
            elapsed: now - catch_up.began,
            arrived: committed.saturating_sub(catch_up.committed),
        };
        Some((catch_up, step))
    }
}

/// One append to a follower that lags far behind.
#[derive(Debug, Clone, Copy)]
pub(super) struct Step {
    entries: u64,
    /// The committed entries that it still lacks after this append.
    lacking: u64,
    /// The time since the catch-up began.
    elapsed: Duration,
    /// The entries that were committed since then, which it lacks as well.
    arrived: u64,
}

impl Step {
    /// The pause after this append, which took `work`.
    pub(super) fn pause(self, work: Duration) -> Duration {
        let Self { entries, lacking, elapsed, arrived } = self;
        let left = CATCH_UP_TARGET.saturating_sub(elapsed).max(Duration::from_millis(1));
        let arriving = arrived as f64 / elapsed.as_secs_f64().max(1.0);
        let needed = lacking as f64 / left.as_secs_f64() + arriving;
        let interval = Duration::from_secs_f64(entries as f64 / needed);
        interval
            .saturating_sub(work)
            .clamp(work.mul_f64(*PAUSE_RATIO.start()), work.mul_f64(*PAUSE_RATIO.end()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{environment::Tokio, peer::commit_index::tests::append};

    const WORK: Duration = Duration::from_millis(10);

    fn is_far(prev: u64, last: u64, committed: u64) -> bool {
        CatchUp::<Tokio>::next_step(None, &append(prev, last, committed)).is_some()
    }

    #[test]
    fn only_far_lagging_followers_are_throttled() {
        let far = FAR_BEHIND_ENTRIES;
        assert!(is_far(100, 200, 201 + far));
        assert!(!is_far(100, 200, 200 + far), "close to the end after this append");
        assert!(!is_far(100, 200, 150), "a usual append is ahead of the commit index");
        assert!(!is_far(100, 100, 200 + 2 * far), "an empty append");
    }

    #[test]
    fn pause_is_longest_that_meets_target() {
        let step = |lacking, elapsed, arrived| {
            let elapsed = Duration::from_secs(elapsed);
            Step { entries: 1000, lacking, elapsed, arrived }.pause(WORK).as_millis()
        };
        // It needs 40,000 entries a second, so 25 ms remain for 1,000.
        assert_eq!(step(1_000_000, 0, 0), 15);
        assert_eq!(step(600_000, 10, 0), 15, "the same rate");
        assert_eq!(step(300_000, 10, 200_000), 15, "half of the rate for new entries");
        assert_eq!(step(100_000, 0, 0), 30, "at most three times the work");
        assert_eq!(step(9_000_000, 0, 0), 5, "at least half of the work");
        assert_eq!(step(100_000, 50, 0), 5, "past the target");
    }

    #[tokio::test]
    async fn new_entries_count_from_first_append() {
        let first = append(0, 100, 500_000);
        let (catch_up, step) = CatchUp::<Tokio>::next_step(None, &first).unwrap();
        assert_eq!((step.entries, step.lacking, step.arrived), (100, 499_900, 0));
        let next = append(100, 300, 501_000);
        let (_, step) = CatchUp::next_step(Some(catch_up), &next).unwrap();
        assert_eq!((step.entries, step.lacking, step.arrived), (200, 500_700, 1000));
    }
}
