//! The request that places an order.

use serde::{Deserialize, Serialize};

use super::{Metadata, object};

/// `POST /v1/orders`.
///
/// The amounts are those that the shop charges. The total of a line is `quantity` ×
/// `unit_price_cents` − `discount_cents`. The total of the order is the sum of its lines −
/// `discount_cents` + `shipping_cents` + `tax_cents`, unless `tax_included` is true.
///
/// ```
/// use pygmy_client::api::{NewOrderBody, NewOrderLineBody};
///
/// let order = NewOrderBody::new([NewOrderLineBody::of_sku("RR-1", 2)]).customer("ada");
/// assert_eq!(order.lines[0].quantity, 2);
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewOrder))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewOrderBody {
    /// The ordered items; all lines are sold, or none.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 1000))]
    pub lines: Vec<NewOrderLineBody>,
    /// The customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub customer: Option<String>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reference: Option<String>,
    /// Discount on the whole order, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub discount_cents: Option<u64>,
    /// Shipping, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub shipping_cents: Option<u64>,
    /// Tax, in cents. If lines have one, their sum and the tax on shipping; by default their sum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub tax_cents: Option<u64>,
    /// `true`: the prices include the tax, so it is not added to the total.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_included: Option<bool>,
    /// Refuse the order if its total is not this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_total_cents: Option<u64>,
    /// The shop's own strings by key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Metadata>,
    /// `true`: lines of the same item stay apart, each with its own amounts. Otherwise they are
    /// merged.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub separate_lines: bool,
    /// `true`: the sale has happened, as at a marketplace. It is never refused for stock, and takes
    /// units from reservations if it must.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub already_sold: bool,
    /// With `already_sold`: the customer has the goods, as at a till. It also takes units from
    /// unshipped orders, and needs no shipment.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub handed_over: bool,
    /// Whether it is refused if an order has this `reference`; by default only with `already_sold`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unique_reference: Option<bool>,
    /// The sales channel; without it, that of the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub channel: Option<String>,
    /// With `already_sold`: the time of the sale, RFC 3339 with an offset.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// With `handed_over`: the location of the goods; without it, that of the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub location: Option<String>,
    /// Binds all units to this location, where the customer gets them; without it, to the pool.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub pickup_location: Option<String>,
}

impl NewOrderBody {
    /// An order with these lines.
    pub fn new(lines: impl IntoIterator<Item = NewOrderLineBody>) -> Self {
        Self { lines: lines.into_iter().collect(), ..Self::default() }
    }

    /// Keeps lines of the same item apart.
    #[must_use]
    pub fn separate_lines(self) -> Self {
        Self { separate_lines: true, ..self }
    }

    /// Sets the customer.
    #[must_use]
    pub fn customer(self, customer: impl Into<String>) -> Self {
        Self { customer: Some(customer.into()), ..self }
    }

    /// Sets the caller's own reference.
    #[must_use]
    pub fn reference(self, reference: impl Into<String>) -> Self {
        Self { reference: Some(reference.into()), ..self }
    }

    /// Binds it to the location where the customer gets the goods.
    #[must_use]
    pub fn pickup_location(self, name: impl Into<String>) -> Self {
        Self { pickup_location: Some(name.into()), ..self }
    }

    /// Sets the discount on the whole order.
    #[must_use]
    pub fn discount_cents(self, cents: u64) -> Self {
        Self { discount_cents: Some(cents), ..self }
    }

    /// Sets the shipping.
    #[must_use]
    pub fn shipping_cents(self, cents: u64) -> Self {
        Self { shipping_cents: Some(cents), ..self }
    }

    /// Sets the tax, and whether the prices include it.
    #[must_use]
    pub fn tax_cents(self, cents: u64, included: bool) -> Self {
        Self { tax_cents: Some(cents), tax_included: Some(included), ..self }
    }

    /// Sets the total that the order must have.
    #[must_use]
    pub fn expected_total_cents(self, cents: u64) -> Self {
        Self { expected_total_cents: Some(cents), ..self }
    }

    /// Sets the metadata.
    #[must_use]
    pub fn metadata(self, metadata: Metadata) -> Self {
        Self { metadata: Some(metadata), ..self }
    }

    /// Sets a reference that no order may have yet.
    #[must_use]
    pub fn unique_reference(self, reference: impl Into<String>) -> Self {
        Self { unique_reference: Some(true), ..self.reference(reference) }
    }

    /// Says that the sale has happened, and whether the customer has the goods.
    #[must_use]
    pub fn already_sold(self, handed_over: bool) -> Self {
        Self { already_sold: true, handed_over, ..self }
    }
}

/// One line of a [`NewOrderBody`]. Either `item` or `sku` names the item.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewOrderLine))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewOrderLineBody {
    /// The item number. Required without `sku`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
    /// In place of `item`: the SKU that the item has when the order is placed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub sku: Option<String>,
    /// Units, at least 1.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 1_000_000u64))]
    pub quantity: u64,
    /// Refuse the order if the item's price is not this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub expected_price_cents: Option<u64>,
    /// The price of a unit that the customer pays, in cents. Without it, that of the catalog. Only
    /// for orders: a reservation gets its amounts when it is confirmed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub unit_price_cents: Option<u64>,
    /// Discount on all units of the line together, in cents. Only for orders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub discount_cents: Option<u64>,
    /// Tax on all units of the line together, in cents. It is a part of `tax_cents` of the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub tax_cents: Option<u64>,
    /// In place of `discount_cents`: the total of the line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub total_cents: Option<u64>,
}

impl NewOrderLineBody {
    /// Units of the item with a number.
    pub fn of_item(item: u64, quantity: u64) -> Self {
        Self { item: Some(item), quantity, ..Self::default() }
    }

    /// Units of the item with a SKU.
    pub fn of_sku(sku: impl Into<String>, quantity: u64) -> Self {
        Self { sku: Some(sku.into()), quantity, ..Self::default() }
    }

    /// Sets the price that the item must have.
    #[must_use]
    pub fn expected_price_cents(self, cents: u64) -> Self {
        Self { expected_price_cents: Some(cents), ..self }
    }

    /// Sets the price of a unit that the customer pays.
    #[must_use]
    pub fn unit_price_cents(self, cents: u64) -> Self {
        Self { unit_price_cents: Some(cents), ..self }
    }

    /// Sets the discount on all units of the line together.
    #[must_use]
    pub fn discount_cents(self, cents: u64) -> Self {
        Self { discount_cents: Some(cents), ..self }
    }

    /// Sets the tax on all units of the line together.
    #[must_use]
    pub fn tax_cents(self, cents: u64) -> Self {
        Self { tax_cents: Some(cents), ..self }
    }
}
