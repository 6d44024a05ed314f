//! Layer 4: the whole working state as one immutable value.
//!
//! It is made of parts. Each part has private fields, and keeps its own derived lists, its share of
//! the hash, and the numbers of the records that the next checkpoint must write.
//!
//! The parts consist of persistent maps, so a clone costs a few pointers. Readers, checkpoints and
//! snapshots each keep the version they started with. Data that no clone shares is changed in
//! place.

mod amendment_set;
mod catalog;
mod changed_items;
mod changes;
mod channel_counts;
mod check;
mod cluster;
mod customer_counts;
mod held_units;
mod holds;
mod id_runs;
mod item_names;
mod keys;
mod meta;
mod open_counts;
mod orders;
mod repetition;
mod source;
mod stocked;
mod table;
mod text_map;
mod unknown_sales;
mod walk;
mod watched;

use std::sync::{Arc, Weak};

pub(crate) use self::{
    amendment_set::*, catalog::*, changed_items::*, changes::*, check::*, cluster::*,
    customer_counts::*, holds::*, id_runs::*, keys::*, meta::*, open_counts::*, orders::*,
    table::*, unknown_sales::*,
};
pub use self::{
    catalog::ItemPage,
    check::Check,
    item_names::ItemName,
    orders::{OrderLocation, RECENT_ORDERS},
    watched::Watch,
};
pub use crate::packed::Packed;
use crate::{
    disk::Key,
    model::{
        ItemId, LedgerRow, LogIndex, LogTimeMs, Order, OrderId, Pool, RefundRow, ReservationId,
        StateHash,
    },
    packed::{CHUNK_ROWS, History, Sequence},
};

/// Log entries between two hashes in the [`State::hash_ring`].
pub const HASH_RING_INTERVAL: u64 = 1024;
/// Number of hashes in the ring.
pub(crate) const HASH_RING_LENGTH: usize = 64;
/// Item or reservation ids on one page of a checkpoint.
pub(crate) const PAGE_IDS: u64 = 32;

/// The working state: a value. Changed only by [`crate::apply`], which keeps the invariants between
/// the parts: for example, the reserved units of an item are the sum over the held reservations.
#[derive(Debug, Clone, Default)]
pub struct State {
    pub(crate) catalog: Catalog,
    pub(crate) holds: Holds,
    pub(crate) orders: Orders,
    pub(crate) customer_counts: CustomerCounts,
    pub(crate) open_counts: OpenCounts,
    pub(crate) unknown_sales: UnknownSales,
    pub(crate) keys: KeyRecords,
    pub(crate) changes: ChangeLog,
    pub(crate) cluster: Cluster,
    /// The source of the records that the current entry writes.
    source: source::Current,
    /// The newest applied log entry, or the one that is being applied.
    applied: Option<LogIndex>,
    /// Raft's own data at this index (last applied log id, membership). Opaque here.
    raft: Arc<[u8]>,
    log_time_ms: LogTimeMs,
    ring: imbl::Vector<(LogIndex, u128)>,
    /// Not part of the content: where `apply` reads old records. Weak, so that a state does not
    /// keep the engine open.
    history: Weak<History>,
}

/// The records that entries changed, for structures derived from the state, such as checkpoints.
/// Not part of the state.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Effects {
    /// The changed items, in the order of the changes.
    pub items: Vec<(LogIndex, ItemId)>,
    /// The changed or pruned reservations.
    pub reservations: Vec<ReservationId>,
    /// The amended orders.
    pub amendments: Vec<OrderId>,
    /// The owners of changed counts against customers' limits.
    pub customer_counts: Vec<u64>,
    /// The orders from which personal data was erased.
    pub erased: Vec<OrderId>,
    /// The rows of changed idempotency records.
    pub keys: Vec<u64>,
    /// The added or removed parts of open counts.
    pub count_parts: Vec<u64>,
    /// The orders whose sales of unknown SKUs have changed.
    pub unknown_sales: Vec<OrderId>,
}

impl State {
    /// The state of a checkpoint, before its pages and its other histories are loaded. The sums of
    /// these three are taken from `meta`, because most of their rows are not read; `verify` checks
    /// them.
    pub(crate) fn resume(
        meta: &Meta,
        sales: Sequence<Arc<Order>>,
        refunds: Sequence<Arc<RefundRow>>,
        ledger: Sequence<Arc<LedgerRow>>,
    ) -> Self {
        let mut state = Self {
            catalog: Catalog::resume(meta, ledger),
            orders: Orders::resume(meta, sales, refunds),
            keys: KeyRecords::starting_at(meta.keys_base, meta.key_counters),
            changes: ChangeLog::starting_at(meta.changes_first_chunk, meta.changes_complete_after),
            cluster: Cluster::resume(meta),
            applied: meta.applied,
            raft: meta.raft[..].into(),
            log_time_ms: meta.log_time_ms,
            ring: meta.ring.iter().copied().collect(),
            ..Self::default()
        };
        state.holds.skip_ids_up_to(meta.reservation_count);
        state
    }

    /// The newest entry in this state; `None` before the first.
    pub fn applied(&self) -> Option<LogIndex> {
        self.applied
    }

    /// Raft's own data, as stored by [`State::set_raft`].
    pub fn raft(&self) -> &[u8] {
        &self.raft
    }

    /// Stores Raft's own data at this index.
    pub fn set_raft(&mut self, bytes: Arc<[u8]>) {
        self.raft = bytes;
    }

    /// The log time.
    pub fn log_time_ms(&self) -> LogTimeMs {
        self.log_time_ms
    }

    /// State hashes at earlier indexes, one every [`HASH_RING_INTERVAL`] entries, oldest first.
    pub fn hash_ring(&self) -> impl Iterator<Item = (LogIndex, u128)> + '_ {
        self.ring.iter().copied()
    }

    /// The state hash: over every record and every counter, except Raft's own data.
    pub fn state_hash(&self) -> u128 {
        Meta::of(self).into_hash()
    }

    /// The sums over the records of all parts.
    pub(crate) fn sums(&self) -> StateHash {
        let mut hash = StateHash {
            reservations: self.holds.all().sum(),
            customer_counts: self.customer_counts.hash(),
            keys: self.keys.sum(),
            changes: self.changes.sum(),
            ..StateHash::default()
        };
        self.catalog.set_sums(&mut hash);
        hash.items = hash.items.wrapping_add(self.open_counts.sum());
        hash.items = hash.items.wrapping_add(self.unknown_sales.sum());
        self.orders.set_sums(&mut hash);
        hash
    }

    /// The log index of the current entry; 0 before the first.
    pub(crate) fn index(&self) -> LogIndex {
        self.applied.unwrap_or(0)
    }

    pub(crate) fn history(&self) -> Option<Arc<History>> {
        self.history.upgrade()
    }

    pub(crate) fn set_history(&mut self, history: &Arc<History>) {
        self.history = Arc::downgrade(history);
    }

    /// Begins the entry at an index. Log time never decreases.
    pub(crate) fn begin_entry(&mut self, index: LogIndex, stamp_ms: LogTimeMs) {
        self.applied = Some(index);
        self.log_time_ms = self.log_time_ms.max(stamp_ms);
    }

    /// Ends the current entry.
    pub(crate) fn finish_entry(&mut self) {
        if self.index().is_multiple_of(HASH_RING_INTERVAL) {
            self.ring.push_back((self.index(), self.state_hash()));
            if self.ring.len() > HASH_RING_LENGTH {
                self.ring.pop_front();
            }
        }
    }

    /// Collects the numbers of the records that were written since the last call.
    pub(crate) fn take_dirty(&mut self, effects: &mut Effects) {
        self.catalog.take_dirty(self.index(), effects);
        self.holds.take_dirty(effects);
        self.orders.take_dirty(effects);
        self.customer_counts.take_dirty(effects);
        self.open_counts.take_dirty(effects);
        self.unknown_sales.take_dirty(effects);
        self.keys.take_dirty(effects);
    }

    /// Evicts from memory the history that a checkpoint has packed, except for the newest rows.
    /// Does not change the state's content; see [`Sequence::evict_packed`].
    pub fn evict_packed(&mut self, packed: Packed) {
        self.catalog.evict_packed(packed);
        self.orders.evict_packed(packed);
        self.changes.evict_packed(packed.changes);
        // Without a history, a retry could not be answered.
        let has_history = self.history.strong_count() > 0;
        let keys = if has_history { [packed.keys, packed.generated_keys] } else { [0; 2] };
        self.keys.evict_packed(keys, packed.index);
    }
}

/// The keys of the chunks that have left the memory of a state.
pub fn packed_chunks(state: &State) -> impl Iterator<Item = Key> + Send + use<> {
    let chunks = |first, base: u64, key: fn(u64) -> Key| (first..base / CHUNK_ROWS).map(key);
    chunks(0, state.orders.sales().base(), Key::Orders)
        .chain(chunks(0, state.catalog.ledger().base(), Key::Ledger))
        .chain(chunks(0, state.orders.cancellations().base(), Key::Cancellations))
        .chain(chunks(0, state.orders.refunds().base(), Key::Refunds))
        .chain(chunks(state.changes.first_chunk(), state.changes.rows().base(), Key::Changes))
        .chain(Pool::ALL.map(|pool| state.keys.evicted(pool)).into_iter().flatten().map(Key::Keys))
}
