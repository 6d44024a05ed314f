//! Faults of the environment, during which all members continue to work: clocks, slow links and
//! syncs, full disks, lost answers.

use anyhow::Result;
use tokio::time::{Duration, Instant, sleep};

use super::{DELAY_MAX, Injector, READY_TIMEOUT};
use crate::{
    cluster::{Condition, Relaying},
    faults::{FaultKind, Variant, plan::PlannedFault},
};

/// The interval at which a condition is polled.
const POLL: Duration = Duration::from_millis(50);

/// The time in which requests of the facade still arrive, and their answers are lost.
const LOSING: Duration = Duration::from_millis(100);

impl Injector {
    pub(super) async fn change_environment(&self, fault: &PlannedFault) -> Result<()> {
        if fault.kind == FaultKind::DiskFull {
            return self.fill_disks(fault).await;
        }
        if fault.kind == FaultKind::LostAnswers {
            self.lose_answers(fault).await;
            return Ok(());
        }
        let Some(target) = self.target(fault).await else { return Ok(()) };
        let (start, nodes) = (self.clock.now(), self.cluster.len());
        let affected: Vec<usize> = match fault.variant {
            Variant::Slow(slow) if slow.everywhere => (0..nodes).collect(),
            _ => vec![target],
        };
        match fault.variant {
            Variant::Clock(change) => {
                change.apply(self.cluster.controls(target), fault.hold).await?;
            }
            Variant::Slow(slow) if fault.kind == FaultKind::SlowLink => {
                let is_affected =
                    |from: usize, to: usize| affected.contains(&from) || affected.contains(&to);
                let pairs = (0..nodes).flat_map(|from| (0..nodes).map(move |to| (from, to)));
                let directions: Vec<(usize, usize)> =
                    pairs.filter(|(from, to)| from != to && is_affected(*from, *to)).collect();
                self.cluster.proxies().delay(&directions, slow.delay_ms);
                sleep(fault.hold).await;
                self.cluster.proxies().delay(&directions, 0);
            }
            Variant::Slow(slow) => {
                self.delay_syncs(&affected, i64::try_from(slow.delay_ms)?)?;
                sleep(fault.hold).await;
                self.delay_syncs(&affected, 0)?;
            }
            Variant::Only | Variant::Partition(_) => return Ok(()),
        }
        self.record(fault, affected, start);
        Ok(())
    }

    /// Loses the answers to the facade, and then refuses its retries for a time.
    async fn lose_answers(&self, fault: &PlannedFault) {
        let Some(facade) = self.cluster.lossy_facade() else { return };
        let start = self.clock.now();
        facade.relay(Relaying::RequestsOnly);
        sleep(LOSING).await;
        facade.relay(Relaying::Nothing);
        sleep(fault.hold).await;
        facade.relay(Relaying::Everything);
        self.record(fault, (0..self.cluster.len()).collect(), start);
    }

    fn delay_syncs(&self, nodes: &[usize], delay_ms: i64) -> Result<()> {
        nodes.iter().try_for_each(|node| self.cluster.controls(*node).delay_syncs(delay_ms))
    }

    /// Fills the disks of all nodes for a time. The nodes must report it, and resume by themselves
    /// when there is space again.
    async fn fill_disks(&self, fault: &PlannedFault) -> Result<()> {
        let due = Instant::now();
        let _disk_space = self.disk_space.lock().await;
        if due.elapsed() > DELAY_MAX && self.has_occurred(fault.kind) {
            return Ok(());
        }
        let start = self.clock.now();
        self.cluster.disk().fill()?;
        self.await_disks(true).await;
        sleep(fault.hold).await;
        self.cluster.disk().free()?;
        self.record(fault, (0..self.cluster.len()).collect(), start);
        self.await_disks(false).await;
        Ok(())
    }

    /// Waits until each ready node reports whether its disk is full.
    async fn await_disks(&self, is_full: bool) {
        let deadline = Instant::now() + READY_TIMEOUT;
        for (index, node) in self.cluster.nodes().iter().enumerate() {
            while node.condition() == Condition::Up
                && let Some(status) = self.cluster.status(index).await
                && (status["disk"]["room"] == "full") != is_full
            {
                if Instant::now() >= deadline {
                    let (state, disk) = (if is_full { "full" } else { "free" }, &status["disk"]);
                    self.problem(index, &format!("the disk is {state}, and it reports {disk}"));
                    break;
                }
                sleep(POLL).await;
            }
        }
    }
}
