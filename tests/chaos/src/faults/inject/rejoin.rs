//! Faults of data and names: a member must stop and joins again with an empty directory, or the
//! cluster must refuse another node.

use anyhow::Result;
use tokio::time::{Duration, Instant, sleep};

use super::{Injector, LEADER_TIMEOUT, POLL};
use crate::faults::plan::PlannedFault;

/// The timeout for a node to be ready, and again for it to become a voter.
const JOIN_TIMEOUT: Duration = Duration::from_secs(30);
/// The timeout for an index in a node's status to grow.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(10);
/// The least number of entries that an older copy lacks.
const ENTRIES_LOST: u64 = 100;

impl Injector {
    /// Fails the syncs of a node. It must stop, because the contents of its disk are unknown.
    pub(super) async fn fail_syncs(&self, fault: &PlannedFault, victim: usize) -> Result<()> {
        let _disk_space = self.disk_space.lock().await;
        let (start, node) = (self.clock.now(), self.cluster.node(victim));
        node.expect_exit();
        self.cluster.controls(victim).fail_syncs(true)?;
        match node.exited().await {
            Ok(Some(status)) if !status.success() => {}
            other => self.problem(victim, &format!("its syncs failed, and its exit was {other:?}")),
        }
        self.cluster.controls(victim).fail_syncs(false)?;
        sleep(fault.hold).await;
        self.join_again(victim).await?;
        self.record(fault, vec![victim], start);
        Ok(())
    }

    /// Starts a node with an older copy of its directory, which lacks entries that the node has
    /// acknowledged. It must stop.
    pub(super) async fn restore_old_copy(&self, fault: &PlannedFault, victim: usize) -> Result<()> {
        let _disk_space = self.disk_space.lock().await;
        if self.cluster.await_serving(JOIN_TIMEOUT).await.is_err() {
            return Ok(());
        }
        let (start, node) = (self.clock.now(), self.cluster.node(victim));
        self.kill(victim).await;
        let copy = self.cluster.copy_data(victim)?;
        let leader = self.cluster.await_leader(LEADER_TIMEOUT).await;
        node.start()?;
        let has_acknowledged = self.await_entries(victim).await.is_some();
        self.kill(victim).await;
        // With the copy, the node can vote for a candidate that lacks the same entries. So a
        // majority without this node must have them.
        let is_safe = match leader {
            Some((leader, _term)) => self.await_commit(leader).await.is_some(),
            None => false,
        };
        if !has_acknowledged || !is_safe {
            return node.start();
        }
        self.cluster.restore_data(victim, &copy)?;
        node.start()?;
        node.expect_exit();
        let exited = node.exited().await;
        // Another leader detects it only if the lost entries were synced early enough: the nodes
        // tell each other every second what they have synced.
        let is_detectable = leader == self.cluster.leader().await;
        let has_stopped = matches!(&exited, Ok(Some(status)) if !status.success());
        if is_detectable && !has_stopped {
            self.problem(victim, &format!("its directory is too old, and its exit was {exited:?}"));
        }
        sleep(fault.hold).await;
        self.join_again(victim).await?;
        if is_detectable {
            self.record(fault, vec![victim], start);
        }
        Ok(())
    }

    /// Starts another node with the name of a running member. The cluster must refuse it.
    pub(super) async fn join_as(&self, fault: &PlannedFault, victim: usize) -> Result<()> {
        if self.cluster.await_ready(victim, JOIN_TIMEOUT).await.is_err() {
            return Ok(());
        }
        let start = self.clock.now();
        let namesake = self.cluster.namesake(victim, self.storage)?;
        namesake.start_with(&["--join"])?;
        let exited = namesake.exited().await;
        let log = namesake.log_tail();
        let is_refused = matches!(&exited, Ok(Some(status)) if !status.success())
            && log.contains("stop it first");
        if !is_refused {
            let problem = format!("another node joined with its name; exit: {exited:?}\n{log}");
            self.problem(victim, &problem);
        }
        self.record(fault, vec![victim], start);
        Ok(())
    }

    /// Waits until the log of a started node has grown.
    async fn await_entries(&self, index: usize) -> Option<()> {
        self.cluster.await_ready(index, JOIN_TIMEOUT).await.ok()?;
        let wanted = self.log_index(index, "last_log_index").await? + ENTRIES_LOST;
        self.await_index(index, "last_log_index", wanted).await
    }

    /// Waits until a leader has committed a new entry. Then a majority of the running members has
    /// all earlier entries, too.
    async fn await_commit(&self, leader: usize) -> Option<()> {
        let last = self.log_index(leader, "last_log_index").await?;
        self.await_index(leader, "applied_index", last + 1).await
    }

    async fn await_index(&self, index: usize, name: &str, wanted: u64) -> Option<()> {
        let deadline = Instant::now() + PROGRESS_TIMEOUT;
        while self.log_index(index, name).await.is_none_or(|found| found < wanted) {
            if Instant::now() >= deadline {
                return None;
            }
            sleep(POLL).await;
        }
        Some(())
    }

    /// An index in the status of a node.
    async fn log_index(&self, index: usize, name: &str) -> Option<u64> {
        self.cluster.status(index).await?[name].as_u64()
    }

    /// Starts a node with an empty directory, and waits until it is a voter.
    pub(super) async fn join_again(&self, index: usize) -> Result<()> {
        self.cluster.empty(index)?;
        self.cluster.node(index).start_with(&["--join"])?;
        let joined = async {
            self.cluster.await_ready(index, JOIN_TIMEOUT).await?;
            self.cluster.await_voters(JOIN_TIMEOUT).await?;
            self.await_committed_vote(index).await
        };
        if let Err(error) = joined.await {
            self.problem(index, &format!("it does not return with --join: {error:#}"));
        }
        Ok(())
    }
}
