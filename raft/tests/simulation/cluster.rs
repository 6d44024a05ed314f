//! The simulated cluster: three nodes with their disks in one network.

use std::{
    cmp,
    future::Future,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicU8, AtomicU64, Ordering},
    },
    time::Duration,
};

use pygmy_raft::{
    member::{Member, NodeId, Role},
    node::{Node, Settings, Timing},
    state_machine::CheckpointPolicy,
};
use pygmy_storage::{
    command::Policy,
    level::Level,
    volume::{self, MemoryVolume},
};
use tokio::sync::oneshot;

use crate::{
    Fault,
    disk::Disk,
    network::{Listener, Network, SimNode, SimTransport},
    oracle::Oracle,
    runtime::{Chance, Scope, Sim, lock},
    trace::Trace,
};

pub(crate) const NODES: usize = 3;
/// The offsets of the nodes' clocks, except for the wrong one.
const SKEW_MS: [i64; NODES] = [0, -40, 30];
/// The possible offsets of the wrong clock, in both directions: a minute, an hour, longer than the
/// retention of idempotency keys, and 20 years.
const WRONG_MS: [i64; 4] = [60_000, 3_600_000, 90_000_000, 20 * 365 * 86_400_000];

/// A simulated cluster with its environment. Nodes are addressed by slot, from 0.
pub(crate) struct SimCluster {
    pub(crate) seed: u64,
    pub(crate) trace: Arc<Trace>,
    pub(crate) oracle: Arc<Oracle>,
    pub(crate) network: Arc<Network>,
    /// The scope of all tasks outside the nodes: clients, faults, messages in flight.
    pub(crate) scope: Arc<Scope>,
    pub(crate) chance: Chance,
    /// The slot of the node with the wrong clock, and the clock's offset.
    wrong_clock: Mutex<(usize, i64)>,
    /// Chooses the version that a node is started with.
    versions: Chance,
    members: Vec<(NodeId, Member)>,
    slots: [Slot; NODES],
    /// The injected fault that the oracle must detect.
    fault: Fault,
}

#[derive(Default)]
struct Slot {
    volume: Mutex<MemoryVolume>,
    running: Mutex<Option<Incarnation>>,
    starts: AtomicU64,
    /// The feature level that the node's version supports; 0 before its first start.
    level: AtomicU8,
    /// Whether the node has ever run the newest version.
    upgraded: AtomicBool,
}

/// A node process, from its start to its end.
#[derive(Clone)]
struct Incarnation {
    scope: Arc<Scope>,
    disk: Disk,
    /// `None` until the node has started.
    node: Option<Arc<SimNode>>,
    /// Whether the node is being stopped on purpose.
    stopping: Arc<AtomicBool>,
}

/// Why a request to a node has no answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NoAnswer {
    /// The node is stopped: the request had no effect.
    Down,
    /// The node crashed during the request, which may have had an effect.
    Lost,
}

/// How a node ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum End {
    /// The process is killed. Everything that it has written remains.
    Kill,
    /// The power fails. Of the unsynced writes, the first ones remain, up to a random number.
    PowerCut,
}

impl SimCluster {
    pub(crate) fn new(seed: u64, fault: Fault) -> Arc<Self> {
        let trace = Arc::new(Trace::new());
        let oracle = Oracle::new(trace.clone());
        // The name seeds the scope's random decisions.
        let scope = Scope::new("world".to_owned(), 0, seed, &trace);
        let network = Network::new(seed, scope.clone(), oracle.clone());
        let members = (1..=NODES as u64).map(|id| (id, member(id))).collect();
        let (chance, versions) = (Chance::new(seed, "faults"), Chance::new(seed, "versions"));
        let slots = Default::default();
        Arc::new(Self {
            seed,
            trace,
            oracle,
            network,
            scope,
            chance,
            wrong_clock: Mutex::new((2, WRONG_MS[1])),
            versions,
            members,
            slots,
            fault,
        })
    }

    pub(crate) fn address(&self, slot: usize) -> &str {
        &self.members[slot].1.peer
    }

    /// Starts a node on its disk, unless it is running.
    pub(crate) fn start(self: &Arc<Self>, slot: usize) {
        let state = &self.slots[slot];
        let mut running = lock(&state.running);
        if running.is_some() {
            return;
        }
        let number = state.starts.fetch_add(1, Ordering::Relaxed);
        let name = format!("{}.{number}", self.address(slot));
        let level = self.choose_level(slot);
        self.trace.event(format!("start {name} with feature level {level}"));
        let scope = Scope::new(name, self.skew_ms(slot), self.seed, &self.trace);
        let disk = Disk::new(lock(&state.volume).clone(), self.fault == Fault::LyingDisk);
        let stopping = Arc::new(AtomicBool::new(false));
        let incarnation = Incarnation { scope, disk, node: None, stopping };
        *running = Some(incarnation.clone());
        drop(running);
        drop(incarnation.scope.clone().spawn(run_node(self.clone(), slot, incarnation)));
    }

    /// Whether clocks jump. Then all nodes run the newest version, because the first release trusts
    /// the leader's clock. With the other seeds, members have different versions.
    pub(crate) fn has_jumping_clocks(&self) -> bool {
        !self.seed.is_multiple_of(2)
    }

    fn skew_ms(&self, slot: usize) -> i64 {
        let (wrong, by) = *lock(&self.wrong_clock);
        if wrong == slot { by } else { SKEW_MS[slot] }
    }

    /// Makes the clock of a node wrong, and corrects the previous wrong clock.
    pub(crate) fn jump_clock(&self, slot: usize) {
        let by = WRONG_MS[self.chance.index(WRONG_MS.len())];
        let by = if self.chance.percent(50) { by } else { -by };
        self.trace.event(format!("the clock of node {slot} is off by {by} ms"));
        self.trace.count("clocks jumped");
        *lock(&self.wrong_clock) = (slot, by);
        for slot in 0..NODES {
            if let Some(incarnation) = self.incarnation(slot) {
                incarnation.scope.set_skew_ms(self.skew_ms(slot));
            }
        }
    }

    /// Chooses the version that a node is started with, and returns its feature level. A downgrade
    /// is possible while another node has never run the newest version: the cluster's level cannot
    /// have been raised yet.
    fn choose_level(&self, slot: usize) -> Level {
        let Slot { level, upgraded, .. } = &self.slots[slot];
        let others = self.slots.iter().enumerate().filter(|(other, _)| *other != slot);
        let may_be_old = others.into_iter().any(|(_, o)| !o.upgraded.load(Ordering::Relaxed));
        let chosen = match !self.has_jumping_clocks() && may_be_old && self.versions.percent(70) {
            true => Level::FIRST,
            false => Level::LATEST,
        };
        if chosen == Level::LATEST {
            upgraded.store(true, Ordering::Relaxed);
        }
        let before = level.swap(chosen.number(), Ordering::Relaxed);
        match chosen.number().cmp(&before) {
            cmp::Ordering::Less => self.trace.count("members downgraded"),
            cmp::Ordering::Greater if before > 0 => self.trace.count("members upgraded"),
            _ => {}
        }
        chosen
    }

    /// Restarts all nodes with an earlier version with the newest one.
    pub(crate) async fn upgrade_all(self: &Arc<Self>) {
        self.slots.iter().for_each(|state| state.upgraded.store(true, Ordering::Relaxed));
        for (slot, state) in self.slots.iter().enumerate() {
            if state.level.load(Ordering::Relaxed) < Level::LATEST.number() {
                self.stop(slot).await;
                // A node that is still starting cannot be stopped gracefully.
                self.crash(slot, End::Kill);
                self.start(slot);
            }
        }
    }

    /// Crashes a node, if it is running.
    pub(crate) fn crash(&self, slot: usize, end: End) {
        let state = &self.slots[slot];
        let Some(incarnation) = lock(&state.running).take() else { return };
        self.trace.event(format!("{end:?} {}", self.address(slot)));
        self.trace.count("crashes");
        self.network.stop_listening(self.address(slot));
        incarnation.disk.switch_off();
        incarnation.scope.kill();
        let mut volume = lock(&state.volume);
        if end == End::PowerCut {
            let kept = |unsynced: usize| match self.fault {
                Fault::LyingDisk => 0,
                Fault::None | Fault::ForgottenDisk => self.chance.index(unsynced + 1),
            };
            volume.power_cut(kept);
        }
        if self.fault == Fault::ForgottenDisk
            && let Ok(Some(identity)) = volume::read_file(&*volume, "identity")
        {
            *volume = MemoryVolume::new();
            volume::write_file(&*volume, "identity", &identity).expect("memory cannot fail");
        }
    }

    /// Stops a node gracefully, like an operator.
    pub(crate) async fn stop(&self, slot: usize) {
        let Some(incarnation) = self.incarnation(slot) else { return };
        self.trace.event(format!("stop {}", self.address(slot)));
        incarnation.stopping.store(true, Ordering::Relaxed);
        let stopped = self.ask(slot, |node| async move {
            node.transfer_leadership().await;
            node.stop().await;
        });
        if stopped.await.is_ok() {
            self.trace.count("graceful stops");
            self.crash(slot, End::PowerCut);
        }
    }

    fn incarnation(&self, slot: usize) -> Option<Incarnation> {
        lock(&self.slots[slot].running).clone()
    }

    /// The node, if it has started.
    pub(crate) fn node(&self, slot: usize) -> Option<Arc<SimNode>> {
        self.incarnation(slot)?.node
    }

    pub(crate) fn leader(&self) -> Option<usize> {
        (0..NODES).find(|slot| self.node(*slot).is_some_and(|node| node.is_leader()))
    }

    /// The longest that a disk operation takes.
    pub(crate) fn set_disk_ms(&self, slot: usize, longest: u64) {
        if let Some(incarnation) = self.incarnation(slot) {
            incarnation.scope.set_disk_ms(longest);
        }
    }

    /// Cuts a node's power after this many disk operations; `None` for never.
    pub(crate) fn set_fuse(&self, slot: usize, operations: Option<u64>) {
        if let Some(incarnation) = self.incarnation(slot) {
            incarnation.disk.set_fuse(operations);
        }
    }

    /// Whether the power of a running node was cut by [`set_fuse`](Self::set_fuse).
    pub(crate) fn has_no_power(&self, slot: usize) -> bool {
        self.incarnation(slot).is_some_and(|incarnation| incarnation.disk.is_off())
    }

    /// Runs a request to a node in the node's scope: a crash of the node aborts it.
    pub(crate) async fn ask<T, F>(
        &self,
        slot: usize,
        request: impl FnOnce(Arc<SimNode>) -> F + Send,
    ) -> Result<T, NoAnswer>
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        let Some(Incarnation { scope, node: Some(node), .. }) = self.incarnation(slot) else {
            return Err(NoAnswer::Down);
        };
        let (done, answered) = oneshot::channel();
        let work = request(node);
        drop(scope.spawn(async move {
            let _ = done.send(work.await);
        }));
        answered.await.map_err(|_| NoAnswer::Lost)
    }

    /// Ends all nodes and tasks.
    pub(crate) fn end(&self) {
        for state in &self.slots {
            if let Some(incarnation) = lock(&state.running).take() {
                incarnation.scope.kill();
            }
        }
        for (_, member) in &self.members {
            self.network.stop_listening(&member.peer);
        }
        self.scope.kill();
    }

    fn settings(&self, slot: usize) -> Settings {
        Settings {
            member: self.members[slot].1.clone(),
            bootstrap: self.members.clone(),
            join: false,
            learner: false,
            cluster_name: "simulated".to_owned(),
            secret: "a secret of the simulation".to_owned(),
            timing: Timing {
                heartbeat: Duration::from_millis(40),
                election_min: Duration::from_millis(150),
                election_max: Duration::from_millis(300),
            },
            checkpoint: CheckpointPolicy { entries: 20, interval: Duration::from_millis(400) },
            snapshot_entries: 60,
            keep_log_entries: 10,
            // On every second member, bytes cause snapshots before the number of entries does.
            log_limit_bytes: if slot % 2 == 1 { 4 << 10 } else { 1 << 30 },
            log_cache_bytes: 4 << 10,
            policy: Policy { key_limit: 100_000 + slot as u64, ..Policy::default() },
            failure_window: Duration::from_millis(500),
            waiting_max: 256,
            version: "simulated".to_owned(),
            level: Level::new(self.slots[slot].level.load(Ordering::Relaxed)),
            raise_level_after: Duration::ZERO,
        }
    }
}

fn member(id: NodeId) -> Member {
    Member {
        name: format!("node{id}"),
        api: format!("api{id}"),
        peer: format!("node{id}"),
        roles: [Role::Catalog, Role::Order].into(),
    }
}

/// Starts a node and runs it until it stops, in its own scope.
async fn run_node(cluster: Arc<SimCluster>, slot: usize, incarnation: Incarnation) {
    let Incarnation { scope, disk, stopping, .. } = incarnation;
    let address = cluster.address(slot).to_owned();
    let transport = SimTransport {
        from: address.clone(),
        incarnation: format!("{scope:?}"),
        network: cluster.network.clone(),
    };
    let started = Node::<Sim, _>::start(Arc::new(disk.clone()), cluster.settings(slot), transport);
    let node = match started.await {
        Ok(node) => node,
        Err(error) => {
            let expected = disk.is_off();
            cluster.trace.expect(expected, || format!("{address} does not start: {error}"));
            return;
        }
    };
    if let Some(incarnation) = &mut *lock(&cluster.slots[slot].running) {
        incarnation.node = Some(node.clone());
    }
    cluster.network.listen(&address, Listener { node: node.clone(), scope: scope.clone() });
    let establishing = {
        let (node, cluster, disk, address) =
            (node.clone(), cluster.clone(), disk.clone(), address.clone());
        async move {
            if let Err(error) = node.establish().await {
                let expected = disk.is_off();
                cluster.trace.expect(expected, || format!("{address} must not take part: {error}"));
            }
        }
    };
    drop(scope.spawn(establishing));
    let reason = node.stopped().await;
    let expected = disk.is_off() || stopping.load(Ordering::Relaxed);
    cluster.trace.expect(expected, || format!("the Raft core of {address} stopped: {reason}"));
}
