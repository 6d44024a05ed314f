//! Changes of the membership that an operator requests, and the rules that refuse unsafe ones.

use serde::{Deserialize, Serialize};

use crate::{
    member::{Member, NodeId},
    proposal::WriteError,
};

/// The most entries that a member may lack when it becomes a voter or the leader.
pub(crate) const PROMOTE_LAG_MAX: u64 = 1000;

/// A request to change one member. Except for a restart, a repetition has no effect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberChange {
    /// The change.
    pub action: Action,
    /// The name of the member, or its id.
    pub member: String,
    /// Whether to accept a result that is safe but not advisable.
    pub force: bool,
}

/// A change of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
    /// It leaves the cluster for good.
    Remove,
    /// It becomes a voter.
    Promote,
    /// It becomes a learner.
    Demote,
    /// It becomes the leader.
    Transfer,
    /// Its process changes, and the membership stays.
    Control(Control),
}

/// A request to the process of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Control {
    /// It gives up leadership and fails its readiness check. It still votes.
    Drain,
    /// It ends a drain. Refused until the member has caught up.
    Resume,
    /// It stops gracefully and starts its program again.
    Restart,
}

/// Why a member was not changed, or may not have been.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum ChangeError {
    /// No member has the name or id.
    #[error("{0}")]
    NoSuchMember(String),
    /// The change is unsafe or impossible.
    #[error("{0}")]
    Refused(String),
    /// The change is made only with [`MemberChange::force`].
    #[error("{0}")]
    NeedsForce(String),
    /// The cluster did not confirm the change.
    #[error(transparent)]
    Write(#[from] WriteError),
}

/// A member, as the leader has just observed it.
#[derive(Debug, Clone)]
pub(crate) struct Observed {
    pub(crate) id: NodeId,
    pub(crate) member: Member,
    pub(crate) voter: bool,
    /// Whether it answers.
    pub(crate) up: bool,
    /// Whether it is able to commit: it has just acknowledged a new entry.
    pub(crate) is_able: bool,
    /// Whether it has joined to become a voter, and still requests its promotion.
    pub(crate) is_joining: bool,
    /// Whether it is drained or restarting.
    pub(crate) drained: bool,
    /// The number of entries that it lacks.
    pub(crate) lag: u64,
}

impl Control {
    fn objection(self, target: &Observed, members: &[Observed]) -> Option<String> {
        let name = &target.member.name;
        if self == Self::Resume {
            let lags = target.lag > PROMOTE_LAG_MAX;
            return lags.then(|| format!("{name} is {} entries behind", target.lag));
        }
        // A drained member may stop at any time.
        let voters = || members.iter().filter(|m| m.voter);
        let left = voters().filter(|m| m.id != target.id && m.is_able && !m.drained).count();
        let all = voters().count();
        (target.voter && left * 2 <= all).then(|| {
            format!(
                "without {name}, only {left} of {all} voters are up, acknowledge new entries and \
                 are not drained, which is no quorum"
            )
        })
    }
}

impl MemberChange {
    /// Finds the member, and checks that the change is allowed.
    pub(crate) fn check<'a>(&self, members: &'a [Observed]) -> Result<&'a Observed, ChangeError> {
        let target = self.find(members)?;
        let name = &target.member.name;
        let refuse = |reason| Err(ChangeError::Refused(reason));
        let votes = match self.action {
            Action::Promote if target.voter => return Ok(target),
            Action::Promote | Action::Transfer | Action::Control(_) if !target.up => {
                return refuse(format!("{name} is down; start it first"));
            }
            Action::Control(control) => {
                return match control.objection(target, members).filter(|_| !self.force) {
                    Some(objection) => Err(ChangeError::NeedsForce(objection)),
                    None => Ok(target),
                };
            }
            Action::Transfer if target.drained => {
                return refuse(format!("{name} is drained; resume it first"));
            }
            Action::Transfer if !target.voter => {
                return refuse(format!("{name} is a learner; promote it first"));
            }
            Action::Transfer if !target.is_able => {
                return refuse(format!(
                    "{name} does not acknowledge new entries; wait until it has caught up, or \
                     check that its disk works and has space"
                ));
            }
            Action::Demote if target.is_joining && !target.voter => {
                return refuse(format!(
                    "{name} is still joining and will become a voter; demote it after that, or \
                     remove it and join it with `--learner`"
                ));
            }
            Action::Promote | Action::Transfer => true,
            Action::Remove | Action::Demote => false,
        };
        let others = || members.iter().filter(|m| m.id != target.id);
        let mut objections = Vec::new();
        if votes != target.voter {
            let voters = others().filter(|m| m.voter).count() + usize::from(votes);
            let able = others().filter(|m| m.voter && m.is_able).count()
                + usize::from(votes && target.is_able);
            if voters == 0 {
                return refuse(format!("{name} is the only voter"));
            }
            if able * 2 <= voters {
                let unable = others().filter(|m| m.voter).chain(votes.then_some(target));
                let unable: Vec<&str> =
                    unable.filter(|m| !m.is_able).map(|m| m.member.name.as_str()).collect();
                return refuse(format!(
                    "only {able} of {voters} voters would be up and acknowledge new entries, which \
                     is no quorum; start, repair or remove {} first",
                    unable.join(", ")
                ));
            }
            if voters.is_multiple_of(2) {
                objections.push(format!(
                    "the cluster would have {voters} voters, and an even number tolerates no more \
                     failures than one voter less"
                ));
            }
        }
        if votes && target.lag > PROMOTE_LAG_MAX {
            objections.push(format!("{name} is {} entries behind", target.lag));
        } else if votes && !target.is_able {
            objections.push(format!("{name} does not acknowledge new entries"));
        }
        for role in target.member.roles.iter().filter(|_| self.action == Action::Remove) {
            if !others().any(|m| m.member.roles.contains(role)) {
                objections.push(format!("{name} is the last member of the role {}", role.as_str()));
            }
        }
        match self.force || objections.is_empty() {
            true => Ok(target),
            false => Err(ChangeError::NeedsForce(objections.join("; "))),
        }
    }

    /// A name takes precedence over an id. Two members have one name while one replaces the other.
    fn find<'a>(&self, members: &'a [Observed]) -> Result<&'a Observed, ChangeError> {
        let wanted = &self.member;
        let listed = || {
            let all = members.iter().map(|m| format!("{} (id {})", m.member.name, m.id));
            all.collect::<Vec<_>>().join(", ")
        };
        let mut named = members.iter().filter(|m| m.member.name == *wanted);
        match (named.next(), named.next()) {
            (Some(only), None) => Ok(only),
            (Some(_), Some(_)) => Err(ChangeError::Refused(format!(
                "several members are named {wanted}; give the id of one: {}",
                listed()
            ))),
            (None, _) => members.iter().find(|m| wanted.parse() == Ok(m.id)).ok_or_else(|| {
                let listed = listed();
                ChangeError::NoSuchMember(format!("{wanted:?} is not among the members {listed}"))
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Action::*, *};
    use crate::member::Role;

    /// Members n1, n2, ...: `V` is a voter and `L` a learner, in lower case if they are down. `B`
    /// is a learner that is behind, `J` one that is joining, and `H` a voter whose disk hangs.
    fn cluster(kinds: &str) -> Vec<Observed> {
        let observed = |(id, kind): (NodeId, char)| Observed {
            drained: false,
            id,
            member: Member { name: format!("n{id}"), ..Member::default() },
            voter: "VvH".contains(kind),
            is_able: "VLJ".contains(kind),
            is_joining: kind == 'J',
            up: kind.is_uppercase(),
            lag: PROMOTE_LAG_MAX + u64::from(kind == 'B'),
        };
        (1..).zip(kinds.chars()).map(observed).collect()
    }

    fn verdict(members: &[Observed], action: Action, member: &str) -> &'static str {
        let check = |force| MemberChange { action, member: member.into(), force }.check(members);
        match (check(false), check(true)) {
            (Ok(_), Ok(_)) => "allowed",
            (Err(ChangeError::NeedsForce(_)), Ok(_)) => "needs force",
            (Err(ChangeError::Refused(_)), Err(ChangeError::Refused(_))) => "refused",
            (Err(ChangeError::NoSuchMember(_)), Err(_)) => "unknown",
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn force_never_costs_the_quorum() {
        for (kinds, action, member, expected) in [
            ("VVVV", Remove, "n1", "allowed"),
            ("VVVv", Remove, "4", "allowed"),
            ("VVl", Remove, "n3", "allowed"),
            ("VVV", Remove, "n1", "needs force"),
            ("VVv", Remove, "n3", "needs force"),
            ("VVv", Remove, "n1", "refused"),
            ("VVVvv", Demote, "n1", "refused"),
            ("VL", Demote, "n1", "refused"),
            ("VVL", Demote, "n3", "allowed"),
            ("VVL", Promote, "n3", "allowed"),
            ("VVVL", Promote, "n4", "needs force"),
            ("VVB", Promote, "n3", "needs force"),
            ("VVl", Promote, "n3", "refused"),
            ("VV", Transfer, "n2", "allowed"),
            ("VVv", Transfer, "n3", "refused"),
            ("VVL", Transfer, "n3", "refused"),
            ("VVV", Remove, "n4", "unknown"),
            ("VVH", Remove, "n2", "refused"),
            ("VVH", Demote, "n2", "refused"),
            ("VVH", Remove, "n3", "needs force"),
            ("VVH", Transfer, "n3", "refused"),
            ("VVH", Action::Control(super::Control::Drain), "n2", "needs force"),
            ("VVH", Action::Control(super::Control::Restart), "n3", "allowed"),
            ("VB", Promote, "n2", "refused"),
            ("VVVJ", Demote, "n4", "refused"),
        ] {
            let found = verdict(&cluster(kinds), action, member);
            assert_eq!(found, expected, "{action:?} {member} of {kinds}");
        }
    }

    #[test]
    fn shared_name_and_last_role_are_not_removed_by_mistake() {
        let mut members = cluster("VLL");
        members[2].member.name = "n2".into();
        assert_eq!(verdict(&members, Remove, "n2"), "refused");
        assert_eq!(verdict(&members, Remove, "3"), "allowed");
        members[2].member.roles.insert(Role::Order);
        assert_eq!(verdict(&members, Remove, "3"), "needs force");
    }
}
