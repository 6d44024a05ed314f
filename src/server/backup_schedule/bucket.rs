//! An S3 bucket as the target of scheduled backups. The standard `AWS_*` variables have the
//! endpoint and the credentials.

use std::{
    io::{self, Read},
    time::{Duration, SystemTime},
};

use anyhow::{Context, bail};
use bytes::{Buf, Bytes};
use object_store::{
    ClientConfigKey, MultipartUpload, ObjectMeta, ObjectStore, ObjectStoreExt, PutPayloadMut,
    RetryConfig,
    aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey as Key},
};
use pygmy_storage::snapshot;
use tokio::{sync::mpsc, task::spawn_blocking};

use super::{NewBackup, SUFFIX};
use crate::config::backup_schedule::Location;

/// All parts but the last have this size. S3 accepts 10,000 parts, so 78 GiB.
const PART_BYTES: usize = 8 << 20;

/// Without one of these, the library would ask the metadata address of a cloud machine.
const CREDENTIALS: [&str; 2] = ["AWS_ACCESS_KEY_ID", "AWS_WEB_IDENTITY_TOKEN_FILE"];

impl Location {
    async fn connect(&self) -> anyhow::Result<AmazonS3> {
        if CREDENTIALS.iter().all(|name| std::env::var_os(name).is_none()) {
            bail!("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in its environment");
        }
        // The schedule retries, too, and shows the error meanwhile.
        let retry_timeout = Duration::from_secs(30);
        let retry = RetryConfig { max_retries: 3, retry_timeout, ..RetryConfig::default() };
        let mut store =
            AmazonS3Builder::from_env().with_bucket_name(&self.bucket).with_retry(retry);
        if store.get_config_value(&Key::Endpoint).is_some_and(|url| url.starts_with("http://")) {
            // The system may have none.
            store = store.with_config(Key::Client(ClientConfigKey::NoSystemCertificates), "true");
        }
        // It reads the root certificates.
        Ok(spawn_blocking(|| store.build()).await??)
    }

    /// The backups with a prefix, oldest first.
    async fn list(&self, store: &AmazonS3, prefix: &str) -> anyhow::Result<Vec<ObjectMeta>> {
        let mut all = store.list_with_delimiter(Some(&self.folder)).await?.objects;
        let is_own = |name: &str| name.starts_with(prefix) && name.ends_with(SUFFIX);
        all.retain(|object| object.location.filename().is_some_and(is_own));
        all.sort_by(|a, b| a.location.cmp(&b.location));
        Ok(all)
    }

    /// The time of the newest backup.
    pub(super) async fn newest(&self, prefix: &str) -> anyhow::Result<Option<SystemTime>> {
        let newest = self.list(&self.connect().await?, prefix).await?.pop();
        Ok(newest.map(|object| object.last_modified.into()))
    }

    /// Uploads a backup, and deletes the oldest ones. It appears only if it is complete.
    pub(super) async fn write(&self, new: NewBackup) -> anyhow::Result<()> {
        let store = self.connect().await?;
        let mut upload = store.put_multipart(&self.folder.clone().join(new.name)).await?;
        if let Err(error) = upload_checked(&mut *upload, new.content).await {
            // If this fails, too, only a lifecycle rule of the bucket removes the parts.
            let _ = upload.abort().await;
            return Err(error);
        }
        for old in self.list(&store, &new.prefix).await?.iter().rev().skip(new.keep) {
            store.delete(&old.location).await.context("deleting a backup")?;
        }
        Ok(())
    }
}

/// Checks the backup while it is uploaded. The signature of each part covers its bytes.
async fn upload_checked(
    upload: &mut dyn MultipartUpload,
    mut content: mpsc::Receiver<Bytes>,
) -> anyhow::Result<()> {
    let (checker, chunks) = mpsc::channel(1);
    let checked = spawn_blocking(|| snapshot::verify(&mut ChunkReader(chunks, Bytes::new())));
    let mut part = PutPayloadMut::new();
    while let Some(mut chunk) = content.recv().await {
        if checker.send(chunk.clone()).await.is_err() {
            break;
        }
        while !chunk.is_empty() {
            if part.content_length() == PART_BYTES {
                upload.put_part(std::mem::take(&mut part).freeze()).await?;
            }
            part.push(chunk.split_to(chunk.len().min(PART_BYTES - part.content_length())));
        }
    }
    drop(checker);
    checked.await??;
    upload.put_part(part.freeze()).await?;
    upload.complete().await?;
    Ok(())
}

/// The chunks to come, and the rest of the current one.
struct ChunkReader(mpsc::Receiver<Bytes>, Bytes);

impl Read for ChunkReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.1.is_empty() {
            self.1 = self.0.blocking_recv().unwrap_or_default();
        }
        (&mut self.1).reader().read(buffer)
    }
}
