//! Errors of the node and refusals of the store, as HTTP errors.

use axum::response::{IntoResponse, Response};
use pygmy_client::api::{Advice, FieldLimit, LineProblem, WriteOutcome};
use pygmy_http::{
    problem::{ApiError, Code},
    request_id,
};
use pygmy_raft::{
    node::{Freshness, ReadError},
    proposal::{Reply, WriteError},
};
use pygmy_storage::model::{
    Fulfillment, LocationRefusal, NameKind, OrderStatus, Outcome, RefusedLine, Rejection,
    StockroomRefusal, TokenRefusal, WrongState,
};

use crate::{
    Node,
    render::{time, with_write_headers},
};

/// Marks the error of a write that has no log entry.
pub(super) fn not_applied(error: ApiError) -> ApiError {
    error.outcome(WriteOutcome::NotApplied)
}

/// The error of a read that got no view.
pub(super) fn read_error(error: &ReadError, freshness: Freshness) -> ApiError {
    match error {
        ReadError::NoLeader => ApiError::new(
            Code::NoLeader,
            "No leader confirmed the read in time. Retry, or read with consistency=stale.",
        ),
        ReadError::Behind { wanted, have } => {
            let detail =
                format!("This replica is at index {have} and did not reach {wanted} in time.");
            match freshness {
                Freshness::Linearizable => ApiError::new(Code::Timeout, detail),
                Freshness::AtIndex(_) | Freshness::Stale(_) => {
                    ApiError::new(Code::TooStale, detail)
                }
            }
        }
        ReadError::TooStale { staleness_ms } => {
            let age = staleness_ms.map_or("of unknown age".to_owned(), |ms| format!("{ms} ms old"));
            let detail = format!(
                "The state of this replica is {age}, and the request sets a lower limit. Send it \
                 to another node."
            );
            ApiError::new(Code::TooStale, detail)
        }
        ReadError::Recovering => ApiError::new(
            Code::Recovering,
            "This replica has restarted and may lag behind a state that it showed before. It \
             answers reads again after contact with a quorum.",
        ),
        ReadError::Overloaded => ApiError::new(
            Code::Overloaded,
            "Too many reads are pending on this node. Retry later, or send the request to another \
             node.",
        ),
        ReadError::ShuttingDown => ApiError::new(
            Code::ShuttingDown,
            "This node is shutting down. Send the request to another node.",
        ),
    }
}

/// The error of a write that got no outcome from the log.
pub(super) fn write_error(error: &WriteError) -> ApiError {
    let (code, detail) = match error {
        WriteError::NoLeader | WriteError::NotLeader(_) => {
            (Code::NoLeader, "No leader was found in time. Nothing was changed. Retry.")
        }
        WriteError::LeadershipLost => (
            Code::LeadershipLost,
            "The leader changed or did not reply before the write was confirmed. It may have been \
             applied.",
        ),
        WriteError::Timeout => {
            (Code::Timeout, "The write was not confirmed in time. It may have been applied.")
        }
        WriteError::Overloaded => (
            Code::Overloaded,
            "Too many writes are pending on this node. Nothing was changed. Retry later.",
        ),
        WriteError::ShuttingDown => (
            Code::ShuttingDown,
            "This node is shutting down. Nothing was changed. Send the request to another node.",
        ),
        WriteError::DiskFull(full) => {
            let detail = format!(
                "The disk of {} is full. Nothing was changed. Reads are still answered, and writes \
                 are accepted again when there is free space.",
                full.members
            );
            return not_applied(ApiError::new(Code::DiskFull, detail));
        }
        WriteError::LevelTooLow(_) => return not_applied(level_error(error)),
    };
    let outcome = match error.not_applied() {
        true => WriteOutcome::NotApplied,
        false => WriteOutcome::Unknown,
    };
    ApiError::new(code, detail).outcome(outcome)
}

/// The error of a request that needs a higher feature level.
pub(super) fn level_error(error: &WriteError) -> ApiError {
    let detail = format!(
        "{}. Nothing was changed. The level rises when every member runs the new version: see \
         `pygmy cluster status` and `pygmy cluster raise-level`.",
        capitalized(error.to_string())
    );
    ApiError::new(Code::WrongState, detail)
}

/// The first letter in upper case, as at the beginning of a sentence.
fn capitalized(mut text: String) -> String {
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    text
}

/// What an upgraded store must decide about its sold units.
pub(super) const DECIDE_SHIPPING: &str = "if you report each shipment, run `pygmy policy set \
    commit_until_shipped=true`; if you do not, set it to false, and leave sold units out of counts";

const DOUBLED_DELIVERY: &str = " Do not enter the same goods again. Those that were passed on from \
    another location need only their transfer. To correct or move the first entry, send all lines \
    of its reference, of any item, with `replace` (pygmy receive --replace). If that reference is \
    wrong, take it back with `undo` first. Further goods need a reference of their own, \
    such as DN-7/2 after DN-7/1, or `new_goods`.";
const REPLACE_DELIVERY: &str = "A further delivery needs another reference. If the first one was a \
                                mistake, send all of its lines again with `replace`.";
const REPEATED_DELIVERY: &str = "Only a further delivery needs another reference, such as PO-7/2 \
    after PO-7. If the first one was a mistake, send all of its lines with `replace` (pygmy \
    receive --replace).";

/// Why a write was refused and, where that is not obvious, what to do next.
pub(super) fn detail(rejection: &Rejection) -> String {
    let next = match rejection {
        Rejection::PriceChanged { .. } => " Show the new price before you order again.",
        Rejection::TotalMismatch { .. } => {
            " It is the sum of the lines - discount_cents + shipping_cents + tax_cents, unless the \
             tax is included."
        }
        Rejection::VersionMismatch { current: Some(_) } => " Read it again before you change it.",
        Rejection::KeyReused => " Use a new key for a new request.",
        Rejection::KeyForgotten { .. } => {
            " If this is a retry, look for the effect of its first attempt: for an order in GET \
             /v1/orders by reference, customer or time, for an import with dry_run=true. If there \
             is none, send the request with a new key."
        }
        Rejection::TooManyReservations { .. } => " Try again when some have ended.",
        Rejection::StockTooLow { reserved: 1.., .. } => {
            " If they are missing, send the counted stock as `set` to /v1/items/{id}/stock."
        }
        Rejection::WrongState(WrongState::ItemReserved { .. }) => {
            " Try again when they are confirmed, released or expired."
        }
        Rejection::WrongState(WrongState::ItemOwed { .. }) => {
            " Add them to the stock when they arrive, or cancel their orders. If a till has sold \
             them, count its shelf."
        }
        Rejection::WrongState(WrongState::DecimalsInUse { .. }) => {
            " Export the items for a spreadsheet, delete them, set the currency, and import them \
             again."
        }
        Rejection::WrongState(WrongState::ItemCommitted { .. }) => {
            " Ship or cancel their orders first. To stop selling it, set `active` to false."
        }
        Rejection::WrongState(
            WrongState::OrderShipped { .. } | WrongState::ShipmentGone { .. },
        ) => " Units that come back need a return.",
        Rejection::WrongState(WrongState::TooManyShipments { .. }) => {
            " Ship all that is left at once, or cancel it. Units that come back need a return."
        }
        Rejection::NotShippable { line: None, .. } => {
            " To ship the ready units, name them in `lines`."
        }
        Rejection::AmbiguousLine { .. } => " Name one of them by its position, as `line`.",
        Rejection::LinesTooLong { .. } => " Split the order.",
        Rejection::TooManyOpenOrders { .. } => {
            " Ship or cancel orders, or raise `open_order_limit` in /v1/policy/stock."
        }
        Rejection::ReferenceTaken { .. } => " It is booked already.",
        Rejection::Location(LocationRefusal::Delivered { at_ms: Some(ms), .. }) => {
            &format!(" That was on {}. Nothing was changed.{DOUBLED_DELIVERY}", time(*ms))
        }
        Rejection::Stockroom(StockroomRefusal::OldDelivery { at_ms, .. }) => &format!(
            " That was on {}. Nothing was changed. Give a new delivery another reference, such as \
             its number with the year. If you mean the old one, give that time as `happened_at`.",
            time(*at_ms)
        ),
        Rejection::Stockroom(StockroomRefusal::OtherPaper { at_ms, .. }) => &format!(
            " That line is from {}. Nothing was changed. To keep it, send it, too. To remove it, \
             send it with a quantity of 0. If your lines are a new paper, leave `replace` out.",
            time(*at_ms)
        ),
        Rejection::Stockroom(StockroomRefusal::TransferNeedsTime { counted_ms, .. }) => &format!(
            " Nothing was changed. That count was at {}. If the goods have moved before it, give \
             `happened_at` as {}, or as their true time. If they have moved since, \
             give the present time (--happened-at now).",
            time(*counted_ms),
            time(before(*counted_ms))
        ),
        Rejection::Location(why) => &format!(" Nothing was changed.{}", advice(why)),
        Rejection::AlreadyBooked(()) => " Nothing was changed.",
        Rejection::BookedOtherwise { delivered_ms: Some(_), .. } => {
            &format!(" Nothing was changed. {REPLACE_DELIVERY}")
        }
        Rejection::BookedOtherwise { .. } => {
            " Nothing was changed. To correct a count, count again under another reference. A new \
             transfer also needs another reference. To correct a transfer, \
             send all of its lines again with `replace`."
        }
        Rejection::Stockroom(why) => &format!(" Nothing was changed.{}", stockroom_advice(why)),
        Rejection::WrongState(WrongState::OrderReturned { .. }) => {
            " If it was a mistake, book a sale of its units for the refunded amount."
        }
        Rejection::RevisionConflict { .. } => {
            " Nothing was changed. If this is another order, give it a reference of its own, \
             because a higher revision would undo the first order. Only a change of the same order \
             takes the next revision."
        }
        Rejection::HoldOutdated { .. } => {
            " Nothing was changed. If the order still needs these units, send the hold with its \
             present revision. If your database was restored, compare your orders first."
        }
        Rejection::ReferenceReused(()) => {
            " This request was not booked. Send it with a reference of its own, such as one that \
             begins with the name of its till or shop."
        }
        Rejection::OtherGoods(()) => {
            " Nothing was changed. Give a new order a reference of its own. To replace all goods \
             of the same order, also name one of its SKUs with a quantity of 0."
        }
        Rejection::GoodsGone(()) => {
            " Nothing is held. For a new order, take no payment. If this is the same order, its \
             sale is booked already. Send `created_at` with each call to tell the two apart."
        }
        Rejection::WrongState(WrongState::ShippingUndecided { .. }) => {
            &format!(" Nothing was changed. The office must first decide: {DECIDE_SHIPPING}.")
        }
        Rejection::WrongState(WrongState::StockOnly(())) => {
            " Change the order there, or report it to /v1/channel-orders/{reference}."
        }
        Rejection::WrongState(
            WrongState::CannotGrow { .. } | WrongState::TooManyAdditions { .. },
        ) => " Place a further order.",
        Rejection::Time(_) => " Check the clock and the time zone. Nothing was changed.",
        Rejection::RefundUnclear { .. } => " Give the amount as `refund_cents`.",
        Rejection::RefundRequired { .. } => " Refund the payment.",
        Rejection::LineNotCancellable { .. } => " Shipped units need a return.",
        Rejection::WrongState(WrongState::NothingToRefund { .. }) => {
            " To pay a further amount, give `refund_cents`."
        }

        Rejection::CustomerMissing { .. } => " Send it with `customer`.",
        Rejection::TooManyCustomerCounts { .. } => {
            " Remove `customer_limit` from items that no longer need it."
        }
        Rejection::Maintenance => " Nothing was changed; try again later.",
        Rejection::TtlTooLong { ttl_ms, max_ms } => {
            return format!(
                "A reservation may last {} seconds at most, not {}.",
                max_ms / 1000,
                ttl_ms / 1000
            );
        }
        _ => "",
    };
    format!("{}.{next}", capitalized(rejection.to_string()))
}

/// The last time that a count has seen.
fn before(counted_ms: u64) -> u64 {
    counted_ms.saturating_sub(1)
}

fn advice(why: &LocationRefusal) -> &'static str {
    match why {
        LocationRefusal::Unknown(_) => " `pygmy location list` shows the names.",
        LocationRefusal::Taken(_) => " Choose another one.",
        LocationRefusal::Main => " Transfer its goods instead.",
        LocationRefusal::TooMany => " Remove unused ones.",
        LocationRefusal::NeedsShipments => {
            " Locations need `pygmy policy set commit_until_shipped=true`."
        }
        LocationRefusal::HoldsGoods { .. } => {
            " `pygmy export --what stock` lists them. Transfer or count them first."
        }
        LocationRefusal::OfToken { .. } => " Revoke the token first.",
        LocationRefusal::Unnamed { .. } => " Send a count with `location`.",
        LocationRefusal::Unplaced { .. } => {
            " Send a new request with the `location` at which it has happened."
        }
        LocationRefusal::Lacks { .. } => {
            " If the units were at another location, name that one. If the units have left \
             already, report that with `happened_at`."
        }
        LocationRefusal::Claimed { .. } | LocationRefusal::Bound { .. } => {
            " If the units have left already, report that with `happened_at`."
        }
        LocationRefusal::HasPromises { .. } => {
            " `pygmy orders` and `pygmy reservations` list them with --pickup-location. Move, \
             ship, cancel or release them first."
        }
        LocationRefusal::BeingSold { .. } => {
            " That sale confirms the reservation. If it was broken off, release the till's hold."
        }
        LocationRefusal::Delivered { .. } | LocationRefusal::Arrived { .. } => DOUBLED_DELIVERY,
        LocationRefusal::WhichCount { .. } => {
            " Name the count whose goods are new with its `location` and `happened_at`, as in the \
             item's `withheld_by`. `pygmy item` shows the command for each."
        }
        LocationRefusal::CollectedAt(_) | LocationRefusal::InPool(()) => {
            " To use another location, first change the order's `pickup_location`."
        }
    }
}

fn stockroom_advice(why: &StockroomRefusal) -> &'static str {
    match why {
        StockroomRefusal::CodeTaken { .. } => {
            " If that is wrong, remove it from the `codes` of that item with `pygmy patch-item`."
        }
        StockroomRefusal::NameTaken { kind: NameKind::Sku, .. } => {
            " If this is the same product, use that item. Otherwise change that item's SKU first."
        }
        StockroomRefusal::NameTaken { .. } => {
            " If this is the same product, use that item. Otherwise choose another text, or let \
             the office move this one with `take=true` (pygmy patch-item --take), so that it sells \
             this item in all channels."
        }
        StockroomRefusal::OtherCapitals { .. } => {
            " If this is the same product, write its SKU as that item has it. Otherwise choose \
             another SKU, or let the office allow this one with `take=true` (--take)."
        }
        StockroomRefusal::CodeOfCase(_) => {
            " Enter the units of a case under the item's own code. If the store counts this item \
             in such cases, the office can add the code with `take=true` (pygmy patch-item --take)."
        }
        StockroomRefusal::NameMoved { is_replaceable: true, .. } => {
            " A further delivery or transfer needs another reference. If the first one has the \
             wrong item, send all of its lines again with `replace`."
        }
        StockroomRefusal::NameMoved { .. } => {
            " A further count or change needs another reference. If the first one has the wrong \
             item, correct both items under that new reference."
        }
        StockroomRefusal::ShippedElsewhere(_) => " The office can take it back.",
        StockroomRefusal::TooManyCodes(_) => " Remove the codes that are no longer used.",
        StockroomRefusal::UnknownPaper(_) => {
            " Check the reference. A delivery that is only on order needs `expected`."
        }
        StockroomRefusal::UnknownOrder(_) => " `pygmy receive --list` shows the open orders.",
        StockroomRefusal::TooManyDeliveries(_) => {
            " Close the order, and enter its rest as a new one."
        }
        StockroomRefusal::LongPaper => " Give the further lines another reference.",
        StockroomRefusal::TooManyExpected { .. } | StockroomRefusal::NoRoomToExpect { .. } => {
            " Close those that will not arrive, with `expected` and `undo`."
        }
        StockroomRefusal::ExpectedOtherwise { .. } => {
            " To correct it, send all of its lines again with `replace`."
        }
        StockroomRefusal::TooManyParts | StockroomRefusal::NoRoomForPart { .. } => {
            " Finish or discard open counts first; `pygmy count --list` shows them."
        }
        StockroomRefusal::OpenAt { .. } => " Close that order, or discard that count, first.",
        StockroomRefusal::CountChanged => " Check its parts, and finish it again.",
        StockroomRefusal::CountBooked(_) => {
            " A further count needs another reference, and replaces this one's numbers. So if this \
             count has some of these items, add its units to yours, or count those items whole."
        }
        _ => "",
    }
}

/// The error of a write that the store refused.
pub(super) fn rejection(rejection: &Rejection) -> ApiError {
    let detail = detail(rejection);
    let error = match rejection {
        Rejection::UnknownItem { line, item } => {
            ApiError::new(Code::NotFound, detail).item(*item).line(*line as usize)
        }
        Rejection::OutOfStock { line, item, requested, available } => ApiError::new(
            Code::OutOfStock,
            detail,
        )
        .shortage(*line as usize, *item, *requested, *available),
        Rejection::PriceChanged { line, item, current_cents, .. } => {
            let error = ApiError::new(Code::PriceChanged, detail).price_cents(*current_cents);
            error.item(*item).line(*line as usize)
        }
        Rejection::VersionMismatch { current } => {
            let error = ApiError::new(Code::VersionMismatch, detail);
            match current {
                Some(version) => error.current_version(*version),
                None => error,
            }
        }
        Rejection::StockTooLow { item, stock, reserved, requested } => ApiError::new(
            Code::OutOfStock,
            detail,
        )
        .shortage(0, *item, *requested, stock.saturating_sub(*reserved)),
        Rejection::Overflow | Rejection::NotAtomic(()) => ApiError::new(Code::Invalid, detail),
        Rejection::KeyReused => ApiError::new(Code::IdempotencyKeyReused, detail),
        Rejection::KeyForgotten { .. } => ApiError::new(Code::KeyForgotten, detail),
        Rejection::WrongState(
            WrongState::ItemReserved { item, .. }
            | WrongState::ItemOwed { item, .. }
            | WrongState::ItemCommitted { item, .. }
            | WrongState::ShipmentGone { item },
        ) => ApiError::new(Code::WrongState, detail).item(*item),
        Rejection::WrongState(WrongState::OrderCancelled { .. }) => {
            ApiError::new(Code::WrongState, detail).state(OrderStatus::Cancelled.as_str())
        }
        Rejection::WrongState(WrongState::ReservationEnded { status, .. }) => {
            ApiError::new(Code::WrongState, detail).state(status.as_str())
        }
        Rejection::WrongState(WrongState::OrderShipped { .. }) => {
            ApiError::new(Code::WrongState, detail).state(Fulfillment::Shipped.as_str())
        }
        Rejection::WrongState(
            WrongState::TooManyShipments { .. }
            | WrongState::DecimalsInUse { .. }
            | WrongState::NothingToRefund { .. }
            | WrongState::OrderReturned { .. }
            | WrongState::StockOnly(())
            | WrongState::ShippingUndecided { .. }
            | WrongState::CannotGrow { .. }
            | WrongState::TooManyAdditions { .. }
            | WrongState::UnknownShipment { .. },
        )
        | Rejection::TooManyOpenOrders { .. }
        | Rejection::TooManyCustomerCounts { .. }
        | Rejection::TooManyReservations { .. } => ApiError::new(Code::WrongState, detail),
        Rejection::NotForSale { line, item } => {
            ApiError::new(Code::NotForSale, detail).item(*item).line(*line as usize)
        }
        Rejection::CustomerLimit { line, item, requested, available, .. } => {
            let error = ApiError::new(Code::CustomerLimitExceeded, detail);
            error.shortage(*line as usize, *item, *requested, *available)
        }
        Rejection::CustomerMissing { line, item } => {
            let error = ApiError::new(Code::Invalid, detail).item(*item).line(*line as usize);
            error.error("/customer", rejection.to_string())
        }
        Rejection::UnknownLine { line } | Rejection::AmbiguousLine { line, .. } => {
            let error = ApiError::new(Code::Invalid, detail).line(*line as usize);
            error.error(format!("/lines/{line}"), rejection.to_string())
        }
        Rejection::BookedOtherwise { item, .. } => {
            ApiError::new(Code::WrongState, detail).item(*item)
        }
        Rejection::Location(why) => match why {
            LocationRefusal::Unknown(_) => ApiError::new(Code::Invalid, detail),
            LocationRefusal::Lacks { item, requested, on_hand: units, .. }
            | LocationRefusal::Claimed { item, requested, free: units, .. }
            | LocationRefusal::Bound { item, requested, spare: units, .. } => {
                ApiError::new(Code::OutOfStock, detail)
                    .shortage(0, *item, *requested, *units)
                    .without_line()
            }
            LocationRefusal::Unnamed { item, .. }
            | LocationRefusal::Unplaced { item, .. }
            | LocationRefusal::Delivered { item, .. }
            | LocationRefusal::Arrived { item, .. }
            | LocationRefusal::WhichCount { item, .. } => {
                ApiError::new(Code::WrongState, detail).item(*item)
            }
            _ => ApiError::new(Code::WrongState, detail),
        },
        Rejection::Stockroom(why) => match why {
            StockroomRefusal::ShippedElsewhere(_) => ApiError::new(Code::Forbidden, detail),
            StockroomRefusal::CodeTaken { item, .. }
            | StockroomRefusal::NameTaken { item, .. }
            | StockroomRefusal::OtherCapitals { item, .. } => {
                ApiError::new(Code::SkuTaken, detail).item(*item)
            }
            StockroomRefusal::UnknownPaper(_) | StockroomRefusal::UnknownOrder(_) => {
                ApiError::new(Code::NotFound, detail)
            }
            _ => ApiError::new(Code::WrongState, detail),
        },
        Rejection::Time(why) => {
            ApiError::new(Code::Invalid, detail).error("/happened_at", why.to_string())
        }
        Rejection::ReferenceReused(())
        | Rejection::OtherChannel(())
        | Rejection::OtherGoods(())
        | Rejection::GoodsGone(()) => ApiError::new(Code::ReferenceReused, detail),
        Rejection::RevisionConflict { .. } | Rejection::HoldOutdated { .. } => {
            ApiError::new(Code::RevisionConflict, detail)
        }
        Rejection::ReferenceTaken { .. } | Rejection::AlreadyBooked(()) => {
            ApiError::new(Code::ReferenceTaken, detail)
        }
        Rejection::RefundRequired { lines, .. } => {
            let error = ApiError::new(Code::RefundRequired, detail);
            let lines: Vec<_> = lines.iter().map(line_problem).collect();
            match lines.first() {
                Some(first) => error.item(first.item).line(first.line).lines(lines),
                None => error,
            }
        }
        Rejection::LineNotReturnable { line, item, .. }
        | Rejection::LineNotCancellable { line, item, .. }
        | Rejection::LineNotRefundable { line, item, .. }
        | Rejection::NotShippable { line: Some(line), item, .. } => {
            ApiError::new(Code::WrongState, detail).item(*item).line(*line as usize)
        }
        Rejection::TaxTooHigh { item: None, .. } => {
            ApiError::new(Code::Invalid, detail).error("/tax_cents", rejection.to_string())
        }
        Rejection::LinesTooLong { .. } => {
            ApiError::new(Code::Invalid, detail).error("/lines", rejection.to_string())
        }
        Rejection::UnknownOrder { .. } | Rejection::UnknownReservation { .. } => {
            ApiError::new(Code::NotFound, detail)
        }
        Rejection::TtlTooLong { .. } => ApiError::new(Code::Invalid, detail),
        Rejection::DiscountTooHigh { item: None, .. } => {
            ApiError::new(Code::Invalid, detail).error("/discount_cents", rejection.to_string())
        }
        Rejection::DiscountTooHigh { item: Some(item), .. }
        | Rejection::TaxTooHigh { item: Some(item), .. }
        | Rejection::NotReserved { item, .. } => ApiError::new(Code::Invalid, detail).item(*item),
        Rejection::TotalMismatch { .. } => ApiError::new(Code::Invalid, detail)
            .error("/expected_total_cents", rejection.to_string()),
        Rejection::Maintenance => ApiError::new(Code::Maintenance, detail),
        Rejection::SkuTaken { item, .. } => ApiError::new(Code::SkuTaken, detail).item(*item),
        Rejection::Lines { lines } => {
            let first = lines.first().map(|line| self::rejection(&(*line).into()));
            let error = first.unwrap_or_else(|| ApiError::new(Code::Invalid, ""));
            error.detail(detail).lines(lines.iter().map(line_problem).collect())
        }
        Rejection::UnknownSku { line, .. } => {
            ApiError::new(Code::NotFound, detail).line(*line as usize)
        }
        Rejection::NotReturnable { item, .. }
        | Rejection::NotShippable { line: None, item, .. } => {
            ApiError::new(Code::WrongState, detail).item(*item)
        }
        Rejection::Token(TokenRefusal::Missing(_)) => ApiError::new(Code::NotFound, detail),
        Rejection::TooManyReturns { .. } | Rejection::Token(_) | Rejection::RegistryFull { .. } => {
            ApiError::new(Code::WrongState, detail)
        }
        Rejection::RefundTooHigh { .. } | Rejection::RefundUnclear { .. } => {
            ApiError::new(Code::Invalid, detail).error("/refund_cents", rejection.to_string())
        }
        Rejection::MetadataTooLarge { .. } => {
            ApiError::new(Code::Invalid, detail).error("/metadata", rejection.to_string())
        }
    };
    let advice = match rejection {
        Rejection::BookedOtherwise { delivered_ms: Some(_), .. } => {
            Some(Advice::new("replace_delivery", REPLACE_DELIVERY))
        }
        Rejection::Location(
            LocationRefusal::Delivered { .. } | LocationRefusal::Arrived { .. },
        ) => Some(Advice::new("doubled", DOUBLED_DELIVERY.trim_start())),
        Rejection::Stockroom(StockroomRefusal::TransferNeedsTime { counted_ms, .. }) => {
            Some(Advice::new("before_count", time(before(*counted_ms))))
        }
        _ => None,
    };
    let error = error.limits(limit(rejection)).advice(advice);
    not_applied(error).recorded(rejection.is_recorded())
}

/// [`rejection`] for a channel order, whose call is never a repetition if it meets a foreign
/// reference.
pub(super) fn channel_rejection(why: &Rejection) -> ApiError {
    let owner = match why {
        Rejection::ReferenceTaken { order } => {
            &format!("Order {order}, which is no channel order,")
        }
        Rejection::AlreadyBooked(()) | Rejection::OtherChannel(()) => "Another channel",
        Rejection::ReferenceReused(()) => "An order with another `created_at`",
        _ => return rejection(why),
    };
    let detail = format!(
        "{owner} uses this reference. Nothing was changed. Give this order a reference of its own, \
         which begins with the name of its till or shop."
    );
    not_applied(ApiError::new(Code::ReferenceReused, detail)).recorded(true)
}

/// The range that the store would have accepted.
fn limit(rejection: &Rejection) -> Option<FieldLimit> {
    let (pointer, min, max) = match *rejection {
        Rejection::TtlTooLong { max_ms, .. } => ("/ttl_seconds", 1, max_ms / 1000),
        Rejection::RefundTooHigh { left_cents, .. } => ("/refund_cents", 0, left_cents),
        Rejection::RefundUnclear { least_cents, most_cents } => {
            ("/refund_cents", least_cents, most_cents)
        }
        Rejection::TaxTooHigh { item: None, amount_cents, .. } => ("/tax_cents", 0, amount_cents),
        Rejection::DiscountTooHigh { item: None, amount_cents, .. } => {
            ("/discount_cents", 0, amount_cents)
        }
        Rejection::TotalMismatch { total_cents, .. } => {
            ("/expected_total_cents", total_cents, total_cents)
        }
        _ => return None,
    };
    Some(FieldLimit::new(pointer, min, max))
}

/// One of several refused lines.
fn line_problem(refused: &RefusedLine) -> LineProblem {
    let shortage = |code, line: u32, item, requested, available| {
        let mut problem = LineProblem::new(line as usize, item, code);
        (problem.requested, problem.available) = (Some(requested), Some(available));
        problem
    };
    match *refused {
        RefusedLine::UnknownItem { line, item } => {
            LineProblem::new(line as usize, item, Code::NotFound.as_str())
        }
        RefusedLine::NotForSale { line, item } => {
            LineProblem::new(line as usize, item, Code::NotForSale.as_str())
        }
        RefusedLine::OutOfStock { line, item, requested, available } => {
            shortage(Code::OutOfStock.as_str(), line, item, requested, available)
        }
        RefusedLine::CustomerLimit { line, item, requested, available, .. } => {
            shortage(Code::CustomerLimitExceeded.as_str(), line, item, requested, available)
        }
        RefusedLine::PriceChanged { line, item, current_cents, .. } => {
            let mut problem = LineProblem::new(line as usize, item, Code::PriceChanged.as_str());
            problem.price_cents = Some(current_cents);
            problem
        }
    }
}

/// The reply to a write whose outcome is not the expected one. Handlers match the outcome of their
/// command and leave all others to this function: a rejection, or else a bug.
pub(super) fn refused(reply: &Reply) -> Response {
    with_write_headers(reply, refusal(reply).into_response())
}

/// [`refused`] with advice that fits only one of the commands with this rejection.
pub(super) fn refused_with(reply: &Reply, why: &Rejection, advice: &str) -> Response {
    let error = rejection(why).detail(format!("{} {advice}", detail(why)));
    with_write_headers(reply, error.into_response())
}

/// [`refused`] for a command about one item. It has no lines, but its rejection can name line 0.
pub(super) fn refused_item(reply: &Reply) -> Response {
    with_write_headers(reply, refusal(reply).without_line().into_response())
}

/// [`refused_item`] for a delivery. Under a new reference, its correction would add to it.
pub(super) fn refused_delivery(reply: &Reply) -> Response {
    let units = match &reply.applied.outcome {
        Outcome::Rejected(Rejection::AlreadyBooked(())) => "these units",
        Outcome::Rejected(Rejection::ReferenceReused(())) => "another quantity",
        _ => return refused_item(reply),
    };
    let detail = format!(
        "This reference has booked {units} of the item already. Nothing was changed. \
         {REPEATED_DELIVERY}"
    );
    let advice = [Advice::new("replace_delivery", REPEATED_DELIVERY)];
    with_write_headers(reply, refusal(reply).detail(detail).advice(advice).into_response())
}

/// [`refused_item`] for the undo of a write-off, whose reference the client has not chosen.
pub(super) fn refused_undo(reply: &Reply) -> Response {
    let error = refusal(reply).without_line();
    let error = match error.code() {
        Code::ReferenceTaken | Code::ReferenceReused => error.detail(
            "This write-off is corrected already. Nothing was changed. If the stock is still \
             wrong, write off further units, or count the shelf.",
        ),
        _ => error,
    };
    with_write_headers(reply, error.into_response())
}

fn refusal(reply: &Reply) -> ApiError {
    match &reply.applied.outcome {
        Outcome::Rejected(why) => rejection(why),
        _ => unexpected_outcome(reply).outcome(WriteOutcome::Applied),
    }
}

/// The error for an outcome that the command cannot have. Logs it.
pub(super) fn unexpected_outcome(reply: &Reply) -> ApiError {
    tracing::error!(?reply, request = request_id::text(), "a command has an unexpected outcome");
    ApiError::new(Code::Internal, "The store returned an unexpected outcome.")
}

/// Refuses a request to a replica whose state differs from that of the majority.
pub(super) fn check_divergence(node: &Node) -> Result<(), ApiError> {
    let Some(reason) = node.divergence() else { return Ok(()) };
    let detail = format!("Send the request to another node: {reason}.");
    Err(ApiError::new(Code::Recovering, detail))
}
