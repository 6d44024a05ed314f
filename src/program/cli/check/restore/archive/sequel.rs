//! Reads the part of an archive that follows the restored point, for its erasures, revocations,
//! settings and numbers.

use anyhow::bail;
use pygmy_raft::archive::{Position, Until};
use pygmy_rest::{cluster_settings::ClusterSettings, registry::Record};
use pygmy_storage::{model::LogIndex, persist::CarryOver, state::State};

use super::{Reader, prefetched, segment_bar};
use crate::{
    backup::archive::ArchiveFile,
    cli::check::{
        backup_source::bar,
        restore::fault::{Attempt, Fault},
    },
};

/// The most unreadable parts that a restore names.
const UNREAD_MAX: usize = 10;
/// The data directory of the replay to the end, in the scratch folder.
const LATER_DIR: &str = "later";

/// What followed the restored point.
#[derive(Default)]
pub(crate) struct Sequel {
    pub(crate) carried: CarryOver,
    /// The highest index, time and numbers in the archive.
    pub(crate) end: Position,
    /// The parts whose erasures and revocations are unknown.
    pub(crate) unread: Vec<String>,
    /// Why an earlier base was used than the nearest one.
    pub(crate) skipped_base: Option<String>,
}

/// Entries that no readable segment has.
struct Hole {
    first: LogIndex,
    last: LogIndex,
    /// Missing if they have no file.
    fault: Option<Fault>,
}

impl Hole {
    fn into_fault(self) -> Fault {
        let entries = format!("entries {} to {}", self.first, self.last);
        match self.fault {
            Some(fault) => Fault { text: format!("{entries}: {fault}"), ..fault },
            None => Fault::damage(format!("{entries} are missing")),
        }
    }
}

impl Reader<'_> {
    /// Reads the entries after the restored state. The newest base stands in for missing ones.
    pub(super) fn read_sequel(
        &mut self,
        state: &State,
        segments: &[ArchiveFile],
        end: Position,
    ) -> anyhow::Result<Sequel> {
        let mut carried = CarryOver::default();
        let mut holes = self.add_segments(&mut carried, state, segments, end)?;
        let mut faults = Vec::new();
        let base = self.bases[self.bases.len() - 1].clone();
        if holes.first().is_some_and(|hole| hole.first <= base.last.index) {
            let added = self.fetch(&base).and_then(|file| {
                Ok(carried.add_snapshot(state, &mut file.open(&bar("reading a later base"))?)?)
            });
            match Fault::sort("read", &base.path, added)? {
                Ok(()) => holes.retain(|hole| hole.last > base.last.index),
                Err(fault) => faults.push(fault),
            }
        }
        faults.extend(holes.into_iter().map(Hole::into_fault));
        if carried.may_have_changed(ClusterSettings::NAME) {
            let added = self.add_last_settings(&mut carried, state, segments, end)?;
            // A hole ends this replay, too, and is named already.
            if faults.is_empty() {
                faults.extend(added.err());
            }
        }
        if let Some(fault) = faults.iter().find(|fault| fault.needs_key && !self.is_key_lost) {
            bail!(
                "the erasures after the point are unknown: {fault}. If that key is lost, add \
                 --lost-key, and repeat the erasures yourself"
            );
        }
        let unread = faults.into_iter().take(UNREAD_MAX).map(|fault| fault.text).collect();
        Ok(Sequel { carried, end, unread, skipped_base: None })
    }

    fn add_segments(
        &mut self,
        carried: &mut CarryOver,
        state: &State,
        segments: &[ArchiveFile],
        end: Position,
    ) -> anyhow::Result<Vec<Hole>> {
        let mut read = Position::of(state).index;
        let later: Vec<_> = segments.iter().filter(|f| f.last.index > read).cloned().collect();
        let progress = segment_bar("reading later entries", later.len());
        let (mut holes, mut fault) = (Vec::new(), None::<Fault>);
        for fetched in prefetched(&self.archive, &later, self.retries) {
            let (file, bytes) = fetched?;
            progress.inc(1);
            if file.last.index <= read {
                continue;
            }
            let added = self.decode(file, bytes).and_then(|segment| {
                segment.proposals_after(read).try_for_each(|proposal| {
                    carried.add_command(state, &proposal?.command);
                    Ok(())
                })
            });
            match Fault::sort("read", &file.path, added)? {
                Ok(()) if file.first > read + 1 => {
                    holes.push(Hole { first: read + 1, last: file.first - 1, fault: fault.take() });
                }
                Ok(()) => fault = None,
                Err(new) => {
                    // The operator can mend the lack of a key.
                    fault = fault.filter(|old| old.needs_key || !new.needs_key).or(Some(new));
                    continue;
                }
            }
            read = file.last.index;
        }
        if read < end.index {
            holes.push(Hole { first: read + 1, last: end.index, fault });
        }
        Ok(holes)
    }

    /// Replays from the newest readable base to the end, because only `apply` knows which changes
    /// of the settings were refused.
    fn add_last_settings(
        &mut self,
        carried: &mut CarryOver,
        state: &State,
        segments: &[ArchiveFile],
        end: Position,
    ) -> Attempt<()> {
        let mut skipped = None;
        let mut bases = self.bases.iter().rev();
        // The base of the restored state has loaded before, so the search ends there.
        let mut replay = loop {
            let Some(base) = bases.next() else { return Ok(skipped.map_or(Ok(()), Err)) };
            match self.load_base(base, LATER_DIR)? {
                Ok(replay) => break replay,
                Err(fault) => skipped = skipped.or(Some(fault)),
            }
        };
        let replayed = self.replay(&mut replay, segments, Until::Index(end.index))?;
        carried.add_registry(state, replay.state().registry());
        drop(replay);
        self.remove_replay(LATER_DIR);
        Ok(replayed.map_or(Ok(()), |(fault, _)| Err(fault)))
    }
}
