//! A folder of an S3 bucket as a repository. The standard `AWS_*` variables have the endpoint and
//! the credentials.

use std::{
    io::Write,
    sync::{Arc, LazyLock},
    time::Duration,
};

use anyhow::{Context, bail, ensure};
use bytes::Bytes;
use futures_util::TryStreamExt;
use object_store::{
    ClientConfigKey, ClientOptions, MultipartUpload, ObjectStore, ObjectStoreExt, PutPayloadMut,
    RetryConfig,
    aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey as Key},
    client::{DnsFuture, DnsResolver},
    path::Path,
};
use pygmy_base::task::spawn_blocking;
use pygmy_raft::network::http::Resolver;
use tokio::sync::mpsc;

use super::{Listing, Part};
use crate::config::backup_schedule::Location;

/// All parts but the last have this size. S3 accepts 10,000 parts, so 78 GiB.
const PART_BYTES: usize = 8 << 20;
/// The time for one part, enough at 0.6 Mbit/s.
const PART_TIMEOUT: &str = "120s";
/// Allows two retries of a stalled part, before its signature expires.
const RETRY_TIMEOUT: Duration = Duration::from_secs(280);
/// The time for a short request with its retries. A stalled one would delay the archive.
const SHORT_TIMEOUT: Duration = Duration::from_secs(10);
/// A short file gets a further second for each of these bytes.
const BYTES_PER_SECOND_MIN: u64 = 64 << 10;
/// The time for all pages of a listing.
const LIST_TIMEOUT: Duration = Duration::from_secs(60);

/// The sets of variables that name credentials. Without a complete one, the library would ask the
/// metadata address of a cloud machine.
const CREDENTIALS: [&[&str]; 4] = [
    &["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"],
    &["AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ROLE_ARN"],
    &["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"],
    &["AWS_CONTAINER_CREDENTIALS_FULL_URI", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"],
];
/// The library panics if one of these does not fit into a header or an address.
const WORDS: [&str; 5] = [
    "AWS_ACCESS_KEY_ID",
    "AWS_SECRET_ACCESS_KEY",
    "AWS_SESSION_TOKEN",
    "AWS_REGION",
    "AWS_DEFAULT_REGION",
];
const ENDPOINTS: [&str; 3] = ["AWS_ENDPOINT", "AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3"];

type Variables<'a> = &'a dyn Fn(&str) -> Option<String>;

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

/// Checks the form of the variables that are set.
pub(crate) fn check_variables() -> anyhow::Result<()> {
    check_values(&variable)
}

fn check_values(variable: Variables<'_>) -> anyhow::Result<()> {
    for name in WORDS.into_iter().chain(ENDPOINTS) {
        let Some(value) = variable(name) else { continue };
        ensure!(
            value.bytes().all(|byte| byte.is_ascii_graphic()),
            "{name} has a space, a line break or a character outside ASCII; remove it"
        );
        let is_url = |url: http::Uri| matches!(url.scheme_str(), Some("http" | "https"));
        ensure!(
            !ENDPOINTS.contains(&name) || value.parse().is_ok_and(is_url),
            "{name} must be an address like https://s3.example.com"
        );
    }
    Ok(())
}

fn check_credentials(variable: Variables<'_>) -> anyhow::Result<()> {
    let is_set = |name: &&&str| variable(name).is_some();
    if CREDENTIALS.iter().any(|names| names.iter().all(|name| is_set(&name))) {
        return Ok(());
    }
    let begun = CREDENTIALS.iter().find(|names| names.iter().any(|name| is_set(&name)));
    bail!("set {} in its environment", begun.unwrap_or(&CREDENTIALS[0]).join(" and "))
}

/// Lets a slow lookup outlive the connection that has started it, so that the retry needs none.
#[derive(Debug)]
struct CachedDns;

impl DnsResolver for CachedDns {
    fn resolve(&self, host: &str) -> DnsFuture {
        static RESOLVER: LazyLock<Resolver> = LazyLock::new(Resolver::default);
        let host = host.to_owned();
        Box::pin(async move {
            Ok(RESOLVER.resolve(&host).await?.iter().map(|address| address.ip()).collect())
        })
    }
}

/// Like `AmazonS3Builder::from_env`, which cannot be given a resolver.
fn builder_from_variables() -> AmazonS3Builder {
    let options = ClientOptions::new().with_dns_resolver(Arc::new(CachedDns));
    let settings = std::env::vars_os().filter_map(|(name, value)| {
        let name = name.to_str().filter(|name| name.starts_with("AWS_"))?;
        Some((name.to_ascii_lowercase().parse::<Key>().ok()?, value.into_string().ok()?))
    });
    let builder = AmazonS3Builder::new().with_client_options(options);
    settings.fold(builder, |builder, (key, value)| builder.with_config(key, value))
}

/// Whether a request to a bucket got no reply, or one that asks for a retry.
pub(crate) fn may_pass(error: &anyhow::Error) -> bool {
    if !matches!(error.downcast_ref(), Some(object_store::Error::Generic { .. })) {
        return error.is::<NoReply>();
    }
    // The library has the status only in its text.
    let text = error.root_cause().to_string();
    match text.split_once("status code: ") {
        Some((_, status)) => ["5", "408", "429"].iter().any(|start| status.starts_with(start)),
        None => !text.contains("redirect"),
    }
}

#[derive(Debug, thiserror::Error)]
#[error("no reply in time")]
struct NoReply;

pub(crate) struct Bucket {
    builder: AmazonS3Builder,
    store: AmazonS3,
    folder: Path,
}

impl Bucket {
    pub(super) async fn connect(location: &Location) -> anyhow::Result<Self> {
        check_variables()?;
        check_credentials(&variable)?;
        // The callers retry, too, and show the error meanwhile.
        let retry =
            RetryConfig { max_retries: 3, retry_timeout: RETRY_TIMEOUT, ..RetryConfig::default() };
        let mut store = builder_from_variables()
            .with_bucket_name(&location.bucket)
            .with_retry(retry)
            // Some compatible stores lack it.
            .with_disable_bulk_delete(true);
        if variable("AWS_TIMEOUT").is_none() {
            store = store.with_config(Key::Client(ClientConfigKey::Timeout), PART_TIMEOUT);
        }
        if store.get_config_value(&Key::Endpoint).is_some_and(|url| url.starts_with("http://")) {
            // The system may have none.
            store = store.with_config(Key::Client(ClientConfigKey::NoSystemCertificates), "true");
        }
        let builder = store.clone();
        // It reads the root certificates.
        let store = spawn_blocking(|| store.build()).await??;
        Ok(Self { builder, store, folder: location.folder.clone() })
    }

    fn key(&self, path: &str) -> anyhow::Result<Path> {
        Ok(Path::parse(format!("{}/{path}", self.folder))?)
    }

    pub(super) async fn list(&self, folder: &str) -> anyhow::Result<Listing> {
        let folder = self.key(folder)?;
        let found = within(LIST_TIMEOUT, self.store.list_with_delimiter(Some(&folder))).await??;
        let name = |key: &Path| key.filename().map(str::to_owned);
        let files = found.objects.iter();
        let files = files.filter_map(|one| Some((name(&one.location)?, one.last_modified.into())));
        let folders = found.common_prefixes.iter().filter_map(name);
        Ok(Listing { files: files.collect(), folders: folders.collect() })
    }

    pub(super) async fn length(&self, path: &str) -> anyhow::Result<Option<u64>> {
        match within(SHORT_TIMEOUT, self.store.head(&self.key(path)?)).await? {
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            found => Ok(Some(found?.size)),
        }
    }

    pub(super) async fn get(&self, path: &str, bytes_max: usize) -> anyhow::Result<Option<Bytes>> {
        let found = self.store.get(&self.key(path)?).await?;
        Ok(if found.meta.size <= bytes_max as u64 { Some(found.bytes().await?) } else { None })
    }

    /// One request whose only time limit is on silence: not all stores serve ranges correctly.
    pub(super) async fn download(&self, path: &str, out: &mut impl Write) -> anyhow::Result<()> {
        let store = self.builder.clone().with_config(Key::Client(ClientConfigKey::Timeout), "30d");
        let store = store.with_config(Key::Client(ClientConfigKey::ReadTimeout), PART_TIMEOUT);
        let mut chunks = store.build()?.get(&self.key(path)?).await?.into_stream();
        while let Some(chunk) = chunks.try_next().await? {
            out.write_all(&chunk)?;
        }
        Ok(())
    }

    pub(super) async fn put(&self, path: &str, content: Vec<u8>) -> anyhow::Result<()> {
        let limit =
            SHORT_TIMEOUT + Duration::from_secs(content.len() as u64 / BYTES_PER_SECOND_MIN);
        within(limit, self.store.put(&self.key(path)?, content.into())).await??;
        Ok(())
    }

    pub(super) async fn upload(
        &self,
        path: &str,
        parts: mpsc::Receiver<Part>,
    ) -> anyhow::Result<()> {
        let mut upload = self.store.put_multipart(&self.key(path)?).await?;
        // In a task, so that the upload is aborted also if the caller is cancelled.
        let task = tokio::spawn(async move {
            let uploaded = upload_parts(&mut *upload, parts).await;
            if uploaded.is_err() {
                // If this fails, too, only a lifecycle rule of the bucket removes the parts.
                let _ = upload.abort().await;
            }
            uploaded
        });
        task.await?
    }

    pub(super) async fn delete(&self, path: &str) -> anyhow::Result<()> {
        match within(SHORT_TIMEOUT, self.store.delete(&self.key(path)?)).await? {
            Err(object_store::Error::NotFound { .. }) => Ok(()),
            deleted => Ok(deleted?),
        }
    }
}

async fn within<T>(limit: Duration, request: impl Future<Output = T>) -> anyhow::Result<T> {
    Ok(tokio::time::timeout(limit, request).await.map_err(|_| NoReply)?)
}

/// The signature of each part covers its bytes.
async fn upload_parts(
    upload: &mut dyn MultipartUpload,
    mut parts: mpsc::Receiver<Part>,
) -> anyhow::Result<()> {
    let mut part = PutPayloadMut::new();
    while let Part::Data(mut chunk) = parts.recv().await.context("its content is incomplete")? {
        while !chunk.is_empty() {
            if part.content_length() == PART_BYTES {
                upload.put_part(std::mem::take(&mut part).freeze()).await?;
            }
            part.push(chunk.split_to(chunk.len().min(PART_BYTES - part.content_length())));
        }
    }
    upload.put_part(part.freeze()).await?;
    upload.complete().await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(variables: &[(&str, &str)]) -> Result<(), String> {
        let variable = |name: &str| {
            variables.iter().find(|(set, _)| *set == name).map(|(_, value)| (*value).to_owned())
        };
        let checked = check_values(&variable).and_then(|()| check_credentials(&variable));
        checked.map_err(|error| error.to_string())
    }

    #[test]
    fn credentials_need_complete_set() {
        for names in CREDENTIALS {
            let all: Vec<_> = names.iter().map(|name| (*name, "x")).collect();
            assert_eq!(check(&all), Ok(()));
            if let [first, (missing, _)] = all[..] {
                assert!(check(&[first]).unwrap_err().contains(missing), "{missing}");
            }
        }
        assert!(check(&[]).unwrap_err().contains("AWS_ACCESS_KEY_ID"));
    }

    #[test]
    fn malformed_variable_is_named() {
        for wrong in [
            ("AWS_ENDPOINT", "s3.example.com"),
            ("AWS_ENDPOINT", "127.0.0.1:9000"),
            ("AWS_ENDPOINT_URL", ""),
            ("AWS_ACCESS_KEY_ID", "key\n"),
        ] {
            assert!(check(&[wrong]).unwrap_err().starts_with(wrong.0), "{wrong:?}");
        }
    }
}
