//! The commands that change an order after its sale, and conditional ones for reservations.

use serde::{Deserialize, Serialize};

#[cfg(doc)]
use super::Command;
use crate::{
    disk::{Added, Since},
    model::{
        Charges, ConfirmCharged, ItemId, LogIndex, LogTimeMs, MetadataPatch, OrderId,
        PlaceOrderLine, RefundAmounts, ReservationId,
    },
};

/// See [`Command::ChangeOrder`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeOrder {
    /// The order's number.
    pub order: OrderId,
    /// The version that the order must have.
    pub version: Option<LogIndex>,
    /// The change.
    pub change: OrderChange,
    /// The client's own reference of a return or a cancellation.
    #[serde(with = "Since::<15>")]
    pub reference: Option<String>,
    /// Refuses it if the order has a change of this kind with this reference.
    #[serde(with = "Since::<15>")]
    pub is_unique: bool,
    /// When it has happened; `None` for now.
    #[serde(with = "Since::<15>")]
    pub happened_ms: Option<LogTimeMs>,
    /// Where it has happened; `None` for the author's location.
    #[serde(with = "Since::<15>")]
    pub location: Option<String>,
    /// With [`OrderChange::Patch`]: moves it to a location, or with `Some(None)` to the pool.
    #[serde(with = "Since::<16>")]
    pub pickup_location: Option<Option<String>>,
}

/// A change of an order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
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
    /// Frees some unshipped units, and refunds them. The others stay in the order.
    CancelUnits {
        /// The lines, each with its units.
        #[serde(with = "Added::<14>")]
        lines: Vec<(LineName, u64)>,
        /// The amounts that the shop gives.
        refund: RefundAmounts,
        /// The client's reason.
        reason: Option<String>,
    },
    /// Pays back units or the shipping with their tax, and moves no goods.
    Refund {
        /// The lines, each with its units.
        #[serde(with = "Added::<14>")]
        lines: Vec<(LineName, u64)>,
        /// Whether it pays back the shipping.
        has_shipping: bool,
        /// The client's own reference.
        reference: Option<String>,
        /// The amounts that the shop gives.
        refund: RefundAmounts,
        /// The client's reason.
        reason: Option<String>,
    },
    /// Takes a shipment back: its units are on the shelf again, allocated to the order.
    Unship {
        /// The log index of the shipment.
        #[serde(with = "Added::<14>")]
        shipment: LogIndex,
    },
    /// Like [`Ship`](Self::Ship) for a parcel that has left, even with waiting units.
    RecordShipment {
        /// The lines, each with its units. Empty for all unshipped units.
        #[serde(with = "Added::<14>")]
        lines: Vec<(LineName, u64)>,
        /// The client's own reference.
        reference: Option<String>,
    },
    /// Adds units and removes unshipped ones: all, or nothing.
    Edit(#[serde(with = "Added::<15>")] Box<EditOrder>),
}

/// See [`OrderChange::Edit`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EditOrder {
    /// Each becomes a line of its own.
    pub add: Vec<PlaceOrderLine>,
    /// The amounts of the addition. Those that it lacks follow from the removed units.
    pub charges: Option<Charges>,
    /// Whether these have a tax, even one of 0.
    pub has_tax: bool,
    /// The added lines take its units first, if it is still held.
    pub reservation: Option<ReservationId>,
    /// Whether the added units are sold already, so that no rule of an item refuses them.
    pub is_recorded: bool,
    pub remove: Vec<(LineName, u64)>,
    pub refund: RefundAmounts,
    pub reason: Option<String>,
}

/// How a request names a line of an order or a reservation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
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
        Self {
            order,
            version,
            change,
            reference: None,
            is_unique: false,
            happened_ms: None,
            location: None,
            pickup_location: None,
        }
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
