//! The settings of scheduled backups.

use std::{path::PathBuf, time::Duration};

use object_store::path::Path;
use pygmy_client::api::ClusterSettings;

/// Where and how often backups are written.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Schedule {
    pub(crate) target: Target,
    pub(crate) interval: Duration,
    pub(crate) keep: Keep,
}

impl Schedule {
    /// The schedule in the settings of a cluster, if there is one.
    pub(crate) fn of_cluster(settings: &ClusterSettings) -> Option<Self> {
        Some(Self {
            target: Target::parse(settings.backup_to.as_ref()?)?,
            interval: Duration::from_secs(settings.backup_interval_s),
            keep: Keep::For(Duration::from_secs(settings.keep_days.saturating_mul(24 * 3600))),
        })
    }
}

/// The backups that are not deleted.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Keep {
    Newest(usize),
    For(Duration),
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Target {
    /// It is never created: a missing one is probably a volume that is not mounted.
    Directory(PathBuf),
    Bucket(Location),
}

impl Target {
    /// Parses an absolute directory or `s3://BUCKET/FOLDER`.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        match text.starts_with('/') {
            true => Some(Self::Directory(text.into())),
            false => Location::parse(text).map(Self::Bucket),
        }
    }
}

impl std::fmt::Display for Target {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Directory(directory) => directory.display().fmt(f),
            Self::Bucket(Location { bucket, folder }) => write!(f, "s3://{bucket}/{folder}"),
        }
    }
}

/// A folder in a bucket.
#[derive(Debug, Clone, PartialEq)]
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
