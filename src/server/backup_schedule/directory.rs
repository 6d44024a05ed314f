//! A directory as the target of scheduled backups.

use std::{
    fs::{self, File},
    io::{BufReader, Write},
    path::{Path, PathBuf},
    time::SystemTime,
};

use anyhow::Context;
use pygmy_storage::snapshot;
use tokio::task::spawn_blocking;

use super::{NewBackup, SUFFIX};
use crate::partial_file::Partial;

/// The time of the newest backup.
pub(super) async fn newest(directory: &Path, prefix: &str) -> anyhow::Result<Option<SystemTime>> {
    let (directory, prefix) = (directory.to_owned(), prefix.to_owned());
    let newest = spawn_blocking(move || {
        let newest = list(&directory, &prefix, SUFFIX)?.pop();
        newest.map(|file| fs::metadata(file)?.modified()).transpose()
    });
    Ok(newest.await??)
}

/// Writes and checks a backup, and deletes the oldest ones.
pub(super) async fn write(directory: &Path, new: NewBackup) -> anyhow::Result<()> {
    let (NewBackup { prefix, name, mut content, keep }, directory) = (new, directory.to_owned());
    spawn_blocking(move || {
        // Left by a process that was killed.
        list(&directory, &prefix, ".partial")?.iter().try_for_each(fs::remove_file)?;
        let mut partial = Partial::create_private(&directory.join(name), "backup")?;
        while let Some(chunk) = content.blocking_recv() {
            partial.out.write_all(&chunk)?;
        }
        snapshot::verify(&mut BufReader::new(File::open(&partial.path)?))?;
        // The clock of a file server may differ from this one.
        partial.out.set_modified(SystemTime::now())?;
        partial.commit()?;
        let all = list(&directory, &prefix, SUFFIX)?;
        all.iter().rev().skip(keep).try_for_each(fs::remove_file).context("deleting a backup")
    })
    .await?
}

/// The files with a prefix and a suffix, sorted by name.
fn list(directory: &Path, prefix: &str, suffix: &str) -> std::io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory)? {
        let name = entry?.file_name();
        if name.to_str().is_some_and(|name| name.starts_with(prefix) && name.ends_with(suffix)) {
            found.push(directory.join(name));
        }
    }
    found.sort();
    Ok(found)
}
