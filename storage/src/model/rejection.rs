//! The reasons for which a command is refused. They are stored, so variants are only ever appended.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    ADDITIONS_MAX, GROWN_LINES_MAX, ItemId, LISTED_LINES_MAX, LocationRefusal, LogIndex,
    METADATA_BYTES_MAX, METADATA_ENTRIES_MAX, OrderId, RETURNS_MAX, ReservationId,
    ReservationStatus, SHIPMENTS_MAX, StockroomRefusal,
};
use crate::disk::Added;

/// The reason why a command changed nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Rejection {
    /// The item does not exist.
    #[error("there is no item {item}")]
    UnknownItem {
        /// Position of the order line, from 0; 0 for commands without lines.
        line: u32,
        /// The requested number.
        item: ItemId,
    },
    /// Fewer units are available than requested.
    #[error("item {item}: {requested} requested, {available} available")]
    OutOfStock {
        /// Position of the order line, from 0.
        line: u32,
        /// The item's number.
        item: ItemId,
        /// Requested units, for all lines of the item together.
        requested: u64,
        /// Available units.
        available: u64,
    },
    /// The price is not the expected one.
    #[error("item {item} costs {current_cents} cents now, not {expected_cents}")]
    PriceChanged {
        /// Position of the order line, from 0.
        line: u32,
        /// The item's number.
        item: ItemId,
        /// The price that the client expected.
        expected_cents: u64,
        /// The current price.
        current_cents: u64,
    },
    /// A precondition does not hold.
    #[error("the precondition does not hold: {}", describe_version(*.current))]
    VersionMismatch {
        /// The current version of the object; `None` if it does not exist.
        current: Option<LogIndex>,
    },
    /// The stock would fall below the reserved units, or below zero.
    #[error(
        "item {item} has {stock} units, {reserved} of them reserved or sold: cannot remove \
         {requested}"
    )]
    StockTooLow {
        /// The item's number.
        item: ItemId,
        /// Units on hand.
        stock: u64,
        /// Reserved and allocated units.
        reserved: u64,
        /// Units that the command would remove.
        requested: u64,
    },
    /// A number would overflow.
    #[error("the result exceeds the largest number that the store can hold")]
    Overflow,
    /// The key was used for another request.
    #[error("this idempotency key was used for another request")]
    KeyReused,
    /// The state of an item, order or reservation does not allow the command.
    #[error(transparent)]
    WrongState(#[from] WrongState),
    /// The order does not exist.
    #[error("there is no order {order}")]
    UnknownOrder {
        /// The requested number.
        order: OrderId,
    },
    /// The reservation does not exist, or was pruned after its end.
    #[error("there is no reservation {reservation}")]
    UnknownReservation {
        /// The requested number.
        reservation: ReservationId,
    },
    /// The requested duration of a reservation exceeds the limit of the policy.
    #[error("a reservation may last {max_ms} ms at most, not {ttl_ms} ms")]
    TtlTooLong {
        /// The requested duration.
        ttl_ms: u64,
        /// The limit.
        max_ms: u64,
    },
    /// The number of held reservations has reached the limit of the policy.
    #[error("the limit of {limit} held reservations is reached")]
    TooManyReservations {
        /// The limit.
        limit: u64,
    },
    /// Maintenance is on. Never stored in an idempotency record.
    #[error("the store is in maintenance")]
    Maintenance,
    /// Another item has the SKU.
    #[error("item {item} has the SKU {sku:?}")]
    SkuTaken {
        /// The item's number.
        #[serde(with = "Added::<2>")]
        item: ItemId,
        /// The SKU.
        sku: Arc<str>,
    },
    /// Several lines of an order or a reservation are refused. For a single one there are the
    /// rejections above.
    #[error("{}", describe_lines(.lines))]
    Lines {
        /// The refused lines. The first one is the reason that earlier versions return.
        #[serde(with = "Added::<4>")]
        lines: Vec<RefusedLine>,
    },
    /// No item has the SKU.
    #[error("no item has the SKU {sku:?}")]
    UnknownSku {
        /// Position of the order line, from 0.
        #[serde(with = "Added::<4>")]
        line: u32,
        /// The requested SKU.
        sku: Arc<str>,
    },
    /// A discount exceeds the amount that it is subtracted from.
    #[error("{}", describe_discount(*.item, *.discount_cents, *.amount_cents))]
    DiscountTooHigh {
        /// The item of the order line; `None` for the discount on the order.
        #[serde(with = "Added::<4>")]
        item: Option<ItemId>,
        /// The discount.
        discount_cents: u64,
        /// The amount without the discount.
        amount_cents: u64,
    },
    /// The total is not the expected one.
    #[error("the total is {total_cents} cents, not {expected_cents}")]
    TotalMismatch {
        /// The total that the client expected.
        #[serde(with = "Added::<4>")]
        expected_cents: u64,
        /// The total of the given amounts.
        total_cents: u64,
    },
    /// The confirmation of a reservation names an item that the reservation does not hold.
    #[error("reservation {reservation} does not hold item {item}")]
    NotReserved {
        /// The item's number.
        #[serde(with = "Added::<4>")]
        item: ItemId,
        /// The reservation's number.
        reservation: ReservationId,
    },
    /// The metadata would exceed its limits after a patch.
    #[error(
        "the metadata would have {entries} entries and {bytes} bytes; at most \
         {METADATA_ENTRIES_MAX} and {METADATA_BYTES_MAX} are allowed"
    )]
    MetadataTooLarge {
        /// Entries after the patch.
        #[serde(with = "Added::<4>")]
        entries: u64,
        /// Bytes after the patch, all keys and values together.
        bytes: u64,
    },
    /// More units are returned than the customer still has.
    #[error("order {order} has {left} units of item {item} left to return, not {requested}")]
    NotReturnable {
        /// The order's number.
        #[serde(with = "Added::<4>")]
        order: OrderId,
        /// The item's number.
        item: ItemId,
        /// Returned units.
        requested: u64,
        /// Units that can be returned.
        left: u64,
    },
    /// The refund exceeds what is left of the payment.
    #[error("the refund is {refund_cents} cents, and {left_cents} cents of the payment are left")]
    RefundTooHigh {
        /// The refund.
        #[serde(with = "Added::<4>")]
        refund_cents: u64,
        /// The payment without earlier refunds.
        left_cents: u64,
    },
    /// The order has the most returns that an order can have.
    #[error(
        "the returns of order {order} are at their limit of {RETURNS_MAX}, or of \
         {LISTED_LINES_MAX} lines"
    )]
    TooManyReturns {
        /// The order's number.
        #[serde(with = "Added::<4>")]
        order: OrderId,
    },
    /// A token cannot be created or revoked.
    #[error("{0}")]
    Token(#[serde(with = "Added::<4>")] TokenRefusal),
    /// The key has no record, and one of an earlier attempt may have been pruned. Never stored in
    /// an idempotency record.
    #[error("the store no longer has all idempotency keys that were used after index {since}")]
    KeyForgotten {
        /// See [`KeyClaim::since`](super::KeyClaim::since).
        #[serde(with = "Added::<7>")]
        since: LogIndex,
    },
    /// The item is inactive.
    #[error("item {item} is not for sale")]
    NotForSale {
        /// Position of the line in the request, from 0.
        #[serde(with = "Added::<8>")]
        line: u32,
        /// The item's number.
        item: ItemId,
    },
    /// The order or the reservation has no line of this name.
    #[error("line {line} of the request names nothing that was ordered")]
    UnknownLine {
        /// Position of the line in the request, from 0.
        #[serde(with = "Added::<8>")]
        line: u32,
    },
    /// A request names an item that has several lines.
    #[error("item {item} is in several lines")]
    AmbiguousLine {
        /// Position of the line in the request, from 0.
        #[serde(with = "Added::<8>")]
        line: u32,
        /// The item's number.
        item: ItemId,
    },
    /// Like [`NotReturnable`](Self::NotReturnable), for a [`ChangeOrder`](super::ChangeOrder).
    #[error("order {order} has {left} units of item {item} left to return, not {requested}")]
    LineNotReturnable {
        /// Position of the line in the request, from 0.
        #[serde(with = "Added::<8>")]
        line: u32,
        /// The order's number.
        order: OrderId,
        /// The item's number.
        item: ItemId,
        /// Returned units.
        requested: u64,
        /// Units that can be returned.
        left: u64,
    },
    /// More units are shipped than an order has on the shelf.
    #[error("item {item}: {requested} to ship, {ready} ready, {waiting} waiting for stock")]
    NotShippable {
        /// Position of the line in the request; `None` if the request has no lines.
        #[serde(with = "Added::<8>")]
        line: Option<u32>,
        /// The item's number.
        item: ItemId,
        /// Units to ship.
        requested: u64,
        /// Unshipped units on the shelf.
        ready: u64,
        /// Units that wait for stock.
        waiting: u64,
    },
    /// A tax exceeds the amount that it is a part of.
    #[error("{}", describe_tax(*.item, *.tax_cents, *.amount_cents))]
    TaxTooHigh {
        /// The item of the order line; `None` for the tax of an order or a refund.
        #[serde(with = "Added::<8>")]
        item: Option<ItemId>,
        /// The tax.
        tax_cents: u64,
        /// The highest possible one.
        amount_cents: u64,
    },
    /// The titles and SKUs of an order are too long for its chunk of the history.
    #[error("the titles and SKUs of the lines have {bytes} bytes; at most {limit} are allowed")]
    LinesTooLong {
        /// Their bytes together.
        #[serde(with = "Added::<8>")]
        bytes: u64,
        /// The limit.
        limit: u64,
    },
    /// The number of open orders has reached the limit of the policy.
    #[error("the limit of {limit} orders with unshipped units is reached")]
    TooManyOpenOrders {
        /// The limit.
        #[serde(with = "Added::<8>")]
        limit: u64,
    },
    /// The records of the registry would exceed their limit.
    #[error("the settings and machines of the cluster are at their limit of {limit} bytes")]
    RegistryFull {
        /// The limit.
        #[serde(with = "Added::<10>")]
        limit: u64,
    },
    /// The customer would have more units of the item than its limit allows.
    #[error(
        "item {item} is limited to {limit} for each customer: {requested} requested, {available} \
         left for this customer"
    )]
    CustomerLimit {
        /// Position of the first line of the item, from 0.
        #[serde(with = "Added::<11>")]
        line: u32,
        /// The item's number.
        item: ItemId,
        /// Requested units, for all lines of the item together.
        requested: u64,
        /// Units that the customer may still have.
        available: u64,
        /// The item's limit.
        limit: u64,
    },
    /// The item has a limit for each customer, and the order has no customer.
    #[error("item {item} has a limit for each customer, and the order names no customer")]
    CustomerMissing {
        /// Position of the first line of the item, from 0.
        #[serde(with = "Added::<11>")]
        line: u32,
        /// The item's number.
        item: ItemId,
    },
    /// The counts against the limits for each customer have reached their own limit.
    #[error("the store counts at most {limit} lines of items with a limit for each customer")]
    TooManyCustomerCounts {
        /// The limit.
        #[serde(with = "Added::<11>")]
        limit: u64,
    },
    /// More units are cancelled than an order line has left.
    #[error("the order has {left} units of item {item} left to cancel, not {requested}")]
    LineNotCancellable {
        /// Position of the line in the request, from 0.
        #[serde(with = "Added::<14>")]
        line: u32,
        /// The item's number.
        item: ItemId,
        /// Requested units.
        requested: u64,
        /// Units that can be cancelled.
        left: u64,
    },
    /// A refund names more units than were sold.
    #[error("the order has {left} units of item {item} to refund, not {requested}")]
    LineNotRefundable {
        /// Position of the line in the request, from 0.
        #[serde(with = "Added::<14>")]
        line: u32,
        /// The item's number.
        item: ItemId,
        /// Requested units.
        requested: u64,
        /// Units that a refund can name.
        left: u64,
    },
    /// An order has the reference that was to be unique.
    #[error("order {order} has this reference")]
    ReferenceTaken {
        /// That order's number.
        #[serde(with = "Added::<14>")]
        order: OrderId,
    },
    /// An expired reservation cannot be sold any more.
    #[error("reservation {reservation} has expired and cannot be sold: {}", describe_lines(.lines))]
    RefundRequired {
        /// The reservation's number.
        #[serde(with = "Added::<14>")]
        reservation: ReservationId,
        /// Its lines that a new order could not have.
        lines: Vec<RefusedLine>,
    },
    /// An atomic batch has a recorded sale or a unique reference.
    #[error("a sale that has happened or has a unique reference cannot be in an atomic batch")]
    NotAtomic(#[serde(with = "Added::<14>")] ()),
    /// A fact with a unique reference was reported before.
    #[error("this reference is booked already")]
    AlreadyBooked(#[serde(with = "Added::<15>")] ()),
    /// A delivery or a count was reported before with another number.
    #[error(
        "this reference has booked a quantity of {booked} for {}, not {requested}",
        describe_item(*.item, .sku.as_deref())
    )]
    BookedOtherwise {
        #[serde(with = "Added::<15>")]
        item: ItemId,
        sku: Option<Arc<str>>,
        booked: i64,
        requested: i64,
        /// The time of the earlier delivery; `None` for a count.
        delivered_ms: Option<u64>,
        location: Option<Arc<str>>,
    },
    /// The time of a fact cannot be right.
    #[error("{0}")]
    Time(#[serde(with = "Added::<15>")] TimeRefusal),
    /// An earlier refund may have been for the cancelled units, or for shipped ones.
    #[error(
        "an earlier refund does not say which unit it was for: {most_cents} cents are due if it \
         was for a shipped unit, and {least_cents} cents if it was for a cancelled one"
    )]
    RefundUnclear {
        #[serde(with = "Added::<15>")]
        least_cents: u64,
        most_cents: u64,
    },
    /// A revision of a channel order was reported before with other lines.
    #[error("revision {revision} was reported before with other lines")]
    RevisionConflict {
        #[serde(with = "Added::<15>")]
        revision: u64,
    },
    /// A channel names the channel order or the hold of another one.
    #[error("another channel uses this reference")]
    OtherChannel(#[serde(with = "Added::<15>")] ()),
    /// A location does not allow it.
    #[error(transparent)]
    Location(
        #[from]
        #[serde(with = "Added::<15>")]
        LocationRefusal,
    ),
    /// A reference that was to be unique belongs to another fact.
    #[error("this reference was used before, for other units or at another time or place")]
    ReferenceReused(#[serde(with = "Added::<16>")] ()),
    /// A code, an expected delivery, a correction or an open count does not allow it.
    #[error(transparent)]
    Stockroom(
        #[from]
        #[serde(with = "Added::<16>")]
        StockroomRefusal,
    ),
    /// A call for a channel order has none of the SKUs of that order, whose goods have left.
    #[error("the order with this reference has shipped other goods, so this may be another order")]
    OtherGoods(#[serde(with = "Added::<17>")] ()),
    /// A hold asks only for the units that its order has shipped, and no further ones exist.
    #[error("the order with this reference has shipped these goods, and they are sold out")]
    GoodsGone(#[serde(with = "Added::<17>")] ()),
    /// A hold has a lower revision than a report or the present hold of its order.
    #[error("this hold is outdated, because its order has the revision {newest} already")]
    HoldOutdated {
        #[serde(with = "Added::<17>")]
        newest: u64,
    },
}

impl Rejection {
    /// Whether the record of a key decides it, so that each attempt with this key gets it.
    pub fn is_recorded(&self) -> bool {
        !matches!(self, Self::Maintenance | Self::KeyForgotten { .. })
    }

    /// The order that has booked the same sale before. The reply shows it.
    pub fn earlier_order(&self) -> Option<OrderId> {
        match self {
            Self::WrongState(WrongState::ReservationEnded { status, .. }) => status.order(),
            Self::ReferenceTaken { order } => Some(*order),
            _ => None,
        }
    }
}

/// A refused line of an order or a reservation. The fields are those of the [`Rejection`] with the
/// same name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum RefusedLine {
    /// The item does not exist.
    UnknownItem {
        /// Position of the line, from 0.
        line: u32,
        /// The requested number.
        item: ItemId,
    },
    /// Fewer units are available than requested.
    OutOfStock {
        /// Position of the first line of the item, from 0.
        line: u32,
        /// The item's number.
        item: ItemId,
        /// Requested units.
        requested: u64,
        /// Available units.
        available: u64,
    },
    /// The price is not the expected one.
    PriceChanged {
        /// Position of the line, from 0.
        line: u32,
        /// The item's number.
        item: ItemId,
        /// The price that the client expected.
        expected_cents: u64,
        /// The current price.
        current_cents: u64,
    },
    /// The item is inactive.
    NotForSale {
        /// Position of the line, from 0.
        #[serde(with = "Added::<8>")]
        line: u32,
        /// The item's number.
        item: ItemId,
    },
    /// The customer would have more units of the item than its limit allows.
    CustomerLimit {
        /// Position of the first line of the item, from 0.
        #[serde(with = "Added::<11>")]
        line: u32,
        /// The item's number.
        item: ItemId,
        /// Requested units, for all lines of the item together.
        requested: u64,
        /// Units that the customer may still have.
        available: u64,
        /// The item's limit.
        limit: u64,
    },
}

impl From<RefusedLine> for Rejection {
    fn from(refused: RefusedLine) -> Self {
        match refused {
            RefusedLine::UnknownItem { line, item } => Self::UnknownItem { line, item },
            RefusedLine::NotForSale { line, item } => Self::NotForSale { line, item },
            RefusedLine::CustomerLimit { line, item, requested, available, limit } => {
                Self::CustomerLimit { line, item, requested, available, limit }
            }
            RefusedLine::OutOfStock { line, item, requested, available } => {
                Self::OutOfStock { line, item, requested, available }
            }
            RefusedLine::PriceChanged { line, item, expected_cents, current_cents } => {
                Self::PriceChanged { line, item, expected_cents, current_cents }
            }
        }
    }
}

/// The refused lines that a text names.
const DESCRIBED_LINES_MAX: usize = 10;

fn describe_lines(lines: &[RefusedLine]) -> String {
    let described = lines.iter().take(DESCRIBED_LINES_MAX);
    let described: Vec<_> = described.map(|line| Rejection::from(*line).to_string()).collect();
    let text = described.join("; ");
    match lines.len().saturating_sub(DESCRIBED_LINES_MAX) {
        0 => text,
        more => format!("{text}; and {more} more"),
    }
}

fn describe_span(minutes: u64) -> String {
    match minutes {
        ..120 => format!("{minutes} minutes"),
        120..2880 => format!("{} hours", (minutes + 30) / 60),
        _ => format!("{} days", minutes / 1440),
    }
}

pub(crate) fn describe_item(item: ItemId, sku: Option<&str>) -> String {
    sku.map_or_else(|| format!("item {item}"), str::to_owned)
}

fn describe_version(current: Option<LogIndex>) -> String {
    current
        .map_or_else(|| "it does not exist".to_owned(), |index| format!("the version is {index}"))
}

fn describe_discount(item: Option<ItemId>, discount_cents: u64, amount_cents: u64) -> String {
    let what = item.map_or_else(|| "the order".to_owned(), |item| format!("item {item}"));
    format!("the discount on {what} is {discount_cents} cents, of only {amount_cents} cents")
}

fn describe_tax(item: Option<ItemId>, tax_cents: u64, amount_cents: u64) -> String {
    let what = item.map(|item| format!(" on item {item}")).unwrap_or_default();
    format!("the tax{what} is {tax_cents} cents; at most {amount_cents} cents are possible")
}

fn describe_status(status: ReservationStatus) -> String {
    let order = status.order().map(|order| format!(", with order {order}"));
    format!("{}{}", status.as_str(), order.unwrap_or_default())
}

/// A state that does not allow a command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum WrongState {
    /// Units of the item are reserved.
    #[error("reservations hold {reserved} units of item {item}")]
    ItemReserved {
        /// The item's number.
        item: ItemId,
        /// Reserved units.
        reserved: u64,
    },
    /// The order was cancelled before.
    #[error("order {order} is cancelled already")]
    OrderCancelled {
        /// The order's number.
        order: OrderId,
    },
    /// The reservation is no longer held.
    #[error("reservation {reservation} is {}", describe_status(*.status))]
    ReservationEnded {
        /// The reservation's number.
        reservation: ReservationId,
        /// Its status.
        status: ReservationStatus,
    },
    /// Units of the item were sold, but not received yet.
    #[error("{owed} units of item {item} were sold as back-orders and not received yet")]
    ItemOwed {
        /// The item's number.
        #[serde(with = "Added::<4>")]
        item: ItemId,
        /// Sold units that were not received.
        owed: u64,
    },
    /// The catalog has items, whose prices other decimals would give a new meaning.
    #[error(
        "cannot change the decimals of the currency from {current} to {wanted}: the prices of the \
         items in the catalog would get a new meaning"
    )]
    DecimalsInUse {
        /// The decimals of the store.
        #[serde(with = "Added::<8>")]
        current: u8,
        /// The requested decimals.
        wanted: u8,
    },
    /// Sold units of the item are on the shelf.
    #[error("{units} units of item {item} are sold and not shipped yet")]
    ItemCommitted {
        /// The item's number.
        #[serde(with = "Added::<8>")]
        item: ItemId,
        /// Sold units on the shelf.
        units: u64,
    },
    /// The order has no unshipped units.
    #[error("all units of order {order} have left the shelf")]
    OrderShipped {
        /// The order's number.
        #[serde(with = "Added::<8>")]
        order: OrderId,
    },
    /// The order has the most shipments that leave units unshipped.
    #[error(
        "the shipments of order {order} are at their limit of {SHIPMENTS_MAX}, or of \
         {LISTED_LINES_MAX} lines"
    )]
    TooManyShipments {
        /// The order's number.
        #[serde(with = "Added::<8>")]
        order: OrderId,
    },
    /// All that a refund names was paid back before.
    #[error("order {order} has nothing left to refund of what the request names")]
    NothingToRefund {
        /// The order's number.
        #[serde(with = "Added::<14>")]
        order: OrderId,
    },
    /// The order has no such shipment, or it was taken back before.
    #[error("the order has no shipment with the index {shipment}, or it was taken back already")]
    UnknownShipment {
        /// The requested log index.
        #[serde(with = "Added::<14>")]
        shipment: LogIndex,
    },
    /// Units of a shipment cannot go back to their order.
    #[error("item {item} was deleted since the shipment, or no longer counts its units as sold")]
    ShipmentGone {
        /// The item's number.
        #[serde(with = "Added::<14>")]
        item: ItemId,
    },
    /// A return without a receipt has nothing to cancel.
    #[error("order {order} is a return without a receipt")]
    OrderReturned {
        #[serde(with = "Added::<15>")]
        order: OrderId,
    },
    /// Only the two calls of a channel order change its units and its reference.
    #[error("this belongs to a channel order, which another system keeps")]
    StockOnly(#[serde(with = "Added::<15>")] ()),
    /// The store has not sold this order at its present terms.
    #[error("order {order} cannot grow, because it is imported, a return, or in another currency")]
    CannotGrow {
        #[serde(with = "Added::<15>")]
        order: OrderId,
    },
    /// The order has grown as far as it can.
    #[error("order {order} can have at most {ADDITIONS_MAX} additions and {GROWN_LINES_MAX} lines")]
    TooManyAdditions {
        #[serde(with = "Added::<15>")]
        order: OrderId,
    },
    /// See [`StockPolicy::is_undecided`](super::StockPolicy::is_undecided).
    #[error(
        "the count finds further units of item {item}, which may be sold ones that are not \
         shipped yet"
    )]
    ShippingUndecided {
        #[serde(with = "Added::<17>")]
        item: ItemId,
    },
}

/// Why a [`TokenChange`](super::TokenChange) was refused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum TokenRefusal {
    /// The name is in use.
    #[error("a token named {0:?} exists; choose another name, or revoke it if its secret is lost")]
    Exists(String),
    /// No token has the name.
    #[error("no token is named {0:?}")]
    Missing(String),
    /// The store has [`TOKENS_MAX`] tokens.
    #[error("the limit of {TOKENS_MAX} tokens is reached; revoke unused ones")]
    TooMany,
    /// The secret is not that of an unused link.
    #[error("this is no unused link for signing in; ask the office for a new one")]
    NoLink(#[serde(with = "Added::<17>")] ()),
}

/// The most tokens of a store. Each checkpoint writes all of them.
pub const TOKENS_MAX: usize = 1000;

/// Why the time of a fact cannot be right.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum TimeRefusal {
    #[error("the time is {} in the future", describe_span(*.minutes))]
    Future { minutes: u64 },
    #[error("the time is {days} days ago, and at most {limit} are allowed")]
    Old { days: u64, limit: u64 },
    #[error("the time is {} before the sale", describe_span(*.minutes))]
    BeforeSale { minutes: u64 },
}
