//! Changes of orders after their sale: cancellations, labels, metadata and returns.

use serde::{Deserialize, Serialize};

use super::{MetadataPatch, object};

/// `POST /v1/orders/{id}/cancel`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CancelOrder {
    /// The reason; stored with the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub reason: Option<String>,
}

/// `PATCH /v1/orders/{id}`: a merge patch (RFC 7396). Fields that are missing keep their values.
///
/// ```
/// use pygmy_client::api::PatchOrder;
///
/// let shipped = PatchOrder::default().label("shipped");
/// assert_eq!(serde_json::to_string(&shipped).unwrap(), r#"{"label":"shipped"}"#);
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PatchOrder {
    /// The shop's own label, for example its state of the order; null removes it.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schema(
        value_type = Option<String>,
        min_length = 1,
        max_length = 40,
        pattern = r"^[^\x00-\x1f\x7f-\x9f]+$"
    ))]
    pub label: Option<Option<String>>,
    /// Changes of the metadata: null removes a key, others keep their values. Null in place of the
    /// object removes all of them.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<MetadataPatch>))]
    pub metadata: Option<Option<MetadataPatch>>,
}

impl PatchOrder {
    /// Sets the label.
    #[must_use]
    pub fn label(self, label: impl Into<String>) -> Self {
        Self { label: Some(Some(label.into())), ..self }
    }

    /// Removes the label.
    #[must_use]
    pub fn without_label(self) -> Self {
        Self { label: Some(None), ..self }
    }

    /// Changes entries of the metadata, or removes all of them with `None`.
    #[must_use]
    pub fn metadata(self, patch: Option<MetadataPatch>) -> Self {
        Self { metadata: Some(patch), ..self }
    }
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
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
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

/// A return of units of an order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OrderReturn {
    /// The returned items.
    pub lines: Vec<OrderReturnLine>,
    /// Whether the units went back to the stock.
    pub restock: bool,
    /// The refunded amount, in cents.
    pub refund_cents: u64,
    /// The reason, if the request had one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Log time of the return, RFC 3339 UTC.
    pub returned_at: String,
}

impl OrderReturn {
    /// A return without a reason.
    #[doc(hidden)]
    pub fn new(
        lines: Vec<OrderReturnLine>,
        restock: bool,
        refund_cents: u64,
        returned_at: String,
    ) -> Self {
        Self { lines, restock, refund_cents, reason: None, returned_at }
    }
}

/// Returned units of an item in an [`OrderReturn`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OrderReturnLine {
    /// The item number.
    pub item: u64,
    /// Units.
    pub quantity: u64,
}

impl OrderReturnLine {
    /// Returned units of an item.
    #[doc(hidden)]
    pub fn new(item: u64, quantity: u64) -> Self {
        Self { item, quantity }
    }
}
