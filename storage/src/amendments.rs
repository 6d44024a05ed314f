//! Changes of orders after their sale, other than cancellations: the shop's label and metadata,
//! returned units, and erased personal data.
//!
//! The record of an order stays as it was sold. Its amendment has all later changes.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    erasure::PersonalFields,
    ids::{ItemId, LogIndex, LogTimeMs, OrderId},
    metadata::Metadata,
};

/// The most returns of one order. Part of the effect of commands, so it never changes.
pub const RETURNS_MAX: usize = 100;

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
}

/// Units that a customer has returned.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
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
    /// Log time of the return.
    pub at_ms: LogTimeMs,
}

impl Amendment {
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
