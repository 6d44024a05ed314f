//! Divides the sales and refunds of an order among its lines and places.

use std::sync::Arc;

use super::{
    moves::{Move, MoveKind, Reported, Step},
    places::{Places, Purpose},
};
use crate::model::{
    FullOrder, LogIndex, LogTimeMs, Money, Order, OrderLine, Report, ReportedLine, ReportedUnits,
    Sale, Source,
};

/// What one line has at one location in a sale or a refund. All shares add up to the journal.
#[derive(Debug, Clone, Copy)]
pub struct Share<'a> {
    pub order: &'a Order,
    /// `None` for shipping, and for a refund that names no units.
    pub line: Option<&'a OrderLine>,
    /// The log index of the line's sale. An item that was created later only has its number.
    pub index: LogIndex,
    /// When the sale or the refund has happened.
    pub time_ms: LogTimeMs,
    /// Who has reported it.
    pub source: &'a Source,
    pub location: Option<&'a Arc<str>>,
    pub is_refund: bool,
    /// Sold units, or returned and cancelled ones.
    pub units: u64,
    pub money: Money,
}

/// A sale or a refund.
#[derive(Clone, Copy)]
struct Fact<'a> {
    source: &'a Source,
    at_ms: LogTimeMs,
    purpose: Purpose<'a>,
}

/// The part of a fact that concerns one line.
struct Part<'a> {
    line: Option<&'a OrderLine>,
    index: LogIndex,
    units: u64,
    money: Money,
}

struct Divider<'a, 'v> {
    order: &'a Order,
    places: Places,
    visit: &'v mut dyn FnMut(Share<'_>),
}

/// Visits the shares of an order that has these moves.
pub(super) fn visit_shares(row: &FullOrder, moves: &[Move], visit: &mut dyn FnMut(Share<'_>)) {
    let record = row.record();
    let mut divider = Divider { order: &row.order, places: Places::of(row, moves), visit };
    if !record.is_credit_note() && !record.is_stock_only {
        divider.sale(record, &record.source, record.date_ms());
    }
    for one in row.amendment.iter().flat_map(|amendment| amendment.additions()) {
        divider.sale(&one.as_order(record), &one.source, one.at_ms);
    }
    let report = row.amendment.as_ref().and_then(|amendment| amendment.report());
    for one in moves {
        if let MoveKind::Reported(reported) = &one.kind {
            divider.reported(report, one, reported);
        }
    }
    if let Some(report) = report {
        divider.without_moves(report, moves);
    }
    if !row.returns().is_empty() || row.cancellation.is_some() {
        let sale = row.sale();
        let values = sale.values();
        Refunds { divider, sale: &sale, unrefunded: values.clone(), values }.visit_all(row);
    }
}

fn return_at(source: &Source, at_ms: LogTimeMs) -> Purpose<'_> {
    Purpose::Return { arrival: source.location.as_ref(), time_ms: source.time(at_ms) }
}

impl Divider<'_, '_> {
    /// The sale of the order itself, or one of its additions.
    fn sale(&mut self, sold: &Arc<Order>, source: &Source, at_ms: LogTimeMs) {
        let (fact, mut left) = (Fact { source, at_ms, purpose: Purpose::Sale }, sold.paid());
        let values = Sale::of(sold).values().into_iter().map(Some).take(sold.lines.len());
        for (at, value) in values.chain([None]).enumerate() {
            let (line, money) = (sold.lines.get(at), value.unwrap_or(left).at_most(left));
            left = left.minus(money);
            let units = line.map_or(0, |line| line.quantity);
            self.divide(fact, Part { line, index: sold.index, units, money });
        }
    }

    fn reported(&mut self, report: Option<&Report>, one: &Move, reported: &Reported) {
        let Reported { units, step, index, at_ms, source } = reported;
        let booked = report.and_then(|report| report.line_at(one.item, *index));
        let listed = || self.order.lines.iter().find(|line| line.item == one.item);
        let dropped;
        let line = match booked.map(|line| &line.sold).or_else(listed) {
            Some(line) => line,
            None => {
                dropped = OrderLine { item: one.item, ..OrderLine::default() };
                &dropped
            }
        };
        let purpose = match step {
            Step::Sold => Purpose::Sale,
            Step::Returned => return_at(source, *at_ms),
            Step::Cancelled => Purpose::Cancellation,
        };
        let part = Part { line: Some(line), index: *index, units: *units, money: Money::default() };
        self.divide(Fact { source, at_ms: *at_ms, purpose }, part);
    }

    /// The units of a channel order that have no rows in the ledger.
    fn without_moves(&mut self, report: &Report, moves: &[Move]) {
        for (at, line) in report.all_lines().enumerate() {
            let is_own = |one: &Move| {
                let MoveKind::Reported(Reported { index, .. }) = one.kind else { return false };
                one.item == line.sold.item
                    && report.line_at(one.item, index).is_some_and(|own| own.index == line.index)
            };
            if line.sold.is_untracked && !moves.iter().any(is_own) {
                // A later line of its SKU has booked the units that were still open.
                let mut later = report.all_lines().skip(at + 1);
                let is_continued =
                    at < report.former.len() && later.any(|it| it.sold.sku() == line.sold.sku());
                self.untracked(line, if is_continued { line.units.finished() } else { line.units });
            } else if line.early.sold > 0 {
                self.early(line);
            }
        }
    }

    /// A line of an item without stock. It has the time of its order.
    fn untracked(&mut self, line: &ReportedLine, units: ReportedUnits) {
        let ReportedLine { sold, index, baseline, baseline_shipped, early, .. } = line;
        let (source, at_ms) = (&self.order.source, self.order.placed_ms);
        // The first returns are those of the baseline. Below level 17, a line knows only how much
        // of its baseline is still gone.
        let old_shipped = u64::from(baseline_shipped.saturating_sub(early.sold));
        let old_gone = baseline.saturating_sub(early.gone());
        let own = units.quantity.saturating_sub(old_shipped.max(old_gone));
        let returned = units.restocked.saturating_sub(old_shipped).min(own);
        for (purpose, units) in [(Purpose::Sale, own), (return_at(source, at_ms), returned)] {
            let part = Part { line: Some(sold), index: *index, units, money: Money::default() };
            self.divide(Fact { source, at_ms, purpose }, part);
        }
    }

    /// Units that had left before their item was created. Their returns have the same time.
    fn early(&mut self, ReportedLine { sold, index, early, gone, dated, .. }: &ReportedLine) {
        let (order, source) = (self.order, &self.order.source);
        let parcels = dated.iter().filter_map(|(at, _)| at.happened_ms);
        let time_ms = parcels.fold(source.time(order.placed_ms), LogTimeMs::min);
        let named = gone.iter().max_by_key(|(_, units)| **units).map(|(name, _)| name);
        for (is_refund, units) in [(false, early.sold), (true, early.returned)] {
            if units > 0 {
                (self.visit)(Share {
                    order,
                    line: Some(sold),
                    index: *index,
                    time_ms,
                    source,
                    location: Some(named.unwrap_or_else(|| source.shelf())),
                    is_refund,
                    units: units.into(),
                    money: Money::default(),
                });
            }
        }
    }

    /// Visits a part at each of its places.
    fn divide(&mut self, Fact { source, at_ms, purpose }: Fact<'_>, part: Part<'_>) {
        let Part { line, index, units: mut units_left, money: mut money_left } = part;
        let has_shelf = |line: &&OrderLine| !line.is_untracked || self.order.is_stock_only;
        let item = line.filter(has_shelf).map(|line| line.item);
        for (place, units) in self.places.take(item, units_left, purpose) {
            let money = match units == units_left {
                true => money_left,
                false => money_left.part(units.into(), units_left.into()),
            };
            (units_left, money_left) = (units_left - units, money_left.minus(money));
            let units = if matches!(purpose, Purpose::Refund) { 0 } else { units };
            if units > 0 || money != Money::default() {
                (self.visit)(Share {
                    order: self.order,
                    line,
                    index,
                    time_ms: source.time(at_ms),
                    source,
                    location: place.as_ref(),
                    is_refund: !matches!(purpose, Purpose::Sale),
                    units,
                    money,
                });
            }
        }
    }
}

/// Divides the refunds of an order among its lines. The shipping follows the last line.
struct Refunds<'a, 'v> {
    divider: Divider<'a, 'v>,
    sale: &'a Sale,
    values: Vec<Money>,
    unrefunded: Vec<Money>,
}

impl Refunds<'_, '_> {
    fn visit_all(mut self, row: &FullOrder) {
        let (order, sale) = (&*row.order, self.sale);
        let shipping = order.lines.len();
        for one in row.returns() {
            let named = one.subject.cancelled.iter().chain(&one.subject.refunded);
            let mut units: Vec<_> = named.map(|&(at, units)| (at as usize, units)).collect();
            units.extend(one.by_position(order.lines.iter().map(|line| line.item)));
            let purpose = match one.lines.is_empty() {
                _ if !one.subject.refunded.is_empty() || units.is_empty() => Purpose::Refund,
                true => Purpose::Cancellation,
                false => return_at(&one.source, one.at_ms),
            };
            units.extend((one.subject.has_shipping || units.is_empty()).then_some((shipping, 1)));
            let fact = Fact { source: &one.source, at_ms: one.at_ms, purpose };
            self.refund(fact, &units, row.refund_of(one));
        }
        if let Some((one, money)) = row.cancellation.as_ref().zip(row.cancel_refund()) {
            let mut progress =
                sale.progress(&row.amendment.as_deref().cloned().unwrap_or_default());
            // Without the lines of a parcel that was reported later.
            let sold_before = (0..shipping).take_while(|at| sale.index_of(*at) <= one.index);
            progress.truncate(sold_before.count());
            let has_shipped = progress.iter().any(|line| line.shipped > line.returned);
            let lines = progress.iter().enumerate();
            let lines = lines.filter(|(at, _)| !has_shipped || sale.is_cancellable(*at));
            let mut units: Vec<_> =
                lines.map(|(at, line)| (at, sale.cancelled_units(at, line))).collect();
            units.push((shipping, u64::from(!has_shipped)));
            let (source, at_ms) = (&one.source, one.date_ms());
            self.refund(Fact { source, at_ms, purpose: Purpose::Cancellation }, &units, money);
        }
    }

    fn weight(&self, at: usize, units: u64) -> Money {
        let order = self.divider.order;
        match order.lines.get(at) {
            Some(line) if order.is_credit_note() => {
                Money { cents: line.unit_price_cents.max(1).saturating_mul(units), tax_cents: 0 }
            }
            line => self.values[at]
                .part(units.into(), line.map_or(1, |line| line.quantity).into())
                .at_most(self.unrefunded[at]),
        }
    }

    /// Divides an amount among units, which are named by the position of their line.
    fn refund(&mut self, fact: Fact<'_>, units: &[(usize, u64)], mut left: Money) {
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
            let line = self.divider.order.lines.get(at);
            let units = if line.is_some() { units } else { 0 };
            self.divider.divide(fact, Part { line, index: self.sale.index_of(at), units, money });
        }
    }
}
