//! A backup from the data directory of a stopped node, without a quorum.
//!
//! It contains the state and every later entry of the log. The commit index on disk lags behind,
//! so an entry above it may be a confirmed order. If it is not, its client got no reply or the
//! outcome `unknown`, which allows it to take effect. These entries are applied in memory only: the
//! node can still return to its cluster. A damaged state is rebuilt first, as at a start.

use std::{io, sync::Arc};

use pygmy_storage::{
    Error,
    disk::{Level, Volume},
    persist::{
        snapshot,
        store::{self, StateStore},
    },
    query::View,
    state::{Effects, packed_chunks},
};

use crate::{
    identity::Identity,
    log_store::{LOG_ENGINE, StoredLog},
    member::NodeId,
    read_view::Head,
    restore,
    state_machine::snapshot_meta,
};

/// How complete a backup of a directory is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Extent {
    /// The member that the directory belongs to.
    pub member: String,
    /// The number of included entries that the node did not know to be committed.
    pub unconfirmed: u64,
    /// The damage of the log. If there is any, the backup ends at the last checkpoint.
    pub log_damage: Option<String>,
}

/// The term of the last entry in a backup, and the id of its leader. `None` for a backup that
/// belongs to no cluster.
///
/// Among the backups of a cluster's members, the one with the highest pair, and then the highest
/// index, has all committed entries of the others. One term can have several leaders, of which the
/// later one has the higher id.
pub fn last_leader(header: &snapshot::Header) -> Option<(u64, NodeId)> {
    let leader = snapshot_meta(&header.raft).ok()?.last_log_id?.leader_id;
    Some((leader.term, leader.node_id))
}

/// Writes a backup of everything that a volume holds.
///
/// Errors: the volume has no complete state, or reading or writing failed.
pub fn export(volume: &Arc<dyn Volume>, out: &mut dyn io::Write) -> io::Result<Extent> {
    let (Some(identity), false) = (Identity::load(&**volume)?, restore::is_unfinished(&**volume)?)
    else {
        return Err(io::Error::other("it has no data of a node"));
    };
    let (mut store, mut view, _) = StateStore::open(volume.clone())?;
    if let Some((name, header, _)) = store::newest_snapshot(&**volume)?
        && header.applied > view.state.applied()
    {
        match store.import_snapshot(&name, &mut || ()) {
            Ok(newer) => view = newer,
            // The log may still have the entries after the checkpoint.
            Err(error) if error.is_damage() => {}
            Err(error) => return Err(error.into()),
        }
    }
    let log = volume.open_journal(LOG_ENGINE).and_then(StoredLog::open);
    if let Some(damage) = find_damage(&view)? {
        view = rebuild(&mut store, &view, log.as_ref().ok())?.ok_or_else(|| {
            io::Error::other(format!(
                "its state is damaged ({damage}), and its snapshot or its log is too damaged to \
                 rebuild it; back up another member"
            ))
        })?;
    }
    let mut head = Head::new(view)?;
    let (unconfirmed, log_damage) = match log {
        Ok(log) => (replay(&log, &mut head)?, None),
        Err(error) if error.is_damage() && head.last_applied.is_some() => {
            (0, Some(error.to_string()))
        }
        Err(error) => return Err(error.into()),
    };
    if head.last_applied.is_none() {
        return Err(io::Error::other("the node has not received any data"));
    }
    snapshot::export(&head.view(), out)?;
    out.flush()?;
    Ok(Extent { member: identity.name, unconfirmed, log_damage })
}

/// Checks the packed history before the export, because the output may be a pipe.
fn find_damage(view: &View) -> io::Result<Option<String>> {
    let mut keys = packed_chunks(&view.state).chain(view.history.archive_pages());
    match keys.try_for_each(|key| view.history.check_chunk(key)) {
        Err(error) if !error.is_damage() => Err(error.into()),
        Ok(()) | Err(_) => Ok(view.history.damage().map(str::to_owned)),
    }
}

/// Replaces a damaged state by an older one, if the log has all entries between the two.
fn rebuild(
    store: &mut StateStore,
    damaged: &View,
    log: Option<&StoredLog>,
) -> pygmy_storage::Result<Option<View>> {
    let next = damaged.state.applied().map_or(0, |index| index + 1);
    let has = |log: &StoredLog, index| {
        log.read(index)
            .is_ok_and(|entries| entries.first().is_some_and(|e| e.log_id.index == index))
    };
    store.rebuild(|from| from >= next || log.is_some_and(|log| log.end >= next && has(log, from)))
}

/// Applies the rest of the log. Returns the number of entries above the commit index.
fn replay(log: &StoredLog, head: &mut Head) -> io::Result<u64> {
    let mut unconfirmed = 0;
    while head.next() < log.end {
        let entries = log.read(head.next())?;
        if entries.first().is_none_or(|first| first.log_id.index != head.next()) {
            let detail = format!("it ends before index {}, and the log begins later", head.next());
            return Err(Error::corrupt("the state", detail).into());
        }
        for entry in entries {
            // Entries of a deposed leader, which a snapshot has replaced.
            if Some(entry.log_id) < head.last_applied {
                return Ok(unconfirmed);
            }
            head.apply(&entry, Level::LATEST, &mut Effects::default())?;
            unconfirmed += u64::from(Some(entry.log_id) > log.committed);
        }
    }
    Ok(unconfirmed)
}
