//! Detects that this node must not take part in its cluster any more, and stops it.
//!
//! | cause | found by | stored | the process |
//! |---|---|---|---|
//! | it was removed | the leader's status | no: each start finds it again | ends |
//! | its directory is an older copy | [durable indexes], [memberships], the leader | yes | ends |
//! | the leader contradicts its committed entries | each append | yes | ends |
//! | its state differs from that of the majority | [state hashes] | yes | stays, for monitoring |
//!
//! A stored exclusion outlasts a restart by a service manager, after which the members that have
//! the proof may be unreachable. A removed member gets no more appends, and its own log may not
//! contain the removal. So a node without contact to a leader requests the leader's status.
//!
//! [durable indexes]: crate::peer::match_index
//! [memberships]: super::old_copy
//! [state hashes]: super::divergence

use std::{cmp::Ordering, sync::Weak, time::Duration};

use openraft::type_config::TypeConfigExt;
use pygmy_storage::disk::{self, Volume};

use crate::{
    environment::{Environment, millis},
    member::{Member, NodeId},
    node::{
        Node, after,
        membership::address_change,
        standing::{Exclusion, Kind},
    },
    peer::{CallError, Refusal, Transport, wire::LeaderStatus},
    sabotage,
    types::{
        TypeConfig,
        alias::{LogId, Vote},
    },
};

/// The interval of checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The timeout for storing an exclusion. The node stops even if its disk hangs.
const STORE_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a process with unusable data answers surveys before it ends, so that the other members
/// can show the reason.
const REPORT_TIME: Duration = Duration::from_secs(2);

/// Why a node must not take part in the cluster any more.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(in crate::node) enum Cause {
    #[error(
        "{name} is no member of its cluster any more: node {id} was removed, or replaced by a new \
         node with this name. Its data in {location} is not updated any more. To use it as a \
         member again, move the directory away and start it with `--join`"
    )]
    Removed { name: String, id: NodeId, location: String },
    #[error(
        "{name} has lost entries: the data in {location} is older than what this node has \
         acknowledged. Its log ends at index {last}, and another member has its acknowledgement up \
         to index {acknowledged}. An older copy of the directory was probably put back. Move the \
         directory away and start {name} with `--join`: it then joins as a new member and gets all \
         data from the others"
    )]
    LogLost { name: String, location: String, last: u64, acknowledged: u64 },
    #[error(
        "{name} has lost entries: the data in {location} is older than what this node has \
         acknowledged. In its log {name} is the only voter, but the members have changed at index \
         {index}. An older copy of the directory was probably put back. If it has taken orders \
         since, save them with `pygmy backup --data`. Move the directory away and start {name} \
         with `--join`: it then joins as a new member and gets all data from the others"
    )]
    MembershipLost { name: String, location: String, index: u64 },
    #[error(
        "the leader {leader} lacks entries up to index {index} that {name} has committed: other \
         members have lost data, probably to an older copy of a directory. Keep {location}: it may \
         have the only copy of confirmed orders. Save them with `pygmy backup --data`, then start \
         {name} with an empty directory and `--join`"
    )]
    Contradicted { name: String, leader: String, index: u64, location: String },
    #[error(
        "the state of {name} differs from that of the majority at index {index}, so it serves no \
         reads and takes no part in the cluster. Stop it, keep {location} for an examination, and \
         start it with an empty directory and `--join`"
    )]
    Diverged { name: String, index: u64, location: String },
}

impl Kind {
    /// The file that stores the reason.
    fn file(self) -> Option<&'static str> {
        match self {
            Self::Removed => None,
            Self::UnusableLog => Some("excluded"),
            Self::Diverged => Some("diverged"),
        }
    }
}

impl Exclusion {
    /// The exclusion that an earlier process has stored.
    pub(in crate::node) fn load(volume: &dyn Volume) -> pygmy_storage::Result<Option<Self>> {
        for kind in [Kind::UnusableLog, Kind::Diverged] {
            let text = kind.file().map(|file| disk::read_file(volume, file)).transpose()?;
            if let Some(text) = text.flatten() {
                return Ok(Some(Self {
                    kind,
                    reason: String::from_utf8_lossy(&text).into_owned(),
                }));
            }
        }
        Ok(None)
    }

    /// Waits until the process may end, and returns the reason.
    pub(in crate::node) async fn reported<E: Environment>(&self) -> String {
        match self.kind {
            Kind::Removed => {}
            Kind::UnusableLog => TypeConfig::<E>::sleep(REPORT_TIME).await,
            Kind::Diverged => std::future::pending().await,
        }
        self.reason.clone()
    }
}

/// Runs until the node is dropped, stops or is excluded.
pub(super) async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    let mut announcements = address_change::backoff();
    while let Some(node) = after(&node, CHECK_INTERVAL).await {
        let leads = node.leader_status().is_ok();
        if leads || node.is_in_contact() && node.has_recovered() || node.cluster().is_none() {
            continue;
        }
        let Some(status) = node.find_leader().await else { continue };
        match node.exclusion_by(&status) {
            Some(cause) => return node.exclude(&cause).await,
            None => node.compare_addresses(&status, &mut announcements).await,
        }
    }
}

/// Whether a log with this entry cannot contain a committed one. The ids of one log rise with their
/// indexes.
fn contradicts(entry: LogId, committed: LogId) -> bool {
    match entry.index.cmp(&committed.index) {
        Ordering::Less => entry > committed,
        Ordering::Equal => entry != committed,
        Ordering::Greater => entry < committed,
    }
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// The cause for an exclusion that a leader's status proves.
    fn exclusion_by(&self, status: &LeaderStatus) -> Option<Cause> {
        if let Some(own) = status.members.iter().find(|member| member.id == self.id()) {
            // In this order: a later leader may truncate the log.
            return self.compare_log(own.matched_index?).filter(|_| self.is_current(status));
        }
        // A deposed leader may not know a node that has just joined, but it reports a status only
        // within the failure window.
        let was_member = self.members().iter().any(|(id, ..)| *id == self.id())
            || self.since_start_ms() > millis(self.settings.failure_window + CHECK_INTERVAL);
        (was_member && status.membership_committed && self.knows_membership(status)).then(|| {
            Cause::Removed {
                name: self.name().to_owned(),
                id: self.id(),
                location: self.volume.location(),
            }
        })
    }

    /// The cause for an exclusion if the log ends before the durable index of this node.
    pub(super) fn compare_durable_index(&self) -> Option<Cause> {
        self.compare_log(self.match_indexes.durable(self.id())?)
    }

    /// The cause for an exclusion if the log ends before an index that this node has acknowledged.
    /// An intact log always has all entries that were acknowledged before this call.
    fn compare_log(&self, acknowledged: u64) -> Option<Cause> {
        // The Raft core may truncate the log before it installs a snapshot.
        let _no_install = self.integrity.incoming.try_lock().ok()?;
        let last = self.log.last_index().max(self.read_views.applied()).unwrap_or(0);
        let (name, location) = (self.name().to_owned(), self.volume.location());
        (last < acknowledged).then_some(Cause::LogLost { name, location, last, acknowledged })
    }

    /// The cause for an exclusion if entries of a leader contradict those that this node has
    /// committed. The Raft core would acknowledge them and keep its own.
    pub(in crate::node) fn compare_entries(
        &self,
        leader: Vote,
        mut entries: impl Iterator<Item = LogId>,
    ) -> Option<Cause> {
        let promised = self.log.promised();
        // A deposed leader may have any entries. The Raft core refuses it.
        let committed = promised.committed.filter(|_| promised.vote <= Some(leader))?;
        entries.any(|entry| contradicts(entry, committed)).then(|| Cause::Contradicted {
            name: self.name().to_owned(),
            leader: self.name_of(leader.leader_id.node_id),
            index: committed.index,
            location: self.volume.location(),
        })
    }

    /// Stops this node: it serves no reads, is not ready, and its directory stays as it is.
    pub(in crate::node) async fn exclude(&self, cause: &Cause) {
        let kind = match cause {
            Cause::Removed { .. } => Kind::Removed,
            Cause::LogLost { .. } | Cause::MembershipLost { .. } | Cause::Contradicted { .. } => {
                Kind::UnusableLog
            }
            Cause::Diverged { .. } => Kind::Diverged,
        };
        let reason = cause.to_string();
        if !self.set_excluded(Exclusion { kind, reason: reason.clone() }) {
            return;
        }
        if let Some(file) = kind.file().filter(|_| !sabotage::active(sabotage::VOTE_BEFORE_CHECK)) {
            let volume = self.volume.clone();
            let store = E::offload(move || disk::write_file(&*volume, file, reason.as_bytes()));
            match TypeConfig::<E>::timeout(STORE_TIMEOUT, store).await {
                Ok(Ok(())) => {}
                Ok(Err(error)) => tracing::error!(%error, "the exclusion could not be stored"),
                Err(_) => tracing::error!("the exclusion could not be stored: the disk hangs"),
            }
        }
        self.shut_down_core().await;
    }

    /// Makes an exclusion effective. Returns whether it is the first one.
    pub(in crate::node) fn set_excluded(&self, exclusion: Exclusion) -> bool {
        let reason = exclusion.reason.clone();
        let is_first = self.standing.exclude(exclusion);
        if is_first {
            tracing::error!("{reason}");
            self.update_campaigning();
        }
        is_first
    }

    /// Warns if the node at a member's address belongs to another cluster with the same name.
    pub(in crate::node) fn note_refusal(&self, member: &Member, error: &CallError) {
        let CallError::Refused { refusal: Refusal::WrongCluster { ours, theirs }, .. } = error
        else {
            return;
        };
        self.warnings.note(format!(
            "{} at {} belongs to cluster {theirs}, this node to cluster {ours}: two clusters have \
             the same name. Both continue; stop the wrong one",
            member.name, member.peer
        ));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::alias::LeaderId;

    #[test]
    fn only_entries_of_another_history_contradict() {
        let id = |term, index| LogId::new(LeaderId { term, node_id: 1 }, index);
        let committed = id(5, 100);
        for same in [id(4, 90), id(5, 99), committed, id(5, 101), id(6, 101)] {
            assert!(!contradicts(same, committed), "{same}");
        }
        for other in [id(6, 90), id(6, 100), id(4, 100), id(4, 101)] {
            assert!(contradicts(other, committed), "{other}");
        }
    }
}
