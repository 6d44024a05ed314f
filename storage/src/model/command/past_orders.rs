//! The command that imports orders from the time before the store, and its outcome.

use serde::{Deserialize, Serialize, Serializer};

use crate::{
    disk::{
        Added, Since, codec,
        draft::{self, Late},
    },
    model::{
        Currency, Imported, ItemId, LISTED_LINES_MAX, LogIndex, LogTimeMs, Metadata, Money,
        OrderCharge, OrderId, RETURNS_MAX, RefundAmounts, Rejection, Searched,
    },
};

/// An order of [`Command::ImportOrders`](super::Command::ImportOrders).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PastOrder {
    /// Its number in the source. Together with the date it identifies the order.
    pub number: String,
    /// The log index of its sale, if a store has exported it. That store recognizes it by this.
    pub exported_index: Option<LogIndex>,
    /// The date of the sale.
    pub placed_ms: LogTimeMs,
    /// The date with day and month exchanged, if the source can be read so.
    #[serde(with = "Late::<9>")]
    pub misread_ms: Option<LogTimeMs>,
    /// Whether it refunds a sale that the store does not have. Its total must be 0.
    #[serde(with = "Late::<9>")]
    pub is_credit_note: bool,
    /// The lines. They stay apart.
    pub lines: Vec<PastLine>,
    /// The amounts of the whole order, if it has any.
    pub charge: Option<OrderCharge>,
    /// The total in the source, in cents. Another total refuses the order.
    pub expected_total_cents: Option<u64>,
    /// `None` for that of the store.
    pub currency: Option<Currency>,
    /// The customer.
    pub customer: Option<String>,
    /// The client's own reference.
    pub reference: Option<String>,
    /// The shop's own label.
    pub label: Option<String>,
    /// The shop's own strings.
    pub metadata: Metadata,
    /// Its returns and its cancellation, in any order.
    pub refunds: Vec<PastChange>,
    /// The result of the proposer's search for it. `None`: `apply` searches all orders.
    #[serde(with = "Since::<12>")]
    pub(crate) searched: Option<Searched>,
    /// Whether the source gives a number to several orders within a day or two.
    #[serde(with = "Since::<13>")]
    pub numbers_repeat: bool,
    /// The start of its day, if an earlier import may have read the date without the time.
    #[serde(with = "Since::<13>")]
    pub date_alone_ms: Option<LogTimeMs>,
    /// The dates and amounts of other orders of its kind that have its number in the source.
    #[serde(with = "Since::<13>")]
    pub namesakes: Vec<(LogTimeMs, u64)>,
    /// Whether it is from a log entry in the [draft] form, whose effect must stay as it was.
    #[serde(skip, default = "draft::is_current::<9>")]
    pub(crate) is_draft: bool,
    /// Its sales channel; `None` for that of the token.
    #[serde(with = "Since::<15>")]
    pub channel: Option<String>,
    /// The location at which it was sold.
    #[serde(with = "Since::<16>")]
    pub location: Option<String>,
}

/// Writes the orders of a command in the form in which they were read.
pub(super) fn serialize<S: Serializer>(orders: &[PastOrder], to: S) -> Result<S::Ok, S::Error> {
    let write = || Added::<9>::serialize(&orders, to);
    if orders.iter().any(|order| order.is_draft) { draft::with(9, write) } else { write() }
}

impl PastOrder {
    /// Whether it may be the draft form, decoded as the other one by chance. Then its count of one
    /// line was taken for `Some`, and the tag of that line's item for the misread date.
    pub(super) fn may_be_draft(&self) -> bool {
        matches!(self.misread_ms, Some(0 | 1))
    }

    /// Its returns and its cancellation in the order in which they are booked.
    pub(crate) fn sorted_refunds(&self) -> Vec<&PastChange> {
        let mut changes: Vec<&PastChange> = self.refunds.iter().collect();
        changes.sort_by_key(|change| (change.at_ms, change.is_cancellation));
        changes
    }

    /// Its number and its log index in the store that has exported it.
    pub(crate) fn exported_as(&self) -> Option<(OrderId, LogIndex)> {
        let index = self.exported_index?;
        Some((self.number.parse().ok()?, index))
    }
}

/// A line of a [`PastOrder`]. Its item need not exist.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PastLine {
    /// The item's number. An item with the SKU has precedence.
    pub item: Option<ItemId>,
    /// The SKU at the time of the sale.
    pub sku: Option<String>,
    /// `None` for the present one.
    pub title: Option<String>,
    /// Units, at least 1. Checked before the command is proposed.
    pub quantity: u64,
    /// The price of a unit that the customer paid, in cents.
    pub unit_price_cents: u64,
    /// The price of a unit in the catalog of that time, if it is known.
    pub catalog_price_cents: Option<u64>,
    /// Discount on all units of the line together, in cents.
    pub discount_cents: u64,
    /// Tax on all units of the line together, in cents.
    pub tax_cents: Option<u64>,
}

/// A return, a refund or the cancellation of a [`PastOrder`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PastChange {
    /// Its date.
    pub at_ms: LogTimeMs,
    /// Whether it is the cancellation. An order has one at most.
    pub is_cancellation: bool,
    /// The positions of the returned lines, each with its units.
    pub lines: Vec<(u32, u64)>,
    /// The amounts in the source.
    pub refund: RefundAmounts,
    /// The reason.
    pub reason: Option<String>,
}

/// The outcome of a [`Command::ImportOrders`](super::Command::ImportOrders).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrdersImported {
    /// The number of the first new order. The others follow without gaps.
    pub first: OrderId,
    /// Number of new orders.
    pub created: u32,
    /// Number of orders that the store had already.
    pub existing: u32,
    /// Number of refused orders.
    pub refused: u32,
    /// The positions of the first refused orders, each with the reason: at most
    /// [`IMPORT_REFUSALS_MAX`](crate::apply::IMPORT_REFUSALS_MAX).
    pub refusals: Vec<(u32, PastRefusal)>,
    /// Number of the new orders that are credit notes with further refunds of a stored order.
    #[serde(with = "Since::<13>")]
    pub completed: u32,
    /// The amounts of the new orders. `None` below feature level 13.
    #[serde(with = "Since::<13>")]
    pub sums: Option<Vec<ImportedSums>>,
}

/// What an import adds to the journal in one currency.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedSums {
    /// The currency.
    pub currency: Option<Currency>,
    /// The sales.
    pub sales: Money,
    /// The returns, refunds and cancellations.
    pub refunds: Money,
}

/// The reason why a [`PastOrder`] was not imported.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum PastRefusal {
    /// A rule of all orders refuses it.
    #[error(transparent)]
    Rule(#[from] Rejection),
    /// A date is later than the log time.
    #[error("it has a date in the future; check the time zone")]
    InFuture,
    /// A return or the cancellation is dated before the sale.
    #[error("it has a return or a cancellation before its sale")]
    BeforeSale,
    /// More units are returned than were sold.
    #[error("it returns more units of its line {} than were sold", u64::from(*.0) + 1)]
    NotReturnable(u32),
    /// Its returns exceed their limits.
    #[error(
        "it has more than {RETURNS_MAX} returns, or more than {LISTED_LINES_MAX} lines in them"
    )]
    TooManyReturns,
    /// The store has it, but not as the file does.
    #[error(
        "order {0} was imported with this number, and differs from the file; if it is the same \
         order, record the difference there, and otherwise give this one another number"
    )]
    Differs(OrderId),
    /// The store has it at its misread date.
    #[error("it was imported as order {0}, with day and month exchanged")]
    Misread(OrderId),
    /// The store has an order that may be this one, or another one with its number.
    #[error(
        "it may be order {0}, which was imported with this number and another time; if the source \
         uses its numbers again, add numbers_repeat"
    )]
    Resembles(#[serde(with = "Added::<13>")] OrderId),
    /// One of its refunds may be booked in another form: in a sum, as a discount, or by a clerk.
    #[error(
        "order {0} may have one of its refunds already, in another form; compare the two, record \
         what is missing on the sale in the store, and remove the refund from the file"
    )]
    MayBeRefunded(#[serde(with = "Added::<13>")] OrderId),
    /// The store may have booked this sale when it happened.
    #[error(
        "it may be order {0}, which was booked with this reference; remove it from the file, or \
         give it another number if it is another sale"
    )]
    MayBeBooked(#[serde(with = "Added::<15>")] OrderId),
    /// An earlier import may have had this order, and another name for its channel.
    #[error(
        "it equals order {0}, which was imported into another channel; if it is the same sale, \
         name that channel, and otherwise give this one another number"
    )]
    InOtherChannel(#[serde(with = "Added::<15>")] OrderId),
}

impl Imported {
    /// The key of an order. Stores number their orders alike, so that of an exported one includes
    /// the second of its sale. The draft has hashed the number alone.
    pub(crate) fn key_of(order: &PastOrder, is_draft: bool) -> u64 {
        if is_draft {
            return codec::hash64(5, order.number.as_bytes());
        }
        let second = order.exported_index.map(|_| order.placed_ms / 1000);
        codec::hash64(5, &codec::encode(&(&order.number, second)))
    }
}
