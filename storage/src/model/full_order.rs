//! An order with all that has happened to it since its sale.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    Amendment, Cancellation, Fulfillment, LineProgress, LogIndex, Metadata, Money, OpenLine, Order,
    OrderId, Return, Sale,
};
use crate::disk::Since;

/// An order with its later changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FullOrder {
    /// The sale, with the lines and amounts that were added since.
    pub order: Arc<Order>,
    /// The changes since, except for the cancellation.
    pub amendment: Option<Arc<Amendment>>,
    /// The cancellation.
    pub cancellation: Option<Arc<Cancellation>>,
    /// The stored record, if `order` differs from it.
    record: Option<Arc<Order>>,
}

/// The parts of an order that later changes overwrite, as they were after one change. Returns,
/// shipments and the cancellation are only added, so their log indexes tell which ones it had.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revision {
    /// The order's number.
    pub order: OrderId,
    /// The order's version.
    pub version: LogIndex,
    pub(crate) label: Option<Arc<str>>,
    pub(crate) metadata: Option<Metadata>,
    pub(crate) customer: Option<Option<Arc<str>>>,
    pub(crate) reference: Option<Option<Arc<str>>>,
    /// The lines with waiting units.
    pub(crate) waiting: Vec<OpenLine>,
    #[serde(with = "Since::<16>")]
    pub(crate) pickup_location: Option<Arc<str>>,
}

impl Revision {
    pub(crate) fn of(amendment: &Amendment, version: LogIndex) -> Self {
        Self {
            order: amendment.order,
            version,
            label: amendment.label.clone(),
            metadata: amendment.metadata.clone(),
            customer: amendment.customer.clone(),
            reference: amendment.reference.clone(),
            waiting: amendment.open.iter().filter(|line| line.waiting > 0).copied().collect(),
            pickup_location: amendment.pickup_location.clone(),
        }
    }
}

impl FullOrder {
    pub(crate) fn new(
        sold: Arc<Order>,
        amendment: Option<Arc<Amendment>>,
        cancellation: Option<Arc<Cancellation>>,
    ) -> Self {
        let (order, record) = match amendment.as_ref().and_then(|row| row.growth.as_ref()) {
            Some(growth) => (growth.applied_to(&sold), Some(sold)),
            None => (sold, None),
        };
        Self { order, amendment, cancellation, record }
    }

    /// The order as it was sold.
    pub(crate) fn record(&self) -> &Arc<Order> {
        self.record.as_ref().unwrap_or(&self.order)
    }

    pub(crate) fn sale(&self) -> Sale {
        self.amendment
            .as_ref()
            .map_or_else(|| Sale::of(&self.order), |row| Sale::with(self.record(), row))
    }

    /// An order as it was at its sale.
    pub fn as_placed(order: Arc<Order>) -> Self {
        let is_amended = order.backordered.is_some()
            || order.credit.is_some()
            || order.pickup_location.is_some();
        let amendment = is_amended.then(|| Amendment::of_sale(&order)).flatten();
        Self { order, amendment: amendment.map(Arc::new), cancellation: None, record: None }
    }

    /// The order without the additions, returns, shipments and cancellation after a log index.
    #[must_use]
    pub fn until(self, index: LogIndex) -> Self {
        let amendment = self.amendment.map(|mut amendment| {
            let changed = Arc::make_mut(&mut amendment);
            changed.returns.retain(|one| one.index <= index);
            changed.shipments.retain(|one| one.index <= index);
            if let Some(additions) = changed.additions_mut() {
                additions.retain(|one| one.index <= index);
            }
            for one in &mut changed.shipments {
                one.taken_back.take_if(|(at, _)| *at > index);
            }
            changed.index = changed.index.min(index);
            amendment
        });
        let cancellation = self.cancellation.filter(|one| one.index <= index);
        Self::new(self.record.unwrap_or(self.order), amendment, cancellation)
    }

    /// The order as it was after a change.
    #[must_use]
    pub fn at(self, revision: &Revision) -> Self {
        let Revision { order, version, label, metadata, customer, reference, waiting, .. } =
            revision.clone();
        let until = self.until(version);
        let amendment = Amendment {
            order,
            index: version,
            label,
            metadata,
            customer,
            reference,
            open: waiting,
            pickup_location: revision.pickup_location.clone(),
            ..until.amendment.map(Arc::unwrap_or_clone).unwrap_or_default()
        };
        Self { amendment: Some(Arc::new(amendment)), ..until }
    }

    /// The log index of the last change.
    pub fn version(&self) -> LogIndex {
        let amended = self.amendment.as_ref().map(|amendment| amendment.index);
        let cancelled = self.cancellation.as_ref().map(|cancellation| cancellation.index);
        amended.max(cancelled).unwrap_or(0).max(self.order.index)
    }

    /// The current customer.
    pub fn customer(&self) -> Option<&str> {
        let corrected = self.amendment.as_ref().and_then(|row| row.customer.as_ref());
        corrected.unwrap_or(&self.order.customer).as_deref()
    }

    /// The current reference.
    pub fn reference(&self) -> Option<&str> {
        let corrected = self.amendment.as_ref().and_then(|row| row.reference.as_ref());
        corrected.unwrap_or(&self.order.reference).as_deref()
    }

    /// The current metadata.
    pub fn metadata(&self) -> &Metadata {
        let changed = self.amendment.as_ref().and_then(|row| row.metadata.as_ref());
        changed.unwrap_or(&self.order.metadata)
    }

    /// The current label.
    pub fn label(&self) -> Option<&str> {
        self.amendment.as_ref()?.label.as_deref()
    }

    /// The location to which it is bound.
    pub fn pickup_location(&self) -> Option<&str> {
        self.amendment.as_ref()?.pickup_location.as_deref()
    }

    /// The returns and refunds, oldest first.
    pub fn returns(&self) -> &[Return] {
        self.amendment.as_ref().map_or(&[], |row| &row.returns)
    }

    /// The progress of each line. Empty if nothing has happened to any.
    pub fn progress(&self) -> Vec<LineProgress> {
        let items = || self.order.lines.iter().map(|line| line.item);
        self.amendment.as_ref().map_or_else(Vec::new, |row| row.progress(items()))
    }

    /// How far the order is on its way. `None` if it is cancelled, or has nothing to ship and
    /// nothing to wait for.
    pub fn fulfillment(&self, progress: &[LineProgress]) -> Option<Fulfillment> {
        if self.cancellation.is_some() {
            return None;
        }
        if progress.iter().any(|line| line.waiting > 0) {
            return Some(Fulfillment::Waiting);
        }
        if self.units_to_ship(progress).any(|units| units > 0) {
            return Some(Fulfillment::Ready);
        }
        let mut lines = self.order.lines.iter().zip(progress);
        let has_units = progress.is_empty() && !self.order.is_stock_only
            || lines.any(|(line, progress)| progress.cancelled < line.quantity);
        (self.order.commits && has_units).then_some(Fulfillment::Shipped)
    }

    /// The units of each line that still need a shipment.
    pub fn units_to_ship(&self, progress: &[LineProgress]) -> impl Iterator<Item = u64> {
        let ships = self.order.commits && self.cancellation.is_none();
        let done = progress.iter().map(|line| line.shipped.saturating_add(line.cancelled));
        let lines = self.order.lines.iter().zip(done.chain(std::iter::repeat(0)));
        lines.map(move |(line, done)| match ships && line.needs_shipment() {
            true => line.quantity.saturating_sub(done),
            false => 0,
        })
    }

    /// The amounts of one of its returns.
    pub fn refund_of(&self, one: &Return) -> Money {
        one.refund(self.record().paid())
    }

    /// The amounts that its cancellation has refunded.
    pub fn cancel_refund(&self) -> Option<Money> {
        let cancellation = self.cancellation.as_ref()?;
        Some(cancellation.refund.unwrap_or_else(|| {
            let earlier = self.returns().iter().filter(|one| one.index < cancellation.index);
            Sale::of(&self.order).left_after(earlier)
        }))
    }
}
