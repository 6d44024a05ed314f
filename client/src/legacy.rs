//! The legacy API, whose values are all strings.

use std::collections::BTreeMap;

use reqwest::Url;
use serde::{Deserialize, Serialize};

use crate::{Client, ClientError, Failure, request::Parts};

/// `GET /search/{topic}/`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SearchReply {
    /// Item numbers by title.
    pub items: BTreeMap<String, String>,
}

/// `GET /lookup/{n}/` for an existing item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Lookup {
    /// The item number.
    pub item_number: String,
    /// The title.
    pub title: String,
    /// The topic.
    pub topic: String,
    /// The price.
    pub cost: String,
    /// Units that can be sold.
    pub stock: String,
    /// The time of the read, as an HTTP date.
    pub time: String,
}

/// The result of `GET /buy/{n}/`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Purchase {
    /// One unit was sold; this is the item after the sale.
    Bought(Lookup),
    /// The item is out of stock.
    OutOfStock,
    /// The item does not exist.
    NoSuchItem,
}

/// The reply to `GET /buy/{n}/`.
#[derive(Deserialize)]
struct BuyReply {
    #[serde(rename = "Result")]
    result: Option<String>,
    #[serde(flatten)]
    rest: serde_json::Map<String, serde_json::Value>,
}

/// These endpoints have a consistency level of their own. They reflect the session's log index.
impl Client {
    /// The items of a topic: item numbers by title.
    pub async fn search(&self, topic: &str) -> Result<BTreeMap<String, String>, ClientError> {
        Ok(self.execute(Parts::<SearchReply>::legacy(&["search", topic])).await?.items)
    }

    /// An item in the form of the legacy API; `None` if it does not exist.
    pub async fn lookup(&self, id: u64) -> Result<Option<Lookup>, ClientError> {
        let url = self.path(&["lookup", &id.to_string(), ""]);
        lookup_from(url, self.execute(Parts::legacy(&["lookup", &id.to_string()])).await?)
    }

    /// Buys one unit of an item. Retries are safe, because the request has an idempotency key.
    pub async fn buy(&self, id: u64) -> Result<Purchase, ClientError> {
        let url = self.path(&["buy", &id.to_string(), ""]);
        let request = Parts::legacy(&["buy", &id.to_string()]).writing();
        let reply: BuyReply = self.execute(request).await?;
        match reply.result.as_deref() {
            Some("0") => Ok(Purchase::OutOfStock),
            Some("1") => lookup_from(url, reply.rest)
                .map(|item| item.map_or(Purchase::NoSuchItem, Purchase::Bought)),
            _ => Ok(Purchase::NoSuchItem),
        }
    }
}

/// Decodes an item. An empty object means that it does not exist.
fn lookup_from(
    url: Url,
    fields: serde_json::Map<String, serde_json::Value>,
) -> Result<Option<Lookup>, ClientError> {
    if fields.is_empty() {
        return Ok(None);
    }
    serde_json::from_value(fields.into()).map(Some).map_err(|error| ClientError::Unexpected {
        url: url.into(),
        last: Failure::Body(format!("a reply that cannot be decoded: {error}")),
    })
}
