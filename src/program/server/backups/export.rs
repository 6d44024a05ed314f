//! Writes a backup of a view to a repository: exported, checked and encrypted as one stream. The
//! check comes before the encryption, because a node has no key to read the file again.

use std::{
    io::{self, Read, Write},
    sync::Arc,
};

use bytes::{Buf, Bytes};
use pygmy_raft::production::Node;
use pygmy_storage::{persist::snapshot, query::View};
use tokio::{sync::mpsc, task::spawn_blocking};

use crate::backup::{
    encoding::Recipients,
    repository::{Part, Repository},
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
            snapshot::verify(&mut CopyingReader { chunks: exported, rest: Bytes::new(), copy })?;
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

/// Reads the chunks of an export, and copies each one to a writer.
struct CopyingReader<'a> {
    chunks: mpsc::Receiver<Bytes>,
    rest: Bytes,
    copy: &'a mut dyn Write,
}

impl Read for CopyingReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.rest.is_empty() {
            self.rest = self.chunks.blocking_recv().unwrap_or_default();
            self.copy.write_all(&self.rest)?;
        }
        (&mut self.rest).reader().read(buffer)
    }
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
