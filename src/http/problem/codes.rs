//! The table of error codes: the status of each, its title, and whether a retry may succeed.
//!
//! Handlers never set the status of an error themselves, or they would drift from the documented
//! table.

use http::StatusCode;
use pygmy_client::attempts;

/// The kind of an error, on which clients branch. Its name in the interface is [`Code::as_str`] and
/// never changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Code {
    /// The request does not have the documented form: no JSON, a wrong type, an unknown field.
    Malformed,
    /// The request names a log index that does not exist yet.
    IndexAhead,
    /// The token is missing or unknown.
    Unauthenticated,
    /// The token lacks the scope.
    Forbidden,
    /// The request would change something and comes from a web page of another origin.
    CrossOrigin,
    /// The item, order, reservation or route does not exist.
    NotFound,
    /// The route does not support this method.
    MethodNotAllowed,
    /// The route supports none of the media types that the client accepts.
    NotAcceptable,
    /// The body is longer than the limit.
    TooLarge,
    /// The route does not support the media type of the body.
    UnsupportedMediaType,
    /// The header section is longer than the limit.
    HeadersTooLarge,
    /// Fewer units are available than the order requests.
    OutOfStock,
    /// The order or the reservation is not in a state that allows this.
    WrongState,
    /// The price of an item is not the one that the order expects.
    PriceChanged,
    /// Another item has the SKU.
    SkuTaken,
    /// The item is inactive.
    NotForSale,
    /// The customer would have more units of an item than its limit allows.
    CustomerLimitExceeded,
    /// An order has the reference that was to be unique.
    ReferenceTaken,
    /// An expired reservation cannot be sold any more, so its payment must be refunded.
    RefundRequired,
    /// A revision of a channel order was reported with other lines, or is too low for a hold.
    RevisionConflict,
    /// A reference that was to be unique belongs to another fact, so this one is not booked.
    ReferenceReused,
    /// An endpoint of the legacy API that has been replaced.
    Replaced,
    /// The requested changes are older than the retained ones.
    HistoryGone,
    /// The precondition in `If-Match` or `If-None-Match` failed.
    VersionMismatch,
    /// The idempotency key belongs to another request.
    IdempotencyKeyReused,
    /// The store may have forgotten the key of an earlier attempt.
    KeyForgotten,
    /// The request is well-formed, but a value is out of range.
    Invalid,
    /// The client has exceeded its rate limit.
    RateLimited,
    /// The cluster has no leader; the write was not proposed.
    NoLeader,
    /// The leader lost its leadership while the write was in flight.
    LeadershipLost,
    /// The server has reached a limit.
    Overloaded,
    /// The replica lags further behind than the client accepts.
    TooStale,
    /// The server is shutting down.
    ShuttingDown,
    /// An operator has closed the store for writes.
    Maintenance,
    /// The node has restarted and has not caught up with the state that it may have shown before.
    Recovering,
    /// The store has a lasting warning. Only `/alertz` says so.
    NeedsOperator,
    /// No reply within the deadline.
    Timeout,
    /// The disk is full: writes are refused, reads are served.
    DiskFull,
    /// An internal error; the log has the details.
    Internal,
}

/// A row of the table: a [`Code`] in HTTP.
struct Row {
    name: &'static str,
    status: StatusCode,
    title: &'static str,
    /// Whether the same request may succeed later.
    retryable: bool,
}

const fn row(name: &'static str, status: StatusCode, title: &'static str, retryable: bool) -> Row {
    Row { name, status, title, retryable }
}

impl Code {
    /// All codes, in the order of the documented table.
    pub const ALL: [Self; 39] = [
        Self::Malformed,
        Self::IndexAhead,
        Self::Unauthenticated,
        Self::Forbidden,
        Self::CrossOrigin,
        Self::NotFound,
        Self::MethodNotAllowed,
        Self::NotAcceptable,
        Self::TooLarge,
        Self::UnsupportedMediaType,
        Self::HeadersTooLarge,
        Self::OutOfStock,
        Self::WrongState,
        Self::PriceChanged,
        Self::SkuTaken,
        Self::NotForSale,
        Self::CustomerLimitExceeded,
        Self::ReferenceTaken,
        Self::RefundRequired,
        Self::RevisionConflict,
        Self::ReferenceReused,
        Self::Replaced,
        Self::HistoryGone,
        Self::VersionMismatch,
        Self::IdempotencyKeyReused,
        Self::KeyForgotten,
        Self::Invalid,
        Self::RateLimited,
        Self::NoLeader,
        Self::LeadershipLost,
        Self::Overloaded,
        Self::TooStale,
        Self::ShuttingDown,
        Self::Maintenance,
        Self::Recovering,
        Self::NeedsOperator,
        Self::Timeout,
        Self::DiskFull,
        Self::Internal,
    ];

    fn row(self) -> Row {
        use StatusCode as S;
        match self {
            Self::Malformed => row("malformed", S::BAD_REQUEST, "Malformed request", false),
            Self::IndexAhead => {
                row("index_ahead", S::BAD_REQUEST, "Index beyond the end of the log", false)
            }
            Self::Unauthenticated => {
                row("unauthenticated", S::UNAUTHORIZED, "Authentication required", false)
            }
            Self::Forbidden => row("forbidden", S::FORBIDDEN, "Not allowed", false),
            Self::CrossOrigin => row("cross_origin", S::FORBIDDEN, "Cross-origin request", false),
            Self::NotFound => row("not_found", S::NOT_FOUND, "Not found", false),
            Self::MethodNotAllowed => {
                row("method_not_allowed", S::METHOD_NOT_ALLOWED, "Method not allowed", false)
            }
            Self::NotAcceptable => {
                row("not_acceptable", S::NOT_ACCEPTABLE, "Not acceptable", false)
            }
            Self::TooLarge => row("too_large", S::PAYLOAD_TOO_LARGE, "Body too large", false),
            Self::UnsupportedMediaType => row(
                "unsupported_media_type",
                S::UNSUPPORTED_MEDIA_TYPE,
                "Unsupported media type",
                false,
            ),
            Self::HeadersTooLarge => row(
                "headers_too_large",
                S::REQUEST_HEADER_FIELDS_TOO_LARGE,
                "Headers too large",
                false,
            ),
            Self::OutOfStock => row("out_of_stock", S::CONFLICT, "Out of stock", false),
            Self::WrongState => row("wrong_state", S::CONFLICT, "Wrong state", false),
            Self::PriceChanged => row("price_changed", S::CONFLICT, "Price changed", false),
            Self::SkuTaken => row("sku_taken", S::CONFLICT, "SKU taken", false),
            Self::NotForSale => row("not_for_sale", S::CONFLICT, "Item not for sale", false),
            Self::CustomerLimitExceeded => row(
                "customer_limit_exceeded",
                S::CONFLICT,
                "Limit for each customer exceeded",
                false,
            ),
            Self::ReferenceTaken => row("reference_taken", S::CONFLICT, "Reference taken", false),
            Self::RefundRequired => row("refund_required", S::CONFLICT, "Refund required", false),
            Self::RevisionConflict => {
                row("revision_conflict", S::CONFLICT, "Revision conflict", false)
            }
            Self::ReferenceReused => {
                row("reference_reused", S::CONFLICT, "Reference reused", false)
            }
            Self::Replaced => row("replaced", S::GONE, "Replaced", false),
            Self::HistoryGone => row("history_gone", S::GONE, "History gone", false),
            Self::VersionMismatch => {
                row("version_mismatch", S::PRECONDITION_FAILED, "Version mismatch", false)
            }
            Self::IdempotencyKeyReused => row(
                "idempotency_key_reused",
                S::UNPROCESSABLE_ENTITY,
                "Idempotency key reused",
                false,
            ),
            Self::KeyForgotten => row(
                attempts::KEY_FORGOTTEN,
                S::UNPROCESSABLE_ENTITY,
                "Idempotency key forgotten",
                false,
            ),
            Self::Invalid => row("invalid", S::UNPROCESSABLE_ENTITY, "Invalid value", false),
            Self::RateLimited => {
                row("rate_limited", S::TOO_MANY_REQUESTS, "Too many requests", true)
            }
            Self::NoLeader => row("no_leader", S::SERVICE_UNAVAILABLE, "No leader", true),
            Self::LeadershipLost => {
                row("leadership_lost", S::SERVICE_UNAVAILABLE, "Leadership lost", true)
            }
            Self::Overloaded => row("overloaded", S::SERVICE_UNAVAILABLE, "Overloaded", true),
            Self::TooStale => row("too_stale", S::SERVICE_UNAVAILABLE, "Too stale", true),
            Self::ShuttingDown => {
                row("shutting_down", S::SERVICE_UNAVAILABLE, "Shutting down", true)
            }
            Self::Maintenance => row("maintenance", S::SERVICE_UNAVAILABLE, "Maintenance", true),
            Self::Recovering => row("recovering", S::SERVICE_UNAVAILABLE, "Recovering", true),
            Self::NeedsOperator => {
                row("needs_operator", S::SERVICE_UNAVAILABLE, "Needs an operator", true)
            }
            Self::Timeout => row("timeout", S::GATEWAY_TIMEOUT, "Timeout", true),
            Self::DiskFull => row("disk_full", S::INSUFFICIENT_STORAGE, "Disk full", true),
            // Another replica, or this one after its restart, may well answer.
            Self::Internal => row("internal", S::INTERNAL_SERVER_ERROR, "Internal error", true),
        }
    }

    /// The code's name in the interface.
    pub fn as_str(self) -> &'static str {
        self.row().name
    }

    /// The HTTP status.
    pub fn status(self) -> StatusCode {
        self.row().status
    }

    /// The title of the problem.
    pub fn title(self) -> &'static str {
        self.row().title
    }

    /// Whether the same request may succeed later.
    pub fn retryable(self) -> bool {
        self.row().retryable
    }

    /// The code with this name in the interface.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|code| code.as_str() == name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn code_names_are_unique_and_parse_back() {
        for code in Code::ALL {
            assert_eq!(Code::parse(code.as_str()), Some(code));
        }
        let mut names: Vec<_> = Code::ALL.iter().map(|code| code.as_str()).collect();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), Code::ALL.len());
        assert_eq!(Code::parse("nonsense"), None);
    }

    #[test]
    fn codes_have_their_documented_statuses() {
        let expected: &[(u16, &[&str])] = &[
            (400, &["malformed", "index_ahead"]),
            (401, &["unauthenticated"]),
            (403, &["forbidden", "cross_origin"]),
            (404, &["not_found"]),
            (405, &["method_not_allowed"]),
            (406, &["not_acceptable"]),
            (409, &["out_of_stock", "wrong_state", "price_changed", "sku_taken"]),
            (409, &["not_for_sale", "customer_limit_exceeded", "refund_required"]),
            (409, &["reference_taken", "reference_reused", "revision_conflict"]),
            (410, &["replaced", "history_gone"]),
            (412, &["version_mismatch"]),
            (413, &["too_large"]),
            (415, &["unsupported_media_type"]),
            (422, &["idempotency_key_reused", "idempotency_key_forgotten", "invalid"]),
            (429, &["rate_limited"]),
            (431, &["headers_too_large"]),
            (500, &["internal"]),
            (
                503,
                &[
                    "no_leader",
                    "leadership_lost",
                    "overloaded",
                    "too_stale",
                    "shutting_down",
                    "maintenance",
                    "recovering",
                    "needs_operator",
                ],
            ),
            (504, &["timeout"]),
            (507, &["disk_full"]),
        ];
        let mut seen = 0;
        for (status, names) in expected {
            for name in *names {
                let code = Code::parse(name).unwrap_or_else(|| panic!("{name} is missing"));
                assert_eq!(code.status().as_u16(), *status, "{name}");
                seen += 1;
            }
        }
        assert_eq!(seen, Code::ALL.len());
    }
}
