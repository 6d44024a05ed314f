//! A log on the memory engine in an environment without threads, so that a measured append contains
//! no waiting. For `benches/append.rs` and `tests/instructions` only.

#![allow(clippy::unwrap_used, reason = "a measurement that fails has no result")]

use std::sync::Arc;

use bytes::Bytes;
use openraft::{
    storage::{IOFlushed, RaftLogStorage},
    type_config::TypeConfigExt,
    vote::RaftLeaderId,
};
use pygmy_storage::{
    disk::{MemoryEngine, codec},
    model::{Command, KeyClaim, KeyHash, PlaceOrder, PlaceOrderLine, Proposal},
};

use crate::{
    environment::{Environment, Throttle},
    log_store::LogStore,
    proposal::EntryData,
    records::Entries,
    types::{
        TypeConfig,
        alias::{Entry, LeaderId, LogId, Payload},
    },
};

/// The number of entries in an append.
pub const ENTRIES: u64 = 32;
/// The number of entries after which the log is purged, so that its size is bounded.
const PURGE_INTERVAL: u64 = 1 << 16;
const CACHE_BYTES: usize = 1 << 20;

/// An environment that runs blocking work in place, without randomness.
#[derive(Debug, Clone, Copy)]
pub struct Inline;

impl Environment for Inline {
    type Runtime = openraft_rt_tokio::TokioRuntime;

    async fn offload<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
        work()
    }

    fn spawn_writer(writer: impl Future<Output = ()> + Send + 'static) {
        drop(tokio::spawn(writer));
    }

    async fn blocking_in_writer<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
        work()
    }

    fn throttle(_: Throttle) -> impl FnMut() + Send + 'static {
        || {}
    }

    fn clock_ms() -> u64 {
        1_700_000_000_000
    }

    fn random_bytes() -> [u8; 16] {
        [7; 16]
    }
}

/// The log entry of an order with an idempotency key.
pub fn purchase(number: u64, items: u64) -> Proposal {
    let key = u128::from(number).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835);
    Proposal {
        stamp_ms: Inline::clock_ms(),
        key: Some(KeyClaim::of(KeyHash(key.to_le_bytes()), [7; 16])),
        command: Command::PlaceOrder(PlaceOrder {
            lines: vec![PlaceOrderLine {
                item: number.wrapping_mul(7_919) % items + 1,
                quantity: 1,
                ..PlaceOrderLine::default()
            }],
            customer: Some("ada".to_owned()),
            ..PlaceOrder::default()
        }),
        author: Default::default(),
    }
}

/// A log and its next index.
pub struct Log {
    store: LogStore<Inline>,
    next: u64,
}

impl Log {
    /// Creates an empty log. Call it within a runtime of one thread.
    pub fn open() -> Self {
        let store = LogStore::open(Arc::new(MemoryEngine::new()), CACHE_BYTES).unwrap();
        Self { store, next: 0 }
    }

    /// The entries of the next append.
    pub fn entries(&mut self) -> Vec<Entry> {
        let first = self.next;
        self.next += ENTRIES;
        let entry = |index| Entry {
            log_id: log_id(index),
            payload: Payload::Normal(EntryData(Bytes::from(purchase(index, 1_000).encode()))),
        };
        (first..self.next).map(entry).collect()
    }

    /// Appends entries and waits until they are durable.
    pub async fn append(&mut self, entries: Vec<Entry>) {
        let (done, flushed) = TypeConfig::<Inline>::oneshot();
        self.store.append(entries, IOFlushed::signal(done)).await.unwrap();
        flushed.await.unwrap().unwrap();
        if self.next.is_multiple_of(PURGE_INTERVAL) {
            self.store.purge(log_id(self.next - 1)).await.unwrap();
        }
    }
}

/// Encodes entries as a record of the log.
pub fn encode(entries: &[Entry]) -> Vec<u8> {
    codec::encode(&Entries(entries.into()))
}

fn log_id(index: u64) -> LogId {
    LogId { leader_id: LeaderId::new(1, 1), index }
}

/// A runtime of one thread.
pub fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap()
}
