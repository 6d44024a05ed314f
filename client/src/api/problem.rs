//! The JSON form of errors (RFC 9457).

use serde::{Deserialize, Serialize};

use super::{Advice, ImportColumn, OrderDetails};

/// Whether a write took effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum WriteOutcome {
    /// It took effect.
    Applied,
    /// It did not take effect, and will not.
    NotApplied,
    /// It may have taken effect, or may yet. A retry with the same idempotency key is safe and
    /// returns the result.
    Unknown,
}

/// An error.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Problem))]
#[non_exhaustive]
pub struct ProblemDetails {
    /// `about:blank#<code>`: a stable name of the kind of problem.
    #[serde(rename = "type")]
    pub kind: String,
    /// The kind of problem, for people.
    pub title: String,
    /// The HTTP status.
    pub status: u16,
    /// What went wrong with this request, and what to do next.
    pub detail: String,
    /// The request's id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instance: Option<String>,
    /// The stable name that programs compare. Later versions may add names.
    pub code: String,
    /// On writes: whether the write took effect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outcome: Option<WriteOutcome>,
    /// Whether the same request may succeed later.
    pub retryable: bool,
    /// The item that is short, unknown or has another price. `sku_taken`: the item that has the
    /// SKU.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
    /// For a hold: the SKU of the refused line, as the request has written it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// The order line (from 0) that is refused. Of several ones, the first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<usize>,
    /// `out_of_stock`, `customer_limit_exceeded`: requested units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requested: Option<u64>,
    /// `out_of_stock`: available units. `customer_limit_exceeded`: those left for the customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub available: Option<u64>,
    /// `price_changed`: the current price of the item, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price_cents: Option<u64>,
    /// Every refused line of an order or a reservation, if there are several. The problem itself
    /// has the fields of the first one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<LineProblem>,
    /// `version_mismatch`: the present version of the object.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub current_version: Option<u64>,
    /// `wrong_state`: the status of the order or of the reservation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,
    /// `wrong_state` for a reservation that was confirmed before: its order. `reference_taken`: the
    /// order that has the reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<OrderDetails>,
    /// `history_gone`: the smallest accepted value of `after`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oldest_after: Option<u64>,
    /// `malformed`, `invalid`: every wrong field, parameter or header.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<FieldError>,
    /// `malformed`, for an import whose header is unclear: the columns of the table, with the
    /// fields that are certain.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub columns: Vec<ImportColumn>,
    /// `invalid`: the allowed range of fields that are outside it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub limits: Vec<FieldLimit>,
    /// The parts of `detail` that say what to do.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub advice: Vec<Advice>,
}

/// The range of a number, or of the bytes of a text.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct FieldLimit {
    /// As in `errors`.
    pub pointer: String,
    /// Inclusive.
    pub min: u64,
    /// Inclusive.
    pub max: u64,
}

impl FieldLimit {
    #[doc(hidden)]
    pub fn new(pointer: impl Into<String>, min: u64, max: u64) -> Self {
        Self { pointer: pointer.into(), min, max }
    }
}

/// A refused line of an order or a reservation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct LineProblem {
    /// The line, from 0.
    pub line: usize,
    /// Its item.
    pub item: u64,
    /// For a hold: its SKU, as the request has written it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// `out_of_stock`, `price_changed`, `not_for_sale`, `customer_limit_exceeded` or `not_found`.
    /// Later versions may add names.
    pub code: String,
    /// `out_of_stock`, `customer_limit_exceeded`: requested units, of all lines with this item
    /// together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requested: Option<u64>,
    /// `out_of_stock`: available units. `customer_limit_exceeded`: those left for the customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub available: Option<u64>,
    /// `price_changed`: the current price of the item, in cents.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price_cents: Option<u64>,
}

impl LineProblem {
    /// A refused line without the fields that only some codes have.
    #[doc(hidden)]
    pub fn new(line: usize, item: u64, code: &str) -> Self {
        Self { line, item, code: code.to_owned(), ..Self::default() }
    }
}

/// A wrong field, parameter or header of a request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FieldError {
    /// RFC 6901 JSON pointer into the body, or the name of a parameter or header.
    pub pointer: String,
    /// What is wrong with it.
    pub detail: String,
}
