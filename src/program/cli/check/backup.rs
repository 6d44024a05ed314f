//! `pygmy backup`: writes a backup of a store or of a data directory to a temporary file, and
//! renames that when it is checked.

use std::{
    fs::File,
    io::{self, BufWriter, IsTerminal},
    os::fd::AsFd,
    path::Path,
    sync::Arc,
};

use bytes::Bytes;
use futures_util::StreamExt;
use indicatif::HumanBytes;
use pygmy_base::task::spawn_blocking;
use pygmy_raft::offline_backup::{self, Extent};
use pygmy_rest::time;
use pygmy_storage::{
    Error,
    disk::{DirVolume, Volume},
    persist::snapshot::{self, Header},
};
use serde::Serialize;
use tokio::sync::mpsc;

use super::{
    backup_source::{BackupFile, Source, bar, identities, spinner},
    new_backup,
    source_reads::{ReadError, Retries},
};
use crate::{
    backup::stream::{COPIED_BYTES, ChunkReader, ChunkWriter},
    cli::{
        CommandError, CommandOutput, Exit, args::Backup, cluster::serve::with_causes, no,
        print_error,
    },
    client::Client,
    ownership::Handover,
    partial_file::{FileError, Partial, cannot},
    private_output,
};

/// The page cache for reading a data directory.
const CACHE_BYTES: u64 = 64 << 20;

const ENCRYPTED: &str =
    "The backup is encrypted to the keys of encrypt_to, so a check or a restore needs --identity.";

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
    /// The time of the newest write in it.
    log_time: String,
}

impl Summary {
    fn of(header: &Header, file: String, bytes: u64) -> Self {
        let (index, orders, items) = (header.applied.unwrap_or(0), header.orders, header.items);
        let (term, leader) = offline_backup::last_leader(header).unwrap_or_default();
        Self { file, index, orders, items, bytes, term, leader, log_time: time(header.log_time_ms) }
    }
}

/// A backup that was written and checked.
struct Taken {
    /// `None` if it is from a later version than this program.
    header: Option<Header>,
    /// What it may lack, and whether it is encrypted.
    note: Option<String>,
}

pub(in crate::cli) async fn backup(args: Backup) -> Result<CommandOutput, CommandError> {
    let (summary, note) = match args.check {
        true => (Some(check_named(&args).await?), None),
        false if args.file == Path::new("-") => return to_standard_output(&args).await,
        false => take(&args).await?,
    };
    let Some(summary) = summary else { return Ok(of_later_version(&args, note)) };
    if args.reading.json {
        return Ok(CommandOutput { note, ..CommandOutput::json(&summary, Exit::Ok) });
    }
    let Summary { file, index, orders, items, bytes, term, leader, log_time } = summary;
    let text = format!(
        "{file}: index {index}, {orders} orders, {items} items, {bytes} bytes ({}), term {term}, \
         leader {leader}, as of {log_time}",
        HumanBytes(bytes)
    );
    Ok(CommandOutput { text, note, exit: Exit::Ok })
}

/// The result for a backup whose records this program cannot decode.
fn of_later_version(args: &Backup, note: Option<String>) -> CommandOutput {
    let file = args.file.display().to_string();
    let advice = "The store is newer than this program. The backup is complete, and needs the \
                  version of the store for a restore.";
    let note = Some(note.map_or_else(|| advice.to_owned(), |note| format!("{note}\n{advice}")));
    let output = match args.reading.json {
        true => CommandOutput::json(&serde_json::json!({ "file": file }), Exit::Ok),
        false => CommandOutput::ok(format!("{file}: its checksum is right")),
    };
    CommandOutput { note, ..output }
}

async fn to_standard_output(args: &Backup) -> Result<CommandOutput, CommandError> {
    if io::stdout().is_terminal() {
        return Err(CommandError::usage("a backup is binary; send it to a pipe or name a file"));
    }
    let name = Path::new("standard output");
    let out = io::stdout().as_fd().try_clone_to_owned();
    let out = File::from(out.map_err(|error| cannot("write", name, &error))?);
    private_output::protect();
    let Taken { note, .. } = write(args, &out, name).await?;
    Ok(CommandOutput { note, ..CommandOutput::ok("") })
}

/// Writes a backup, checks it, syncs it to disk, and moves it to its final name.
async fn take(args: &Backup) -> Result<(Option<Summary>, Option<String>), CommandError> {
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
    let Taken { header, note } = write(args, &partial.out, file).await?;
    let bytes = partial.out.metadata().map_err(|error| cannot("read", file, &error))?.len();
    let summary = header.map(|header| Summary::of(&header, file.display().to_string(), bytes));
    check_absent()?;
    spawn_blocking(move || partial.commit())
        .await
        .map_err(|error| no(format!("cannot write {}: {error}", file.display())))??;
    Ok((summary, note))
}

fn exists(file: &Path) -> Result<bool, CommandError> {
    Ok(file.try_exists().map_err(|error| cannot("access", file, &error))?)
}

/// Writes a backup from the source that the arguments name.
async fn write(args: &Backup, out: &File, name: &Path) -> Result<Taken, CommandError> {
    let progress = spinner();
    let out = out.try_clone().map_err(|error| cannot("write", name, &error))?;
    let (mut out, (chunks, received)) = (progress.wrap_write(out), mpsc::channel(1));
    let client = args.data.is_none().then(|| args.reading.remote.client()).transpose()?;
    let (store, path, shown) = (client.clone(), name.to_owned(), name.display().to_string());
    let copy =
        move || new_backup::write(ChunkReader::new(received), &mut out, &path, store.as_ref());
    let read = async {
        match (&client, &args.data) {
            (Some(client), _) => download(args, client, chunks).await,
            (None, Some(directory)) => read_directory(directory, ChunkWriter(chunks)).await,
            (None, None) => Ok(None),
        }
    };
    let (note, written) = tokio::join!(read, checked(&shown, copy));
    progress.finish_and_clear();
    // A failure of the source leaves the copy truncated, so it is the cause of both.
    let (note, written) = (note?, written?);
    let encryption = written.is_encrypted.then_some(ENCRYPTED);
    let notes: Vec<_> = note.as_deref().into_iter().chain(encryption).collect();
    Ok(Taken { header: written.header, note: (!notes.is_empty()).then(|| notes.join("\n")) })
}

/// Returns what the backup may lack.
async fn download(
    args: &Backup,
    client: &Client,
    out: mpsc::Sender<Bytes>,
) -> Result<Option<String>, CommandError> {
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
        if out.send(chunk).await.is_err() {
            // The writer has failed, and reports why.
            break;
        }
    }
    let note = "This is the state of one node. Writes that it had not applied are missing.";
    Ok(args.stale.then(|| note.to_owned()))
}

/// Returns what the backup may lack.
async fn read_directory(
    directory: &Path,
    out: ChunkWriter,
) -> Result<Option<String>, CommandError> {
    let (root, channel) = (directory.to_owned(), out.0.clone());
    let export = move || {
        // Opening a volume would create it.
        if !DirVolume::exists(&root) {
            return Err(io::Error::other("it is not a data directory; see data_dir in [node]"));
        }
        // Opening the databases creates files.
        let handover = Handover::if_foreign(&root);
        let volume: Arc<dyn Volume> = Arc::new(DirVolume::open(&root, CACHE_BYTES)?);
        let exported =
            offline_backup::export(&volume, &mut BufWriter::with_capacity(COPIED_BYTES, out));
        if let Some(Err(error)) = handover.map(|handover| handover.complete()) {
            let root = root.display();
            print_error(&format!("root still has files in {root}: {error}; run chown -R on it"));
        }
        exported
    };
    let exported = spawn_blocking(export).await.map_err(io::Error::other);
    let is_abandoned = channel.is_closed();
    let Extent { member, unconfirmed, log_damage } = match exported.flatten() {
        Ok(extent) => extent,
        // The writer has failed, and reports why.
        Err(_) if is_abandoned => return Ok(None),
        Err(error) => return Err(cannot("back up", directory, &error).into()),
    };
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
    Ok(Some(note))
}

/// Checks a backup that the operator names.
async fn check_named(args: &Backup) -> Result<Summary, CommandError> {
    let (name, keys) = (args.file.display().to_string(), identities(&args.identity)?);
    let retries = Retries { seconds: args.reading.remote.timeout };
    let Source::Backup(source) = Source::find(&args.file, retries).await? else {
        return Err(CommandError::usage(format!(
            "cannot read {name}: it is a folder; name a file, or check an archive with `pygmy \
             restore --dry-run`"
        )));
    };
    let (scratch, shown) = (tempfile::tempdir(), name.clone());
    let work = move || {
        let scratch = scratch?;
        summary(&source.fetch(scratch.path(), &keys)?, shown)
    };
    checked(&name, work).await
}

async fn checked<T: Send + 'static>(
    name: &str,
    work: impl FnOnce() -> anyhow::Result<T> + Send + 'static,
) -> Result<T, CommandError> {
    let result = spawn_blocking(work).await.map_err(anyhow::Error::from);
    result.flatten().map_err(|error| match error.downcast_ref::<Error>() {
        None if error.is::<FileError>() => no(error.to_string()),
        Some(error) if !matches!(error, Error::UnknownFormat { .. }) => {
            no(format!("{name} is not a complete backup: {error}; create another one"))
        }
        Some(_) | None => CommandError {
            message: format!("cannot check {name}: {}", with_causes(&error)),
            exit: ReadError::exit(&error, Exit::No),
        },
    })
}

/// Reads a whole backup.
fn summary(backup: &BackupFile, file: String) -> anyhow::Result<Summary> {
    let header = snapshot::verify(&mut backup.open(&bar("checking"))?)?;
    Ok(Summary::of(&header, file, backup.path.metadata()?.len()))
}
