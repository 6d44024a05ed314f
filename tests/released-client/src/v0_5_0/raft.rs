//! What version 0.5.0 adds to `pygmy_raft`.

use pygmy_raft::archive::{Position, Progress, Replay, Segment, Until};
use pygmy_raft::credentials::{CallHeader, Credentials, SecretProof};
use pygmy_raft::environment::{Environment, Tokio};
use pygmy_raft::identity::Identity;
use pygmy_raft::log_store::LogStore;
use pygmy_raft::member::{ClusterId, Member, NodeId};
use pygmy_raft::network::http::HttpTransport;
use pygmy_raft::network::wire::{HelloReply, PeerRequest, PeerResponse, Reminder};
use pygmy_raft::node::{ClusterStatus, MemberVersion, Node, RaiseError, Settings, StartError};
use pygmy_raft::offline_backup::Extent;
use pygmy_raft::proposal::{Proposed, Reply, WriteError};
use pygmy_raft::read_view::ReadViews;
use pygmy_raft::restore::{Phase, RestoreError, Restored};
use pygmy_raft::snapshot_file::SnapshotFile;
use pygmy_raft::state_machine::{CheckpointPolicy, StateMachine};
use pygmy_storage::disk::{Engine, Level, Space, Volume};
use pygmy_storage::model::{Applied, Command, KeyClaim, LogIndex, LogTimeMs, Order, Outcome, Policy,
    Proposal, Registry, Token, TokenHash};
use pygmy_storage::persist::snapshot::Header;
use pygmy_storage::persist::store::Origin;
use pygmy_storage::query::search::Index;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::Debug;
use std::io::{Read, Write};
use std::iter::DoubleEndedIterator;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

paths! {
    [pygmy_raft::network::wire] {Reminder}
}

structs! {
    open Position {index: LogIndex, log_time_ms: LogTimeMs}
    open Progress {next: LogIndex, restorable: Option<(LogIndex, LogTimeMs)>}
    open CallHeader {level: Level}
    open Identity {level: Level}
    open HelloReply {has_archive_fault: bool, steady_clock_ms: Option<u64>, membership_index: u64,
        has_copied_state: bool, confirmed_index: Option<u64>}
    open Reminder {durable_index: Option<u64>, membership_index: u64}
    open ClusterStatus {level: Level, available_level: Level}
    open MemberVersion {level: Level}
    open Settings {policy: Policy, level: Level}
    open Proposed {key: Option<KeyClaim>, command: Command}
    open Reply {applied: Applied, orders: Vec<Arc<Order>>}
    open Restored {log_time_ms: LogTimeMs}
}

enums! {
    growing Until {Index {0: LogIndex}, Time {0: LogTimeMs}}
    growing PeerRequest<Tokio> {Remind {0: Reminder}}
    growing PeerResponse<Tokio> {Remind {0: ()}}
    growing RaiseError {Unknown {level: Level, highest: Level}, Unable {level: Level, members:
        Vec<String>}}
}

traits! {
    [Clone + Copy + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync]
        for Reminder;
}

functions! {
    (<Replay>) {
        fn open(volume: Arc<dyn Volume>, backup: &mut dyn Read) -> pygmy_storage::Result<Replay>;
        fn execute(this: &mut Replay, command: &Command) -> std::io::Result<Outcome>;
    }
    (<Segment>) {
        fn indexes(this: &Segment) -> RangeInclusive<LogIndex>;
        fn proposals_after(this: &Segment, index: LogIndex) -> impl DoubleEndedIterator<Item =
            pygmy_storage::Result<Proposal>>;
    }
    (<Credentials>) {
        fn new(node_id: NodeId, cluster: Option<ClusterId>, proof: SecretProof, level: Level) ->
            Arc<Credentials>;
    }
    (<Identity>) {
        fn load(volume: &dyn Volume) -> pygmy_storage::Result<Option<Identity>>;
        fn store(this: &Identity, volume: &dyn Volume) -> pygmy_storage::Result<()>;
    }
    (<LogStore<Tokio>>) {
        fn open(engine: Arc<dyn Engine>, cache_bytes: usize) ->
            pygmy_storage::Result<LogStore<Tokio>>;
    }
    (<Node<Tokio, HttpTransport>>) {
        fn record_archive_fault(this: &Node<Tokio, HttpTransport>, has_fault: bool) -> ();
        fn now_ms(this: &Node<Tokio, HttpTransport>) -> Option<u64>;
        fn disk_space(this: &Node<Tokio, HttpTransport>) -> pygmy_storage::Result<Option<Space>>;
        fn level(this: &Node<Tokio, HttpTransport>) -> Level;
        async fn raise_level(this: &Node<Tokio, HttpTransport>, level: Option<Level>, deadline:
            Duration) -> Result<Level, RaiseError>;
        fn membership_index(this: &Node<Tokio, HttpTransport>) -> u64;
        fn recall_membership(this: &Node<Tokio, HttpTransport>, index: u64) -> ();
        async fn start(volume: Arc<dyn Volume>, settings: Settings, transport: HttpTransport) ->
            Result<Arc<Node<Tokio, HttpTransport>>, StartError>;
        async fn write(this: &Node<Tokio, HttpTransport>, key: Option<KeyClaim>, command: Command,
            deadline: Duration) -> Result<Reply, WriteError>;
        async fn write_many(this: &Node<Tokio, HttpTransport>, commands: Vec<(Option<KeyClaim>,
            Command)>, deadline: Duration) -> Result<Vec<Reply>, WriteError>;
    }
    (pygmy_raft::offline_backup) {
        fn export(volume: &Arc<dyn Volume>, out: &mut dyn Write) -> std::io::Result<Extent>;
        fn last_leader(header: &Header) -> Option<(u64, NodeId)>;
    }
    (<ReadViews>) {
        fn index(this: &ReadViews) -> Option<Arc<Index>>;
        fn registry(this: &ReadViews) -> Arc<Registry>;
        fn token(this: &ReadViews, hash: &TokenHash) -> Option<Arc<Token>>;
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
    (<SnapshotFile>) {
        fn new(volume: Arc<dyn Volume>, name: String, bytes: u64) -> SnapshotFile;
    }
    (<StateMachine<Tokio>>) {
        fn open(volume: Arc<dyn Volume>, policy: CheckpointPolicy) ->
            pygmy_storage::Result<(StateMachine<Tokio>, Origin)>;
    }
}
