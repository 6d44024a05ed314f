//! The first bodies of a cancellation and a return.

use serde::{Deserialize, Serialize};

use crate::api::object;

/// `POST /v1/orders/{id}/cancel`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CancelOrder {
    /// The reason; stored with the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reason: Option<String>,
}

/// `POST /v1/orders/{id}/return`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ReturnOrder {
    /// The returned items.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 100))]
    pub lines: Vec<ReturnedLine>,
    /// `true`: the units go back to the stock. `false`: they are written off as damaged.
    pub restock: bool,
    /// The refunded amount, in cents. Without it, the returned share of what the customer paid for
    /// the goods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub refund_cents: Option<u64>,
    /// The reason; stored with the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reason: Option<String>,
}

impl ReturnOrder {
    /// A return of these items.
    pub fn new(lines: impl IntoIterator<Item = ReturnedLine>, restock: bool) -> Self {
        Self { lines: lines.into_iter().collect(), restock, ..Self::default() }
    }

    /// Sets the refunded amount.
    #[must_use]
    pub fn refund_cents(self, cents: u64) -> Self {
        Self { refund_cents: Some(cents), ..self }
    }

    /// Sets the reason.
    #[must_use]
    pub fn reason(self, reason: impl Into<String>) -> Self {
        Self { reason: Some(reason.into()), ..self }
    }
}

/// Returned units of an item in a [`ReturnOrder`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ReturnedLine {
    /// The item number.
    pub item: u64,
    /// Units, at least 1.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 100_000_000u64))]
    pub quantity: u64,
}

impl ReturnedLine {
    /// Returned units of an item.
    pub fn new(item: u64, quantity: u64) -> Self {
        Self { item, quantity }
    }
}
