//! Fault injection: the kinds of the seed's [profile](crate::profile), in any overlap.

use std::{sync::Arc, time::Duration};

use openraft_rt::AsyncRuntime;
use pygmy_raft::{
    member_change::{Action, Control},
    node::Freshness,
};
use pygmy_storage::{
    disk::{self, Volume},
    model::Command,
    persist::store,
};

use crate::{
    clients,
    cluster::{End, SimCluster},
    disk::{FULL_FREE_BYTES, LOW_FREE_BYTES},
    operator,
    profile::Kind,
    runtime::Runtime,
    slot::host,
};

/// The possible offsets of wrong clocks, in both directions: none, a minute, an hour, longer than
/// the retention of idempotency keys, and 20 years.
const WRONG_MS: [i64; 5] = [0, 60_000, 3_600_000, 90_000_000, 20 * 365 * 86_400_000];

/// Injects faults, and ends most of them after a delay.
#[derive(Clone)]
pub(crate) struct Nemesis {
    pub(crate) cluster: Arc<SimCluster>,
    /// After this time no fault begins or ends.
    pub(crate) until: Duration,
}

impl Nemesis {
    pub(crate) async fn inject_faults(self) {
        let SimCluster { chance, profile, trace, .. } = &*self.cluster;
        // Once by itself, because beside other faults a successor is seldom elected in time.
        if profile.has(Kind::LateReplies) {
            hold_replies(self.cluster.clone()).await;
        }
        // These take seconds and need healthy members, so the loop alone seldom completes one.
        for (kind, latest_ms) in [(Kind::OldCopy, 400), (Kind::LostDisk, 3000)] {
            if profile.has(kind) {
                let (nemesis, slot) = (self.clone(), chance.index(profile.nodes));
                self.later(200, latest_ms, move |_| nemesis.inject(kind, slot));
            }
        }
        loop {
            Runtime::sleep(chance.millis(50, 400)).await;
            let Some(kind) = profile.choose(chance).filter(|_| trace.is_before(self.until)) else {
                return;
            };
            let leader = self.cluster.leader().filter(|_| chance.percent(40));
            let slot = leader.unwrap_or_else(|| chance.index(profile.nodes));
            trace.event(format!("{kind:?} at {}", host(slot)));
            self.inject(kind, slot);
        }
    }

    fn inject(&self, kind: Kind, slot: usize) {
        let cluster = self.cluster.clone();
        let SimCluster { chance, network, profile, trace, .. } = &*self.cluster;
        let end = if chance.percent(60) { End::PowerCut } else { End::Kill };
        let other = (slot + 1 + chance.index(profile.nodes - 1)) % profile.nodes;
        match kind {
            Kind::Crash => {
                cluster.crash(slot, end);
                // Some downtimes are so long that the node needs a snapshot afterwards.
                let (from, to) = if chance.percent(30) { (1500, 3000) } else { (20, 800) };
                self.later(from, to, move |cluster| cluster.start(slot));
            }
            Kind::CrashAll => {
                trace.count("crashes of all nodes");
                for slot in cluster.slots() {
                    cluster.crash(slot, end);
                    self.later(20, 400, move |cluster| cluster.start(slot));
                }
            }
            Kind::PowerCutInOperation => cluster.set_fuse(slot, Some(chance.within(1, 60))),
            Kind::Stop => self.spawn(async move {
                cluster.stop(slot).await;
                Runtime::sleep(Duration::from_millis(100)).await;
                cluster.start(slot);
            }),
            Kind::Isolation => {
                trace.count("nodes isolated");
                let way = chance.index(4);
                cluster.isolate(slot, way != 0, way != 1);
                self.later(200, 2500, move |cluster| cluster.reconnect(slot));
            }
            Kind::CutLink => {
                trace.count("links cut");
                network.cut(host(slot), host(other));
                self.later(200, 4000, move |cluster| {
                    cluster.network.restore(host(slot), host(other))
                });
            }
            Kind::LateReplies => self.spawn(hold_replies(cluster)),
            Kind::UnreliableNetwork => {
                trace.count("unreliable networks");
                network.set_unreliable(chance.within(0, 30), 20, chance.within(5, 150));
                self.later(200, 1000, |cluster| cluster.network.set_reliable());
            }
            Kind::SlowDisk => {
                trace.count("slow disks");
                cluster.set_disk_ms(slot, chance.within(20, 150));
                self.later(200, 1000, move |cluster| cluster.set_disk_ms(slot, 3));
            }
            Kind::HangingDisk => {
                trace.count("hanging disks");
                cluster.set_hanging(slot, true);
                self.later(500, 8000, move |cluster| cluster.set_hanging(slot, false));
            }
            // Disks fill up together. These stay nearly full.
            Kind::LowDisks => {
                trace.count("nearly full disks");
                for each in cluster.slots() {
                    cluster.set_free_bytes(each, (each != other).then_some(LOW_FREE_BYTES));
                }
            }
            Kind::FullDisk => {
                trace.count("full disks");
                cluster.set_free_bytes(slot, Some(FULL_FREE_BYTES[chance.index(2)]));
                self.later(300, 3000, move |cluster| cluster.set_free_bytes(slot, None));
            }
            Kind::DamagedSnapshot => {
                let nemesis = Self { cluster, until: self.until };
                // Most of the time, no snapshot is older than the checkpoint of its node.
                self.spawn(async move {
                    while nemesis.cluster.trace.is_before(nemesis.until)
                        && [slot, other].iter().all(|at| nemesis.damage_snapshot(*at).is_none())
                    {
                        Runtime::sleep(Duration::from_millis(200)).await;
                    }
                });
            }
            Kind::Transfer => {
                let Some(leader) = cluster.leader() else { return };
                trace.count("leadership transfers");
                self.spawn(async move {
                    let _ = cluster
                        .ask(leader, |node| async move { node.transfer_leadership().await })
                        .await;
                });
            }
            Kind::WrongClocks => {
                trace.count("clocks jumped");
                let by = WRONG_MS[chance.index(WRONG_MS.len())];
                // Nothing tells a new cluster that a clock is behind, while another is missing.
                let is_behind = cluster.is_formed() && chance.percent(40);
                cluster.set_wrong_clocks(if is_behind { -by } else { by });
            }
            Kind::FastClock => {
                trace.count("fast monotonic clocks");
                let slot = profile.wrong_clocks[chance.index(profile.wrong_clocks.len())];
                let gain_ms = chance.within(500, 2000);
                self.spawn(async move { cluster.speed_up_clock(slot, gain_ms).await });
            }
            Kind::OldCopy => self.spawn(operator::restore_old_copy(cluster, slot)),
            Kind::LostDisk => self.spawn(operator::lose_disk(cluster, slot)),
            Kind::ChangeOfVoters => {
                let slots = profile.changeable();
                let target = slots.start + chance.index(slots.len());
                let action = [Action::Remove, Action::Demote, Action::Promote][chance.index(3)];
                self.spawn(async move { operator::change(&cluster, slot, action, target).await });
            }
            Kind::Drain => self.spawn(async move {
                operator::change(&cluster, other, Action::Control(Control::Drain), slot).await;
                Runtime::sleep(cluster.chance.millis(100, 3000)).await;
                operator::change(&cluster, other, Action::Control(Control::Resume), slot).await;
            }),
            Kind::Move => operator::move_node(&cluster, slot),
        }
    }

    /// Deletes the snapshot of a node, or flips one of its bits. The node must have a checkpoint
    /// with the same entries: otherwise it has lost data. `None` if it has none.
    fn damage_snapshot(&self, slot: usize) -> Option<()> {
        let SimCluster { chance, trace, .. } = &*self.cluster;
        let node = self.cluster.node(slot)?;
        let volume = self.cluster.slot(slot).volume.clone();
        let (name, header, _) = store::newest_snapshot(&volume).unwrap()?;
        if header.applied >= Some(node.read_views().checkpointed()) {
            return None;
        }
        trace.count("snapshots damaged");
        let mut bytes = disk::read_file(&volume, &name).unwrap().unwrap();
        let at = chance.index(if chance.percent(30) { 40 } else { bytes.len() });
        bytes[at] ^= 1;
        match chance.percent(20) {
            true => volume.remove_file(&name).unwrap(),
            false => volume.corrupt_file(&name, bytes),
        }
        Some(())
    }

    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        drop(self.cluster.scope.spawn(task));
    }

    /// Runs an action after a delay in a range of milliseconds, unless the faults have ended.
    fn later(&self, from: u64, to: u64, action: impl FnOnce(&Arc<SimCluster>) + Send + 'static) {
        let Self { cluster, until } = self.clone();
        let delay = cluster.chance.millis(from, to);
        self.spawn(async move {
            Runtime::sleep(delay).await;
            if cluster.trace.is_before(until) {
                action(&cluster);
            }
        });
    }
}

/// Holds the links of the leader for about as long as an election takes, while it gets reads. The
/// replies to it then arrive one after the other, and the requests later.
async fn hold_replies(cluster: Arc<SimCluster>) {
    let SimCluster { chance, network, scope, trace, .. } = &*cluster;
    let Some(leader) = cluster.leader() else { return };
    let others = || cluster.slots().filter(|slot| *slot != leader).map(host);
    trace.count("late replies");
    let until = trace.now() + chance.millis(600, 1400);
    // A lull, because a leader sends appends without entries only while it has no new writes.
    cluster.slot(leader).avoided_until = until;
    Runtime::sleep(chance.millis(0, 100)).await;
    others().for_each(|other| network.hold_at_entries(host(leader), other));
    let timeout = Duration::from_millis(10);
    drop(
        cluster
            .ask(leader, |node| async move { node.write(None, Command::Tick, timeout).await })
            .await,
    );
    while trace.is_before(until) {
        drop(scope.spawn(clients::read_once(cluster.clone(), leader, Freshness::Linearizable)));
        Runtime::sleep(chance.millis(10, 60)).await;
    }
    for other in others() {
        network.release_replies(host(leader), other);
        Runtime::sleep(chance.millis(0, 20)).await;
    }
    others().for_each(|other| network.release_requests(host(leader), other));
}

/// Crashes nodes whose power was cut by a fuse, and restarts them after a delay.
pub(crate) async fn restart_after_power_cuts(cluster: Arc<SimCluster>) {
    loop {
        Runtime::sleep(Duration::from_millis(5)).await;
        for slot in cluster.slots().filter(|slot| cluster.has_no_power(*slot)) {
            cluster.trace.count("power cuts during disk operations");
            cluster.restart_later(slot, End::PowerCut);
        }
    }
}
