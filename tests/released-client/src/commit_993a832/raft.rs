//! What commit 993a832 adds to `pygmy_raft`.

use futures_util::future::BoxFuture;
use pygmy_raft::archive::{Position, Progress, Replay, Segment, Until};
use pygmy_raft::environment::Tokio;
use pygmy_raft::member::{ClusterId, NodeId};
use pygmy_raft::network::http::HttpTransport;
use pygmy_raft::network::wire::HelloReply;
use pygmy_raft::node::{Freshness, MemberPurge, Node, ReadError};
use pygmy_raft::read_view::ReadViews;
use pygmy_raft::restore::RestoreError;
use pygmy_storage::command::{Command, Outcome, Proposal};
use pygmy_storage::ids::{LogIndex, LogTimeMs};
use pygmy_storage::query::View;
use pygmy_storage::registry::Registry;
use pygmy_storage::state::State;
use pygmy_storage::volume::Volume;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::Debug;
use std::io::{Read, Write};
use std::iter::DoubleEndedIterator;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

paths! {
    [pygmy_raft] {archive}
    [pygmy_raft::archive] {Position, Progress, Replay, SEGMENT_BYTES_MAX, Segment, Until}
    [pygmy_raft::node] {MemberPurge}
    [pygmy_raft::restore] {check_empty}
}

constants! {
    usize = pygmy_raft::archive::SEGMENT_BYTES_MAX;
}

structs! {
    open Position {index: LogIndex, log_time_ms: LogTimeMs, last_order: u64, last_reservation: u64}
    open Progress {next: LogIndex, restorable: Option<(LogIndex, LogTimeMs)>, lag_ms: u64}
    open HelloReply {finished_purge: Option<u64>, purge_step: Option<String>, archive:
        Option<Progress>}
    open MemberPurge {id: NodeId, name: String, is_up: bool, finished: Option<u64>, step:
        Option<String>}
}

enums! {
    growing Until {Index {0: LogIndex}, Time {0: LogTimeMs}}
}

traits! {
    [Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync] for Position;
    [Clone + Copy + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync]
        for Progress;
    [Debug + Send + Sync] for Replay, Segment;
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] for Until;
    [Clone + Debug + Eq + PartialEq + Send + Sync] for MemberPurge;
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
    (<Node<Tokio, HttpTransport>>) {
        fn segment(this: &Node<Tokio, HttpTransport>, first: u64) -> BoxFuture<'_,
            std::io::Result<Option<(Segment, Position)>>>;
        fn record_archive(this: &Node<Tokio, HttpTransport>, progress: Option<Progress>) -> ();
        fn archive(this: &Node<Tokio, HttpTransport>) -> Option<Progress>;
        fn archive_of_leader(this: &Node<Tokio, HttpTransport>) -> Option<Progress>;
        async fn purge_status(this: &Node<Tokio, HttpTransport>) -> Vec<MemberPurge>;
        fn newest_view(this: &Node<Tokio, HttpTransport>) -> Result<Arc<View>, ReadError>;
        fn peek[R](this: &Node<Tokio, HttpTransport>, read: impl FnOnce(&State) -> R) -> Result<R,
            ReadError>;
        async fn await_fresh(this: &Node<Tokio, HttpTransport>, freshness: Freshness, deadline:
            Duration) -> Result<(), ReadError>;
    }
    (<ReadViews>) {
        fn registry(this: &ReadViews) -> Arc<Registry>;
    }
    (pygmy_raft::restore) {
        fn check_empty(volume: &dyn Volume) -> Result<(), RestoreError>;
    }
}
