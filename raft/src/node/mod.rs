//! One member of the cluster.
//!
//! [`Node`] has what all its parts use: the Raft core, the log, the state and the network. Each
//! folder is one part, whose fields are private to it. `requests` has the path of a write and a
//! read, and `standing` says whether the member may vote and serve.

mod health;
mod integrity;
mod leadership;
mod membership;
mod requests;
mod standing;
mod start;
mod start_error;
mod upkeep;
mod warnings;

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use openraft::{
    Raft,
    async_runtime::watch::WatchReceiver,
    type_config::{TypeConfigExt, alias::InstantOf},
};
use pygmy_storage::{
    disk::{Level, Volume},
    model::Policy,
    query::View,
};

use crate::{
    credentials::Credentials,
    environment::{Environment, millis},
    log_store::{LogStats, LogStore},
    log_throttle::LogThrottle,
    member::{ClusterId, Member, NodeId},
    peer::{Transport, address_book::AddressBook, match_index::MatchIndexes},
    read_view::ReadViews,
    state_machine::{CheckpointPolicy, StateMachine},
    types::TypeConfig,
};

pub use self::{
    health::{
        level::{MemberVersion, RaiseError},
        metrics::{MemberMetrics, NodeMetrics},
        status::{ClusterStatus, NodeStatus},
        survey::MemberHealth,
    },
    membership::control::PrepareRestart,
    requests::read::{Freshness, ReadError},
    start_error::StartError,
    upkeep::{backup::Backup, purge_status::MemberPurge},
};

/// The settings of a node.
#[derive(Debug, Clone)]
pub struct Settings {
    /// This member: name, addresses, roles.
    pub member: Member,
    /// The members at bootstrap, including this one. Later only their addresses are used.
    pub bootstrap: Vec<(NodeId, Member)>,
    /// Whether to join an existing cluster as a new member. It replaces a member of the same name.
    pub join: bool,
    /// Whether a node that joins stays a learner.
    pub learner: bool,
    /// The cluster's name. Peers check it together with the secret.
    pub cluster_name: String,
    /// The cluster's secret.
    pub secret: String,
    /// Raft's times.
    pub timing: Timing,
    /// When to write checkpoints.
    pub checkpoint: CheckpointPolicy,
    /// The number of entries after which a snapshot is built.
    pub snapshot_entries: u64,
    /// The number of entries below a snapshot that are kept for lagging followers.
    pub keep_log_entries: u64,
    /// The approximate maximum of the log in bytes. A snapshot is built after half of it, and at
    /// most a quarter is kept below the snapshot.
    pub log_limit_bytes: u64,
    /// The size of the cache with the newest log entries, in bytes.
    pub log_cache_bytes: usize,
    /// The initial replicated policy, while none is set.
    pub policy: Policy,
    /// A member counts as down when the leader has not heard from it for this long.
    pub failure_window: Duration,
    /// The capacity of each queue of pending writes and reads.
    pub waiting_max: usize,
    /// The program's version, as the status shows it.
    pub version: String,
    /// The highest feature level that this node supports: [`Level::LATEST`], except in tests that
    /// simulate an earlier version.
    pub level: Level,
    /// How long every member must support a higher feature level before the leader raises the
    /// cluster's level to it.
    pub raise_level_after: Duration,
}

impl Default for Settings {
    /// Defaults for all settings except the identity of the node and its cluster: `member`,
    /// `bootstrap`, `cluster_name` and `secret` are empty.
    fn default() -> Self {
        Self {
            member: Member::default(),
            bootstrap: Vec::new(),
            join: false,
            learner: false,
            cluster_name: String::new(),
            secret: String::new(),
            timing: Timing {
                heartbeat: Duration::from_millis(50),
                election_min: Duration::from_millis(150),
                election_max: Duration::from_millis(300),
            },
            checkpoint: CheckpointPolicy { entries: 50_000, interval: Duration::from_secs(5) },
            snapshot_entries: 1_000_000,
            keep_log_entries: 50_000,
            log_limit_bytes: 1 << 30,
            log_cache_bytes: 16 << 20,
            policy: Policy::default(),
            failure_window: Duration::from_millis(1500),
            // Above the default limit of the REST interface, which refuses requests first.
            waiting_max: 16_384,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            level: Level::LATEST,
            raise_level_after: Duration::from_secs(60 * 60),
        }
    }
}

/// Raft's times.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timing {
    /// The interval of heartbeats.
    pub heartbeat: Duration,
    /// The shortest election timeout.
    pub election_min: Duration,
    /// The longest election timeout.
    pub election_max: Duration,
}

/// One member of the cluster.
pub struct Node<E: Environment, T: Transport> {
    settings: Settings,
    credentials: Arc<Credentials>,
    volume: Arc<dyn Volume>,
    raft: Raft<TypeConfig<E>, StateMachine<E>>,
    log: LogStore<E>,
    read_views: Arc<ReadViews>,
    match_indexes: MatchIndexes,
    transport: AddressBook<T>,
    started: InstantOf<TypeConfig<E>>,
    /// Identifies this process in the times that it sends to leaders.
    process: u64,
    refusals: Arc<LogThrottle<E>>,
    warnings: warnings::Warnings<E>,

    standing: standing::Standing,
    requests: requests::Requests<E>,
    leadership: leadership::Leadership<E>,
    membership: membership::Membership,
    integrity: integrity::Integrity,
    health: health::Health<E>,
    upkeep: upkeep::Upkeep<E>,
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// The node id.
    pub fn id(&self) -> NodeId {
        self.credentials.node_id()
    }

    /// The cluster that this node belongs to, if any.
    pub fn cluster(&self) -> Option<ClusterId> {
        self.credentials.cluster()
    }

    /// The member's name.
    pub fn name(&self) -> &str {
        &self.settings.member.name
    }

    /// The settings that the node was started with.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// The newest state of this replica, without any guarantee of freshness. Requests of clients
    /// use [`read`](Self::read).
    pub fn view(&self) -> Arc<View> {
        self.read_views.view()
    }

    /// The read views of the state machine.
    pub fn read_views(&self) -> &Arc<ReadViews> {
        &self.read_views
    }

    /// Shows a warning in the status for the next seconds, and logs it once a minute.
    pub fn warn(&self, warning: String) {
        self.warnings.note(warning);
    }

    /// The log's counters.
    pub fn log_stats(&self) -> LogStats {
        self.log.stats()
    }

    /// How long ago this node's sync of an entry began and ended. `None` if the sync is not
    /// complete, or not among the most recent ones.
    pub fn sync_of(&self, index: u64) -> Option<[Duration; 2]> {
        self.log.sync_of(index)
    }

    /// The leader, as far as this node knows.
    pub fn leader(&self) -> Option<(NodeId, Member)> {
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        let id = metrics.current_leader.filter(|_| !self.standing.is_excluded())?;
        let member = Member::clone(metrics.membership_config.get_node(&id)?);
        Some((id, member))
    }

    /// The leader's id, as far as this node knows.
    pub fn leader_id(&self) -> Option<NodeId> {
        let leader = self.raft.server_metrics().borrow_watched().current_leader;
        leader.filter(|_| !self.standing.is_excluded())
    }

    /// Whether this node is the leader, as far as it knows.
    pub fn is_leader(&self) -> bool {
        self.leader_id() == Some(self.id())
    }

    /// Whether reads are served: see [`ReadError::Recovering`].
    pub fn has_recovered(&self) -> bool {
        self.standing.may_serve()
    }

    /// Whether the node is shutting down.
    pub fn is_draining(&self) -> bool {
        self.standing.is_stopping() || self.standing.is_excluded()
    }

    /// Waits until the Raft core has stopped, and returns the reason. A node cannot work without
    /// its core, so the process must end. Never returns after a [divergence](Self::divergence).
    pub async fn stopped(&self) -> String {
        let metrics = self.raft.metrics();
        // This channel is closed with the core. The metrics would wake this task at each append.
        let mut votes = self.raft.watch_vote_progress();
        loop {
            let ended = votes.changed().await.is_err();
            let running = metrics.borrow_watched().running_state.clone();
            if let (true, Some(exclusion)) = (ended || running.is_err(), self.standing.exclusion())
            {
                return exclusion.reported::<E>().await;
            }
            if let Err(fatal) = running {
                let stopped = || format!("the Raft core has stopped: {fatal}");
                return self.health.disk().fault().unwrap_or_else(stopped);
            }
            if ended {
                let stopped = || "the Raft core has stopped".to_owned();
                return self.health.disk().fault().unwrap_or_else(stopped);
            }
        }
    }

    /// Stops the node, with a last checkpoint and a sync of the log. New reads and writes are
    /// refused. A leader should [transfer leadership](Self::transfer_leadership) first.
    pub async fn stop(&self) {
        self.await_log_fallback().await;
        self.standing.stop();
        self.log.fail_when_full();
        let checkpoint = self
            .raft
            .with_state_machine(|machine: &mut StateMachine<E>| {
                Box::pin(async move { machine.checkpoint_now().await })
            })
            .await;
        match checkpoint {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::error!(%error, "the last checkpoint failed"),
            Err(error) => {
                tracing::warn!(%error, "the Raft core had stopped before the last checkpoint");
            }
        }
        if let Err(error) = self.log.sync().await {
            tracing::error!(%error, "the last sync of the log failed");
        }
        self.shut_down_core().await;
    }

    /// Shuts down the Raft core. Nothing waits for disk space any more.
    async fn shut_down_core(&self) {
        self.log.fail_when_full();
        if let Err(error) = self.raft.shutdown().await {
            tracing::error!(%error, "the Raft core failed to shut down");
        }
    }

    /// Whether the tasks of this node must end.
    fn is_stopping(&self) -> bool {
        self.is_draining() || self.raft.metrics().borrow_watched().running_state.is_err()
    }

    /// The longest election timeout in force.
    fn election_timeout(&self) -> Duration {
        Duration::from_millis(self.raft.config().election_timeout_max)
    }

    fn since_start_ms(&self) -> u64 {
        millis(TypeConfig::<E>::now() - self.started)
    }
}

/// The node after a pause, unless it is dropped or stops. The head of each periodic task.
async fn after<E: Environment, T: Transport>(
    node: &Weak<Node<E, T>>,
    pause: Duration,
) -> Option<Arc<Node<E, T>>> {
    TypeConfig::<E>::sleep(pause).await;
    node.upgrade().filter(|node| !node.is_stopping())
}
