//! The concerns about the members, and about the work that an operator has begun on them.

use std::{collections::BTreeSet, time::Duration};

use pygmy_raft::{member::NodeId, node::ClusterStatus};
use pygmy_storage::query::View;

use super::Concern;
use crate::Node;

const NO_LEADER_GRACE: Duration = Duration::from_secs(30);
/// For a member that is down, and for the warnings of the members.
const FAULT_GRACE: Duration = Duration::from_mins(1);
/// For a member that was drained before it went down.
const PLANNED_STOP_GRACE: Duration = Duration::from_mins(30);
const LAG_GRACE: Duration = Duration::from_mins(10);
const LAG_ENTRIES_MAX: u64 = 10_000;
/// For maintenance, and for the step from one voter to three.
const WORK_GRACE: Duration = Duration::from_hours(1);
const DRAIN_GRACE: Duration = Duration::from_hours(2);

/// The members that were drained when they answered last.
#[derive(Default)]
pub(super) struct Drains(BTreeSet<NodeId>);

impl Drains {
    pub(super) fn observe(&mut self, node: &Node, status: &ClusterStatus) {
        let is_drained =
            |id: &NodeId| node.member_health(*id).map_or(self.0.contains(id), |it| it.drained);
        self.0 = status.members.iter().map(|(member, _)| member.id).filter(is_drained).collect();
    }
}

pub(super) fn concerns(status: &ClusterStatus, drains: &Drains, view: &View) -> Vec<Concern> {
    let mut all = of_cluster(status, drains);
    if view.state.maintenance() {
        all.push(Concern::after(WORK_GRACE, "maintenance is on").shown());
    }
    if view.state.stock_policy().is_undecided {
        all.push(Concern::after(WORK_GRACE, "the stock policy is undecided").shown());
    }
    all
}

fn of_cluster(status: &ClusterStatus, Drains(drained): &Drains) -> Vec<Concern> {
    let mut all = Vec::new();
    if status.leader.is_none() {
        all.push(Concern::after(NO_LEADER_GRACE, "there is no leader").shown());
    }
    // One concern for all, because a fault may change its words, or move with the leadership.
    if !status.warnings.is_empty() {
        all.push(Concern::after(FAULT_GRACE, "a member warns").shown());
    }
    if status.members.iter().filter(|(member, _)| member.voter).count() == 2 {
        let text = "the cluster has two voters, so it stops if either fails; add a third member";
        all.push(Concern::after(WORK_GRACE, text));
    }
    for (member, is_up) in &status.members {
        let (name, is_drained) = (&member.member.name, drained.contains(&member.id));
        let lag = member.matched_index.map_or(0, |index| status.last_index.saturating_sub(index));
        if !is_up {
            let grace = if is_drained { PLANNED_STOP_GRACE } else { FAULT_GRACE };
            all.push(Concern::after(grace, format!("{name} is down")).shown());
        } else if is_drained {
            let text = format!("{name} is still drained; run `pygmy cluster resume {name}`");
            all.push(Concern::after(DRAIN_GRACE, text));
        } else if lag > LAG_ENTRIES_MAX {
            let text = format!("{name} does not catch up; check its disk and its network");
            all.push(Concern::after(LAG_GRACE, text));
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use pygmy_raft::{member::Member, network::wire::MemberStatus};
    use pygmy_storage::disk::Level;

    use super::*;

    fn healthy() -> ClusterStatus {
        let member = |id| MemberStatus {
            id,
            member: Member { name: format!("node{id}"), ..Member::default() },
            voter: true,
            last_heard_ms: Some(0),
            matched_index: Some(20_000),
            version: None,
            has_lost_entries: false,
        };
        ClusterStatus {
            cluster: None,
            leader: Some(1),
            term: 1,
            last_index: 20_000,
            members: (1..=3).map(|id| (member(id), true)).collect(),
            level: Level::LATEST,
            available_level: Level::LATEST,
            warnings: Vec::new(),
        }
    }

    fn graces_s(drained: &[NodeId], change: impl FnOnce(&mut ClusterStatus)) -> Vec<u64> {
        let mut status = healthy();
        change(&mut status);
        let concerns = of_cluster(&status, &Drains(drained.iter().copied().collect()));
        concerns.iter().map(|concern| concern.grace.as_secs()).collect()
    }

    #[test]
    fn each_fault_of_members_is_concern() {
        assert!(graces_s(&[], |_| {}).is_empty());
        assert!(graces_s(&[], |status| status.members.truncate(1)).is_empty());
        assert_eq!(graces_s(&[], |status| status.leader = None), [30]);
        assert_eq!(graces_s(&[], |status| status.warnings.push("the disk".into())), [60]);
        assert_eq!(graces_s(&[], |status| status.members[2].1 = false), [60]);
        assert_eq!(graces_s(&[], |status| status.members[2].0.matched_index = Some(9)), [600]);
        assert_eq!(graces_s(&[], |status| status.members[2].0.voter = false), [3600]);
    }

    #[test]
    fn planned_work_has_longer_grace() {
        assert_eq!(graces_s(&[3], |status| status.members[2].1 = false), [1800]);
        assert_eq!(graces_s(&[3], |_| {}), [7200]);
    }
}
