//! Brings the sums of sales up to date in the background, so that a report seldom has to.

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use pygmy_storage::{disk::level::STORED_SALES, query::View};

use crate::{Node, blocking::sum_sales};

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// With more entries between two checks, the store has a rush, and its sales come first.
const QUIET_ENTRIES_MAX: u64 = 400;
/// Fewer entries are left to the next report, because an update rewrites whole chunks.
const UNSUMMED_ENTRIES_MIN: u64 = 50;

/// Must be called within a tokio runtime.
pub(super) fn start(node: &Arc<Node>) {
    tokio::spawn(run(Arc::downgrade(node)));
}

/// Runs until the node is dropped.
async fn run(weak: Weak<Node>) {
    let mut last_index = weak.upgrade().map_or(0, |node| node.view().index());
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let Some(node) = weak.upgrade() else { return };
        let index = node.status().applied_index.unwrap_or(0);
        let is_quiet = index.saturating_sub(last_index) <= QUIET_ENTRIES_MAX;
        last_index = index;
        if is_quiet {
            let updated = sum_sales(Arc::clone(node.read_views()), update);
            // A long update must not keep a node alive that has stopped.
            drop(node);
            // The failed read is in the log, and the next check tries again.
            updated.await.ok();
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
