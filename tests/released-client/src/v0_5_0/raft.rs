//! The interface of `pygmy_raft` in version 0.5.0.

use axum::Router;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use pygmy_raft::archive::{Position, Progress, Replay, Segment, Until};
use pygmy_raft::credentials::{CallHeader, Credentials, SecretProof};
use pygmy_raft::disk_state::DiskState;
use pygmy_raft::environment::{Environment, Throttle, Tokio};
use pygmy_raft::identity::Identity;
use pygmy_raft::log_store::{LogStats, LogStore, Promised};
use pygmy_raft::log_throttle::LogThrottle;
use pygmy_raft::member::{ClusterId, Member, NodeId, Role};
use pygmy_raft::member_change::{Action, ChangeError, Control, MemberChange};
use pygmy_raft::network::{CallError, OldVersion, PeerNetwork, PeerNetworkFactory, Refusal,
    Transport};
use pygmy_raft::network::http::{HttpTransport, PeerTls, Resolver};
use pygmy_raft::network::inquiry::Inquiry;
use pygmy_raft::network::link::{Answer, Limits, Link, Writes};
use pygmy_raft::network::wire::{Announcement, HelloReply, LeaderStatus, MemberStatus,
    MembershipError, NameInUse, PeerRequest, PeerResponse, Reminder, ReplyTime, SnapshotChunk};
use pygmy_raft::node::{Backup, ClusterStatus, Freshness, MemberHealth, MemberMetrics, MemberPurge,
    MemberVersion, Node, NodeMetrics, NodeStatus, PrepareRestart, RaiseError, ReadError, Settings,
    StartError, Timing};
use pygmy_raft::offline_backup::Extent;
use pygmy_raft::proposal::{DiskFull, EntryData, LevelTooLow, NotLeader, Proposed, Reply,
    WriteError};
use pygmy_raft::read_view::ReadViews;
use pygmy_raft::restore::{Phase, RestoreError, Restored};
use pygmy_raft::snapshot_file::SnapshotFile;
use pygmy_raft::state_machine::{CheckpointPolicy, SnapshotBuilder, StateMachine};
use pygmy_raft::types::{Term, TypeConfig};
use pygmy_raft::types::alias::{LogId, SnapshotMeta, Vote};
use pygmy_storage::disk::{Engine, Level, Space, Volume};
use pygmy_storage::model::{Applied, Command, KeyClaim, LogIndex, LogTimeMs, Order, Outcome, Policy,
    Proposal, Registry, Token, TokenHash};
use pygmy_storage::persist::snapshot::Header;
use pygmy_storage::persist::store::Origin;
use pygmy_storage::query::View;
use pygmy_storage::query::search::Index;
use pygmy_storage::state::State;
use reqwest::dns::Resolve;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeSet;
use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::io::{Read, Write};
use std::iter::DoubleEndedIterator;
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::Instant;

paths! {
    [pygmy_raft] {archive, coalesce, credentials, disk_state, environment, identity, log_store,
        log_throttle, member, member_change, network, node, offline_backup, proposal, read_view,
        restore, sabotage, snapshot_file, state_machine, types}
    [pygmy_raft::archive] {Position, Progress, Replay, SEGMENT_BYTES_MAX, Segment, Until}
    [pygmy_raft::coalesce] {coalesce}
    [pygmy_raft::credentials] {CallHeader, Credentials, SecretProof}
    [pygmy_raft::disk_state] {DiskState, FULL_BYTES}
    [pygmy_raft::environment] {Environment, Throttle, Tokio}
    [pygmy_raft::identity] {Identity}
    [pygmy_raft::log_store] {LogStats, LogStore, Promised}
    [pygmy_raft::log_throttle] {LogThrottle}
    [pygmy_raft::member] {ClusterId, Member, NodeId, Role}
    [pygmy_raft::member_change] {Action, ChangeError, Control, MemberChange}
    [pygmy_raft::network] {CallError, OldVersion, PeerNetwork, PeerNetworkFactory, Refusal,
        Transport, http, inquiry, link, listener, wire}
    [pygmy_raft::network::http] {HttpTransport, PeerTls, Resolver}
    [pygmy_raft::network::inquiry] {Inquiry}
    [pygmy_raft::network::link] {Answer, Limits, Link, Writes, serve}
    [pygmy_raft::network::listener] {router}
    [pygmy_raft::network::wire] {Announcement, BODY_BYTES_MAX, HelloReply, LeaderStatus,
        MemberStatus, MembershipError, NameInUse, PeerRequest, PeerResponse, Reminder, ReplyTime,
        SNAPSHOT_CHUNK_BYTES, SnapshotChunk}
    [pygmy_raft::node] {Backup, ClusterStatus, Freshness, MemberHealth, MemberMetrics, MemberPurge,
        MemberVersion, Node, NodeMetrics, NodeStatus, PrepareRestart, RaiseError, ReadError,
        Settings, StartError, Timing}
    [pygmy_raft::offline_backup] {Extent, export, last_leader}
    [pygmy_raft::proposal] {DiskFull, EntryData, LevelTooLow, NotLeader, Proposed, Reply,
        WriteError}
    [pygmy_raft::read_view] {ReadViews}
    [pygmy_raft::restore] {AHEAD_MS, Phase, RestoreError, Restored, check_empty, restore,
        restore_corrected}
    [pygmy_raft::sabotage] {ACK_BEFORE_SYNC, ALL, IGNORE_FAILED_SYNC, IGNORE_FILE_LIMIT,
        IGNORE_KEYS, IGNORE_LOST_ENTRIES, LEADER_CLOCK, LEADER_RESTORE, NO_READ_INDEX,
        REPLACE_RUNNING_MEMBER, STOP_WHEN_FULL, active}
    [pygmy_raft::snapshot_file] {SnapshotFile}
    [pygmy_raft::state_machine] {CheckpointPolicy, SnapshotBuilder, StateMachine, entries_stream}
    [pygmy_raft::types] {Term, TypeConfig, alias}
    [pygmy_raft::types::alias] {Entry, LeaderId, LogId, Payload, Snapshot, SnapshotMeta,
        StoredMembership, Vote}
}

aliases! {
    NodeId = u64;
    PrepareRestart = fn() -> BoxFuture<'static, Result<fn(), String>>;
    Term = u64;
}

constants! {
    usize = pygmy_raft::archive::SEGMENT_BYTES_MAX;
    u64 = pygmy_raft::disk_state::FULL_BYTES;
    usize = pygmy_raft::network::wire::BODY_BYTES_MAX;
    usize = pygmy_raft::network::wire::SNAPSHOT_CHUNK_BYTES;
    u64 = pygmy_raft::restore::AHEAD_MS;
    &str = pygmy_raft::sabotage::ACK_BEFORE_SYNC;
    [&str; _] = pygmy_raft::sabotage::ALL;
    &str = pygmy_raft::sabotage::IGNORE_FAILED_SYNC;
    &str = pygmy_raft::sabotage::IGNORE_FILE_LIMIT;
    &str = pygmy_raft::sabotage::IGNORE_KEYS;
    &str = pygmy_raft::sabotage::IGNORE_LOST_ENTRIES;
    &str = pygmy_raft::sabotage::LEADER_CLOCK;
    &str = pygmy_raft::sabotage::LEADER_RESTORE;
    &str = pygmy_raft::sabotage::NO_READ_INDEX;
    &str = pygmy_raft::sabotage::REPLACE_RUNNING_MEMBER;
    &str = pygmy_raft::sabotage::STOP_WHEN_FULL;
}

structs! {
    open Position {index: LogIndex, log_time_ms: LogTimeMs, last_order: u64, last_reservation: u64}
    open Progress {next: LogIndex, restorable: Option<(LogIndex, LogTimeMs)>, lag_ms: u64}
    open CallHeader {cluster: Option<ClusterId>, from: NodeId, target: NodeId, proof: SecretProof,
        level: Level}
    open Throttle {ratio: u32, total_max: Duration}
    open Identity {name: String, node_id: NodeId, cluster: ClusterId, level: Level}
    open LogStats {entries: u64, syncs: u64, sync_time: Duration, disk_bytes: u64}
    open Promised {vote: Option<Vote>, vote_is_new: bool, committed: Option<LogId>, membership:
        Option<u64>}
    open ClusterId {0: [u8; 16]}
    open Member {name: String, api: String, peer: String, roles: BTreeSet<Role>}
    open MemberChange {action: Action, member: String, force: bool}
    open OldVersion {cluster: u8, caller: u8, version: String}
    open Limits {calls_max: usize, call_bytes_max: usize, answer_bytes_max: usize, writes: Writes}
    open Announcement {api: String, peer: String, process: u64}
    open HelloReply {name: String, node_id: NodeId, cluster: Option<ClusterId>, formed: bool,
        applied_index: Option<u64>, version: String, level: u8, clock_ms: u64, disk: DiskState,
        durable_index: Option<u64>, durable_index_of_caller: Option<u64>, drained: bool,
        backup_age_s: Option<u64>, durable_indexes: Vec<(NodeId, u64)>, state_hashes: Vec<(u64,
        u128)>, warnings: Vec<String>, is_joining: bool, is_damaged: bool, exclusion:
        Option<String>, finished_purge: Option<u64>, purge_step: Option<String>, archive:
        Option<Progress>, has_archive_fault: bool, steady_clock_ms: Option<u64>, membership_index:
        u64, has_copied_state: bool, confirmed_index: Option<u64>}
    open LeaderStatus {leader: NodeId, term: u64, last_index: u64, members: Vec<MemberStatus>,
        available_level: u8, membership_committed: bool, warnings: Vec<String>}
    open MemberStatus {id: NodeId, member: Member, voter: bool, last_heard_ms: Option<u64>,
        matched_index: Option<u64>, version: Option<String>, has_lost_entries: bool}
    open NameInUse {name: String, peer: String}
    open Reminder {durable_index: Option<u64>, membership_index: u64}
    open ReplyTime {process: u64, since_start_ms: u64}
    open SnapshotChunk {vote: Vote, meta: SnapshotMeta, transfer: u64, offset: u64, data: Bytes,
        last: bool}
    open ClusterStatus {cluster: Option<ClusterId>, leader: Option<NodeId>, term: u64, last_index:
        u64, members: Vec<(MemberStatus, bool)>, level: Level, available_level: Level, warnings:
        Vec<String>}
    open MemberHealth {round_trip: Option<Duration>, clock_offset_ms: Option<i64>, disk: DiskState,
        drained: bool, backup_age_s: Option<u64>}
    open MemberMetrics {name: String, up: bool, lag: u64}
    open MemberPurge {id: NodeId, name: String, is_up: bool, finished: Option<u64>, step:
        Option<String>}
    open MemberVersion {version: String, level: Level, clock_offset_ms: Option<i64>}
    open NodeMetrics {has_quorum: bool, apply_lag: u64, clock_offset_ms: Option<i64>, queues:
        [(&'static str, usize); 3], warnings: usize, last_backup: Option<SystemTime>, members:
        Vec<MemberMetrics>}
    open NodeStatus {state: String, term: u64, last_log_index: Option<u64>, applied_index:
        Option<u64>, snapshot_index: Option<u64>, purged_index: Option<u64>}
    open Settings {member: Member, bootstrap: Vec<(NodeId, Member)>, join: bool, learner: bool,
        cluster_name: String, secret: String, timing: Timing, checkpoint: CheckpointPolicy,
        snapshot_entries: u64, keep_log_entries: u64, log_limit_bytes: u64, log_cache_bytes: usize,
        policy: Policy, failure_window: Duration, waiting_max: usize, version: String, level: Level,
        raise_level_after: Duration}
    open Timing {heartbeat: Duration, election_min: Duration, election_max: Duration}
    open Extent {member: String, unconfirmed: u64, log_damage: Option<String>}
    open DiskFull {members: String}
    open EntryData {0: Bytes}
    open LevelTooLow {needed: u8, cluster: u8}
    open NotLeader {leader: Option<(NodeId, Member)>}
    open Proposed {key: Option<KeyClaim>, command: Command}
    open Reply {applied: Applied, orders: Vec<Arc<Order>>}
    open Restored {cluster: ClusterId, index: u64, orders: u64, items: u64, log_time_ms: LogTimeMs,
        corrected_all: bool}
    open CheckpointPolicy {entries: u64, interval: Duration}
}

enums! {
    growing Until {Index {0: LogIndex}, Time {0: LogTimeMs}}
    growing DiskState {Enough, Low, Full}
    closed Role {Catalog, Order}
    growing Action {Remove, Promote, Demote, Transfer, Control {0: Control}}
    growing ChangeError {NoSuchMember {0: String}, Refused {0: String}, NeedsForce {0: String},
        Write {0: WriteError}}
    growing Control {Drain, Resume, Restart}
    growing CallError {Unreachable {address: String, detail: String}, Timeout {address: String,
        waited: Duration}, Broken {address: String, detail: String}, Refused {address: String,
        refusal: Refusal}}
    growing Refusal {WrongSecret, WrongCluster {ours: String, theirs: String}, WrongTarget {target:
        NodeId, there: NodeId}, NoCluster, Malformed {0: String}, Stopped {0: String}, OldVersion
        {0: OldVersion}, DiskFull {0: DiskFull}, LostEntries {0: u64}}
    growing Answer {Reply {0: Vec<u8>}, Refusal {0: Vec<u8>}}
    growing Writes {Immediate, Coalesced}
    growing MembershipError {NotLeader {0: NotLeader}, Failed {0: String}, NameInUse {0: NameInUse}}
    growing PeerRequest<Tokio> {Append {0: _, 1: Option<u64>, 2: Option<ReplyTime>}, Vote {0: _},
        PreVote {0: _}, TransferLeader {0: _}, Snapshot {0: SnapshotChunk}, ReadIndex {0: Vote},
        GetVote, Propose {0: Vec<Proposed>}, Status, Hello, Adopt {0: ClusterId}, Join {0: Member},
        Promote, Change {0: MemberChange}, Moved {0: Announcement}, GetProcess {0: ()}, Control {0:
        Control}, Remind {0: Reminder}}
    growing PeerResponse<Tokio> {Append {0: _, 1: Option<ReplyTime>}, Vote {0: _}, TransferLeader
        {0: _}, SnapshotMore, SnapshotDone {0: _}, SnapshotRestart, GetVote {0: Option<Vote>},
        ReadIndex {0: Result<u64, NotLeader>}, Propose {0: Vec<Result<Reply, WriteError>>}, Status
        {0: Result<LeaderStatus, NotLeader>}, Hello {0: HelloReply}, Adopt {0: ClusterId}, Join {0:
        Result<(ClusterId, NodeId), MembershipError>}, Promote {0: Result<(), MembershipError>},
        Change {0: Result<(), ChangeError>}, Moved {0: Result<(), String>}, GetProcess {0: u64},
        Control {0: Result<(), String>}, Remind {0: ()}}
    growing Freshness {Linearizable, AtIndex {0: u64}, Stale {0: Option<Duration>}}
    growing RaiseError {Unknown {level: Level, highest: Level}, Unable {level: Level, members:
        Vec<String>}, Write {0: WriteError}}
    growing ReadError {NoLeader, Behind {wanted: u64, have: u64}, TooStale {staleness_ms:
        Option<u64>}, Recovering, Overloaded, ShuttingDown}
    growing StartError {LogDamaged {location: String, source: pygmy_storage::Error}, StateLost
        {location: String, damage: String, purged: u64}, DataGone {location: String, name: String,
        cluster: String}, OtherNode {location: String, found: String, wanted: String},
        UnfinishedRestore {location: String}, OtherCluster {name: String}, NotListed {name: String},
        NameInUse {0: NameInUse}, Refused {0: String}, Storage {0: pygmy_storage::Error}, Raft {0:
        String}}
    growing WriteError {NoLeader, NotLeader {0: NotLeader}, LeadershipLost, Timeout, Overloaded,
        ShuttingDown, LevelTooLow {0: LevelTooLow}, DiskFull {0: DiskFull}}
    growing Phase {Checking, Copying, Loading}
    growing RestoreError {NotEmpty {location: String, found: String}, Damaged {0:
        pygmy_storage::Error}, Empty, Storage {0: pygmy_storage::Error}}
}

traits! {
    [Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync] for Position, LogStats;
    [Clone + Copy + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync]
        for Progress, Reminder;
    [Debug + Send + Sync] for Replay, Segment, Credentials, Inquiry, Answer, Link, ReadViews;
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] for Until, SecretProof, Throttle,
        Promised, Writes, Freshness, MemberHealth, Phase;
    [Clone + Debug + Eq + PartialEq + Send + Sync] for CallHeader, ClusterStatus, MemberMetrics,
        MemberPurge, MemberVersion, NodeMetrics, NodeStatus, Extent, Restored;
    [Clone + Copy + Debug + Default + DeserializeOwned + Eq + Hash + Ord + PartialEq + PartialOrd +
        Send + Serialize + Sync] for DiskState;
    [Clone + Copy + Debug + Environment + Send + Sync] for Tokio;
    [Clone + Debug + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync] for Identity,
        MemberChange, Announcement, HelloReply, LeaderStatus, MemberStatus, DiskFull, NotLeader,
        Reply;
    [Clone + Debug + Send + Sync] for LogStore<Tokio>, SnapshotFile;
    [Default + Send + Sync] for LogThrottle<Tokio>;
    [Clone + Copy + Debug + DeserializeOwned + Display + Eq + PartialEq + Send + Serialize + Sync]
        for ClusterId;
    [Clone + Debug + Default + DeserializeOwned + Display + Eq + PartialEq + Send + Serialize +
        Sync] for Member;
    [Clone + Copy + Debug + DeserializeOwned + Eq + Hash + Ord + PartialEq + PartialOrd + Send +
        Serialize + Sync] for Role;
    [Clone + Copy + Debug + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync] for Action,
        Control, ReplyTime, LevelTooLow;
    [Clone + Debug + DeserializeOwned + Display + Eq + std::error::Error + PartialEq + Send +
        Serialize + Sync] for ChangeError, OldVersion, Refusal, MembershipError, NameInUse,
        WriteError;
    [From<WriteError>] for ChangeError, RaiseError;
    [Clone + Debug + Display + Eq + std::error::Error + PartialEq + Send + Sync] for CallError,
        ReadError;
    [Send + Sync] for PeerNetwork<Tokio, u64>, PeerNetworkFactory<Tokio, u64>, Node<Tokio,
        HttpTransport>, SnapshotBuilder<u64>, StateMachine<Tokio>;
    [Clone + Debug + Send + Sync + Transport] for HttpTransport;
    [Clone + Debug + Default + Resolve + Send + Sync] for Resolver;
    [Clone + Copy + Debug + Send + Sync] for Limits, Timing, CheckpointPolicy;
    [DeserializeOwned + Send + Serialize + Sync] for PeerRequest<Tokio>, PeerResponse<Tokio>,
        SnapshotChunk;
    [Send] for Backup<u64>;
    [Debug + Display + std::error::Error + Send + Sync] for RaiseError, StartError, RestoreError;
    [Clone + Debug + Default + Send + Sync] for Settings;
    [From<pygmy_storage::Error>] for StartError, RestoreError;
    [Clone + Debug + DeserializeOwned + Display + Eq + PartialEq + Send + Serialize + Sync] for
        EntryData;
    [Clone + Debug + DeserializeOwned + Send + Serialize + Sync] for Proposed;
    [Clone + Copy + Debug + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync] for
        TypeConfig<u64>;
}

functions! {
    (<Position>) {
        fn of(state: &State) -> Position;
    }
    (<Replay>) {
        fn open(volume: Arc<dyn Volume>, backup: &mut dyn Read) -> pygmy_storage::Result<Replay>;
        fn state(this: &Replay) -> &State;
        fn view(this: &mut Replay) -> Arc<View>;
        fn verified(this: &Replay) -> Position;
        fn apply(this: &mut Replay, segment: &Segment, until: Until) -> std::io::Result<bool>;
        fn execute(this: &mut Replay, command: &Command) -> std::io::Result<Outcome>;
        fn export(this: &mut Replay, out: &mut dyn Write) -> pygmy_storage::Result<u64>;
    }
    (<Segment>) {
        fn encode(this: &Segment) -> pygmy_storage::Result<Vec<u8>>;
        fn decode(file: &[u8]) -> pygmy_storage::Result<Segment>;
        fn cluster(this: &Segment) -> ClusterId;
        fn indexes(this: &Segment) -> RangeInclusive<LogIndex>;
        fn proposals_after(this: &Segment, index: LogIndex) -> impl DoubleEndedIterator<Item =
            pygmy_storage::Result<Proposal>>;
    }
    (<Until>) {
        fn includes(this: Until, position: Position) -> bool;
    }
    (pygmy_raft::coalesce) {
        local async fn coalesce[T](batch: &mut Vec<T>, max: usize, next: impl FnMut() -> Option<T>)
            -> ();
    }
    (<Credentials>) {
        fn new(node_id: NodeId, cluster: Option<ClusterId>, proof: SecretProof, level: Level) ->
            Arc<Credentials>;
        fn node_id(this: &Credentials) -> NodeId;
        fn cluster(this: &Credentials) -> Option<ClusterId>;
        fn proof(this: &Credentials) -> SecretProof;
        fn header(this: &Credentials, target: NodeId) -> CallHeader;
    }
    (<SecretProof>) {
        fn new(cluster_name: &str, secret: &str) -> SecretProof;
        fn from_hex(text: &str) -> Option<SecretProof>;
        fn to_hex(this: SecretProof) -> String;
    }
    (<DiskState>) {
        fn as_str(this: DiskState) -> &'static str;
    }
    (<This as Environment>) {
        fn blocking[This: Environment, T: Send + 'static](work: impl FnOnce() -> T + Send + 'static)
            -> impl Future<Output = T> + Send;
        fn spawn_writer[This: Environment](writer: impl Future<Output = ()> + Send + 'static) -> ();
        fn blocking_in_writer[This: Environment, T: Send + 'static](work: impl FnOnce() -> T + Send
            + 'static) -> impl Future<Output = T> + Send;
        fn throttle[This: Environment](throttle: Throttle) -> impl FnMut() + Send + 'static;
        fn clock_ms[This: Environment]() -> u64;
        fn random_bytes[This: Environment]() -> [u8; 16];
    }
    (<Identity>) {
        fn load(volume: &dyn Volume) -> pygmy_storage::Result<Option<Identity>>;
        fn store(this: &Identity, volume: &dyn Volume) -> pygmy_storage::Result<()>;
    }
    (<LogStore<Tokio>>) {
        fn open(engine: Arc<dyn Engine>, cache_bytes: usize) ->
            pygmy_storage::Result<LogStore<Tokio>>;
        fn purged_index(this: &LogStore<Tokio>) -> Option<u64>;
        fn last_index(this: &LogStore<Tokio>) -> Option<u64>;
        fn written_index(this: &LogStore<Tokio>) -> Option<u64>;
        fn promised(this: &LogStore<Tokio>) -> Promised;
        fn is_pristine(this: &LogStore<Tokio>) -> bool;
        fn check_vote(this: &LogStore<Tokio>, has_applied: bool) -> pygmy_storage::Result<()>;
        fn stats(this: &LogStore<Tokio>) -> LogStats;
        fn bytes_after(this: &LogStore<Tokio>, index: u64) -> u64;
        fn index_before(this: &LogStore<Tokio>, bytes: u64) -> u64;
        fn pending_write(this: &LogStore<Tokio>) -> Option<u64>;
        fn writer_lags(this: &LogStore<Tokio>) -> bool;
        fn allocate(this: &LogStore<Tokio>, bytes: u64) -> pygmy_storage::Result<()>;
        fn fail_when_full(this: &LogStore<Tokio>) -> ();
        async fn sync(this: &LogStore<Tokio>) -> std::io::Result<()>;
    }
    (<LogThrottle<Tokio>>) {
        fn due(this: &LogThrottle<Tokio>, cause: &str) -> Option<u64>;
    }
    (<ClusterId>) {
        fn parse(text: &str) -> Option<ClusterId>;
    }
    (<Role>) {
        fn as_str(this: Role) -> &'static str;
        fn parse(name: &str) -> Option<Role>;
    }
    (<CallError>) {
        fn not_delivered(this: &CallError) -> bool;
    }
    (<This as Transport>) {
        fn reach[This: Transport](this: &This, _1: &str, _2: &CallHeader, _3: Duration) -> impl
            Future<Output = Result<(), CallError>> + Send;
        fn resolve[This: Transport](this: &This, _1: &str) -> impl Future<Output = ()> + Send;
        fn is_refused[This: Transport](this: &This, _1: &str) -> impl Future<Output = bool> + Send;
        fn round_trip[This: Transport](this: &This, _1: &str) -> impl Future<Output =
            Option<Duration>> + Send;
        fn call[This: Transport](this: &This, address: &str, header: CallHeader, body: Vec<u8>,
            timeout: Duration) -> impl Future<Output = Result<Vec<u8>, CallError>> + Send;
    }
    (<HttpTransport>) {
        fn new() -> Result<HttpTransport, reqwest::Error>;
        fn with_tls(this: HttpTransport, tls: Option<Arc<impl PeerTls + 'static>>) -> HttpTransport;
    }
    (<This as PeerTls>) {
        fn allows_plain_after[This: PeerTls](this: &This, error: &(dyn std::error::Error + 'static))
            -> bool;
        fn report[This: PeerTls](this: &This, address: &str, error: &(dyn std::error::Error +
            'static)) -> Option<String>;
    }
    (<Resolver>) {
        async fn resolve(this: &Resolver, host: &str) -> std::io::Result<Vec<SocketAddr>>;
    }
    (<Inquiry>) {
        fn new(transport: HttpTransport, proof: SecretProof, seed: &str) -> Inquiry;
        async fn status(this: &mut Inquiry) -> Result<Option<LeaderStatus>, CallError>;
        async fn is_up(this: &Inquiry, id: NodeId, address: &str) -> bool;
    }
    (<Link>) {
        fn new(stream: impl AsyncRead + AsyncWrite + Send + 'static, body_bytes_max: usize, writes:
            Writes) -> Link;
        fn is_open(this: &Link) -> bool;
        fn send(this: &Link, body: Vec<u8>) -> Result<impl Future<Output = Option<Answer>> + Send +
            use<>, Vec<u8>>;
        fn was_receiving_since(this: &Link, moment: Instant) -> bool;
        fn close_if_silent_since(this: &Link, moment: Instant) -> ();
    }
    (pygmy_raft::network::link) {
        local async fn serve(stream: impl AsyncRead + AsyncWrite + Send + 'static, limits: Limits,
            shutdown: impl Future<Output = ()> + Send, answer: impl Fn(Bytes) ->
            Option<BoxFuture<'static, Result<Vec<u8>, Vec<u8>>>>) -> ();
    }
    (pygmy_raft::network::listener) {
        fn router[T: Transport](node: Arc<Node<Tokio, T>>) -> Router;
    }
    (<Backup<Tokio>>) {
        fn next(this: Backup<Tokio>) -> BoxFuture<'static, pygmy_storage::Result<Option<(Bytes,
            Backup<Tokio>)>>>;
    }
    (<Node<Tokio, HttpTransport>>) {
        async fn hand_over(this: &Node<Tokio, HttpTransport>) -> ();
        fn hung_up(this: Arc<Node<Tokio, HttpTransport>>, caller: NodeId) -> BoxFuture<'static, ()>;
        fn keep_index(this: &Arc<Node<Tokio, HttpTransport>>) -> impl Future<Output = ()> + Send +
            use<>;
        fn published(this: &Node<Tokio, HttpTransport>) -> &Arc<ReadViews>;
        fn segment(this: &Node<Tokio, HttpTransport>, first: u64) -> BoxFuture<'_,
            std::io::Result<Option<(Segment, Position)>>>;
        fn record_archive(this: &Node<Tokio, HttpTransport>, progress: Option<Progress>) -> ();
        fn record_archive_fault(this: &Node<Tokio, HttpTransport>, has_fault: bool) -> ();
        fn archive(this: &Node<Tokio, HttpTransport>) -> Option<Progress>;
        fn archive_of_leader(this: &Node<Tokio, HttpTransport>) -> Option<Progress>;
        fn backup(this: &Node<Tokio, HttpTransport>, view: &Arc<View>) ->
            pygmy_storage::Result<Backup<Tokio>>;
        fn now_ms(this: &Node<Tokio, HttpTransport>) -> Option<u64>;
        fn is_drained(this: &Node<Tokio, HttpTransport>) -> bool;
        fn allow_restarts(this: &Node<Tokio, HttpTransport>, prepare: PrepareRestart) -> ();
        fn disk_state(this: &Node<Tokio, HttpTransport>) -> DiskState;
        fn disk_space(this: &Node<Tokio, HttpTransport>) -> pygmy_storage::Result<Option<Space>>;
        fn has_diverged(this: &Node<Tokio, HttpTransport>) -> bool;
        fn divergence(this: &Node<Tokio, HttpTransport>) -> Option<&str>;
        fn peer_disconnected(this: Arc<Node<Tokio, HttpTransport>>, caller: NodeId) ->
            BoxFuture<'static, ()>;
        async fn transfer_leadership(this: &Node<Tokio, HttpTransport>) -> ();
        fn level(this: &Node<Tokio, HttpTransport>) -> Level;
        async fn raise_level(this: &Node<Tokio, HttpTransport>, level: Option<Level>, deadline:
            Duration) -> Result<Level, RaiseError>;
        fn record_backup(this: &Node<Tokio, HttpTransport>, time: SystemTime) -> ();
        fn metrics(this: &Node<Tokio, HttpTransport>) -> NodeMetrics;
        fn membership_index(this: &Node<Tokio, HttpTransport>) -> u64;
        fn recall_membership(this: &Node<Tokio, HttpTransport>, index: u64) -> ();
        async fn purge_status(this: &Node<Tokio, HttpTransport>) -> Vec<MemberPurge>;
        async fn read(this: &Node<Tokio, HttpTransport>, freshness: Freshness, deadline: Duration)
            -> Result<Arc<View>, ReadError>;
        fn newest_view(this: &Node<Tokio, HttpTransport>) -> Result<Arc<View>, ReadError>;
        fn peek[R](this: &Node<Tokio, HttpTransport>, read: impl FnOnce(&State) -> R) -> Result<R,
            ReadError>;
        async fn await_fresh(this: &Node<Tokio, HttpTransport>, freshness: Freshness, deadline:
            Duration) -> Result<(), ReadError>;
        async fn change_member(this: &Node<Tokio, HttpTransport>, change: &MemberChange, timeout:
            Duration) -> Result<(), ChangeError>;
        fn maintain_search_index(this: &Arc<Node<Tokio, HttpTransport>>) -> impl Future<Output = ()>
            + Send + use<>;
        fn handle_peer(this: Arc<Node<Tokio, HttpTransport>>, header: CallHeader, body: Bytes) ->
            BoxFuture<'static, Result<Vec<u8>, Refusal>>;
        fn accepts_proof(this: &Node<Tokio, HttpTransport>, proof: SecretProof) -> bool;
        fn set_secrets['a](this: &Node<Tokio, HttpTransport>, sent: &str, accepted: impl
            IntoIterator<Item = &'a str>) -> ();
        fn staleness(this: &Node<Tokio, HttpTransport>) -> Option<Duration>;
        fn quorum_silence(this: &Node<Tokio, HttpTransport>) -> Duration;
        async fn start(volume: Arc<dyn Volume>, settings: Settings, transport: HttpTransport) ->
            Result<Arc<Node<Tokio, HttpTransport>>, StartError>;
        fn establish(this: &Arc<Node<Tokio, HttpTransport>>) -> BoxFuture<'static, Result<(),
            StartError>>;
        fn status(this: &Node<Tokio, HttpTransport>) -> NodeStatus;
        async fn cluster_status(this: &Node<Tokio, HttpTransport>) -> ClusterStatus;
        fn members(this: &Node<Tokio, HttpTransport>) -> Vec<(NodeId, Member, bool)>;
        fn member_health(this: &Node<Tokio, HttpTransport>, id: NodeId) -> Option<MemberHealth>;
        async fn write(this: &Node<Tokio, HttpTransport>, key: Option<KeyClaim>, command: Command,
            deadline: Duration) -> Result<Reply, WriteError>;
        async fn write_many(this: &Node<Tokio, HttpTransport>, commands: Vec<(Option<KeyClaim>,
            Command)>, deadline: Duration) -> Result<Vec<Reply>, WriteError>;
        fn id(this: &Node<Tokio, HttpTransport>) -> NodeId;
        fn cluster(this: &Node<Tokio, HttpTransport>) -> Option<ClusterId>;
        fn name(this: &Node<Tokio, HttpTransport>) -> &str;
        fn settings(this: &Node<Tokio, HttpTransport>) -> &Settings;
        fn view(this: &Node<Tokio, HttpTransport>) -> Arc<View>;
        fn read_views(this: &Node<Tokio, HttpTransport>) -> &Arc<ReadViews>;
        fn warn(this: &Node<Tokio, HttpTransport>, warning: String) -> ();
        fn log_stats(this: &Node<Tokio, HttpTransport>) -> LogStats;
        fn sync_of(this: &Node<Tokio, HttpTransport>, index: u64) -> Option<[Duration; 2]>;
        fn leader(this: &Node<Tokio, HttpTransport>) -> Option<(NodeId, Member)>;
        fn leader_id(this: &Node<Tokio, HttpTransport>) -> Option<NodeId>;
        fn is_leader(this: &Node<Tokio, HttpTransport>) -> bool;
        fn has_recovered(this: &Node<Tokio, HttpTransport>) -> bool;
        fn is_draining(this: &Node<Tokio, HttpTransport>) -> bool;
        async fn stopped(this: &Node<Tokio, HttpTransport>) -> String;
        async fn stop(this: &Node<Tokio, HttpTransport>) -> ();
    }
    (pygmy_raft::offline_backup) {
        fn export(volume: &Arc<dyn Volume>, out: &mut dyn Write) -> std::io::Result<Extent>;
        fn last_leader(header: &Header) -> Option<(u64, NodeId)>;
    }
    (<WriteError>) {
        fn not_applied(this: &WriteError) -> bool;
    }
    (<ReadViews>) {
        async fn beyond(this: &ReadViews, index: u64) -> ();
        fn index(this: &ReadViews) -> Option<Arc<Index>>;
        fn view(this: &ReadViews) -> Arc<View>;
        fn registry(this: &ReadViews) -> Arc<Registry>;
        fn token(this: &ReadViews, hash: &TokenHash) -> Option<Arc<Token>>;
        fn applied(this: &ReadViews) -> Option<u64>;
        fn checkpointed(this: &ReadViews) -> u64;
        async fn at_index(this: &ReadViews, index: u64) -> Arc<View>;
        async fn wait_past(this: &ReadViews, index: u64) -> ();
        fn search_index(this: &ReadViews) -> Option<Arc<Index>>;
    }
    (pygmy_raft::restore) {
        fn check_empty(volume: &dyn Volume) -> Result<(), RestoreError>;
        fn restore[E: Environment] ::<E>(volume: &Arc<dyn Volume>, member: (NodeId, Member), open:
            &mut dyn FnMut() -> pygmy_storage::Result<Box<dyn Read>>, progress: &mut dyn
            FnMut(Phase)) -> Result<Restored, RestoreError>;
        fn restore_corrected[E: Environment] ::<E>(volume: &Arc<dyn Volume>, _1: (NodeId, Member),
            now_ms: LogTimeMs, open: &mut dyn FnMut() -> pygmy_storage::Result<Box<dyn Read>>,
            progress: &mut dyn FnMut(Phase)) -> Result<Restored, RestoreError>;
    }
    (pygmy_raft::sabotage) {
        const fn active(_0: &str) -> bool;
    }
    (<SnapshotFile>) {
        fn new(volume: Arc<dyn Volume>, name: String, bytes: u64) -> SnapshotFile;
        fn bytes(this: &SnapshotFile) -> u64;
        fn open(this: &SnapshotFile) -> pygmy_storage::Result<Box<dyn Read + Send>>;
    }
    (<StateMachine<Tokio>>) {
        fn drive_checkpoint(this: &mut StateMachine<Tokio>) -> std::io::Result<()>;
        async fn checkpoint_now(this: &mut StateMachine<Tokio>) -> std::io::Result<()>;
        fn open(volume: Arc<dyn Volume>, policy: CheckpointPolicy) ->
            pygmy_storage::Result<(StateMachine<Tokio>, Origin)>;
        fn sync_before_checkpoint(this: &mut StateMachine<Tokio>, log: LogStore<Tokio>) -> ();
        fn read_views(this: &StateMachine<Tokio>) -> Arc<ReadViews>;
        fn last_applied(this: &StateMachine<Tokio>) -> std::io::Result<Option<LogId>>;
    }
}
