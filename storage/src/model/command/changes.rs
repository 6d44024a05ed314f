//! The commands that change an order after its sale, and conditional ones for reservations.

use serde::{Deserialize, Serialize};

use crate::model::{
    AmendOrder, CancelOrder, Command, ConfirmCharged, ItemId, LogIndex, Metadata, MetadataPatch,
    Order, OrderId, PlaceOrderLine, ReservationId, ReturnUnits, Sold,
};

/// See [`Command::ChangeOrder`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ChangeOrder {
    /// The order's number.
    pub order: OrderId,
    /// The version that the order must have.
    pub version: Option<LogIndex>,
    /// The change.
    pub change: OrderChange,
}

/// A change of an order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum OrderChange {
    /// Changes texts. `None` keeps one, and `Some(None)` removes it.
    Patch {
        /// The shop's own label.
        label: Option<Option<String>>,
        /// Changes of the metadata.
        metadata: Option<Option<MetadataPatch>>,
        /// The customer.
        customer: Option<Option<String>>,
        /// The client's own reference.
        reference: Option<Option<String>>,
    },
    /// Frees the unshipped units, and refunds them.
    Cancel {
        /// The amounts that the shop gives.
        refund: RefundAmounts,
        /// The client's reason.
        reason: Option<String>,
    },
    /// Takes units back and refunds them. Without lines it only refunds.
    Return {
        /// The lines, each with its units.
        lines: Vec<(LineName, u64)>,
        /// Whether the units go back to the stock. Otherwise they are written off.
        restock: bool,
        /// The amounts that the shop gives.
        refund: RefundAmounts,
        /// The client's reason.
        reason: Option<String>,
    },
    /// Takes allocated units from the shelf.
    Ship {
        /// The lines, each with its units. Empty for all unshipped units.
        lines: Vec<(LineName, u64)>,
        /// The client's own reference.
        reference: Option<String>,
    },
}

/// The amounts of a refund in a request. `None` for one that follows from the sale.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RefundAmounts {
    /// The refunded amount, in cents.
    pub cents: Option<u64>,
    /// The tax in it, in cents.
    pub tax_cents: Option<u64>,
}

impl RefundAmounts {
    /// A request for these amounts.
    pub fn new(cents: Option<u64>, tax_cents: Option<u64>) -> Self {
        Self { cents, tax_cents }
    }
}

/// How a request names a line of an order or a reservation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum LineName {
    /// The only line of the item with this number.
    Item(ItemId),
    /// The only line that was sold with this SKU.
    Sku(String),
    /// The line at this position, from 0.
    Position(u32),
}

impl ChangeOrder {
    /// A change of an order, if it has this version.
    pub fn new(order: OrderId, version: Option<LogIndex>, change: OrderChange) -> Self {
        Self { order, version, change }
    }

    /// The same request for a cluster below the level of this command, with the facts of the sale
    /// that it needs. `None` if such a cluster has no command for it.
    pub fn for_earlier_level(&self, sale: Option<&Order>) -> Option<Command> {
        let order = Some(self.order).filter(|_| self.version.is_none())?;
        Some(match self.change.clone() {
            OrderChange::Patch { label, metadata, customer: None, reference: None } => {
                let sold = sale.map_or_else(Metadata::default, |sale| sale.metadata.clone());
                Command::AmendOrder(AmendOrder { order, label, metadata, sold })
            }
            OrderChange::Cancel { refund, reason } if refund == RefundAmounts::default() => {
                Command::CancelOrder(match sale {
                    Some(sale) => CancelOrder::of(sale, reason),
                    None => CancelOrder { order, lines: Vec::new(), placed_index: 0, reason },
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
                    sold: sale.map_or_else(Sold::default, Sold::of),
                })
            }
            OrderChange::Patch { .. }
            | OrderChange::Cancel { .. }
            | OrderChange::Return { .. }
            | OrderChange::Ship { .. } => return None,
        })
    }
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

/// A command on a reservation, for [`Command::ChangeReservationIf`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReservationChange {
    /// See [`Command::ConfirmCharged`]. Its number is ignored.
    Confirm(Box<ConfirmCharged>),
    /// See [`Command::ExtendReservation`].
    Extend {
        /// Time until it expires, in milliseconds of log time.
        ttl_ms: u64,
    },
    /// See [`Command::ReleaseReservation`].
    Release,
}

/// See [`Command::ReplaceLines`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ReplaceLines {
    /// The reservation's number.
    pub id: ReservationId,
    /// The version that it must have.
    pub version: Option<LogIndex>,
    /// The new lines. Those of the same item are merged, unless they are to stay apart.
    pub lines: Vec<PlaceOrderLine>,
    /// Whether lines of the same item stay apart.
    pub separate_lines: bool,
}

impl ReplaceLines {
    /// New lines for a reservation of any version.
    pub fn new(id: ReservationId, lines: Vec<PlaceOrderLine>) -> Self {
        Self { id, lines, ..Self::default() }
    }
}
