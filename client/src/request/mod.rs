//! The requests of [`Client::execute`]: one type for each endpoint.
//!
//! A request borrows its body, so the same value can be sent again with the same key.

#[macro_use]
mod declare;

mod changes;
mod channel_orders;
mod cluster;
mod items;
mod journal;
mod locations;
mod machines;
mod order_changes;
mod orders;
mod parts;
mod past_orders;
pub(crate) mod policy;
mod reservations;
mod stock;
#[cfg(test)]
mod tests;
mod tokens;

use serde::de::DeserializeOwned;

pub(crate) use self::parts::Parts;
pub use self::{
    changes::ListChanges,
    channel_orders::{
        DismissUnknownSkus, GetChannelOrder, GetStock, HoldChannelOrder, ListChannelOrders,
        ListChannels, ListStockChanges, ReportChannelOrder,
    },
    cluster::{
        ChangeMember, GetCluster, GetClusterSettings, GetPurge, PatchClusterSettings, RaiseLevel,
        SetMaintenance, StartPurge, Verify,
    },
    items::{
        AddCodes, CreateItem, CreateItems, DeleteItem, GetAvailability, GetItem, GetItems,
        GetPrices, ListItems, ListTopics, SetItem, Take, UpdateItem, UpdateItemOfSku,
    },
    journal::{GetLosses, GetSales, JournalFilter, ListJournal, ListJournalDays},
    locations::{BookTransfer, DeleteLocation, ListLocations, SetLocation},
    machines::{CreateJoinToken, GetMachines, RevokeJoinToken, RotateSecret},
    order_changes::{Cancel, Edit, EraseOrder, Refund, Return, Ship, Unship},
    orders::{
        GetOpenOrders, GetOrder, GetParcels, ListOrders, PatchOrder, PlaceOrder, PlaceOrders,
        ReturnWithoutOrder,
    },
    past_orders::ImportOrders,
    policy::{
        GetCurrency, GetPolicy, GetStockPolicy, GetTimeZone, PutStockPolicy, SetCurrency,
        SetPolicy, SetTimeZone,
    },
    reservations::{
        Confirm, Extend, GetReservation, ListReservations, Release, ReplaceLines, Reserve,
    },
    stock::{
        AdjustStock, BookStock, CheckStockFile, DismissWithheld, ListLedgerDetails, ListPapers,
    },
    tokens::{GetIdentity, IssueToken, ListTokens, RevokeToken, SignIn},
};
pub use crate::request_error::RequestError;
use crate::{Client, Pending, Precondition, decode};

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

    /// The same request, refused with `version_mismatch` unless its item, order, reservation or
    /// policy still has this `version`.
    fn if_version(self, version: u64) -> IfVersion<Self> {
        IfVersion { request: self, version }
    }

    #[doc(hidden)]
    fn into_parts(self) -> Parts<Self::Reply>;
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

    fn into_parts(self) -> Parts<Self::Reply> {
        self.request.into_parts().only_if(Precondition::Version(self.version))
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

    fn into_parts(self) -> Parts<Self::Reply> {
        Parts { key: Some(self.key.to_owned()), ..self.request.into_parts() }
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
        let parts = request.into_parts();
        let key = parts.key.as_deref();
        parts.check_path().map_err(|error| self.not_sent(error, key))?;
        let (read_reply, call) = (parts.decode, parts.into_call(self));
        let (url, key) = (call.url.clone(), call.key.clone());
        let reply = self.send(call, resumed).await?;
        decode(&url, &reply, key.as_deref(), read_reply)
            .map_err(|error| RequestError::undecodable(error, key))
    }
}
