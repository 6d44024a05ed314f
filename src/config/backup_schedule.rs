//! The settings of scheduled backups.

use std::{path::PathBuf, time::Duration};

use object_store::path::Path;

/// Where and how often backups are written.
#[derive(Debug, Clone)]
pub(crate) struct Schedule {
    pub(crate) target: Target,
    pub(crate) interval: Duration,
    pub(crate) keep: usize,
}

#[derive(Debug, Clone)]
pub(crate) enum Target {
    /// It is never created: a missing one is probably a volume that is not mounted.
    Directory(PathBuf),
    Bucket(Location),
}

/// A folder in a bucket.
#[derive(Debug, Clone)]
pub(crate) struct Location {
    pub(crate) bucket: String,
    pub(crate) folder: Path,
}

impl Location {
    /// Parses `s3://BUCKET/FOLDER`.
    pub(crate) fn parse(url: &str) -> Option<Self> {
        let rest = url.strip_prefix("s3://")?;
        let (bucket, folder) = rest.split_once('/').unwrap_or((rest, ""));
        let is_plain = bucket.bytes().all(|b| b.is_ascii_alphanumeric() || b"-._".contains(&b));
        let folder = Path::parse(folder).ok()?;
        (is_plain && !bucket.is_empty()).then(|| Self { bucket: bucket.to_owned(), folder })
    }
}

impl std::fmt::Display for Location {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "s3://{}/{}", self.bucket, self.folder)
    }
}
