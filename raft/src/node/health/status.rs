//! The status of this node, and of the cluster as the leader sees it.

use std::{collections::BTreeSet, time::Duration};

use openraft::{async_runtime::watch::WatchReceiver, type_config::TypeConfigExt};
use pygmy_storage::disk::Level;

use crate::{
    environment::{Environment, millis},
    member::{ClusterId, Member, NodeId},
    node::Node,
    peer::{
        Transport,
        call::call,
        wire::{HelloReply, LeaderStatus, MemberStatus, PeerRequest, PeerResponse},
    },
    proposal::NotLeader,
    types::TypeConfig,
};

/// The timeout of status requests to other members.
const STATUS_TIMEOUT: Duration = Duration::from_millis(400);
/// How long a new leader waits for its first acknowledgement before it reports no quorum.
const FIRST_ACK_TIMEOUT: Duration = Duration::from_millis(300);

/// The status of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeStatus {
    /// Its Raft state, with openraft's name.
    pub state: String,
    /// Its term.
    pub term: u64,
    /// The newest index in its log.
    pub last_log_index: Option<u64>,
    /// The newest index it has applied.
    pub applied_index: Option<u64>,
    /// The newest index of its newest snapshot.
    pub snapshot_index: Option<u64>,
    /// The newest index purged from its log.
    pub purged_index: Option<u64>,
}

/// The status of the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterStatus {
    /// The cluster's id.
    pub cluster: Option<ClusterId>,
    /// The leader, if one answered.
    pub leader: Option<NodeId>,
    /// The term.
    pub term: u64,
    /// The newest index in the leader's log.
    pub last_index: u64,
    /// All members, by id, and whether each is up.
    pub members: Vec<(MemberStatus, bool)>,
    /// The cluster's feature level, as far as this node has applied the log.
    pub level: Level,
    /// The highest feature level that every member is known to support.
    pub available_level: Level,
    /// Conditions that need an operator, of all members that answer.
    pub warnings: Vec<String>,
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// The status of this node.
    pub fn status(&self) -> NodeStatus {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        NodeStatus {
            state: format!("{:?}", metrics.state),
            term: metrics.current_term,
            last_log_index: metrics.last_log_index,
            applied_index: metrics.last_applied.map(|id| id.index),
            snapshot_index: metrics.snapshot.map(|id| id.index),
            purged_index: metrics.purged.map(|id| id.index),
        }
    }

    /// The status of the cluster: from the leader, or without one, from each member.
    pub async fn cluster_status(&self) -> ClusterStatus {
        tokio::select! {
            // Without this, tokio polls the branches in random order and a simulation is not
            // repeatable.
            biased;
            status = self.status_by(self.leader()) => status,
            // The old leader may be silent, and a facade needs to know the new one soon.
            () = self.leader_change() => self.status_by(self.leader()).await,
        }
    }

    /// Waits until another node leads.
    async fn leader_change(&self) {
        let before = self.leader_id();
        let mut metrics = self.raft.server_metrics();
        loop {
            let leader = metrics.borrow_and_update().current_leader;
            if leader.is_some() && leader != before {
                return;
            }
            if metrics.changed().await.is_err() {
                // The Raft core has stopped.
                return std::future::pending().await;
            }
        }
    }

    async fn status_by(&self, leader: Option<(NodeId, Member)>) -> ClusterStatus {
        let by_leader = match leader {
            Some((id, _)) if id == self.id() => self.acknowledged_status().await.ok(),
            Some((id, member)) => self.status_from_leader(id, &member).await,
            None if self.divergence().is_some() => {
                let found = TypeConfig::<E>::timeout(STATUS_TIMEOUT, self.find_leader()).await;
                found.ok().flatten()
            }
            None => None,
        };
        let cluster = self.credentials.cluster();
        let mut warnings = self.all_warnings();
        match by_leader {
            Some(status) => {
                let window = millis(self.settings.failure_window);
                let up = |member: &MemberStatus| {
                    member.id == status.leader
                        || member.last_heard_ms.is_some_and(|silent_ms| silent_ms <= window)
                };
                let shown = |member: &MemberStatus| MemberStatus {
                    matched_index: member.matched_index.filter(|_| !member.has_lost_entries),
                    ..member.clone()
                };
                let members = status.members.iter().map(|m| (shown(m), up(m))).collect();
                warnings.extend(status.warnings);
                ClusterStatus {
                    cluster,
                    leader: Some(status.leader),
                    term: status.term,
                    last_index: status.last_index,
                    members,
                    level: self.level(),
                    available_level: Level::new(status.available_level).max(self.level()),
                    warnings: warnings.into_iter().collect(),
                }
            }
            None => self.status_without_leader(cluster).await,
        }
    }

    async fn status_from_leader(&self, id: NodeId, member: &Member) -> Option<LeaderStatus> {
        let request = PeerRequest::<E>::Status;
        let Self { transport, credentials, .. } = self;
        match call(transport, credentials, id, &member.peer, &request, STATUS_TIMEOUT).await {
            Ok(PeerResponse::Status(Ok(status))) => Some(status),
            Ok(_) | Err(_) => None,
        }
    }

    /// Collects the status from each member, because without a leader no member knows that of the
    /// others.
    async fn status_without_leader(&self, cluster: Option<ClusterId>) -> ClusterStatus {
        let own = self.status();
        let statuses = self.members().into_iter().map(|(id, member, voter)| async move {
            if id == self.id() {
                let own = MemberStatus {
                    last_heard_ms: Some(0),
                    matched_index: own_applied(self),
                    version: Some(self.settings.version.clone()),
                    ..silent(id, member, voter)
                };
                return (own, true);
            }
            let request = PeerRequest::<E>::Hello;
            let Self { transport, credentials, .. } = self;
            let reply =
                call(transport, credentials, id, &member.peer, &request, STATUS_TIMEOUT).await;
            match reply {
                Ok(PeerResponse::Hello(hello)) => {
                    let answered = MemberStatus {
                        last_heard_ms: Some(0),
                        matched_index: hello.applied_index,
                        version: Some(hello.version),
                        ..silent(id, member, voter)
                    };
                    (answered, true)
                }
                Ok(_) | Err(_) => (silent(id, member, voter), false),
            }
        });
        let members = futures_util::future::join_all(statuses).await;
        let last_index = own.last_log_index.unwrap_or(0);
        let (level, available_level) = (self.level(), self.level());
        let (leader, term) = (None, own.term);
        let warnings = self.all_warnings().into_iter().chain(self.pending_change()).collect();
        ClusterStatus {
            cluster,
            leader,
            term,
            last_index,
            members,
            level,
            available_level,
            warnings,
        }
    }

    /// The warnings of this node.
    pub(super) fn own_warnings(&self) -> Vec<String> {
        let mut warnings = self.warnings.current();
        warnings.extend(self.divergence().map(str::to_owned));
        warnings
    }

    /// The warnings of this node and of the members that answered the last survey, and the reasons
    /// of excluded members.
    fn all_warnings(&self) -> BTreeSet<String> {
        let mut warnings: BTreeSet<String> = self.own_warnings().into_iter().collect();
        for (_, answer) in self.answers().iter().filter(|(id, _)| **id != self.id()) {
            warnings.extend(answer.hello.warnings.iter().cloned());
        }
        warnings.extend(self.health.excluded_members.lock().values().cloned());
        warnings
    }

    /// The warning of a change of the voters that this node's log has not ended. Beside a leader,
    /// only the leader's log counts, because a removed member never gets the end.
    fn pending_change(&self) -> Option<String> {
        let [old, new] = <[_; 2]>::try_from(self.voters()).ok()?;
        let names = |ids: BTreeSet<NodeId>| {
            let named = ids.iter().map(|id| format!("{} (id {id})", self.name_of(*id)));
            named.collect::<Vec<_>>().join(", ")
        };
        Some(format!(
            "the voters are changing from {} to {}. Each write needs a majority of both; stop or \
             replace no member while the status has this warning",
            names(old),
            names(new)
        ))
    }

    /// The leader's status. A leader that was just elected first waits until a quorum has
    /// acknowledged it, because it would report a lost quorum before.
    pub(in crate::node) async fn acknowledged_status(&self) -> Result<LeaderStatus, NotLeader> {
        let mut metrics = self.raft.metrics();
        let acknowledged = async {
            while self.is_leader() && self.quorum_age(&metrics.borrow_and_update()).is_none() {
                if metrics.changed().await.is_err() {
                    return;
                }
            }
        };
        // After a timeout, the status reports the missing quorum.
        let _ = TypeConfig::<E>::timeout(FIRST_ACK_TIMEOUT, acknowledged).await;
        self.leader_status()
    }

    pub(in crate::node) fn leader_status(&self) -> Result<LeaderStatus, NotLeader> {
        if self.standing.is_excluded() {
            return Err(NotLeader { leader: None });
        }
        let mut warnings: Vec<String> = self.all_warnings().into_iter().collect();
        warnings.extend(self.pending_change());
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let (Some(heard), Some(replication)) = (&metrics.heartbeat, &metrics.replication) else {
            drop(metrics);
            return Err(NotLeader { leader: self.leader() });
        };
        // openraft still reports a leader that has lost its quorum as the leader.
        if self.quorum_age(&metrics).is_none_or(|age| age > self.settings.failure_window) {
            return Err(NotLeader { leader: None });
        }
        let now = TypeConfig::<E>::now();
        let voters: Vec<NodeId> = metrics.membership_config.voter_ids().collect();
        let members = metrics.membership_config.nodes().map(|(id, member)| {
            let has_lost_entries = self.match_indexes.is_lost(*id, &metrics.vote);
            if has_lost_entries {
                warnings.push(format!(
                    "{} has lost entries that it acknowledged: an older copy of its data directory \
                     was put back. Start it with an empty directory and `--join`",
                    member.name
                ));
            }
            let (last_heard_ms, matched_index) = match *id == self.id() {
                true => (Some(0), metrics.last_applied.map(|id| id.index)),
                false => (
                    heard.get(id).and_then(|t| t.as_ref()).map(|t| millis(now - (**t).min(now))),
                    replication.get(id).and_then(|m| m.as_ref()).map(|m| m.index),
                ),
            };
            MemberStatus {
                // Such a member still replies, but the leader cannot replicate to it.
                last_heard_ms: last_heard_ms.filter(|_| !has_lost_entries),
                matched_index,
                version: self.version_of(*id),
                has_lost_entries,
                ..silent(*id, Member::clone(member), voters.contains(id))
            }
        });
        let members = members.collect();
        let committed = metrics.committed_membership_config.log_id();
        Ok(LeaderStatus {
            leader: self.id(),
            term: metrics.current_term,
            last_index: metrics.last_log_index.unwrap_or(0),
            members,
            available_level: self.available_level().number(),
            membership_committed: committed == metrics.membership_config.log_id(),
            warnings,
        })
    }

    /// On the leader: records the committed entries that each member has acknowledged as durable.
    fn record_acknowledged(&self) {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        for (id, matched) in metrics.replication.iter().flatten() {
            let durable = matched.min(&metrics.last_applied).map(|entry| entry.index);
            self.match_indexes.record_durable(*id, durable);
        }
    }

    pub(in crate::node) fn hello(&self, caller: NodeId) -> HelloReply {
        self.record_acknowledged();
        let members = self.members().into_iter().map(|(id, ..)| id);
        HelloReply {
            name: self.name().to_owned(),
            node_id: self.id(),
            cluster: self.credentials.cluster(),
            formed: !self.log.is_pristine(),
            applied_index: own_applied(self),
            version: self.settings.version.clone(),
            level: self.settings.level.number(),
            clock_ms: E::clock_ms(),
            disk: self.disk_state(),
            durable_index: own_applied(self).min(self.log.written_index()),
            durable_index_of_caller: self.match_indexes.durable(caller),
            drained: self.is_drained(),
            backup_age_s: self.backup_age_s(),
            durable_indexes: self.match_indexes.durable_of(members),
            state_hashes: match self.standing.exclusion() {
                Some(_) => Vec::new(),
                None => self.read_views.state_hashes(),
            },
            warnings: self.warnings.current(),
            exclusion: self.standing.exclusion().map(|exclusion| exclusion.reason.clone()),
            is_damaged: self.history_damage().is_some(),
            is_joining: self.standing.is_joining(),
            finished_purge: self.upkeep.purge().finished(),
            purge_step: self.upkeep.purge().step(),
            archive: self.archive(),
            has_archive_fault: self.has_archive_fault(),
            steady_clock_ms: Some(self.health.clock.steady_ms(self.read_views.log_time_ms())),
            membership_index: self.membership_index(),
            has_copied_state: self.integrity.comparison().has_copied_state(),
            confirmed_index: self.integrity.comparison().confirmed_index(),
        }
    }
}

fn own_applied<E: Environment, T: Transport>(node: &Node<E, T>) -> Option<u64> {
    node.read_views.applied()
}

/// The status of a member that did not answer.
fn silent(id: NodeId, member: Member, voter: bool) -> MemberStatus {
    MemberStatus {
        id,
        member,
        voter,
        last_heard_ms: None,
        matched_index: None,
        version: None,
        has_lost_entries: false,
    }
}
