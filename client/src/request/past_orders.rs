//! The request that imports orders from the time before the store.

use reqwest::Method;

use super::{Parts, Request};
use crate::api::{PastOrders, PastOrdersReport};

/// Imports orders with their own dates. They move no stock, and none is imported twice.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct ImportOrders<'a> {
    body: &'a PastOrders,
    dry_run: bool,
}

impl<'a> ImportOrders<'a> {
    /// A request for these orders.
    pub fn new(body: &'a PastOrders) -> Self {
        Self { body, dry_run: false }
    }

    /// With `true` the store reports the effect, and changes nothing.
    #[must_use]
    pub fn dry_run(self, dry_run: bool) -> Self {
        Self { dry_run, ..self }
    }
}

impl Request for ImportOrders<'_> {
    type Reply = PastOrdersReport;

    fn into_parts(self) -> Parts<Self::Reply> {
        let parts = Parts::new(Method::POST, &["orders", "import"]);
        parts.query("dry_run", self.dry_run.then_some(true)).body(self.body)
    }
}
