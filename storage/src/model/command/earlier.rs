//! The commands of earlier feature levels that a later one includes.
//!
//! A request gets the oldest command that holds it, or at least the fingerprint of that command. So
//! a retry after an upgrade is recognized by its key.

use serde::{Deserialize, Serialize};

use crate::model::{
    ChangeOrder, Command, ConfirmCharged, ItemId, LineName, LogIndex, Metadata, MetadataPatch,
    Order, OrderChange, OrderId, RefundAmounts, ReservationChange, ReservationId, Sale, Sold,
    SoldLine,
};

impl ReservationChange {
    /// The oldest command that holds this change of a reservation, and the version that it may
    /// require.
    pub fn into_command(mut self, id: ReservationId, version: Option<LogIndex>) -> Command {
        if let Self::Confirm(confirm) = &mut self {
            confirm.id = id;
            let item = |name: &_| if let LineName::Item(item) = name { Some(*item) } else { None };
            if let Some(items) = confirm.names.iter().map(item).collect::<Option<Vec<_>>>() {
                confirm.items.extend(items);
                confirm.names.clear();
            }
        }
        let plain = ConfirmCharged { id, ..ConfirmCharged::default() };
        match (version, self) {
            (None, Self::Confirm(confirm)) if *confirm == plain => {
                Command::ConfirmReservation { id }
            }
            (None, Self::Confirm(confirm)) => Command::ConfirmCharged(*confirm),
            (None, Self::Extend { ttl_ms }) => Command::ExtendReservation { id, ttl_ms },
            (None, Self::Release) => Command::ReleaseReservation { id },
            (Some(version), change) => Command::ChangeReservationIf { id, version, change },
        }
    }
}

impl ChangeOrder {
    /// The command that held this request before level 8, without the facts of its sale. It gives
    /// the request its fingerprint. `None` if no such command holds it.
    pub(super) fn as_earlier_command(&self) -> Option<Command> {
        let is_plain = self.version.or(self.happened_ms).is_none()
            && self.reference.is_none()
            && self.location.is_none()
            && self.pickup_location.is_none();
        let order = is_plain.then_some(self.order)?;
        Some(match self.change.clone() {
            OrderChange::Patch { label, metadata, customer: None, reference: None } => {
                let sold = Metadata::default();
                Command::AmendOrder(AmendOrder { order, label, metadata, sold })
            }
            OrderChange::Cancel { refund, reason } if refund == RefundAmounts::default() => {
                Command::CancelOrder(CancelOrder {
                    order,
                    lines: Vec::new(),
                    placed_index: 0,
                    reason,
                })
            }
            OrderChange::Return { lines, restock, refund, reason }
                if refund.tax_cents.is_none() && !lines.is_empty() =>
            {
                let lines = lines.into_iter().map(|(name, units)| match name {
                    LineName::Item(item) => Some((item, units)),
                    LineName::Sku(_) | LineName::Position(_) => None,
                });
                Command::ReturnUnits(ReturnUnits {
                    order,
                    lines: lines.collect::<Option<_>>()?,
                    restock,
                    refund_cents: refund.cents,
                    reason,
                    sold: Sold::default(),
                })
            }
            OrderChange::Patch { .. }
            | OrderChange::Cancel { .. }
            | OrderChange::Return { .. }
            | OrderChange::Ship { .. }
            | OrderChange::CancelUnits { .. }
            | OrderChange::Refund { .. }
            | OrderChange::Unship { .. }
            | OrderChange::Edit(_)
            | OrderChange::RecordShipment { .. } => return None,
        })
    }
}

/// See [`Command::CancelOrder`].
///
/// Below the level of [`Command::ChangeOrder`], `apply` reads no order that may have left memory.
/// So the proposer reads it and sends the parts that `apply` needs. They are correct at any later
/// time, because orders never change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CancelOrder {
    /// The order's number.
    pub order: OrderId,
    /// Its lines: the item's number and the units.
    pub lines: Vec<(ItemId, u64)>,
    /// The log index at which it was placed.
    pub placed_index: LogIndex,
    /// The client's reason.
    pub reason: Option<String>,
}

impl CancelOrder {
    /// The command that cancels an order.
    pub fn of(order: &Order, reason: Option<String>) -> Self {
        let lines = order.lines.iter().map(|line| (line.item, line.quantity));
        Self { order: order.id, lines: lines.collect(), placed_index: order.index, reason }
    }
}

/// See [`Command::AmendOrder`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AmendOrder {
    /// The order's number.
    pub order: OrderId,
    /// The new label; `Some(None)` removes it.
    pub label: Option<Option<String>>,
    /// Changes of the metadata; `Some(None)` removes all of it.
    pub metadata: Option<Option<MetadataPatch>>,
    /// The metadata of the sale, which the proposer adds for the reason given at [`CancelOrder`].
    pub sold: Metadata,
}

/// See [`Command::ReturnUnits`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReturnUnits {
    /// The order's number.
    pub order: OrderId,
    /// The returned items: the number of each, and the units.
    pub lines: Vec<(ItemId, u64)>,
    /// Whether the units go back to the stock. Otherwise they are written off.
    pub restock: bool,
    /// The refunded amount in cents; `None` for the one that follows from the sale.
    pub refund_cents: Option<u64>,
    /// The client's reason.
    pub reason: Option<String>,
    /// The sale, which the proposer adds for the reason given at [`CancelOrder`].
    pub sold: Sold,
}

impl From<&AmendOrder> for ChangeOrder {
    fn from(amend: &AmendOrder) -> Self {
        let (label, metadata) = (amend.label.clone(), amend.metadata.clone());
        let change = OrderChange::Patch { label, metadata, customer: None, reference: None };
        Self::new(amend.order, None, change)
    }
}

impl From<&CancelOrder> for ChangeOrder {
    fn from(cancel: &CancelOrder) -> Self {
        let (refund, reason) = (RefundAmounts::default(), cancel.reason.clone());
        Self::new(cancel.order, None, OrderChange::Cancel { refund, reason })
    }
}

impl From<&ReturnUnits> for ChangeOrder {
    fn from(request: &ReturnUnits) -> Self {
        let lines = request.lines.iter().map(|(item, units)| (LineName::Item(*item), *units));
        let change = OrderChange::Return {
            lines: lines.collect(),
            restock: request.restock,
            refund: RefundAmounts::new(request.refund_cents, None),
            reason: request.reason.clone(),
        };
        Self::new(request.order, None, change)
    }
}

impl From<&CancelOrder> for Sale {
    fn from(cancel: &CancelOrder) -> Self {
        let line = |&(item, quantity)| SoldLine { item, quantity, total_cents: 0 };
        let lines = cancel.lines.iter().map(line).collect();
        let sold = Sold { index: cancel.placed_index, lines, ..Sold::default() };
        Self { sold, ..Self::default() }
    }
}
