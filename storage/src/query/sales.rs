//! What has sold in a period: units and money, by the time at which each fact has happened.
//!
//! Nothing is kept for it. It reads the chunks of the period, and those of the orders that were
//! refunded in it.

use std::{collections::BTreeMap, ops::Range, sync::Arc};

use super::{AmendmentReader, View, rows::Rows};
use crate::{
    Result,
    model::{
        Cancellation, FullOrder, ItemId, LogIndex, LogTimeMs, Money, Order, OrderId, OrderLine,
        Sale, Source, SourceFilter,
    },
    packed::{CHUNK_ROWS, Summary},
};

/// The facts that a report adds up.
#[derive(Debug, Clone, Default)]
pub struct SalesQuery {
    pub period_ms: Range<LogTimeMs>,
    pub source: SourceFilter,
}

/// All that a report may group a share of a fact by.
#[derive(Debug, Clone, Copy)]
pub struct SalesGroup<'a> {
    /// `None` for shipping, and for a refund that names no units.
    pub line: Option<&'a OrderLine>,
    pub order: &'a Order,
    /// The log index of the line's sale. An item that was created later only has its number.
    pub index: LogIndex,
    pub time_ms: LogTimeMs,
    pub location: Option<&'a Arc<str>>,
}

/// Units and money, with the signs of the journal.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SalesSums {
    pub sold: u64,
    /// Returned and cancelled units.
    pub returned: u64,
    pub sales_cents: i128,
    pub refunds_cents: i128,
    pub tax_cents: i128,
    /// Of the sold and of the returned units, those of channel orders, which have no money.
    pub unpriced: [u64; 2],
}

impl std::ops::AddAssign for SalesSums {
    fn add_assign(&mut self, other: Self) {
        self.sold = self.sold.saturating_add(other.sold);
        self.returned = self.returned.saturating_add(other.returned);
        self.sales_cents += other.sales_cents;
        self.refunds_cents += other.refunds_cents;
        self.tax_cents += other.tax_cents;
        self.unpriced = [0, 1].map(|at| self.unpriced[at].saturating_add(other.unpriced[at]));
    }
}

type Visit<'a> = &'a mut dyn FnMut(SalesGroup<'_>, SalesSums);

/// A change of the stock of an item, with its log index, its time and its location.
type Moved = (ItemId, i64, LogIndex, LogTimeMs, Option<Arc<str>>);

impl SalesQuery {
    /// The time of a fact, if the report has it.
    fn time_of(&self, source: &Source, at_ms: LogTimeMs) -> Option<LogTimeMs> {
        Some(source.time(at_ms))
            .filter(|ms| self.period_ms.contains(ms) && self.source.matches(source))
    }

    fn may_match(&self, summary: &Summary) -> bool {
        let first_ms = summary.first_ms.min(summary.happened_ms.unwrap_or(LogTimeMs::MAX));
        let has_own = !summary.imported.is_some_and(|span| span.is_whole());
        has_own && first_ms < self.period_ms.end && self.period_ms.start <= summary.last_ms
            || summary.imported.is_some_and(|span| span.has_rows_in(&self.period_ms))
    }
}

impl View {
    /// Visits the share of each line in each sale and refund. The shares add up to the journal.
    pub fn walk_sales(&self, query: &SalesQuery, visit: Visit<'_>) -> Result<()> {
        let (mut refunded, moved) = (self.refunded_in(query)?, self.moved_in(query)?);
        for order in moved.keys() {
            refunded.entry(*order).or_default();
        }
        let may_match = |summary: &Summary| {
            query.may_match(summary)
                || refunded
                    .range(self.state.orders.ids_of_chunk(summary.first / CHUNK_ROWS))
                    .next()
                    .is_some()
        };
        let mut amendments = AmendmentReader::new(self);
        self.state.walk_orders(Some(&self.history), (0..u64::MAX, &may_match), &mut |order| {
            if let Some(time_ms) = query.time_of(&order.source, order.date_ms())
                && !order.is_credit_note()
            {
                visit_sale(order, time_ms, visit);
            }
            let found = refunded.get(&order.id);
            if found.is_some()
                || order.imported.as_ref().is_some_and(|past| !past.refunds.is_empty())
            {
                let row = FullOrder::new(
                    Arc::clone(order),
                    amendments.get(order.id)?,
                    found.cloned().flatten(),
                );
                for one in row.amendment.iter().flat_map(|amendment| amendment.additions()) {
                    if let Some(time_ms) = query.time_of(&one.source, one.at_ms) {
                        visit_sale(&one.as_order(order), time_ms, visit);
                    }
                }
                if let Some(moved) = moved.get(&order.id) {
                    visit_moved(&row.order, moved, visit);
                }
                visit_refunds(&row, query, visit);
            }
            Ok(())
        })
    }

    /// The units that channel orders have taken and given back. Only the ledger dates them, in rows
    /// that have both an order and a reference.
    fn moved_in(&self, query: &SalesQuery) -> Result<BTreeMap<OrderId, Vec<Moved>>> {
        let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let may_match = |summary: &Summary| query.may_match(summary);
        self.state.walk_ledger(Some(&self.history), (0..u64::MAX, &may_match), &mut |row| {
            if let (Some(order), Some(_), Some(time_ms)) =
                (row.order, &row.reference, query.time_of(&row.source, row.at_ms))
            {
                found.entry(order).or_default().push((
                    row.item,
                    row.delta,
                    row.index,
                    time_ms,
                    row.source.location.clone(),
                ));
            }
            Ok(())
        })?;
        Ok(found)
    }

    /// The orders with a refund or an addition in a report, and their cancellation if that is one.
    fn refunded_in(
        &self,
        query: &SalesQuery,
    ) -> Result<BTreeMap<OrderId, Option<Arc<Cancellation>>>> {
        let (orders, mut found) = (&self.state.orders, BTreeMap::new());
        let mut returns =
            Rows::new(self, orders.refunds(), |view, at| view.history.refund_chunk(at), 0);
        returns.skip(|row| row.at_ms < query.period_ms.start)?;
        while let Some(row) = returns.peek()? {
            found.extend(query.time_of(&row.source, row.at_ms).map(|_| (row.order, None)));
            returns.next += 1;
        }
        let mut cancelled = Rows::new(self, orders.cancellations(), Self::cancelled_chunk, 0);
        cancelled.skip(|row| row.at_ms < query.period_ms.start)?;
        while let Some(row) = cancelled.peek()? {
            found.extend(query.time_of(&row.source, row.date_ms()).map(|_| (row.order, Some(row))));
            cancelled.next += 1;
        }
        Ok(found)
    }
}

fn visit_sale(order: &Arc<Order>, time_ms: LogTimeMs, visit: Visit<'_>) {
    let mut left = order.paid();
    let values = Sale::of(order).values().into_iter().map(Some).take(order.lines.len());
    for (at, value) in values.chain([None]).enumerate() {
        let (line, money) = (order.lines.get(at), value.unwrap_or(left).at_most(left));
        left = left.minus(money);
        let sums = SalesSums {
            sold: line.map_or(0, |line| line.quantity),
            sales_cents: money.cents.into(),
            tax_cents: money.tax_cents.into(),
            ..SalesSums::default()
        };
        if sums != SalesSums::default() {
            visit(
                SalesGroup {
                    line,
                    order,
                    index: order.index,
                    time_ms,
                    location: order.source.location.as_ref(),
                },
                sums,
            );
        }
    }
}

fn visit_moved(order: &Order, moved: &[Moved], visit: Visit<'_>) {
    for &(item, delta, index, time_ms, ref location) in moved {
        let dropped = OrderLine { item, ..OrderLine::default() };
        let line = order.lines.iter().find(|line| line.item == item).or(Some(&dropped));
        let [sold, returned] = [delta.min(0), delta.max(0)].map(i64::unsigned_abs);
        let unpriced = if order.is_stock_only { [sold, returned] } else { [0; 2] };
        visit(
            SalesGroup { line, order, index, time_ms, location: location.as_ref() },
            SalesSums { sold, returned, unpriced, ..SalesSums::default() },
        );
    }
}

fn visit_refunds(row: &FullOrder, query: &SalesQuery, visit: Visit<'_>) {
    let (order, sale) = (&*row.order, row.sale());
    let (shipping, values) = (order.lines.len(), sale.values());
    let mut shares = Shares { order, sale: &sale, unrefunded: values.clone(), values, visit };
    for one in row.returns() {
        let named = one.subject.cancelled.iter().chain(&one.subject.refunded);
        let mut units: Vec<_> = named.map(|&(at, units)| (at as usize, units)).collect();
        units.extend(one.by_position(order.lines.iter().map(|line| line.item)));
        let is_undone = one.subject.refunded.is_empty() && !units.is_empty();
        units.extend((one.subject.has_shipping || units.is_empty()).then_some((shipping, 1)));
        shares.refund(
            (&units, is_undone),
            row.refund_of(one),
            (query.time_of(&one.source, one.at_ms), one.source.location.as_ref()),
        );
    }
    if let Some((one, money)) = row.cancellation.as_ref().zip(row.cancel_refund()) {
        let mut progress = sale.progress(&row.amendment.as_deref().cloned().unwrap_or_default());
        // Without the lines of a parcel that was reported later.
        progress.truncate((0..shipping).take_while(|at| sale.index_of(*at) <= one.index).count());
        let has_shipped = progress.iter().any(|line| line.shipped > line.returned);
        let lines =
            progress.iter().enumerate().filter(|(at, _)| !has_shipped || sale.is_cancellable(*at));
        let mut units: Vec<_> =
            lines.map(|(at, line)| (at, sale.cancelled_units(at, line))).collect();
        units.push((shipping, u64::from(!has_shipped)));
        shares.refund(
            (&units, true),
            money,
            (Some(one.source.time(one.date_ms())), one.source.location.as_ref()),
        );
    }
}

/// Divides the refunds of an order among its lines. The shipping follows the last line.
struct Shares<'a> {
    order: &'a Order,
    sale: &'a Sale,
    values: Vec<Money>,
    unrefunded: Vec<Money>,
    visit: Visit<'a>,
}

impl Shares<'_> {
    fn weight(&self, at: usize, units: u64) -> Money {
        match self.order.lines.get(at) {
            Some(line) if self.order.is_credit_note() => {
                Money { cents: line.unit_price_cents.max(1).saturating_mul(units), tax_cents: 0 }
            }
            line => self.values[at]
                .part(units.into(), line.map_or(1, |line| line.quantity).into())
                .at_most(self.unrefunded[at]),
        }
    }

    /// A refund without a time is outside the report.
    fn refund(
        &mut self,
        (units, is_undone): (&[(usize, u64)], bool),
        mut left: Money,
        (time_ms, location): (Option<LogTimeMs>, Option<&Arc<str>>),
    ) {
        let weights: Vec<_> = units.iter().map(|&(at, units)| self.weight(at, units)).collect();
        let mut all = weights.iter().copied().fold(Money::default(), Money::plus);
        for (place, (&(at, units), weight)) in units.iter().zip(&weights).enumerate() {
            let mut money = left.part(weight.cents.into(), all.cents.into());
            if place + 1 == weights.len() {
                money = left;
            } else if all.tax_cents > 0 {
                money.tax_cents =
                    left.part(weight.tax_cents.into(), all.tax_cents.into()).tax_cents;
            }
            (left, all) = (left.minus(money), all.minus(*weight));
            self.unrefunded[at] = self.unrefunded[at].minus(money);
            let line = self.order.lines.get(at);
            let sums = SalesSums {
                returned: if is_undone && line.is_some() { units } else { 0 },
                refunds_cents: -i128::from(money.cents),
                tax_cents: -i128::from(money.tax_cents),
                ..SalesSums::default()
            };
            if let Some(time_ms) = time_ms.filter(|_| sums != SalesSums::default()) {
                let index = self.sale.index_of(at);
                (self.visit)(
                    SalesGroup { line, order: self.order, index, time_ms, location },
                    sums,
                );
            }
        }
    }
}
