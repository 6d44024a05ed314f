//! The import of orders from the time before the store.

use serde::{Deserialize, Serialize};

use super::{Metadata, is_zero, object};

/// `POST /v1/orders/import`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PastOrders {
    /// The orders. Each is imported or refused by itself.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(max_items = 1000))]
    pub orders: Vec<PastOrder>,
    /// `true`: the source uses its numbers again, as a till that counts from 1 each day. Then an
    /// order is imported although the store has a similar one with its number at another time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub numbers_repeat: bool,
}

/// An order from the time before the store. Its values have the limits and rules of a new order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PastOrder {
    /// Its number in the source. The store recognizes its sale and each of its refunds by this
    /// number, their times and their contents. Only a hash is stored; use `reference` to find it.
    pub number: String,
    /// The time of the sale, RFC 3339.
    pub placed_at: String,
    /// Another reading of that time, with day and month exchanged. The order is refused if it was
    /// imported with this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub misread_at: Option<String>,
    /// The start of its day, if an earlier import may have read the date without the time. An equal
    /// order that was imported with this time is this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub date_alone: Option<String>,
    /// Up to 8 other orders of the source with this number, and a time near `placed_at` or
    /// `misread_at`. The store does not take this order for one of them.
    #[serde(default, deserialize_with = "object::list", skip_serializing_if = "Vec::is_empty")]
    pub namesakes: Vec<PastNamesake>,
    /// `true`: it refunds a sale that the store does not have. Its total must be 0, and its refunds
    /// may have any amount.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub credit_note: bool,
    /// The lines. They stay apart.
    #[serde(deserialize_with = "object::list")]
    pub lines: Vec<PastOrderLine>,
    /// The customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer: Option<String>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The shop's own label.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// Its sales channel; by default that of the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// The name of the location at which it was sold.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// The shop's own strings by key.
    #[serde(default, skip_serializing_if = "Metadata::is_empty")]
    // Without limits in the schema, because they refuse the order and not the request.
    #[cfg_attr(feature = "openapi", schema(value_type = HashMap<String, String>))]
    pub metadata: Metadata,
    /// An ISO 4217 code; by default the currency of the store, with its decimals.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// The decimals of the amounts in `currency`: 0, 2 or 3. Optional if the currency has two.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 255))]
    pub currency_decimals: Option<u8>,
    /// Discount on the whole order, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub discount_cents: Option<u64>,
    /// Shipping, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shipping_cents: Option<u64>,
    /// Tax, in cents; by default the sum of the taxes of the lines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_cents: Option<u64>,
    /// `true`: the prices include the tax, so it is not added to the total.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_included: Option<bool>,
    /// Refuse the order if its total is not this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_total_cents: Option<u64>,
    /// Its returns and refunds, and its cancellation.
    #[serde(default, deserialize_with = "object::list", skip_serializing_if = "Vec::is_empty")]
    pub refunds: Vec<PastRefund>,
    /// Its `index`, if it is from an export. Then only the same second is the same order, and the
    /// store that has exported it recognizes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exported_index: Option<u64>,
}

/// Another sale with the number of a [`PastOrder`], or for a credit note another credit note.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PastNamesake {
    /// Its time, RFC 3339.
    pub at: String,
    /// Its total, or the first refund of the credit note, in cents. If the store has another amount
    /// at that time, it may have booked the two orders as one, and refuses both.
    pub amount_cents: u64,
}

impl PastNamesake {
    /// The most that an order can name.
    pub const COUNT_MAX: usize = 8;

    /// An order with this time and amount.
    pub fn new(at: impl Into<String>, amount_cents: u64) -> Self {
        Self { at: at.into(), amount_cents }
    }
}

/// A line of a [`PastOrder`]. It needs one of `item`, `sku` and `title`. Its item need not exist.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PastOrderLine {
    /// The item number. The item with the `sku` has precedence. Without both it is 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
    /// The SKU at the time of the sale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// The title at the time of the sale; by default the present one, or else the SKU.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Units.
    pub quantity: u64,
    /// The price of one unit that the customer paid, in cents.
    pub unit_price_cents: u64,
    /// The price of one unit in the catalog of that time, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub catalog_price_cents: Option<u64>,
    /// Discount on all units of the line together, in cents.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub discount_cents: u64,
    /// Tax on all units of the line together, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_cents: Option<u64>,
}

/// A return, a refund without goods, or the cancellation of a [`PastOrder`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PastRefund {
    /// Its time, RFC 3339.
    pub at: String,
    /// `true`: it is the cancellation, which has no lines.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cancels: bool,
    /// The returned units.
    #[serde(default, deserialize_with = "object::list", skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<PastReturnLine>,
    /// The refunded amount, in cents; by default the share of the returned units, and for the
    /// cancellation all that is left.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refund_cents: Option<u64>,
    /// The tax in that amount, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_cents: Option<u64>,
    /// The reason.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// Returned units in a [`PastRefund`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PastReturnLine {
    /// The position of the line in the order, from 0.
    pub line: u64,
    /// Units.
    pub quantity: u64,
}

impl PastReturnLine {
    /// Units of the line at a position.
    pub fn new(line: u64, quantity: u64) -> Self {
        Self { line, quantity }
    }
}

/// The result of `POST /v1/orders/import`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PastOrdersReport {
    /// Whether this was a dry run, which changes nothing.
    pub dry_run: bool,
    /// New orders.
    pub created: u64,
    /// The number of the first new order; the others follow without gaps. Missing without any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_order: Option<u64>,
    /// Orders that the store had already.
    pub existing: u64,
    /// Refused orders.
    pub refused: u64,
    /// The reasons of the first 100 of them, by position.
    pub problems: Vec<PastOrderProblem>,
    /// The new orders that are credit notes with further refunds of an order that the store had.
    /// Missing without any.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub completed: u64,
    /// What the new orders add to the journal, by currency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sums: Option<Vec<PastOrderSums>>,
}

/// The amounts of imported orders in one currency.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PastOrderSums {
    /// An ISO 4217 code. Missing if neither the orders nor the store have one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// The decimals of its amounts. Missing if they are 2.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency_decimals: Option<u8>,
    /// What the customers paid, in cents.
    pub sales_cents: u64,
    /// The tax in that, in cents.
    pub sales_tax_cents: u64,
    /// What returns, refunds and cancellations gave back, in cents.
    pub refunded_cents: u64,
    /// The tax in that, in cents.
    pub refunded_tax_cents: u64,
}

/// The reason why an order was not imported.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PastOrderProblem {
    /// The position of the order in the request, from 0.
    pub position: u64,
    /// The RFC 6901 JSON pointer into the order; empty for all of it.
    pub pointer: String,
    /// What is wrong with it.
    pub detail: String,
}
