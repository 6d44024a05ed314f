//! Compares the state hashes of the members, which each [survey](crate::node::health::survey)
//! collects.
//!
//! A replica whose hash differs from that of a majority of the voters is
//! [excluded](super::exclusion). If hashes differ and no majority agrees, the wrong one is unknown:
//! the replicas warn and continue.
//!
//! Only *witnesses* count for that majority. A replica that has installed a snapshot has the faults
//! of its sender, so it is no witness until the snapshot is *confirmed*: two witnesses, or all
//! voters, have had the same hash as the replica or the sender, at that index or a later one.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::{Mutex, MutexGuard};
use pygmy_storage::disk::{self, Volume, codec};
use serde::{Deserialize, Serialize};

use super::exclusion::Cause;
use crate::{
    environment::Environment,
    member::NodeId,
    node::{Node, standing::Kind},
    peer::Transport,
    sabotage,
};

/// The file with the [`Source`] of the newest received snapshot, until that is confirmed.
const SOURCE_FILE: &str = "copied";

/// The origin of a state that was copied.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
struct Source {
    sender: NodeId,
    /// The index of the snapshot.
    index: u64,
}

/// What the comparisons have shown about the state of this replica.
#[derive(Debug)]
pub(in crate::node) struct Comparison(Mutex<Findings>);

#[derive(Debug, Default)]
struct Findings {
    /// Whether the state differs from that of another voter, and no majority agrees on one.
    is_disputed: bool,
    confirmed_index: Option<u64>,
    /// `None` for a witness.
    unconfirmed: Option<Source>,
    has_file: bool,
}

impl Comparison {
    /// After damage to the file, the first confirmation of any index counts.
    pub(super) fn load(volume: &dyn Volume) -> pygmy_storage::Result<Self> {
        let decode = |bytes: Vec<u8>| codec::unseal(&bytes, SOURCE_FILE).unwrap_or_default();
        let unconfirmed = disk::read_file(volume, SOURCE_FILE)?.map(decode);
        let has_file = unconfirmed.is_some();
        Ok(Self(Mutex::new(Findings { unconfirmed, has_file, ..Findings::default() })))
    }

    fn findings(&self) -> MutexGuard<'_, Findings> {
        self.0.lock()
    }

    pub(super) fn is_disputed(&self) -> bool {
        self.findings().is_disputed
    }

    pub(in crate::node) fn confirmed_index(&self) -> Option<u64> {
        self.findings().confirmed_index
    }

    pub(in crate::node) fn has_copied_state(&self) -> bool {
        self.findings().unconfirmed.is_some() && !sabotage::active(sabotage::COUNT_COPIED_STATE)
    }
}

/// The report of one voter. A silent one has no hashes.
#[derive(Debug, Clone, Copy)]
struct Report<'a> {
    /// Pairs of index and hash, oldest first.
    hashes: &'a [(u64, u128)],
    is_witness: bool,
}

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

/// The voters that have each hash at an index, and the number of witnesses among them.
fn holders(index: u64, voters: &BTreeMap<NodeId, Report>) -> BTreeMap<u128, (Vec<NodeId>, usize)> {
    let mut holders: BTreeMap<u128, (Vec<NodeId>, usize)> = BTreeMap::new();
    for (id, report) in voters {
        if let Some((_, hash)) = report.hashes.iter().find(|(at, _)| *at == index) {
            let (ids, witnesses) = holders.entry(*hash).or_default();
            ids.push(*id);
            *witnesses += usize::from(report.is_witness);
        }
    }
    holders
}

/// Judges the hashes of a replica, newest first.
fn judge(own: &[(u64, u128)], voters: &BTreeMap<NodeId, Report>) -> Verdict {
    let mut verdict = Verdict::Agrees;
    for (index, own_hash) in own.iter().rev() {
        let mut holders = holders(*index, voters);
        match holders.iter().find(|(_, (_, witnesses))| witnesses * 2 > voters.len()) {
            Some((hash, _)) if hash == own_hash => break,
            Some(_) => return Verdict::Outvoted(*index),
            None => {}
        }
        holders.remove(own_hash);
        if let Some(other) = holders.values().flat_map(|(ids, _)| ids).next() {
            verdict = Verdict::Undecided(*other);
        }
    }
    verdict
}

/// The newest index at which two witnesses, or all voters, have the hash of a replica.
fn newest_confirmed(own: &[(u64, u128)], voters: &BTreeMap<NodeId, Report>) -> Option<u64> {
    let is_confirmed = |(index, hash): &&(u64, u128)| {
        let same = holders(*index, voters).remove(hash);
        same.is_some_and(|(ids, witnesses)| witnesses >= 2 || ids.len() == voters.len())
    };
    own.iter().rev().find(is_confirmed).map(|(index, _)| *index)
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Whether the state of this replica differs from that of the majority, or from that of another
    /// voter while no majority agrees.
    pub fn has_diverged(&self) -> bool {
        self.integrity.comparison.is_disputed() || self.divergence().is_some()
    }

    /// Records the origin of a snapshot. Call it before the snapshot is installed.
    pub(super) async fn record_source(
        &self,
        sender: NodeId,
        index: u64,
    ) -> pygmy_storage::Result<()> {
        let (source, volume) = (Source { sender, index }, self.volume.clone());
        E::offload(move || disk::write_file(&*volume, SOURCE_FILE, &codec::seal(&source))).await?;
        let mut findings = self.integrity.comparison.findings();
        (findings.unconfirmed, findings.confirmed_index) = (Some(source), None);
        findings.has_file = true;
        Ok(())
    }

    /// Removes the record of a snapshot that was confirmed.
    pub(in crate::node) async fn forget_source(&self) {
        let is_due = || {
            let findings = self.integrity.comparison.findings();
            findings.has_file && findings.unconfirmed.is_none()
        };
        // The lock keeps the next snapshot from being recorded meanwhile.
        let Some(Ok(_no_install)) = is_due().then(|| self.integrity.incoming.try_lock()) else {
            return;
        };
        let volume = self.volume.clone();
        // After a failure the next call tries again.
        if is_due() && E::offload(move || volume.remove_file(SOURCE_FILE)).await.is_ok() {
            self.integrity.comparison.findings().has_file = false;
        }
    }

    /// Why this replica serves no reads, if its state differs from that of the majority.
    pub fn divergence(&self) -> Option<&str> {
        self.standing
            .exclusion()
            .filter(|exclusion| exclusion.kind == Kind::Diverged)
            .map(|e| e.reason.as_str())
    }

    /// Compares the hashes of the last survey. Returns the cause for an exclusion, if there is one.
    pub(super) fn compare_hashes(&self) -> Option<Cause> {
        let voters: BTreeSet<NodeId> = self.voters().into_iter().flatten().collect();
        let (verdict, have_all_answered) = {
            let answers = self.answers();
            let hello = |id| answers.get(&id).map(|answer| &answer.hello);
            let report = |id| Report {
                hashes: hello(id).map_or(&[][..], |hello| &hello.state_hashes),
                is_witness: hello(id).is_some_and(|hello| !hello.has_copied_state),
            };
            let own = report(self.id()).hashes;
            let reports: BTreeMap<_, _> = voters.iter().map(|id| (*id, report(*id))).collect();
            let verdict = judge(own, &reports);
            let mut findings = self.integrity.comparison.findings();
            let confirmed = findings.confirmed_index.max(newest_confirmed(own, &reports));
            findings.unconfirmed.take_if(|source| {
                let of_sender = hello(source.sender).and_then(|hello| hello.confirmed_index);
                confirmed.max(of_sender) >= Some(source.index)
            });
            findings.confirmed_index = confirmed;
            findings.is_disputed = matches!(verdict, Verdict::Undecided(_));
            (verdict, voters.iter().all(|id| answers.contains_key(id)))
        };
        let name = self.name().to_owned();
        match verdict {
            Verdict::Agrees => None,
            Verdict::Outvoted(index) => {
                Some(Cause::Diverged { name, index, location: self.volume.location() })
            }
            Verdict::Undecided(other) => {
                let advice = match have_all_answered {
                    false => "start the members that are down, and run `pygmy verify`",
                    true => {
                        "run `pygmy verify`, and replace the members whose data is wrong. A member \
                         that got its state from another one is no witness for that state"
                    }
                };
                self.warnings.note(format!(
                    "the states of {name} and {} differ, and no majority of the voters agrees on \
                     one. Keep all data directories, {advice}",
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

    type Hashes = &'static [(u64, u128)];

    const OWN: Hashes = &[(1, 10), (2, 20)];
    const OTHER: Hashes = &[(1, 10), (2, 21)];

    /// The first `witnesses` of these voters are witnesses.
    fn reports(voters: &[Hashes], witnesses: u64) -> BTreeMap<NodeId, Report<'static>> {
        let report = |(id, hashes)| (id, Report { hashes, is_witness: id < witnesses });
        (0..).zip(voters.iter().copied()).map(report).collect()
    }

    #[test]
    fn only_majority_of_all_voters_outvotes() {
        let (third, later): (Hashes, Hashes) = (&[(2, 22)], &[(3, 30)]);
        let cases: [(&[Hashes], Verdict); 8] = [
            (&[OWN, OWN, OTHER], Agrees),
            (&[OWN, later, later], Agrees),
            (&[OWN, OTHER, OTHER], Outvoted(2)),
            // This replica is a learner.
            (&[OTHER], Outvoted(2)),
            (&[OWN, OTHER, &[]], Undecided(1)),
            (&[OWN, third, third, &[], &[]], Undecided(1)),
            (&[OWN, third, &[(2, 23)]], Undecided(1)),
            // The others are ahead, and have an earlier index in common with this replica.
            (&[OWN, &[(1, 11), (3, 30)], &[(1, 11), (4, 40)]], Outvoted(1)),
        ];
        for (voters, expected) in cases {
            assert_eq!(judge(OWN, &reports(voters, 5)), expected, "{voters:?}");
        }
    }

    #[test]
    fn copied_state_decides_nothing() {
        assert_eq!(judge(OWN, &reports(&[OWN, OTHER, OTHER], 2)), Undecided(1));
        assert_eq!(judge(OWN, &reports(&[OWN, OTHER, OWN], 2)), Undecided(1));
        assert_eq!(judge(OWN, &reports(&[OTHER, OTHER, OWN], 2)), Outvoted(2));
    }

    #[test]
    fn two_witnesses_or_all_voters_confirm() {
        let confirmed = |voters, witnesses| newest_confirmed(OWN, &reports(voters, witnesses));
        assert_eq!(confirmed(&[OWN, OWN, &[]], 2), Some(2));
        assert_eq!(confirmed(&[OWN, OWN, OWN], 0), Some(2));
        assert_eq!(confirmed(&[OWN, OTHER, OWN], 2), Some(1));
        assert_eq!(confirmed(&[OWN, OWN, &[]], 1), None);
    }
}
