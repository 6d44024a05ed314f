//! Customers' personal data.

use serde::{Deserialize, Serialize};

/// `POST /v1/customers/erase`: removes a customer's personal data from orders and reservations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct EraseCustomer {
    /// The customer, exactly as in the orders. This field is always erased.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub customer: String,
    /// `false`: keep the references.
    #[serde(default = "erased")]
    pub reference: bool,
    /// `false`: keep the metadata.
    #[serde(default = "erased")]
    pub metadata: bool,
    /// The `next_cursor` of the previous reply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
    /// `false`: keep the reasons of cancellations, returns and refunds.
    #[serde(default = "erased")]
    pub reasons: bool,
    /// `true`: also erase an order that is still to be shipped, or a held reservation.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unshipped: bool,
}

/// Each field is erased unless the request keeps it.
fn erased() -> bool {
    true
}

impl EraseCustomer {
    /// Erases all personal data of a customer.
    pub fn new(customer: impl Into<String>) -> Self {
        let EraseOrder { reference, metadata, reasons, unshipped } = EraseOrder::default();
        Self { customer: customer.into(), reference, metadata, cursor: None, reasons, unshipped }
    }
}

impl Default for EraseCustomer {
    fn default() -> Self {
        Self::new("")
    }
}

/// `POST /v1/orders/{id}/erase`: removes the personal data from an order and its reservation. The
/// customer is always erased.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct EraseOrder {
    /// `false`: keep its reference, and those of its shipments, returns and refunds.
    #[serde(default = "erased")]
    pub reference: bool,
    /// `false`: keep the metadata.
    #[serde(default = "erased")]
    pub metadata: bool,
    /// `false`: keep the reasons of its cancellation, returns and refunds.
    #[serde(default = "erased")]
    pub reasons: bool,
    /// `true`: erase it even if it is still to be shipped.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unshipped: bool,
}

impl Default for EraseOrder {
    fn default() -> Self {
        Self { reference: erased(), metadata: erased(), reasons: erased(), unshipped: false }
    }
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
