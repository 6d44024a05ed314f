//! Brings the sums of sales up to date in the background, so that a report seldom has to.

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use pygmy_storage::{disk::level::STORED_SALES, query::View};
use tokio::time::Instant;

use crate::{Node, blocking::sum_sales};

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// With more entries between two checks, the store has a rush, and its sales come first.
const QUIET_ENTRIES_MAX: u64 = 400;
/// Fewer entries are left to the next report, because an update rewrites whole chunks.
const UNSUMMED_ENTRIES_MIN: u64 = 50;
/// While writes go on, an update is followed by a rest of this many times its duration. Each return
/// of an old order changes another chunk, so even a few writes can make an update long.
const REST_FACTOR: u32 = 20;

/// Decides when an update may begin.
struct Pace {
    rest_until: Instant,
}

impl Pace {
    /// `entries` were applied since the last check.
    fn is_due(&self, entries: u64, now: Instant) -> bool {
        entries == 0 || entries <= QUIET_ENTRIES_MAX && now >= self.rest_until
    }

    fn note_update(&mut self, began: Instant, ended: Instant) {
        self.rest_until = self.rest_until.max(ended + (ended - began) * REST_FACTOR);
    }
}

/// Must be called within a tokio runtime.
pub(super) fn start(node: &Arc<Node>) {
    tokio::spawn(run(Arc::downgrade(node)));
}

/// Runs until the node is dropped.
async fn run(weak: Weak<Node>) {
    let mut last_index = weak.upgrade().map_or(0, |node| node.view().index());
    let mut pace = Pace { rest_until: Instant::now() };
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let Some(node) = weak.upgrade() else { return };
        let index = node.status().applied_index.unwrap_or(0);
        let (entries, began) = (index.saturating_sub(last_index), Instant::now());
        last_index = index;
        if pace.is_due(entries, began) {
            let updated = sum_sales(Arc::clone(node.read_views()), update);
            // A long update must not keep a node alive that has stopped.
            drop(node);
            // The failed read is in the log, and the next check tries again.
            updated.await.ok();
            pace.note_update(began, Instant::now());
        }
    }
}

fn update(view: Arc<View>) -> pygmy_storage::Result<()> {
    // Below this level, the sums would stay in memory.
    let is_stored = view.state.level() >= STORED_SALES;
    if is_stored && view.unsummed_entries()? >= UNSUMMED_ENTRIES_MIN {
        view.update_sales()?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds of an hour that go to updates of a second each.
    fn busy_seconds(entries_of_check: u64) -> u64 {
        let start = Instant::now();
        let (mut pace, mut now, mut busy) = (Pace { rest_until: start }, start, 0);
        while now < start + Duration::from_hours(1) {
            now += CHECK_INTERVAL;
            if pace.is_due(entries_of_check, now) {
                let began = now;
                now += Duration::from_secs(1);
                pace.note_update(began, now);
                busy += 1;
            }
        }
        busy
    }

    #[test]
    fn updates_beside_writes_take_a_twentieth_of_the_time() {
        assert!((150..=180).contains(&busy_seconds(200)));
    }

    #[test]
    fn rush_stops_updates_and_idle_store_needs_no_rest() {
        assert_eq!([busy_seconds(QUIET_ENTRIES_MAX + 1), busy_seconds(0)], [0, 1200]);
    }
}
