//! The simulated cluster: three or five nodes with their disks in one network.

use std::{
    cmp,
    future::Future,
    ops::Range,
    sync::{
        Arc, Mutex, MutexGuard,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use openraft_rt::AsyncRuntime;
use pygmy_raft::{
    node::{Node, Settings},
    state_machine::CheckpointPolicy,
};
use pygmy_storage::{
    disk::{self, Level, MemoryVolume},
    model::Policy,
};
use tokio::sync::oneshot;

use crate::{
    Fault,
    disk::{Disk, LOW_FREE_BYTES},
    network::{Listener, Network, SimNode, SimTransport},
    oracle::Oracle,
    profile::Profile,
    runtime::{Chance, Runtime, Scope, Sim},
    slot::{Incarnation, Slot, host},
    trace::{Trace, lock},
};

pub(crate) const CLUSTER_NAME: &str = "simulated";
pub(crate) const SECRET: &str = "a secret of the simulation";
/// The offsets of the nodes' clocks while they are right.
const SKEW_MS: [i64; 5] = [0, -40, 30, 10, -20];
/// The offset of the wrong clocks at the start.
const FIRST_WRONG_MS: i64 = 3_600_000;

/// A simulated cluster with its environment. Nodes are addressed by slot, from 0.
pub(crate) struct SimCluster {
    pub(crate) seed: u64,
    pub(crate) profile: Profile,
    pub(crate) trace: Arc<Trace>,
    pub(crate) oracle: Arc<Oracle>,
    pub(crate) network: Arc<Network>,
    /// The scope of all tasks outside the nodes: clients, faults, messages in flight.
    pub(crate) scope: Arc<Scope>,
    pub(crate) chance: Chance,
    /// The slot whose member has lost its data, or will, until it is replaced.
    pub(crate) lost: Mutex<Option<usize>>,
    /// Chooses the version that a node is started with.
    versions: Chance,
    slots: Vec<Mutex<Slot>>,
    /// The injected fault that the oracle must detect.
    pub(crate) fault: Fault,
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
    pub(crate) fn new(seed: u64, profile: Profile, fault: Fault) -> Arc<Self> {
        let trace = Arc::new(Trace::new());
        let oracle = Oracle::new(trace.clone());
        // The name seeds the scope's random decisions.
        let scope = Scope::new("world".to_owned(), 0, seed, &trace);
        trace.event(format!("{profile:?}"));
        let network = Network::new(seed, profile.snapshot_time, scope.clone(), oracle.clone());
        let (chance, versions) = (Chance::new(seed, "faults"), Chance::new(seed, "versions"));
        let slot = |n: usize| Mutex::new(Slot { skew_ms: SKEW_MS[n], ..Slot::default() });
        let (slots, lost) = ((0..profile.nodes).map(slot).collect(), Mutex::default());
        let cluster = Self {
            seed,
            profile,
            trace,
            oracle,
            network,
            scope,
            chance,
            lost,
            versions,
            slots,
            fault,
        };
        cluster.set_wrong_clocks(FIRST_WRONG_MS);
        Arc::new(cluster)
    }

    pub(crate) fn slots(&self) -> Range<usize> {
        0..self.profile.nodes
    }

    pub(crate) fn slot(&self, slot: usize) -> MutexGuard<'_, Slot> {
        lock(&self.slots[slot])
    }

    /// Starts a node on its disk, unless it is running or held down.
    pub(crate) fn start(self: &Arc<Self>, slot: usize) {
        if self.incarnation(slot).is_some() || self.slot(slot).is_held_down {
            return;
        }
        let level = self.choose_level(slot);
        let mut state = self.slot(slot);
        let (name, address) = (format!("{}.{}", host(slot), state.starts), state.member(slot).peer);
        state.starts += 1;
        self.trace.event(format!("start {name} at {address} with feature level {level}"));
        let scope = Scope::new(name, state.skew_ms, self.seed, &self.trace);
        scope.set_hanging(state.condition.hangs.load(Ordering::Relaxed));
        let is_lying = self.fault == Fault::LyingDisk;
        let disk = Disk::new(state.volume.clone(), state.condition.clone(), is_lying);
        let stopping = Arc::new(AtomicBool::new(false));
        let incarnation = Incarnation { scope, disk, address, node: None, stopping };
        state.running = Some(incarnation.clone());
        drop(state);
        drop(incarnation.scope.clone().spawn(run_node(self.clone(), slot, incarnation)));
    }

    /// Sets the offset of the wrong clocks.
    pub(crate) fn set_wrong_clocks(&self, by_ms: i64) {
        self.trace.event(format!("the wrong clocks are off by {by_ms} ms"));
        self.profile.wrong_clocks.iter().for_each(|slot| self.set_clock(*slot, by_ms));
    }

    /// Sets the offset of one wall clock.
    pub(crate) fn set_clock(&self, slot: usize, by_ms: i64) {
        let mut state = self.slot(slot);
        state.skew_ms = SKEW_MS[slot] + by_ms;
        state.running.iter().for_each(|running| running.scope.set_skew_ms(state.skew_ms));
    }

    /// Lets the monotonic clock of a node run a quarter faster, until it has gained this much.
    pub(crate) async fn speed_up_clock(&self, slot: usize, gain_ms: u64) {
        self.trace.event(format!("the monotonic clock of {} gains {gain_ms} ms", host(slot)));
        for _ in 0..gain_ms / 25 {
            Runtime::sleep(Duration::from_millis(100)).await;
            self.incarnation(slot).inspect(|running| running.scope.gain(25));
        }
    }

    /// Chooses the version that a node is started with, and returns its feature level. A downgrade
    /// is possible while another node has never run the newest version: the cluster's level cannot
    /// have been raised yet.
    fn choose_level(&self, slot: usize) -> Level {
        let may_be_old = self.slots().any(|other| other != slot && !self.slot(other).upgraded);
        let old = self.profile.old_level.filter(|_| may_be_old && self.versions.percent(70));
        let (chosen, mut state) = (old.unwrap_or(Level::LATEST), self.slot(slot));
        state.upgraded |= chosen == Level::LATEST;
        let before = std::mem::replace(&mut state.level, chosen.number());
        match chosen.number().cmp(&before) {
            cmp::Ordering::Less => self.trace.count("members downgraded"),
            cmp::Ordering::Greater if before > 0 => self.trace.count("members upgraded"),
            _ => {}
        }
        chosen
    }

    /// Restarts all nodes with an earlier version with the newest one.
    pub(crate) async fn upgrade_all(self: &Arc<Self>) {
        self.slots().for_each(|slot| self.slot(slot).upgraded = true);
        for slot in self.slots() {
            if self.slot(slot).level < Level::LATEST.number() {
                self.stop(slot).await;
                // A node that is still starting cannot be stopped gracefully.
                self.crash(slot, End::Kill);
                self.start(slot);
            }
        }
    }

    /// Crashes a node, if it is running and not protected. If its host survives, the others notice
    /// the exit, and a leader is replaced by a fast fail-over.
    pub(crate) fn crash(&self, slot: usize, end: End) {
        if self.slot(slot).is_protected {
            return;
        }
        let id = self.node(slot).map(|node| node.id());
        self.kill(slot, end);
        if let (Some(id), End::Kill) = (id, end) {
            self.network.close_connections(&host(slot), id);
        }
    }

    /// Ends the process of a node, if it is running.
    pub(crate) fn kill(&self, slot: usize, end: End) {
        let Some(incarnation) = self.slot(slot).running.take() else { return };
        self.trace.event(format!("{end:?} {}", host(slot)));
        self.trace.count("crashes");
        self.network.stop_listening(&incarnation.address);
        incarnation.disk.switch_off();
        incarnation.scope.kill();
        let volume = &mut self.slot(slot).volume;
        if end == End::PowerCut {
            let kept = |unsynced: usize| match self.fault {
                Fault::LyingDisk => 0,
                Fault::None | Fault::ForgottenDisk | Fault::CarelessClerk => {
                    self.chance.index(unsynced + 1)
                }
            };
            volume.power_cut(kept);
        }
        if self.fault == Fault::ForgottenDisk
            && let Ok(Some(identity)) = disk::read_file(&*volume, "identity")
        {
            *volume = MemoryVolume::new();
            disk::write_file(&*volume, "identity", &identity).expect("memory cannot fail");
        }
    }

    /// Ends the process of a node, and starts it after a delay, like a service manager.
    pub(crate) fn restart_later(self: &Arc<Self>, slot: usize, end: End) {
        let (cluster, delay) = (self.clone(), self.chance.millis(20, 500));
        drop(self.scope.spawn(async move {
            Runtime::sleep(delay).await;
            cluster.start(slot);
        }));
        self.kill(slot, end);
    }

    /// Stops a node gracefully, like an operator.
    pub(crate) async fn stop(&self, slot: usize) {
        let is_protected = self.slot(slot).is_protected;
        let Some(incarnation) = self.incarnation(slot).filter(|_| !is_protected) else { return };
        self.trace.event(format!("stop {}", host(slot)));
        let stopped = self.ask(slot, |node| {
            incarnation.stopping.store(true, Ordering::Relaxed);
            async move {
                node.transfer_leadership().await;
                node.stop().await;
            }
        });
        if stopped.await.is_ok() {
            self.trace.count("graceful stops");
            self.crash(slot, End::PowerCut);
        }
    }

    fn incarnation(&self, slot: usize) -> Option<Incarnation> {
        self.slot(slot).running.clone()
    }

    /// The node, if it has started.
    pub(crate) fn node(&self, slot: usize) -> Option<Arc<SimNode>> {
        self.incarnation(slot)?.node
    }

    /// The node, if it has started and will go on running.
    pub(crate) fn healthy_node(&self, slot: usize) -> Option<Arc<SimNode>> {
        let Incarnation { node, disk, stopping, .. } = self.incarnation(slot)?;
        node.filter(|_| !disk.is_off() && !stopping.load(Ordering::Relaxed))
    }

    pub(crate) fn leader(&self) -> Option<usize> {
        self.slots().find(|slot| self.node(*slot).is_some_and(|node| node.is_leader()))
    }

    /// Whether a running node knows that the cluster was bootstrapped and has a log time.
    pub(crate) fn is_formed(&self) -> bool {
        self.slots().filter_map(|slot| self.node(slot)).any(|n| n.view().state.policy_is_set())
    }

    /// The status and the members of each node, for a violation.
    pub(crate) fn describe(&self) -> String {
        let describe = |node: Arc<SimNode>| {
            let members = node.members().into_iter().map(|(id, m, voter)| (id, m.peer, voter));
            let members: Vec<_> = members.collect();
            let (name, id, level) = (node.name(), node.id(), node.level());
            format!("\n      {name} {id} level {level} {:?} {members:?}", node.status())
        };
        self.slots().filter_map(|slot| self.node(slot)).map(describe).collect()
    }

    /// Cuts the outgoing links of a node, the incoming ones, or both.
    pub(crate) fn isolate(&self, slot: usize, outgoing: bool, incoming: bool) {
        self.trace
            .event(format!("isolate {}: outgoing {outgoing}, incoming {incoming}", host(slot)));
        for other in self.slots().filter(|other| *other != slot) {
            if outgoing {
                self.network.cut(host(slot), host(other));
            }
            if incoming {
                self.network.cut(host(other), host(slot));
            }
        }
    }

    /// Restores all links of a node.
    pub(crate) fn reconnect(&self, slot: usize) {
        for other in self.slots() {
            self.network.restore(host(slot), host(other));
            self.network.restore(host(other), host(slot));
        }
    }

    /// The longest that a disk operation takes.
    pub(crate) fn set_disk_ms(&self, slot: usize, longest: u64) {
        let state = self.slot(slot);
        if let Some(running) = state.running.as_ref().filter(|_| !state.is_old_copy) {
            running.scope.set_disk_ms(longest);
        }
    }

    /// Makes a disk complete no operation, also after a restart.
    pub(crate) fn set_hanging(&self, slot: usize, hangs: bool) {
        let state = self.slot(slot);
        let hangs = hangs && !state.is_protected;
        state.condition.hangs.store(hangs, Ordering::Relaxed);
        state.running.iter().for_each(|running| running.scope.set_hanging(hangs));
    }

    /// Limits the free space of a disk; `None` for plenty.
    pub(crate) fn set_free_bytes(&self, slot: usize, bytes: Option<u64>) {
        let state = self.slot(slot);
        *lock(&state.condition.free_bytes) = bytes.filter(|_| !state.is_protected);
    }

    /// Cuts a node's power after this many disk operations; `None` for never.
    pub(crate) fn set_fuse(&self, slot: usize, operations: Option<u64>) {
        let state = self.slot(slot);
        let operations = operations.filter(|_| !state.is_protected);
        state.running.iter().for_each(|running| running.disk.set_fuse(operations));
    }

    /// Ends the faults of a disk. A nearly full one stays so.
    pub(crate) fn repair_disk(&self, slot: usize) {
        self.set_disk_ms(slot, 3);
        self.set_hanging(slot, false);
        self.set_fuse(slot, None);
        let state = self.slot(slot);
        lock(&state.condition.free_bytes).take_if(|bytes| *bytes < LOW_FREE_BYTES);
    }

    /// Whether the power of a running node was cut by [`set_fuse`](Self::set_fuse).
    pub(crate) fn has_no_power(&self, slot: usize) -> bool {
        self.slot(slot).running.as_ref().is_some_and(|running| running.disk.is_off())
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
        for slot in self.slots() {
            let Some(incarnation) = self.slot(slot).running.take() else { continue };
            incarnation.scope.kill();
            self.network.stop_listening(&incarnation.address);
        }
        self.scope.kill();
    }

    pub(crate) fn settings(&self, slot: usize) -> Settings {
        let mut member = self.slot(slot).member(slot);
        if self.slot(slot).has_wrong_address {
            member.peer.push_str("-wrong");
        }
        let members: Vec<_> = self.slots().map(|n| self.slot(n).member(n)).collect();
        let mut state = self.slot(slot);
        state.configured = members.iter().map(|member| member.peer.clone()).collect();
        let mut bootstrap: Vec<_> = (1..).zip(members).collect();
        bootstrap.retain(|(_, listed)| !state.lists_only_itself || listed.name == member.name);
        Settings {
            member,
            bootstrap,
            join: state.joins,
            learner: false,
            cluster_name: CLUSTER_NAME.to_owned(),
            secret: SECRET.to_owned(),
            timing: self.profile.timing,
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
            level: Level::new(state.level),
            raise_level_after: Duration::ZERO,
        }
    }

    /// Starts a node with an empty directory and `--join`.
    pub(crate) fn join_again(self: &Arc<Self>, slot: usize) {
        self.kill(slot, End::Kill);
        self.trace.event(format!("{} joins with an empty directory", host(slot)));
        self.trace.count("joins");
        self.slot(slot).empty();
        self.start(slot);
    }
}

/// Starts a node and runs it until it stops, in its own scope. Then does what its operator would.
async fn run_node(cluster: Arc<SimCluster>, slot: usize, incarnation: Incarnation) {
    let reason = serve(&cluster, slot, &incarnation).await;
    let Incarnation { disk, stopping, .. } = incarnation;
    if disk.is_off() || stopping.load(Ordering::Relaxed) {
        return;
    }
    cluster.trace.event(format!("{} has stopped: {reason}", host(slot)));
    let (is_old_copy, may_be_removed) = {
        let state = cluster.slot(slot);
        (state.is_old_copy, state.may_be_removed)
    };
    let is_removed = reason.contains("no member of its cluster any more");
    if is_old_copy && reason.contains("older than what this node has acknowledged") {
        cluster.slot(slot).is_held_down = true;
        cluster.kill(slot, End::Kill);
    } else if is_removed && may_be_removed {
        cluster.join_again(slot);
    } else if disk.has_refused_write()
        && cluster.node(slot).is_none_or(|node| node.cluster().is_none())
    {
        cluster.trace.count("starts that failed for lack of space");
        cluster.restart_later(slot, End::Kill);
    } else {
        cluster.trace.violation(format!("{} has stopped: {reason}", host(slot)));
    }
}

/// Returns why the node did not start, or has stopped.
async fn serve(cluster: &SimCluster, slot: usize, incarnation: &Incarnation) -> String {
    let Incarnation { scope, disk, address, .. } = incarnation;
    let is_old_copy = cluster.slot(slot).is_old_copy;
    let transport = SimTransport {
        from: host(slot),
        incarnation: format!("{scope:?}"),
        is_old_copy,
        network: cluster.network.clone(),
    };
    let started = Node::<Sim, _>::start(Arc::new(disk.clone()), cluster.settings(slot), transport);
    let node = match started.await {
        Ok(node) => node,
        Err(error) => return error.to_string(),
    };
    if let Some(incarnation) = &mut cluster.slot(slot).running {
        incarnation.node = Some(node.clone());
    }
    let listener = Listener { node: node.clone(), scope: scope.clone(), is_old_copy };
    cluster.network.listen(address, listener);
    tokio::select! {
        biased;
        reason = node.stopped() => reason,
        Err(error) = node.establish() => error.to_string(),
    }
}
