//! What a report of sales asks for, and the rows that it gets.

use std::{cmp::Reverse, ops::Range, sync::Arc};

use super::piece::Label;
use crate::model::{Currency, ItemId, LogTimeMs, OrderId, SourceFilter};

/// Year, month and day.
pub type Day = (i16, i8, i8);

/// The facts that a report adds up, and what it groups them by besides their currency.
pub struct SalesQuery {
    pub period_ms: Range<LogTimeMs>,
    /// Later orders are left out.
    pub last_order: OrderId,
    /// Its location is the one that the units have left.
    pub source: SourceFilter,
    pub by_item: bool,
    pub by_channel: bool,
    pub by_location: bool,
    /// The calendar of a report by day.
    pub by_day: Option<Box<dyn Fn(LogTimeMs) -> Day + Send>>,
    pub groups_max: usize,
}

impl std::fmt::Debug for SalesQuery {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "SalesQuery({:?}, {:?})", self.period_ms, self.source)
    }
}

/// Units and money, with the signs of the journal.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SalesSums {
    /// The orders that have sold units. A row by item does not count them.
    pub orders: u64,
    pub sold: u64,
    /// Returned and cancelled units.
    pub returned: u64,
    pub sales_cents: i128,
    pub refunds_cents: i128,
    pub tax_cents: i128,
    /// Of the sold and of the returned units, those of channel orders, which have no money.
    pub unpriced: [u64; 2],
}

/// A row of a report. What the report is not grouped by is `None`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SalesGroup {
    pub day: Option<Day>,
    pub channel: Option<Arc<str>>,
    pub location: Option<Arc<str>>,
    pub currency: Option<Currency>,
    pub item: Option<ItemId>,
    /// For an item that the catalog does not have, even if another item has its number.
    pub gone: Option<GoneItem>,
    pub sums: SalesSums,
}

/// Leads to the title and the SKU of an item that the catalog does not have.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct GoneItem {
    pub(super) title_hash: u32,
    /// One that has sold it.
    pub(super) order: OrderId,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub struct SalesReport {
    /// By day, and then those with the most sold units first.
    pub groups: Vec<SalesGroup>,
    /// One for each currency.
    pub totals: Vec<SalesGroup>,
    /// The channel orders that have sold units.
    pub channel_orders: u64,
}

/// Units and money of a sale or a refund, without their sign.
#[derive(Clone, Copy)]
pub(super) struct Amounts {
    pub(super) units: u64,
    pub(super) cents: i128,
    pub(super) tax_cents: i128,
}

impl SalesSums {
    #[inline]
    pub(super) fn add(&mut self, label: &Label, Amounts { units, cents, tax_cents }: Amounts) {
        if label.is_channel_order {
            let unpriced = &mut self.unpriced[usize::from(label.is_refund)];
            *unpriced = unpriced.saturating_add(units);
        }
        if label.is_refund {
            self.returned = self.returned.saturating_add(units);
            self.refunds_cents -= cents;
            self.tax_cents -= tax_cents;
        } else {
            self.sold = self.sold.saturating_add(units);
            self.sales_cents += cents;
            self.tax_cents += tax_cents;
        }
    }

    /// Adds the units and the money of other sums.
    pub(super) fn join(&mut self, other: &Self) {
        self.sold = self.sold.saturating_add(other.sold);
        self.returned = self.returned.saturating_add(other.returned);
        self.sales_cents += other.sales_cents;
        self.refunds_cents += other.refunds_cents;
        self.tax_cents += other.tax_cents;
        self.unpriced = [0, 1].map(|at| self.unpriced[at].saturating_add(other.unpriced[at]));
    }
}

impl SalesGroup {
    pub(super) fn rank(&self) -> impl Ord + use<> {
        (self.day, self.item.is_none(), Reverse(self.sums.sold), self.item)
    }

    /// Sorts groups of equal rank.
    pub(super) fn texts(&self) -> impl Ord {
        let currency = self.currency.as_ref().map(Currency::as_str);
        let decimals = Currency::decimals_of(self.currency);
        (self.gone.map(|it| it.title_hash), &self.channel, &self.location, currency, decimals)
    }
}
