//! Changes of members by the REST interface, as an operator makes them.
//!
//! The cluster may refuse a change while another fault lasts, so each one is retried. A change that
//! is never accepted does not count as injected. The change that undoes it must be accepted.

use anyhow::{Result, anyhow};
use pygmy_client::api::{self, MemberAction, MemberChange};
use tokio::time::{Duration, Instant, sleep};

use super::{Injector, POLL};
use crate::{
    cluster::Condition,
    faults::{FaultKind, plan::PlannedFault},
};

/// The time for which a change is retried.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(30);
/// The timeout of one request. It exceeds a pause of the node and the node's own timeout together,
/// so that no abandoned request takes effect after the next change.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

impl Injector {
    /// Transfers leadership, or drains a member for a time. Other faults may affect the member.
    pub(super) async fn change_running_member(&self, fault: &PlannedFault) {
        let start = self.clock.now();
        let changed = match fault.kind {
            FaultKind::Transfer => self.transfer(fault.victim).await,
            _ => self.drain(fault).await,
        };
        if let Some(node) = changed {
            self.record(fault, vec![node], start);
        }
    }

    /// Makes the first member from `first` on the leader that does not lead and is accepted.
    async fn transfer(&self, first: usize) -> Option<usize> {
        let deadline = Instant::now() + CHANGE_TIMEOUT;
        for node in (first..).map(|node| node % self.cluster.len()) {
            let change = MemberChange::new(MemberAction::Transfer, self.cluster.name(node));
            if self.cluster.leader().await.is_some_and(|(leader, _term)| leader != node)
                && self.send_change(node, &change).await.is_ok()
            {
                return Some(node);
            }
            if Instant::now() >= deadline {
                break;
            }
            sleep(POLL).await;
        }
        None
    }

    async fn drain(&self, fault: &PlannedFault) -> Option<usize> {
        let node = self.target(fault).await?;
        let actions = (MemberAction::Drain, MemberAction::Resume);
        self.change_for(fault.hold, node, actions).await.then_some(node)
    }

    /// Makes a voter a learner for a time.
    pub(super) async fn demote(&self, fault: &PlannedFault, victim: usize) {
        let start = self.clock.now();
        let actions = (MemberAction::Demote, MemberAction::Promote);
        if self.change_for(fault.hold, victim, actions).await {
            self.record(fault, vec![victim], start);
        }
    }

    /// Removes a member, which must stop, and lets it join again.
    pub(super) async fn remove(&self, fault: &PlannedFault, victim: usize) -> Result<()> {
        let _disk_space = self.disk_space.lock().await;
        let Some(id) = self.member_id(victim).await else { return Ok(()) };
        let (start, node) = (self.clock.now(), self.cluster.node(victim));
        node.expect_exit();
        // By id, because the next member has the same name.
        let is_removed = self.change(&forced(MemberAction::Remove, id.to_string())).await.is_ok();
        if is_removed {
            match node.exited().await {
                Ok(Some(status)) if !status.success() => {}
                exit => self.problem(victim, &format!("it was removed, and its exit was {exit:?}")),
            }
        } else {
            // The outcome may be unknown. A replacement is right in both cases.
            self.kill(victim).await;
        }
        sleep(fault.hold).await;
        self.join_again(victim).await?;
        if is_removed {
            self.record(fault, vec![victim], start);
        }
        Ok(())
    }

    /// Kills a node, and starts a new member under its name.
    pub(super) async fn replace(&self, fault: &PlannedFault, victim: usize) -> Result<()> {
        let _disk_space = self.disk_space.lock().await;
        let start = self.clock.now();
        self.kill(victim).await;
        sleep(fault.hold).await;
        self.join_again(victim).await?;
        self.record(fault, vec![victim], start);
        Ok(())
    }

    /// Waits until the promotion of a voter is committed. The status shows a voter before that,
    /// when the loss of another disk could still leave the former voters without a majority.
    pub(super) async fn await_committed_vote(&self, node: usize) -> Result<()> {
        // Changes nothing, but is not confirmed while another change is pending.
        let promotion = MemberChange::new(MemberAction::Promote, self.cluster.name(node));
        self.change(&promotion).await.map_err(|reply| anyhow!(reply))
    }

    /// Makes a change and undoes it after a time. Returns whether the change was confirmed.
    async fn change_for(
        &self,
        hold: Duration,
        node: usize,
        (action, undo): (MemberAction, MemberAction),
    ) -> bool {
        let name = self.cluster.name(node);
        let is_changed = self.change(&forced(action, name.to_owned())).await.is_ok();
        sleep(hold).await;
        // Also after a failure, whose outcome may be unknown.
        if let Err(reply) = self.change(&MemberChange::new(undo, name)).await {
            self.problem(node, &format!("{undo:?} after {action:?} is not accepted: {reply}"));
        }
        is_changed
    }

    /// Sends a change to one node after the other until it is confirmed.
    ///
    /// Errors: the last reply.
    async fn change(&self, change: &MemberChange) -> Result<(), String> {
        let deadline = Instant::now() + CHANGE_TIMEOUT;
        let mut node = 0;
        loop {
            let sent = self.send_change(node, change).await;
            if sent.is_ok() || Instant::now() >= deadline {
                return sent;
            }
            node = (node + 1) % self.cluster.len();
            sleep(POLL).await;
        }
    }

    async fn send_change(&self, node: usize, change: &MemberChange) -> Result<(), String> {
        if self.cluster.node(node).condition() != Condition::Up {
            return Err(format!("{} is stopped", self.cluster.name(node)));
        }
        let body = serde_json::to_vec(change).map_err(|error| error.to_string())?;
        let mut client = self.cluster.client(REQUEST_TIMEOUT);
        match client.post_with_keys(node, "/v1/cluster/members", body).await {
            Ok(reply) if reply.status == 200 => Ok(()),
            // An earlier attempt has removed the member.
            Ok(reply) if reply.status == 404 && change.action == MemberAction::Remove => Ok(()),
            Ok(reply) => Err(format!("{} {}", reply.status, String::from_utf8_lossy(&reply.body))),
            Err(failure) => Err(format!("no reply ({failure:?})")),
        }
    }

    /// The id of a member according to its own node.
    async fn member_id(&self, node: usize) -> Option<u64> {
        self.cluster.await_ready(node, CHANGE_TIMEOUT).await.ok()?;
        let reply = self.cluster.client(REQUEST_TIMEOUT).get(node, "/v1/cluster").await.ok()?;
        let members = reply.json::<api::ClusterStatus>().ok()?.members.into_iter();
        members.filter(|member| member.name == self.cluster.name(node)).map(|m| m.id).max()
    }
}

/// A change that may leave an even number of voters, or no spare one.
fn forced(action: MemberAction, member: String) -> MemberChange {
    let mut change = MemberChange::new(action, member);
    change.force = true;
    change
}
