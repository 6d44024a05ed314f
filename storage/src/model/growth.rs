//! The lines that an order gets after its sale. Its record never changes, so they are in its
//! amendment, and readers see them behind those of the sale.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    Amendment, Charged, ChargedLine, LineCharge, LogIndex, LogTimeMs, Money, Order, OrderCharge,
    OrderLine, Report, Source, item_key,
};

/// The most additions to one order, and the most lines after them. Part of the effect of commands,
/// so they never change.
pub(crate) const ADDITIONS_MAX: usize = 100;
pub(crate) const GROWN_LINES_MAX: usize = 1000;

/// Where the later lines of an order come from.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Growth {
    /// Edits, oldest first.
    Added(Vec<Addition>),
    /// The newest report of a channel order. It has all lines.
    Reported(Report),
}

/// A further sale within an order, with amounts of its own.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Addition {
    pub lines: Vec<OrderLine>,
    /// At the prices of the catalog.
    pub(crate) total_cents: u64,
    pub(crate) charged: Option<Box<Charged>>,
    pub reference: Option<Arc<str>>,
    pub index: LogIndex,
    pub at_ms: LogTimeMs,
    pub source: Source,
}

#[doc(hidden)]
impl Addition {
    /// What the customer pays for it.
    pub fn paid(&self) -> Money {
        match &self.charged {
            Some(own) => Money { cents: own.total_cents, tax_cents: own.order.tax_cents },
            None => Money { cents: self.total_cents, tax_cents: 0 },
        }
    }

    /// An order with these lines alone, for the rules that share amounts among lines.
    pub(crate) fn as_order(&self, of: &Order) -> Arc<Order> {
        let Self { lines, total_cents, charged, index, .. } = self.clone();
        Arc::new(Order { lines, total_cents, charged, index, ..of.clone() })
    }

    fn add_to(&self, order: &mut Order) {
        if order.charged.is_some() || self.charged.is_some() {
            let added = self.charged.clone();
            let added = added.unwrap_or_else(|| at_catalog_prices(&self.lines, self.total_cents));
            let all = order
                .charged
                .get_or_insert_with(|| at_catalog_prices(&order.lines, order.total_cents));
            all.lines.extend(&added.lines);
            for (sum, cents) in [
                (&mut all.total_cents, added.total_cents),
                (&mut all.order.discount_cents, added.order.discount_cents),
                (&mut all.order.shipping_cents, added.order.shipping_cents),
                (&mut all.order.tax_cents, added.order.tax_cents),
            ] {
                *sum = sum.saturating_add(cents);
            }
        }
        order.lines.extend_from_slice(&self.lines);
        order.total_cents = order.total_cents.saturating_add(self.total_cents);
    }
}

/// The amounts of lines for which the shop has given none.
pub(crate) fn at_catalog_prices(lines: &[OrderLine], total_cents: u64) -> Box<Charged> {
    let lines = lines
        .iter()
        .map(|line| ChargedLine::new(LineCharge::default(), line.unit_price_cents, line.quantity));
    Box::new(Charged { lines: lines.collect(), order: OrderCharge::default(), total_cents })
}

impl Growth {
    /// An order with these lines behind its own.
    pub(crate) fn applied_to(&self, sold: &Order) -> Arc<Order> {
        let mut order = sold.clone();
        match self {
            Self::Added(additions) => additions.iter().for_each(|one| one.add_to(&mut order)),
            Self::Reported(report) => {
                order.lines.extend(report.lines.iter().map(|line| line.sold.clone()));
                // Like a line of an imported order whose item the catalog lacks.
                order.lines.extend(report.unknown.iter().map(|(sku, one)| OrderLine {
                    title: Arc::clone(sku),
                    sku: Some(Arc::clone(sku).into()),
                    quantity: one.units.quantity,
                    is_untracked: true,
                    ..OrderLine::default()
                }));
            }
        }
        Arc::new(order)
    }
}

#[doc(hidden)]
impl Amendment {
    pub fn additions(&self) -> &[Addition] {
        match self.growth.as_deref() {
            Some(Growth::Added(additions)) => additions,
            _ => &[],
        }
    }

    pub fn report(&self) -> Option<&Report> {
        match self.growth.as_deref()? {
            Growth::Reported(report) => Some(report),
            Growth::Added(_) => None,
        }
    }

    pub(crate) fn additions_mut(&mut self) -> Option<&mut Vec<Addition>> {
        match Arc::make_mut(self.growth.as_mut()?) {
            Growth::Added(additions) => Some(additions),
            Growth::Reported(_) => None,
        }
    }

    /// The keys by which listings find the items of its later lines.
    pub(crate) fn item_keys(&self) -> impl Iterator<Item = u64> {
        let reported = self.report().into_iter().flat_map(|report| &report.lines);
        let added = self.additions().iter().flat_map(|one| &one.lines);
        added.chain(reported.map(|line| &line.sold)).map(|line| item_key(line.item))
    }
}
