//! Orders, as the store shows them.

use serde::{Deserialize, Serialize};

use super::Metadata;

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
    /// Log index of the last change; the order's ETag.
    #[serde(default, skip_serializing_if = "super::is_zero")]
    pub version: u64,
    /// `true`: it is from the time before the store, and has moved no stock. Missing otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub imported: bool,
    /// `true`: it had happened elsewhere when it was reported. Missing otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub already_sold: bool,
    /// The shipments that were taken back, oldest first. Missing without any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shipments_taken_back: Vec<OrderShipment>,
    /// The token that has written it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// The sales channel.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// When it has happened, RFC 3339 UTC, if the request says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// The name of the token that has cancelled it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancel_actor: Option<String>,
    /// The caller's own reference of the cancellation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancel_reference: Option<String>,
    /// When it was cancelled, RFC 3339 UTC, if the request says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancel_happened_at: Option<String>,
    /// What edits have added, oldest first. Missing without any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub additions: Vec<super::OrderAddition>,
    /// `true`: it is a channel order, whose units only its reports change. Missing otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stock_only: bool,
    /// Where it has happened, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// The location to which its units are bound. Missing for the pool.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup_location: Option<String>,
    /// For a channel order: the reported SKUs that no item has. Nothing is booked for them. Missing
    /// if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown_skus: Vec<String>,
}

/// One line of an order or a reservation.
///
/// If the shop gave amounts, `total_cents` is `quantity` × `unit_price_cents` − `discount_cents`.
/// A number of units is missing if it is 0.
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
    /// Units that the customer has returned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub returned: Option<u64>,
    /// The SKU at the time of the sale. Missing if the item had none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// The tax on the line, in cents. Missing if the shop gave none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_cents: Option<u64>,
    /// Units that wait for stock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backordered: Option<u64>,
    /// Units in shipments.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shipped: Option<u64>,
    /// Units that still need a shipment, including `backordered` ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to_ship: Option<u64>,
    /// Units that were cancelled by themselves, not with the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancelled: Option<u64>,
    /// In a reservation: the `backordered` units that it had on the shelf, and has lost to a count
    /// or to a sale elsewhere.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub short: Option<u64>,
    /// That of the item at the time of the sale. Missing if it was the same as `track_stock`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requires_shipping: Option<bool>,
}

/// `GET /v1/orders` with all fields of the orders.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = OrderPage))]
#[non_exhaustive]
pub struct OrderDetailsPage {
    /// The rows.
    pub orders: Vec<OrderDetails>,
    /// The `cursor` of the next page; null on the last.
    pub next_cursor: Option<String>,
}

impl OrderDetailsPage {
    /// A page with all fields.
    #[doc(hidden)]
    pub fn new(orders: Vec<OrderDetails>, next_cursor: Option<String>) -> Self {
        Self { orders, next_cursor }
    }
}

/// Units of an order that left the shelf together.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OrderShipment {
    /// The shipped units.
    pub lines: Vec<OrderShipmentLine>,
    /// The reference, if the request had one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// Log time of the shipment, RFC 3339 UTC.
    pub shipped_at: String,
    /// Log index of the shipment: the `Pygmy-Index` of its reply.
    pub index: u64,
    /// In `shipments_taken_back`: the log time of that, RFC 3339 UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub taken_back_at: Option<String>,
    /// The token that has written it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// When it has happened, RFC 3339 UTC, if the request says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// Where it has happened, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// Without a `location`: the units that have left other locations than `main`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub origins: Vec<super::ShipmentOrigin>,
}

/// Units of a line in a shipment or a refund.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OrderShipmentLine {
    /// The position of the line in the order, from 0.
    pub line: u32,
    /// The item number.
    pub item: u64,
    /// Units.
    pub quantity: u64,
}

/// A return of units of an order, or a refund without any.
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
    /// Its `id` in the journal.
    #[serde(default)]
    pub id: String,
    /// Log index of the return: the `Pygmy-Index` of its reply.
    #[serde(default)]
    pub index: u64,
    /// The tax in the refund, in cents. Missing if the order has no tax.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_cents: Option<u64>,
    /// The unshipped units that were cancelled with this refund. Missing without any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cancelled_lines: Vec<OrderShipmentLine>,
    /// The units that it pays back without moving them. Missing without any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refunded_lines: Vec<OrderShipmentLine>,
    /// `true`: it pays back the shipping. Missing otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shipping: bool,
    /// The reference, if the request had one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The token that has written it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// When it has happened, RFC 3339 UTC, if the request says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// Where it has happened, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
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
        Self { lines, restock, refund_cents, returned_at, ..Self::default() }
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
    /// The position of the line in the order, from 0. Missing if the item has one line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<u32>,
    /// `false` if the units were to go back to the stock, but the item was deleted or has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restocked: Option<bool>,
}

impl OrderReturnLine {
    /// Returned units of an item.
    #[doc(hidden)]
    pub fn new(item: u64, quantity: u64) -> Self {
        Self { item, quantity, ..Self::default() }
    }
}
