//! Changes of orders after their sale: texts, unshipped and shipped units, returns, refunds, and
//! erased personal data.
//!
//! The record of an order stays as it was sold. Its amendment has all later changes.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    Addition, Credit, Currency, Fulfillment, Growth, ItemId, LineProgress, LogIndex, LogTimeMs,
    Metadata, Money, OpenLine, Order, OrderId, PersonalFields, QueuePlace, Report, Shipment,
    Source, customer_key, item_key, label_key, reference_key,
};
use crate::disk::Since;

/// The changes of an order after its sale.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Amendment {
    /// The order's number.
    pub order: OrderId,
    /// Log index of the last change.
    pub index: LogIndex,
    /// The shop's own label.
    pub label: Option<Arc<str>>,
    /// The shop's own strings, if they were changed. `None`: those of the sale.
    pub metadata: Option<Metadata>,
    /// The returns, oldest first.
    pub returns: Vec<Return>,
    /// The personal data that was erased from the order.
    pub erased: PersonalFields,
    /// The customer, if it was corrected. `None`: that of the sale.
    #[serde(with = "Since::<8>")]
    pub customer: Option<Option<Arc<str>>>,
    /// The reference, if it was corrected. `None`: that of the sale.
    #[serde(with = "Since::<8>")]
    pub reference: Option<Option<Arc<str>>>,
    /// [`Order::commits`], because arriving units change an order without reading it.
    #[serde(with = "Since::<8>")]
    pub commits: bool,
    /// The lines with unshipped units, sorted by position. An order with any is *open*.
    #[serde(with = "Since::<8>")]
    pub open: Vec<OpenLine>,
    /// The shipments, oldest first.
    #[serde(with = "Since::<8>")]
    pub shipments: Vec<Shipment>,
    /// The amounts that its cancellation has refunded.
    #[serde(with = "Since::<8>")]
    pub cancel_refund: Option<Money>,
    /// The channel of an order that was open, for the same reason as `commits`.
    #[serde(with = "Since::<15>")]
    pub channel: Option<Arc<str>>,
    /// The client's own reference of the cancellation.
    #[serde(with = "Since::<15>")]
    pub cancel_reference: Option<Arc<str>>,
    /// The lines that it has got since.
    #[serde(with = "Since::<15>")]
    pub growth: Option<Arc<Growth>>,
    /// The location to which its unshipped units are bound; `None` for the pool.
    #[serde(with = "Since::<16>")]
    pub pickup_location: Option<Arc<str>>,
}

/// Units that a customer has returned, or a refund without any.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Return {
    /// The returned units of each item.
    pub lines: Vec<(ItemId, u64)>,
    /// Whether the units went back to the stock. Otherwise they were written off.
    pub restocked: bool,
    /// The refunded amount, in cents.
    pub refund_cents: u64,
    /// The client's reason.
    pub reason: Option<Arc<str>>,
    /// Log index of the return.
    pub index: LogIndex,
    /// Log time of the return; its own date if it was imported with its order.
    pub at_ms: LogTimeMs,
    /// The position of each line in the order. Empty for a return from before the journal: each
    /// item of its order has one line.
    #[serde(with = "Since::<8>")]
    pub positions: Vec<u32>,
    /// The tax in the refund, in cents. `None` for a return from before the journal.
    #[serde(with = "Since::<8>")]
    pub tax_cents: Option<u64>,
    /// The items that got no units back, because they were deleted or have no stock.
    #[serde(with = "Since::<8>")]
    pub not_restocked: Vec<ItemId>,
    /// What it pays back, if it has no returned units.
    #[serde(with = "Since::<14>")]
    pub subject: RefundSubject,
    /// Its actor, channel and own time.
    #[serde(with = "Since::<15>")]
    pub source: Source,
    /// What the shop has kept of the value of its units.
    #[serde(with = "Since::<15>")]
    pub fee: Money,
}

/// What a refund without returned units is for. The default is an amount alone.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefundSubject {
    /// The units that were cancelled with it, by the position of their line.
    pub cancelled: Vec<(u32, u64)>,
    /// The units that it pays back without moving them, by the position of their line.
    pub refunded: Vec<(u32, u64)>,
    /// Whether it pays back the shipping.
    pub has_shipping: bool,
    /// The client's own reference.
    pub reference: Option<Arc<str>>,
    /// Whether it names lines or the shipping of an order that was cancelled before.
    pub(crate) follows_cancellation: bool,
}

impl Order {
    /// The location that hands the order over or ships it: the one at which it is collected, or
    /// else the one that its sale names, or else `main`.
    pub fn fulfillment_location<'a>(&'a self, amendment: Option<&'a Amendment>) -> &'a Arc<str> {
        amendment.and_then(|row| row.pickup_location.as_ref()).unwrap_or(self.source.shelf())
    }
}

impl Return {
    fn of_credit(order: &Order, credit: &Credit) -> Self {
        Self {
            lines: order.lines.iter().map(|line| (line.item, line.quantity)).collect(),
            positions: (0..).take(order.lines.len()).collect(),
            restocked: credit.restock,
            refund_cents: credit.refund.cents,
            tax_cents: Some(credit.refund.tax_cents),
            index: order.index,
            at_ms: order.placed_ms,
            source: order.source.clone(),
            ..Self::default()
        }
    }

    /// The number of lines that it names.
    pub fn line_count(&self) -> usize {
        self.lines.len() + self.subject.cancelled.len() + self.subject.refunded.len()
    }

    /// The returned units by the position of their line, in an order with lines of these items.
    pub(crate) fn by_position(
        &self,
        items: impl Iterator<Item = ItemId> + Clone,
    ) -> impl Iterator<Item = (usize, u64)> {
        self.lines.iter().enumerate().filter_map(move |(place, &(item, units))| {
            let position = self.positions.get(place).map(|position| *position as usize);
            Some((position.or_else(|| items.clone().position(|sold| sold == item))?, units))
        })
    }

    /// The refund, for an order with this total. Without a recorded tax it has that of the total,
    /// in proportion.
    pub(crate) fn refund(&self, paid: Money) -> Money {
        let tax_cents = self.tax_cents.unwrap_or_else(|| paid.tax_in(self.refund_cents));
        Money { cents: self.refund_cents, tax_cents }
    }
}

impl Amendment {
    /// The amendment with which an order begins; `None` if all of its units have left the shelf.
    pub(crate) fn of_sale(order: &Order) -> Option<Self> {
        if let Some(credit) = &order.credit {
            let returns = vec![Return::of_credit(order, credit)];
            return Some(Self { order: order.id, index: order.index, returns, ..Self::default() });
        }
        if !order.commits && order.backordered.is_none() && order.pickup_location.is_none() {
            return None;
        }
        let waiting = order.backordered.iter().flatten().copied().chain(std::iter::repeat(0));
        let lines = (0..).zip(&order.lines).zip(waiting).map(|((line, sold), waiting)| {
            let is_allocated = order.commits && sold.needs_shipment();
            let allocated = if is_allocated { sold.quantity.saturating_sub(waiting) } else { 0 };
            OpenLine { allocated, waiting, ..OpenLine::of(line, sold) }
        });
        let mut open = Vec::with_capacity(order.lines.len());
        open.extend(lines.filter(OpenLine::is_open));
        let (channel, pickup_location) =
            (order.source.channel.clone(), order.pickup_location.clone());
        let (order, index, commits) = (order.id, order.index, order.commits);
        Some(Self { order, index, commits, open, channel, pickup_location, ..Self::default() })
    }

    /// The shipments that were not taken back.
    pub(crate) fn valid_shipments(&self) -> impl Iterator<Item = &Shipment> {
        self.shipments.iter().filter(|one| one.taken_back.is_none())
    }

    /// The unshipped units of the line at a position.
    pub(crate) fn open_line(&mut self, position: usize) -> Option<&mut OpenLine> {
        let found = self.open.binary_search_by_key(&position, |open| open.line as usize);
        found.ok().map(|at| &mut self.open[at])
    }

    /// The place of a line among the units that were added or are bound. `None` for a line that
    /// queues in the pool with its sale.
    pub(crate) fn listed_place(&self, line: &OpenLine) -> Option<QueuePlace> {
        let of_sale = || QueuePlace { behind: self.order, index: 0 };
        line.is_added().then_some(line.place).or(self.pickup_location.is_some().then(of_sale))
    }

    /// The state of an open order.
    pub(crate) fn fulfillment(&self) -> Option<Fulfillment> {
        Fulfillment::of_open(&self.open)
    }

    /// The reference that a correction has given to the order.
    pub(crate) fn new_reference(&self) -> Option<&str> {
        self.reference.as_ref()?.as_deref()
    }

    /// The keys by which listings find it: those of label, customer and reference.
    pub(crate) fn keys(&self) -> impl Iterator<Item = u64> + use<> {
        let key = |text: Option<&Option<Arc<str>>>, of: fn(&str) -> u64| text?.as_deref().map(of);
        let customer = key(self.customer.as_ref(), customer_key);
        let reference = key(self.reference.as_ref(), reference_key);
        [key(Some(&self.label), label_key), customer, reference].into_iter().flatten()
    }

    /// The progress of each line, for an order with lines of these items. Saturates, because a
    /// damaged record may have any numbers.
    pub(crate) fn progress(
        &self,
        items: impl Iterator<Item = ItemId> + Clone,
    ) -> Vec<LineProgress> {
        let mut lines: Vec<LineProgress> = items.clone().map(|_| LineProgress::default()).collect();
        let mut add = |position: usize, units: u64, counter: fn(&mut LineProgress) -> &mut u64| {
            if let Some(sum) = lines.get_mut(position).map(counter) {
                *sum = sum.saturating_add(units);
            }
        };
        for open in &self.open {
            add(open.line as usize, open.waiting, |line| &mut line.waiting);
        }
        for &(position, units) in self.valid_shipments().flat_map(|one| &one.lines) {
            add(position as usize, units, |line| &mut line.shipped);
        }
        for one in &self.returns {
            for (position, units) in one.by_position(items.clone()) {
                add(position, units, |line| &mut line.returned);
            }
            for &(position, units) in &one.subject.cancelled {
                add(position as usize, units, |line| &mut line.cancelled);
            }
        }
        if let Some(report) = self.report() {
            for (line, reported) in lines.iter_mut().zip(&report.lines) {
                (line.shipped, line.returned) = (reported.units.shipped, reported.units.restocked);
                line.cancelled = reported.sold.quantity.saturating_sub(reported.units.quantity);
            }
        }
        lines
    }

    /// The returned units of an item. Saturates, because a damaged record may have any numbers.
    pub fn returned(&self, item: ItemId) -> u64 {
        let lines = self.returns.iter().flat_map(|one| &one.lines);
        let units = lines.filter(|(id, _)| *id == item).map(|(_, units)| *units);
        units.fold(0, u64::saturating_add)
    }

    /// The sum of all refunds, in cents.
    pub fn refunded_cents(&self) -> u64 {
        self.returns.iter().map(|one| one.refund_cents).fold(0, u64::saturating_add)
    }
}

impl Amendment {
    pub fn additions(&self) -> &[Addition] {
        match self.growth.as_deref() {
            Some(Growth::Added(additions)) => additions,
            _ => &[],
        }
    }

    /// The location at which it waits to be collected.
    pub fn open_at(&self) -> Option<&Arc<str>> {
        self.pickup_location.as_ref().filter(|_| !self.open.is_empty())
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
        self.later_items().map(item_key)
    }

    pub(crate) fn later_items(&self) -> impl Iterator<Item = ItemId> {
        let reported = self.report().into_iter().flat_map(|report| &report.lines);
        let added = self.additions().iter().flat_map(|one| &one.lines);
        added.chain(reported.map(|line| &line.sold)).map(|line| line.item)
    }
}

/// The place of a return or an addition in the journal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RefundRow {
    pub(crate) order: OrderId,
    /// Its position among the returns or the sales of the order, from 1.
    pub(crate) number: u32,
    pub(crate) has_goods: bool,
    /// `None` for a return from before the journal: a reader takes it from the order.
    pub(crate) amounts: Option<(Money, Option<Currency>)>,
    pub(crate) index: LogIndex,
    pub(crate) at_ms: LogTimeMs,
    /// Its actor, channel and own time.
    #[serde(with = "Since::<15>")]
    pub(crate) source: Source,
    /// Whether the customer pays it.
    #[serde(with = "Since::<15>")]
    pub(crate) is_addition: bool,
}

impl RefundRow {
    /// The row of the addition at a position. The first sale is the order itself.
    pub(crate) fn of_addition(order: &Order, at: usize, one: &Addition) -> Self {
        Self {
            order: order.id,
            number: u32::try_from(at + 2).unwrap_or(u32::MAX),
            has_goods: false,
            amounts: Some((one.paid(), order.currency)),
            index: one.index,
            at_ms: one.at_ms,
            source: one.source.clone(),
            is_addition: true,
        }
    }

    /// The row of a return, for an order in this currency.
    pub(crate) fn of(
        order: OrderId,
        number: u32,
        one: &Return,
        currency: Option<Currency>,
    ) -> Self {
        let cents = one.refund_cents;
        let amounts = one.tax_cents.map(|tax_cents| (Money { cents, tax_cents }, currency));
        let has_goods = !one.lines.is_empty();
        Self {
            order,
            number,
            has_goods,
            amounts,
            index: one.index,
            at_ms: one.at_ms,
            source: one.source.clone(),
            is_addition: false,
        }
    }
}
