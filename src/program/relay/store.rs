//! The relay's reads from the store.
//!
//! It does not use the typed client, which drops the fields that a newer store has added. It reads
//! pages and not the live feed, because a store disconnects a subscriber that reads slowly.

use std::{
    path::PathBuf,
    sync::atomic::{AtomicUsize, Ordering},
    time::Duration,
};

use anyhow::Context;
use reqwest::{Client, Url, header::AUTHORIZATION};
use serde::{
    Deserialize,
    de::{DeserializeOwned, IgnoredAny},
};
use serde_json::value::RawValue;

use super::{connection, positions::Position};
use crate::{
    api::{ChangeDetailsPage, ItemDetailsPage, PAGE_LIMIT_MAX, ProblemDetails, header},
    client::Bearer,
    config::relay::RelayConfig,
};

/// Between two pages, so that a busy store does not get a read for each write.
pub(super) const PAGE_INTERVAL: Duration = Duration::from_millis(20);
/// How long the store waits for a change before it sends an empty page.
const WAIT_MS: u64 = 1_000;
/// Longer than the deadline of a facade.
const TIMEOUT: Duration = Duration::from_secs(12);
/// A page has all changes of a log index. This is room for three million.
const REPLY_BYTES_MAX: usize = 256 << 20;

/// A position as an operator names it.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Place {
    After(u64),
    Oldest,
    Now,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum StoreError {
    #[error("the position has left the history, which begins after index {oldest}")]
    Gone { oldest: u64 },
    #[error("the log of the store ends before the position")]
    Ahead,
    #[error("the store was restored or replaced: it is cluster {found}, not {expected}")]
    OtherCluster { expected: String, found: String },
    /// A failure that says nothing about the position.
    #[error("cannot read from the store at {address}: {cause}")]
    Unavailable { address: String, cause: String },
}

#[derive(Deserialize)]
pub(super) struct Page {
    /// As text, which needs a fraction of the memory of decoded objects.
    pub(super) changes: Vec<Box<RawValue>>,
    pub(super) next_after: u64,
}

struct Reply<T> {
    cluster_id: String,
    index: u64,
    body: T,
}

/// The addresses of a store. After a failure, the next request goes to the next one.
pub(crate) struct Store {
    http: Client,
    urls: Vec<Url>,
    current: AtomicUsize,
    token_file: Option<PathBuf>,
}

impl Store {
    pub(crate) fn new(config: &RelayConfig) -> anyhow::Result<Self> {
        Ok(Self {
            http: connection::client(&config.store, &config.trust, TIMEOUT)
                .context("relay.store")?,
            urls: config.store.clone(),
            current: AtomicUsize::new(0),
            token_file: config.token_file.clone(),
        })
    }

    /// The newest log index, from a linearizable read that no facade caches, and that the scope
    /// `catalog` allows.
    pub(super) async fn head(&self) -> Result<u64, StoreError> {
        Ok(self.get::<IgnoredAny>("policy/currency", &[], None).await?.index)
    }

    /// The position of a place in the present cluster, if its history can continue from there.
    pub(crate) async fn locate(&self, place: Place) -> Result<Position, StoreError> {
        let mut after = match place {
            Place::After(index) => index,
            Place::Oldest => 0,
            Place::Now => self.head().await?,
        };
        loop {
            let [limit, kinds] = ["1", "item"].map(str::to_owned);
            let query = [("after", after.to_string()), ("limit", limit), ("kinds", kinds)];
            match (self.get::<IgnoredAny>("changes", &query, None).await, place) {
                (Err(StoreError::Gone { oldest }), Place::Oldest) if oldest > after => {
                    after = oldest;
                }
                (reply, _) => return Ok(Position { cluster_id: reply?.cluster_id, after }),
            }
        }
    }

    /// The next changes. Waits a moment if there are none.
    pub(super) async fn page(&self, from: &Position, kinds: &[String]) -> Result<Page, StoreError> {
        self.changes(from, kinds, WAIT_MS).await
    }

    /// The next changes of items.
    pub(super) async fn item_changes(
        &self,
        from: &Position,
        may_wait: bool,
    ) -> Result<ChangeDetailsPage, StoreError> {
        self.changes(from, &["item".to_owned()], if may_wait { WAIT_MS } else { 0 }).await
    }

    async fn changes<T: DeserializeOwned>(
        &self,
        from: &Position,
        kinds: &[String],
        wait_ms: u64,
    ) -> Result<T, StoreError> {
        let mut query = vec![
            ("after", from.after.to_string()),
            ("limit", PAGE_LIMIT_MAX.to_string()),
            ("wait_ms", wait_ms.to_string()),
        ];
        query.extend((!kinds.is_empty()).then(|| ("kinds", kinds.join(","))));
        Ok(self.get("changes", &query, Some(&from.cluster_id)).await?.body)
    }

    /// The present state of some items, without deleted ones. The read is linearizable, so it is
    /// never older than a change, or than an earlier read.
    pub(super) async fn items<T: DeserializeOwned>(
        &self,
        cluster_id: &str,
        ids: impl Iterator<Item = &u64>,
    ) -> Result<Vec<T>, StoreError> {
        #[derive(Deserialize)]
        struct Items<T> {
            items: Vec<T>,
        }
        let query = [("ids", ids.map(u64::to_string).collect::<Vec<_>>().join(","))];
        Ok(self.get::<Items<T>>("items", &query, Some(cluster_id)).await?.body.items)
    }

    /// A page of all items, from a linearizable read.
    pub(super) async fn catalog(
        &self,
        cluster_id: &str,
        cursor: Option<String>,
    ) -> Result<ItemDetailsPage, StoreError> {
        let mut query = vec![("limit", PAGE_LIMIT_MAX.to_string())];
        query.extend(cursor.map(|cursor| ("cursor", cursor)));
        Ok(self.get("items", &query, Some(cluster_id)).await?.body)
    }

    /// Tries each address at most once. With `cluster_id`, only that cluster may answer.
    async fn get<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, String)],
        cluster_id: Option<&str>,
    ) -> Result<Reply<T>, StoreError> {
        let first = self.current.load(Ordering::Relaxed);
        let mut reported = None;
        for place in (first..self.urls.len()).chain(0..first) {
            let mut url = self.urls[place].clone();
            url.set_path(&format!("{}/v1/{path}", url.path().trim_end_matches('/')));
            for (name, value) in query {
                url.query_pairs_mut().append_pair(name, value);
            }
            match self.attempt(url, cluster_id).await {
                // After a restore, the members that are still down must not hide it.
                Err(error @ StoreError::OtherCluster { .. }) => reported = Some(error),
                Err(error @ StoreError::Unavailable { .. }) => reported = reported.or(Some(error)),
                answer => {
                    if place != first {
                        self.current.store(place, Ordering::Relaxed);
                    }
                    return answer;
                }
            }
        }
        Err(reported.expect("the configuration has an address"))
    }

    async fn attempt<T: DeserializeOwned>(
        &self,
        url: Url,
        expected: Option<&str>,
    ) -> Result<Reply<T>, StoreError> {
        let address = url.origin().ascii_serialization();
        let failed = |cause: String| StoreError::Unavailable { address: address.clone(), cause };
        // With this header, each reply names its cluster.
        let mut request = self.http.get(url).header(header::ECHO, "relay");
        // Read each time, so that a new token needs no restart.
        if let Some(file) = &self.token_file {
            let token = Bearer::read(file).map_err(|error| failed(error.to_string()))?;
            request = request.header(AUTHORIZATION, token.header_value());
        }
        let response = request.send().await.map_err(|error| failed(connection::cause(error)))?;
        let text = |name| response.headers().get(name)?.to_str().ok();
        let cluster_id = text(header::CLUSTER_ID).map(str::to_owned);
        let index = text(header::INDEX).and_then(|index| index.parse().ok());
        if let Some((expected, found)) = expected.zip(cluster_id.clone())
            && expected != found
        {
            return Err(StoreError::OtherCluster { expected: expected.to_owned(), found });
        }
        let status = response.status();
        let body = connection::read_body(response, REPLY_BYTES_MAX).await.map_err(failed)?;
        if !status.is_success() {
            return Err(match serde_json::from_slice(&body) {
                Ok(ProblemDetails { oldest_after: Some(oldest), .. }) => {
                    StoreError::Gone { oldest }
                }
                Ok(ProblemDetails { code, .. }) if code == "index_ahead" => StoreError::Ahead,
                Ok(ProblemDetails { code, detail, .. }) => failed(format!("{detail} ({code})")),
                Err(_) => failed(format!("status {}", status.as_u16())),
            });
        }
        match (cluster_id, index, serde_json::from_slice(&body)) {
            (Some(cluster_id), Some(index), Ok(body)) => Ok(Reply { cluster_id, index, body }),
            _ => Err(failed("the reply is not one of a running store; check relay.store".into())),
        }
    }
}
