//! `pygmy backup`: writes a backup of a store or of a data directory to a temporary file, checks
//! it, and then renames it.

use std::{
    fs::File,
    io::{self, BufReader, BufWriter, IsTerminal, Read, Write},
    os::fd::AsFd,
    path::Path,
    sync::Arc,
};

use futures_util::StreamExt;
use indicatif::{HumanBytes, ProgressBar, ProgressStyle};
use pygmy_raft::offline_backup::{self, Extent};
use pygmy_storage::{
    snapshot,
    volume::{DirVolume, Volume},
};
use serde::Serialize;

use super::{CommandError, CommandOutput, Exit, args::Backup, no};
use crate::partial_file::{Partial, cannot};

/// The page cache for reading a data directory.
const CACHE_BYTES: u64 = 64 << 20;
/// Buffer size for reading a backup.
const READ_BYTES: usize = 256 * 1024;

/// The contents of a backup.
#[derive(Debug, Serialize)]
struct Summary {
    file: String,
    index: u64,
    orders: u64,
    items: u64,
    bytes: u64,
    /// The term of the last entry.
    term: u64,
    /// The id of that entry's leader.
    leader: u64,
}

pub(super) async fn backup(args: Backup) -> Result<CommandOutput, CommandError> {
    let (summary, note) = match args.check {
        true => (check(&args.file, &args.file).await?, None),
        false if args.file == Path::new("-") => return to_standard_output(&args).await,
        false => take(&args).await?,
    };
    if args.reading.json {
        return Ok(CommandOutput { note, ..CommandOutput::json(&summary, Exit::Ok) });
    }
    let Summary { file, index, orders, items, bytes, term, leader } = summary;
    let text = format!(
        "{file}: index {index}, {orders} orders, {items} items, {bytes} bytes ({}), term {term}, \
         leader {leader}",
        HumanBytes(bytes)
    );
    Ok(CommandOutput { text, note, exit: Exit::Ok })
}

async fn to_standard_output(args: &Backup) -> Result<CommandOutput, CommandError> {
    if io::stdout().is_terminal() {
        return Err(CommandError::usage("a backup is binary; send it to a pipe or name a file"));
    }
    let name = Path::new("standard output");
    let out = io::stdout().as_fd().try_clone_to_owned();
    let out = File::from(out.map_err(|error| cannot("write", name, &error))?);
    Ok(CommandOutput { note: write(args, &out, name).await?, ..CommandOutput::ok("") })
}

/// Writes a backup, checks it, syncs it to disk, and moves it to its final name.
async fn take(args: &Backup) -> Result<(Summary, Option<String>), CommandError> {
    let file = &args.file;
    let check_absent = || match args.force || !exists(file)? {
        true => Ok(()),
        false => Err(no(format!(
            "cannot write {}: the file already exists; pass --force to overwrite it",
            file.display()
        ))),
    };
    check_absent()?;
    let partial = Partial::create_private(file, "backup")?;
    let note = write(args, &partial.out, &partial.path).await?;
    let summary = check(&partial.path, file).await?;
    check_absent()?;
    tokio::task::spawn_blocking(move || partial.commit())
        .await
        .map_err(|error| no(format!("cannot write {}: {error}", file.display())))??;
    Ok((summary, note))
}

fn exists(file: &Path) -> Result<bool, CommandError> {
    Ok(file.try_exists().map_err(|error| cannot("access", file, &error))?)
}

/// Writes a backup from the source that the arguments name. Returns what it may lack.
async fn write(args: &Backup, out: &File, name: &Path) -> Result<Option<String>, CommandError> {
    let template = "{spinner} {bytes} {bytes_per_sec}";
    let progress = ProgressBar::new_spinner().with_style(style(template));
    let out = progress.wrap_write(out.try_clone().map_err(|error| cannot("write", name, &error))?);
    let note = match &args.data {
        Some(directory) => read_directory(directory, out).await.map(Some),
        None => download(args, out, name).await,
    };
    progress.finish_and_clear();
    note
}

async fn download(
    args: &Backup,
    mut out: impl Write,
    name: &Path,
) -> Result<Option<String>, CommandError> {
    let client = args.reading.remote.client()?;
    let chunks = match args.stale {
        true => client.stale_backup().await.map(StreamExt::boxed),
        false => client.backup().await.map(StreamExt::boxed),
    };
    let mut chunks = chunks.map_err(CommandError::from).map_err(|mut error| {
        if error.exit == Exit::Unavailable {
            error.message += ". Without a quorum, stop a node and pass its directory with --data";
        }
        error
    })?;
    while let Some(chunk) = chunks.next().await {
        let chunk = chunk.map_err(CommandError::from).map_err(|mut error| {
            error.message += "; the backup is incomplete, and no file was written";
            error
        })?;
        out.write_all(&chunk).map_err(|error| cannot("write", name, &error))?;
    }
    let note = "This is the state of one node. Writes that it had not applied are missing.";
    Ok(args.stale.then(|| note.to_owned()))
}

async fn read_directory(
    directory: &Path,
    out: impl Write + Send + 'static,
) -> Result<String, CommandError> {
    let root = directory.to_owned();
    let export = move || {
        // Opening a volume would create it.
        if !DirVolume::exists(&root) {
            return Err(io::Error::other("it is not a data directory; see data_dir in [node]"));
        }
        let volume: Arc<dyn Volume> = Arc::new(DirVolume::open(&root, CACHE_BYTES)?);
        offline_backup::export(&volume, &mut BufWriter::new(out))
    };
    let exported = tokio::task::spawn_blocking(export).await.map_err(io::Error::other);
    let Extent { member, unconfirmed, log_damage } =
        exported.flatten().map_err(|error| cannot("back up", directory, &error))?;
    let mut note = format!(
        "Writes that {member} had not received are missing. If other members are left, back them \
         up, too, and restore the backup with the highest term. Among equal terms, choose the \
         highest leader, and then the highest index. `pygmy backup --check FILE` shows all three."
    );
    if unconfirmed > 0 {
        note += &format!(
            "\nIt includes {unconfirmed} log entries that {member} did not know to be committed. \
             Their clients may have got no confirmation."
        );
    }
    if let Some(damage) = log_damage {
        note += &format!("\nWARNING: {damage}. All writes after the last checkpoint are missing.");
    }
    Ok(note)
}

fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar())
}

/// A progress bar for reading a file of this size.
pub(super) fn bar(bytes: u64) -> ProgressBar {
    let template = "{msg} {wide_bar} {bytes}/{total_bytes} {bytes_per_sec} {eta}";
    ProgressBar::new(bytes).with_style(style(template))
}

/// Opens a backup; returns the file and its size.
pub(super) fn open(file: &Path) -> io::Result<(File, u64)> {
    let opened = File::open(file)?;
    let metadata = opened.metadata()?;
    match metadata.is_dir() {
        true => Err(io::ErrorKind::IsADirectory.into()),
        false => Ok((opened, metadata.len())),
    }
}

/// A buffered reader that advances the progress bar.
pub(super) fn with_progress(file: File, bar: &ProgressBar) -> impl Read + use<> {
    BufReader::with_capacity(READ_BYTES, bar.wrap_read(file))
}

/// Checks a complete file. `name` is its final name, for messages.
async fn check(file: &Path, name: &Path) -> Result<Summary, CommandError> {
    let name = name.display().to_string();
    let (opened, bytes) = open(file)
        .map_err(|error| CommandError::usage(format!("cannot read {}: {error}", file.display())))?;
    let bar = bar(bytes).with_message("checking");
    let verify = move || {
        let header = snapshot::verify(&mut with_progress(opened, &bar));
        bar.finish_and_clear();
        header
    };
    let header = tokio::task::spawn_blocking(verify)
        .await
        .map_err(|error| no(format!("cannot check {name}: {error}")))?
        .map_err(|error| {
            no(format!("{name} is not a complete backup: {error}; create another one"))
        })?;
    let (index, orders) = (header.applied.unwrap_or(0), header.orders);
    let (term, leader) = offline_backup::last_leader(&header).unwrap_or_default();
    Ok(Summary { file: name, index, orders, items: header.items, bytes, term, leader })
}
