//! The rule that says when this node may vote, campaign and acknowledge.
//!
//! It may from the end of its start check until it is [excluded](super::exclusion). In the start
//! check it asks all members up to which index they know it to have synced the log. Its log does
//! not change meanwhile, so an older copy of its directory is found before it has any effect. At
//! [another address](super::address_change) it does not campaign until it is known to be no copy.
//!
//! The check is one [survey](super::survey), after the members' host names were resolved. It waits
//! for no majority and for no particular member, so a minority that stays down delays it by its
//! timeouts only. A survey without any answer is repeated, because the network of a restored
//! machine can come up after its processes. After a member has called, the next survey counts in
//! any case: this node may not know the current addresses.

use std::{
    pin::pin,
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use futures_util::future::join_all;
use openraft::type_config::TypeConfigExt;
use tokio::sync::Notify;

use super::Node;
use crate::{
    environment::Environment,
    network::{Refusal, Transport},
    types::TypeConfig,
};

/// How long the start check waits for host names. It covers two silent name servers of 5 s each.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(12);

/// The progress of the start check.
#[derive(Debug, Default)]
pub(super) struct StartCheck {
    has_ended: AtomicBool,
    ended: Notify,
    /// Whether a request waits for the end.
    is_awaited: AtomicBool,
}

impl StartCheck {
    pub(super) fn has_ended(&self) -> bool {
        self.has_ended.load(Ordering::Acquire)
    }

    pub(super) fn is_awaited(&self) -> bool {
        self.is_awaited.load(Ordering::Relaxed)
    }

    async fn wait(&self) {
        self.is_awaited.store(true, Ordering::Relaxed);
        let mut ended = pin!(self.ended.notified());
        // Registered before the check, so that no change in between is missed.
        ended.as_mut().enable();
        if !self.has_ended() {
            ended.await;
        }
    }
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Waits until this node may vote, campaign and acknowledge: until the end of its start check.
    ///
    /// Errors: it is excluded.
    pub(super) async fn admitted(&self) -> Result<(), Refusal> {
        if !self.start_check.has_ended() {
            self.start_check.wait().await;
        }
        match self.excluded.get() {
            Some(exclusion) => Err(Refusal::Stopped(exclusion.reason.clone())),
            None => Ok(()),
        }
    }

    /// Waits for the first lookups of the members' host names. Otherwise slow DNS would make a
    /// member count as silent before it was asked.
    pub(super) async fn resolve_members(&self) {
        let mut members: Vec<_> = self.members().into_iter().map(|(_, member, _)| member).collect();
        if members.is_empty() {
            members.extend(self.settings.bootstrap.iter().map(|(_, member)| member.clone()));
        }
        members.retain(|member| member.name != self.name());
        let lookups: Vec<_> =
            members.iter().map(|member| self.transport.resolve(&member.peer)).collect();
        drop(TypeConfig::<E>::timeout(RESOLVE_TIMEOUT, join_all(lookups)).await);
    }

    /// Ends the start check. The Raft core starts no election before.
    pub(super) fn end_start_check(&self) {
        self.start_check.has_ended.store(true, Ordering::Release);
        self.update_campaigning();
        self.start_check.ended.notify_waiters();
    }

    /// Whether this node may start an election: after a timeout, in a fast fail-over, or for a
    /// transfer.
    pub(super) fn may_campaign(&self) -> bool {
        self.start_check.has_ended() && self.excluded.get().is_none() && self.is_sole_process()
    }

    /// Tells the Raft core whether it may start elections after a timeout.
    pub(super) fn update_campaigning(&self) {
        self.raft.runtime_config().elect(self.may_campaign());
    }
}
