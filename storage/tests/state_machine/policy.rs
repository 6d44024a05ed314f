//! Cluster-wide settings: the policy with its versions, and node ids.

use pygmy_storage::model::{ChangeAction, ChangeKind, Command, Outcome, Policy, Rejection};

use super::{Machine, keyed, put};

fn policy(key_limit: u64) -> Policy {
    Policy { key_limit, ..Policy::default() }
}

fn set_if(version: u64, key_limit: u64) -> Command {
    Command::SetPolicyIf { version, policy: policy(key_limit) }
}

fn mismatch(current: Option<u64>) -> Outcome {
    Outcome::Rejected(Rejection::VersionMismatch { current })
}

#[test]
fn conditional_policy_requires_current_version() {
    let mut m = Machine::memory();
    m.run(put(1, 1, 1));
    // The built-in policy has no version that a request could name.
    for version in [0, 1, u64::MAX] {
        assert_eq!(m.run(set_if(version, 7)), mismatch(None), "{version}");
    }
    assert!(!m.state().policy_is_set());
    assert_eq!(*m.state().policy(), Policy::default());

    assert_eq!(m.run(Command::SetPolicy(policy(10))), Outcome::PolicySet);
    let first = m.state().policy_index().unwrap();
    assert_eq!(Some(first), m.state().applied());
    for version in [0, first - 1, first + 1] {
        assert_eq!(m.run(set_if(version, 7)), mismatch(Some(first)), "{version}");
    }
    assert_eq!(*m.state().policy(), policy(10));

    assert_eq!(m.run(set_if(first, 20)), Outcome::PolicySet);
    let second = m.state().policy_index().unwrap();
    assert!(second > first && Some(second) == m.state().applied());
    assert_eq!(*m.state().policy(), policy(20));
    // Two requests with the same version: the second one fails and gets the current version.
    assert_eq!(m.run(set_if(first, 30)), mismatch(Some(second)));
    assert_eq!(*m.state().policy(), policy(20));

    let indexes: Vec<u64> = m
        .changes(0)
        .into_iter()
        .filter(|change| change.kind == ChangeKind::Policy)
        .inspect(|change| assert_eq!((change.id, change.action), (0, ChangeAction::Changed)))
        .map(|change| change.index)
        .collect();
    assert_eq!(indexes, [first, second], "refused changes have no entry");
    m.assert_consistent();
}

#[test]
fn conditional_policy_is_replayed_after_later_change() {
    let mut m = Machine::memory();
    m.run(Command::SetPolicy(policy(10)));
    let version = m.state().policy_index().unwrap();
    let first = m.apply(&keyed("k", 1000, set_if(version, 20)));
    assert_eq!((first.outcome.clone(), first.replayed), (Outcome::PolicySet, false));
    m.run(Command::SetPolicy(policy(30)));
    let again = m.apply(&keyed("k", 1000, set_if(version, 20)));
    assert_eq!((again.outcome, again.replayed, again.index), (first.outcome, true, first.index));
    assert_eq!(*m.state().policy(), policy(30), "a replay does not change the policy");
    let other = m.apply(&keyed("k", 1000, set_if(version, 21)));
    assert_eq!(other.outcome, Outcome::Rejected(Rejection::KeyReused));
}

#[test]
fn policy_version_survives_restart() {
    let mut m = Machine::memory();
    m.run(Command::SetPolicy(policy(10)));
    let version = m.state().policy_index().unwrap();
    m.run(put(1, 1, 1));
    m.checkpoint();
    let volume = m.volume.clone();
    drop(m);
    let (mut m, _) = Machine::open(volume);
    assert_eq!(m.run(set_if(version + 1, 20)), mismatch(Some(version)));
    assert_eq!(m.run(set_if(version, 20)), Outcome::PolicySet);
    m.assert_consistent();
}

#[test]
fn node_ids_are_never_reserved_twice() {
    let mut m = Machine::memory();
    let reserve = |at_least| Command::ReserveNodeId { at_least };
    assert_eq!(m.run(reserve(4)), Outcome::NodeId(4));
    assert_eq!(m.run(reserve(4)), Outcome::NodeId(5));
    assert_eq!(m.run(reserve(1)), Outcome::NodeId(6));
    assert_eq!(m.run(reserve(9)), Outcome::NodeId(9));
}
