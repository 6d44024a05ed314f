//! The backup or the archive that a command reads: a file, a directory, standard input or an S3
//! address.

use std::{
    fs::File,
    io::{self, BufRead, IsTerminal},
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::{Context, anyhow};
use indicatif::{ProgressBar, ProgressBarIter, ProgressFinish, ProgressStyle};
use pygmy_storage::Error;
use tokio::runtime::Handle;

use super::source_reads::{ReadError, Retries};
use crate::{
    backup::{
        encoding::Identities,
        repository::{Repository, may_pass},
    },
    cli::{CommandError, Exit},
    config::backup_schedule::{Location, Target},
    permissions::explain,
};

/// The meaning of an argument.
pub(super) enum Source {
    Backup(BackupSource),
    /// A directory, or a folder of a bucket.
    Folder(Repository),
}

/// One backup, not yet read.
pub(super) enum BackupSource {
    File(PathBuf),
    /// Standard input or a pipe, which can be read once.
    Stream(Box<dyn io::Read + Send>),
    /// A path in a repository.
    Stored(Repository, String, Retries),
}

impl Source {
    pub(super) async fn find(argument: &Path, retries: Retries) -> Result<Self, CommandError> {
        retries.read(|| Self::open(argument, retries)).await.map_err(|error| CommandError {
            message: format!("cannot read {}: {error}", argument.display()),
            exit: ReadError::exit(&error.into(), Exit::Usage),
        })
    }

    async fn open(argument: &Path, retries: Retries) -> anyhow::Result<Self> {
        if argument == Path::new("-") {
            anyhow::ensure!(!io::stdin().is_terminal(), "it is a terminal; send a backup to it");
            return Ok(Self::Backup(BackupSource::Stream(Box::new(io::stdin()))));
        }
        if let Some(url) = argument.to_str().filter(|text| text.starts_with("s3://")) {
            let location = Location::parse(url).context("it must look like s3://BUCKET/FOLDER")?;
            let is_top = location.folder.as_ref().is_empty();
            let repository = Repository::open(&Target::Bucket(location), None).await?;
            let length = if is_top { Ok(None) } else { repository.length("").await };
            match length {
                // Some compatible stores report a folder as an empty object.
                Ok(Some(1..)) => {
                    let stored = BackupSource::Stored(repository, String::new(), retries);
                    return Ok(Self::Backup(stored));
                }
                Err(error) if may_pass(&error) => return Err(error),
                Ok(_) | Err(_) => {}
            }
            let listing = repository.list("").await?;
            anyhow::ensure!(listing.files.len() + listing.folders.len() > 0, "it does not exist");
            return Ok(Self::Folder(repository));
        }
        let file = File::open(argument).map_err(|error| anyhow!(explain(argument, &error)))?;
        let kind = file.metadata()?.file_type();
        Ok(if kind.is_dir() {
            Self::Folder(Repository::open(&Target::Directory(argument.to_owned()), None).await?)
        } else if kind.is_file() {
            Self::Backup(BackupSource::File(argument.to_owned()))
        } else {
            Self::Backup(BackupSource::Stream(Box::new(file)))
        })
    }
}

impl BackupSource {
    /// Copies the backup into the directory `scratch`, unless it is a file. Blocks.
    pub(super) fn fetch(
        self,
        scratch: &Path,
        keys: &Arc<Identities>,
    ) -> anyhow::Result<BackupFile> {
        let path = scratch.join("fetched");
        let create = || -> anyhow::Result<ProgressBarIter<File>> {
            let file = File::options()
                .write(true)
                .create(true)
                .truncate(true)
                .mode(0o600)
                .open(&path)
                .with_context(|| format!("creating {}", path.display()))?;
            let progress = spinner().with_message("fetching").with_finish(ProgressFinish::AndClear);
            Ok(progress.wrap_write(file))
        };
        match self {
            Self::File(path) => return Ok(BackupFile::new(path, keys)),
            Self::Stream(mut input) => {
                io::copy(&mut input, &mut create()?)?;
            }
            Self::Stored(repository, name, retries) => {
                let download = || async { repository.download(&name, &mut create()?).await };
                Handle::current().block_on(retries.read(download))?;
            }
        }
        Ok(BackupFile::new(path, keys))
    }
}

/// A backup in a file, which may be compressed or encrypted.
pub(super) struct BackupFile {
    pub(super) path: PathBuf,
    keys: Arc<Identities>,
}

impl BackupFile {
    pub(super) fn new(path: PathBuf, keys: &Arc<Identities>) -> Self {
        Self { path, keys: keys.clone() }
    }

    /// Its content from the start. Reading it advances the bar.
    pub(super) fn open(&self, bar: &ProgressBar) -> anyhow::Result<Box<dyn BufRead>> {
        let file = File::open(&self.path)?;
        bar.set_length(file.metadata()?.len());
        bar.reset();
        self.keys.decode(bar.wrap_read(file))
    }
}

/// Reports a failure of gzip or age, which only the kind of its I/O error shows, as damage.
pub(super) fn as_damage(error: Error) -> Error {
    use io::ErrorKind::{InvalidData, InvalidInput, UnexpectedEof};
    match &error {
        Error::Io { source, .. }
            if matches!(source.kind(), InvalidData | InvalidInput | UnexpectedEof) =>
        {
            Error::corrupt("the backup", format!("it is truncated or changed ({source})"))
        }
        _ => error,
    }
}

/// The keys of the `--identity` flags.
pub(super) fn identities(files: &[PathBuf]) -> Result<Arc<Identities>, CommandError> {
    Identities::read(files).map(Arc::new).map_err(|error| CommandError::usage(format!("{error:#}")))
}

pub(super) fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar())
}

/// A progress bar for [`BackupFile::open`].
pub(super) fn bar(message: &'static str) -> ProgressBar {
    let template = "{msg} {wide_bar} {bytes}/{total_bytes} {bytes_per_sec} {eta}";
    let finish = ProgressFinish::AndClear;
    ProgressBar::new(0).with_style(style(template)).with_message(message).with_finish(finish)
}

/// The progress of a copy of unknown length.
pub(super) fn spinner() -> ProgressBar {
    ProgressBar::new_spinner().with_style(style("{spinner} {msg} {bytes} {bytes_per_sec}"))
}
