//! Fills a running store with orders that are placed, labelled and shipped, for `make endurance`.
//!
//! Orders are placed in batches, and changed one by one. Each order uses three idempotency keys.

use std::{cell::Cell, net::SocketAddr, ops::Range, time::Duration};

use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use futures_util::future::try_join_all;
use http::Method;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::client::{Client, Reply};

const BATCH_PATH: &str = "/v1/orders/batch";
/// The orders of a batch.
const BATCH: u64 = 50;
/// The numbers of the items, above those of the example catalog.
const ITEMS: Range<u64> = 2_000_000_001..2_000_000_101;
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout of all attempts of a write, which may include an election.
const WRITE_TIMEOUT: Duration = Duration::from_secs(120);

/// Adds orders to the store of this node. `commit_until_shipped` is on meanwhile, and off after it.
pub async fn fill(node: SocketAddr, orders: u64, clients: u32) -> Result<()> {
    let writer = || Writer {
        client: Client::new([node].into(), ATTEMPT_TIMEOUT),
        id: rand::random(),
        number: 0,
    };
    let policy = |is_on: bool| json!({"commit_until_shipped": is_on}).to_string();
    writer().write(Method::PUT, "/v1/policy/stock", policy(true)).await?;
    for id in ITEMS {
        let item = json!({"title": "Item", "topic": "Misc", "price_cents": 100, "stock": orders});
        writer().write(Method::PUT, &format!("/v1/items/{id}"), item.to_string()).await?;
    }
    let next = Cell::new(0);
    try_join_all((0..clients).map(async |_| {
        let mut writer = writer();
        while next.get() < orders {
            let first = next.replace(orders.min(next.get() + BATCH));
            writer.sell(first..next.get()).await?;
        }
        anyhow::Ok(())
    }))
    .await?;
    writer().write(Method::PUT, "/v1/policy/stock", policy(false)).await?;
    Ok(())
}

struct Writer {
    client: Client,
    /// Makes its keys differ from those of all other writers and runs.
    id: u64,
    number: u64,
}

impl Writer {
    fn next_key(&mut self) -> String {
        self.number += 1;
        format!("{:x}-{}", self.id, self.number)
    }

    async fn sell(&mut self, numbers: Range<u64>) -> Result<()> {
        let order = |number: u64| {
            let (item, key) = (ITEMS.start + number % (ITEMS.end - ITEMS.start), self.next_key());
            let line = json!({"item": item, "quantity": 1});
            json!({"lines": [line], "reference": key, "idempotency_key": key})
        };
        let orders: Vec<Value> = numbers.map(order).collect();
        let batch = json!({"atomic": true, "orders": orders}).to_string();
        let reply: Value = self.write(Method::POST, BATCH_PATH, batch).await?.json()?;
        let results = reply["results"].as_array().context("a batch has no results")?;
        ensure!(results.len() == orders.len(), "a batch has too few results: {reply}");
        for result in results {
            let id =
                result["order"]["id"].as_u64().with_context(|| format!("refused: {result}"))?;
            self.write(Method::PATCH, &format!("/v1/orders/{id}"), r#"{"label":"paid"}"#).await?;
            self.write(Method::POST, &format!("/v1/orders/{id}/ship"), "").await?;
        }
        Ok(())
    }

    /// Sends a write under one key until it succeeds or is refused.
    async fn write(&mut self, method: Method, path: &str, body: impl Into<Bytes>) -> Result<Reply> {
        let (key, body, deadline) = (self.next_key(), body.into(), Instant::now() + WRITE_TIMEOUT);
        // The orders of a batch have their own keys.
        let key = (path != BATCH_PATH).then_some(key.as_str());
        loop {
            match self.client.send(0, method.clone(), path, key, body.clone()).await {
                Ok(reply) if reply.status < 300 => return Ok(reply),
                Ok(reply) if reply.status < 500 && reply.status != 429 => {
                    bail!("{method} {path} is refused: {}", String::from_utf8_lossy(&reply.body))
                }
                _ if Instant::now() < deadline => sleep(Duration::from_millis(50)).await,
                failed => bail!("{method} {path} has no outcome: {failed:?}"),
            }
        }
    }
}
