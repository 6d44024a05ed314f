//! Applies segments to a backup, in a volume of its own. The result is exported as a backup again,
//! so a restore has one way to create a node.

use std::{
    io::{self, Read},
    sync::Arc,
};

use openraft::EntryPayload;
use pygmy_storage::{
    Error,
    disk::{Level, Volume},
    model::{Command, LogIndex, LogTimeMs, Outcome, Proposal},
    persist::{
        checkpoint::DirtyPages,
        snapshot,
        store::{self, StateStore},
    },
    query::View,
    state::{Effects, State},
};

use super::{
    Position,
    segment::{Segment, proposal},
};
use crate::{
    proposal::EntryData,
    read_view::Head,
    types::alias::{Entry, LogId},
};

/// A checkpoint follows this many bytes of entries and titles. It bounds the memory of a replay.
const CHECKPOINT_BYTES: usize = 8 << 20;

/// The end of a replay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Until {
    /// The entry with this index is the last one.
    Index(LogIndex),
    /// No entry with a later log time is applied.
    Time(LogTimeMs),
}

impl Until {
    /// Whether a position is not after the end.
    pub fn includes(self, position: Position) -> bool {
        match self {
            Self::Index(index) => position.index <= index,
            Self::Time(time_ms) => position.log_time_ms <= time_ms,
        }
    }

    fn includes_entry(self, entry: &Entry) -> pygmy_storage::Result<bool> {
        Ok(match self {
            Self::Index(index) => entry.log_id.index <= index,
            Self::Time(time_ms) => proposal(entry)?.is_none_or(|one| one.end_ms() <= time_ms),
        })
    }
}

/// A state that segments and commands are applied to.
#[derive(Debug)]
pub struct Replay {
    store: StateStore,
    head: Head,
    dirty: DirtyPages,
    /// The bytes that were applied since the last checkpoint.
    bytes: usize,
    verified: Position,
}

impl Replay {
    /// Checks a backup, and loads it into an empty volume.
    pub fn open(volume: Arc<dyn Volume>, backup: &mut dyn Read) -> pygmy_storage::Result<Self> {
        let mut file = volume.create_file("base")?;
        io::copy(backup, &mut file).map_err(|error| Error::io("copying the backup", error))?;
        file.commit()?;
        let (mut store, _, _) = StateStore::open(volume.clone())?;
        let head = Head::new(store.install("base", &mut || ())?)?;
        // Nothing rebuilds this state, so the copy would only take disk space.
        store::remove_snapshots_before(&*volume, head.next())?;
        let verified = Position::of(head.apply_state.state());
        Ok(Self { store, head, dirty: DirtyPages::default(), bytes: 0, verified })
    }

    /// The current state.
    pub fn state(&self) -> &State {
        self.head.apply_state.state()
    }

    /// The current state with its history.
    pub fn view(&mut self) -> Arc<View> {
        self.head.view()
    }

    /// The newest position up to which the state is known to equal that of the cluster.
    pub fn verified(&self) -> Position {
        self.verified
    }

    /// Applies the new entries of a segment that continues the state. Returns whether it has an
    /// entry after the end. Those are applied to a copy, because the hash is that of the last one.
    ///
    /// Errors: damage if the state hash differs. The state is unusable after any error.
    pub fn apply(&mut self, segment: &Segment, until: Until) -> io::Result<bool> {
        let next = self.head.next();
        if !segment.indexes().contains(&next) {
            return Err(Error::corrupt("the segment", format!("it lacks entry {next}")).into());
        }
        let mut copy: Option<Head> = None;
        for entry in segment.entries.iter().skip_while(|entry| entry.log_id.index < next) {
            if copy.is_none() && !until.includes_entry(entry)? {
                copy = Some(Head::new(View::clone(&self.view()))?);
            }
            match &mut copy {
                Some(copy) => drop(copy.apply(entry, Level::LATEST, &mut Effects::default())?),
                None => drop(self.apply_entry(entry)?),
            }
        }
        if let Some(expected) = segment.state_hash {
            let found = copy.as_ref().unwrap_or(&self.head).apply_state.state().state_hash();
            if found != expected {
                let detail = format!(
                    "its entries lead to the state hash {found:032x}, and the cluster had \
                     {expected:032x}"
                );
                return Err(Error::corrupt("the segment", detail).into());
            }
            self.verified = Position::of(self.state());
        }
        Ok(copy.is_some())
    }

    /// Applies a command as the next entry, at the current log time.
    pub fn execute(&mut self, command: &Command) -> io::Result<Outcome> {
        let last = self.head.last_applied.ok_or_else(|| io::Error::other("the backup is empty"))?;
        let data = Proposal::encode_parts(self.state().log_time_ms(), None, command);
        let log_id = LogId::new(last.leader_id, last.index + 1);
        let entry = Entry { log_id, payload: EntryPayload::Normal(EntryData(data.into())) };
        Ok(self.apply_entry(&entry)?.expect("an entry with a command has an outcome"))
    }

    fn apply_entry(&mut self, entry: &Entry) -> io::Result<Option<Outcome>> {
        let mut effects = Effects::default();
        let applied = self.head.apply(entry, Level::LATEST, &mut effects)?;
        self.bytes += self.head.apply_state.take_title_bytes(&mut effects, &mut self.dirty);
        self.dirty.take(&mut effects);
        if let EntryPayload::Normal(data) = &entry.payload {
            self.bytes += data.0.len();
        }
        if self.bytes >= CHECKPOINT_BYTES {
            let (view, dirty) = (self.view(), std::mem::take(&mut self.dirty));
            let packed = self.store.checkpoint(&view.state, &dirty, &mut || ())?;
            self.head.apply_state.evict_packed(packed);
            self.bytes = 0;
        }
        Ok(applied.map(|(_, applied)| applied.outcome))
    }

    /// Writes the current state as a backup.
    pub fn export(&mut self, out: &mut dyn io::Write) -> pygmy_storage::Result<u64> {
        snapshot::export(&self.view(), out)
    }
}

#[cfg(test)]
mod tests {
    use pygmy_storage::disk::MemoryVolume;

    use super::*;
    use crate::archive::segment::tests::ticks;

    fn empty() -> Replay {
        let (_, view, _) = StateStore::open(Arc::new(MemoryVolume::new())).unwrap();
        let mut backup = Vec::new();
        snapshot::export(&view, &mut backup).unwrap();
        Replay::open(Arc::new(MemoryVolume::new()), &mut &backup[..]).unwrap()
    }

    #[test]
    fn hash_is_checked_beyond_end_of_replay() {
        let mut whole = empty();
        assert!(!whole.apply(&ticks(0..=9), Until::Index(9)).unwrap());
        let hash = whole.state().state_hash();
        for until in [Until::Index(6), Until::Time(60), Until::Time(69)] {
            let mut replay = empty();
            replay.apply(&ticks(0..=4), until).unwrap();
            let overlapping = Segment { state_hash: Some(hash), ..ticks(2..=9) };
            assert!(replay.apply(&overlapping, until).unwrap());
            assert_eq!((replay.state().applied(), replay.verified().index), (Some(6), 6));

            let wrong = Segment { state_hash: Some(hash ^ 1), ..ticks(0..=9) };
            let refused = empty().apply(&wrong, until).unwrap_err();
            assert!(refused.to_string().contains("state hash"), "{refused}");
        }
    }

    #[test]
    fn time_within_skip_excludes_it() {
        let data = EntryData(Proposal::encode_parts(10, None, &Command::SkipTime(30)).into());
        let log_id = LogId::new(crate::types::alias::LeaderId { term: 1, node_id: 1 }, 1);
        let entry = Entry { log_id, payload: EntryPayload::Normal(data) };
        assert_eq!(
            [20, 30].map(|ms| Until::Time(ms).includes_entry(&entry).unwrap()),
            [false, true]
        );
    }
}
