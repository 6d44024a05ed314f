//! Restores a backup into the data directory of a new node, the only member of a new cluster.
//!
//! Log indexes continue after the backup, so that item versions and positions in the change feed
//! stay valid. Other nodes join the new node and get all data from it. The cluster's id is new,
//! because members of the old cluster may have entries that the backup lacks: they can neither vote
//! for this node nor send entries to it.
//!
//! A marker file exists from before the first write until after the last one, and a node with it
//! does not start. An interrupted restore is therefore repeated from the beginning.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::Read,
    sync::Arc,
};

use openraft::Membership;
use pygmy_storage::{
    Error,
    disk::{self, Volume},
    model::LogTimeMs,
    persist::{
        Correction,
        snapshot::{self, Header},
        store::{self, StateStore},
    },
};

use crate::{
    environment::Environment,
    identity::Identity,
    log_store::{self, LOG_ENGINE},
    member::{ClusterId, Member, NodeId},
    read_view::encode_raft,
    state_machine::snapshot_meta,
    types::alias::{LogId, StoredMembership, Vote},
};

/// Log time counts as being in the future when it is more than this many milliseconds ahead of the
/// clocks.
pub const AHEAD_MS: u64 = 60_000;

/// The marker file of an unfinished restore.
const MARKER: &str = "restoring";

/// The phase of a restore.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    /// Reads and checks the whole backup.
    Checking,
    /// Reads the backup again and copies it.
    Copying,
    /// Builds the state database from the copy.
    Loading,
}

/// The result of a restore.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restored {
    /// The new cluster.
    pub cluster: ClusterId,
    /// The index of the newest entry in the backup.
    pub index: u64,
    /// The number of orders ever placed.
    pub orders: u64,
    /// The number of items.
    pub items: u64,
    /// The log time of the backup.
    pub log_time_ms: LogTimeMs,
    /// Whether the times of all records were in the future and were corrected: the store never had
    /// the right time, or the clock of this machine is wrong.
    pub corrected_all: bool,
}

/// Why a restore failed.
#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    /// The directory is not empty. Nothing was changed.
    #[error(
        "{location} is not empty: it has {found}. A restore creates a new node and does not keep \
         existing data: move the directory away, or name another one, and run it again"
    )]
    NotEmpty {
        /// The data directory.
        location: String,
        /// One of the entries in it.
        found: String,
    },
    /// The file is damaged, or is not a backup. Nothing was changed.
    #[error(
        "{0}. Nothing was changed; take another backup, and check it with `pygmy backup --check`"
    )]
    Damaged(#[source] Error),
    /// The backup is from a store without any entry. Nothing was changed.
    #[error("the backup is empty: start the node without it")]
    Empty,
    /// Reading or writing failed.
    #[error("{0}. Fix the cause and run the restore again; it starts from the beginning")]
    Storage(#[from] Error),
}

/// Whether a volume has an unfinished restore.
pub(crate) fn is_unfinished(volume: &dyn Volume) -> pygmy_storage::Result<bool> {
    Ok(volume.files()?.iter().any(|name| name == MARKER))
}

/// Checks that a volume is empty or has an unfinished restore.
pub fn check_empty(volume: &dyn Volume) -> Result<(), RestoreError> {
    match volume.engines()?.into_iter().chain(volume.files()?).next() {
        Some(found) if !is_unfinished(volume)? => {
            Err(RestoreError::NotEmpty { location: volume.location(), found })
        }
        Some(_) | None => Ok(()),
    }
}

/// Restores a backup into a volume that is empty or has an unfinished restore. `member` becomes the
/// only member of a new cluster. `open` opens the backup at its start, and is called twice.
/// `progress` is called at the start of each phase and after about each mebibyte written.
///
/// All times in the backup that are later than `now_ms` are set to `now_ms`. Held reservations keep
/// their remaining time.
///
/// Errors: see [`RestoreError`]. If anything was written, a node does not start on the volume.
pub fn restore<E: Environment>(
    volume: &Arc<dyn Volume>,
    (node_id, member): (NodeId, Member),
    now_ms: LogTimeMs,
    open: &mut dyn FnMut() -> pygmy_storage::Result<Box<dyn Read>>,
    progress: &mut dyn FnMut(Phase),
) -> Result<Restored, RestoreError> {
    check_empty(&**volume)?;
    progress(Phase::Checking);
    let (header, last, correction) = check(&mut *open()?, now_ms)?;

    disk::write_file(&**volume, MARKER, b"")?;
    remove_all(&**volume)?;
    let name = member.name.clone();
    let nodes = BTreeMap::from([(node_id, Arc::new(member))]);
    let membership = Membership::new(vec![BTreeSet::from([node_id])], nodes)
        .expect("the only voter is among the nodes");
    let raft = encode_raft(Some(last), &StoredMembership::new(Some(last), membership));
    progress(Phase::Copying);
    let copied = &mut || progress(Phase::Copying);
    let (mut from, correction) = (open()?, correction.as_ref());
    let file = store::copy_snapshot(&**volume, &mut *from, &raft, correction, copied)?;
    progress(Phase::Loading);
    let (mut store, _, _) = StateStore::open(volume.clone())?;
    let level = store.install(file, &mut || progress(Phase::Loading))?.state.level();
    drop(store);

    // A higher term than any in the backup, so that new entries do not reuse its log ids.
    let vote = Vote::new(last.leader_id.term.saturating_add(1), node_id);
    log_store::initialize_after(&*volume.open_journal(LOG_ENGINE)?, last, &vote)?;
    let cluster = ClusterId(E::random_bytes());
    Identity { name, node_id, cluster, level }.store(&**volume)?;
    volume.remove_file(MARKER)?;
    let Header { orders, items, log_time_ms, .. } = header;
    let corrected_all = correction.is_some_and(Correction::changes_all);
    Ok(Restored { cluster, index: last.index, orders, items, log_time_ms, corrected_all })
}

/// Checks a whole backup. Returns its header, the id of its last entry, and the correction of times
/// later than `now_ms`.
fn check(
    input: &mut dyn Read,
    now_ms: LogTimeMs,
) -> Result<(Header, LogId, Option<Correction>), RestoreError> {
    let classify = |error: Error| match error.is_damage() {
        true => RestoreError::Damaged(error),
        false => RestoreError::Storage(error),
    };
    let (header, correction) = snapshot::verify_times(input, now_ms).map_err(classify)?;
    let last = snapshot_meta(&header.raft).map_err(classify)?.last_log_id;
    let last = last.ok_or(RestoreError::Empty)?;
    if header.applied != Some(last.index) {
        let detail = format!(
            "its state ends at index {:?} and its log at index {}",
            header.applied, last.index
        );
        return Err(RestoreError::Damaged(Error::corrupt("the snapshot", detail)));
    }
    Ok((header, last, correction))
}

/// Removes the data of an unfinished restore, except the marker file.
fn remove_all(volume: &dyn Volume) -> pygmy_storage::Result<()> {
    for name in volume.engines()? {
        volume.remove_engine(&name)?;
    }
    for name in volume.files()?.iter().filter(|name| *name != MARKER) {
        volume.remove_file(name)?;
    }
    Ok(())
}
