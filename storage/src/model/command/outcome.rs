//! The outcomes of commands. Idempotency records store them, so they are part of the format.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    disk::{Added, Level},
    model::{
        Cancellation, Item, ItemId, LogIndex, OrderId, OrdersImported, Rejection, Reservation,
        Revision, StockBooked,
    },
};

/// The result of a proposal, equal on every replica.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Applied {
    /// The log index of the effect. For a replay, that of the original entry.
    pub index: LogIndex,
    /// Whether this is the outcome of an earlier entry with the same key.
    pub replayed: bool,
    /// The outcome.
    pub outcome: Outcome,
}

/// The outcome of a command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The order was placed and has this number.
    Ordered(OrderId),
    /// The item was created or changed, and is now this.
    Item(Arc<Item>),
    /// This number of items was restocked.
    Restocked(u64),
    /// The policy was set.
    PolicySet,
    /// This node id was reserved.
    NodeId(u64),
    /// Nothing changed, for this reason. An answer to the client, not an error of the node.
    Rejected(Rejection),
    /// The outcome of an atomic batch.
    Batch(Arc<BatchOutcome>),
    /// The item was deleted.
    Deleted {
        /// The item's number.
        item: ItemId,
        /// Its last version.
        version: LogIndex,
    },
    /// The outcome of a part of an import.
    Imported(Arc<ImportOutcome>),
    /// The order was cancelled.
    Cancelled(Arc<Cancellation>),
    /// The reservation was created or ended, and is now this.
    Reservation(Arc<Reservation>),
    /// Maintenance was switched on or off.
    MaintenanceSet(bool),
    /// Log time advanced.
    Ticked,
    /// The feature level of the cluster is now this one.
    Level(Level),
    /// The order with this number has changed after its sale.
    Amended(#[serde(with = "Added::<4>")] OrderId),
    /// Personal data was erased.
    Erased {
        /// Number of changed orders.
        #[serde(with = "Added::<4>")]
        orders: u64,
        /// Number of changed reservations.
        reservations: u64,
    },
    /// A token was created or revoked.
    TokenChanged(#[serde(with = "Added::<4>")] ()),
    /// A purge of erased data was started.
    PurgeStarted(#[serde(with = "Added::<8>")] ()),
    /// The order was changed, and has this revision.
    OrderChanged(#[serde(with = "Added::<8>")] Arc<Revision>),
    /// The outcome of a part of an import of orders.
    OrdersImported(#[serde(with = "Added::<9>")] Arc<OrdersImported>),
    /// A record of the registry was replaced.
    RegistryChanged(#[serde(with = "Added::<10>")] ()),
    /// Numbers of orders and reservations were skipped.
    NumbersSkipped(#[serde(with = "Added::<10>")] ()),
    /// A delivery or a count of many items was booked.
    StockBooked(#[serde(with = "Added::<15>")] Arc<StockBooked>),
    /// A channel order lacks no units, and has no reservation now.
    NothingHeld(#[serde(with = "Added::<15>")] ()),
    /// A report of this order has a lower revision and other lines than the stored one.
    ReportIgnored(#[serde(with = "Added::<17>")] OrderId),
    /// The waiting sales of this many orders were dropped.
    SkusDismissed(#[serde(with = "Added::<17>")] u64),
}

/// The outcome of a [`PlaceOrders`](super::PlaceOrders). Its size does not grow with the number of
/// new orders, because it is retained as long as the key of the batch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BatchOutcome {
    /// Number of orders in the batch.
    pub count: u32,
    /// The number of the first new order. The others follow without gaps.
    pub first: OrderId,
    /// Orders that earlier entries placed under their keys: position and order number, sorted by
    /// position.
    pub replayed: Vec<(u32, OrderId)>,
    /// Refused orders, sorted by position: at most
    /// [`BATCH_REFUSALS_MAX`](crate::apply::BATCH_REFUSALS_MAX). If there is one, no new order was
    /// placed.
    pub refused: Vec<BatchRefusal>,
}

/// A refused order of a batch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BatchRefusal {
    /// Its position in the batch, from 0.
    pub position: u32,
    /// The reason.
    pub reason: Rejection,
    /// Whether an earlier entry with the same key refused it.
    pub replayed: bool,
}

/// The outcome of one order of a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BatchResult<'a> {
    /// It was placed and has this number.
    Ordered(OrderId),
    /// An earlier entry with its key placed it. It has this number.
    Replayed(OrderId),
    /// It was refused, so no new order of the batch was placed.
    Refused(&'a BatchRefusal),
    /// It was not placed, because other orders were refused.
    NotApplied,
}

impl BatchOutcome {
    /// The outcome of each order, by position.
    pub fn results(&self) -> impl Iterator<Item = BatchResult<'_>> {
        let mut replayed = self.replayed.iter().peekable();
        let mut refused = self.refused.iter().peekable();
        let mut new = self.first..;
        (0..self.count).map(move |position| {
            if let Some((_, id)) = replayed.next_if(|(at, _)| *at == position) {
                return BatchResult::Replayed(*id);
            }
            if let Some(refusal) = refused.next_if(|refusal| refusal.position == position) {
                return BatchResult::Refused(refusal);
            }
            match new.next() {
                Some(id) if self.refused.is_empty() => BatchResult::Ordered(id),
                Some(_) | None => BatchResult::NotApplied,
            }
        })
    }

    /// The numbers of all existing orders of the batch, by position.
    pub fn orders(&self) -> impl Iterator<Item = OrderId> + '_ {
        self.results().filter_map(|result| match result {
            BatchResult::Ordered(id) | BatchResult::Replayed(id) => Some(id),
            BatchResult::Refused(_) | BatchResult::NotApplied => None,
        })
    }
}

/// The outcome of a [`PutItems`](super::PutItems).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportOutcome {
    /// Number of created items.
    pub created: u32,
    /// Number of changed items.
    pub replaced: u32,
    /// Number of rows that changed nothing.
    pub unchanged: u32,
    /// Number of refused rows.
    pub refused: u32,
    /// The first refused rows, sorted by position: at most
    /// [`IMPORT_REFUSALS_MAX`](crate::apply::IMPORT_REFUSALS_MAX).
    pub refusals: Vec<ImportRefusal>,
}

/// A refused row of an import.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportRefusal {
    /// Its position in the command, from 0.
    pub position: u32,
    /// The reason.
    pub reason: Rejection,
}
