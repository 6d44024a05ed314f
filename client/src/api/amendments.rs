//! Changes of orders after their sale: texts, shipments, returns, refunds and cancellations.

use serde::{Deserialize, Serialize};

use super::{MetadataPatch, object};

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
    #[cfg_attr(
        feature = "openapi",
        schema(value_type = Option<String>, min_length = 1, max_length = 40)
    )]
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
    /// The corrected customer; null removes it.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(
        feature = "openapi",
        schema(value_type = Option<String>, min_length = 1, max_length = 200)
    )]
    pub customer: Option<Option<String>>,
    /// The corrected reference; null removes it.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(
        feature = "openapi",
        schema(value_type = Option<String>, min_length = 1, max_length = 200)
    )]
    pub reference: Option<Option<String>>,
    /// Moves the unshipped units to this location, or with null to the pool, if they are available
    /// there.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(
        feature = "openapi",
        schema(value_type = Option<String>, pattern = "^[A-Za-z0-9_-]{1,64}$")
    )]
    pub pickup_location: Option<Option<String>>,
}

impl PatchOrder {
    /// Sets the label.
    #[must_use]
    pub fn label(self, label: impl Into<String>) -> Self {
        Self { label: Some(Some(label.into())), ..self }
    }

    /// Corrects the customer, or removes it with `None`.
    #[must_use]
    pub fn customer(self, customer: Option<String>) -> Self {
        Self { customer: Some(customer), ..self }
    }

    /// Corrects the reference, or removes it with `None`.
    #[must_use]
    pub fn reference(self, reference: Option<String>) -> Self {
        Self { reference: Some(reference), ..self }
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

/// Units of an order line, in a shipment, a return, a cancellation or a refund.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ReturnedLine))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct LineUnits {
    /// The item number. One of `item`, `sku` and `line` names the line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
    /// The SKU that the line shows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub sku: Option<String>,
    /// The position of the line, from 0. Needed if its item is in several lines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 999))]
    pub line: Option<u32>,
    /// Units, at least 1.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 1_000_000_000u64))]
    pub quantity: u64,
}

impl LineUnits {
    /// The line of the item with a number.
    pub fn of_item(item: u64, quantity: u64) -> Self {
        Self { item: Some(item), quantity, ..Self::default() }
    }

    /// The line with a SKU.
    pub fn of_sku(sku: impl Into<String>, quantity: u64) -> Self {
        Self { sku: Some(sku.into()), quantity, ..Self::default() }
    }

    /// The line at a position, from 0.
    pub fn of_line(line: u32, quantity: u64) -> Self {
        Self { line: Some(line), quantity, ..Self::default() }
    }
}

/// `POST /v1/orders/{id}/ship`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ShipOrder {
    /// The shipped units. Without lines, all that are not shipped yet.
    #[serde(default, deserialize_with = "object::list", skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 1000))]
    pub lines: Vec<LineUnits>,
    /// The caller's own reference, such as a tracking number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reference: Option<String>,
    /// `true`: the parcel has left, so units that wait for stock are accepted, too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub already_shipped: bool,
    /// Unless it is `false`, the order gets only one change of this kind with this `reference`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unique_reference: Option<bool>,
    /// When it has happened, RFC 3339 with an offset; by default now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// Where it has happened; by default at the token's location.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub location: Option<String>,
}

impl ShipOrder {
    /// A shipment of these units. The default has all that are not shipped yet.
    pub fn new(lines: impl IntoIterator<Item = LineUnits>) -> Self {
        Self { lines: lines.into_iter().collect(), ..Self::default() }
    }

    /// Sets the caller's own reference.
    #[must_use]
    pub fn reference(self, reference: impl Into<String>) -> Self {
        Self { reference: Some(reference.into()), ..self }
    }
}

/// `POST /v1/orders/{id}/cancel`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = CancelOrder))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct CancelBody {
    /// The reason; stored with the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reason: Option<String>,
    /// The refunded amount, in cents. Without it, all that is left of the payment, or the share
    /// of the unshipped units if the customer keeps shipped ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub refund_cents: Option<u64>,
    /// The tax in the refund, in cents. Without it, the share of the tax of the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub tax_cents: Option<u64>,
    /// Only these unshipped units; the order stays placed. Without it, the whole order.
    #[serde(default, deserialize_with = "given_lines", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false, min_items = 1, max_items = 1000))]
    pub lines: Option<Vec<LineUnits>>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reference: Option<String>,
    /// Unless it is `false`, the order gets only one change of this kind with this `reference`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unique_reference: Option<bool>,
    /// When it has happened, RFC 3339 with an offset; by default now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// Where it has happened; without it, at the location of the sale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub location: Option<String>,
}

/// Refuses null, because a program that has found no lines must not cancel the whole order.
fn given_lines<'de, D: serde::Deserializer<'de>>(
    from: D,
) -> Result<Option<Vec<LineUnits>>, D::Error> {
    object::list(from).map(Some)
}

impl CancelBody {
    /// Cancels only these units.
    #[must_use]
    pub fn lines(self, lines: impl IntoIterator<Item = LineUnits>) -> Self {
        Self { lines: Some(lines.into_iter().collect()), ..self }
    }

    /// Sets the refunded amount.
    #[must_use]
    pub fn refund_cents(self, cents: u64) -> Self {
        Self { refund_cents: Some(cents), ..self }
    }

    /// Sets the tax in the refund.
    #[must_use]
    pub fn tax_cents(self, cents: u64) -> Self {
        Self { tax_cents: Some(cents), ..self }
    }

    /// Sets the reason.
    #[must_use]
    pub fn reason(self, reason: impl Into<String>) -> Self {
        Self { reason: Some(reason.into()), ..self }
    }
}

/// `POST /v1/orders/{id}/return`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ReturnOrder))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ReturnBody {
    /// The returned units. Without lines it is a refund alone, which needs `refund_cents`.
    #[serde(default, deserialize_with = "object::list", skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 1000))]
    pub lines: Vec<LineUnits>,
    /// Required with `lines`. `true`: the units go back to the stock. `false`: they are written
    /// off as damaged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restock: Option<bool>,
    /// The refunded amount, in cents. Without it, the returned share of what the customer paid for
    /// the goods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub refund_cents: Option<u64>,
    /// The tax in the refund, in cents. Without it, the share of the tax of the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub tax_cents: Option<u64>,
    /// The reason; stored with the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reason: Option<String>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reference: Option<String>,
    /// Unless it is `false`, the order gets only one change of this kind with this `reference`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unique_reference: Option<bool>,
    /// When it has happened, RFC 3339 with an offset; by default now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// Where it has happened; by default at the token's location.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub location: Option<String>,
}

impl ReturnBody {
    /// A return of these units.
    pub fn new(lines: impl IntoIterator<Item = LineUnits>, restock: bool) -> Self {
        Self { lines: lines.into_iter().collect(), restock: Some(restock), ..Self::default() }
    }

    /// A refund without goods.
    pub fn refund(cents: u64) -> Self {
        Self::default().refund_cents(cents)
    }

    /// Sets the refunded amount.
    #[must_use]
    pub fn refund_cents(self, cents: u64) -> Self {
        Self { refund_cents: Some(cents), ..self }
    }

    /// Sets the tax in the refund.
    #[must_use]
    pub fn tax_cents(self, cents: u64) -> Self {
        Self { tax_cents: Some(cents), ..self }
    }

    /// Sets the reason.
    #[must_use]
    pub fn reason(self, reason: impl Into<String>) -> Self {
        Self { reason: Some(reason.into()), ..self }
    }
}

/// `POST /v1/orders/{id}/refund`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct RefundOrder {
    /// The units that are paid back. They stay where they are.
    #[serde(default, deserialize_with = "object::list", skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(max_items = 1000))]
    pub lines: Vec<LineUnits>,
    /// `true`: the shipping is paid back.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shipping: bool,
    /// The refunded amount, in cents. Without it, all that is unrefunded of `lines` and `shipping`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 1_000_000_000_000u64))]
    pub refund_cents: Option<u64>,
    /// The tax in the refund, in cents. Without it, that of `lines` and `shipping`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub tax_cents: Option<u64>,
    /// The reason; stored with the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reason: Option<String>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reference: Option<String>,
    /// Unless it is `false`, the order gets only one change of this kind with this `reference`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unique_reference: Option<bool>,
    /// When it has happened, RFC 3339 with an offset; by default now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// Where it has happened; without it, at the location of the sale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub location: Option<String>,
}

impl RefundOrder {
    /// A refund of these units, and perhaps of the shipping.
    pub fn new(lines: impl IntoIterator<Item = LineUnits>, shipping: bool) -> Self {
        Self { lines: lines.into_iter().collect(), shipping, ..Self::default() }
    }
}

/// `POST /v1/orders/{id}/unship`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct UnshipOrder {
    /// The `index` of one of the order's `shipments`.
    pub shipment: u64,
}

/// `POST /v1/returns`: goods that come back without a known sale.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewReturn {
    /// The returned units, each by `item` or `sku`.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(min_items = 1, max_items = 1000))]
    pub lines: Vec<LineUnits>,
    /// `true`: the units go back to the stock.
    pub restock: bool,
    /// The refunded amount, in cents.
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub refund_cents: u64,
    /// The tax in it, in cents; 0 if left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub tax_cents: Option<u64>,
    /// The caller's own reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reference: Option<String>,
    /// Unless it is `false`, only one such return is booked with this `reference`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unique_reference: Option<bool>,
    /// The sales channel; without it, that of the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub channel: Option<String>,
    /// When it has happened, RFC 3339 with an offset; by default now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// Where it has happened; by default at the token's location.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub location: Option<String>,
}

impl NewReturn {
    /// A return of these units for this amount.
    pub fn new(
        lines: impl IntoIterator<Item = LineUnits>,
        restock: bool,
        refund_cents: u64,
    ) -> Self {
        Self { lines: lines.into_iter().collect(), restock, refund_cents, ..Self::default() }
    }

    /// Sets the tax in the refund.
    #[must_use]
    pub fn tax_cents(self, cents: u64) -> Self {
        Self { tax_cents: Some(cents), ..self }
    }
}
