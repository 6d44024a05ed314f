//! The records of Raft's own calls: AppendEntries, RequestVote, TimeoutNow and InstallSnapshot.

use openraft::raft::{
    AppendEntriesRequest, SnapshotResponse, TransferLeaderError, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use serde::{Deserialize, Serialize};

use super::{Entries, HasRecord, InvalidRecord, log::VoteRecord};
use crate::{
    environment::Environment,
    member::NodeId,
    records,
    types::{
        TypeConfig,
        alias::{LogId, Vote},
    },
};

#[derive(Serialize, Deserialize)]
pub(crate) struct AppendRequestRecord<'a> {
    #[serde(with = "records")]
    vote: Vote,
    #[serde(with = "records")]
    prev_log_id: Option<LogId>,
    entries: Entries<'a>,
    #[serde(with = "records")]
    leader_commit: Option<LogId>,
}

impl<E: Environment> HasRecord for AppendEntriesRequest<TypeConfig<E>> {
    type Record<'a> = AppendRequestRecord<'a>;

    fn to_record(&self) -> AppendRequestRecord<'_> {
        let Self { vote, prev_log_id, ref entries, leader_commit } = *self;
        AppendRequestRecord { vote, prev_log_id, entries: Entries(entries.into()), leader_commit }
    }

    fn from_record(record: AppendRequestRecord<'_>) -> Result<Self, InvalidRecord> {
        let AppendRequestRecord { vote, prev_log_id, entries, leader_commit } = record;
        Ok(Self { vote, prev_log_id, entries: entries.0.into_owned(), leader_commit })
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct VoteRequestRecord {
    #[serde(with = "records")]
    vote: Vote,
    #[serde(with = "records")]
    last_log_id: Option<LogId>,
    /// Whether the leader has asked for this election (Raft dissertation, 4.2.3).
    is_transfer: bool,
}

impl<E: Environment> HasRecord for VoteRequest<TypeConfig<E>> {
    type Record<'a> = VoteRequestRecord;

    fn to_record(&self) -> VoteRequestRecord {
        let Self { vote, last_log_id, leadership_transfer_from } = *self;
        VoteRequestRecord { vote, last_log_id, is_transfer: leadership_transfer_from.is_some() }
    }

    fn from_record(record: VoteRequestRecord) -> Result<Self, InvalidRecord> {
        let VoteRequestRecord { vote, last_log_id, is_transfer } = record;
        // The record does not name the leader, so the voter fills it in: see
        // `name_transferring_leader`. Until then it is node 0, which no member follows.
        let leader = Vote::new_committed(vote.leader_id.term.saturating_sub(1), 0);
        Ok(Self { vote, last_log_id, leadership_transfer_from: is_transfer.then_some(leader) })
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct VoteResponseRecord {
    #[serde(with = "records")]
    vote: Vote,
    is_granted: bool,
    #[serde(with = "records")]
    last_log_id: Option<LogId>,
}

impl<E: Environment> HasRecord for VoteResponse<TypeConfig<E>> {
    type Record<'a> = VoteResponseRecord;

    fn to_record(&self) -> VoteResponseRecord {
        let Self { vote, vote_granted, last_log_id } = *self;
        VoteResponseRecord { vote, is_granted: vote_granted, last_log_id }
    }

    fn from_record(record: VoteResponseRecord) -> Result<Self, InvalidRecord> {
        let VoteResponseRecord { vote, is_granted, last_log_id } = record;
        Ok(Self { vote, vote_granted: is_granted, last_log_id })
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct TransferRequestRecord {
    #[serde(with = "records")]
    leader: Vote,
    successor: NodeId,
    #[serde(with = "records")]
    last_log_id: Option<LogId>,
}

impl<E: Environment> HasRecord for TransferLeaderRequest<TypeConfig<E>> {
    type Record<'a> = TransferRequestRecord;

    fn to_record(&self) -> TransferRequestRecord {
        TransferRequestRecord {
            leader: *self.from_leader(),
            successor: *self.to_node_id(),
            last_log_id: self.last_log_id().copied(),
        }
    }

    fn from_record(record: TransferRequestRecord) -> Result<Self, InvalidRecord> {
        Ok(Self::new(record.leader, record.successor, record.last_log_id))
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) enum TransferErrorRecord {
    VoteChanged {
        #[serde(with = "records")]
        expected: Vote,
        #[serde(with = "records")]
        actual: Vote,
    },
    LogNotFlushed {
        #[serde(with = "records")]
        expected: Option<LogId>,
        #[serde(with = "records")]
        actual: Option<LogId>,
    },
}

impl<E: Environment> HasRecord for TransferLeaderResponse<TypeConfig<E>> {
    type Record<'a> = Result<(), TransferErrorRecord>;

    fn to_record(&self) -> Self::Record<'_> {
        self.clone().map_err(|error| match error {
            TransferLeaderError::VoteChanged { expected, actual } => {
                TransferErrorRecord::VoteChanged { expected, actual }
            }
            TransferLeaderError::LogNotFlushed { expected, actual } => {
                TransferErrorRecord::LogNotFlushed { expected, actual }
            }
        })
    }

    fn from_record(record: Self::Record<'_>) -> Result<Self, InvalidRecord> {
        Ok(record.map_err(|error| match error {
            TransferErrorRecord::VoteChanged { expected, actual } => {
                TransferLeaderError::VoteChanged { expected, actual }
            }
            TransferErrorRecord::LogNotFlushed { expected, actual } => {
                TransferLeaderError::LogNotFlushed { expected, actual }
            }
        }))
    }
}

/// The record is the receiver's vote.
impl<E: Environment> HasRecord for SnapshotResponse<TypeConfig<E>> {
    type Record<'a> = VoteRecord;

    fn to_record(&self) -> VoteRecord {
        self.vote.to_record()
    }

    fn from_record(record: VoteRecord) -> Result<Self, InvalidRecord> {
        Ok(Self { vote: Vote::from_record(record)? })
    }
}
