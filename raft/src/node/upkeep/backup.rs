//! Backups: exports a read view as one file, while the node continues to serve requests.
//!
//! The export is throttled like a snapshot, and goes to a scratch file without a name. The client
//! reads from that file, so the two do not wait for each other: the view's history is retained for
//! the time of the export, and a slow client retains only the file.

use std::{
    io::{self, Read, Write},
    sync::Arc,
};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use pygmy_storage::{Error, Result, disk::Volume, packed::Pin, persist::store, query::View};
use tokio::sync::watch;

use crate::{
    environment::Environment, node::Node, peer::Transport, state_machine::SNAPSHOT_THROTTLE,
    types::spawn,
};

/// The most bytes of one chunk.
const CHUNK_BYTES: u64 = 256 << 10;

/// A stream of a whole state in the format of [`pygmy_storage::persist::snapshot`]. Dropping it
/// also stops the export.
pub struct Backup<E> {
    stage: Stage,
    _environment: std::marker::PhantomData<fn() -> E>,
}

enum Stage {
    /// No chunk was requested yet.
    New { volume: Arc<dyn Volume>, view: Arc<View>, pin: Pin },
    /// The export is running or complete. `sent` counts the bytes of the chunks so far.
    Started { file: ScratchReader, exported: watch::Receiver<ExportProgress>, sent: u64 },
}

/// The progress of an export.
#[derive(Debug, Default, Clone)]
struct ExportProgress {
    bytes: u64,
    /// The result, once the export has ended.
    end: Option<Result<(), Arc<str>>>,
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// A backup of a view. The export begins with the request for the first chunk.
    ///
    /// Errors: [`Error::Gone`] for a view that is too old.
    pub fn backup(&self, view: &Arc<View>) -> Result<Backup<E>> {
        let (volume, view, pin) = (self.volume.clone(), view.clone(), view.pin()?);
        let stage = Stage::New { volume, view, pin };
        Ok(Backup { stage, _environment: std::marker::PhantomData })
    }
}

impl<E: Environment> Backup<E> {
    /// The next chunk and the rest of the backup; `None` at the end. Waits for the export.
    ///
    /// Errors: the export failed, so the backup is incomplete.
    pub fn next(self) -> BoxFuture<'static, Result<Option<(Bytes, Self)>>> {
        // Boxed and owned: the compiler cannot prove the nested futures `Send` otherwise.
        Box::pin(async move {
            let (file, mut exported, sent) = match self.stage {
                Stage::New { volume, view, pin } => {
                    let (out, file) = E::offload(move || volume.scratch()).await?;
                    (file, start_export::<E>(out, view, pin), 0)
                }
                Stage::Started { file, exported, sent } => (file, exported, sent),
            };
            let Some(bytes) = next_chunk_bytes(&mut exported, sent).await? else {
                return Ok(None);
            };
            let (chunk, file) = E::offload(move || read_chunk(file, bytes)).await?;
            let stage = Stage::Started { file, exported, sent: sent + bytes };
            Ok(Some((chunk, Self { stage, ..self })))
        })
    }
}

/// Waits until more than `sent` bytes are exported. Returns the size of the next chunk, or `None`
/// at the end.
async fn next_chunk_bytes(
    exported: &mut watch::Receiver<ExportProgress>,
    sent: u64,
) -> Result<Option<u64>> {
    loop {
        let ExportProgress { bytes, end } = exported.borrow_and_update().clone();
        match end {
            _ if bytes > sent => return Ok(Some((bytes - sent).min(CHUNK_BYTES))),
            Some(Ok(())) => return Ok(None),
            Some(Err(detail)) => return Err(aborted(&detail)),
            None if exported.changed().await.is_err() => {
                return Err(aborted("the export was aborted"));
            }
            None => {}
        }
    }
}

type ScratchReader = Box<dyn Read + Send>;

fn read_chunk(mut file: ScratchReader, bytes: u64) -> Result<(Bytes, ScratchReader)> {
    let mut chunk = vec![0; usize::try_from(bytes).unwrap_or(usize::MAX)];
    file.read_exact(&mut chunk).map_err(|e| Error::io("reading a backup", e))?;
    Ok((chunk.into(), file))
}

fn aborted(detail: &str) -> Error {
    Error::io("exporting a backup", io::Error::other(detail.to_owned()))
}

/// Starts an export in a task of its own. Returns its progress.
fn start_export<E: Environment>(
    out: Box<dyn Write + Send>,
    view: Arc<View>,
    pin: Pin,
) -> watch::Receiver<ExportProgress> {
    let (progress, exported) = watch::channel(ExportProgress::default());
    let progress = Arc::new(progress);
    let index = view.index();
    let mut out = ExportWriter { out, progress: progress.clone() };
    let export = move || {
        let result = store::export_throttled(&view, &mut out, &mut E::throttle(SNAPSHOT_THROTTLE));
        drop(pin);
        result
    };
    let task = async move {
        tracing::info!(index, "exporting a backup");
        let end = match E::offload_bulk(export).await {
            Ok(bytes) => {
                tracing::info!(index, bytes, "exported a backup");
                Ok(())
            }
            Err(error) if progress.is_closed() => {
                tracing::info!(index, %error, "a backup was aborted by its client");
                Ok(())
            }
            Err(error) => {
                tracing::error!(index, %error, "exporting a backup failed");
                Err(error.to_string().into())
            }
        };
        progress.send_modify(|progress| progress.end = Some(end));
    };
    spawn::<E>(task);
    exported
}

/// Writes the file and counts its bytes. Fails once the reader is gone.
struct ExportWriter {
    out: Box<dyn Write + Send>,
    progress: Arc<watch::Sender<ExportProgress>>,
}

impl Write for ExportWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.progress.is_closed() {
            return Err(io::ErrorKind::BrokenPipe.into());
        }
        let written = self.out.write(bytes)?;
        self.progress.send_modify(|progress| progress.bytes += written as u64);
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn export_stops_without_reader() {
        let (progress, exported) = watch::channel(ExportProgress::default());
        let mut out = ExportWriter { out: Box::new(Vec::new()), progress: Arc::new(progress) };
        out.write_all(b"first").unwrap();
        assert_eq!(exported.borrow().bytes, 5);
        drop(exported);
        let error = out.write_all(b"second").unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::BrokenPipe);
    }

    #[tokio::test]
    async fn failed_export_ends_backup_with_error() {
        let (progress, mut exported) = watch::channel(ExportProgress { bytes: 7, end: None });
        assert_eq!(next_chunk_bytes(&mut exported, 0).await.unwrap(), Some(7));
        progress.send_modify(|progress| progress.end = Some(Err("the disk is full".into())));
        let rest = next_chunk_bytes(&mut exported, 3).await.unwrap();
        assert_eq!(rest, Some(4), "exported bytes come before the error");
        let error = next_chunk_bytes(&mut exported, 7).await.unwrap_err();
        assert!(error.to_string().contains("the disk is full"), "{error}");
        // The exporting thread panicked.
        let (progress, mut exported) = watch::channel(ExportProgress::default());
        drop(progress);
        assert!(next_chunk_bytes(&mut exported, 0).await.is_err());
        let complete = ExportProgress { bytes: 7, end: Some(Ok(())) };
        let (progress, mut exported) = watch::channel(complete);
        assert_eq!(next_chunk_bytes(&mut exported, 7).await.unwrap(), None);
        drop(progress);
    }
}
