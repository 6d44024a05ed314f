//! The messages between members.
//!
//! Variants and fields are only appended, never reordered, each with the feature level that added
//! it (see [`pygmy_storage::disk::level`]). A type of openraft is sent as its record in
//! `raft/src/records`.

use bytes::Bytes;
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use pygmy_storage::disk::{Added, Since};
use serde::{Deserialize, Serialize};

use crate::{
    archive::Progress,
    disk_state::DiskState,
    environment::Environment,
    member::{ClusterId, Member, NodeId},
    member_change::{ChangeError, Control, MemberChange},
    proposal::{NotLeader, Proposed, Reply, WriteError},
    records,
    types::{
        TypeConfig,
        alias::{LogId, SnapshotMeta, Vote},
    },
};

/// The bytes of a snapshot in one call.
pub(crate) const SNAPSHOT_CHUNK_BYTES: usize = 1 << 20;
/// The largest body of a peer call. A full append and a chunk of a snapshot fit with a margin.
pub const BODY_BYTES_MAX: usize = 16 << 20;

/// A request from one member to another.
#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
pub enum PeerRequest<E: Environment> {
    /// AppendEntries (Raft paper, figure 2). Heartbeats add the milliseconds since a quorum
    /// acknowledged the leader, and the time in the receiver's last reply to a heartbeat.
    Append(
        #[serde(with = "records")] AppendEntriesRequest<TypeConfig<E>>,
        #[serde(with = "Since::<3>")] Option<u64>,
        #[serde(with = "Since::<4>")] Option<ReplyTime>,
    ),
    /// RequestVote (Raft paper, figure 2).
    Vote(#[serde(with = "records")] VoteRequest<TypeConfig<E>>),
    /// PreVote (Raft dissertation, 9.6).
    PreVote(#[serde(with = "records")] VoteRequest<TypeConfig<E>>),
    /// TimeoutNow: start an election to take over leadership (Raft dissertation, 3.10).
    TransferLeader(#[serde(with = "records")] TransferLeaderRequest<TypeConfig<E>>),
    /// InstallSnapshot: one chunk.
    Snapshot(SnapshotChunk),
    /// To the leader: the read index for linearizable reads (Raft dissertation, 6.4). Carries the
    /// sender's vote, read after the reads began.
    ReadIndex(#[serde(with = "records")] Vote),
    /// From the leader: the receiver's current vote.
    GetVote,
    /// To the leader: forwarded writes.
    Propose(Vec<Proposed>),
    /// To the leader: the status of the cluster.
    Status,
    /// The receiver's identity and state. Nodes that belong to no cluster answer it, too.
    Hello,
    /// Join this cluster at bootstrap. Accepted only by a node that belongs to none.
    Adopt(ClusterId),
    /// To the leader: add the sender as a learner. It replaces members with the same name.
    Join(Member),
    /// To the leader: promote the sender to a voter, because it has caught up.
    Promote,
    /// To the leader: change a member, on behalf of an operator.
    Change(#[serde(with = "Added::<4>")] MemberChange),
    /// The sender has other addresses than the membership records.
    Moved(#[serde(with = "Added::<4>")] Announcement),
    /// The random number of the receiver's process.
    GetProcess(#[serde(with = "Added::<4>")] ()),
    /// From the leader: drain, resume or restart.
    Control(#[serde(with = "Added::<4>")] Control),
    /// To a member that has not heard of the sender: what its directory must contain.
    Remind(#[serde(with = "Added::<12>")] Reminder),
}

/// What one member knows of the log of another one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reminder {
    /// The highest `durable_index` that the receiver is known to have had.
    pub durable_index: Option<u64>,
    /// The index of the newest membership that is known to be committed.
    pub membership_index: u64,
}

/// The new addresses of a member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Announcement {
    /// The address of its REST interface.
    pub api: String,
    /// The address of its peer listener.
    pub peer: String,
    /// The random number of its process.
    pub process: u64,
}

/// A member's answer to an append. Unlike openraft's result, it repeats no log id of the request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum AppendResponse {
    /// All entries were appended.
    Success,
    /// The entries up to this one were appended.
    PartialSuccess(#[serde(with = "records")] Option<LogId>),
    /// The member's log lacks `prev_log_id`.
    Conflict,
    /// The member has this vote, which is higher than the leader's.
    HigherVote(#[serde(with = "records")] Vote),
}

impl AppendResponse {
    /// The answer for a result of the Raft core, which appends all entries or none.
    pub(crate) fn of<E: Environment>(result: &AppendResult<TypeConfig<E>>) -> Self {
        match result {
            Ok(_) => Self::Success,
            Err(AppendError::Conflict { .. }) => Self::Conflict,
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(*vote),
        }
    }

    /// openraft's result for an append of the entries after `prev` up to `last`. `None` for a
    /// conflict at the start of the log, which cannot occur.
    pub(crate) fn to_result<E: Environment>(
        self,
        prev: Option<LogId>,
        last: Option<LogId>,
    ) -> Option<AppendResult<TypeConfig<E>>> {
        Some(match self {
            Self::Success => Ok(last),
            Self::PartialSuccess(upto) => Ok(upto),
            Self::Conflict => Err(AppendError::Conflict { log_id: prev?, hint: None }),
            Self::HigherVote(vote) => Err(AppendError::HigherVote(vote)),
        })
    }
}

/// The time of a reply on the monotonic clock of the process that sent it. The leader returns it
/// with its next heartbeat, which proves that the heartbeat was sent later, however long it was
/// delayed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplyTime {
    /// A random number of the process.
    pub process: u64,
    /// Milliseconds since the process started.
    pub since_start_ms: u64,
}

/// A chunk of a snapshot.
#[derive(Serialize, Deserialize)]
pub struct SnapshotChunk {
    /// The sending leader's vote.
    #[serde(with = "records")]
    pub vote: Vote,
    /// The snapshot's metadata.
    #[serde(with = "records")]
    pub meta: SnapshotMeta,
    /// The id of the transfer.
    pub transfer: u64,
    /// The offset of the chunk in the file, in bytes.
    pub offset: u64,
    /// The bytes of the chunk.
    pub data: Bytes,
    /// Whether this is the last chunk. The receiver installs the snapshot before it replies.
    pub last: bool,
}

/// The replies to [`PeerRequest`], variant by variant.
#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
// A reply lives only for its call, so a box would save nothing.
#[allow(clippy::large_enum_variant)]
pub enum PeerResponse<E: Environment> {
    /// To `Append`. The reply to a heartbeat has its time.
    Append(AppendResponse, #[serde(with = "Since::<4>")] Option<ReplyTime>),
    /// To `Vote` and `PreVote`.
    Vote(#[serde(with = "records")] VoteResponse<TypeConfig<E>>),
    /// To `TransferLeader`.
    TransferLeader(#[serde(with = "records")] TransferLeaderResponse<TypeConfig<E>>),
    /// To `Snapshot`, when the chunk was stored and more are expected.
    SnapshotMore,
    /// To `Snapshot`, after the last chunk: the snapshot was installed, or refused because of a
    /// higher vote.
    SnapshotDone(#[serde(with = "records")] SnapshotResponse<TypeConfig<E>>),
    /// To `Snapshot`, when the chunk does not follow the previous one: send the snapshot from the
    /// start.
    SnapshotRestart,
    /// To `GetVote`.
    GetVote(#[serde(with = "records")] Option<Vote>),
    /// To `ReadIndex`.
    ReadIndex(Result<u64, NotLeader>),
    /// To `Propose`, one result for each write, in order.
    Propose(Vec<Result<Reply, WriteError>>),
    /// To `Status`.
    Status(Result<LeaderStatus, NotLeader>),
    /// To `Hello`.
    Hello(HelloReply),
    /// To `Adopt`: the cluster that the node belongs to now.
    Adopt(ClusterId),
    /// To `Join`: the cluster and the new node's id.
    Join(Result<(ClusterId, NodeId), MembershipError>),
    /// To `Promote`.
    Promote(Result<(), MembershipError>),
    /// To `Change`.
    Change(#[serde(with = "Added::<4>")] Result<(), ChangeError>),
    /// To `Moved`, with the reason of a refusal.
    Moved(#[serde(with = "Added::<4>")] Result<(), String>),
    /// To `GetProcess`.
    GetProcess(#[serde(with = "Added::<4>")] u64),
    /// To `Control`, with the reason of a refusal.
    Control(#[serde(with = "Added::<4>")] Result<(), String>),
    /// To `Remind`.
    Remind(#[serde(with = "Added::<12>")] ()),
}

/// Why a membership change was not made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum MembershipError {
    /// The receiver is not the leader.
    #[error("it does not lead; the leader is {0:?}")]
    NotLeader(NotLeader),
    /// Another change is in progress, or the cluster did not commit this one.
    #[error("the change did not happen: {0}")]
    Failed(String),
    /// A member with the same name is up.
    #[error("{0}")]
    NameInUse(#[serde(with = "Added::<3>")] NameInUse),
}

/// See [`MembershipError::NameInUse`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error(
    "a member named {name} is up at {peer}; stop it first, or give the new node another name \
     ([node] name)"
)]
pub struct NameInUse {
    /// The name.
    pub name: String,
    /// The peer address of the member that has it.
    pub peer: String,
}

/// The identity and state of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HelloReply {
    /// Its name.
    pub name: String,
    /// Its node id; 0 while it has none.
    pub node_id: NodeId,
    /// The cluster it belongs to.
    pub cluster: Option<ClusterId>,
    /// Whether its log has ever contained entries: then the cluster exists.
    pub formed: bool,
    /// The newest index that it has applied.
    pub applied_index: Option<u64>,
    /// The program's version.
    pub version: String,
    /// The highest feature level that it supports, as a number; 0 from the first release.
    #[serde(with = "Since::<2>")]
    pub level: u8,
    /// Its wall clock, in milliseconds since the Unix epoch.
    #[serde(with = "Since::<2>")]
    pub clock_ms: u64,
    /// The state of its disk.
    #[serde(with = "Since::<3>")]
    pub disk: DiskState,
    /// The index of the newest entry that it has applied and synced.
    #[serde(with = "Since::<4>")]
    pub durable_index: Option<u64>,
    /// The highest `durable_index` that the caller is known to have had.
    #[serde(with = "Since::<4>")]
    pub durable_index_of_caller: Option<u64>,
    /// Whether an operator has drained or is restarting it.
    #[serde(with = "Since::<4>")]
    pub drained: bool,
    /// The age of its newest scheduled backup.
    #[serde(with = "Since::<4>")]
    pub backup_age_s: Option<u64>,
    /// The highest `durable_index` that each member is known to have had.
    #[serde(with = "Since::<5>")]
    pub durable_indexes: Vec<(NodeId, u64)>,
    /// Its state hashes at some recent indexes, oldest first.
    #[serde(with = "Since::<5>")]
    pub state_hashes: Vec<(u64, u128)>,
    /// Its conditions that need an operator.
    #[serde(with = "Since::<5>")]
    pub warnings: Vec<String>,
    /// Whether it has joined to become a voter, and still requests its promotion.
    #[serde(with = "Since::<5>")]
    pub is_joining: bool,
    /// Whether its state database is damaged.
    #[serde(with = "Since::<5>")]
    pub is_damaged: bool,
    /// Why it takes no part in the cluster any more.
    #[serde(with = "Since::<5>")]
    pub exclusion: Option<String>,
    /// The log index of the newest purge of erased data that it has finished.
    #[serde(with = "Since::<8>")]
    pub finished_purge: Option<u64>,
    /// The step of its running purge, for people.
    #[serde(with = "Since::<8>")]
    pub purge_step: Option<String>,
    /// The progress of the archive, as far as it knows.
    #[serde(with = "Since::<10>")]
    pub archive: Option<Progress>,
    /// Whether it could not write the archive, if it were the leader.
    #[serde(with = "Since::<12>")]
    pub has_archive_fault: bool,
    /// Its wall clock without the jumps of the last minutes.
    #[serde(with = "Since::<12>")]
    pub steady_clock_ms: Option<u64>,
    /// The index of the newest membership that it knows to be committed.
    #[serde(with = "Since::<12>")]
    pub membership_index: u64,
    /// Whether its state comes from another member's snapshot, which no comparison has confirmed.
    #[serde(with = "Since::<12>")]
    pub has_copied_state: bool,
    /// The newest index at which a comparison has confirmed its state.
    #[serde(with = "Since::<12>")]
    pub confirmed_index: Option<u64>,
}

/// The status of the cluster, as the leader sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaderStatus {
    /// The leader.
    pub leader: NodeId,
    /// Its term.
    pub term: u64,
    /// The newest index in its log.
    pub last_index: u64,
    /// All members, by id.
    pub members: Vec<MemberStatus>,
    /// The highest feature level that every member supports, as a number; 0 if unknown.
    #[serde(with = "Since::<2>")]
    pub available_level: u8,
    /// Whether the membership in `members` is committed.
    #[serde(with = "Since::<3>")]
    pub membership_committed: bool,
    /// Conditions that need an operator.
    #[serde(with = "Since::<3>")]
    pub warnings: Vec<String>,
}

/// The status of a member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberStatus {
    /// Its node id.
    pub id: NodeId,
    /// The member.
    pub member: Member,
    /// Whether it is a voter.
    pub voter: bool,
    /// Milliseconds since the leader last heard from it; `None` if it never did.
    pub last_heard_ms: Option<u64>,
    /// The newest index that it has acknowledged to the leader.
    pub matched_index: Option<u64>,
    /// The program's version, where it is known.
    #[serde(with = "Since::<2>")]
    pub version: Option<String>,
    /// Whether it has lost entries that it acknowledged, up to `matched_index`.
    #[serde(with = "Since::<3>")]
    pub has_lost_entries: bool,
}
