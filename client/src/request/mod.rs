//! The requests of [`Client::execute`]: one type for each endpoint.
//!
//! A request borrows its body, so the same value can be sent again with the same key.

mod cluster_settings;
mod currency;
mod journal;
mod machines;
mod order_changes;
mod orders;
mod past_orders;
mod purge;
mod reservations;
mod stock;
#[cfg(test)]
mod tests;

use reqwest::{
    Method,
    header::{HeaderMap, HeaderValue, IF_MATCH},
};
use serde::{Serialize, de::DeserializeOwned};

use self::sealed::Parts;
pub use self::{
    cluster_settings::{GetClusterSettings, PatchClusterSettings},
    currency::{GetCurrency, SetCurrency},
    journal::{JournalFilter, ListJournal, ListJournalDays},
    machines::{CreateJoinToken, GetMachines, RevokeJoinToken, RotateSecret},
    order_changes::{Cancel, EraseOrder, Return, Ship},
    orders::{CancelOrder, GetOrder, ListOrders, PatchOrder, PlaceOrder, PlaceOrders, ReturnOrder},
    past_orders::ImportOrders,
    purge::{GetPurge, StartPurge},
    reservations::{
        Confirm, Extend, GetReservation, ListReservations, Release, ReplaceLines, Reserve,
    },
    stock::{ChangeStockOfSku, GetItems, GetStockPolicy, PutStockPolicy},
};
pub use crate::request_error::RequestError;
use crate::{Client, Pending, decode, send::Call};

/// A request to one endpoint. Only this crate implements it.
pub trait Request: Sized {
    /// The body of a successful reply.
    type Reply: DeserializeOwned;

    /// The same write with the caller's own idempotency key, under which it is applied at most
    /// once. Without one, each call of [`Client::execute`] generates a key. A read ignores it.
    ///
    /// An earlier process may have used the key, so the outcome is unknown unless the store decides
    /// the write. [`Client::prepare`] also protects a retry after the store has forgotten the key.
    fn with_key(self, key: &str) -> WithKey<'_, Self> {
        WithKey { request: self, key }
    }

    /// The same request, refused with `version_mismatch` unless its item, order or reservation
    /// still has this `version`.
    fn if_version(self, version: u64) -> IfVersion<Self> {
        IfVersion { request: self, version }
    }

    #[doc(hidden)]
    fn into_parts(self) -> Parts;
}

/// The result of [`Request::if_version`].
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct IfVersion<R> {
    request: R,
    version: u64,
}

impl<R: Request> Request for IfVersion<R> {
    type Reply = R::Reply;

    fn into_parts(self) -> Parts {
        let mut parts = self.request.into_parts();
        let tag = HeaderValue::try_from(format!("\"{}\"", self.version));
        parts.headers.insert(IF_MATCH, tag.expect("digits in quotes are a header value"));
        parts
    }
}

/// The result of [`Request::with_key`].
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct WithKey<'a, R> {
    request: R,
    key: &'a str,
}

impl<R: Request> Request for WithKey<'_, R> {
    type Reply = R::Reply;

    fn into_parts(self) -> Parts {
        Parts { key: Some(self.key.to_owned()), ..self.request.into_parts() }
    }
}

/// Other crates cannot name this type, so they cannot implement [`Request`].
mod sealed {
    use reqwest::{Method, header::HeaderMap};

    /// A request without the address of a store. Every method but `GET` is a write.
    #[derive(Debug)]
    pub struct Parts {
        pub(super) method: Method,
        pub(super) segments: Vec<String>,
        pub(super) query: Vec<(&'static str, String)>,
        pub(super) headers: HeaderMap,
        pub(super) body: Option<Vec<u8>>,
        pub(super) key: Option<String>,
    }
}

impl Parts {
    /// A request for the path with these segments below `/v1`.
    fn new(method: Method, segments: &[&str]) -> Self {
        let segments = ["v1"].iter().chain(segments).map(|segment| (*segment).to_owned()).collect();
        let (query, headers) = (Vec::new(), HeaderMap::new());
        Self { method, segments, query, headers, body: None, key: None }
    }

    fn query(mut self, name: &'static str, value: Option<impl ToString>) -> Self {
        self.query.extend(value.map(|value| (name, value.to_string())));
        self
    }

    fn body(self, body: &impl Serialize) -> Self {
        let body = serde_json::to_vec(body).expect("the types of the API are JSON objects");
        Self { body: Some(body), ..self }
    }
}

impl Client {
    /// Sends a request, and retries it until it has a final reply or its time is over. All attempts
    /// of a write have the same idempotency key.
    ///
    /// ```no_run
    /// use pygmy_client::api::{NewOrderBody, NewOrderLineBody};
    /// use pygmy_client::request::{PlaceOrder, Request, RequestError};
    ///
    /// # async fn example(store: pygmy_client::Client) -> Result<(), RequestError> {
    /// let order = NewOrderBody::new([NewOrderLineBody::of_item(5, 1).expected_price_cents(999)]);
    /// match store.execute(PlaceOrder::new(&order).with_key("order-4711")).await {
    ///     Ok(order) => println!("order {}", order.id),
    ///     Err(error) => match error.refusal().and_then(|problem| problem.price_cents) {
    ///         Some(cents) => println!("not placed: the item costs {cents} cents now"),
    ///         None => return Err(error),
    ///     },
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn execute<R: Request>(&self, request: R) -> Result<R::Reply, RequestError> {
        self.execute_dated(request, None).await
    }

    pub(super) async fn execute_dated<R: Request>(
        &self,
        request: R,
        resumed: Option<&Pending>,
    ) -> Result<R::Reply, RequestError> {
        let call = self.call(request.into_parts());
        let (url, key) = (call.url.clone(), call.key.clone());
        let reply = self.send_dated(call, resumed).await?;
        decode(&url, &reply, key.as_deref()).map_err(|error| RequestError::undecodable(error, key))
    }

    fn call(&self, parts: Parts) -> Call {
        let Parts { method, segments, query, mut headers, body, key } = parts;
        let mut url = self.path(&segments.iter().map(String::as_str).collect::<Vec<_>>());
        for (name, value) in query {
            url.query_pairs_mut().append_pair(name, &value);
        }
        let key = if method == Method::GET {
            headers.extend(self.read_headers());
            None
        } else {
            Some(key.unwrap_or_else(|| self.unused_key()))
        };
        Call { method, url, headers, body, key }
    }
}
