//! Orders and their cancellations.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    Charged, Currency, Imported, ImportedKind, LogIndex, LogTimeMs, Metadata, Money, OrderId,
    OrderLine, ReservationId, Source,
};
use crate::disk::Since;

/// The status of an order. It is derived from the cancellations, because an order's record never
/// changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum OrderStatus {
    /// Sold.
    Placed,
    /// Cancelled.
    Cancelled,
}

impl OrderStatus {
    /// All names in the API.
    pub const NAMES: [&str; 2] = ["placed", "cancelled"];

    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Placed => "placed",
            Self::Cancelled => "cancelled",
        }
    }

    /// The status with this name.
    pub fn parse(name: &str) -> Option<Self> {
        [Self::Placed, Self::Cancelled].into_iter().find(|status| status.as_str() == name)
    }
}

/// A sale, with the titles and prices at that time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    /// The order's number.
    pub id: OrderId,
    /// The items sold, in the order in which the request first named them. An item has one line,
    /// unless the request has kept its lines apart.
    pub lines: Vec<OrderLine>,
    /// Sum of the lines in cents, at the prices of the catalog.
    pub total_cents: u64,
    /// The customer.
    pub customer: Option<Arc<str>>,
    /// The client's own reference.
    pub reference: Option<Arc<str>>,
    /// Log index of the sale.
    pub index: LogIndex,
    /// Log time of the sale, or of its import; see [`Order::date_ms`].
    pub placed_ms: LogTimeMs,
    /// The reservation that was confirmed by this order.
    pub reservation: Option<ReservationId>,
    /// The amounts that the shop gave. `None`: the customer pays the prices of the catalog.
    #[serde(with = "Since::<4>")]
    pub charged: Option<Box<Charged>>,
    /// The currency of the store at the time of the sale.
    #[serde(with = "Since::<4>")]
    pub currency: Option<Currency>,
    /// The shop's own strings.
    #[serde(with = "Since::<4>")]
    pub metadata: Metadata,
    /// Whether its units stay on hand until they are shipped.
    #[serde(with = "Since::<8>")]
    pub commits: bool,
    /// The units of each line that were not in stock at the sale. `None` if all were.
    #[serde(with = "Since::<8>")]
    pub backordered: Option<Box<[u64]>>,
    /// Its own dates, if it is from the time before the store.
    #[serde(with = "Since::<9>")]
    pub imported: Option<Box<Imported>>,
    /// Whether it had happened before the store heard of it.
    #[serde(with = "Since::<14>")]
    pub is_recorded: bool,
    /// Its actor, channel and own time.
    #[serde(with = "Since::<15>")]
    pub source: Source,
    /// The refund, if it is a return without a receipt. Its lines are then untracked and free.
    #[serde(with = "Since::<15>")]
    pub credit: Option<Box<Credit>>,
    /// Whether its units leave the shelf at its booking, and not at the time of the sale. They
    /// were not handed over, and no shipment will tell when they leave, so an earlier count may
    /// have found them.
    #[serde(with = "Since::<15>")]
    pub leaves_at_booking: bool,
    /// Whether it is a channel order. It has no amounts, and its amendment has all of its lines.
    #[serde(with = "Since::<15>")]
    pub is_stock_only: bool,
    /// The location to which it was bound at its sale. Its amendment has the present one.
    #[serde(with = "Since::<16>")]
    pub pickup_location: Option<Arc<str>>,
}

/// A return of goods whose sale is unknown.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Credit {
    /// Whether the units go back to the stock.
    pub restock: bool,
    pub refund: Money,
}

impl Order {
    /// Whether the journal has it as a sale at its log time.
    pub(crate) fn is_journal_sale(&self) -> bool {
        self.imported.is_none() && self.credit.is_none() && !self.is_stock_only
    }

    /// The date of the sale.
    pub fn date_ms(&self) -> LogTimeMs {
        self.imported.as_ref().map_or(self.placed_ms, |imported| imported.placed_ms)
    }

    /// When it was sold, which is earlier than its booking if a till or a shop reports it late.
    pub fn sold_ms(&self) -> LogTimeMs {
        self.source.time(self.date_ms())
    }

    /// Whether it is the refund of a sale that the store does not have.
    pub(crate) fn is_credit_note(&self) -> bool {
        self.credit.is_some()
            || self.imported.as_ref().is_some_and(|imported| match imported.kind {
                ImportedKind::Sale => false,
                ImportedKind::CreditNote => true,
                ImportedKind::Draft => self.paid_cents() == 0 && !imported.refunds.is_empty(),
            })
    }

    /// The total that the customer pays, in cents.
    pub fn paid_cents(&self) -> u64 {
        self.charged.as_ref().map_or(self.total_cents, |charged| charged.total_cents)
    }

    /// The total that the customer pays, with its tax.
    pub fn paid(&self) -> Money {
        let tax_cents = self.charged.as_ref().map_or(0, |charged| charged.order.tax_cents);
        Money { cents: self.paid_cents(), tax_cents }
    }
}

/// The cancellation of an order. The order's record stays as it is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cancellation {
    /// The order's number.
    pub order: OrderId,
    /// The client's reason.
    pub reason: Option<Arc<str>>,
    /// Log index of the cancellation.
    pub index: LogIndex,
    /// Log time of the cancellation.
    pub at_ms: LogTimeMs,
    /// The refunded amounts. `None` for a cancellation from before the journal.
    #[serde(with = "Since::<8>")]
    pub refund: Option<Money>,
    /// The currency of the order, for the journal.
    #[serde(with = "Since::<8>")]
    pub currency: Option<Currency>,
    /// Its own date, if it was imported with its order.
    #[serde(with = "Since::<9>")]
    pub imported_ms: Option<LogTimeMs>,
    /// Its actor, channel and own time.
    #[serde(with = "Since::<15>")]
    pub source: Source,
}

impl Cancellation {
    /// The date of the cancellation.
    pub fn date_ms(&self) -> LogTimeMs {
        self.imported_ms.unwrap_or(self.at_ms)
    }
}
