//! `pygmy import` and `pygmy export`: stream files of any size in chunks.

pub(super) mod changes;
pub(super) mod import_report;
pub(super) mod load;
pub(super) mod order_history;
pub(super) mod restore_prices;
mod sorter;
pub(super) mod stock_sheets;

use std::{
    fs::{self, File},
    io::{self, Cursor, Read, Write},
    path::Path,
    sync::Arc,
};

use bytes::Bytes;
use futures_util::{Stream, StreamExt, stream};
use indicatif::{ProgressBar, ProgressStyle};
use pygmy_http::serve::Limits;
use tokio::sync::{Semaphore, mpsc};

use self::import_report::{notes, question, summary, with_flags};
use super::{
    CommandError, CommandOutput, Exit,
    args::{Export, FileForm, Import},
    no,
    prepare::{
        pending_write::PendingWrite,
        person::{is_at_prompt, is_confirmed},
    },
};
use crate::{
    api::ImportReport,
    client::{
        ClientError, ExportFile, Exported, Failure, FileFormat, ImportFile, ImportOptions,
        SourceFilter,
    },
    partial_file::{Partial, cannot},
};

/// Maximum size of a chunk.
const CHUNK_BYTES: usize = 64 * 1024;
/// Maximum number of chunks that are read before they are sent.
const CHUNKS_AHEAD: usize = 4;
/// Maximum size of the standard input that is read before it is sent. If that is all of it, the
/// store learns its length and can check it before it stores the first row.
const INPUT_AHEAD_BYTES: u64 = 8 << 20;
/// Maximum size of the export that is received before it is written. The store closes a connection
/// whose reply is not read, and a program such as `less` reads only what it shows.
const OUTPUT_AHEAD_BYTES: u32 = 64 << 20;

pub(super) async fn import(mut args: Import) -> Result<CommandOutput, CommandError> {
    if can_ask(&args)
        && let Some(question) = question(&send(&args, true).await?)
    {
        args.yes = is_confirmed(&question).await;
        if !args.yes {
            return Err(no("the file was not imported; nothing was changed".to_owned()));
        }
    }
    let result = send(&args, args.dry_run).await?;
    let exit = if result.refused == 0 { Exit::Ok } else { Exit::No };
    if args.writing.reading.json {
        return Ok(CommandOutput::json(&result, exit));
    }
    Ok(CommandOutput { text: summary(&result), note: notes(&result), exit })
}

/// Whether a person has typed the import, has not decided yet, and has a file that can be read
/// twice.
fn can_ask(args: &Import) -> bool {
    let is_decided = args.yes || args.dry_run || args.writing.key.is_some();
    is_at_prompt() && !is_decided && !args.writing.reading.json && args.file.is_file()
}

async fn send(args: &Import, dry_run: bool) -> Result<ImportReport, CommandError> {
    let options = ImportOptions {
        format: match &args.format {
            Some(name) => format(name),
            None => format_of(&args.file).unwrap_or_default(),
        },
        dry_run,
        set_stock: args.stock == "set",
    };
    let write = PendingWrite::new(&args.writing)?;
    let path = args.file.clone();
    let opened = tokio::task::spawn_blocking(move || open(&path)).await;
    let opened = opened.map_err(io::Error::other).and_then(|opened| opened);
    let (source, length) = opened.map_err(|error| {
        CommandError::usage(format!("cannot read {}: {error}", args.file.display()))
    })?;
    let mut options = ImportFile::from(options);
    options.length = length;
    options.own_catalog = args.yes;
    let FileForm { map, encoding, decimal } = &args.form;
    options.map = (!map.is_empty()).then(|| map.join(","));
    options.encoding = encoding.map(|encoding| encoding.name().to_owned());
    options.decimal = decimal.clone();
    let progress = match length {
        Some(length) => ProgressBar::new(length).with_style(style()),
        None => ProgressBar::new_spinner(),
    };
    let shown = progress.clone();
    let chunks = chunks(source).inspect(move |chunk| {
        shown.inc(chunk.as_ref().map_or(0, |chunk| chunk.len() as u64));
    });
    let result = write.client.import_file(chunks, &options, &write.key).await;
    progress.finish_and_clear();
    finish(&write, result)
        .map_err(|error| CommandError { message: with_flags(&error.message), ..error })
}

/// The result of an import. If the store gave the reason of an error, the message is that alone.
fn finish<T>(write: &PendingWrite, result: Result<T, ClientError>) -> Result<T, CommandError> {
    match result {
        Err(ClientError::Unavailable { last: Failure::Problem(problem), .. }) => {
            Err(CommandError { message: problem.detail, exit: Exit::Unavailable })
        }
        result => write.finish(result),
    }
}

fn style() -> ProgressStyle {
    let template = "{wide_bar} {bytes}/{total_bytes} {bytes_per_sec} {eta}";
    ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar())
}

fn format(name: &str) -> FileFormat {
    match name {
        "ndjson" => FileFormat::Ndjson,
        _ => FileFormat::Csv,
    }
}

/// The format that the ending of a name stands for. Errors: the unknown ending.
fn format_of(path: &Path) -> Result<FileFormat, String> {
    let extension = path.extension().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
    match extension.as_str() {
        "ndjson" | "jsonl" | "json" => Ok(FileFormat::Ndjson),
        "" | "csv" | "txt" => Ok(FileFormat::Csv),
        _ => Err(extension),
    }
}

/// Opens a file or standard input; returns the size, if it is known.
pub(super) fn open(path: &Path) -> io::Result<(Box<dyn Read + Send>, Option<u64>)> {
    if path == Path::new("-") {
        let mut start = Vec::new();
        io::stdin().take(INPUT_AHEAD_BYTES).read_to_end(&mut start)?;
        let length = start.len() as u64;
        let is_all = length < INPUT_AHEAD_BYTES;
        let input = Cursor::new(start).chain(io::stdin());
        return Ok((Box::new(input), is_all.then_some(length)));
    }
    let file = File::open(path)?;
    let metadata = file.metadata()?;
    if metadata.is_dir() {
        return Err(io::ErrorKind::IsADirectory.into());
    }
    match metadata.len() {
        // A file that grows meanwhile must not be longer than announced.
        length @ 1.. if metadata.is_file() => Ok((Box::new(file.take(length)), Some(length))),
        _ => Ok((Box::new(file), None)),
    }
}

/// Reads a whole file or standard input. `remedy`: what to do with a larger one.
pub(super) fn read(path: &Path, bytes_max: u64, remedy: &str) -> Result<Vec<u8>, CommandError> {
    let shown = path.display();
    let cannot_read = |error| CommandError::usage(format!("cannot read {shown}: {error}"));
    let (source, _) = open(path).map_err(cannot_read)?;
    let mut file = Vec::new();
    source.take(bytes_max + 1).read_to_end(&mut file).map_err(cannot_read)?;
    match file.len() as u64 > bytes_max {
        true => {
            Err(CommandError::usage(format!("{shown} is larger than {bytes_max} bytes; {remedy}")))
        }
        false => Ok(file),
    }
}

/// Reads chunks on a separate thread, at most [`CHUNKS_AHEAD`] in advance.
fn chunks(mut source: Box<dyn Read + Send>) -> impl Stream<Item = io::Result<Bytes>> + Send {
    let (sender, receiver) = mpsc::channel(CHUNKS_AHEAD);
    tokio::task::spawn_blocking(move || {
        let mut buffer = vec![0; CHUNK_BYTES];
        loop {
            let chunk = match source.read(&mut buffer) {
                Ok(0) => return,
                Ok(read) => Ok(Bytes::copy_from_slice(&buffer[..read])),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                Err(error) => Err(error),
            };
            let is_last = chunk.is_err();
            // The receiver is dropped when the import ends.
            if sender.blocking_send(chunk).is_err() || is_last {
                return;
            }
        }
    });
    stream::unfold(receiver, async |mut receiver| Some((receiver.recv().await?, receiver)))
}

pub(super) async fn export(args: Export) -> Result<CommandOutput, CommandError> {
    let mut options = match args.what.as_str() {
        "journal" => ExportFile::journal(),
        "ledger" => ExportFile::ledger(),
        "stock" => ExportFile::stock(),
        "differences" => ExportFile::differences(args.reference.clone().unwrap_or_default()),
        "sales" => ExportFile::sales(&args.by.iter().map(String::as_str).collect::<Vec<_>>()),
        "orders" => Exported::Orders.into(),
        _ => Exported::Items.into(),
    };
    let format = match (&args.format, &args.output) {
        (Some(name), _) => format(name),
        (None, Some(path)) => format_of(path).map_err(|ending| {
            CommandError::usage(format!(
                "cannot write {}: no export has the ending .{ending}; name the file .csv, .json or \
                 .ndjson, or set --format",
                path.display()
            ))
        })?,
        (None, None) => FileFormat::Csv,
    };
    if args.what != "differences" && args.reference.is_some() {
        return Err(CommandError::usage("--reference names a count; add --what differences"));
    }
    if args.what == "stock" && args.from.is_some() {
        return Err(CommandError::usage("the stock has no --from; --to gives it at a time"));
    }
    if matches!(args.what.as_str(), "items" | "differences")
        && [&args.from, &args.to, &args.time_zone].into_iter().any(Option::is_some)
    {
        return Err(CommandError::usage(
            "--from, --to and --time-zone select orders or the journal; add --what orders",
        ));
    }
    options.source = args.source.into();
    if args.what == "items" && options.source.location.is_some() {
        return Err(CommandError::usage("--location selects the stock; add --what stock"));
    }
    if args.what == "items" && options.source != SourceFilter::default() {
        return Err(CommandError::usage("items have no --actor or --channel; add --what orders"));
    }
    if args.what != "sales" && !args.by.is_empty() {
        return Err(CommandError::usage("--by groups the sales; add --what sales"));
    }
    let is_for_spreadsheet = args.purpose == "spreadsheet";
    if is_for_spreadsheet && format == FileFormat::Ndjson {
        return Err(CommandError::usage("an export for spreadsheets has the format csv"));
    }
    if !is_for_spreadsheet && args.decimal == "comma" {
        return Err(CommandError::usage(
            "an exact export has no decimals; add --for spreadsheet to --decimal comma",
        ));
    }
    let client = args.remote.client()?;
    let Output { stream, file } = Output::open(args.output.as_deref())?;
    (options.from, options.to) = (args.from, args.to);
    (options.format, options.time_zone) = (format, args.time_zone);
    options.spreadsheet_decimal = is_for_spreadsheet.then_some(args.decimal);
    let result = write(client.export_file(&options).await?, stream).await;
    let name = args.output.as_deref().map_or("standard output".into(), Path::to_string_lossy);
    match result {
        Ok(()) => {
            file.map_or(Ok(()), Partial::commit)?;
            Ok(CommandOutput::ok(""))
        }
        Err(ExportError::Store(error)) => Err(truncated(&name, &error)),
        // The reader closed the pipe.
        Err(ExportError::Output(error)) if error.kind() == io::ErrorKind::BrokenPipe => {
            Ok(CommandOutput::ok(""))
        }
        Err(ExportError::Output(error)) => {
            Err(cannot("write to", Path::new(&*name), &error).into())
        }
    }
}

/// Where an export is written.
struct Output {
    stream: Box<dyn Write + Send>,
    /// The file that gets its name once it is complete. Standard output, a device or a pipe has no
    /// other name.
    file: Option<Partial>,
}

impl Output {
    fn open(path: Option<&Path>) -> Result<Self, CommandError> {
        let Some(path) = path else {
            crate::private_output::protect();
            return Ok(Self { stream: Box::new(io::stdout()), file: None });
        };
        let cannot_write = |error| cannot("write to", path, &error);
        let file = match fs::metadata(path) {
            Ok(metadata) if !metadata.is_file() => {
                let stream = Box::new(File::create(path).map_err(cannot_write)?);
                return Ok(Self { stream, file: None });
            }
            // A link stays, and the file that it leads to is replaced.
            Ok(old) => {
                let target = path.canonicalize().map_err(cannot_write)?;
                let file = Partial::create_private(&target, "export")?;
                // File systems without modes refuse it.
                let _ = file.out.set_permissions(old.permissions());
                file
            }
            Err(_) => Partial::create_private(path, "export")?,
        };
        let stream = Box::new(file.out.try_clone().map_err(cannot_write)?);
        Ok(Self { stream, file: Some(file) })
    }
}

/// The error for a reply that was truncated. The generic message for an unreachable store would be
/// wrong, because the store did reply.
fn truncated(name: &str, error: &ClientError) -> CommandError {
    let cause = match error {
        ClientError::Unavailable { last, .. } => last.to_string(),
        _ => error.to_string(),
    };
    let pause = Limits::default().write_timeout.as_secs();
    let message = format!(
        "the export to {name} is incomplete: the connection to the store was closed during the \
         reply ({cause}). A store closes it if the reply is not read for {pause} s; write to a \
         file with --output first"
    );
    CommandError { message, exit: Exit::Unavailable }
}

/// The reason why an export was aborted.
enum ExportError {
    Store(ClientError),
    Output(io::Error),
}

/// Writes the chunks on a separate thread, while the next ones are received.
async fn write(
    chunks: impl Stream<Item = Result<Bytes, ClientError>>,
    mut out: Box<dyn Write + Send>,
) -> Result<(), ExportError> {
    // Each chunk has permits for its bytes, which end once it is written.
    let ahead = Arc::new(Semaphore::new(OUTPUT_AHEAD_BYTES as usize));
    let (sender, mut receiver) = mpsc::unbounded_channel::<(Bytes, _)>();
    let writer = tokio::task::spawn_blocking(move || {
        while let Some((chunk, permits)) = receiver.blocking_recv() {
            out.write_all(&chunk)?;
            drop(permits);
        }
        out.flush()
    });
    let mut chunks = std::pin::pin!(chunks);
    let received = loop {
        let chunk = match chunks.next().await {
            None => break Ok(()),
            Some(Err(error)) => break Err(ExportError::Store(error)),
            Some(Ok(chunk)) => chunk,
        };
        let bytes = u32::try_from(chunk.len()).unwrap_or(u32::MAX).min(OUTPUT_AHEAD_BYTES);
        let permits = Arc::clone(&ahead).acquire_many_owned(bytes).await;
        // Sending fails after an error of the writer, which returns it below.
        if sender.send((chunk, permits)).is_err() {
            break Ok(());
        }
    };
    drop(sender);
    let written = writer.await.map_err(io::Error::other).and_then(|written| written);
    written.map_err(ExportError::Output)?;
    received
}

#[cfg(test)]
mod tests {
    use std::{
        sync::{Mutex, mpsc::Receiver},
        time::Duration,
    };

    use super::*;

    /// Accepts nothing until it is told to.
    struct Paused {
        resume: Option<Receiver<()>>,
        written: Arc<Mutex<Vec<u8>>>,
    }

    impl Write for Paused {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            if let Some(resume) = self.resume.take() {
                resume.recv_timeout(Duration::from_secs(60)).map_err(io::Error::other)?;
            }
            self.written.lock().unwrap().extend_from_slice(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    /// The store closes the connection if its reply is not read.
    #[tokio::test]
    async fn export_is_received_while_output_pauses() {
        let (resume, paused) = std::sync::mpsc::channel();
        let written = Arc::new(Mutex::new(Vec::new()));
        let out = Paused { resume: Some(paused), written: Arc::clone(&written) };
        let chunks = (0..100).map(|_| Ok(Bytes::from_static(b"row\n")));
        let end = stream::once(async move {
            resume.send(()).unwrap();
            Ok(Bytes::from_static(b"end"))
        });
        let exported = write(stream::iter(chunks).chain(end), Box::new(out)).await;
        assert!(exported.is_ok());
        assert_eq!(*written.lock().unwrap(), [&b"row\n".repeat(100)[..], b"end"].concat());
    }
}
