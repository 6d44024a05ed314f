//! A backup from the data directory of a stopped node, without a quorum.
//!
//! It contains the state and every later entry of the log. The commit index on disk lags behind,
//! so an entry above it may be a confirmed order. If it is not, its client got no reply or the
//! outcome `unknown`, which allows it to take effect. These entries are applied in memory only: the
//! node can still return to its cluster.

use std::{io, sync::Arc};

use pygmy_storage::{
    Error,
    apply::Effects,
    level::Level,
    snapshot,
    store::{self, StateStore},
    volume::Volume,
};

use crate::{identity::Identity, log_store::StoredLog, node::LOG_ENGINE, read_view::Head, restore};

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
    let mut head = Head::new(view)?;
    let (unconfirmed, log_damage) = match volume.open_journal(LOG_ENGINE).and_then(StoredLog::open)
    {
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
