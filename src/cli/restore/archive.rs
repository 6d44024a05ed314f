//! Replays an archive to a point, and reads its rest for erasures, revocations and numbers. It runs
//! on a thread that may block.

use std::{fs, io::Read, path::Path, sync::Arc};

use anyhow::{Context, anyhow, bail, ensure};
use futures_util::{StreamExt, stream};
use indicatif::{ProgressBar, ProgressFinish};
use pygmy_raft::{
    archive::{Position, Replay, SEGMENT_BYTES_MAX, Segment, Until},
    member::ClusterId,
};
use pygmy_rest::time;
use pygmy_storage::{carry_over::CarryOver, state::State};
use tokio::runtime::Handle;

use super::{STATE_DIR, load};
use crate::{
    backup::{
        archive::{Archive, ArchiveFile, BASES},
        encoding::{Identities, KeyError},
        names::{self, BACKUP},
        repository::{Repository, cause},
    },
    cli::backup_source::{BackupFile, BackupSource, bar, style},
};

/// The segments that are fetched ahead of the replay.
const PREFETCHED: usize = 16;
/// The most unreadable parts that a restore names.
const UNREAD_MAX: usize = 10;

/// What followed the restored point.
#[derive(Default)]
pub(super) struct Sequel {
    pub(super) carried: CarryOver,
    /// The highest index, time and numbers in the archive.
    pub(super) end: Position,
    /// The parts whose erasures and revocations are unknown.
    pub(super) unread: Vec<String>,
    /// Why an earlier base was used than the nearest one.
    pub(super) skipped_base: Option<String>,
}

/// The archive of one cluster.
pub(super) struct Reader<'a> {
    archive: Archive,
    /// Oldest first.
    bases: Vec<ArchiveFile>,
    keys: &'a Arc<Identities>,
    scratch: &'a Path,
    /// That of the first segment that was read.
    cluster: Option<ClusterId>,
}

fn wait<T>(request: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
    Handle::current().block_on(request).map_err(|error| anyhow!(cause(&error)))
}

fn shown(at: Position) -> String {
    format!("{} (index {})", time(at.log_time_ms), at.index)
}

impl<'a> Reader<'a> {
    /// Takes the folder of a cluster, or an archive with one such folder.
    pub(super) fn open(
        repository: Repository,
        keys: &'a Arc<Identities>,
        scratch: &'a Path,
    ) -> anyhow::Result<Self> {
        let mut listing = wait(repository.list(""))?;
        if listing.folders.iter().any(|folder| folder == BASES) {
            listing.folders = vec![String::new()];
        } else {
            let is_cluster =
                |name: &str| name.len() == 32 && u128::from_str_radix(name, 16).is_ok();
            listing.folders.retain(|name| is_cluster(name));
        }
        let mut found = Vec::new();
        for folder in listing.folders {
            let archive = Archive::new(repository.clone(), &folder);
            let bases = wait(archive.bases())?;
            if !bases.is_empty() {
                found.push((folder, Self { archive, bases, keys, scratch, cluster: None }));
            }
        }
        if found.len() > 1 {
            let mut clusters = String::new();
            for (folder, Self { archive, bases, .. }) in &found {
                let newest = bases[bases.len() - 1].last;
                let end = end_of(newest, &wait(archive.segments_after(newest))?);
                let (from, to) = (time(bases[0].last.log_time_ms), time(end.log_time_ms));
                clusters += &format!("\n  {folder}  from {from} to {to}, order {}", end.last_order);
            }
            bail!("it has the archives of several clusters; add one of these folders:{clusters}");
        }
        listing.files.retain(|(name, _)| names::stem(name, BACKUP).is_some());
        match (found.pop(), listing.files.iter().max_by_key(|(_, written)| written)) {
            (Some((_, reader)), _) => Ok(reader),
            (None, Some((name, _))) => {
                bail!("it has backups and no archive; name a file, such as the newest one, {name}")
            }
            (None, None) => bail!("it has no base backup; name the value of archive_to, or a file"),
        }
    }

    /// Replays to a point, or to the end. An earlier base stands in for an unreadable one.
    pub(super) fn recover(mut self, until: Option<Until>) -> anyhow::Result<(Replay, Sequel)> {
        let mut bases = self.bases.clone();
        bases.retain(|base| until.is_none_or(|until| until.includes(base.last)));
        let mut skipped = None;
        while let Some(base) = bases.pop() {
            let mut replay = match self.load_base(&base) {
                Ok(replay) => replay,
                Err(error) => {
                    let is_key = error.is::<KeyError>();
                    let error = anyhow!("cannot read {}: {}", base.path, super::message(&error));
                    ensure!(!is_key, skipped.unwrap_or(error));
                    skipped.get_or_insert(error);
                    continue;
                }
            };
            let segments = wait(self.archive.segments_after(base.last))?;
            let end = end_of(self.bases[self.bases.len() - 1].last, &segments);
            let until = until.unwrap_or(Until::Index(end.index));
            ensure!(
                !until.includes(end) || is_at(until, end),
                "the archive ends at {}; leave out --time and --index to restore all of it",
                shown(end)
            );
            let replayed = self.replay(&mut replay, &segments, until);
            replayed.map_err(|error| match &skipped {
                Some(skipped) => anyhow!("{skipped}. From an earlier base: {error}"),
                None => error,
            })?;
            let sequel = self.read_sequel(replay.state(), &segments, end);
            let skipped_base = skipped.map(|error| error.to_string());
            return Ok((replay, Sequel { skipped_base, ..sequel }));
        }
        let begins =
            || anyhow!("the archive begins at {}; name a later point", shown(self.bases[0].last));
        Err(skipped.unwrap_or_else(begins))
    }

    fn fetch(&self, base: &ArchiveFile) -> anyhow::Result<BackupFile> {
        let source = BackupSource::Stored(self.archive.repository.clone(), base.path.clone());
        source.fetch(self.scratch, self.keys)
    }

    fn load_base(&self, base: &ArchiveFile) -> anyhow::Result<Replay> {
        // Left by the attempt with a later base.
        let _ = fs::remove_dir_all(self.scratch.join(STATE_DIR));
        let file = self.fetch(base)?;
        let replay = load(&file, self.scratch)?;
        fs::remove_file(&file.path)?;
        let index = Position::of(replay.state()).index;
        ensure!(index == base.last.index, "it ends at index {index}, unlike its name");
        Ok(replay)
    }

    fn replay(
        &mut self,
        replay: &mut Replay,
        segments: &[ArchiveFile],
        until: Until,
    ) -> anyhow::Result<()> {
        let mut at = Position::of(replay.state());
        let count = segments.iter().take_while(|file| until.includes(file.last)).count();
        let progress = segment_bar("replaying", count);
        let (mut damage, mut following) = (None, None);
        for (file, bytes) in prefetched(&self.archive, segments) {
            if until == Until::Index(at.index) {
                return Ok(());
            }
            progress.inc(1);
            if file.first > at.index + 1 {
                following = Some(file.first);
                break;
            }
            if file.last.index <= at.index {
                continue;
            }
            // A segment of another leader may have the same entries.
            let Ok(segment) = self.decode(file, bytes).map_err(|error| damage = Some(error)) else {
                continue;
            };
            match replay.apply(&segment, until) {
                Ok(true) => return Ok(()),
                Ok(false) => (at, damage) = (Position::of(replay.state()), None),
                Err(error) => {
                    let error = format!("cannot replay {}: {error}", file.path);
                    return Err(with_last_good(&error, replay.verified()));
                }
            }
        }
        if is_at(until, at) {
            return Ok(());
        }
        let next_base = self.bases.iter().map(|base| base.last).find(|base| base.index > at.index);
        let mut fault = match (damage, following) {
            (Some(damage), _) => damage.to_string(),
            (None, Some(first)) => format!("entries {} to {} are missing", at.index + 1, first - 1),
            (None, None) => format!("the entries from {} on are missing", at.index + 1),
        };
        if let Some(base) = next_base {
            fault += &format!(". The next base is from {}", shown(base));
        }
        Err(with_last_good(&fault, at))
    }

    fn decode(
        &mut self,
        file: &ArchiveFile,
        fetched: anyhow::Result<bytes::Bytes>,
    ) -> anyhow::Result<Segment> {
        let decode = || {
            let (fetched, mut bytes) = (fetched?, Vec::new());
            let mut content = self.keys.decode(&fetched[..])?.take(SEGMENT_BYTES_MAX as u64);
            content.read_to_end(&mut bytes).context("it is truncated or damaged")?;
            let segment = Segment::decode(&bytes)?;
            let is_named = segment.indexes() == (file.first..=file.last.index);
            ensure!(is_named, "it has other entries than its name says");
            let cluster = *self.cluster.get_or_insert(segment.cluster());
            ensure!(segment.cluster() == cluster, "it is from the cluster {}", segment.cluster());
            Ok(segment)
        };
        decode().map_err(|error| anyhow!("cannot read {}: {error}", file.path))
    }

    /// Reads the entries after the restored state. The newest base stands in for missing ones.
    fn read_sequel(&mut self, state: &State, segments: &[ArchiveFile], end: Position) -> Sequel {
        let (mut carried, mut read) = (CarryOver::default(), Position::of(state).index);
        let later: Vec<_> = segments.iter().filter(|f| f.last.index > read).cloned().collect();
        let progress = segment_bar("reading later entries", later.len());
        let (mut holes, mut fault) = (Vec::new(), None);
        for (file, bytes) in prefetched(&self.archive, &later) {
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
            match added {
                Ok(()) if file.first > read + 1 => {
                    holes.push((read + 1, file.first - 1, fault.take()))
                }
                Ok(()) => fault = None,
                Err(error) => {
                    fault.get_or_insert(error);
                    continue;
                }
            }
            read = file.last.index;
        }
        drop(progress);
        if read < end.index {
            holes.push((read + 1, end.index, fault));
        }
        let mut unread = Vec::new();
        let base = &self.bases[self.bases.len() - 1];
        if holes.first().is_some_and(|(first, ..)| *first <= base.last.index) {
            let added = self.fetch(base).and_then(|file| {
                Ok(carried.add_snapshot(state, &mut file.open(&bar("reading a later base"))?)?)
            });
            match added {
                Ok(()) => holes.retain(|(_, last, _)| *last > base.last.index),
                Err(error) => unread.push(format!("cannot read {}: {error}", base.path)),
            }
        }
        unread.extend(holes.into_iter().take(UNREAD_MAX).map(|(first, last, fault)| match fault {
            Some(fault) => format!("entries {first} to {last}: {fault}"),
            None => format!("entries {first} to {last} are missing"),
        }));
        Sequel { carried, end, unread, skipped_base: None }
    }
}

/// Whether a position is the point itself.
fn is_at(until: Until, at: Position) -> bool {
    until == Until::Index(at.index) || until == Until::Time(at.log_time_ms)
}

fn with_last_good(fault: &str, at: Position) -> anyhow::Error {
    let (time, index) = (time(at.log_time_ms), at.index);
    anyhow!("{fault}. The last good time is {time}; restore it with --index {index}")
}

/// The highest index, time and numbers of a base and some segments.
fn end_of(mut end: Position, segments: &[ArchiveFile]) -> Position {
    for ArchiveFile { last, .. } in segments {
        end.index = end.index.max(last.index);
        end.log_time_ms = end.log_time_ms.max(last.log_time_ms);
        end.last_order = end.last_order.max(last.last_order);
        end.last_reservation = end.last_reservation.max(last.last_reservation);
    }
    end
}

/// The content of each file. The next ones are fetched while the caller works.
fn prefetched<'a>(
    archive: &Archive,
    files: &'a [ArchiveFile],
) -> impl Iterator<Item = (&'a ArchiveFile, anyhow::Result<bytes::Bytes>)> + use<'a> {
    let repository = archive.repository.clone();
    let fetch = move |file: &ArchiveFile| {
        let (repository, path) = (repository.clone(), file.path.clone());
        tokio::spawn(async move { repository.get(&path, SEGMENT_BYTES_MAX).await })
    };
    let mut fetched = stream::iter(files).map(fetch).buffered(PREFETCHED);
    files.iter().map(move |file| (file, wait(async { fetched.next().await.context("no reply")?? })))
}

fn segment_bar(message: &'static str, segments: usize) -> ProgressBar {
    let bar = ProgressBar::new(segments as u64).with_finish(ProgressFinish::AndClear);
    bar.with_style(style("{msg} {wide_bar} {pos}/{len} segments {eta}")).with_message(message)
}
