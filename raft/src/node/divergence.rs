//! Compares the state hashes of the members, which each [survey](super::survey) collects.
//!
//! A replica whose hash differs from that of a majority of the voters is
//! [excluded](super::exclusion). If hashes differ and no majority agrees, the wrong one is unknown:
//! the replicas warn and continue.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::atomic::Ordering,
};

use super::{
    Node,
    exclusion::{Cause, Kind},
};
use crate::{environment::Environment, member::NodeId, network::Transport};

/// The result of a comparison, for one replica.
#[derive(Debug, PartialEq, Eq)]
enum Verdict {
    /// No voter is known to differ, or a majority has the same state.
    Agrees,
    /// A majority of the voters has another state at this index.
    Outvoted(u64),
    /// This voter has another state, and no majority agrees on one.
    Undecided(NodeId),
}

/// Judges the hashes of a replica, newest first. Both lists have pairs of index and hash, oldest
/// first.
fn judge(own: &[(u64, u128)], voters: &BTreeMap<NodeId, &[(u64, u128)]>) -> Verdict {
    let mut verdict = Verdict::Agrees;
    for (index, own_hash) in own.iter().rev() {
        let mut holders: BTreeMap<u128, Vec<NodeId>> = BTreeMap::new();
        for (id, hashes) in voters {
            if let Some((_, hash)) = hashes.iter().find(|(at, _)| at == index) {
                holders.entry(*hash).or_default().push(*id);
            }
        }
        match holders.iter().find(|(_, ids)| ids.len() * 2 > voters.len()) {
            Some((hash, _)) if hash == own_hash => break,
            Some(_) => return Verdict::Outvoted(*index),
            None => {}
        }
        holders.remove(own_hash);
        if let Some(other) = holders.values().flatten().next() {
            verdict = Verdict::Undecided(*other);
        }
    }
    verdict
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Whether the state of this replica differs from that of the majority, or from that of another
    /// voter while no majority agrees.
    pub fn has_diverged(&self) -> bool {
        self.is_disputed.load(Ordering::Relaxed) || self.divergence().is_some()
    }

    /// Why this replica serves no reads, if its state differs from that of the majority.
    pub fn divergence(&self) -> Option<&str> {
        self.excluded
            .get()
            .filter(|exclusion| exclusion.kind == Kind::Diverged)
            .map(|e| e.reason.as_str())
    }

    /// Compares the hashes of the last survey. Returns the cause for an exclusion, if there is one.
    pub(super) fn compare_hashes(&self) -> Option<Cause> {
        let voters: BTreeSet<NodeId> = self.voters().into_iter().flatten().collect();
        let verdict = {
            let answers = self.answers();
            let hashes = |id| answers.get(&id).map_or(&[][..], |a| &a.hello.state_hashes);
            judge(hashes(self.id()), &voters.into_iter().map(|id| (id, hashes(id))).collect())
        };
        self.is_disputed.store(matches!(verdict, Verdict::Undecided(_)), Ordering::Relaxed);
        let name = self.name().to_owned();
        match verdict {
            Verdict::Agrees => None,
            Verdict::Outvoted(index) => {
                Some(Cause::Diverged { name, index, location: self.volume.location() })
            }
            Verdict::Undecided(other) => {
                self.warnings.note(format!(
                    "the states of {name} and {} differ, and no majority of the voters agrees on \
                     one. Keep all data directories, start the members that are down, and run \
                     `pygmy verify`",
                    self.name_of(other)
                ));
                None
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Verdict::*, *};

    #[test]
    fn only_majority_of_all_voters_outvotes() {
        type Hashes = &'static [(u64, u128)];
        let own: Hashes = &[(1, 10), (2, 20)];
        let (other, third, later): (Hashes, Hashes, Hashes) =
            (&[(1, 10), (2, 21)], &[(2, 22)], &[(3, 30)]);
        let cases: [(&[Hashes], Verdict); 8] = [
            (&[own, own, other], Agrees),
            (&[own, later, later], Agrees),
            (&[own, other, other], Outvoted(2)),
            // This replica is a learner.
            (&[other], Outvoted(2)),
            (&[own, other, &[]], Undecided(1)),
            (&[own, third, third, &[], &[]], Undecided(1)),
            (&[own, third, &[(2, 23)]], Undecided(1)),
            // The others are ahead, and have an earlier index in common with this replica.
            (&[own, &[(1, 11), (3, 30)], &[(1, 11), (4, 40)]], Outvoted(1)),
        ];
        for (voters, expected) in cases {
            let by_id = (0..).zip(voters.iter().copied()).collect();
            assert_eq!(judge(own, &by_id), expected, "{voters:?}");
        }
    }
}
