//! Runs the background tasks of a node, and turns the end of one into a warning.

use std::{sync::Arc, time::Duration};

use pygmy_base::task::spawn;
use pygmy_raft::production::Node;

/// Shorter than the time for which the status shows a warning.
const WARNING_INTERVAL: Duration = Duration::from_secs(2);

/// Spawns a task that must run until the node shuts down. If it returns or panics before that, the
/// node warns until its restart. `what` names the task, as in "the backup schedule".
pub(crate) fn supervise(
    node: &Arc<Node>,
    what: &'static str,
    task: impl Future<Output = ()> + Send + 'static,
) {
    let node = Arc::downgrade(node);
    drop(spawn(warn_of_end(what, task, move |warning| {
        node.upgrade().filter(|node| !node.is_draining()).map(|node| node.warn(warning)).is_some()
    })));
}

/// Runs a task, and then calls `warn` until that returns false.
async fn warn_of_end(
    what: &'static str,
    task: impl Future<Output = ()> + Send + 'static,
    warn: impl Fn(String) -> bool,
) {
    let how = if spawn(task).await.is_ok() { "has ended" } else { "has panicked" };
    loop {
        // First, because a fault ends the tasks too, and must stay the last line of the log.
        tokio::time::sleep(WARNING_INTERVAL).await;
        if !warn(format!("{what} {how}; read the log of this member, and restart it")) {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn ended_task_is_warned_of_until_shutdown() {
        for (panics, how) in [(false, "the task has ended;"), (true, "the task has panicked;")] {
            let warnings = RefCell::new(Vec::new());
            let warn = |warning| {
                warnings.borrow_mut().push(warning);
                warnings.borrow().len() < 3
            };
            warn_of_end("the task", async move { assert!(!panics) }, warn).await;
            assert_eq!(warnings.take().iter().filter(|text| text.starts_with(how)).count(), 3);
        }
    }
}
