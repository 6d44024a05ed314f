//! Customers' personal data.

use serde::{Deserialize, Serialize};

/// `POST /v1/customers/erase`: the personal data to remove from orders and reservations.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct EraseCustomer {
    /// The customer, exactly as in the orders. This field is always erased.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub customer: String,
    /// `true`: erase the reference, too.
    #[serde(default)]
    pub reference: bool,
    /// `true`: erase the metadata, too.
    #[serde(default)]
    pub metadata: bool,
    /// The `next_cursor` of the previous reply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
    /// `true`: erase the reasons of cancellations and returns, too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reasons: bool,
}

impl EraseCustomer {
    /// Erases the customer alone.
    pub fn new(customer: impl Into<String>) -> Self {
        Self { customer: customer.into(), ..Self::default() }
    }
}

/// `POST /v1/orders/{id}/erase`: the personal data to remove from an order and its reservation. The
/// customer is always erased.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct EraseOrder {
    /// `true`: erase the reference, too, and those of the shipments.
    #[serde(default)]
    pub reference: bool,
    /// `true`: erase the metadata, too.
    #[serde(default)]
    pub metadata: bool,
    /// `true`: erase the reasons of its cancellation and its returns, too.
    #[serde(default)]
    pub reasons: bool,
}

/// The reply to an [`EraseCustomer`] or an [`EraseOrder`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ErasedCustomer {
    /// Number of changed orders.
    pub orders: u64,
    /// Number of changed reservations.
    pub reservations: u64,
    /// The `cursor` of the next request; null if nothing is left.
    pub next_cursor: Option<String>,
}

impl ErasedCustomer {
    /// A reply with all fields.
    #[doc(hidden)]
    pub fn new(orders: u64, reservations: u64, next_cursor: Option<String>) -> Self {
        Self { orders, reservations, next_cursor }
    }
}
