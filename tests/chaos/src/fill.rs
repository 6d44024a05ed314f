//! Fills a running store with orders or with idempotency keys, for `make endurance`.
//!
//! Orders are placed in batches, and changed one by one. Each order and each change has a key.

use std::{cell::Cell, net::SocketAddr, ops::Range, time::Duration};

use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use futures_util::future::try_join_all;
use http::Method;
use serde::Deserialize;
use serde_json::json;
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

/// What a store is filled with.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Filling {
    /// Orders with references, which are labelled and shipped
    Shipped,
    /// Orders that leave nothing in memory but their idempotency keys
    Keys,
}

#[derive(Deserialize)]
struct BatchReply {
    results: Vec<Placed>,
}

#[derive(Deserialize)]
struct Placed {
    order: Numbered,
}

#[derive(Deserialize)]
struct Numbered {
    id: u64,
}

/// Adds orders to the store of this node. `commit_until_shipped` is off afterwards.
pub async fn fill(node: SocketAddr, orders: u64, clients: u32, with: Filling) -> Result<()> {
    let ships = with == Filling::Shipped;
    let writer = || Writer {
        client: Client::new([node].into(), ATTEMPT_TIMEOUT),
        id: rand::random(),
        number: 0,
    };
    let policy = |is_on: bool| json!({"commit_until_shipped": is_on}).to_string();
    writer().write(Method::PUT, "/v1/policy/stock", policy(ships)).await?;
    for id in ITEMS {
        let item = json!({"title": "Item", "topic": "Misc", "price_cents": 100, "stock": orders});
        writer().write(Method::PUT, &format!("/v1/items/{id}"), item.to_string()).await?;
    }
    let next = Cell::new(0);
    try_join_all((0..clients).map(async |_| {
        let mut writer = writer();
        while next.get() < orders {
            let first = next.replace(orders.min(next.get() + BATCH));
            writer.sell(first..next.get(), ships).await?;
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

    async fn sell(&mut self, numbers: Range<u64>, ships: bool) -> Result<()> {
        let order = |number: u64| {
            let (item, key) = (ITEMS.start + number % (ITEMS.end - ITEMS.start), self.next_key());
            let lines = format!(r#""lines":[{{"item":{item},"quantity":1}}]"#);
            let reference = if ships { format!(r#","reference":"{key}""#) } else { String::new() };
            format!(r#"{{{lines},"idempotency_key":"{key}"{reference}}}"#)
        };
        let orders: Vec<String> = numbers.map(order).collect();
        let batch = format!(r#"{{"atomic":true,"orders":[{}]}}"#, orders.join(","));
        let reply = self.write(Method::POST, BATCH_PATH, batch).await?;
        let refusal = || format!("a batch is refused: {}", String::from_utf8_lossy(&reply.body));
        let BatchReply { results } = reply.json().with_context(refusal)?;
        ensure!(results.len() == orders.len(), refusal());
        for id in results.iter().map(|placed| placed.order.id).filter(|_| ships) {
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
