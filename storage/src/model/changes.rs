//! The change history: the changes of the state in log order, for feeds and caches.

use serde::{Deserialize, Serialize};

use super::{LogIndex, RecordKind, record_hash};
use crate::{
    disk::{Since, codec},
    packed::{CHUNK_ROWS, Sequence},
};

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

impl Change {
    /// The hash of the row. A checkout adds nine rows, so those with an event are not encoded.
    pub(crate) fn hash(&self) -> u128 {
        let Some(event) = self.event else { return record_hash(RecordKind::Change, self) };
        let mut bytes = [0; 19];
        bytes[..8].copy_from_slice(&self.index.to_le_bytes());
        bytes[8..16].copy_from_slice(&self.id.to_le_bytes());
        bytes[16..].copy_from_slice(&[self.kind as u8, self.action as u8, event as u8]);
        codec::hash128(RecordKind::Event as u8, &bytes)
    }
}

/// What has happened to an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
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
    /// The order got some of the units that it waits for.
    Allocated,
    /// The order got the last units that it waited for.
    Ready,
    /// A count has not found units of the order.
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
    pub changes: Vec<Change>,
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

/// The retained changes. They are pruned in whole chunks, because rows that have left memory cannot
/// be counted one by one, and the number pruned must not depend on which rows are in memory.
#[derive(Debug, Clone, Default)]
pub(crate) struct ChangeLog {
    /// The rows in memory.
    pub(crate) rows: Sequence<Change>,
    /// The oldest retained chunk.
    first_chunk: u64,
    /// The log index of the newest pruned change. All later changes are retained.
    complete_after: LogIndex,
    /// Derived: the full chunks.
    full: imbl::Vector<FullChunk>,
    /// Derived: the sum over the rows of the last chunk, which is not full.
    open_sum: u128,
}

/// Facts about a full chunk that must be known without reading it.
#[derive(Debug, Clone, Copy)]
struct FullChunk {
    sum: u128,
    last_index: LogIndex,
}

impl ChangeLog {
    /// An empty history that starts with this chunk.
    pub(crate) fn starting_at(first_chunk: u64, complete_after: LogIndex) -> Self {
        let rows = Sequence::with_rows(first_chunk * CHUNK_ROWS, []);
        Self { rows, first_chunk, complete_after, ..Self::default() }
    }

    pub(crate) fn first_chunk(&self) -> u64 {
        self.first_chunk
    }

    /// The number of the next change.
    pub(crate) fn next(&self) -> u64 {
        self.rows.next()
    }

    pub(crate) fn complete_after(&self) -> LogIndex {
        self.complete_after
    }

    /// The number of retained changes.
    pub(crate) fn count(&self) -> u64 {
        self.next() - self.first_chunk * CHUNK_ROWS
    }

    /// Adds a change and returns its hash.
    pub(crate) fn push(&mut self, change: Change) -> u128 {
        let hash = change.hash();
        self.open_sum = self.open_sum.wrapping_add(hash);
        let number = self.rows.push(change);
        if (number + 1).is_multiple_of(CHUNK_ROWS) {
            let sum = std::mem::take(&mut self.open_sum);
            self.full.push_back(FullChunk { sum, last_index: change.index });
        }
        hash
    }

    /// Prunes the oldest chunk if at least `keep` changes remain. Returns the sum over the pruned
    /// rows.
    pub(crate) fn pop_chunk(&mut self, keep: u64) -> Option<u128> {
        if self.count().saturating_sub(CHUNK_ROWS) < keep {
            return None;
        }
        let oldest = self.full.pop_front()?;
        self.first_chunk += 1;
        self.complete_after = oldest.last_index;
        self.rows.drop_below(self.first_chunk * CHUNK_ROWS);
        Some(oldest.sum)
    }

    /// The chunk with the first change after an index, or the one that the next change will be in.
    pub(crate) fn chunk_after(&self, after: LogIndex) -> u64 {
        let (mut low, mut high) = (0, self.full.len());
        while low < high {
            let middle = low.midpoint(high);
            match self.full.get(middle).is_some_and(|chunk| chunk.last_index <= after) {
                true => low = middle + 1,
                false => high = middle,
            }
        }
        self.first_chunk + low as u64
    }

    /// The log index of the last change of a full chunk.
    pub(crate) fn last_index_of(&self, chunk: u64) -> Option<LogIndex> {
        let offset = usize::try_from(chunk.checked_sub(self.first_chunk)?).ok()?;
        self.full.get(offset).map(|full| full.last_index)
    }

    /// Whether these are the sums over each chunk.
    pub(crate) fn has_sums(&self, sums: &[u128]) -> bool {
        let full = self.full.iter().map(|chunk| chunk.sum);
        let open = (!self.next().is_multiple_of(CHUNK_ROWS)).then_some(self.open_sum);
        full.chain(open).eq(sums.iter().copied())
    }
}
