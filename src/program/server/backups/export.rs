//! Writes a backup of a view to a repository: exported, checked and encrypted as one stream.

use std::{
    io::{self, BufReader, Write},
    sync::Arc,
};

use bytes::Bytes;
use pygmy_raft::production::Node;
use pygmy_storage::{persist::snapshot, query::View};
use tokio::{sync::mpsc, task::spawn_blocking};

use crate::backup::{
    encoding::Recipients,
    repository::{Part, Repository},
    stream::{COPIED_BYTES, ChunkReader, CopyingReader},
};

/// The file appears only if it is complete.
pub(super) async fn write(
    node: &Node,
    view: Arc<View>,
    (repository, path): (&Repository, &str),
    recipients: &Recipients,
) -> anyhow::Result<()> {
    let mut backup = node.backup(&view)?;
    drop(view);
    let ((chunks, exported), (parts, encoded)) = (mpsc::channel(1), mpsc::channel(1));
    let export = async move {
        while let Some((chunk, rest)) = backup.next().await?
            && chunks.send(chunk).await.is_ok()
        {
            backup = rest;
        }
        anyhow::Ok(())
    };
    let recipients = recipients.clone();
    let encode = spawn_blocking(move || {
        let mut parts = PartWriter(parts);
        let checked = recipients.encrypt(&mut parts, |copy| {
            let copied = CopyingReader::new(ChunkReader::new(exported), copy);
            snapshot::verify(&mut BufReader::with_capacity(COPIED_BYTES, copied))?;
            Ok(())
        });
        match checked.and_then(|()| Ok(parts.send(Part::End)?)) {
            // The upload has failed, and reports why.
            Err(_) if parts.0.is_closed() => Ok(()),
            result => result,
        }
    });
    let (exported, encoded, stored) =
        tokio::join!(export, encode, repository.upload(path, encoded));
    exported.and(encoded?).and(stored)
}

struct PartWriter(mpsc::Sender<Part>);

impl PartWriter {
    fn send(&self, part: Part) -> io::Result<()> {
        self.0.blocking_send(part).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }
}

impl Write for PartWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.send(Part::Data(Bytes::copy_from_slice(bytes))).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
