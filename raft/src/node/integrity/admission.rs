//! The rule that says when this node may vote, campaign and acknowledge.
//!
//! It may from the end of its start check until it is [excluded](super::exclusion). In the start
//! check it asks all members up to which index they know it to have synced the log. Its log does
//! not change meanwhile, so an older copy of its directory is found before it has any effect. At
//! [another address](crate::node::membership::address_change) it does not campaign until it is
//! known to be no copy.
//!
//! The check is one [survey](crate::node::health::survey), after the members' host names were
//! resolved. It waits for no majority and for no particular member, so a minority that stays down
//! delays it by its timeouts only. A survey without any answer is repeated, because the network of
//! a restored machine can come up after its processes.
//!
//! Two kinds of nodes may never get an answer: one that does not know the current addresses, and
//! the only voter. Both could be [old copies](super::old_copy), so they listen for the surveys of
//! other members before they end the check: the former once a member has called it, the latter from
//! its start.

use std::{
    net::SocketAddr,
    sync::{
        OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use futures_util::future::join_all;
use openraft::type_config::TypeConfigExt;

use crate::{
    environment::{Environment, millis},
    node::Node,
    peer::{Refusal, Transport},
    types::TypeConfig,
};

/// How long the start check waits for host names. It covers two silent name servers of 5 s each.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(12);
/// How long a node without answers listens for other members. Each of them calls once a second, or
/// every two seconds while another one is silent.
const LISTEN_TIME: Duration = Duration::from_millis(2500);

/// The progress of the start check.
#[derive(Debug, Default)]
pub(super) struct StartCheck {
    /// Whether a request waits for the end.
    is_awaited: AtomicBool,
    /// When the node began to listen, in milliseconds since its start.
    listening_since_ms: OnceLock<u64>,
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Waits until this node may vote, campaign and acknowledge: until the end of its start check.
    ///
    /// Errors: it is excluded.
    pub(in crate::node) async fn admitted(&self) -> Result<(), Refusal> {
        if self.standing.is_checking() {
            self.integrity.start_check.is_awaited.store(true, Ordering::Relaxed);
            self.standing.checked().await;
        }
        match self.standing.exclusion() {
            Some(exclusion) => Err(Refusal::Stopped(exclusion.reason.clone())),
            None => Ok(()),
        }
    }

    /// Whether the log names no other voter. Then the start check asks the configured members, too.
    pub(super) fn has_no_witness(&self) -> bool {
        self.members().is_empty() || self.is_only_voter()
    }

    /// Whether the start check may end without the answer of another member.
    pub(super) fn has_listened(&self) -> bool {
        if !self.is_only_voter() && !self.integrity.start_check.is_awaited.load(Ordering::Relaxed) {
            return false;
        }
        // No member can call a node without a fixed port, such as that of `pygmy serve --single`.
        let address = self.settings.member.peer.parse::<SocketAddr>();
        let since_ms =
            *self.integrity.start_check.listening_since_ms.get_or_init(|| self.since_start_ms());
        address.is_ok_and(|address| address.port() == 0)
            || self.since_start_ms() >= since_ms + millis(LISTEN_TIME)
    }

    /// Waits for the first lookups of the members' host names. Otherwise slow DNS would make a
    /// member count as silent before it was asked.
    pub(super) async fn resolve_members(&self) {
        let mut members: Vec<_> = self.members().into_iter().map(|(_, member, _)| member).collect();
        if self.has_no_witness() {
            members.extend(self.settings.bootstrap.iter().map(|(_, member)| member.clone()));
        }
        members.retain(|member| member.name != self.name());
        let lookups: Vec<_> =
            members.iter().map(|member| self.transport.resolve(&member.peer)).collect();
        drop(TypeConfig::<E>::timeout(RESOLVE_TIMEOUT, join_all(lookups)).await);
    }

    /// Ends the start check. The Raft core starts no election before.
    pub(in crate::node) fn end_start_check(&self) {
        self.standing.admit();
        self.update_campaigning();
    }

    /// Whether this node may start an election: after a timeout, in a fast fail-over, or for a
    /// transfer.
    pub(in crate::node) fn may_campaign(&self) -> bool {
        self.standing.may_vote() && self.is_sole_process() && !self.needs_older_voters()
    }

    /// Tells the Raft core whether it may start elections after a timeout.
    pub(in crate::node) fn update_campaigning(&self) {
        self.raft.runtime_config().elect(self.may_campaign());
    }
}
