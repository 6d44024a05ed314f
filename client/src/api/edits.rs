//! Orders that grow.

use serde::{Deserialize, Serialize};

use super::{LineUnits, NewOrderLineBody, object};

/// `POST /v1/orders/{id}/edit`.
///
/// Without amounts of their own, added lines cost what the removed units did, as far as they are
/// worth the same in the catalog. The rest has the prices of the catalog. Without any tax, they
/// have the rate of the removed units, or else that of the order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct EditOrder {
    /// Each becomes a further line of the order.
    #[serde(default, deserialize_with = "object::list", skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 1000))]
    pub add: Vec<NewOrderLineBody>,
    /// Unshipped units, which are cancelled and refunded.
    #[serde(default, deserialize_with = "object::list", skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 1000))]
    pub remove: Vec<LineUnits>,
    /// Discount on the addition, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub discount_cents: Option<u64>,
    /// Further shipping, in cents. It needs no added lines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub shipping_cents: Option<u64>,
    /// Tax on the addition, in cents. The order's `tax_included` applies to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub tax_cents: Option<u64>,
    /// The refund for the removed units, in cents. Without it, their share of the payment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub refund_cents: Option<u64>,
    /// The tax in that refund, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub refund_tax_cents: Option<u64>,
    /// A reservation whose units the added lines take first, if it is still held.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reservation: Option<u64>,
    /// `true`: the added units are sold already, so they are never refused for stock.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub already_sold: bool,
    /// The caller's own reference of this edit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reference: Option<String>,
    /// Unless it is `false`, the order gets only one edit with this `reference`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unique_reference: Option<bool>,
    /// Why the units are removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reason: Option<String>,
}

impl EditOrder {
    /// An edit that adds and removes these units.
    pub fn new(
        add: impl IntoIterator<Item = NewOrderLineBody>,
        remove: impl IntoIterator<Item = LineUnits>,
    ) -> Self {
        Self {
            add: add.into_iter().collect(),
            remove: remove.into_iter().collect(),
            ..Self::default()
        }
    }
}

/// What an edit has added to an order. The order's own amounts include it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OrderAddition {
    /// The positions of its lines in the order.
    pub lines: Vec<u32>,
    /// What the customer pays for it, in cents.
    pub total_cents: u64,
    /// The tax in that amount, in cents.
    pub tax_cents: u64,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The token that has written it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// Log index of the edit. The refund for its removed units has the same.
    pub index: u64,
    /// Log time of the edit, RFC 3339 UTC.
    pub at: String,
}
