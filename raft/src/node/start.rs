//! Starts a node: checks its data directory, opens log and state, and spawns its tasks.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use openraft::{Config, Raft, SnapshotPolicy, type_config::TypeConfigExt};
use pygmy_storage::{
    disk::{Level, Volume},
    persist::{
        snapshot,
        store::{self, Origin},
    },
};

use super::{
    Node, Settings, Timing,
    health::{self, Health},
    integrity::{self, Integrity},
    leadership::{self, Leadership, election_timeout},
    membership::{self, Membership, bootstrap, joins},
    requests::{self, Requests},
    standing::{Exclusion, Standing},
    start_error::StartError,
    upkeep::{self, Upkeep},
    warnings,
};
use crate::{
    credentials::{Credentials, SecretProof},
    environment::{Environment, millis, random_id},
    identity::Identity,
    log_store::{Fallback, LOG_ENGINE, LogStore},
    log_throttle::LogThrottle,
    member::{ClusterId, Member, NodeId},
    peer::{
        PeerNetworkFactory, Transport, address_book::AddressBook, commit_index::SentCommitIndex,
        match_index::MatchIndexes, quorum::QuorumContact,
    },
    restore, sabotage,
    state_machine::StateMachine,
    types::{TypeConfig, alias::LogId},
};

impl<E: Environment, T: Transport> Node<E, T> {
    /// Starts a node on a volume. Then [`handle_peer`](Self::handle_peer) answers its peers, and
    /// [`establish`](Self::establish) bootstraps the cluster.
    pub async fn start(
        volume: Arc<dyn Volume>,
        settings: Settings,
        transport: T,
    ) -> Result<Arc<Self>, StartError> {
        if restore::is_unfinished(&*volume)? {
            return Err(StartError::UnfinishedRestore { location: volume.location() });
        }
        let integrity = Integrity::load(&*volume)?;
        let excluded = Exclusion::load(&*volume)?;
        let identity =
            identify::<E, T>(volume.clone(), settings.clone(), transport.clone()).await?;
        let location = volume.location();
        let log = {
            let engine = Fallback::take(&*volume).and_then(|()| volume.open_journal(LOG_ENGINE));
            let opened = engine.and_then(|e| LogStore::<E>::open(e, settings.log_cache_bytes));
            opened.map_err(|source| match source.is_damage() {
                true => StartError::LogDamaged { location: location.clone(), source },
                false => StartError::Storage(source),
            })?
        };
        let (mut machine, origin) = StateMachine::<E>::open(volume.clone(), settings.checkpoint)?;
        machine.sync_before_checkpoint(log.clone());
        machine.set_max_level(settings.level);
        settings.level.allow(machine.read_views().level().number(), "the state")?;
        let last_applied = machine.last_applied().map_err(|e| StartError::Raft(e.to_string()))?;
        log.check_vote(last_applied.is_some())
            .map_err(|source| StartError::LogDamaged { location: location.clone(), source })?;
        check_origin(&*volume, &origin, log.purged_index(), last_applied)?;

        let proof = SecretProof::new(&settings.cluster_name, &settings.secret);
        let credentials =
            Credentials::new(identity.node_id, identity.cluster, proof, settings.level);
        let read_views = machine.read_views();
        let commit_index = SentCommitIndex::default();
        let match_indexes = MatchIndexes::default();
        let quorum = Arc::<QuorumContact<E>>::default();
        let refusals = Arc::<LogThrottle<E>>::default();
        let transport = AddressBook::new(transport);
        let standing = Standing::new(joins::awaits_promotion(&*volume)?);
        let network = PeerNetworkFactory::new(
            transport.clone(),
            credentials.clone(),
            commit_index.clone(),
            match_indexes.clone(),
            quorum.clone(),
            refusals.clone(),
        );
        let upkeep = Upkeep::load(&*volume, network.snapshots())?;
        let stored = read_views.head().map(|head| head.membership.clone()).unwrap_or_default();
        let stored = stored.nodes().map(|(_, member)| Member::clone(member)).collect();
        let round_trip = election_timeout::longest_round_trip(&transport, &settings, stored).await;
        let timing = settings.timing.over(round_trip);
        let config = raft_config(&settings, timing).map_err(|e| StartError::Raft(e.to_string()))?;
        // Boxed: the compiler cannot prove the nested future `Send` otherwise.
        let raft: BoxFuture<'static, _> =
            Box::pin(Raft::new(identity.node_id, Arc::new(config), network, log.clone(), machine));
        let raft = raft.await.map_err(|e| StartError::Raft(e.to_string()))?;

        let (requests, queues) = Requests::new(settings.waiting_max, commit_index);
        let node = Arc::new(Self {
            credentials,
            volume,
            raft,
            log,
            read_views,
            match_indexes,
            transport,
            started: TypeConfig::<E>::now(),
            process: random_id::<E>(),
            refusals,
            warnings: warnings::Warnings::new(&settings.member.name),
            settings,
            standing,
            requests,
            leadership: Leadership::new(quorum),
            membership: Membership::default(),
            integrity,
            health: Health::new(),
            upkeep,
        });
        if let Some(exclusion) = excluded {
            node.set_excluded(exclusion);
            node.shut_down_core().await;
        } else if node.cluster().is_none() {
            // It has promised nothing that it could have lost.
            node.end_start_check();
        }
        requests::start(&node, queues);
        leadership::start(&node, timing);
        membership::start(&node);
        integrity::start(&node);
        health::start(&node);
        upkeep::start(&node);
        Ok(node)
    }

    /// Bootstraps the cluster, or waits until another member has done so. Does nothing if this node
    /// already belongs to a cluster. The peer listener must be up, because the other members call
    /// this node, too.
    ///
    /// Errors: this node must not take part in the cluster.
    pub fn establish(self: &Arc<Self>) -> BoxFuture<'static, Result<(), StartError>> {
        Box::pin(bootstrap::run(Arc::downgrade(self)))
    }
}

/// The ids of a node, known before its log is opened.
struct NodeIds {
    node_id: NodeId,
    cluster: Option<ClusterId>,
}

fn identify<E: Environment, T: Transport>(
    volume: Arc<dyn Volume>,
    settings: Settings,
    transport: T,
) -> BoxFuture<'static, Result<NodeIds, StartError>> {
    // Boxed and owned: the compiler cannot prove the nested futures `Send` otherwise.
    Box::pin(async move {
        let name = settings.member.name.clone();
        if let Some(identity) = Identity::load(&*volume)? {
            if identity.name != name {
                let location = volume.location();
                return Err(StartError::OtherNode { location, found: identity.name, wanted: name });
            }
            return Ok(NodeIds { node_id: identity.node_id, cluster: Some(identity.cluster) });
        }
        if settings.join {
            let stays_learner = settings.learner;
            let (cluster, node_id) = bootstrap::join::<E, T>(settings, transport).await?;
            joins::set_awaits_promotion(&*volume, !stays_learner)?;
            Identity { name, node_id, cluster, level: Level::FIRST }.store(&*volume)?;
            tracing::info!(%cluster, node_id, "joined the cluster as a new member");
            return Ok(NodeIds { node_id, cluster: Some(cluster) });
        }
        match settings.bootstrap.iter().find(|(_, member)| member.name == name) {
            Some((node_id, _)) => Ok(NodeIds { node_id: *node_id, cluster: None }),
            None => Err(StartError::NotListed { name }),
        }
    })
}

/// Checks that there is no gap between the state and the log.
fn check_origin(
    volume: &dyn Volume,
    origin: &Origin,
    purged: Option<u64>,
    applied: Option<LogId>,
) -> Result<(), StartError> {
    let damage = match origin {
        Origin::Empty | Origin::Checkpoint => String::new(),
        Origin::Snapshot { damage } => {
            tracing::warn!(?damage, "the state was rebuilt from the newest snapshot");
            damage.join("; ")
        }
        Origin::Lost { damage } => {
            tracing::warn!(?damage, "the state is lost; rebuilding it from the log if possible");
            damage.join("; ")
        }
    };
    let Some(purged) = purged else { return Ok(()) };
    let reaches = |index: Option<u64>| index.is_some_and(|index| index >= purged);
    // openraft installs the snapshot if the state is older than the purged entries.
    if reaches(applied.map(|id| id.index)) || reaches(newest_intact_snapshot(volume)?) {
        return Ok(());
    }
    Err(StartError::StateLost { location: volume.location(), damage, purged })
}

/// The index of the newest snapshot, unless it is damaged.
fn newest_intact_snapshot(volume: &dyn Volume) -> Result<Option<u64>, StartError> {
    let Some((name, header, _)) = store::newest_snapshot(volume)? else { return Ok(None) };
    let (mut input, _) = volume.open_file(&name)?;
    match snapshot::verify(&mut input) {
        Ok(_) => Ok(header.applied),
        Err(error) if error.is_damage() => Ok(None),
        Err(error) => Err(error.into()),
    }
}

fn raft_config(settings: &Settings, timing: Timing) -> Result<Config, openraft::ConfigError> {
    Config {
        cluster_name: settings.cluster_name.clone(),
        // Here this is only the timeout of a heartbeat's reply.
        heartbeat_interval: millis(timing.election_min * 4 / 5),
        election_timeout_min: millis(timing.election_min),
        election_timeout_max: millis(timing.election_max),
        // The most entries in one AppendEntries call. The log's reader limits its bytes.
        max_payload_entries: 1024,
        // A follower gets a snapshot only if the entries that it needs are purged.
        replication_lag_threshold: u64::MAX / 2,
        // `background` triggers snapshots and purges. openraft would purge right after each
        // snapshot, even entries that no checkpoint covers.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: u64::MAX,
        // The Raft core acknowledges nothing while this queue of commits is full. A member that
        // rebuilds its state applies none for a while, and the quorum may need it meanwhile.
        state_machine_channel_size: Some(1 << 17),
        // Until the start check has ended: see `admission`.
        enable_elect: false,
        // A node that was isolated must not depose a working leader with its higher term.
        enable_pre_vote: Some(true),
        // `heartbeat` sends them, and pauses them on a leader without a quorum. openraft's pauses
        // (`quorum_loss_probe_interval`) also hold back the entries when a quorum is back.
        enable_heartbeat: false,
        // Sends entries to the followers before the leader has synced them.
        broadcast_submitted_on_append: Some(true),
        // Must be off: a restarted leader would start an election before its start check has ended.
        enable_leader_restore: Some(false),
        // Must be off: a member that has lost acknowledged entries could vote for a candidate that
        // lacks them, too.
        allow_log_reversion: Some(sabotage::active(sabotage::IGNORE_LOST_ENTRIES)),
        backoff: Some("50ms 100ms ..500ms".to_owned()),
        ..Config::default()
    }
    .validate()
}
