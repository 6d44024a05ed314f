//! The folder of one cluster in an archive: its base backups and its segments.
//!
//! ```text
//! base/POSITION.backup
//! log/HOUR/FIRST-POSITION.segment
//! ```
//!
//! Files are written once and hold only committed entries. So writers need no lock: the segments of
//! two leaders may overlap, and agree where they do.

use futures_util::{StreamExt, TryStreamExt, stream};
use pygmy_raft::archive::Position;
use pygmy_storage::model::{LogIndex, LogTimeMs};

use super::{
    encoding::Recipients,
    names::{self, BACKUP, SEGMENT},
    repository::Repository,
};

pub(crate) const BASES: &str = "base";
const LOG: &str = "log";
/// Requests that list or delete at the same time.
const REQUESTS_MAX: usize = 8;
const HOUR_MS: LogTimeMs = 3_600_000;

/// A base backup or a segment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ArchiveFile {
    /// Its path in the repository.
    pub(crate) path: String,
    /// The index of its first entry; 0 for a base.
    pub(crate) first: LogIndex,
    pub(crate) last: Position,
}

/// The archive of one cluster.
#[derive(Clone)]
pub(crate) struct Archive {
    pub(crate) repository: Repository,
    /// Its path in the repository: empty, or with a slash at the end.
    folder: String,
}

impl Archive {
    /// The archive in a folder of a repository, or with an empty name at its top.
    pub(crate) fn new(repository: Repository, folder: &str) -> Self {
        let folder = if folder.is_empty() { String::new() } else { format!("{folder}/") };
        Self { repository, folder }
    }

    pub(crate) fn new_base(&self, last: Position, recipients: &Recipients) -> ArchiveFile {
        let (folder, name, suffix) = (&self.folder, names::position(last), recipients.suffix());
        ArchiveFile { path: format!("{folder}{BASES}/{name}{BACKUP}{suffix}"), first: 0, last }
    }

    pub(crate) fn new_segment(
        &self,
        first: LogIndex,
        last: Position,
        recipients: &Recipients,
    ) -> ArchiveFile {
        let (folder, name, suffix) = (&self.folder, names::position(last), recipients.suffix());
        let hour = names::hour(last.log_time_ms);
        let path = format!("{folder}{LOG}/{hour}/{first:020}-{name}{SEGMENT}{suffix}");
        ArchiveFile { path, first, last }
    }

    /// Removes the incomplete bases that killed processes have left.
    pub(crate) async fn remove_abandoned(&self) -> anyhow::Result<()> {
        self.repository.remove_abandoned(&format!("{}{BASES}", self.folder), "").await
    }

    /// The base backups, oldest first.
    pub(crate) async fn bases(&self) -> anyhow::Result<Vec<ArchiveFile>> {
        let folder = format!("{}{BASES}", self.folder);
        let files = self.repository.list(&folder).await?.files;
        let bases = files.iter().filter_map(|(name, _)| {
            let last = names::parse_position(names::stem(name, BACKUP)?)?;
            Some(ArchiveFile { path: format!("{folder}/{name}"), first: 0, last })
        });
        Ok(bases.collect())
    }

    /// The folders of the segments, oldest first, and how many of them precede a position. An hour
    /// before it is not among these, in case that the clocks of two leaders differed.
    async fn hours(&self, before: Position) -> anyhow::Result<(Vec<String>, usize)> {
        let log = format!("{}{LOG}", self.folder);
        let hours = self.repository.list(&log).await?.folders;
        let first = names::hour(before.log_time_ms.saturating_sub(HOUR_MS));
        let earlier = hours.partition_point(|hour| *hour < first);
        Ok((hours.iter().map(|hour| format!("{log}/{hour}")).collect(), earlier))
    }

    async fn segments_in(&self, folder: String) -> anyhow::Result<Vec<ArchiveFile>> {
        let files = self.repository.list(&folder).await?.files;
        let segments = files.iter().filter_map(|(name, _)| {
            let (first, last) = names::stem(name, SEGMENT)?.split_once('-')?;
            let (first, last) = (first.parse().ok()?, names::parse_position(last)?);
            Some(ArchiveFile { path: format!("{folder}/{name}"), first, last })
        });
        Ok(segments.collect())
    }

    /// The segments with entries after a position, sorted by their first entry.
    pub(crate) async fn segments_after(&self, after: Position) -> anyhow::Result<Vec<ArchiveFile>> {
        let (mut hours, earlier) = self.hours(after).await?;
        let listed = stream::iter(hours.split_off(earlier)).map(|hour| self.segments_in(hour));
        let mut segments = listed.buffered(REQUESTS_MAX).try_concat().await?;
        segments.retain(|segment| segment.last.index > after.index);
        segments.sort_by_key(|segment| segment.first);
        Ok(segments)
    }

    /// The newest base, and the last file that follows it without a gap, which may be the base.
    pub(crate) async fn newest_chain(&self) -> anyhow::Result<Option<[ArchiveFile; 2]>> {
        let Some(base) = self.bases().await?.pop() else { return Ok(None) };
        let mut end = base.clone();
        for segment in self.segments_after(base.last).await? {
            if (segment.first..=segment.last.index).contains(&(end.last.index + 1)) {
                end = segment;
            }
        }
        Ok(Some([base, end]))
    }

    /// Deletes the files that no restore to this time or a later one needs. Bases go first, so that
    /// an interruption leaves none without its segments.
    pub(crate) async fn expire(&self, before_ms: LogTimeMs) -> anyhow::Result<()> {
        let mut bases = self.bases().await?;
        let older = bases.partition_point(|base| base.last.log_time_ms <= before_ms);
        let Some(kept) = bases.get(older.saturating_sub(1)).map(|base| base.last) else {
            return Ok(());
        };
        bases.retain(|base| base.last.index < kept.index);
        self.delete(bases).await?;
        let (mut hours, earlier) = self.hours(kept).await?;
        hours.truncate(earlier);
        for hour in hours {
            let mut segments = self.segments_in(hour.clone()).await?;
            segments.retain(|segment| segment.last.index <= kept.index);
            self.delete(segments).await?;
            self.repository.remove_empty(&hour).await?;
        }
        Ok(())
    }

    async fn delete(&self, files: Vec<ArchiveFile>) -> anyhow::Result<()> {
        let delete = |file: ArchiveFile| async move { self.repository.delete(&file.path).await };
        stream::iter(files).map(delete).buffered(REQUESTS_MAX).try_collect().await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::backup_schedule::Target;

    /// Entry `n` is written in hour `n`.
    fn at(index: u64) -> Position {
        let mut position = Position::default();
        (position.index, position.log_time_ms) = (index, index * HOUR_MS);
        position
    }

    async fn archive(bases: &[u64], segments: &[(u64, u64)]) -> (tempfile::TempDir, Archive) {
        let (directory, plain) = (tempfile::tempdir().unwrap(), Recipients::default());
        let target = Target::Directory(directory.path().to_owned());
        let archive = Archive::new(Repository::open(&target, None).await.unwrap(), "cluster");
        let bases = bases.iter().map(|index| archive.new_base(at(*index), &plain));
        let segments =
            segments.iter().map(|(from, to)| archive.new_segment(*from, at(*to), &plain));
        for file in bases.chain(segments) {
            archive.repository.put(&file.path, Vec::new()).await.unwrap();
        }
        (directory, archive)
    }

    #[tokio::test]
    async fn chain_spans_overlaps_and_ends_at_gap() {
        let segments = [(2, 6), (7, 12), (7, 9), (10, 14), (16, 20)];
        let (_directory, archive) = archive(&[1, 5], &segments).await;
        let chain = archive.newest_chain().await.unwrap().unwrap();
        assert_eq!(chain.map(|file| file.last.index), [5, 14]);
    }

    #[tokio::test]
    async fn retention_keeps_base_and_segments_of_its_period() {
        let segments = [(2, 4), (5, 8), (9, 12), (13, 25)];
        let (directory, archive) = archive(&[1, 10, 20], &segments).await;
        let indexes = |files: Vec<ArchiveFile>| files.iter().map(|f| f.last.index).collect();
        let left = async |hours| -> (Vec<u64>, Vec<u64>) {
            archive.expire(hours * HOUR_MS).await.unwrap();
            let segments = archive.segments_after(at(0)).await.unwrap();
            (indexes(archive.bases().await.unwrap()), indexes(segments))
        };
        assert_eq!(left(0).await, (vec![1, 10, 20], vec![4, 8, 12, 25]));
        assert_eq!(left(19).await, (vec![10, 20], vec![12, 25]));
        assert_eq!(left(1000).await, (vec![20], vec![25]));
        assert_eq!(directory.path().join("cluster/log").read_dir().unwrap().count(), 1);
    }
}
