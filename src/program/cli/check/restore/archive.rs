//! Replays an archive to a point. It runs on a thread that may block.

mod sequel;

use std::{fs, io::Read, path::Path, sync::Arc};

use anyhow::{Context, anyhow, bail, ensure};
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use indicatif::{ProgressBar, ProgressFinish};
use pygmy_raft::{
    archive::{Position, Replay, SEGMENT_BYTES_MAX, Segment, Until},
    member::ClusterId,
};
use pygmy_rest::time;
use tokio::runtime::Handle;

pub(super) use self::sequel::Sequel;
use super::{
    Job, STATE_DIR,
    fault::{Attempt, Fault},
    load,
};
use crate::{
    backup::{
        archive::{Archive, ArchiveFile, BASES},
        encoding::Identities,
        names::{self, BACKUP},
        repository::Repository,
    },
    cli::check::{
        backup_source::{BackupFile, BackupSource, style},
        source_reads::Retries,
    },
};

/// The segments that are fetched ahead of the replay.
const PREFETCHED: usize = 16;

/// The archive of one cluster.
pub(super) struct Reader<'a> {
    archive: Archive,
    /// Oldest first.
    bases: Vec<ArchiveFile>,
    retries: Retries,
    is_key_lost: bool,
    keys: &'a Arc<Identities>,
    scratch: &'a Path,
    /// That of the first segment that was read.
    cluster: Option<ClusterId>,
}

fn wait<T, F: Future<Output = anyhow::Result<T>>>(
    retries: Retries,
    attempt: impl FnMut() -> F,
) -> anyhow::Result<T> {
    Ok(Handle::current().block_on(retries.read(attempt))?)
}

fn shown(at: Position) -> String {
    format!("{} (index {})", time(at.log_time_ms), at.index)
}

impl<'a> Reader<'a> {
    /// Takes the folder of a cluster, or an archive with one such folder.
    pub(super) fn open(
        repository: Repository,
        job: &'a Job,
        scratch: &'a Path,
    ) -> anyhow::Result<Self> {
        let (keys, retries, is_key_lost) = (&job.keys, job.retries, job.is_key_lost);
        let mut listing = wait(retries, || repository.list(""))?;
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
            let bases = wait(retries, || archive.bases())?;
            if !bases.is_empty() {
                let reader =
                    Self { archive, bases, retries, is_key_lost, keys, scratch, cluster: None };
                found.push((folder, reader));
            }
        }
        if found.len() > 1 {
            let mut clusters = String::new();
            for (folder, Self { archive, bases, .. }) in &found {
                let newest = bases[bases.len() - 1].last;
                let end = end_of(newest, &wait(retries, || archive.segments_after(newest))?);
                let (from, to) = (time(bases[0].last.log_time_ms), time(end.log_time_ms));
                clusters += &format!("\n  {folder}  from {from} to {to}, order {}", end.last_order);
            }
            bail!(
                "it has the archives of several clusters; add one of these folders:{clusters}\nA \
                 restored cluster begins at its restored time, but has writes only from its start."
            );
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
        let mut skipped: Option<Fault> = None;
        while let Some(base) = bases.pop() {
            let mut replay = match self.load_base(&base, STATE_DIR)? {
                Ok(replay) => replay,
                Err(fault) => {
                    ensure!(!fault.needs_key || self.is_key_lost, "{}", skipped.unwrap_or(fault));
                    skipped.get_or_insert(fault);
                    continue;
                }
            };
            let segments = wait(self.retries, || self.archive.segments_after(base.last))?;
            let end = end_of(self.bases[self.bases.len() - 1].last, &segments);
            let until = until.unwrap_or(Until::Index(end.index));
            ensure!(
                !until.includes(end) || is_at(until, end),
                "the archive ends at {}; leave out --time and --index to restore all of it",
                shown(end)
            );
            if let Some((fault, last_good)) = self.replay(&mut replay, &segments, until)? {
                let earlier = skipped.map(|skipped| format!("{skipped}. From an earlier base: "));
                let text = format!("{}{fault}", earlier.unwrap_or_default());
                ensure!(!fault.needs_key || self.is_key_lost, text);
                let (time, index) = (time(last_good.log_time_ms), last_good.index);
                bail!("{text}. The last good time is {time}; restore it with --index {index}");
            }
            let sequel = self.read_sequel(replay.state(), &segments, end)?;
            let skipped_base = skipped.map(|fault| fault.text);
            return Ok((replay, Sequel { skipped_base, ..sequel }));
        }
        Err(match skipped {
            Some(fault) => anyhow!(fault.text),
            None => {
                anyhow!("the archive begins at {}; name a later point", shown(self.bases[0].last))
            }
        })
    }

    fn fetch(&self, base: &ArchiveFile) -> anyhow::Result<BackupFile> {
        let (repository, path) = (self.archive.repository.clone(), base.path.clone());
        BackupSource::Stored(repository, path, self.retries).fetch(self.scratch, self.keys)
    }

    /// Loads a base into a directory of the scratch folder.
    fn load_base(&self, base: &ArchiveFile, directory: &str) -> Attempt<Replay> {
        // Left by the attempt with a later base.
        self.remove_replay(directory);
        let loaded = self.fetch(base).and_then(|file| {
            let replay = load(&file, &self.scratch.join(directory))?;
            fs::remove_file(&file.path)?;
            let index = Position::of(replay.state()).index;
            ensure!(index == base.last.index, "it ends at index {index}, unlike its name");
            Ok(replay)
        });
        Fault::sort("read", &base.path, loaded)
    }

    fn remove_replay(&self, directory: &str) {
        // After an error it goes with the scratch folder.
        let _ = fs::remove_dir_all(self.scratch.join(directory));
    }

    /// Returns the fault that ends the replay before the point, with the last good position.
    fn replay(
        &mut self,
        replay: &mut Replay,
        segments: &[ArchiveFile],
        until: Until,
    ) -> anyhow::Result<Option<(Fault, Position)>> {
        let mut at = Position::of(replay.state());
        let segments: Vec<_> =
            segments.iter().filter(|f| f.last.index > at.index).cloned().collect();
        let count = segments.iter().take_while(|file| until.includes(file.last)).count();
        let progress = segment_bar("replaying", count);
        let (mut damage, mut following) = (None, None);
        for fetched in prefetched(&self.archive, &segments, self.retries) {
            if until == Until::Index(at.index) {
                return Ok(None);
            }
            let (file, bytes) = fetched?;
            progress.inc(1);
            if file.first > at.index + 1 {
                following = Some(file.first);
                break;
            }
            if file.last.index <= at.index {
                continue;
            }
            let segment = match Fault::sort("read", &file.path, self.decode(file, bytes))? {
                Ok(segment) => segment,
                // A segment of another leader may have the same entries.
                Err(fault) => {
                    damage = Some(fault);
                    continue;
                }
            };
            let applied = replay.apply(&segment, until).map_err(anyhow::Error::from);
            match Fault::sort("replay", &file.path, applied)? {
                Ok(true) => return Ok(None),
                Ok(false) => (at, damage) = (Position::of(replay.state()), None),
                Err(fault) => return Ok(Some((fault, replay.verified()))),
            }
        }
        if is_at(until, at) {
            return Ok(None);
        }
        let first = at.index + 1;
        let mut fault = damage.unwrap_or_else(|| {
            Fault::damage(match following {
                Some(next) => format!("entries {first} to {} are missing", next - 1),
                None => format!("the entries from {first} on are missing"),
            })
        });
        if let Some(base) = self.bases.iter().find(|base| base.last.index > at.index) {
            fault.text += &format!(". The next base is from {}", shown(base.last));
        }
        Ok(Some((fault, at)))
    }

    fn decode(&mut self, file: &ArchiveFile, fetched: Option<Bytes>) -> anyhow::Result<Segment> {
        let (fetched, mut bytes) = (fetched.context("it is too long")?, Vec::new());
        let mut content = self.keys.decode(&fetched[..])?.take(SEGMENT_BYTES_MAX as u64);
        content.read_to_end(&mut bytes).context("it is truncated or damaged")?;
        let segment = Segment::decode(&bytes)?;
        let is_named = segment.indexes() == (file.first..=file.last.index);
        ensure!(is_named, "it has other entries than its name says");
        let cluster = *self.cluster.get_or_insert(segment.cluster());
        ensure!(segment.cluster() == cluster, "it is from the cluster {}", segment.cluster());
        Ok(segment)
    }
}

/// Whether a position is the point itself.
fn is_at(until: Until, at: Position) -> bool {
    until == Until::Index(at.index) || until == Until::Time(at.log_time_ms)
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

/// The content of each file, unless it is too long. The next ones are fetched while the caller
/// works. A failed request is repeated alone, which also lowers the rate.
fn prefetched<'a>(
    archive: &Archive,
    files: &'a [ArchiveFile],
    retries: Retries,
) -> impl Iterator<Item = anyhow::Result<(&'a ArchiveFile, Option<Bytes>)>> + use<'a> {
    let repository = archive.repository.clone();
    let get = move |file: &ArchiveFile| {
        let (repository, path) = (repository.clone(), file.path.clone());
        async move { repository.get(&path, SEGMENT_BYTES_MAX).await }
    };
    let first_try = get.clone();
    let mut ahead =
        stream::iter(files).map(move |file| tokio::spawn(first_try(file))).buffered(PREFETCHED);
    files.iter().map(move |file| {
        let bytes = match Handle::current().block_on(ahead.next()) {
            Some(Ok(Ok(bytes))) => bytes,
            Some(_) | None => {
                wait(retries, || get(file)).with_context(|| format!("cannot read {}", file.path))?
            }
        };
        Ok((file, bytes))
    })
}

fn segment_bar(message: &'static str, segments: usize) -> ProgressBar {
    let bar = ProgressBar::new(segments as u64).with_finish(ProgressFinish::AndClear);
    bar.with_style(style("{msg} {wide_bar} {pos}/{len} segments {eta}")).with_message(message)
}
