//! A directory as a repository.

use std::{
    fs::{self, File},
    io::{self, ErrorKind, Write},
    os::unix::fs::{DirBuilderExt, MetadataExt},
    path::{Path, PathBuf},
    time::SystemTime,
};

use anyhow::{Context, anyhow, ensure};
use bytes::Bytes;
use pygmy_base::task::spawn_blocking;
use tokio::sync::{Semaphore, mpsc};

use super::{Listing, Part};
use crate::{
    partial_file::{FileError, Partial},
    permissions::explain,
};

/// The free space that files leave on the disk of the data directory.
const FREE_BYTES_MIN: u64 = 256 << 20;
const PARTIAL: &str = ".partial";

/// The threads that a hanging file server can occupy. The storage of the node needs the others.
static THREADS: Semaphore = Semaphore::const_new(16);

#[derive(Clone)]
pub(crate) struct Directory {
    /// It is never created: a missing one is probably a volume that is not mounted.
    root: PathBuf,
    data_dir: Option<PathBuf>,
}

impl Directory {
    pub(super) fn new(root: &Path, data_dir: Option<&Path>) -> Self {
        Self { root: root.to_owned(), data_dir: data_dir.map(Path::to_owned) }
    }

    /// Runs `work` with the whole path on a thread that may block.
    async fn at<T: Send + 'static>(
        &self,
        path: &str,
        work: impl FnOnce(&Self, &Path) -> anyhow::Result<T> + Send + 'static,
    ) -> anyhow::Result<T> {
        let (permit, directory, path) =
            (THREADS.acquire().await?, self.clone(), self.root.join(path));
        spawn_blocking(move || {
            let _permit = permit;
            work(&directory, &path).map_err(|error| directory.with_remedy(&path, error))
        })
        .await?
    }

    /// Adds the usual reason to a refusal of the system.
    fn with_remedy(&self, path: &Path, error: anyhow::Error) -> anyhow::Error {
        let (text, kind) = match (error.downcast_ref(), error.downcast_ref::<io::Error>()) {
            (Some(FileError::Failed(text, kind)), _) => (text.clone(), *kind),
            (_, Some(cause)) => (explain(path, cause), cause.kind()),
            _ => return error,
        };
        match kind {
            ErrorKind::PermissionDenied if rustix::process::geteuid().is_root() => anyhow!(text),
            ErrorKind::PermissionDenied => {
                anyhow!("{text}. Members that share a directory need equal user ids")
            }
            ErrorKind::ReadOnlyFilesystem => anyhow!(
                "{text}. Under systemd, add ReadWritePaths=-{} to the service",
                self.root.display()
            ),
            _ => error,
        }
    }

    pub(super) async fn list(&self, folder: &str) -> anyhow::Result<Listing> {
        self.at(folder, |directory, folder| {
            fs::metadata(&directory.root)?;
            let mut listing = Listing::default();
            for entry in unless_missing(fs::read_dir(folder))?.into_iter().flatten() {
                let entry = entry?;
                // Another writer may have renamed or deleted it.
                let Some(found) = unless_missing(fs::metadata(entry.path()))? else { continue };
                match entry.file_name().into_string() {
                    Ok(name) if found.is_dir() => listing.folders.push(name),
                    Ok(name) => listing.files.push((name, found.modified()?)),
                    Err(_) => {}
                }
            }
            Ok(listing)
        })
        .await
    }

    pub(super) async fn length(&self, path: &str) -> anyhow::Result<Option<u64>> {
        self.at(path, |_, file| Ok(unless_missing(fs::metadata(file))?.map(|file| file.len())))
            .await
    }

    pub(super) async fn get(&self, path: &str, bytes_max: usize) -> anyhow::Result<Option<Bytes>> {
        self.at(path, move |_, file| {
            let is_short = fs::metadata(file)?.len() <= bytes_max as u64;
            Ok(if is_short { Some(fs::read(file)?.into()) } else { None })
        })
        .await
    }

    pub(super) fn download(&self, path: &str, out: &mut impl Write) -> anyhow::Result<()> {
        let path = self.root.join(path);
        let mut file = File::open(&path).map_err(|error| self.with_remedy(&path, error.into()))?;
        io::copy(&mut file, out)?;
        Ok(())
    }

    pub(super) async fn put(&self, path: &str, content: Vec<u8>) -> anyhow::Result<()> {
        let mut parts = [Part::Data(content.into()), Part::End].into_iter();
        self.at(path, move |directory, file| directory.write(file, &mut || parts.next())).await
    }

    pub(super) async fn upload(
        &self,
        path: &str,
        mut parts: mpsc::Receiver<Part>,
    ) -> anyhow::Result<()> {
        self.at(path, move |directory, file| directory.write(file, &mut || parts.blocking_recv()))
            .await
    }

    fn write(&self, file: &Path, next: &mut dyn FnMut() -> Option<Part>) -> anyhow::Result<()> {
        self.create_folder(file.parent().unwrap_or(file))?;
        let mut partial = Partial::create_private(file, "backup")?;
        let device = partial.out.metadata()?.dev();
        let data_dir = self.data_dir.as_ref().and_then(|data_dir| fs::metadata(data_dir).ok());
        let shares_disk = data_dir.is_some_and(|data_dir| data_dir.dev() == device);
        while let Part::Data(bytes) = next().context("its content is incomplete")? {
            if shares_disk {
                let disk = rustix::fs::fstatvfs(&partial.out)?;
                ensure!(
                    disk.f_bavail.saturating_mul(disk.f_frsize) >= FREE_BYTES_MIN,
                    "it is on the disk of the data directory, which has less than 256 MB free"
                );
            }
            partial.out.write_all(&bytes)?;
        }
        // The clock of a file server may differ from this one.
        partial.out.set_modified(SystemTime::now())?;
        Ok(partial.commit()?)
    }

    /// Creates a folder and its parents below the root, each one durably.
    fn create_folder(&self, folder: &Path) -> io::Result<()> {
        let Some(parent) = folder.parent().filter(|_| folder != self.root && !folder.is_dir())
        else {
            return Ok(());
        };
        self.create_folder(parent)?;
        match fs::DirBuilder::new().mode(0o700).create(folder) {
            Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(error),
            Ok(()) | Err(_) => File::open(parent)?.sync_all(),
        }
    }

    pub(super) async fn delete(&self, path: &str) -> anyhow::Result<()> {
        self.at(path, |_, file| Ok(unless_missing(fs::remove_file(file)).map(drop)?)).await
    }

    pub(super) async fn remove_abandoned(&self, folder: &str, prefix: &str) -> anyhow::Result<()> {
        let prefix = prefix.to_owned();
        self.at(folder, move |_, folder| Ok(remove_abandoned(folder, &prefix)?)).await
    }

    pub(super) async fn remove_empty(&self, folder: &str) -> anyhow::Result<()> {
        self.at(folder, |_, folder| {
            remove_abandoned(folder, "")?;
            match unless_missing(fs::remove_dir(folder)) {
                Err(error) if error.kind() != ErrorKind::DirectoryNotEmpty => Err(error.into()),
                Ok(_) | Err(_) => Ok(()),
            }
        })
        .await
    }
}

/// Removes the incomplete files with a prefix that killed processes have left: they have no lock.
fn remove_abandoned(folder: &Path, prefix: &str) -> io::Result<()> {
    for entry in unless_missing(fs::read_dir(folder))?.into_iter().flatten() {
        let entry = entry?;
        let is_own = |name: &str| name.starts_with(prefix) && name.ends_with(PARTIAL);
        if entry.file_name().to_str().is_some_and(is_own)
            && let Some(file) = unless_missing(File::options().write(true).open(entry.path()))?
            && file.try_lock().is_ok()
        {
            unless_missing(fs::remove_file(entry.path()))?;
        }
    }
    Ok(())
}

fn unless_missing<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}
