//! The errors of endpoints, as sets of codes. Statuses and descriptions come from the table of
//! [`Code`].

use std::collections::BTreeMap;

use pygmy_client::api::ProblemDetails;
use pygmy_http::problem::{CONTENT_TYPE_PROBLEM, Code};
use utoipa::{
    IntoResponses, ToSchema,
    openapi::{
        Content, HeaderBuilder, Ref, RefOr, Response, ResponseBuilder,
        schema::{ObjectBuilder, Type},
    },
};

use super::shapes::Bought;

/// Declares types that stand for sets of codes in `responses(...)`. Two sets of the same endpoint
/// must not share a status: the second would replace the first.
macro_rules! problems {
    ($($(#[$doc:meta])* $name:ident: $($code:ident),+;)+) => {$(
        $(#[$doc])*
        pub(crate) enum $name {}

        impl IntoResponses for $name {
            fn responses() -> BTreeMap<String, RefOr<Response>> {
                responses(&[$(Code::$code),+])
            }
        }
    )+};
}

problems! {
    /// Requests that read the state.
    ReadErrors: Malformed, IndexAhead, NotAcceptable, RateLimited, HeadersTooLarge, Internal,
        NoLeader, Overloaded, TooStale, ShuttingDown, Recovering, Timeout;
    /// Requests that change the state.
    WriteErrors: Malformed, CrossOrigin, NotAcceptable, IdempotencyKeyReused, KeyForgotten, Invalid,
        RateLimited, HeadersTooLarge, Internal, NoLeader, LeadershipLost, Overloaded, ShuttingDown,
        Recovering, Maintenance, Timeout, DiskFull;
    /// Requests that use neither the state nor the log.
    StatelessErrors: Malformed, RateLimited, HeadersTooLarge, Internal, Overloaded;
    /// Requests with another method than `GET` that do not change the state.
    CrossOriginErrors: CrossOrigin;
    /// Requests with a body.
    BodyErrors: TooLarge, UnsupportedMediaType;
    /// Requests that name an object.
    NotFoundErrors: NotFound;
    /// Writes that need stock or a certain state.
    ConflictErrors: OutOfStock, WrongState;
    /// Writes that order or reserve items.
    OrderConflictErrors: OutOfStock, PriceChanged, WrongState, NotForSale, CustomerLimitExceeded;
    /// A new order.
    SaleConflictErrors: OutOfStock, PriceChanged, WrongState, NotForSale, CustomerLimitExceeded,
        ReferenceTaken, ReferenceReused;
    /// Facts about orders.
    FactConflictErrors: WrongState, ReferenceTaken, ReferenceReused;
    /// Changes of stock.
    StockConflictErrors: OutOfStock, WrongState, ReferenceTaken, ReferenceReused;
    /// A patch of an order, which can also move it.
    PatchConflictErrors: OutOfStock, WrongState, CustomerLimitExceeded;
    /// The confirmation of a reservation.
    ConfirmConflictErrors: WrongState, CustomerLimitExceeded, ReferenceTaken, ReferenceReused,
        RefundRequired;
    /// The hold of a channel order.
    HoldConflictErrors: OutOfStock, PriceChanged, WrongState, NotForSale, CustomerLimitExceeded,
        ReferenceTaken, ReferenceReused, RevisionConflict;
    /// The report of a channel order.
    ReportConflictErrors: WrongState, ReferenceTaken, ReferenceReused, RevisionConflict;
    /// Writes that set the attributes of an item.
    ItemConflictErrors: OutOfStock, WrongState, SkuTaken;
    /// Writes that need a certain state of their object.
    WrongStateErrors: WrongState;
    /// Requests with a precondition.
    PreconditionErrors: VersionMismatch;
    /// Requests for pruned history or removed endpoints.
    GoneErrors: HistoryGone, Replaced;
}

/// One response for each status of these codes.
fn responses(codes: &[Code]) -> BTreeMap<String, RefOr<Response>> {
    let mut by_status: BTreeMap<u16, Vec<Code>> = BTreeMap::new();
    for code in codes {
        by_status.entry(code.status().as_u16()).or_default().push(*code);
    }
    by_status
        .into_iter()
        .map(|(status, codes)| (status.to_string(), RefOr::T(response(status, &codes))))
        .collect()
}

/// The errors of the legacy endpoint `GET /buy/{n}/`: those of a write, but with status 503 the
/// body can have the legacy form.
pub(crate) enum BuyErrors {}

impl IntoResponses for BuyErrors {
    fn responses() -> BTreeMap<String, RefOr<Response>> {
        let mut responses = WriteErrors::responses();
        if let Some(RefOr::T(unavailable)) = responses.get_mut("503") {
            let bought = Ref::from_schema_name(Bought::name());
            unavailable
                .content
                .insert("application/json".to_owned(), Content::new(Some(bought)).into());
            for (name, description) in [
                ("Pygmy-Code", "The error code, if the body is not a problem document."),
                (
                    "Pygmy-Outcome",
                    "The outcome of the write, if the body is not a problem document.",
                ),
            ] {
                let header = HeaderBuilder::new()
                    .schema(Some(ObjectBuilder::new().schema_type(Type::String)))
                    .description(Some(description));
                unavailable.headers.insert(name.to_owned(), header.build().into());
            }
        }
        responses
    }
}

fn response(status: u16, codes: &[Code]) -> Response {
    let describe = |code: &Code| format!("`{}`: {}", code.as_str(), code.title());
    let descriptions: Vec<_> = codes.iter().map(describe).collect();
    let problem = Ref::from_schema_name(ProblemDetails::name());
    let response = ResponseBuilder::new()
        .description(descriptions.join(". "))
        .content(CONTENT_TYPE_PROBLEM, Content::new(Some(problem)));
    match status {
        429 | 503 => {
            let seconds = ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(0));
            let header = HeaderBuilder::new()
                .schema(Some(seconds))
                .description(Some("Seconds to wait before a retry."));
            response.header("Retry-After", header.build()).build()
        }
        _ => response.build(),
    }
}
