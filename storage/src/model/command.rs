//! The log format: the commands that clients and nodes propose, and their outcomes.
//!
//! Variants and fields are only ever appended, because their order *is* the format of every log on
//! disk. The golden bytes in `tests.rs` prove it.

mod changes;
mod channel_orders;
mod claim;
mod earlier;
mod items;
mod outcome;
mod past_orders;
mod proposal;
mod searched;
mod stock;
mod unique;

use serde::{Deserialize, Serialize};

pub use self::{
    changes::{ChangeOrder, EditOrder, LineName, OrderChange, ReplaceLines, ReservationChange},
    channel_orders::{ChannelCall, ChannelOrder},
    claim::{KeyClaim, KeyHash},
    earlier::{AmendOrder, CancelOrder, ReturnUnits},
    items::{
        AbsentFields, CreateItem, DeleteItem, ImportStock, ItemFlags, PatchItem, Precondition,
        PutItem, PutItems, PutItemsRow,
    },
    outcome::{
        Applied, BatchOutcome, BatchRefusal, BatchResult, ImportOutcome, ImportRefusal, Outcome,
    },
    past_orders::{ImportedSums, OrdersImported, PastChange, PastLine, PastOrder, PastRefusal},
    proposal::Proposal,
    stock::{
        BookStock, Booking, ChangeStock, Coverage, Dismissal, EarlierDelivery, FinishCount,
        StockBooked, StockChange, StockFact,
    },
    unique::ReferenceSearch,
};
pub(crate) use self::{items::*, searched::*, stock::*};
use super::{
    Charges, CountPart, Credit, Currency, ItemId, Location, LogIndex, LogTimeMs, Metadata, OrderId,
    PersonalFields, Policy, RegistryChange, ReservationId, StockPolicy, TokenChange,
};
use crate::disk::{Added, Level, Since};

/// The effect of a log entry on the state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// Sells items: the stock decreases and the order is created, or neither.
    PlaceOrder(PlaceOrder),
    /// Creates or replaces an item.
    PutItem(PutItem),
    /// Changes the stock of an item.
    ChangeStock(ChangeStock),
    /// Restocks every sold-out item to the policy's quantity.
    Restock,
    /// Replaces the policy.
    SetPolicy(Policy),
    /// Reserves a node id that was never used and will not be reserved again.
    ReserveNodeId {
        /// The lowest id that is free according to the membership.
        at_least: u64,
    },
    /// Places several orders atomically: all new ones, or none.
    PlaceOrders(PlaceOrders),
    /// Places one order of a non-atomic batch, under the key of the batch.
    PlaceOrderOfBatch(PlaceOrderOfBatch),
    /// Creates an item with a number that the store assigns.
    CreateItem(CreateItem),
    /// Changes some attributes of an item.
    PatchItem(PatchItem),
    /// Deletes an item.
    DeleteItem(DeleteItem),
    /// Creates or replaces items, each one independently: a part of an import.
    PutItems(PutItems),
    /// Cancels an order: its units return to the stock.
    CancelOrder(CancelOrder),
    /// Reserves stock for a limited time, at the current prices.
    Reserve(Reserve),
    /// Sells the units of a reservation.
    ConfirmReservation {
        /// The reservation's number.
        id: ReservationId,
    },
    /// Releases the units of a reservation.
    ReleaseReservation {
        /// The reservation's number.
        id: ReservationId,
    },
    /// Switches maintenance on or off. During maintenance, clients' commands are refused.
    SetMaintenance(bool),
    /// Advances log time and expires reservations, also without other writes.
    /// Continues the change of a location, and ends outdated counts.
    Tick,
    /// Replaces the policy if it was not changed in the meantime.
    SetPolicyIf {
        /// The log index at which the policy must have been set last.
        version: LogIndex,
        /// The new policy.
        policy: Policy,
    },
    /// Raises the feature level of the cluster. Every member must support the new level.
    RaiseLevel(Level),
    /// Sells the units of a reservation for amounts that the shop gives.
    ConfirmCharged(#[serde(with = "Added::<4>")] ConfirmCharged),
    /// Sets or removes the currency in the policy. Existing orders keep theirs.
    SetCurrency(#[serde(with = "Added::<4>")] Option<Currency>),
    /// Changes the shop's label and metadata of an order.
    AmendOrder(#[serde(with = "Added::<4>")] AmendOrder),
    /// Records that a customer has returned units of an order.
    ReturnUnits(#[serde(with = "Added::<4>")] ReturnUnits),
    /// Prolongs a reservation.
    ExtendReservation {
        /// The reservation's number.
        #[serde(with = "Added::<4>")]
        id: ReservationId,
        /// Time until it expires, in milliseconds of log time. It never expires earlier than
        /// before.
        ttl_ms: u64,
    },
    /// Erases a customer's personal data.
    Erase(#[serde(with = "Added::<4>")] Erase),
    /// Creates or revokes an access token.
    ChangeToken(#[serde(with = "Added::<4>")] TokenChange),
    /// Makes each member remove from its files all data that was erased before this entry.
    Purge(#[serde(with = "Added::<8>")] ()),
    /// Changes an order: its texts, or by a shipment, a return, a refund or its cancellation.
    ChangeOrder(#[serde(with = "Added::<8>")] ChangeOrder),
    /// Changes a reservation if it was not changed in the meantime.
    ChangeReservationIf {
        /// The reservation's number.
        #[serde(with = "Added::<8>")]
        id: ReservationId,
        /// The version that it must have.
        version: LogIndex,
        /// The change.
        change: ReservationChange,
    },
    /// Changes the stock of the item with a SKU.
    ChangeStockOfSku {
        /// The SKU.
        #[serde(with = "Added::<8>")]
        sku: String,
        /// The change. Its number is ignored.
        change: ChangeStock,
    },
    /// Sets when the units of new orders leave the shelf.
    SetStockPolicy(#[serde(with = "Added::<8>")] StockPolicy),
    /// Adds orders from the time before the store, each one independently. Moves no stock.
    ImportOrders(#[serde(serialize_with = "past_orders::serialize")] Vec<PastOrder>),
    /// Replaces a record of the registry if it was not changed in the meantime.
    ChangeRegistry(#[serde(with = "Added::<10>")] RegistryChange),
    /// Skips the numbers of orders and reservations that a restore has lost.
    SkipNumbers {
        /// No new order gets this number or a lower one.
        #[serde(with = "Added::<10>")]
        last_order: OrderId,
        /// No new reservation gets this number or a lower one.
        last_reservation: ReservationId,
    },
    /// Replaces the lines of a held reservation, at the current prices. Its expiry stays.
    ReplaceLines(#[serde(with = "Added::<11>")] ReplaceLines),
    /// Changes some attributes of the item with a SKU.
    PatchItemOfSku {
        /// The SKU.
        #[serde(with = "Added::<14>")]
        sku: String,
        /// The change. Its number is ignored.
        patch: Box<PatchItem>,
    },
    /// Moves log time forward to this time after a jump of the clocks. Reservations and idempotency
    /// keys do not age by that.
    SkipTime(#[serde(with = "Added::<15>")] LogTimeMs),
    /// Books a delivery, a count, a transfer or the safety stocks of many items: all, or none.
    BookStock(#[serde(with = "Added::<15>")] BookStock),
    /// Holds or reports the units of an order that another system keeps.
    ChannelOrder(#[serde(with = "Added::<15>")] ChannelOrder),
    /// Creates or replaces a location, or removes it with `None`.
    SetLocation {
        #[serde(with = "Added::<15>")]
        name: String,
        location: Option<Location>,
    },
    /// Offers the units again that a count has withheld.
    DismissWithheld(#[serde(with = "Added::<16>")] Dismissal),
    /// Adds or replaces a part of an open count. Without lines, it removes the part.
    SetCountPart(CountPart),
    /// Books the sales of a channel order whose SKUs were unknown, and that items have now.
    BookUnknownSkus(#[serde(with = "Added::<16>")] OrderId),
    /// Records requests that a member has refused, for the view of the channels.
    NoteRefusals(#[serde(with = "Added::<16>")] Vec<super::NotedRefusal>),
    /// Moves log time forward to this time, at which the leader has started. Reservations age by
    /// that, and idempotency keys do not.
    SkipDowntime(#[serde(with = "Added::<16>")] LogTimeMs),
    /// Drops sales that wait for an item with their SKU.
    DismissUnknownSkus(#[serde(with = "Added::<17>")] super::DismissedSkus),
}

impl Command {
    /// Whether it is executed during maintenance.
    pub fn is_allowed_in_maintenance(&self) -> bool {
        match self {
            Self::SetMaintenance(_)
            | Self::SetPolicy(_)
            | Self::SetPolicyIf { .. }
            | Self::ReserveNodeId { .. }
            | Self::RaiseLevel(_)
            | Self::SetCurrency(_)
            | Self::ChangeToken(_)
            | Self::ChangeRegistry(_)
            | Self::SkipNumbers { .. }
            | Self::SkipTime(_)
            | Self::SkipDowntime(_)
            | Self::Purge(())
            | Self::SetStockPolicy(_)
            | Self::NoteRefusals(_)
            | Self::Tick => true,
            Self::PlaceOrder(_)
            | Self::PutItem(_)
            | Self::ChangeStock(_)
            | Self::Restock
            | Self::PlaceOrders(_)
            | Self::PlaceOrderOfBatch(_)
            | Self::CreateItem(_)
            | Self::PatchItem(_)
            | Self::DeleteItem(_)
            | Self::PutItems(_)
            | Self::CancelOrder(_)
            | Self::Reserve(_)
            | Self::ConfirmReservation { .. }
            | Self::ConfirmCharged(_)
            | Self::ReleaseReservation { .. }
            | Self::AmendOrder(_)
            | Self::ReturnUnits(_)
            | Self::ExtendReservation { .. }
            | Self::ChangeOrder(_)
            | Self::ChangeReservationIf { .. }
            | Self::ChangeStockOfSku { .. }
            | Self::PatchItemOfSku { .. }
            | Self::BookStock(_)
            | Self::DismissWithheld(_)
            | Self::SetCountPart(_)
            | Self::BookUnknownSkus(_)
            | Self::DismissUnknownSkus(_)
            | Self::SetLocation { .. }
            | Self::ChannelOrder(_)
            | Self::ImportOrders(_)
            | Self::ReplaceLines(_)
            | Self::Erase(_) => false,
        }
    }

    /// Whether it tells of a sale, or of what has become of one.
    #[inline]
    pub(crate) fn is_report(&self) -> bool {
        match self {
            Self::ChannelOrder(request) => matches!(request.call, ChannelCall::Report { .. }),
            Self::ChangeReservationIf { change, .. } => {
                matches!(change, ReservationChange::Confirm(_))
            }
            Self::PlaceOrder(_)
            | Self::PlaceOrderOfBatch(_)
            | Self::PlaceOrders(_)
            | Self::ConfirmReservation { .. }
            | Self::ConfirmCharged(_)
            | Self::ChangeOrder(_) => true,
            _ => false,
        }
    }

    /// Whether it tells of a sale, a parcel, a return or a refund that has happened already.
    #[inline]
    pub fn is_fact_of_sale(&self) -> bool {
        match self {
            Self::ChannelOrder(request) => matches!(request.call, ChannelCall::Report { .. }),
            Self::PlaceOrder(order) | Self::PlaceOrderOfBatch(PlaceOrderOfBatch { order, .. }) => {
                order.recorded.is_some() || order.credit.is_some()
            }
            Self::ChangeOrder(ChangeOrder { change, happened_ms, .. }) => {
                use OrderChange::{RecordShipment, Refund, Return};
                happened_ms.is_some()
                    || matches!(change, RecordShipment { .. } | Return { .. } | Refund { .. })
            }
            _ => false,
        }
    }

    /// The order that it changes.
    pub(crate) fn order(&self) -> Option<OrderId> {
        match self {
            Self::ChangeOrder(change) => Some(change.order),
            Self::CancelOrder(cancel) => Some(cancel.order),
            Self::AmendOrder(amend) => Some(amend.order),
            Self::ReturnUnits(request) => Some(request.order),
            _ => None,
        }
    }

    /// The reservation that it changes.
    pub(crate) fn reservation(&self) -> Option<ReservationId> {
        match self {
            Self::ConfirmReservation { id }
            | Self::ReleaseReservation { id }
            | Self::ExtendReservation { id, .. }
            | Self::ChangeReservationIf { id, .. } => Some(*id),
            Self::ConfirmCharged(confirm) => Some(confirm.id),
            Self::ReplaceLines(request) => Some(request.id),
            _ => None,
        }
    }

    /// The single order that it places.
    pub(crate) fn new_order(&self) -> Option<&PlaceOrder> {
        match self {
            Self::PlaceOrder(order) => Some(order),
            Self::PlaceOrderOfBatch(one) => Some(&one.order),
            _ => None,
        }
    }

    /// The field for its location, if it is a fact that has a place.
    #[inline]
    pub(crate) fn location(&self) -> Option<&Option<String>> {
        match self {
            Self::ChangeOrder(request) => {
                let has_none = matches!(
                    request.change,
                    OrderChange::Patch { .. } | OrderChange::Unship { .. }
                );
                (!has_none).then_some(&request.location)
            }
            Self::ChannelOrder(request) => {
                matches!(request.call, ChannelCall::Report { .. }).then_some(&request.location)
            }
            Self::ChangeStock(change) | Self::ChangeStockOfSku { change, .. } => {
                Some(&change.fact.location)
            }
            Self::BookStock(book) => Some(&book.fact.location),
            _ => {
                let order = self.new_order()?;
                (order.recorded == Some(RecordedSale::HandedOver)).then_some(&order.location)
            }
        }
    }

    /// The time that the client has given to its fact.
    pub(crate) fn happened_ms(&self) -> Option<LogTimeMs> {
        match self {
            Self::ChangeOrder(change) => change.happened_ms,
            Self::ChannelOrder(request) => request.happened_ms,
            Self::PlaceOrder(_) | Self::PlaceOrderOfBatch(_) => self.new_order()?.happened_ms,
            _ => self.stock_fact()?.happened_ms,
        }
    }
}

/// See [`Command::PlaceOrder`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlaceOrder {
    /// The lines. Those of the same item are merged, unless they are to stay apart.
    pub lines: Vec<PlaceOrderLine>,
    /// The customer.
    pub customer: Option<String>,
    /// The client's own reference.
    pub reference: Option<String>,
    /// The amounts that the shop gives. `None`: the customer pays the prices of the catalog.
    #[serde(with = "Since::<4>")]
    pub charges: Option<Charges>,
    /// The total that the client expects, in cents. Another total refuses the order.
    #[serde(with = "Since::<4>")]
    pub expected_total_cents: Option<u64>,
    /// The shop's own strings.
    #[serde(with = "Since::<4>")]
    pub metadata: Metadata,
    /// Whether lines of the same item stay apart.
    #[serde(with = "Since::<8>")]
    pub separate_lines: bool,
    /// How it has happened, if it has already.
    #[serde(with = "Since::<14>")]
    pub recorded: Option<RecordedSale>,
    /// Refuses it if an order has its `reference`.
    #[serde(with = "Since::<14>")]
    pub unique: Option<ReferenceSearch>,
    /// The channel; `None` for the author's.
    #[serde(with = "Since::<15>")]
    pub channel: Option<String>,
    /// When it has happened; `None` for now.
    #[serde(with = "Since::<15>")]
    pub happened_ms: Option<LogTimeMs>,
    /// Makes it a return without a receipt.
    #[serde(with = "Since::<15>")]
    pub credit: Option<Box<Credit>>,
    /// Where it has happened; `None` for the author's location.
    #[serde(with = "Since::<15>")]
    pub location: Option<String>,
    /// The location to which it is bound; `None` for the pool.
    #[serde(with = "Since::<16>")]
    pub pickup_location: Option<String>,
}

/// A sale that has happened elsewhere. No rule of an item refuses it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum RecordedSale {
    /// The customer has paid, as at a marketplace. It takes units from reservations.
    Promised,
    /// The customer has the goods, as at a till. It takes units from unshipped orders, too.
    HandedOver,
}

/// One line of a [`PlaceOrder`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlaceOrderLine {
    /// The item's number. Ignored if there is a SKU.
    pub item: ItemId,
    /// Units, at least 1. Checked before the command is proposed.
    pub quantity: u64,
    /// The price that the client expects, in cents. Another price refuses the order.
    pub expected_price_cents: Option<u64>,
    /// The item's SKU. `apply` finds the item, so that a SKU that moves to another item meanwhile
    /// cannot sell the wrong one, and a retry has the same fingerprint.
    #[serde(with = "Since::<4>")]
    pub sku: Option<String>,
}

/// See [`Command::PlaceOrders`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlaceOrders {
    /// The orders. Each one sees the stock that the orders before it leave.
    pub orders: Vec<BatchOrder>,
}

/// One order of a [`PlaceOrders`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BatchOrder {
    /// The order's own idempotency key, with the fingerprint of a [`Command::PlaceOrder`]. So the
    /// order is placed once, alone or in any batch.
    pub key: Option<KeyClaim>,
    /// The order.
    pub order: PlaceOrder,
}

/// See [`Command::PlaceOrderOfBatch`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlaceOrderOfBatch {
    /// The claim of the batch, which its first order has. If another request has used the key, this
    /// order is refused as the first one is.
    pub batch: KeyClaim,
    /// The order.
    pub order: PlaceOrder,
}

/// See [`Command::Erase`]. The proposer finds the records, because that takes a scan.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Erase {
    /// The fields to erase.
    pub fields: PersonalFields,
    /// The orders.
    pub orders: Vec<ErasedOrder>,
    /// The reservations.
    pub reservations: Vec<ReservationId>,
    /// The rows of the idempotency records whose outcomes have such data.
    pub keys: Vec<u64>,
    /// The log index at which the proposer found them. `apply` checks the later idempotency
    /// records.
    #[serde(with = "Since::<8>")]
    pub found_at: Option<LogIndex>,
}

/// An order in an [`Erase`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ErasedOrder {
    /// The order's number.
    pub order: OrderId,
    /// The fields that were erased before. If this is no longer true, the order stays as it is.
    pub before: PersonalFields,
    /// The hash of the record without the fields, minus the present one.
    pub hash_change: u128,
    /// Whether its customer was corrected to another one. Then only the former name is erased.
    #[serde(with = "Since::<8>")]
    pub is_former: bool,
    /// The stand-in that replaces its reference.
    #[serde(with = "Since::<17>")]
    pub stand_in: Option<String>,
}

/// See [`Command::Reserve`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reserve {
    /// The lines. Those of the same item are merged, unless they are to stay apart.
    pub lines: Vec<PlaceOrderLine>,
    /// Time until it expires, in milliseconds of log time; at least 1.
    pub ttl_ms: u64,
    /// The customer.
    pub customer: Option<String>,
    /// The client's own reference.
    pub reference: Option<String>,
    /// The shop's own strings.
    #[serde(with = "Since::<4>")]
    pub metadata: Metadata,
    /// Whether lines of the same item stay apart.
    #[serde(with = "Since::<8>")]
    pub separate_lines: bool,
    /// The channel; `None` for the author's.
    #[serde(with = "Since::<15>")]
    pub channel: Option<String>,
    /// The location to which it is bound; `None` for the pool.
    #[serde(with = "Since::<16>")]
    pub pickup_location: Option<String>,
}

/// See [`Command::ConfirmCharged`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfirmCharged {
    /// The reservation's number.
    pub id: ReservationId,
    /// The items of the lines in `charges`. The others keep the prices of the reservation.
    pub items: Vec<ItemId>,
    /// The amounts that the shop gives. `None`: the customer pays the prices of the reservation.
    pub charges: Option<Charges>,
    /// The total that the client expects, in cents. Another total refuses the confirmation.
    pub expected_total_cents: Option<u64>,
    /// In place of `items`: the names of the lines in `charges`.
    #[serde(with = "Since::<8>")]
    pub names: Vec<LineName>,
    /// The customer of the order; `None` for that of the reservation.
    #[serde(with = "Since::<8>")]
    pub customer: Option<String>,
    /// The reference of the order; `None` for that of the reservation.
    #[serde(with = "Since::<8>")]
    pub reference: Option<String>,
    /// Entries that the order has besides those of the reservation, or in their place.
    #[serde(with = "Since::<14>")]
    pub metadata: Metadata,
    /// Whether an expired reservation is sold, too, if a new order could get its units.
    #[serde(with = "Since::<14>")]
    pub after_expiry: bool,
    /// Refuses it if an order has its `reference`.
    #[serde(with = "Since::<14>")]
    pub unique: Option<ReferenceSearch>,
}

#[cfg(test)]
mod tests;
