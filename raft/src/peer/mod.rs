//! Peer calls: requests between members, over any transport.
//!
//! A request is one sealed bincode body. Its header names the cluster and the member that it is
//! meant for and proves the cluster secret. It is checked before the body is decoded. The HTTP
//! transport is in [`http`] and [`listener`](crate::network::listener); the simulation has its own.

pub(crate) mod address_book;
pub(crate) mod call;
mod catch_up;
pub(crate) mod client;
pub(crate) mod commit_index;
pub mod http;
pub mod inquiry;
pub(crate) mod match_index;
pub(crate) mod quorum;
pub mod wire;

use std::{future::Future, time::Duration};

pub use pygmy_base::link;
use pygmy_storage::disk::{Added, Level, codec};
use serde::{Deserialize, Serialize};

use crate::{credentials::CallHeader, member::NodeId, proposal::DiskFull};

pub use client::{PeerNetwork, PeerNetworkFactory};

/// Why a call has no reply.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// The address could not be reached: the request was not delivered.
    #[error("{address} cannot be reached: {detail}")]
    Unreachable {
        /// The address.
        address: String,
        /// The cause.
        detail: String,
    },
    /// No reply within the timeout. The request may have been delivered.
    #[error("{address} did not answer within {waited:?}")]
    Timeout {
        /// The address.
        address: String,
        /// The timeout.
        waited: Duration,
    },
    /// The connection was lost. The request may have been delivered.
    #[error("the connection to {address} was lost: {detail}")]
    Broken {
        /// The address.
        address: String,
        /// The cause.
        detail: String,
    },
    /// The receiver refused the call before it decoded the body.
    #[error("{address} refused: {refusal}")]
    Refused {
        /// The address.
        address: String,
        /// The receiver's reason.
        refusal: Refusal,
    },
}

impl CallError {
    /// Whether the request was certainly not delivered, and had no effect.
    pub(crate) fn not_delivered(&self) -> bool {
        match self {
            Self::Unreachable { .. } | Self::Refused { .. } => true,
            Self::Timeout { .. } | Self::Broken { .. } => false,
        }
    }
}

/// The way of a cluster whose members do not support [`Level::SERVED`].
pub(crate) const OLDER_THAN_SERVED: &str = "members before version 0.7.0 cannot work beside this \
    version. Either upgrade all members to 0.7.0 first and run `pygmy cluster raise-level`, or \
    take a backup, stop all members, and start them with the new version. A member can return to \
    its old version until a majority runs 0.7.0 or later";

/// Why a receiver refuses a call.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum Refusal {
    /// The proof is wrong: a different secret, or a different cluster name.
    #[error("the cluster secret or the cluster name does not match; check [cluster] in both files")]
    WrongSecret,
    /// The caller belongs to another cluster.
    #[error(
        "it belongs to cluster {theirs}, the caller to cluster {ours}; check the addresses of the \
         members, or reset the one that is in the wrong cluster"
    )]
    WrongCluster {
        /// The caller's cluster.
        ours: String,
        /// The receiver's cluster.
        theirs: String,
    },
    /// Another member is at this address.
    #[error("it is node {there}, not node {target}; check the addresses of the members")]
    WrongTarget {
        /// The member that the caller expected.
        target: NodeId,
        /// The member at this address.
        there: NodeId,
    },
    /// The receiver belongs to no cluster yet, so it can neither vote nor append.
    #[error("it belongs to no cluster yet")]
    NoCluster,
    /// The body could not be decoded.
    #[error("the request cannot be decoded: {0}")]
    Malformed(String),
    /// The receiver's Raft core has stopped.
    #[error("its Raft core has stopped: {0}")]
    Stopped(String),
    /// The caller's version is too old for the cluster.
    #[error("{0}")]
    OldVersion(#[serde(with = "Added::<2>")] OldVersion),
    /// The receiver has no disk space for the request.
    #[error("the disk of {} is full", .0.members)]
    DiskFull(#[serde(with = "Added::<3>")] DiskFull),
    /// The caller has lost log entries, so it must not take part in elections.
    #[error("the caller has lost log entries: it had synced them up to index {0}")]
    LostEntries(#[serde(with = "Added::<4>")] u64),
}

impl Refusal {
    pub(crate) fn disk_full(member: &str) -> Self {
        Self::DiskFull(DiskFull { members: member.to_owned() })
    }

    /// Encodes the refusal for a caller that supports a feature level. Earlier versions get an
    /// unknown reason as text.
    pub(crate) fn seal(&self, caller: Level) -> Vec<u8> {
        codec::seal_for(caller, self)
            .unwrap_or_else(|| codec::seal(&Self::Malformed(self.to_string())))
    }
}

/// See [`Refusal::OldVersion`]. Levels are numbers, so that a caller can decode one that it does
/// not support.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
#[error(
    "the cluster has feature level {cluster} and this member's version can do only {caller}; \
     install version {version} or later"
)]
pub struct OldVersion {
    /// The feature level of the cluster.
    pub cluster: u8,
    /// The highest level that the caller supports.
    pub caller: u8,
    /// The receiver's version, which supports the cluster's level.
    pub version: String,
}

/// Sends calls to other members.
pub trait Transport: Clone + Send + Sync + 'static {
    /// Connects to an address, so that the next call is sent at once. A transport without
    /// connections does nothing.
    ///
    /// Errors: no connection within the timeout. No request was sent.
    fn reach(
        &self,
        _address: &str,
        _header: &CallHeader,
        _timeout: Duration,
    ) -> impl Future<Output = Result<(), CallError>> + Send {
        std::future::ready(Ok(()))
    }

    /// Waits until the first lookup of the host name of an address has ended.
    fn resolve(&self, _address: &str) -> impl Future<Output = ()> + Send {
        std::future::ready(())
    }

    /// Whether the address refuses connections, because no process listens there. `false` without
    /// an answer, and for a transport that cannot tell.
    fn is_refused(&self, _address: &str) -> impl Future<Output = bool> + Send {
        std::future::ready(false)
    }

    /// The round-trip time to an address; `None` without an answer, and for a transport that cannot
    /// tell.
    fn round_trip(&self, _address: &str) -> impl Future<Output = Option<Duration>> + Send {
        std::future::ready(None)
    }

    /// Sends a request body to an address and waits for the reply's body.
    fn call(
        &self,
        address: &str,
        header: CallHeader,
        body: Vec<u8>,
        timeout: Duration,
    ) -> impl Future<Output = Result<Vec<u8>, CallError>> + Send;
}
