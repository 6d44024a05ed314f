//! Executes the [`MemberChange`]s of an operator on the leader, by joint consensus.

use std::{collections::BTreeSet, error::Error, sync::Arc, time::Duration};

use openraft::{
    ChangeMembers, Precondition,
    async_runtime::watch::WatchReceiver,
    membership::{RaftMembership, RaftMembershipEdit},
    type_config::TypeConfigExt,
};

use crate::{
    environment::Environment,
    member::{Member, NodeId},
    member_change::{Action, ChangeError, Control, MemberChange, Observed},
    node::Node,
    peer::{
        Transport,
        call::call,
        quorum::has_quorum,
        wire::{LeaderStatus, MemberStatus, PeerRequest, PeerResponse},
    },
    proposal::WriteError,
    sabotage,
    types::{TypeConfig, alias::Payload},
};

const RETRY_INTERVAL: Duration = Duration::from_millis(50);
/// The timeout of one change on the leader. It bounds how long other changes wait.
const EXECUTE_TIMEOUT: Duration = Duration::from_secs(10);
const LEAVE_JOINT_TIMEOUT: Duration = Duration::from_secs(1);
/// The membership is unchanged, and the request must be sent to the next leader.
const RETRY: ChangeError = ChangeError::Write(WriteError::NoLeader);

impl<E: Environment, T: Transport> Node<E, T> {
    /// Changes a member through the leader, and waits until the change is committed.
    ///
    /// Errors: see [`ChangeError`].
    pub async fn change_member(
        &self,
        change: &MemberChange,
        timeout: Duration,
    ) -> Result<(), ChangeError> {
        let until = TypeConfig::<E>::now() + timeout;
        loop {
            let left = until - TypeConfig::<E>::now().min(until);
            let attempt = TypeConfig::<E>::timeout(left, self.send_change(change)).await;
            let result = attempt.unwrap_or(Err(WriteError::Timeout.into()));
            if result != Err(RETRY) || TypeConfig::<E>::now() + 2 * RETRY_INTERVAL >= until {
                return result;
            }
            TypeConfig::<E>::sleep(RETRY_INTERVAL).await;
        }
    }

    async fn send_change(&self, change: &MemberChange) -> Result<(), ChangeError> {
        // Before its recovery, the cluster may not be open.
        let (id, leader) = self.leader().filter(|_| self.has_recovered()).ok_or(RETRY)?;
        if id == self.id() {
            return self.execute_change(change).await;
        }
        let request = PeerRequest::<E>::Change(change.clone());
        let Self { transport, credentials, .. } = self;
        match call(transport, credentials, id, &leader.peer, &request, EXECUTE_TIMEOUT).await {
            Ok(PeerResponse::Change(result)) => result,
            Err(error) if error.not_delivered() => Err(RETRY),
            Ok(_) | Err(_) => Err(WriteError::LeadershipLost.into()),
        }
    }

    /// On the leader: checks and executes a change.
    pub(in crate::node) async fn execute_change(
        &self,
        change: &MemberChange,
    ) -> Result<(), ChangeError> {
        let executed = TypeConfig::<E>::timeout(EXECUTE_TIMEOUT, self.execute(change)).await;
        executed.unwrap_or(Err(WriteError::Timeout.into()))
    }

    async fn execute(&self, change: &MemberChange) -> Result<(), ChangeError> {
        let _change = self.membership.change.lock().await;
        let status = self.acknowledged_status().await.map_err(|_| RETRY)?;
        if !status.membership_committed || self.expect_single_configuration().is_err() {
            return Err(RETRY);
        }
        let members = self.observe(&status, change).await.ok_or(RETRY)?;
        let target = change.check(&members)?;
        let (ids, leads) = (BTreeSet::from([target.id]), target.id == self.id());
        if change.action == Action::Demote && !target.up {
            self.record_demotion(target.id).await?;
        }
        let members = match (change.action, target.voter) {
            // It has not seen its promotion yet, and would request it again.
            (Action::Demote, true) if target.is_joining => return Err(RETRY),
            (Action::Promote, true) | (Action::Demote, false) => return Ok(()),
            (Action::Control(control), _) => {
                if leads
                    && control != Control::Resume
                    && self.transfer_leadership_to(|_| true).await
                {
                    return Err(RETRY);
                }
                return self.send_control(target, control).await;
            }
            (Action::Transfer, _) if leads => return Ok(()),
            (Action::Transfer, _) => {
                self.transfer_leadership_to(|id| id == target.id).await;
                return if self.leader_id() == Some(target.id) { Ok(()) } else { Err(RETRY) };
            }
            // The next leader makes the change, so that a leader is always a voter.
            (Action::Remove | Action::Demote, _) if leads => {
                self.transfer_leadership().await;
                return Err(RETRY);
            }
            (Action::Promote, false) => ChangeMembers::AddVoterIds(ids),
            (Action::Remove | Action::Demote, true) => ChangeMembers::RemoveVoters(ids),
            (Action::Remove, false) => ChangeMembers::RemoveNodes(ids),
        };
        if change.action == Action::Remove {
            // The ids of the first members were never reserved, and a later one could get this id.
            self.reserve_node_id(target.id).await?;
        }
        let (member, action) = (&target.member.name, change.action);
        tracing::info!(member, id = target.id, ?action, force = change.force, "changing a member");
        let changed = self.change_jointly(members, action != Action::Remove).await;
        changed.map_err(|error| {
            tracing::warn!(member, %error, "the change of a member was interrupted");
            WriteError::LeadershipLost.into()
        })
    }

    /// On the leader: changes the membership, through a joint configuration if the voters change.
    /// With `retain`, former voters stay as learners.
    ///
    /// openraft would add or remove one voter in a single step, in which the old voters have no
    /// say. Here every change takes the same two steps, on leaders of all versions.
    pub(super) async fn change_jointly(
        &self,
        change: ChangeMembers<NodeId, Arc<Member>>,
        retain: bool,
    ) -> Result<(), Box<dyn Error + Send + Sync>> {
        let stored = self.raft.server_metrics().borrow_watched().membership_config.clone();
        let (old, mut last_membership_log_id) = (stored.membership(), *stored.log_id());
        let new = change.apply(old, retain)?;
        let changes_voters = old.get_joint_config() != new.get_joint_config();
        let joint = changes_voters.then(|| old.joint_with(&new));
        for step in joint.into_iter().chain([new]) {
            let unchanged = Precondition::LastMembershipLogId { last_membership_log_id };
            let committed = self.raft.append_membership(step, Payload::Blank, [unchanged]).await?;
            last_membership_log_id = Some(committed.log_id);
        }
        Ok(())
    }

    /// Calls each member, and finds those that are able to commit. The status alone shows a stopped
    /// or hanging one as up, and a change that counts on it would block the cluster. `None` if this
    /// node does not lead, or has no quorum.
    async fn observe(&self, status: &LeaderStatus, change: &MemberChange) -> Option<Vec<Observed>> {
        self.survey().await;
        let observed = |m: &MemberStatus| {
            let answers = self.answers();
            let hello = answers.get(&m.id).map(|answer| &answer.hello);
            Observed {
                id: m.id,
                member: m.member.clone(),
                voter: m.voter,
                up: hello.is_some() && !m.has_lost_entries,
                is_able: false,
                drained: hello.is_some_and(|hello| hello.drained),
                is_joining: hello.is_some_and(|hello| hello.is_joining),
                lag: status.last_index.saturating_sub(m.matched_index.unwrap_or(0)),
            }
        };
        let (members, voters): (Vec<_>, _) =
            (status.members.iter().map(observed).collect(), self.voters());
        let up: BTreeSet<NodeId> = members.iter().filter(|m| m.up).map(|m| m.id).collect();
        let with = |able: &BTreeSet<NodeId>| -> Vec<Observed> {
            members
                .iter()
                .map(|m| Observed { is_able: able.contains(&m.id), ..m.clone() })
                .collect()
        };
        // A change that fails even if all of these are able needs no probe.
        if change.check(&with(&up)).is_err() || sabotage::active(sabotage::COUNT_UNABLE_VOTERS) {
            return Some(with(&up));
        }
        let enough =
            |able: &BTreeSet<_>| has_quorum(&voters, able) && change.check(&with(able)).is_ok();
        let able = self.able_to_commit(enough).await?;
        has_quorum(&voters, &able).then(|| with(&able))
    }

    /// On the leader: completes a change that was interrupted between its two entries. Until then,
    /// each write needs a majority of the old and of the new voters.
    pub(in crate::node) async fn leave_joint_consensus(&self) {
        let Ok(_change) = self.membership.change.try_lock() else { return };
        let membership = self.raft.server_metrics().borrow_watched().membership_config.clone();
        let [old, new] = membership.membership().get_joint_config().as_slice() else { return };
        // The log does not tell a removal from a demotion, so a former voter stays as a learner,
        // unless a new voter has replaced it.
        let retain = new.is_subset(old);
        let change = ChangeMembers::AddVoterIds(BTreeSet::new());
        let left = self.raft.change_membership(change, retain);
        // After a failure the next check retries this.
        if let Ok(Ok(_)) = TypeConfig::<E>::timeout(LEAVE_JOINT_TIMEOUT, left).await {
            tracing::info!(voters = ?new, "completed an interrupted membership change");
        }
    }
}
