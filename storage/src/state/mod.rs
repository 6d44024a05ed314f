//! The whole working state as one immutable value.
//!
//! It consists of persistent maps, so a clone costs a few pointers. Readers, checkpoints and
//! snapshots each keep the version they started with. Data that no clone shares is changed in
//! place.

mod amendment_set;
mod changed_items;
mod changes;
mod customer_counts;
mod id_runs;
mod keys;
mod meta;
mod orders;

use std::{
    ops::RangeInclusive,
    sync::{Arc, Weak},
};

use serde::Serialize;

pub use self::orders::*;
pub(crate) use self::{
    amendment_set::*, changed_items::*, changes::*, customer_counts::*, id_runs::*, keys::*,
    meta::*,
};
pub use crate::packed::Packed;
use crate::{
    disk::{Key, Level, Since, level::STOCK_AND_MONEY},
    model::{
        Amendment, Cancellation, Change, ChangeKind, DATED_CLAIMS, Event, Item, ItemId,
        KeyCounters, KeyRecord, LedgerRow, LogIndex, LogTimeMs, Order, OrderId, OrderNumbers,
        PersonalFields, Policy, Pool, PriceHistory, PriceSpan, RecordKind, RefundRow, Registry,
        Reservation, ReservationId, StateHash, StockPolicy, Tokens, UsedFields, record_hash,
    },
    packed::{CHUNK_ROWS, History, Sequence, UndoLog},
};

/// Log entries between two hashes in the [`State::hash_ring`].
pub const HASH_RING_INTERVAL: u64 = 1024;
/// Number of hashes in the ring.
pub const HASH_RING_LENGTH: usize = 64;
/// The fewest orders that stay in memory after they are packed.
pub const RECENT_ORDERS: u64 = 4096;
/// The fewest ledger rows that stay in memory.
pub const RECENT_LEDGER: u64 = 1024;
/// The fewest cancellations, and the fewest returns of the journal, that stay in memory.
pub const RECENT_CANCELLATIONS: u64 = 1024;
/// The fewest changes that stay in memory.
pub const RECENT_CHANGES: u64 = 4096;
/// Item or reservation ids on one page of a checkpoint.
pub const PAGE_IDS: u64 = 32;

/// The working state: a value. Changed only by [`crate::apply`].
///
/// Invariants, at every log index:
///
/// - Every item has the invariants of [`Item`].
/// - Every derived field equals what its source yields.
/// - The reserved units of an item are the sum over the held reservations.
/// - `hash` is the sum over all records. Orders and reservations are numbered in log order.
#[derive(Debug, Clone, Default)]
pub struct State {
    /// The newest applied log entry.
    pub(crate) applied: Option<LogIndex>,
    /// Raft's own data at this index (last applied log id, membership). Opaque here.
    pub(crate) raft: Arc<[u8]>,
    pub(crate) log_time_ms: LogTimeMs,
    pub(crate) policy: Policy,
    /// Log index at which the policy was last set; `None` for the built-in one.
    pub(crate) policy_index: Option<LogIndex>,
    pub(crate) stock_policy: StockPolicy,
    pub(crate) next_node_id: u64,
    /// New items get this number or a higher one.
    pub(crate) next_item_id: ItemId,
    pub(crate) maintenance: bool,
    pub(crate) tokens: Arc<Tokens>,
    pub(crate) registry: Arc<Registry>,
    /// The feature level in force. Raised by a command, never lowered.
    pub(crate) level: Level,
    /// The log index of the newest purge of erased data.
    pub(crate) purge_index: Option<LogIndex>,
    pub(crate) items: imbl::OrdMap<ItemId, Arc<Item>>,
    /// The numbers that were not below `next_item_id` when their items were deleted.
    pub(crate) deleted: imbl::OrdSet<ItemId>,
    /// Derived: the runs of consecutive item numbers.
    pub(crate) id_runs: IdRuns,
    /// Derived: the items of each topic.
    pub(crate) topics: imbl::OrdMap<Arc<str>, imbl::OrdSet<ItemId>>,
    /// Derived: the item of each SKU.
    pub(crate) skus: imbl::OrdMap<Arc<str>, ItemId>,
    /// Derived: the items without stock.
    pub(crate) sold_out: imbl::OrdSet<ItemId>,
    /// Derived: the items that changed recently in more than their stock. The search index catches
    /// up from it.
    pub(crate) changed_items: ChangedItems,
    /// The price histories of the items whose price has changed.
    pub(crate) prices: imbl::OrdMap<ItemId, Arc<PriceHistory>>,
    /// The held reservations, and the newest ended ones.
    pub(crate) reservations: imbl::OrdMap<ReservationId, Arc<Reservation>>,
    /// The highest number of a reservation that was given or skipped.
    pub(crate) reservation_count: ReservationId,
    /// Derived: the held reservations, by expiry time.
    pub(crate) expiries: imbl::OrdSet<(LogTimeMs, ReservationId)>,
    /// Derived: the ended reservations, by the log index of their end.
    pub(crate) ended: imbl::OrdSet<(LogIndex, ReservationId)>,
    pub(crate) customer_counts: CustomerCounts,
    pub(crate) orders: Sequence<Arc<Order>>,
    /// The number of the order in each row.
    pub(crate) order_numbers: OrderNumbers,
    /// Derived: the optional fields of the orders.
    pub(crate) order_fields: UsedFields,
    pub(crate) ledger: Sequence<Arc<LedgerRow>>,
    pub(crate) cancellations: Sequence<Arc<Cancellation>>,
    /// Derived: for each cancelled order, the row of its cancellation.
    pub(crate) cancelled: imbl::OrdMap<OrderId, u64>,
    pub(crate) refunds: Sequence<Arc<RefundRow>>,
    /// The amendments in memory.
    pub(crate) amendments: AmendmentSet,
    /// Derived: the orders from which personal data was erased.
    pub(crate) erased: imbl::OrdMap<OrderId, PersonalFields>,
    pub(crate) changes: ChangeLog,
    pub(crate) keys: KeyRecords,
    pub(crate) hash: StateHash,
    pub(crate) ring: imbl::Vector<(LogIndex, u128)>,
    /// Not part of the content: the share of new orders in `ApplyState::take_title_bytes`.
    pub(crate) title_bytes: usize,
    /// Not part of the content: where `apply` reads old records. Weak, so that a state does not
    /// keep the engine open.
    pub(crate) history: Weak<History>,
    /// Not part of the content: archived amendments that were changed after this state.
    pub(crate) undo: UndoLog<Arc<Amendment>>,
}

/// Hashed fields that were added after the first release.
#[derive(Serialize)]
struct AddedFields {
    #[serde(with = "Since::<2>")]
    level: Level,
    #[serde(with = "Since::<4>")]
    order_fields: UsedFields,
    #[serde(with = "Since::<4>")]
    tokens: Arc<Tokens>,
    #[serde(with = "Since::<7>")]
    keys: KeyCounters,
    #[serde(with = "Since::<8>")]
    purge_index: Option<LogIndex>,
    #[serde(with = "Since::<8>")]
    stock_policy: StockPolicy,
    #[serde(with = "Since::<8>")]
    refunds: u64,
    #[serde(with = "Since::<10>")]
    registry: Arc<Registry>,
    #[serde(with = "Since::<10>")]
    order_numbers: OrderNumbers,
}

impl State {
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

    /// The current policy.
    pub fn policy(&self) -> &Policy {
        &self.policy
    }

    /// When the units of new orders leave the shelf.
    pub fn stock_policy(&self) -> StockPolicy {
        self.stock_policy
    }

    /// The number of orders with unshipped units.
    pub fn open_order_count(&self) -> u64 {
        self.amendments.open_count()
    }

    /// Whether an order was ever cancelled.
    pub fn has_cancellations(&self) -> bool {
        self.cancellations.next() > 0
    }

    /// Whether the policy was set by a command. Otherwise the built-in one is in force.
    pub fn policy_is_set(&self) -> bool {
        self.policy_index.is_some()
    }

    /// The log index at which the policy was last set.
    pub fn policy_index(&self) -> Option<LogIndex> {
        self.policy_index
    }

    /// Whether maintenance is on.
    pub fn maintenance(&self) -> bool {
        self.maintenance
    }

    /// The settings and the machines of the cluster.
    pub fn registry(&self) -> &Arc<Registry> {
        &self.registry
    }

    /// The access tokens.
    pub fn tokens(&self) -> &Arc<Tokens> {
        &self.tokens
    }

    /// The feature level of the cluster.
    pub fn level(&self) -> Level {
        self.level
    }

    /// The log index of the newest purge of erased data.
    pub fn purge_index(&self) -> Option<LogIndex> {
        self.purge_index
    }

    /// Whether an item is sold out, so that a restock has an effect.
    pub fn has_sold_out(&self) -> bool {
        !self.sold_out.is_empty()
    }

    /// Whether an item has a SKU.
    pub fn has_skus(&self) -> bool {
        !self.skus.is_empty()
    }

    /// The number of orders ever placed.
    pub fn order_count(&self) -> OrderId {
        self.orders.next()
    }

    /// The number that the next order gets.
    pub fn next_order_number(&self) -> OrderId {
        self.order_numbers.of_row(self.orders.next())
    }

    /// The row of an order that exists.
    pub(crate) fn order_row(&self, id: OrderId) -> Option<u64> {
        self.order_numbers.row_of(id).filter(|row| *row < self.orders.next())
    }

    /// The numbers that the orders of a chunk have or will have, with the gaps between them.
    pub(crate) fn orders_of_chunk(&self, chunk: u64) -> RangeInclusive<OrderId> {
        let first = chunk * CHUNK_ROWS;
        self.order_numbers.of_row(first)..=self.order_numbers.of_row(first + CHUNK_ROWS - 1)
    }

    /// Whether no order with this number or a higher one has left memory.
    pub(crate) fn is_recent_order(&self, id: OrderId) -> bool {
        self.order_numbers.rows_up_to(id) > self.orders.base()
    }

    /// The optional fields that at least one order has had.
    pub fn order_fields(&self) -> UsedFields {
        self.order_fields
    }

    /// The number of changes ever made to items, orders, reservations and the policy.
    pub fn change_count(&self) -> u64 {
        self.changes.next()
    }

    /// The number of items.
    pub fn item_count(&self) -> usize {
        self.items.len()
    }

    /// The highest number of a reservation that was given or skipped.
    pub fn reservation_count(&self) -> ReservationId {
        self.reservation_count
    }

    /// The number of held reservations.
    pub fn held_count(&self) -> u64 {
        self.expiries.len() as u64
    }

    /// The items with reserved units. An item may occur more than once.
    pub(crate) fn held_items(&self) -> impl Iterator<Item = ItemId> + '_ {
        let held = self.expiries.iter().filter_map(|(_, id)| self.reservations.get(id));
        held.flat_map(|reservation| reservation.lines.iter().map(|line| line.item))
    }

    /// The log time at which the next reservation expires.
    pub fn next_expiry_ms(&self) -> Option<LogTimeMs> {
        self.expiries.get_min().map(|(expires_ms, _)| *expires_ms)
    }

    /// The number of idempotency records.
    pub fn key_count(&self) -> u64 {
        self.keys.count()
    }

    /// How long the keys of clients are kept, if `key_limit` removes them before their retention
    /// ends: the age of the oldest one.
    pub fn shortened_key_retention_ms(&self) -> Option<LogTimeMs> {
        let age_ms = self.log_time_ms.saturating_sub(self.keys[Pool::Client].oldest()?.at_ms);
        let is_shortened = self.keys[Pool::Client].count() >= self.policy.key_limit
            && age_ms < self.policy.key_retention_ms;
        is_shortened.then_some(age_ms)
    }

    /// The state hash: over every record and every counter, except Raft's own data.
    pub fn state_hash(&self) -> u128 {
        let keys = &self.keys[Pool::Client];
        let rest = (
            (self.applied, self.log_time_ms, &self.policy, self.policy_index, self.next_node_id),
            (self.orders.next(), self.ledger.next(), keys.base(), keys.next()),
            (self.next_item_id, self.maintenance, self.reservation_count),
            (self.cancellations.next(), self.changes.first_chunk(), self.changes.next()),
            self.changes.complete_after(),
            self.hash,
            AddedFields {
                level: self.level,
                order_fields: self.order_fields,
                tokens: self.tokens.clone(),
                keys: self.keys.counters(),
                purge_index: self.purge_index,
                stock_policy: self.stock_policy,
                refunds: self.refunds.next(),
                registry: self.registry.clone(),
                order_numbers: self.order_numbers.clone(),
            },
        );
        record_hash(RecordKind::Fields, &rest)
    }

    /// State hashes at earlier indexes, one every [`HASH_RING_INTERVAL`] entries, oldest first.
    pub fn hash_ring(&self) -> impl Iterator<Item = (LogIndex, u128)> + '_ {
        self.ring.iter().copied()
    }

    /// Stores an item, replacing the one with its number, and updates the derived fields.
    pub(crate) fn put_item(&mut self, item: Arc<Item>) {
        let id = item.id;
        self.hash.items = self.hash.items.wrapping_add(record_hash(RecordKind::Item, &item));
        let before = self.items.insert(id, item.clone());
        if before.is_none() {
            self.id_runs.update(&self.items, id);
        }
        let is_listed_as = |before: &Item| {
            (before.price_cents, &before.title, &before.topic)
                == (item.price_cents, &item.title, &item.topic)
        };
        if !before.as_deref().is_some_and(is_listed_as) {
            self.changed_items.push(id);
        }
        if let Some(before) = &before {
            self.hash.items = self.hash.items.wrapping_sub(record_hash(RecordKind::Item, before));
        }
        if before.as_ref().is_none_or(|b| b.topic != item.topic) {
            if let Some(before) = &before {
                self.remove_from_topic(&before.topic, id);
            }
            self.topics.entry(item.topic.clone()).or_default().insert(id);
        }
        if before.as_ref().is_none_or(|b| b.sku != item.sku) {
            if let Some(sku) = before.as_ref().and_then(|b| b.sku.as_ref()) {
                self.skus.remove(sku);
            }
            if let Some(sku) = &item.sku {
                self.skus.insert(sku.clone(), id);
            }
        }
        let sold_out = item.is_sold_out();
        if before.is_none_or(|b| b.is_sold_out() != sold_out) {
            match sold_out {
                true => self.sold_out.insert(id),
                false => self.sold_out.remove(&id),
            };
        }
    }

    /// Changes only the unit counters, version and times of an existing item.
    pub(crate) fn update_item_counts(&mut self, id: ItemId, change: impl FnOnce(&mut Item)) {
        let item = self.items.get_mut(&id).expect("the caller has read the item");
        let item = Arc::make_mut(item);
        let (hash, was_sold_out) = (record_hash(RecordKind::Item, item), item.is_sold_out());
        change(item);
        let sum = self.hash.items.wrapping_add(record_hash(RecordKind::Item, item));
        self.hash.items = sum.wrapping_sub(hash);
        match (was_sold_out, item.is_sold_out()) {
            (false, true) => self.sold_out.insert(id),
            (true, false) => self.sold_out.remove(&id),
            (true, true) | (false, false) => None,
        };
    }

    /// Deletes an item and the data derived from it.
    pub(crate) fn remove_item(&mut self, id: ItemId) {
        let Some(before) = self.items.remove(&id) else { return };
        self.id_runs.update(&self.items, id);
        self.hash.items = self.hash.items.wrapping_sub(record_hash(RecordKind::Item, &before));
        self.remove_from_topic(&before.topic, id);
        if let Some(sku) = &before.sku {
            self.skus.remove(sku);
        }
        self.changed_items.push(id);
        self.sold_out.remove(&id);
        if let Some(prices) = self.prices.remove(&id) {
            self.hash.prices = self.hash.prices.wrapping_sub(prices.hash(id));
        }
    }

    /// Records the number of a deleted item, so that it is not assigned again.
    pub(crate) fn put_deleted(&mut self, id: ItemId) {
        if self.deleted.insert(id).is_none() {
            let hash = record_hash(RecordKind::DeletedItem, &id);
            self.hash.items = self.hash.items.wrapping_add(hash);
        }
    }

    /// Stores the price history of an item.
    pub(crate) fn put_prices(&mut self, id: ItemId, prices: Arc<PriceHistory>) {
        let sum = &mut self.hash.prices;
        *sum = sum.wrapping_add(prices.hash(id));
        if let Some(before) = self.prices.insert(id, prices) {
            *sum = sum.wrapping_sub(before.hash(id));
        }
    }

    /// Adds a new current price to the history of an item that still has the old one.
    pub(crate) fn push_price(&mut self, before: &Item, index: LogIndex, price_cents: u64) {
        let (id, keep) = (before.id, self.policy.price_history);
        let span = PriceSpan { price_cents, from_ms: self.log_time_ms, index };
        match self.prices.get_mut(&id) {
            Some(prices) => {
                let (with_price, pruned) = prices.with_price(span, keep);
                let sum = self.hash.prices.wrapping_add(span.hash(id));
                let gone = pruned.iter().map(|span| span.hash(id));
                self.hash.prices = gone.fold(sum, u128::wrapping_sub);
                *prices = Arc::new(with_price);
            }
            None => {
                let (with_price, _) = PriceHistory::of(before).with_price(span, keep);
                self.put_prices(id, Arc::new(with_price));
            }
        }
    }

    /// Stores a reservation, replacing the one with its number, and updates the derived fields.
    pub(crate) fn put_reservation(&mut self, reservation: Arc<Reservation>) {
        self.remove_reservation(reservation.id);
        let hash = record_hash(RecordKind::Reservation, &reservation);
        self.hash.reservations = self.hash.reservations.wrapping_add(hash);
        match reservation.ended {
            None => self.expiries.insert((reservation.expires_ms, reservation.id)),
            Some((index, _)) => self.ended.insert((index, reservation.id)),
        };
        self.reservations.insert(reservation.id, reservation);
    }

    /// Removes a reservation.
    pub(crate) fn remove_reservation(&mut self, id: ReservationId) {
        let Some(before) = self.reservations.remove(&id) else { return };
        let hash = record_hash(RecordKind::Reservation, &before);
        self.hash.reservations = self.hash.reservations.wrapping_sub(hash);
        match before.ended {
            None => self.expiries.remove(&(before.expires_ms, id)),
            Some((index, _)) => self.ended.remove(&(index, id)),
        };
    }

    /// Whether the amendment of an order is in memory, if it has one.
    pub(crate) fn has_in_memory(&self, order: OrderId) -> bool {
        self.level < STOCK_AND_MONEY
            || self.is_recent_order(order)
            || self.amendments.get(order).is_some()
    }

    /// A copy of the amendment of an order that is open or was fetched; a new one if it has none.
    pub(crate) fn amendment_of(&self, order: OrderId) -> Amendment {
        match self.amendments.get(order) {
            Some(amendment) => Amendment::clone(amendment),
            None => Amendment { order, ..Amendment::default() },
        }
    }

    /// Stores an amendment, replacing the earlier one of the order, and updates the derived fields.
    pub(crate) fn put_amendment(&mut self, amendment: Amendment) {
        if amendment.erased.any() {
            self.erased.insert(amendment.order, amendment.erased);
        }
        self.order_fields.amend(&amendment);
        let sum = &mut self.hash.amendments;
        *sum = sum.wrapping_add(record_hash(RecordKind::Amendment, &amendment));
        if let Some(before) = self.amendments.insert(Arc::new(amendment)) {
            *sum = sum.wrapping_sub(record_hash(RecordKind::Amendment, &before));
        }
    }

    /// Adds the row of a return to the journal.
    pub(crate) fn push_refund(&mut self, row: RefundRow) {
        self.hash.refunds = self.hash.refunds.wrapping_add(record_hash(RecordKind::Refund, &row));
        self.refunds.push(Arc::new(row));
    }

    /// Removes personal data from an order in memory. The sum over all orders is not updated.
    pub(crate) fn clear_order(&mut self, order: OrderId, fields: PersonalFields) {
        if let Some(row) = self.order_row(order).and_then(|row| self.orders.get_mut(row))
            && let Some(cleared) = row.without(fields)
        {
            *row = Arc::new(cleared);
        }
    }

    /// Adds a cancellation.
    pub(crate) fn push_cancellation(&mut self, cancellation: Arc<Cancellation>) {
        let hash = record_hash(RecordKind::Cancellation, &cancellation);
        self.hash.cancellations = self.hash.cancellations.wrapping_add(hash);
        let order = cancellation.order;
        let row = self.cancellations.push(cancellation);
        self.cancelled.insert(order, row);
    }

    /// Adds an event to the change history.
    pub(crate) fn push_change(&mut self, index: LogIndex, kind: ChangeKind, id: u64, event: Event) {
        let (action, event) =
            (event.action(kind), (self.level >= STOCK_AND_MONEY).then_some(event));
        self.push_change_row(Change { index, kind, id, action, event });
    }

    pub(crate) fn push_change_row(&mut self, change: Change) {
        self.hash.changes = self.hash.changes.wrapping_add(self.changes.push(change));
    }

    /// Prunes the oldest chunk of the change history if enough changes remain.
    pub(crate) fn pop_changes(&mut self) -> bool {
        let popped = self.changes.pop_chunk(self.policy.change_history);
        if let Some(sum) = popped {
            self.hash.changes = self.hash.changes.wrapping_sub(sum);
        }
        popped.is_some()
    }

    fn remove_from_topic(&mut self, topic: &Arc<str>, id: ItemId) {
        if let Some(ids) = self.topics.get_mut(topic) {
            ids.remove(&id);
            if ids.is_empty() {
                self.topics.remove(topic);
            }
        }
    }

    /// Adds an order under the next number.
    pub(crate) fn push_order(&mut self, order: Arc<Order>) {
        self.hash.orders = self.hash.orders.wrapping_add(order.hash());
        self.order_fields.add(&order);
        self.orders.push(order);
    }

    /// Adds a ledger row.
    pub(crate) fn push_ledger(&mut self, row: LedgerRow) {
        self.hash.ledger = self.hash.ledger.wrapping_add(record_hash(RecordKind::Ledger, &row));
        self.ledger.push(Arc::new(row));
    }

    /// Adds an idempotency record and returns its number.
    pub(crate) fn push_key(&mut self, pool: Pool, record: KeyRecord) -> u64 {
        let (number, hash) = self.keys.push(pool, record);
        self.hash.keys = self.hash.keys.wrapping_add(hash);
        number
    }

    /// Replaces idempotency records.
    pub(crate) fn change_keys(&mut self, index: LogIndex, change: &ChunkChange) {
        self.hash.keys = self.hash.keys.wrapping_add(self.keys.change(index, change));
    }

    /// Removes the oldest idempotency record of a pool.
    pub(crate) fn pop_key(&mut self, pool: Pool) {
        if let Some(stub) = self.keys.pop(pool) {
            self.hash.keys = self.hash.keys.wrapping_sub(stub.hash);
            if self.level >= DATED_CLAIMS {
                self.keys.pruned_up_to[pool as usize] = stub.date.index;
            }
        }
    }

    /// Marks the entry at an index as applied.
    pub(crate) fn finish_entry(&mut self, index: LogIndex) {
        self.applied = Some(index);
        if index.is_multiple_of(HASH_RING_INTERVAL) {
            self.ring.push_back((index, self.state_hash()));
            if self.ring.len() > HASH_RING_LENGTH {
                self.ring.pop_front();
            }
        }
    }

    /// Evicts from memory the history that a checkpoint has packed, except for the newest rows.
    /// Does not change the state's content; see [`Sequence::evict_packed`].
    pub fn evict_packed(&mut self, packed: Packed) {
        self.orders.evict_packed(packed.orders, RECENT_ORDERS);
        self.ledger.evict_packed(packed.ledger, RECENT_LEDGER);
        self.cancellations.evict_packed(packed.cancellations, RECENT_CANCELLATIONS);
        self.changes.rows.evict_packed(packed.changes, RECENT_CHANGES);
        self.refunds.evict_packed(packed.refunds, RECENT_CANCELLATIONS);
        self.amendments.evict(packed.archived_below, packed.index);
        self.undo.begin_segment();
        // Without a history, a retry could not be answered.
        let has_history = self.history.strong_count() > 0;
        let keys = if has_history { [packed.keys, packed.generated_keys] } else { [0; 2] };
        self.keys.evict_packed(keys, packed.index);
    }
}

/// The keys of the chunks that have left the memory of a state.
pub fn packed_chunks(state: &State) -> impl Iterator<Item = Key> + Send + use<> {
    let chunks = |first, base: u64, key: fn(u64) -> Key| (first..base / CHUNK_ROWS).map(key);
    chunks(0, state.orders.base(), Key::Orders)
        .chain(chunks(0, state.ledger.base(), Key::Ledger))
        .chain(chunks(0, state.cancellations.base(), Key::Cancellations))
        .chain(chunks(0, state.refunds.base(), Key::Refunds))
        .chain(chunks(state.changes.first_chunk(), state.changes.rows.base(), Key::Changes))
        .chain(Pool::ALL.map(|pool| state.keys.evicted(pool)).into_iter().flatten().map(Key::Keys))
}
