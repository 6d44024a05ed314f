//! Compaction: replaces all files of the WAL, so that none has bytes of deleted values.
//!
//! Such bytes are in segments with live data, in spare files, and after the last frame of a reused
//! file. So the WAL continues in a new file, copies the live data of the older segments to its
//! end, and deletes them. Each copy is an ordinary frame, so a crash loses nothing.

use super::{Inner, REWRITE_BYTES, entry_bytes, segment::Spare};
use crate::{
    Result,
    disk::{Batch, Engine, WalEngine, sync_dir},
};

impl WalEngine {
    /// See [`Engine::compact`]. The caller resets `is_compacting`.
    pub(super) fn replace_segments(&self, throttle: &mut dyn FnMut()) -> Result<()> {
        let zeroed = Spare::create(&self.dir, self.segment_bytes, self.segment_bytes)?;
        let last_old = self.roll_to(zeroed).map_err(|e| self.failed.note(e))?;
        loop {
            let (oldest, keys) = {
                let mut inner = self.lock();
                self.reclaim(&mut inner).map_err(|e| self.failed.note(e))?;
                let Some((&oldest, _)) = inner.segments.range(..=last_old).next() else {
                    return Ok(());
                };
                let live = inner.index.iter().filter(|(_, place)| place.segment == oldest);
                (oldest, live.map(|(key, _)| key.clone()).collect::<Vec<_>>())
            };
            let mut keys = keys.into_iter();
            while keys.len() > 0 {
                // Far more than the copies need: they must not take the space that the log writer
                // has reserved for its batch.
                self.allocate(self.segment_bytes / 2)?;
                match self.copy_values(&mut self.lock(), oldest, &mut keys) {
                    Err(error) if !error.is_full() && !error.is_damage() => {
                        return Err(self.failed.note(error));
                    }
                    copied => copied?,
                }
                // Otherwise the next sync of the log writer would wait for all copies.
                self.sync()?;
                throttle();
            }
        }
    }

    /// Continues in this file and deletes the other spare files. Returns the number of the segment
    /// before it.
    fn roll_to(&self, zeroed: Spare) -> Result<u64> {
        let mut inner = self.lock();
        inner.is_compacting = true;
        let last_old = inner.segments.last_key_value().map_or(0, |(number, _)| *number);
        let old_spares = std::mem::replace(&mut inner.spares, vec![zeroed]);
        self.roll(&mut inner, 0)?;
        drop(inner);
        old_spares.into_iter().try_for_each(Spare::remove)?;
        sync_dir(&self.dir)?;
        Ok(last_old)
    }

    /// Appends the values of the next keys that are still in a segment, about [`REWRITE_BYTES`].
    fn copy_values(
        &self,
        inner: &mut Inner,
        segment: u64,
        keys: &mut impl Iterator<Item = Vec<u8>>,
    ) -> Result<()> {
        let (mut batch, mut bytes) = (Batch::default(), 0);
        while bytes < REWRITE_BYTES
            && let Some(key) = keys.next()
        {
            if let Some(&place) = inner.index.get(&key).filter(|place| place.segment == segment) {
                bytes += entry_bytes(&key, place);
                batch.put(key, inner.read(place)?.value()?);
            }
        }
        match batch.is_empty() {
            true => Ok(()),
            false => self.append(inner, &batch),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{fs, path::Path};

    use super::*;
    use crate::disk::Key;

    const SEGMENT_BYTES: u64 = 8 << 10;

    fn write(wal: &WalEngine, number: u64, text: Option<&str>) {
        let (mut batch, key) = (Batch::default(), Key::LogEntries(number).encode(0));
        match text {
            Some(text) => batch.put(key, text.repeat(100).into_bytes()),
            None => batch.delete(key),
        }
        wal.write(batch).unwrap();
    }

    /// The names of the files with a deleted value.
    fn files_with_deleted(dir: &Path) -> Vec<String> {
        let files = fs::read_dir(dir).unwrap().map(Result::unwrap);
        let found = files.filter(|file| {
            fs::read(file.path()).unwrap().windows(7).any(|bytes| bytes == b"deleted")
        });
        found.map(|file| file.file_name().into_string().unwrap()).collect()
    }

    #[test]
    fn compaction_leaves_only_live_values() {
        let dir = tempfile::tempdir().unwrap();
        let wal = WalEngine::open_with(dir.path(), SEGMENT_BYTES).unwrap();
        let text = |number| if number < 60 || number % 2 == 1 { "deleted" } else { "live..." };
        (0..120).for_each(|number| write(&wal, number, Some(text(number))));
        (0..120).filter(|n| text(*n) == "deleted").for_each(|n| write(&wal, n, None));
        let found = files_with_deleted(dir.path());
        assert!(found.iter().any(|name| name.starts_with("spare")), "{found:?}");
        assert!(found.iter().any(|name| !name.starts_with("spare")), "{found:?}");

        // Writes continue between the steps, and replace a value that is not copied yet.
        let mut next = 120;
        let mut write_more = || {
            write(&wal, next, Some("new...."));
            write(&wal, 118, Some("new...."));
            next += 1;
        };
        wal.compact(&mut write_more).unwrap();
        assert_eq!(files_with_deleted(dir.path()), [""; 0]);

        drop(wal);
        let wal = WalEngine::open_with(dir.path(), SEGMENT_BYTES).unwrap();
        let values = wal.scan(&Key::LogEntries(0).family()).map(|pair| pair.unwrap().1);
        let live = (60..118).step_by(2).map(|_| "live...");
        let expected = live.chain((119..next).map(|_| "new...."));
        assert!(values.eq(expected.map(|text| text.repeat(100).into_bytes())));
    }
}
