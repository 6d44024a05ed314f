//! The lines that an order gets after its sale. Its record never changes, so they are in its
//! amendment, and readers see them behind those of the sale.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    Charged, ChargedLine, LineCharge, LogIndex, LogTimeMs, Money, Order, OrderCharge, OrderLine,
    Report, Source,
};
use crate::disk::Since;

/// Where the later lines of an order come from.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Growth {
    /// Edits, oldest first.
    Added(Vec<Addition>),
    /// The newest report of a channel order. It has all lines.
    Reported(Report),
}

/// A further sale within an order, with amounts of its own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Addition {
    pub lines: Vec<OrderLine>,
    /// At the prices of the catalog.
    pub(crate) total_cents: u64,
    pub(crate) charged: Option<Box<Charged>>,
    pub reference: Option<Arc<str>>,
    pub index: LogIndex,
    pub at_ms: LogTimeMs,
    pub source: Source,
    /// Whether it has cancelled units that have left nevertheless.
    #[serde(with = "Since::<16>")]
    pub(crate) is_late_parcel: bool,
}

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
