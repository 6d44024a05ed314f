//! Orders.

use serde::{Deserialize, Serialize};

#[cfg(doc)]
use crate::api::OrderDetailsPage;
use crate::api::{
    Metadata, NewOrderBody, NewOrderLineBody, OrderDetails, OrderLineDetails, object,
};

/// `POST /v1/orders`.
///
/// [`NewOrderBody`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewOrder {
    /// The ordered items; all lines are sold, or none.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 100))]
    pub lines: Vec<NewOrderLine>,
    /// The customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub customer: Option<String>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reference: Option<String>,
}

impl From<NewOrder> for NewOrderBody {
    fn from(NewOrder { lines, customer, reference }: NewOrder) -> Self {
        let lines = lines.into_iter().map(NewOrderLineBody::from).collect();
        Self { lines, customer, reference, ..Self::default() }
    }
}

/// One line of a [`NewOrder`].
///
/// [`NewOrderLineBody`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewOrderLine {
    /// The item number.
    pub item: u64,
    /// Units, at least 1.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 1_000_000u64))]
    pub quantity: u64,
    /// Refuse the order if the item's price is not this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub expected_price_cents: Option<u64>,
}

impl From<NewOrderLine> for NewOrderLineBody {
    fn from(NewOrderLine { item, quantity, expected_price_cents }: NewOrderLine) -> Self {
        Self { item: Some(item), quantity, expected_price_cents, ..Self::default() }
    }
}

/// An order.
///
/// [`OrderDetails`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Order {
    /// The order number: from 1, in log order. Only a restore skips numbers.
    pub id: u64,
    /// The sold items.
    pub lines: Vec<OrderLine>,
    /// Sum of the lines, in cents.
    pub total_cents: u64,
    /// `placed` or `cancelled`.
    pub status: String,
    /// The customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer: Option<String>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// Log time of the sale, RFC 3339 UTC.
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
}

/// One line of an [`Order`].
///
/// [`OrderLineDetails`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OrderLine {
    /// The item number.
    pub item: u64,
    /// The title at the time of the sale.
    pub title: String,
    /// Units.
    pub quantity: u64,
    /// Price of one unit at the time of the sale, in cents.
    pub unit_price_cents: u64,
}

impl From<Order> for OrderDetails {
    fn from(order: Order) -> Self {
        Self {
            id: order.id,
            lines: order.lines.into_iter().map(OrderLineDetails::from).collect(),
            total_cents: order.total_cents,
            catalog_total_cents: None,
            discount_cents: None,
            shipping_cents: None,
            tax_cents: None,
            tax_included: None,
            currency: None,
            currency_decimals: None,
            status: order.status,
            customer: order.customer,
            reference: order.reference,
            metadata: Metadata::default(),
            placed_at: order.placed_at,
            index: order.index,
            reservation: order.reservation,
            cancelled_at: order.cancelled_at,
            cancel_reason: order.cancel_reason,
            label: None,
            refunded_cents: None,
            returns: Vec::new(),
            ..Default::default()
        }
    }
}

impl From<OrderDetails> for Order {
    fn from(order: OrderDetails) -> Self {
        Self {
            id: order.id,
            lines: order.lines.into_iter().map(OrderLine::from).collect(),
            total_cents: order.total_cents,
            status: order.status,
            customer: order.customer,
            reference: order.reference,
            placed_at: order.placed_at,
            index: order.index,
            reservation: order.reservation,
            cancelled_at: order.cancelled_at,
            cancel_reason: order.cancel_reason,
        }
    }
}

impl From<OrderLine> for OrderLineDetails {
    fn from(OrderLine { item, title, quantity, unit_price_cents }: OrderLine) -> Self {
        Self {
            item,
            title,
            quantity,
            unit_price_cents,
            catalog_price_cents: None,
            discount_cents: None,
            total_cents: None,
            returned: None,
            ..Default::default()
        }
    }
}

impl From<OrderLineDetails> for OrderLine {
    fn from(line: OrderLineDetails) -> Self {
        let OrderLineDetails { item, title, quantity, unit_price_cents, .. } = line;
        Self { item, title, quantity, unit_price_cents }
    }
}

/// `GET /v1/orders`.
///
/// [`OrderDetailsPage`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OrderPage {
    /// The rows.
    pub orders: Vec<Order>,
    /// The `cursor` of the next page; null on the last.
    pub next_cursor: Option<String>,
}
