//! Members that move to other addresses with their data.
//!
//! A member whose configured addresses differ from those in its membership, or in that of the
//! leader, announces them to all others. So does every member without a leader: its log need not
//! tell which addresses the others have.
//!
//! A receiver accepts them if the announcing process answers at the new address, and no
//! other process at the old one: a copy of a data directory must not replace a running member. It
//! uses the address at once, and the leader records it in the membership.
//!
//! Voters cannot tell a copy from its member, and would elect both. So a node at another address
//! campaigns only after a quorum has looked for its member in vain.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Weak,
    time::Duration,
};

use futures_util::future::{join_all, join3};
use openraft::{ChangeMembers, async_runtime::watch::WatchReceiver, type_config::TypeConfigExt};

use crate::{
    backoff::Backoff,
    environment::{Environment, millis},
    member::{Member, NodeId},
    node::{Node, after},
    peer::{
        Transport,
        call::call,
        quorum::has_quorum,
        wire::{Announcement, LeaderStatus, PeerRequest, PeerResponse},
    },
    types::TypeConfig,
};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);
const RECORD_TIMEOUT: Duration = Duration::from_secs(1);
/// Longer than the receiver needs to probe and to record.
const ANNOUNCE_TIMEOUT: Duration = Duration::from_secs(3);
/// The longest pause after a failed announcement: shorter than the life of an accepted one in the
/// address book of a member.
const PAUSE_MAX: Duration = Duration::from_secs(4);
/// A node that has joined warns if the leader has not reached it after this time.
const FIRST_CONTACT_TIMEOUT: Duration = Duration::from_secs(3);
/// The end of the refusal of a copy. Its receiver recognizes it, so it must not change.
const IS_COPY: &str = "stop one of the two";

/// The pauses after failed announcements.
pub(in crate::node) const fn backoff<E: Environment>() -> Backoff<E> {
    Backoff::new(Duration::from_millis(500), PAUSE_MAX)
}

/// Runs until the node is dropped or stops.
pub(super) async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    let mut backoff = backoff();
    while let Some(node) = after(&node, CHECK_INTERVAL).await {
        node.transport.refresh(node.members().into_iter().map(|(id, m, _)| (id, m.peer)));
        node.update_campaigning();
        let Some(recorded) = node.member(node.id()).filter(|_| backoff.is_due()) else { continue };
        let mut members: Vec<_> = node.members().into_iter().map(|(id, m, _)| (id, m)).collect();
        let is_alone = !node.is_in_contact();
        if is_alone {
            members.extend(node.configured_members().await);
        }
        if node.has_moved(&recorded) {
            node.announce_move(&recorded, members, &mut backoff).await;
        } else if is_alone {
            // A failure says no more than the missing leader does.
            drop(node.announce(members).await);
            backoff.pause();
        }
    }
}

impl<E: Environment, T: Transport> Node<E, T> {
    fn member(&self, id: NodeId) -> Option<Member> {
        self.raft
            .server_metrics()
            .borrow_watched()
            .membership_config
            .get_node(&id)
            .map(|it| Member::clone(it))
    }

    /// Compares the configured addresses with those of the leader, whose membership may be newer
    /// than that of this node.
    pub(in crate::node) async fn compare_addresses(
        &self,
        status: &LeaderStatus,
        backoff: &mut Backoff<E>,
    ) {
        let Some(own) = status.members.iter().find(|member| member.id == self.id()) else { return };
        let Member { name, peer, .. } = &self.settings.member;
        if self.log.is_pristine()
            && own.member.peer == *peer
            && own.last_heard_ms.is_none()
            && self.since_start_ms() > millis(FIRST_CONTACT_TIMEOUT)
        {
            self.warnings.note(format!(
                "the leader does not reach {name} at {peer}; check this address in \
                 [[cluster.members]] and peer.listen, and restart {name}"
            ));
        }
        if self.has_moved(&own.member) && backoff.is_due() {
            let members = status.members.iter().map(|m| (m.id, m.member.clone())).collect();
            self.announce_move(&own.member, members, backoff).await;
        }
    }

    /// Whether this node is known to be no copy of a running member.
    pub(in crate::node) fn is_sole_process(&self) -> bool {
        if self.member(self.id()).is_none_or(|own| own.peer == self.settings.member.peer) {
            return true;
        }
        let mut witnesses = self.membership.move_witnesses.lock().clone();
        witnesses.insert(self.id());
        has_quorum(&self.voters(), &witnesses)
    }

    fn has_moved(&self, recorded: &Member) -> bool {
        let Member { api, peer, .. } = &self.settings.member;
        (api, peer) != (&recorded.api, &recorded.peer)
    }

    /// Announces addresses that differ from the recorded ones, and warns after a failure.
    async fn announce_move(
        &self,
        recorded: &Member,
        members: Vec<(NodeId, Member)>,
        backoff: &mut Backoff<E>,
    ) {
        let Err(reason) = self.announce(members).await else { return };
        let Member { name, api, peer, .. } = &self.settings.member;
        backoff.pause();
        self.warnings.note(format!(
            "the cluster has the addresses {} and {} for {name}, but its configuration has {api} \
             and {peer}. They cannot be changed: {reason}",
            recorded.api, recorded.peer
        ));
    }

    /// Announces the configured addresses.
    async fn announce(&self, members: Vec<(NodeId, Member)>) -> Result<(), String> {
        let Member { api, peer, .. } = self.settings.member.clone();
        let own = Announcement { api, peer, process: self.process };
        let others = members.into_iter().filter(|(id, _)| *id != self.id());
        let targets: BTreeSet<_> = others.flat_map(|(id, m)| self.addresses_of(id, m)).collect();
        let (transport, request) = (self.transport.direct(), PeerRequest::<E>::Moved(own.clone()));
        let calls: Vec<_> = (targets.iter())
            .map(|(id, to)| call(transport, &self.credentials, *id, to, &request, ANNOUNCE_TIMEOUT))
            .collect();
        let replies = targets.iter().zip(join_all(calls).await);
        let replies: BTreeMap<_, _> = replies
            .filter_map(|((id, _), reply)| match reply {
                Ok(PeerResponse::Moved(accepted)) => Some((*id, accepted)),
                Ok(_) | Err(_) => None,
            })
            .collect();
        let mut refusals = replies.values().filter_map(|accepted| accepted.as_ref().err());
        let as_copy = refusals.clone().find(|reason| reason.ends_with(IS_COPY));
        *self.membership.move_witnesses.lock() =
            replies.keys().copied().filter(|_| as_copy.is_none()).collect();
        self.update_campaigning();
        let refusal = as_copy.or_else(|| refusals.next());
        if replies.is_empty() && !targets.is_empty() {
            return Err("no other member answers; check [[cluster.members]]".to_owned());
        }
        // One acceptance is enough, as for the move of a follower. A lagging member that refuses
        // may need the new address of this leader to catch up.
        if refusal.is_none() || as_copy.is_none() && replies.values().any(Result::is_ok) {
            self.record_addresses(self.id(), &own).await;
        }
        refusal.cloned().map_or(Ok(()), Err)
    }

    /// The addresses at which a member may answer: it may have moved, too.
    fn addresses_of(&self, id: NodeId, member: Member) -> Vec<(NodeId, String)> {
        let configured = self.settings.bootstrap.iter().find(|(_, m)| m.name == member.name);
        let announced = self.transport.address(id).map(|address| address.to_string());
        let known = [configured.map(|(_, m)| m.peer.clone()), announced, Some(member.peer)];
        known.into_iter().flatten().map(|address| (id, address)).collect()
    }

    /// Handles the announcement of another member.
    pub(in crate::node) async fn accept_move(
        &self,
        id: NodeId,
        new: Announcement,
    ) -> Result<(), String> {
        let old = self.member(id).ok_or_else(|| format!("node {id} is not a member"))?;
        // An earlier announcement may not be recorded yet.
        let used = self.transport.address(id).map_or(old.peer.clone(), |used| used.to_string());
        let [at_old, at_used, at_new] =
            [&old.peer, &used, &new.peer].map(|a| self.process_at(id, a));
        let (at_old, at_used, at_new) = join3(at_old, at_used, at_new).await;
        for (process, address) in [(at_old, &old.peer), (at_used, &used)] {
            if process.is_some_and(|process| process != new.process) {
                return Err(format!("{} is up at {address}; {IS_COPY}", old.name));
            }
        }
        if at_new != Some(new.process) {
            return Err(format!("{} cannot reach it at {}", self.name(), new.peer));
        }
        self.transport.announce(id, &new.peer);
        self.record_addresses(id, &new).await;
        Ok(())
    }

    /// The random number of the process that answers for a member at an address.
    async fn process_at(&self, id: NodeId, address: &str) -> Option<u64> {
        // A pending lookup would hide a running process.
        self.transport.resolve(address).await;
        let (transport, request) = (self.transport.direct(), PeerRequest::<E>::GetProcess(()));
        match call(transport, &self.credentials, id, address, &request, PROBE_TIMEOUT).await {
            Ok(PeerResponse::GetProcess(process)) => Some(process),
            Ok(_) | Err(_) => None,
        }
    }

    /// On the leader: records addresses in the membership. After a failure the member announces
    /// them again.
    async fn record_addresses(&self, id: NodeId, new: &Announcement) {
        let Ok(_change) = self.membership.change.try_lock() else { return };
        let Some(old) = self.member(id).filter(|_| self.is_leader()) else { return };
        let member = Member { api: new.api.clone(), peer: new.peer.clone(), ..old.clone() };
        if member == old || self.expect_single_configuration().is_err() {
            return;
        }
        let change = ChangeMembers::SetNodes(BTreeMap::from([(id, member.into())]));
        let recorded = self.raft.change_membership(change, true);
        if let Ok(Ok(_)) = TypeConfig::<E>::timeout(RECORD_TIMEOUT, recorded).await {
            tracing::info!(member = old.name, api = new.api, peer = new.peer, "a member has moved");
        }
    }
}
