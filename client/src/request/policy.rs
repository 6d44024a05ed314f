//! Requests for the policy, the currency, the time zone and the stock policy.

use reqwest::Method;

use super::{Parts, Request};
use crate::{
    api::{MoneyPolicy, Policy, StockPolicy, StoreTimeZone},
    send::Reply,
};

requests! {
    /// Reads the currency of the store, with its decimals.
    GetCurrency() -> MoneyPolicy { Parts::new(Method::GET, &["policy", "money"]) }

    /// Sets or removes the currency of the store. Other decimals are refused while it has items.
    SetCurrency<'a>(wanted: &'a MoneyPolicy) -> MoneyPolicy {
        Parts::new(Method::PUT, &["policy", "money"]).body(wanted)
    }

    /// Reads the time zone of the store.
    GetTimeZone() -> StoreTimeZone { Parts::new(Method::GET, &["policy", "time-zone"]) }

    /// Sets or removes the time zone of the store.
    SetTimeZone<'a>(wanted: &'a StoreTimeZone) -> StoreTimeZone {
        Parts::new(Method::PUT, &["policy", "time-zone"]).body(wanted)
    }

    /// Reads when sold units leave the shelf.
    GetStockPolicy() -> StockPolicy { Parts::new(Method::GET, &["policy", "stock"]) }

    /// Sets when the units of new orders leave the shelf.
    PutStockPolicy<'a>(policy: &'a StockPolicy) -> StockPolicy {
        Parts::new(Method::PUT, &["policy", "stock"]).body(policy)
    }

    /// Reads the policy, which holds the replicated settings.
    GetPolicy() -> PolicyInForce {
        Parts { decode: with_version, ..Parts::new(Method::GET, &["policy"]) }
    }

    /// Replaces all settings of the policy.
    SetPolicy<'a>(policy: &'a Policy) -> PolicyInForce {
        Parts { decode: with_version, ..Parts::new(Method::PUT, &["policy"]).body(policy) }
    }
}

/// The policy, with its version.
#[derive(Debug, Clone, PartialEq, Eq, serde::Deserialize)]
pub struct PolicyInForce {
    /// The log index of its last change.
    pub version: u64,
    /// The settings.
    pub policy: Policy,
}

/// The policy of a reply, with the version in its ETag. An ETag that cannot be parsed gives version
/// 0, which no policy has: a conditional write with it is refused, not applied blindly.
fn with_version(reply: &Reply) -> serde_json::Result<PolicyInForce> {
    Ok(PolicyInForce { version: reply.etag.unwrap_or(0), policy: reply.json()? })
}
