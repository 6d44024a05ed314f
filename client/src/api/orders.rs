//! Orders, as the store shows them.

use serde::{Deserialize, Serialize};

use super::{Metadata, OrderReturn, OrderShipment};

/// An order.
///
/// If the shop gave amounts, `total_cents` is what the customer pays: the sum of the lines' totals
/// − `discount_cents` + `shipping_cents` + `tax_cents`, unless `tax_included` is true.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Order))]
#[non_exhaustive]
pub struct OrderDetails {
    /// The order number: from 1, in log order. Only a restore skips numbers.
    pub id: u64,
    /// The sold items.
    pub lines: Vec<OrderLineDetails>,
    /// The total that the customer pays, in cents.
    pub total_cents: u64,
    /// The total at the prices of the catalog, in cents. Like `discount_cents`, `shipping_cents`,
    /// `tax_cents` and `tax_included`, missing if the shop gave no amounts: then it equals
    /// `total_cents`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub catalog_total_cents: Option<u64>,
    /// Discount on the whole order, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub discount_cents: Option<u64>,
    /// Shipping, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shipping_cents: Option<u64>,
    /// Tax, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_cents: Option<u64>,
    /// Whether the prices include the tax.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_included: Option<bool>,
    /// The currency of the store at the time of the sale, an ISO 4217 code. Missing if it had none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// The decimals of the amounts of this order. Missing if they are 2.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency_decimals: Option<u8>,
    /// `placed` or `cancelled`.
    pub status: String,
    /// The customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer: Option<String>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The shop's own strings by key. Missing if the order has none.
    #[serde(default, skip_serializing_if = "Metadata::is_empty")]
    pub metadata: Metadata,
    /// Log time of the sale, or its own time if it was imported; RFC 3339 UTC.
    pub placed_at: String,
    /// Log index of the sale.
    pub index: u64,
    /// The reservation that was confirmed with this order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reservation: Option<u64>,
    /// `cancelled`: log time of the cancellation, RFC 3339 UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancelled_at: Option<String>,
    /// `cancelled`: the reason, if the request had one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancel_reason: Option<String>,
    /// The shop's own label. Missing if the order has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// The sum of the refunds in `returns`, in cents. Missing without any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refunded_cents: Option<u64>,
    /// The returns and the refunds without goods, oldest first. Missing without any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub returns: Vec<OrderReturn>,
    /// `cancelled`: the amount that the cancellation has refunded, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancel_refund_cents: Option<u64>,
    /// `cancelled`: the tax in that amount, in cents. Missing if the order has no tax.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancel_tax_cents: Option<u64>,
    /// `waiting`: some units wait for stock. `ready`: all unshipped units are on the shelf.
    /// `shipped`: its shipments have all units. Missing if it is cancelled, or its units left the
    /// shelf without shipments.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fulfillment: Option<String>,
    /// The shipments, oldest first. Missing without any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shipments: Vec<OrderShipment>,
    /// Log index of the last change; the order's ETag. Missing from an earlier version.
    #[serde(default, skip_serializing_if = "super::is_zero")]
    pub version: u64,
    /// `true`: it is from the time before the store, and has moved no stock. Missing otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub imported: bool,
}

/// One line of an order or a reservation.
///
/// If the shop gave amounts, `total_cents` is `quantity` × `unit_price_cents` − `discount_cents`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = OrderLine))]
#[non_exhaustive]
pub struct OrderLineDetails {
    /// The item number.
    pub item: u64,
    /// The title at the time of the sale.
    pub title: String,
    /// Units.
    pub quantity: u64,
    /// The price of one unit that the customer pays, in cents.
    pub unit_price_cents: u64,
    /// The price of one unit in the catalog at the time of the sale, in cents. Like
    /// `discount_cents` and `total_cents`, missing if the shop gave no amounts for the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub catalog_price_cents: Option<u64>,
    /// Discount on all units of the line together, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub discount_cents: Option<u64>,
    /// The total of the line, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total_cents: Option<u64>,
    /// Units that the customer has returned. Missing if there are none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub returned: Option<u64>,
    /// The SKU at the time of the sale. Missing if the item had none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// The tax on the line, in cents. Missing if the shop gave none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_cents: Option<u64>,
    /// Units that wait for stock. Missing if there are none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backordered: Option<u64>,
    /// Units in shipments. Missing if there are none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shipped: Option<u64>,
}

/// `GET /v1/orders` with all fields of the orders.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = OrderPage))]
#[non_exhaustive]
pub struct OrderDetailsPage {
    /// The rows.
    pub orders: Vec<OrderDetails>,
    /// The `cursor` of the next page; null on the last page.
    pub next_cursor: Option<String>,
}

impl OrderDetailsPage {
    /// A page with all fields.
    #[doc(hidden)]
    pub fn new(orders: Vec<OrderDetails>, next_cursor: Option<String>) -> Self {
        Self { orders, next_cursor }
    }
}
