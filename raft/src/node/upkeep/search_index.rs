//! Updates the search index in the background, after the entries are applied.

use std::{
    future::Future,
    sync::{Arc, Weak},
    time::Duration,
};

use openraft::type_config::TypeConfigExt;

use crate::{environment::Environment, node::Node, peer::Transport, types::TypeConfig};

/// The interval of checks for changed items. Results do not depend on it: a search checks the items
/// that changed since the last update one by one.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// The index counts as unused after this many checks without a search: 10 s.
const UNUSED_CHECKS: u32 = 50;

/// An unused index is updated only at every 25th check, every 5 s. Several changes of an item then
/// cost one update, and the next search has few items to check one by one.
const UNUSED_UPDATE_CHECKS: u32 = 25;

/// Decides when the index is updated.
#[derive(Debug, Default)]
struct UpdateSchedule {
    /// The number of checks since the last search.
    checks_unused: u32,
}

impl UpdateSchedule {
    /// Whether an update is due at this check. `is_used`: there was a search since the last check.
    fn is_due(&mut self, is_used: bool) -> bool {
        self.checks_unused = if is_used { 0 } else { self.checks_unused.saturating_add(1) };
        self.checks_unused < UNUSED_CHECKS
            || self.checks_unused.is_multiple_of(UNUSED_UPDATE_CHECKS)
    }
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Maintains the search index until the node is dropped or its Raft core has stopped. A node
    /// that serves no searches does not need it, and saves the memory.
    ///
    /// Until the first index is complete, a search checks every item.
    pub fn maintain_search_index(self: &Arc<Self>) -> impl Future<Output = ()> + Send + use<E, T> {
        run(Arc::downgrade(self))
    }
}

async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    let mut is_first = true;
    let mut schedule = UpdateSchedule::default();
    loop {
        {
            let Some(node) = node.upgrade() else { return };
            if node.is_stopping() {
                return;
            }
            let read_views = node.read_views.clone();
            drop(node);
            let began = TypeConfig::<E>::now();
            let updated = read_views.clone();
            if schedule.is_due(read_views.take_index_requested())
                && E::offload(move || updated.update_search_index()).await
                && let Some(index) = read_views.search_index().filter(|_| is_first)
            {
                is_first = false;
                let took = TypeConfig::<E>::now() - began;
                tracing::info!(bytes = index.bytes(), ?took, "built the search index");
            }
        }
        TypeConfig::<E>::sleep(CHECK_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unused_index_is_updated_seldom() {
        let mut schedule = UpdateSchedule::default();
        let due = |schedule: &mut UpdateSchedule, checks: u32| {
            (0..checks).filter(|_| schedule.is_due(false)).count()
        };
        assert!(schedule.is_due(true));
        assert_eq!(due(&mut schedule, UNUSED_CHECKS - 1), 49, "used within the last 10 s");
        assert_eq!(due(&mut schedule, 100), 4, "unused");
        assert!(schedule.is_due(true), "used again");
        assert_eq!(due(&mut schedule, 10), 10);
    }
}
