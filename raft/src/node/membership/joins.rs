//! Membership changes: adds learners, promotes them to voters, and replaces members that lost their
//! disks.

use std::{collections::BTreeSet, sync::Weak, time::Duration};

use openraft::{ChangeMembers, async_runtime::watch::WatchReceiver, type_config::TypeConfigExt};
use pygmy_storage::{
    disk::{self, Volume},
    model::{Command, Outcome},
};

use crate::{
    backoff::Backoff,
    environment::{Environment, millis},
    member::{ClusterId, Member, NodeId},
    member_change::PROMOTE_LAG_MAX,
    node::Node,
    peer::{
        Transport,
        call::call,
        quorum::has_quorum,
        wire::{LeaderStatus, MemberStatus, MembershipError, NameInUse, PeerRequest, PeerResponse},
    },
    proposal::{NotLeader, Proposed, WriteError},
    sabotage,
    types::TypeConfig,
};

/// The timeout of the leader's command that reserves a node id.
const RESERVE_TIMEOUT: Duration = Duration::from_secs(5);
const PROMOTE_TIMEOUT: Duration = Duration::from_secs(5);
/// This file exists from the join of a node until it is a voter for the first time. So a restart
/// continues the join, and does not undo a later demotion.
const JOINING: &str = "joining";
/// The interval of a learner's requests to be promoted.
const PROMOTE_INTERVAL: Duration = Duration::from_millis(300);
/// The longest pause after a refused request.
const PROMOTE_PAUSE_MAX: Duration = Duration::from_secs(2);

impl<E: Environment, T: Transport> Node<E, T> {
    /// On the leader: adds a member as a learner, with an id that was never used. Removes learners
    /// with the same name, which an interrupted or repeated join has left.
    ///
    /// Errors: a member with this name is up, or was up within the failure window.
    pub(in crate::node) async fn add_learner(
        &self,
        member: Member,
    ) -> Result<(ClusterId, NodeId), MembershipError> {
        let _change = self.membership.change.lock().await;
        let (Ok(status), Some(cluster)) = (self.leader_status(), self.credentials.cluster()) else {
            return Err(MembershipError::NotLeader(NotLeader { leader: self.leader() }));
        };
        self.expect_single_configuration()?;
        let namesakes: Vec<&MemberStatus> =
            status.members.iter().filter(|m| m.member.name == member.name).collect();
        self.expect_down(&status, &namesakes).await?;
        // Before any removal: after an interruption, the id of a removed learner would be free.
        let at_least = status.members.iter().map(|m| m.id).max().unwrap_or(0) + 1;
        let Outcome::NodeId(id) = self.reserve_node_id(at_least).await.map_err(failed)? else {
            return Err(MembershipError::Failed("no id could be reserved".to_owned()));
        };
        let stale: BTreeSet<NodeId> = namesakes.iter().filter(|m| !m.voter).map(|m| m.id).collect();
        if !stale.is_empty() {
            tracing::info!(name = member.name, ?stale, "removing learners of an earlier join");
            self.raft
                .change_membership(ChangeMembers::RemoveNodes(stale), false)
                .await
                .map_err(failed)?;
        }
        tracing::info!(name = member.name, id, "adding a new member");
        self.raft.add_learner(id, member.into(), false).await.map_err(failed)?;
        Ok((cluster, id))
    }

    /// Checks that no interrupted change of the voters is pending. A further change of the voters
    /// would end it, and keep the voters that it replaces or removes.
    pub(super) fn expect_single_configuration(&self) -> Result<(), MembershipError> {
        match self.voters().len() {
            ..=1 => Ok(()),
            _ => Err(MembershipError::Failed("another change of the voters is pending".to_owned())),
        }
    }

    /// On the leader: reserves a node id. No later member gets this id or a lower one.
    pub(super) async fn reserve_node_id(&self, at_least: NodeId) -> Result<Outcome, WriteError> {
        let proposed = Proposed {
            key: None,
            command: Command::ReserveNodeId { at_least },
            author: Default::default(),
        };
        Ok(self.propose(&proposed, RESERVE_TIMEOUT).await?.applied.outcome)
    }

    /// Checks that these members are down, because the node that joins replaces them.
    async fn expect_down(
        &self,
        status: &LeaderStatus,
        members: &[&MemberStatus],
    ) -> Result<(), MembershipError> {
        if sabotage::active(sabotage::REPLACE_RUNNING_MEMBER) {
            return Ok(());
        }
        for MemberStatus { id, member, last_heard_ms, .. } in members {
            if *id == status.leader || self.ask(*id, member).await.is_some() {
                let Member { name, peer, .. } = member.clone();
                return Err(MembershipError::NameInUse(NameInUse { name, peer }));
            }
            // A busy member may answer too late. A stopped one stays silent for the whole window.
            let window = millis(self.settings.failure_window);
            if last_heard_ms.is_some_and(|silent_ms| silent_ms <= window) {
                return Err(MembershipError::Failed(format!(
                    "{} at {} does not answer, but was up within the last {window} ms",
                    member.name, member.peer
                )));
            }
        }
        Ok(())
    }

    /// On the leader: promotes a learner to a voter. The same change removes all other members with
    /// its name.
    pub(in crate::node) async fn promote(&self, id: NodeId) -> Result<(), MembershipError> {
        let _change = self.membership.change.lock().await;
        let Ok(status) = self.leader_status() else {
            return Err(MembershipError::NotLeader(NotLeader { leader: self.leader() }));
        };
        self.expect_single_configuration()?;
        let Some(learner) = status.members.iter().find(|m| m.id == id) else {
            return Err(MembershipError::Failed(format!("node {id} is no member")));
        };
        let lag = status.last_index.saturating_sub(learner.matched_index.unwrap_or(0));
        if lag > PROMOTE_LAG_MAX {
            return Err(MembershipError::Failed(format!("node {id} is {lag} entries behind")));
        }
        let is_namesake = |m: &&MemberStatus| m.id != id && m.member.name == learner.member.name;
        let namesakes: Vec<&MemberStatus> = status.members.iter().filter(is_namesake).collect();
        self.expect_down(&status, &namesakes).await?;
        let stale: BTreeSet<NodeId> = namesakes.iter().filter(|m| !m.voter).map(|m| m.id).collect();
        let voters: BTreeSet<NodeId> = status
            .members
            .iter()
            .filter(|m| m.id == id || (m.voter && !is_namesake(m)))
            .map(|m| m.id)
            .collect();
        // For the state of the learner's disk.
        self.survey().await;
        let mut configurations = self.voters();
        configurations.push(voters.clone());
        let enough =
            |able: &BTreeSet<NodeId>| able.contains(&id) && has_quorum(&configurations, able);
        if !self.able_to_commit(enough).await.as_ref().is_some_and(enough) {
            return Err(MembershipError::Failed(format!(
                "node {id} or a quorum of the voters does not acknowledge new entries, or has a \
                 full disk"
            )));
        }
        // A new leader may not have applied the record of a demotion yet.
        let applied = self.read_views.wait_for(status.last_index);
        TypeConfig::<E>::timeout(PROMOTE_TIMEOUT, applied).await.map_err(failed)?;
        if self.was_demoted(id) {
            return Err(MembershipError::Failed(format!("node {id} was demoted")));
        }
        tracing::info!(id, ?voters, "promoting a learner to a voter");
        let voters = ChangeMembers::ReplaceAllVoters(voters);
        let change = match stale.is_empty() {
            true => voters,
            false => ChangeMembers::Batch(vec![ChangeMembers::RemoveNodes(stale), voters]),
        };
        self.change_jointly(change, false).await.map_err(failed)
    }
}

fn failed(error: impl std::fmt::Display) -> MembershipError {
    MembershipError::Failed(error.to_string())
}

/// Whether the node has joined to become a voter, and has not been one yet.
pub(in crate::node) fn awaits_promotion(volume: &dyn Volume) -> pygmy_storage::Result<bool> {
    Ok(volume.files()?.iter().any(|name| name == JOINING))
}

pub(in crate::node) fn set_awaits_promotion(
    volume: &dyn Volume,
    awaits: bool,
) -> pygmy_storage::Result<()> {
    match (awaits_promotion(volume)?, awaits) {
        (false, true) => disk::write_file(volume, JOINING, b""),
        (true, false) => volume.remove_file(JOINING),
        (false, false) | (true, true) => Ok(()),
    }
}

/// On a new member: requests its promotion until it is a voter, or was demoted. The leader refuses
/// until the member has caught up.
pub(super) async fn run_promotion<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    let mut reason = None;
    let mut backoff = Backoff::<E>::new(PROMOTE_INTERVAL / 2, PROMOTE_PAUSE_MAX);
    let volume = loop {
        TypeConfig::<E>::sleep(PROMOTE_INTERVAL).await;
        let Some(node) = node.upgrade() else { return };
        if node.is_draining() {
            return;
        }
        let committed = node.raft.metrics().borrow_watched().committed_membership_config.clone();
        if committed.voter_ids().any(|id| id == node.id()) || node.was_demoted(node.id()) {
            break node.volume.clone();
        }
        let is_learner = node.members().iter().any(|(id, _, voter)| *id == node.id() && !voter);
        let Some((leader, member)) = node.leader().filter(|_| is_learner && backoff.is_due())
        else {
            continue;
        };
        let request = PeerRequest::<E>::Promote;
        let Node { transport, credentials, .. } = &*node;
        let reply =
            call(transport, credentials, leader, &member.peer, &request, PROMOTE_TIMEOUT).await;
        let refused = match reply {
            Ok(PeerResponse::Promote(Ok(()))) => break node.volume.clone(),
            Ok(PeerResponse::Promote(Err(error))) => error.to_string(),
            Ok(_) => "the leader's reply is of another kind than the request".to_owned(),
            Err(error) => error.to_string(),
        };
        if reason.as_ref() != Some(&refused) {
            tracing::info!(reason = refused, "not a voter yet");
        }
        reason = Some(refused);
        backoff.pause();
    };
    if let Err(error) = E::offload(move || set_awaits_promotion(&*volume, false)).await {
        tracing::warn!(%error, "the end of the join could not be recorded");
    }
    let Some(node) = node.upgrade() else { return };
    node.standing.end_join();
    match node.was_demoted(node.id()) {
        true => tracing::info!("this node was demoted, and stays a learner"),
        false => tracing::info!("this node is now a voter"),
    }
}
