//! Monitors the node's disk: the free space, whether it completes writes, and whether the data
//! directory was replaced.
//!
//! Members have the same log on mostly equal disks, so their disks fill up at about the same time.
//! A node therefore refuses writes of clients while there is still space for everything else:
//! votes, heartbeats, checkpoints, and entries in flight. It accepts writes again once there is
//! space.
//!
//! | free space | reaction |
//! |---|---|
//! | below a tenth of the disk, and below [`WARN_BYTES_MAX`] | a warning |
//! | below [`LOW_BYTES`] | a leader transfers leadership to a member with more space |
//! | below [`FULL_BYTES`], or no spare segment for the log | a leader refuses writes of clients |
//! | none, and the log's last segment is nearly full | a follower refuses entries |
//!
//! A disk hangs if it does not complete a write within [`PENDING_CHECKS_MAX`] checks, or if too
//! many entries wait for it ([`LogStore::writer_lags`]). While the leader's disk hangs, the other
//! members still commit its entries. The leader transfers leadership to one of them. It refuses
//! writes of clients after that, and earlier if too many entries wait in its memory.
//!
//! [`LOW_BYTES`]: crate::disk_state::LOW_BYTES
//! [`LogStore::writer_lags`]: crate::log_store::LogStore::writer_lags

use std::{
    collections::BTreeMap,
    sync::{
        OnceLock, Weak,
        atomic::{AtomicBool, AtomicU8, AtomicU64, Ordering},
    },
    time::Duration,
};

use openraft::type_config::TypeConfigExt;
use parking_lot::Mutex;
use pygmy_storage::{Error, disk::Space};

use crate::{
    disk_state::{DiskState, FULL_BYTES},
    environment::Environment,
    member::NodeId,
    node::{Node, after},
    peer::Transport,
    proposal::WriteError,
    sabotage,
    types::TypeConfig,
};

/// The interval of space checks. Writes in between use the log's spare segment.
const SPACE_INTERVAL: Duration = Duration::from_millis(200);
/// The data directory is checked with every fifth space check.
const SPACE_CHECKS_PER_DIRECTORY_CHECK: u64 = 5;
/// The interval of checks whether the disk hangs.
const HANG_INTERVAL: Duration = Duration::from_secs(1);
/// The disk hangs when this many checks in a row have found the same write pending, one in each
/// [`HANG_INTERVAL`]. A pause of the whole process counts as one check.
const PENDING_CHECKS_MAX: u32 = 5;

/// The operator is warned when less than a tenth of the disk is free, and less than
/// [`WARN_BYTES_MAX`].
const WARN_SHARE: u64 = 10;
const WARN_BYTES_MAX: u64 = 4 << 30;

/// The disk counts as full unless this much space is preallocated for the log.
const LOG_AHEAD_BYTES: u64 = 8 << 20;
/// A follower refuses entries unless this much space is preallocated for its log. The rest is for
/// votes.
const LOG_RESERVE_BYTES: u64 = 1 << 20;

/// The known disk states.
#[derive(Debug, Default)]
pub(in crate::node) struct Disk {
    /// This node's [`DiskState`], as an index into [`DiskState::ALL`].
    own: AtomicU8,
    /// The number of space checks that have begun.
    space_checks: AtomicU64,
    /// Whether the log has space for votes only.
    log_is_full: AtomicBool,
    /// Whether the disk does not complete writes.
    hangs: AtomicBool,
    /// Whether too many entries wait for the disk.
    log_lags: AtomicBool,
    /// Whether this node has transferred leadership because its disk hangs.
    has_transferred: AtomicBool,
    /// The other members that answered the last survey.
    others: Mutex<BTreeMap<NodeId, DiskState>>,
    /// Why the node must stop.
    fault: OnceLock<String>,
}

impl Disk {
    pub(super) fn state(&self) -> DiskState {
        let index = usize::from(self.own.load(Ordering::Acquire));
        DiskState::ALL.get(index).copied().unwrap_or_default()
    }

    /// Whether the node must refuse entries from a leader.
    pub(in crate::node) fn log_is_full(&self) -> bool {
        self.log_is_full.load(Ordering::Acquire)
    }

    /// Whether the node must refuse all appends from a leader, because its disk does not complete
    /// writes.
    pub(in crate::node) fn hangs(&self) -> bool {
        self.hangs.load(Ordering::Relaxed)
    }

    /// Records that this node has begun to transfer leadership.
    pub(in crate::node) fn record_transfer(&self) {
        self.has_transferred.store(self.hangs(), Ordering::Relaxed);
    }

    /// Whether this node has transferred leadership while its disk hangs. Its Raft core still
    /// reports it as the leader.
    pub(in crate::node) fn has_transferred(&self) -> bool {
        self.has_transferred.load(Ordering::Relaxed)
    }

    /// Whether the node must refuse writes of clients, because its disk does not complete writes.
    fn refuses_clients(&self) -> bool {
        self.log_lags.load(Ordering::Relaxed) || self.has_transferred()
    }

    /// The disk fault that stopped the node, if any.
    pub(in crate::node) fn fault(&self) -> Option<String> {
        self.fault.get().cloned()
    }
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// The state of this node's disk.
    pub fn disk_state(&self) -> DiskState {
        self.health.disk.state()
    }

    /// The disk space of this node; `None` for a volume without limit.
    ///
    /// Errors: the operating system does not report it.
    pub fn disk_space(&self) -> pygmy_storage::Result<Option<Space>> {
        self.volume.space()
    }

    /// On the leader: checks that the cluster has disk space for a write of a client.
    ///
    /// Errors: [`WriteError::DiskFull`] if this node's disk is full, or if the voters with disk
    /// space are no majority. [`WriteError::Overloaded`] if this node's disk hangs.
    pub(in crate::node) fn check_disk_space(&self) -> Result<(), WriteError> {
        if self.health.disk.refuses_clients() {
            return Err(WriteError::Overloaded);
        }
        if sabotage::active(sabotage::STOP_WHEN_FULL) {
            return Ok(());
        }
        if self.health.disk.state() == DiskState::Full {
            return Err(WriteError::disk_full(self.name()));
        }
        let others = self.health.disk.others.lock();
        if others.values().all(|state| *state != DiskState::Full) {
            return Ok(());
        }
        let voters: Vec<_> = self.members().into_iter().filter(|(.., voter)| *voter).collect();
        let is_full = |id: &NodeId| others.get(id) == Some(&DiskState::Full);
        let full: Vec<&str> = voters
            .iter()
            .filter(|(id, ..)| is_full(id))
            .map(|(_, member, _)| member.name.as_str())
            .collect();
        match (voters.len() - full.len()) * 2 > voters.len() {
            true => Ok(()),
            false => Err(WriteError::disk_full(&full.join(", "))),
        }
    }

    /// Updates the state of this node's disk, and preallocates space for the log.
    async fn check_space(&self) -> Option<Space> {
        self.health.disk.space_checks.fetch_add(1, Ordering::Relaxed);
        let (volume, log) = (self.volume.clone(), self.log.clone());
        let check = E::offload(move || {
            // Any error counts as missing space.
            let allocates = |bytes| log.allocate(bytes).is_ok();
            let ahead = allocates(LOG_AHEAD_BYTES);
            volume.space().map(|space| (space, ahead, ahead || allocates(LOG_RESERVE_BYTES)))
        });
        let (space, ahead, reserve) = match check.await {
            Ok(result) => result,
            Err(error) => {
                tracing::debug!(%error, "the free disk space is unknown");
                return None;
            }
        };
        self.health.disk.log_is_full.store(!reserve, Ordering::Release);
        let free_bytes = space.map_or(u64::MAX, |space| space.free_bytes);
        let (before, state) =
            (self.health.disk.state(), self.health.disk.state().next(free_bytes, ahead));
        if state == before {
            return space;
        }
        let index = DiskState::ALL.iter().position(|known| *known == state).unwrap_or(0);
        self.health.disk.own.store(u8::try_from(index).unwrap_or(0), Ordering::Release);
        let free_mb = free_bytes >> 20;
        match state {
            DiskState::Full => tracing::error!(
                free_mb,
                "the disk is full: writes are refused until there is space; reads continue"
            ),
            DiskState::Low => tracing::warn!(
                free_mb,
                refused_below_mb = FULL_BYTES >> 20,
                "the disk is nearly full: writes will be refused"
            ),
            DiskState::Enough => tracing::info!(free_mb, "the disk has enough space again"),
        }
        space
    }

    /// Stops the node if its data directory was removed or replaced.
    async fn check_directory(&self) {
        let volume = self.volume.clone();
        match E::offload(move || volume.check()).await {
            Ok(()) => {}
            Err(error @ Error::Replaced { .. }) => self.stop_after_disk_fault(&error).await,
            Err(error) => tracing::warn!(%error, "the data directory cannot be checked"),
        }
    }

    /// Stops the node because of a disk fault. [`stopped`](Self::stopped) returns the fault.
    pub(in crate::node) async fn stop_after_disk_fault(&self, fault: &Error) {
        tracing::error!(error = %fault, "disk fault; this node must stop");
        // Only the first fault is recorded.
        let _ = self.health.disk.fault.set(fault.to_string());
        self.shut_down_core().await;
    }

    /// Takes the disk states of the other members from the last survey, and warns about full disks.
    pub(super) fn compare_disks(&self) {
        let mut answered: BTreeMap<NodeId, DiskState> =
            self.answers().iter().map(|(id, answer)| (*id, answer.hello.disk)).collect();
        answered.remove(&self.id());
        self.health.disk.others.lock().clone_from(&answered);
        let own = self.health.disk.state();
        for (id, member, _) in self.members() {
            let state = if id == self.id() { Some(own) } else { answered.get(&id).copied() };
            let problem = match state.unwrap_or_default() {
                DiskState::Enough => continue,
                DiskState::Low => "is nearly full: without more space, writes will be refused",
                DiskState::Full => "is full: writes may be refused until there is space",
            };
            self.warnings.show(format!("the disk of {} {problem}", member.name));
        }
    }

    /// Updates whether this node's disk hangs. Does not use the disk.
    fn check_log_writer(&self, write: &mut Pending, space_check: &mut Pending) {
        let lags = self.log.writer_lags();
        let is_overdue = write.is_overdue(self.log.pending_write());
        let is_stuck =
            space_check.is_overdue(Some(self.health.disk.space_checks.load(Ordering::Relaxed)));
        // On a full disk, the log waits for space. But such a disk still answers space checks.
        let hangs =
            lags || (is_overdue && (self.health.disk.state() != DiskState::Full || is_stuck));
        self.health.disk.log_lags.store(lags, Ordering::Relaxed);
        self.health.disk.has_transferred.fetch_and(hangs, Ordering::Relaxed);
        match (self.health.disk.hangs.swap(hangs, Ordering::Relaxed), hangs) {
            (false, true) => tracing::error!("the disk does not complete writes"),
            (true, false) => tracing::info!("the disk completes writes again"),
            (true, true) | (false, false) => {}
        }
        if hangs {
            self.warnings.show(format!("the disk of {} does not complete writes", self.name()));
        }
    }
}

/// Whether the operator should act, long before writes are refused.
fn is_filling_up(Space { free_bytes, total_bytes }: Space) -> bool {
    free_bytes < WARN_BYTES_MAX.min(total_bytes / WARN_SHARE)
}

/// The last observed operation of the disk that was pending.
#[derive(Debug, Default)]
struct Pending {
    number: Option<u64>,
    /// The number of checks in a row that found it pending, after the first one.
    checks: u32,
}

impl Pending {
    /// Records the number of the pending operation, and returns whether it takes too long.
    fn is_overdue(&mut self, number: Option<u64>) -> bool {
        self.checks = if number.is_some() && number == self.number { self.checks + 1 } else { 0 };
        self.number = number;
        self.checks >= PENDING_CHECKS_MAX
    }
}

/// Checks whether this node's disk hangs. Runs until the node is dropped or stops.
pub(super) async fn run_hang_check<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    let (mut write, mut space_check) = Default::default();
    while let Some(node) = after(&node, HANG_INTERVAL).await {
        node.check_log_writer(&mut write, &mut space_check);
    }
}

/// Checks the disk periodically. Runs until the node is dropped or stops.
pub(super) async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    for check in 0u64.. {
        let Some(node) = node.upgrade() else { return };
        if node.is_stopping() {
            return;
        }
        // The worse states have warnings of their own.
        if node.check_space().await.is_some_and(is_filling_up)
            && node.disk_state() == DiskState::Enough
        {
            let name = node.name();
            node.warnings.note(format!("the disk of {name} is over 90 % full; free or add space"));
        }
        if check.is_multiple_of(SPACE_CHECKS_PER_DIRECTORY_CHECK) {
            node.check_directory().await;
        }
        drop(node);
        TypeConfig::<E>::sleep(SPACE_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tenth_of_small_disk_is_warned_of() {
        let warns = |free_gb: u64, total_gb: u64| {
            is_filling_up(Space { free_bytes: free_gb << 30, total_bytes: total_gb << 30 })
        };
        assert!(warns(1, 20) && warns(3, 1000));
        assert!(!warns(2, 20) && !warns(50, 1000));
    }

    #[test]
    fn only_unchanged_pending_write_is_overdue() {
        let mut pending = Pending::default();
        assert!((0..100).all(|_| !pending.is_overdue(None)), "an idle disk does not hang");
        assert!((0..100).all(|number| !pending.is_overdue(Some(number))), "a slow disk continues");
        let checks = (1..100).find(|_| pending.is_overdue(Some(7)));
        assert_eq!(checks, Some(PENDING_CHECKS_MAX + 1));
        assert!(!pending.is_overdue(Some(9)));
    }
}
