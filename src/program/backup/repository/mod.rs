//! A directory or a folder of a bucket, with files that appear only when they are complete. Paths
//! are relative to it, with slashes.

mod bucket;
mod directory;

use std::{io::Write, path::Path, sync::Arc, time::SystemTime};

use bytes::Bytes;
use tokio::sync::mpsc;

pub(crate) use self::bucket::{check_variables, may_pass};
use self::{bucket::Bucket, directory::Directory};
use crate::config::backup_schedule::Target;

/// An opened [`Target`].
#[derive(Clone)]
pub(crate) enum Repository {
    Directory(Directory),
    Bucket(Arc<Bucket>),
}

/// The content of a folder, sorted by name.
#[derive(Debug, Default)]
pub(crate) struct Listing {
    /// Each with the time at which it was written.
    pub(crate) files: Vec<(String, SystemTime)>,
    pub(crate) folders: Vec<String>,
}

/// A part of a long file.
pub(crate) enum Part {
    Data(Bytes),
    /// The file is complete. Without this part it is discarded.
    End,
}

impl Repository {
    /// A directory on the disk of `data_dir` leaves free space for the node.
    pub(crate) async fn open(target: &Target, data_dir: Option<&Path>) -> anyhow::Result<Self> {
        Ok(match target {
            Target::Directory(root) => Self::Directory(Directory::new(root, data_dir)),
            Target::Bucket(location) => Self::Bucket(Arc::new(Bucket::connect(location).await?)),
        })
    }

    /// A missing folder is empty. A missing repository is an error.
    pub(crate) async fn list(&self, folder: &str) -> anyhow::Result<Listing> {
        let mut listing = match self {
            Self::Directory(directory) => directory.list(folder).await?,
            Self::Bucket(bucket) => bucket.list(folder).await?,
        };
        listing.files.sort();
        listing.folders.sort();
        Ok(listing)
    }

    /// The length of a file; `None` if it is missing.
    pub(crate) async fn length(&self, path: &str) -> anyhow::Result<Option<u64>> {
        match self {
            Self::Directory(directory) => directory.length(path).await,
            Self::Bucket(bucket) => bucket.length(path).await,
        }
    }

    /// Reads a short file; `None` if it has more than `bytes_max` bytes.
    pub(crate) async fn get(&self, path: &str, bytes_max: usize) -> anyhow::Result<Option<Bytes>> {
        match self {
            Self::Directory(directory) => directory.get(path, bytes_max).await,
            Self::Bucket(bucket) => bucket.get(path, bytes_max).await,
        }
    }

    /// Copies a long file. Blocks on `out`, so it is for commands only.
    pub(crate) async fn download(&self, path: &str, out: &mut impl Write) -> anyhow::Result<()> {
        match self {
            Self::Directory(directory) => directory.download(path, out),
            Self::Bucket(bucket) => bucket.download(path, out).await,
        }
    }

    /// Writes a short file durably.
    pub(crate) async fn put(&self, path: &str, content: Vec<u8>) -> anyhow::Result<()> {
        match self {
            Self::Directory(directory) => directory.put(path, content).await,
            Self::Bucket(bucket) => bucket.put(path, content).await,
        }
    }

    /// Writes a long file durably.
    pub(crate) async fn upload(
        &self,
        path: &str,
        parts: mpsc::Receiver<Part>,
    ) -> anyhow::Result<()> {
        match self {
            Self::Directory(directory) => directory.upload(path, parts).await,
            Self::Bucket(bucket) => bucket.upload(path, parts).await,
        }
    }

    /// Deletes a file, if it exists.
    pub(crate) async fn delete(&self, path: &str) -> anyhow::Result<()> {
        match self {
            Self::Directory(directory) => directory.delete(path).await,
            Self::Bucket(bucket) => bucket.delete(path).await,
        }
    }

    /// Removes the incomplete files with a prefix that killed processes have left. In a bucket,
    /// only a lifecycle rule can.
    pub(crate) async fn remove_abandoned(&self, folder: &str, prefix: &str) -> anyhow::Result<()> {
        match self {
            Self::Directory(directory) => directory.remove_abandoned(folder, prefix).await,
            Self::Bucket(_) => Ok(()),
        }
    }

    /// Removes a folder without complete files. In a bucket it has vanished with its last file.
    pub(crate) async fn remove_empty(&self, folder: &str) -> anyhow::Result<()> {
        match self {
            Self::Directory(directory) => directory.remove_empty(folder).await,
            Self::Bucket(_) => Ok(()),
        }
    }
}

/// The part of an error that is the same for each attempt: without file names and request ids.
pub(crate) fn cause(error: &anyhow::Error) -> String {
    let text = error.root_cause().to_string();
    // An element of an S3 error document.
    let element = |tag| text.split_once(tag).and_then(|(_, rest)| rest.split('<').next());
    match (element("<Code>"), element("<Message>")) {
        (Some(code), Some(message)) => format!("{code} ({})", message.trim_end_matches('.')),
        (Some(code), None) => code.to_owned(),
        (None, _) => {
            text.rsplit(": ").find(|part| !part.trim().is_empty()).unwrap_or_default().to_owned()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cause_has_message_of_server_without_request_id() {
        let reply = anyhow::anyhow!(
            "400 Bad Request: <Error><Code>InvalidRequest</Code><Message>A checksum is required.\
             </Message><RequestId>1</RequestId></Error>"
        );
        assert_eq!(cause(&reply), "InvalidRequest (A checksum is required)");
    }

    #[test]
    fn cause_of_reply_without_body_is_its_status() {
        let reply = anyhow::anyhow!("Server returned non-2xx status code: 403 Forbidden: ");
        assert_eq!(cause(&reply), "403 Forbidden");
    }
}
