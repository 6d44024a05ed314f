//! The rows of the change history.

use std::{ops::Deref, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{LogIndex, RecordKind, Source, record_hash};
use crate::disk::{Since, codec};

/// A change of an item, an order, a reservation or the policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The log index of the change.
    pub index: LogIndex,
    /// The kind of the changed object.
    pub kind: ChangeKind,
    /// The object's number; 0 for the policy.
    pub id: u64,
    /// The change.
    pub action: ChangeAction,
    /// What has happened. `None` below the level that added it.
    #[serde(with = "Since::<8>")]
    pub event: Option<Event>,
}

/// A change as the history stores it. [`Change`] is `Copy`, so it cannot have texts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeRow {
    pub change: Change,
    /// It has no time. A stored row without one has that of the row before, if they share their
    /// entry and their chunk.
    #[serde(with = "Since::<15>")]
    pub source: Option<Arc<Source>>,
    /// The SKU that the item has lost by this change. A thin pointer, because few rows have one.
    #[serde(with = "Since::<15>")]
    pub former_sku: Option<Arc<String>>,
    /// The further texts under which a shop may still list an item that this change has deleted.
    #[serde(with = "Since::<17>")]
    pub former_codes: Option<Arc<Vec<Arc<str>>>>,
}

impl Deref for ChangeRow {
    type Target = Change;

    fn deref(&self) -> &Change {
        &self.change
    }
}

impl ChangeRow {
    /// Stored rows from the start of an entry or a chunk on, with the sources that they inherit.
    pub(crate) fn completed<'a>(
        rows: impl IntoIterator<Item = &'a Self>,
    ) -> impl Iterator<Item = Self> {
        let mut last: Option<&Self> = None;
        rows.into_iter().map(move |row| {
            let origin = last.filter(|last| last.index == row.index && row.source.is_none());
            let source = last.insert(origin.unwrap_or(row)).source.clone();
            let (former_sku, former_codes) = (row.former_sku.clone(), row.former_codes.clone());
            Self { change: row.change, source, former_sku, former_codes }
        })
    }

    /// The hash of the row. A checkout adds nine rows, so those with an event are not encoded.
    pub(crate) fn hash(&self) -> u128 {
        let Some(event) = self.event else { return record_hash(RecordKind::Change, &self.change) };
        let mut bytes = [0; 19];
        bytes[..8].copy_from_slice(&self.index.to_le_bytes());
        bytes[8..16].copy_from_slice(&self.id.to_le_bytes());
        bytes[16..].copy_from_slice(&[self.kind as u8, self.action as u8, event as u8]);
        let hash = codec::hash128(RecordKind::Event as u8, &bytes);
        if self.source.is_none() && self.former_sku.is_none() && self.former_codes.is_none() {
            hash
        } else {
            hash ^ self.hash_of_texts()
        }
    }

    /// Few rows have any.
    #[inline(never)]
    fn hash_of_texts(&self) -> u128 {
        let names =
            self.source.as_ref().map_or(0, |source| source.keys().fold(0, u64::wrapping_add));
        let hash = |bytes: &[u8]| codec::hash128(RecordKind::Event as u8, bytes);
        let sku = self.former_sku.as_ref().map_or(0, |sku| hash(sku.as_bytes()));
        let codes = self.former_codes.as_ref().map_or(0, |codes| hash(codes.join("\n").as_bytes()));
        u128::from(names) ^ sku ^ codes.rotate_left(1)
    }
}

/// What has happened to an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    /// The item was created.
    Created,
    /// Attributes of the item, texts of the order, or the policy were changed.
    Edited,
    /// The item was deleted.
    Deleted,
    /// Units of the item were received, counted or written off.
    StockChanged,
    /// Units of the item were sold.
    Sold,
    /// The reservation was made, or it holds units of the item.
    Reserved,
    /// The reservation was released, or it has freed units of the item.
    Released,
    /// The reservation expired, or has freed units of the item by that.
    Expired,
    /// The reservation was prolonged.
    Extended,
    /// The reservation was confirmed.
    Confirmed,
    /// The order was placed.
    Placed,
    /// Only the label of the order was changed.
    Labelled,
    /// The order or the reservation got some of the units that it waits for.
    Allocated,
    /// The order or the reservation got the last units that it waited for.
    Ready,
    /// The order or the reservation has lost units to a count or to a recorded sale.
    Waiting,
    /// Units of the order or the item were shipped.
    Shipped,
    /// Units of the order or the item were returned.
    Returned,
    /// The order got a refund without goods.
    Refunded,
    /// The order was cancelled, or has freed units of the item by that.
    Cancelled,
    /// Personal data was erased from the order or the reservation.
    Erased,
    /// The order was imported. It is no new sale, so its action is not that of one.
    Imported,
    /// Some units of the order were cancelled.
    UnitsCancelled,
    /// A shipment of the order, or with units of the item, was taken back.
    Unshipped,
    /// The order is a return without a receipt. It is no sale, so its action is not that of one.
    Credited,
    /// The order has got further lines or amounts.
    UnitsAdded,
}

impl Event {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Created => "created",
            Self::Edited => "edited",
            Self::Deleted => "deleted",
            Self::StockChanged => "stock_changed",
            Self::Sold => "sold",
            Self::Reserved => "reserved",
            Self::Released => "released",
            Self::Expired => "expired",
            Self::Extended => "extended",
            Self::Confirmed => "confirmed",
            Self::Placed => "placed",
            Self::Labelled => "labelled",
            Self::Allocated => "allocated",
            Self::Ready => "ready",
            Self::Waiting => "waiting",
            Self::Shipped => "shipped",
            Self::Returned => "returned",
            Self::Refunded => "refunded",
            Self::Cancelled => "cancelled",
            Self::Erased => "erased",
            Self::Imported => "imported",
            Self::UnitsCancelled => "units_cancelled",
            Self::Unshipped => "unshipped",
            Self::Credited => "credited",
            Self::UnitsAdded => "units_added",
        }
    }

    /// The action that it is for an object of a kind.
    pub(crate) fn action(self, kind: ChangeKind) -> ChangeAction {
        match (kind, self) {
            (_, Self::Created | Self::Placed) | (ChangeKind::Reservation, Self::Reserved) => {
                ChangeAction::Created
            }
            (_, Self::Deleted) => ChangeAction::Deleted,
            (_, Self::Confirmed) => ChangeAction::Confirmed,
            (ChangeKind::Order, Self::Cancelled) => ChangeAction::Cancelled,
            (ChangeKind::Reservation, Self::Released) => ChangeAction::Released,
            (ChangeKind::Reservation, Self::Expired) => ChangeAction::Expired,
            _ => ChangeAction::Changed,
        }
    }
}

/// The kind of a changed object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ChangeKind {
    /// An item.
    Item,
    /// An order.
    Order,
    /// A reservation.
    Reservation,
    /// The policy.
    Policy,
}

impl ChangeKind {
    /// All kinds.
    pub const ALL: [Self; 4] = [Self::Item, Self::Order, Self::Reservation, Self::Policy];

    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Item => "item",
            Self::Order => "order",
            Self::Reservation => "reservation",
            Self::Policy => "policy",
        }
    }
}

/// A change of an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChangeAction {
    /// The object was created.
    Created,
    /// The object was changed.
    Changed,
    /// The item was deleted.
    Deleted,
    /// The order was cancelled.
    Cancelled,
    /// The reservation was confirmed: its units were sold.
    Confirmed,
    /// The reservation was released.
    Released,
    /// The reservation expired.
    Expired,
}

impl ChangeAction {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Created => "created",
            Self::Changed => "changed",
            Self::Deleted => "deleted",
            Self::Cancelled => "cancelled",
            Self::Confirmed => "confirmed",
            Self::Released => "released",
            Self::Expired => "expired",
        }
    }
}

/// A page of the change history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangePage {
    /// The changes, in log order.
    pub changes: Vec<ChangeRow>,
    /// The next page starts after this index. All changes up to it have been returned.
    pub next_after: LogIndex,
}

/// The result of a request for changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Changes {
    /// A page of changes.
    Page(ChangePage),
    /// Some of the requested changes were pruned.
    Gone {
        /// The lowest index after which all changes are retained.
        oldest: LogIndex,
    },
}
