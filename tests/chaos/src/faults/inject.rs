//! Injects planned faults into a cluster.

mod environment;
mod members;
mod network;
mod processes;
mod rejoin;

use std::{cell::RefCell, collections::BTreeSet, rc::Rc, sync::Arc, time::Duration};

use anyhow::Result;
use tokio::{
    sync::{Mutex, Semaphore},
    task::JoinSet,
    time::{Instant, sleep, sleep_until},
};

use super::{Extent, FaultKind, Variant, partition::minority, plan::PlannedFault};
use crate::{
    cluster::{Cluster, Storage},
    history::{Clock, Moment},
};

/// The timeout for finding the leader that a fault affects.
const LEADER_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout for a node to be ready, if the plan waits for it.
const READY_TIMEOUT: Duration = Duration::from_secs(10);
/// A fault that starts later than planned by more than this is skipped, unless it is the first of
/// its kind. Otherwise the last faults would outlast the run.
const DELAY_MAX: Duration = Duration::from_secs(5);

/// The interval at which a condition is polled.
const POLL: Duration = Duration::from_millis(50);

/// A fault that has occurred.
#[derive(Debug, Clone)]
pub struct FaultEvent {
    /// The kind.
    pub kind: FaultKind,
    /// The details, if the kind leaves a choice.
    pub variant: Variant,
    /// The affected nodes.
    pub nodes: Vec<usize>,
    /// The start.
    pub start: Moment,
    /// The end. Nodes that were stopped run again, but may not be ready.
    pub end: Moment,
}

/// Injects faults and records them.
#[derive(Debug)]
pub struct Injector {
    cluster: Rc<Cluster>,
    storage: Storage,
    clock: Clock,
    /// One permit for each node that may be unavailable.
    slots: Arc<Semaphore>,
    /// The nodes that faults affect at present.
    busy: RefCell<BTreeSet<usize>>,
    /// Locked while the disks are full, and while a node joins, which needs disk space.
    disk_space: Mutex<()>,
    /// Locked by a fault that changes a member, or relies on unchanged ones. Taken before `slots`.
    members: Mutex<()>,
    events: RefCell<Vec<FaultEvent>>,
    problems: RefCell<Vec<String>>,
}

impl Injector {
    /// An injector for this cluster, whose nodes have these storage limits.
    pub fn new(cluster: Rc<Cluster>, storage: Storage, clock: Clock) -> Self {
        let slots = Arc::new(Semaphore::new(minority(cluster.len())));
        Self {
            cluster,
            storage,
            clock,
            slots,
            busy: RefCell::default(),
            disk_space: Mutex::default(),
            members: Mutex::default(),
            events: RefCell::default(),
            problems: RefCell::default(),
        }
    }

    /// The faults that have ended.
    pub fn events(&self) -> Vec<FaultEvent> {
        self.events.borrow().clone()
    }

    /// Nodes that reacted to a fault in another way than they must.
    pub fn problems(&self) -> Vec<String> {
        self.problems.borrow().clone()
    }

    /// Injects the planned faults. Returns when the last one has ended. Must be called within a
    /// `LocalSet`.
    ///
    /// A fault waits while a minority is unavailable, because recovery may take longer than
    /// planned.
    pub async fn run(self: Rc<Self>, faults: Vec<PlannedFault>) -> Result<()> {
        let began = Instant::now();
        let mut running = JoinSet::new();
        for fault in faults {
            running.spawn_local(Rc::clone(&self).inject(began + fault.at, fault));
        }
        while let Some(ended) = running.join_next().await {
            ended??;
        }
        Ok(())
    }

    async fn inject(self: Rc<Self>, at: Instant, fault: PlannedFault) -> Result<()> {
        sleep_until(at).await;
        if fault.kind.is_environmental() {
            return self.change_environment(&fault).await;
        }
        let joins =
            matches!(fault.kind, FaultKind::FailedSync | FaultKind::OldCopy | FaultKind::NameInUse);
        let _members = match joins || fault.kind.changes_member() {
            true => Some(self.members.lock().await),
            false => None,
        };
        let wanted = match fault.extent {
            Extent::Environment => 0,
            Extent::One => 1,
            Extent::All => minority(self.cluster.len()),
        };
        let wanted = u32::try_from(wanted).expect("a cluster has few nodes");
        // The semaphore is fair, so faults start in the order of the plan.
        let _slots = match wanted {
            0 => None,
            _ => Some(Arc::clone(&self.slots).acquire_many_owned(wanted).await?),
        };
        if at.elapsed() > DELAY_MAX && self.has_occurred(fault.kind) {
            return Ok(());
        }
        if fault.kind.stops_all() {
            return self.stop_all(&fault).await;
        }
        if fault.extent == Extent::Environment {
            self.change_running_member(&fault).await;
            return Ok(());
        }
        let Some(victim) = self.victim(&fault).await else {
            // The fault does not count as injected. A run without an injected fault of a requested
            // kind is void.
            return Ok(());
        };
        match fault.kind {
            FaultKind::Partition => self.partition(&fault, victim).await,
            FaultKind::OpenFiles => self.open_connections(&fault, victim).await,
            FaultKind::FailedSync => self.fail_syncs(&fault, victim).await?,
            FaultKind::OldCopy => self.restore_old_copy(&fault, victim).await?,
            FaultKind::NameInUse => self.join_as(&fault, victim).await?,
            FaultKind::Demote => self.demote(&fault, victim).await,
            FaultKind::Remove => self.remove(&fault, victim).await?,
            FaultKind::Replace => self.replace(&fault, victim).await?,
            _ => self.interrupt(&fault, victim).await?,
        }
        if fault.await_ready {
            // The end of the run reports a node that does not become ready.
            let _ = self.cluster.await_ready(victim, READY_TIMEOUT).await;
        }
        self.busy.borrow_mut().remove(&victim);
        Ok(())
    }

    fn has_occurred(&self, kind: FaultKind) -> bool {
        self.events.borrow().iter().any(|event| event.kind == kind)
    }

    /// The node that the fault is planned for, even if another fault affects it.
    async fn target(&self, fault: &PlannedFault) -> Option<usize> {
        if !fault.of_leader {
            return Some(fault.victim);
        }
        self.cluster.await_leader(LEADER_TIMEOUT).await.map(|(leader, _term)| leader)
    }

    /// Chooses the node that the fault affects, and marks it as busy.
    async fn victim(&self, fault: &PlannedFault) -> Option<usize> {
        let (nodes, deadline) = (self.cluster.len(), Instant::now() + LEADER_TIMEOUT);
        // A fault of the leader has no substitute. It waits until the leader is free.
        let candidates = if fault.of_leader { 1 } else { nodes };
        while Instant::now() < deadline {
            let wanted = self.target(fault).await?;
            let mut candidates = (0..candidates).map(|step| (wanted + step) % nodes);
            if let Some(victim) = candidates.find(|node| self.busy.borrow_mut().insert(*node)) {
                return Some(victim);
            }
            sleep(POLL).await;
        }
        None
    }

    /// Records that a node did not react to a fault as it must.
    fn problem(&self, node: usize, problem: &str) {
        self.problems.borrow_mut().push(format!("{}: {problem}", self.cluster.name(node)));
    }

    /// Records a fault that ends now.
    fn record(&self, fault: &PlannedFault, nodes: Vec<usize>, start: Moment) {
        let (kind, variant) = (fault.kind, fault.variant);
        let event = FaultEvent { kind, variant, nodes, start, end: self.clock.now() };
        self.events.borrow_mut().push(event);
    }
}
