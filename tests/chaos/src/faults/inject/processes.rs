//! Faults of processes: SIGKILL, SIGSTOP and SIGTERM.

use anyhow::Result;
use tokio::time::{Duration, sleep};

use super::{Injector, READY_TIMEOUT};
use crate::faults::{FaultKind, plan::PlannedFault};

impl Injector {
    /// Kills, pauses or stops one node for a time.
    pub(super) async fn interrupt(&self, fault: &PlannedFault, victim: usize) -> Result<()> {
        let start = self.clock.now();
        let node = self.cluster.node(victim);
        match fault.kind {
            FaultKind::Pause | FaultKind::PauseLeader => {
                node.pause();
                sleep(fault.hold).await;
                node.resume();
            }
            FaultKind::Stop => {
                let is_graceful = self.is_ready(victim).await;
                node.terminate();
                self.await_exit(victim, is_graceful).await;
                sleep(fault.hold).await;
                node.start()?;
            }
            _ => {
                self.kill(victim).await;
                sleep(fault.hold).await;
                node.start()?;
            }
        }
        if fault.kind == FaultKind::KillAgain {
            sleep(fault.again_after).await;
            self.kill(victim).await;
            sleep(fault.again_after).await;
            node.start()?;
        }
        self.record(fault, vec![victim], start);
        Ok(())
    }

    /// Kills or stops all nodes for a time.
    pub(super) async fn stop_all(&self, fault: &PlannedFault) -> Result<()> {
        let mut are_graceful = vec![false; self.cluster.len()];
        if fault.kind == FaultKind::RestartAll {
            for (index, is_graceful) in are_graceful.iter_mut().enumerate() {
                *is_graceful = self.is_ready(index).await;
            }
        }
        let start = self.clock.now();
        for node in self.cluster.nodes() {
            // All signals are sent before any wait. Otherwise a node that runs longer could receive
            // and sync data that another one has only in memory.
            if fault.kind == FaultKind::KillAll { node.kill() } else { node.terminate() }
        }
        for (index, is_graceful) in are_graceful.into_iter().enumerate() {
            self.await_exit(index, is_graceful).await;
        }
        sleep(fault.hold).await;
        for index in &fault.start_order {
            self.cluster.node(*index).start()?;
            sleep(fault.stagger).await;
        }
        self.record(fault, (0..self.cluster.len()).collect(), start);
        if fault.await_ready {
            let _ = self.cluster.await_leader(READY_TIMEOUT).await;
        }
        Ok(())
    }

    /// Kills a node and waits for its exit.
    pub(super) async fn kill(&self, index: usize) {
        self.cluster.node(index).kill();
        self.await_exit(index, false).await;
    }

    /// Whether a node is ready. Before that, SIGTERM may end it without a graceful shutdown.
    async fn is_ready(&self, index: usize) -> bool {
        self.cluster.await_ready(index, Duration::ZERO).await.is_ok()
    }

    /// Waits for a node's exit, which must be successful after a graceful shutdown.
    async fn await_exit(&self, index: usize, is_graceful: bool) {
        match self.cluster.node(index).exited().await {
            Ok(Some(status)) if is_graceful && !status.success() => {
                self.problem(index, &format!("ended with {status} after SIGTERM"));
            }
            Ok(_) => {}
            Err(error) => self.problem(index, &format!("{error:#}")),
        }
    }
}
