//! The log format: the commands that clients and nodes propose, and their outcomes.
//!
//! Variants and fields are only ever appended, because their order *is* the format of every log on
//! disk. The golden bytes in `tests.rs` prove it.

mod changes;
mod claim;
mod outcome;
mod past_orders;

use serde::{Deserialize, Serialize};

use super::{
    Charges, Currency, ItemId, LogIndex, LogTimeMs, Metadata, MetadataPatch, Order, OrderId,
    PersonalFields, RegistryChange, ReservationId, Sold, StockPolicy, StockReason, TokenChange,
};
use crate::{
    Result,
    disk::{Added, Level, Since, codec, draft},
};
pub use changes::{
    ChangeOrder, LineName, OrderChange, RefundAmounts, ReplaceLines, ReservationChange,
};
pub use claim::{KeyClaim, KeyHash};
pub use outcome::{
    Applied, BatchOutcome, BatchRefusal, BatchResult, ImportOutcome, ImportRefusal, Outcome,
    RefusedLine, Rejection, WrongState,
};
pub use past_orders::{ImportedSums, OrdersImported, PastChange, PastLine, PastOrder, PastRefusal};

/// A command as a log entry stores it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proposal {
    /// The proposing leader's clock. The state machine uses the greater of this and its log time,
    /// so a clock that jumps back has no effect.
    pub stamp_ms: LogTimeMs,
    /// The idempotency key, if the client or the facade sent one.
    pub key: Option<KeyClaim>,
    /// The command.
    pub command: Command,
}

impl Proposal {
    /// The bytes of a log entry.
    pub fn encode(&self) -> Vec<u8> {
        Self::encode_parts(self.stamp_ms, self.key.as_ref(), &self.command)
    }

    /// The bytes of a proposal with these fields.
    pub fn encode_parts(stamp_ms: LogTimeMs, key: Option<&KeyClaim>, command: &Command) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(96);
        bytes.push(0);
        // The fields in their order.
        let level = codec::encode_into(&(stamp_ms, key, command), &mut bytes);
        bytes[0] = level.number();
        bytes
    }

    /// Decodes the bytes of a log entry. They have no checksum: the log's records have one.
    pub fn decode(bytes: &[u8]) -> Result<Self> {
        let what = "a log entry";
        let Some((&version, body)) = bytes.split_first() else {
            return Err(crate::Error::corrupt(what, "it is empty"));
        };
        let level = Level::LATEST.allow(version, what)?;
        let decoded: Result<Self> = codec::decode_form(level, body, what);
        if version == 9
            && let Ok(Self { command: Command::ImportOrders(orders), .. }) = &decoded
            && orders.first().is_some_and(PastOrder::may_be_draft)
        {
            return draft::with(9, || codec::decode_form(level, body, what)).or(decoded);
        }
        decoded
    }
}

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
            | Self::Purge(())
            | Self::SetStockPolicy(_)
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
            | Self::ImportOrders(_)
            | Self::ReplaceLines(_)
            | Self::Erase(_) => false,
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

/// See [`Command::PutItem`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutItem {
    /// The item's number.
    pub id: ItemId,
    /// The title.
    pub title: String,
    /// The topic.
    pub topic: String,
    /// Price in cents.
    pub price_cents: u64,
    /// Units in stock. `None` keeps the current stock, or means 0 for a new item.
    pub stock: Option<u64>,
    /// The condition for the change.
    pub precondition: Precondition,
    /// The SKU; `None` keeps the current one.
    #[serde(with = "Since::<2>")]
    pub sku: Option<String>,
    /// The metadata; `None` keeps the current one.
    #[serde(with = "Since::<4>")]
    pub metadata: Option<Metadata>,
    /// Units that may be sold beyond the stock; `None` keeps the current limit.
    #[serde(with = "Since::<4>")]
    pub backorder_limit: Option<u64>,
    /// Whether it is for sale, and has a stock.
    #[serde(with = "Since::<8>")]
    pub flags: ItemFlags,
    /// The units on hand, if the request has them beside another `stock`. The one of the two that
    /// differs from the item counts: a client has changed it in an item that it has read.
    #[serde(with = "Since::<8>")]
    pub on_hand: Option<u64>,
    /// The most units for one customer, or 0 for no limit; `None` keeps the current one.
    #[serde(with = "Since::<11>")]
    pub customer_limit: Option<u64>,
}

/// Switches of an item. `None` keeps the current one; a new item has both on.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ItemFlags {
    /// Whether it is for sale.
    pub is_active: Option<bool>,
    /// Whether orders take units from its stock.
    pub is_tracked: Option<bool>,
}

impl ItemFlags {
    /// These switches.
    pub fn new(is_active: Option<bool>, is_tracked: Option<bool>) -> Self {
        Self { is_active, is_tracked }
    }
}

/// See [`Command::CreateItem`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateItem {
    /// The title.
    pub title: String,
    /// The topic.
    pub topic: String,
    /// Price in cents.
    pub price_cents: u64,
    /// Units in stock.
    pub stock: u64,
    /// The SKU.
    #[serde(with = "Since::<2>")]
    pub sku: Option<String>,
    /// The metadata.
    #[serde(with = "Since::<4>")]
    pub metadata: Metadata,
    /// Units that may be sold beyond the stock.
    #[serde(with = "Since::<4>")]
    pub backorder_limit: u64,
    /// Whether it is for sale, and has a stock.
    #[serde(with = "Since::<8>")]
    pub flags: ItemFlags,
    /// The most units for one customer; 0 for no limit.
    #[serde(with = "Since::<11>")]
    pub customer_limit: u64,
}

/// See [`Command::PatchItem`]. `None` keeps a value. If no value changes, the version stays the
/// same.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PatchItem {
    /// The item's number.
    pub id: ItemId,
    /// The new title.
    pub title: Option<String>,
    /// The new topic.
    pub topic: Option<String>,
    /// The new price in cents.
    pub price_cents: Option<u64>,
    /// The condition for the change.
    pub precondition: Precondition,
    /// The new SKU; `Some(None)` removes the current one.
    #[serde(with = "Since::<2>")]
    pub sku: Option<Option<String>>,
    /// Changes of the metadata; `Some(None)` removes all of it.
    #[serde(with = "Since::<4>")]
    pub metadata: Option<Option<MetadataPatch>>,
    /// The new number of units that may be sold beyond the stock.
    #[serde(with = "Since::<4>")]
    pub backorder_limit: Option<u64>,
    /// The new stock, in units.
    #[serde(with = "Since::<4>")]
    pub stock: Option<u64>,
    /// Whether it is for sale, and has a stock.
    #[serde(with = "Since::<8>")]
    pub flags: ItemFlags,
    /// The units on hand, if the request has them beside another `stock`. The one of the two that
    /// differs from the item counts: a client has changed it in an item that it has read.
    #[serde(with = "Since::<8>")]
    pub on_hand: Option<u64>,
    /// The most units for one customer, or 0 for no limit; `None` keeps the current one.
    #[serde(with = "Since::<11>")]
    pub customer_limit: Option<u64>,
}

/// See [`Command::DeleteItem`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteItem {
    /// The item's number.
    pub id: ItemId,
    /// The condition for the change.
    pub precondition: Precondition,
}

/// See [`Command::PutItems`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutItems {
    /// The items, in this order.
    pub rows: Vec<PutItemsRow>,
    /// The items whose stock is set.
    pub stock: ImportStock,
}

/// One item of a [`PutItems`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutItemsRow {
    /// The item's number.
    pub id: ItemId,
    /// The title.
    pub title: String,
    /// The topic.
    pub topic: String,
    /// Price in cents.
    pub price_cents: u64,
    /// Units in stock. `None` keeps the current stock, or means 0 for a new item.
    pub stock: Option<u64>,
    /// The SKU; `None` keeps the current one.
    #[serde(with = "Since::<2>")]
    pub sku: Option<String>,
    /// The row is for the item that has its SKU, or else for a new one. `id` is ignored.
    #[serde(with = "Since::<2>")]
    pub by_sku: bool,
    /// The metadata; `None` keeps the current one.
    #[serde(with = "Since::<4>")]
    pub metadata: Option<Metadata>,
    /// Units that may be sold beyond the stock; `None` keeps the current limit.
    #[serde(with = "Since::<4>")]
    pub backorder_limit: Option<u64>,
    /// The fields that the file does not have.
    #[serde(with = "Since::<4>")]
    pub absent: AbsentFields,
    /// Whether it is for sale, and has a stock.
    #[serde(with = "Since::<8>")]
    pub flags: ItemFlags,
    /// The most units for one customer, or 0 for no limit; `None` keeps the current one.
    #[serde(with = "Since::<11>")]
    pub customer_limit: Option<u64>,
}

impl PutItemsRow {
    /// Whether it has all that a new item needs. From feature level 13 on, a row whose topic is
    /// absent can have one for a new item.
    pub fn can_create(&self, level: Level) -> bool {
        let has_default = !self.topic.is_empty() && level >= Level::new(13);
        !AbsentFields { topic: self.absent.topic && !has_default, ..self.absent }.any()
    }
}

/// The fields that a [`PutItemsRow`] does not have: an existing item keeps its own.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AbsentFields {
    /// The row has no title.
    pub title: bool,
    /// The row has no topic.
    pub topic: bool,
    /// The row has no price.
    pub price: bool,
}

impl AbsentFields {
    /// Whether a field is absent.
    pub fn any(self) -> bool {
        self.title || self.topic || self.price
    }
}

/// The items whose stock an import sets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImportStock {
    /// New items only. The others keep their stock, which may have changed since the file was
    /// written.
    OnlyNew,
    /// Every item whose row has a stock.
    Set,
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
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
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
}

/// See [`Command::ChangeStock`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeStock {
    /// The item's number.
    pub item: ItemId,
    /// The change.
    pub change: StockChange,
    /// The reason, for the ledger.
    pub reason: StockReason,
    /// The client's own reference, for the ledger.
    pub reference: Option<String>,
    /// The condition for the change.
    pub precondition: Precondition,
}

/// A change of stock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum StockChange {
    /// Adds units, or removes them if negative.
    Delta(i64),
    /// Sets the units on hand.
    Set(u64),
}

/// The condition on an item for a write (RFC 9110, section 13).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Precondition {
    /// No condition.
    #[default]
    None,
    /// The item has this version (`If-Match: "v"`).
    Version(LogIndex),
    /// The item exists (`If-Match: *`).
    Exists,
    /// The item does not exist (`If-None-Match: *`).
    Absent,
}

/// The settings that outcomes depend on. They are replicated, so that they are equal on every node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Policy {
    /// How long an idempotency record is retained, in milliseconds of log time.
    pub key_retention_ms: u64,
    /// The most idempotency records. The oldest are pruned first.
    pub key_limit: u64,
    /// The stock of an item after an automatic restock, in units.
    pub restock_quantity: u64,
    /// The interval of automatic restocks, in milliseconds; `None` for none.
    pub restock_interval_ms: Option<u64>,
    /// The fewest rows of the change history to retain. The oldest are pruned in whole chunks.
    pub change_history: u64,
    /// The most prices to retain for an item, including the current one. The oldest are pruned
    /// first.
    pub price_history: u64,
    /// The most reservations held at the same time.
    pub reservation_limit: u64,
    /// The most ended reservations to retain. The earliest ended are pruned first.
    pub reservation_history: u64,
    /// The longest duration of a reservation, in milliseconds of log time.
    pub reservation_ttl_max_ms: u64,
    /// The currency of all amounts. `None` in a [`Command::SetPolicy`] keeps the current one,
    /// because clients that replace the policy may not know it.
    #[serde(with = "Since::<4>")]
    pub currency: Option<Currency>,
}

impl Default for Policy {
    fn default() -> Self {
        Self {
            key_retention_ms: 24 * 60 * 60 * 1000,
            key_limit: 1_000_000,
            restock_quantity: 50,
            restock_interval_ms: None,
            change_history: 1_000_000,
            price_history: 100,
            reservation_limit: 100_000,
            reservation_history: 100_000,
            reservation_ttl_max_ms: 24 * 60 * 60 * 1000,
            currency: None,
        }
    }
}

#[cfg(test)]
mod tests;
