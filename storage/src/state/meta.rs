//! The counters and settings of a state as one record, for checkpoints, snapshots and the hash.

use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize};

use super::State;
use crate::{
    Error, Result,
    disk::{
        Level, Record, Since,
        draft::{self, Late},
    },
    model::purge_times::PurgeTimes,
    model::{
        ItemId, KeyCounters, Locations, LogIndex, LogTimeMs, OrderNumbers, Policy, Pool,
        RecordKind, Registry, ReservationId, Senders, StateHash, StockPolicy, Tokens, UsedFields,
        record_hash,
    },
};

/// The parts of a state that are in no page and no chunk. Fields are only ever appended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Meta {
    pub(crate) applied: Option<LogIndex>,
    pub(crate) raft: Vec<u8>,
    pub(crate) log_time_ms: LogTimeMs,
    pub(crate) policy: Policy,
    pub(crate) policy_index: Option<LogIndex>,
    pub(crate) next_node_id: u64,
    pub(crate) item_count: u64,
    pub(crate) orders_next: u64,
    pub(crate) ledger_next: u64,
    pub(crate) keys_base: u64,
    pub(crate) keys_next: u64,
    pub(crate) hash: StateHash,
    #[serde(deserialize_with = "read_ring")]
    pub(crate) ring: Vec<(LogIndex, u128)>,
    pub(crate) next_item_id: ItemId,
    pub(crate) maintenance: bool,
    pub(crate) reservation_count: ReservationId,
    pub(crate) cancellations_next: u64,
    pub(crate) changes_first_chunk: u64,
    pub(crate) changes_next: u64,
    pub(crate) changes_complete_after: LogIndex,
    #[serde(with = "Since::<2>")]
    pub(crate) level: Level,
    #[serde(with = "Since::<4>")]
    pub(crate) order_fields: UsedFields,
    #[serde(with = "Since::<4>")]
    pub(crate) tokens: Arc<Tokens>,
    #[serde(with = "Since::<7>")]
    pub(crate) key_counters: KeyCounters,
    #[serde(with = "Since::<8>")]
    pub(crate) purge_index: Option<LogIndex>,
    #[serde(with = "Since::<8>")]
    pub(crate) stock_policy: StockPolicy,
    #[serde(with = "Since::<8>")]
    pub(crate) refunds_next: u64,
    #[serde(with = "Since::<10>")]
    pub(crate) registry: Arc<Registry>,
    #[serde(with = "Late::<10>")]
    pub(crate) order_numbers: OrderNumbers,
    #[serde(with = "Since::<15>")]
    pub(crate) skipped: Option<(LogTimeMs, LogTimeMs)>,
    #[serde(with = "Since::<15>")]
    pub(crate) locations: Arc<Locations>,
    #[serde(with = "Since::<16>")]
    pub(crate) senders: Arc<Senders>,
    #[serde(with = "Since::<17>")]
    pub(crate) keys_shared_up_to: LogIndex,
    #[serde(with = "Since::<17>")]
    pub(crate) purge_times: PurgeTimes,
}

impl Meta {
    /// Reads the meta record of a checkpoint or a snapshot.
    pub(crate) fn read(record: &Record, what: &str) -> Result<Self> {
        let meta: Self = record.decode(what)?;
        let counts = [
            meta.applied.unwrap_or(0),
            meta.orders_next,
            meta.order_numbers.of_row(meta.orders_next).saturating_sub(1),
            meta.ledger_next,
            meta.keys_base,
            meta.keys_next,
            meta.key_counters.generated_pruned,
            meta.key_counters.generated,
            meta.reservation_count,
            meta.cancellations_next,
            meta.changes_first_chunk,
            meta.changes_next,
            meta.refunds_next,
        ];
        match counts.into_iter().find(|count| *count > COUNT_MAX) {
            Some(count) => {
                Err(Error::corrupt(what, format!("its count {count} exceeds the limit")))
            }
            None => Ok(meta),
        }
    }

    pub(crate) fn of(state: &State) -> Self {
        Self {
            applied: state.applied(),
            raft: state.raft.to_vec(),
            log_time_ms: state.log_time_ms(),
            policy: state.policy().clone(),
            policy_index: state.policy_index(),
            next_node_id: state.cluster.next_node_id(),
            item_count: state.item_count() as u64,
            orders_next: state.order_count(),
            ledger_next: state.catalog.ledger().next(),
            keys_base: state.keys[Pool::Client].base(),
            keys_next: state.keys[Pool::Client].next(),
            hash: state.sums(),
            ring: state.ring.iter().copied().collect(),
            next_item_id: state.catalog.next_id(),
            maintenance: state.maintenance(),
            reservation_count: state.reservation_count(),
            cancellations_next: state.orders.cancellations().next(),
            changes_first_chunk: state.changes.first_chunk(),
            changes_next: state.changes.next(),
            changes_complete_after: state.changes.complete_after(),
            level: state.level(),
            order_fields: state.order_fields(),
            tokens: state.tokens().clone(),
            key_counters: state.keys.counters(),
            purge_index: state.purge_index(),
            stock_policy: state.stock_policy(),
            refunds_next: state.orders.refunds().next(),
            registry: state.registry().clone(),
            order_numbers: state.orders.numbers().clone(),
            skipped: state.cluster.skipped(),
            locations: state.locations().clone(),
            senders: state.senders().clone(),
            keys_shared_up_to: state.cluster.keys_shared_up_to(),
            purge_times: state.cluster.purge_times(),
        }
    }
}

/// The state hashes of the draft of level 10 cover one field less. They are dropped, because a
/// replica that computes them again from its log would seem to differ.
fn read_ring<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<(LogIndex, u128)>, D::Error> {
    let ring = Vec::deserialize(from)?;
    Ok(if draft::is_current::<10>() { Vec::new() } else { ring })
}

/// The highest count or log index that is accepted. No store reaches it, and sums with it do not
/// overflow.
const COUNT_MAX: u64 = 1 << 53;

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
    #[serde(with = "Since::<15>")]
    skipped: Option<(LogTimeMs, LogTimeMs)>,
    #[serde(with = "Since::<15>")]
    locations: Arc<Locations>,
    #[serde(with = "Since::<16>")]
    senders: Arc<Senders>,
    #[serde(with = "Since::<17>")]
    keys_shared_up_to: LogIndex,
    #[serde(with = "Since::<17>")]
    purge_times: PurgeTimes,
}

impl Meta {
    /// The state hash. The order of the fields is that of the first release.
    pub(super) fn into_hash(self) -> u128 {
        let fields = (
            (self.applied, self.log_time_ms, self.policy, self.policy_index, self.next_node_id),
            (self.orders_next, self.ledger_next, self.keys_base, self.keys_next),
            (self.next_item_id, self.maintenance, self.reservation_count),
            (self.cancellations_next, self.changes_first_chunk, self.changes_next),
            self.changes_complete_after,
            self.hash,
            AddedFields {
                level: self.level,
                order_fields: self.order_fields,
                tokens: self.tokens,
                keys: self.key_counters,
                purge_index: self.purge_index,
                stock_policy: self.stock_policy,
                refunds: self.refunds_next,
                registry: self.registry,
                order_numbers: self.order_numbers,
                skipped: self.skipped,
                locations: self.locations,
                senders: self.senders,
                keys_shared_up_to: self.keys_shared_up_to,
                purge_times: self.purge_times,
            },
        );
        record_hash(RecordKind::Fields, &fields)
    }
}
