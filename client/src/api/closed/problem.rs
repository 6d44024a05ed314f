//! Errors.

use serde::{Deserialize, Serialize};

use crate::api::{FieldError, LineProblem, ProblemDetails, WriteOutcome};

/// An error: RFC 9457 `application/problem+json`.
///
/// [`ProblemDetails`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Problem {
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
    /// The stable name that programs compare.
    pub code: String,
    /// On writes: whether the write took effect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outcome: Option<WriteOutcome>,
    /// Whether the same request may succeed later.
    pub retryable: bool,
    /// `out_of_stock`: the item that is short. `sku_taken`: the item that has the SKU.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
    /// `out_of_stock`: the order line (from 0) that is short.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<usize>,
    /// `out_of_stock`: requested units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requested: Option<u64>,
    /// `out_of_stock`: available units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub available: Option<u64>,
    /// `version_mismatch`: the present version of the item or of the policy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub current_version: Option<u64>,
    /// `wrong_state`: the status of the order or of the reservation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,
    /// `history_gone`: the smallest accepted value of `after`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oldest_after: Option<u64>,
    /// `malformed`, `invalid`: every wrong field, parameter or header.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<FieldError>,
}

impl ProblemDetails {
    /// The error with the current price and the refused lines, and without the other fields that
    /// later versions added.
    #[doc(hidden)]
    pub fn new(problem: Problem, price_cents: Option<u64>, lines: Vec<LineProblem>) -> Self {
        Self {
            kind: problem.kind,
            title: problem.title,
            status: problem.status,
            detail: problem.detail,
            instance: problem.instance,
            code: problem.code,
            outcome: problem.outcome,
            retryable: problem.retryable,
            item: problem.item,
            line: problem.line,
            requested: problem.requested,
            available: problem.available,
            price_cents,
            lines,
            current_version: problem.current_version,
            state: problem.state,
            order: None,
            columns: Vec::new(),
            limits: Vec::new(),
            advice: Vec::new(),
            oldest_after: problem.oldest_after,
            errors: problem.errors,
        }
    }
}

impl From<ProblemDetails> for Problem {
    fn from(problem: ProblemDetails) -> Self {
        Self {
            kind: problem.kind,
            title: problem.title,
            status: problem.status,
            detail: problem.detail,
            instance: problem.instance,
            code: problem.code,
            outcome: problem.outcome,
            retryable: problem.retryable,
            item: problem.item,
            line: problem.line,
            requested: problem.requested,
            available: problem.available,
            current_version: problem.current_version,
            state: problem.state,
            oldest_after: problem.oldest_after,
            errors: problem.errors,
        }
    }
}

/// Both types describe the same document and have one schema.
#[cfg(feature = "openapi")]
impl utoipa::PartialSchema for Problem {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::schema::Schema> {
        ProblemDetails::schema()
    }
}

#[cfg(feature = "openapi")]
impl utoipa::ToSchema for Problem {
    fn name() -> std::borrow::Cow<'static, str> {
        ProblemDetails::name()
    }

    fn schemas(
        schemas: &mut Vec<(String, utoipa::openapi::RefOr<utoipa::openapi::schema::Schema>)>,
    ) {
        ProblemDetails::schemas(schemas);
    }
}
