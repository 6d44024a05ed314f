//! Requests for the currency of the store.

use reqwest::Method;

use super::{Parts, Request};
use crate::api::MoneyPolicy;

/// Reads the currency of the store, with its decimals.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct GetCurrency;

impl GetCurrency {
    /// The request.
    pub fn new() -> Self {
        Self
    }
}

impl Request for GetCurrency {
    type Reply = MoneyPolicy;

    fn into_parts(self) -> Parts {
        Parts::new(Method::GET, &["policy", "money"])
    }
}

/// Sets or removes the currency of the store. Other decimals are refused while it has items.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct SetCurrency<'a> {
    wanted: &'a MoneyPolicy,
}

impl<'a> SetCurrency<'a> {
    /// A request for this currency.
    pub fn new(wanted: &'a MoneyPolicy) -> Self {
        Self { wanted }
    }
}

impl Request for SetCurrency<'_> {
    type Reply = MoneyPolicy;

    fn into_parts(self) -> Parts {
        Parts::new(Method::PUT, &["policy", "money"]).body(self.wanted)
    }
}
