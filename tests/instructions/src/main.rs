//! Runs one case of the instruction counts: `instructions CASE ROUNDS`.
//! `scripts/measure/instructions.sh` runs it under valgrind. `instructions scaling` runs the cases
//! of [`scaling`].
//!
//! Instruction counts do not depend on the load of the machine, as times do. The set-up of a case
//! is the same for any number of rounds, so the difference between two runs is the cost of the
//! additional rounds. The engine is in memory, nothing is random, and the allocator is that of the
//! program.

#![allow(clippy::unwrap_used)]

mod scaling;

use std::{hint::black_box, process::ExitCode, sync::Arc};

use pygmy_raft::inline::{Log, purchase, runtime};
use pygmy_storage::{
    apply::{ApplyState, apply},
    disk::{Level, MemoryEngine},
    model::{
        BatchOrder, Command, KeyClaim, PatchItem, PlaceOrderLine, PlaceOrders, Policy,
        Precondition, Proposal, PutItem, Reserve,
    },
    packed::History,
    query::View,
    state::Effects,
};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const ITEMS: u64 = 1_000;
/// The number of idempotency records. The set-up reaches this limit.
const KEYS: u64 = 1_000;
/// The most rounds. The set-up always prepares this many.
const ROUNDS_MAX: u64 = 4_096;
/// The number of orders in a batch.
const BATCH: u64 = 50;

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let rounds = args.get(1).and_then(|text| text.parse().ok()).filter(|n| *n <= ROUNDS_MAX);
    match (args.first().map(String::as_str), rounds) {
        (Some("buy"), Some(rounds)) => buy(rounds),
        (Some("batch"), Some(rounds)) => batch(rounds),
        (Some("checkout"), Some(rounds)) => checkout(false, rounds),
        (Some("commit"), Some(rounds)) => checkout(true, rounds),
        (Some("append"), Some(rounds)) => append(rounds),
        (Some("lookup"), Some(rounds)) => lookup(rounds),
        (Some("scaling"), None) => scaling::run(),
        _ => {
            eprintln!("usage: instructions CASE ROUNDS (at most {ROUNDS_MAX})");
            eprintln!("       instructions scaling");
            return ExitCode::from(2);
        }
    }
    ExitCode::SUCCESS
}

/// A state that entries are applied to like in the state machine.
struct Store {
    apply_state: ApplyState,
    effects: Effects,
}

impl Store {
    /// Creates a store with items and earlier orders.
    fn new() -> Self {
        let mut store = Self { apply_state: ApplyState::default(), effects: Effects::default() };
        let policy = Policy { key_limit: KEYS, ..Policy::default() };
        store.apply(&encode(Command::SetPolicy(policy)));
        for id in 1..=ITEMS {
            let put = PutItem {
                id,
                title: format!("The title of item {id}"),
                topic: format!("Topic {}", id % 20),
                price_cents: 1_999,
                stock: Some(1_000_000_000),
                precondition: Precondition::None,
                ..PutItem::default()
            };
            store.apply(&encode(Command::PutItem(put)));
        }
        for number in 0..2 * KEYS {
            store.apply(&purchase(number, ITEMS).encode());
        }
        store
    }

    /// Decodes an entry and applies it.
    fn apply(&mut self, entry: &[u8]) {
        let proposal = Proposal::decode(entry).unwrap();
        let index = self.apply_state.state().applied().map_or(0, |index| index + 1);
        black_box(apply(&mut self.apply_state, index, &proposal, &mut self.effects));
        self.effects.items.clear();
        self.effects.reservations.clear();
        self.effects.amendments.clear();
    }

    fn apply_all(&mut self, entries: &[Vec<u8>], rounds: u64) {
        entries.iter().zip(0..rounds).for_each(|(entry, _)| self.apply(entry));
    }
}

fn encode(command: Command) -> Vec<u8> {
    Proposal { stamp_ms: 1_700_000_000_000, key: None, command, author: Default::default() }
        .encode()
}

/// Applies orders with idempotency keys.
fn buy(rounds: u64) {
    let mut store = Store::new();
    let entries: Vec<_> =
        (0..ROUNDS_MAX).map(|number| purchase(10_000 + number, ITEMS).encode()).collect();
    store.apply_all(&entries, rounds);
    // Not dropped: the cost of that would grow with the rounds.
    std::mem::forget(store);
}

/// Applies batches of orders, each order with its own idempotency key.
fn batch(rounds: u64) {
    let mut store = Store::new();
    let order = |number| match purchase(number, ITEMS) {
        Proposal { key, command: Command::PlaceOrder(order), .. } => BatchOrder { key, order },
        other => panic!("not an order: {other:?}"),
    };
    let entries: Vec<_> = (0..ROUNDS_MAX / 8)
        .map(|number| {
            let first = 10_000 + number * BATCH;
            let orders = (first..first + BATCH).map(order).collect();
            encode(Command::PlaceOrders(PlaceOrders { orders }))
        })
        .collect();
    store.apply_all(&entries, rounds);
    std::mem::forget(store);
}

/// Reserves three items with SKUs and confirms the reservation, both with keys. If the store
/// `commits`, the orders stay open.
fn checkout(commits: bool, rounds: u64) {
    let mut store = Store::new();
    store.apply(&encode(Command::RaiseLevel(Level::LATEST)));
    store.apply(&encode(match commits {
        true => scaling::fixture::commit_stock(),
        false => Command::SetStockPolicy(Default::default()),
    }));
    for id in 1..=ITEMS {
        let sku = Some(Some(format!("SKU-{id:06}")));
        store.apply(&encode(Command::PatchItem(PatchItem { id, sku, ..PatchItem::default() })));
    }
    let with_key = |key: String, command| {
        let key = Some(KeyClaim::new(&key, &command));
        Proposal { stamp_ms: 1_700_000_000_000, key, command, author: Default::default() }.encode()
    };
    let entries = (1..=KEYS + ROUNDS_MAX).flat_map(|id| {
        let line = |n: u64| PlaceOrderLine {
            item: (3 * id + n).wrapping_mul(7_919) % ITEMS + 1,
            quantity: 1,
            ..PlaceOrderLine::default()
        };
        let reserve = Reserve {
            lines: (0..3).map(line).collect(),
            ttl_ms: 900_000,
            customer: Some(format!("customer {id}")),
            ..Reserve::default()
        };
        [
            with_key(format!("hold-{id}"), Command::Reserve(reserve)),
            with_key(format!("confirm-{id}"), Command::ConfirmReservation { id }),
        ]
    });
    store.apply_all(&entries.collect::<Vec<_>>(), 2 * (KEYS + rounds));
    assert_eq!(store.apply_state.state().order_count(), 3 * KEYS + rounds);
    std::mem::forget(store);
}

/// Appends 32 entries to the log at a time, and waits until they are durable.
fn append(rounds: u64) {
    runtime().block_on(async {
        let mut log = Log::open();
        let appends: Vec<_> = (0..ROUNDS_MAX / 8).map(|_| log.entries()).collect();
        let mut appends = appends.into_iter();
        for _ in 0..rounds {
            log.append(appends.next().unwrap()).await;
        }
        std::mem::forget((appends, log));
    });
}

/// Looks up items.
fn lookup(rounds: u64) {
    let state = Store::new().apply_state.state().clone();
    let view = View { state, history: Arc::new(History::new(Arc::new(MemoryEngine::new()))) };
    for number in 0..rounds {
        black_box(view.item(black_box(number.wrapping_mul(7_919) % ITEMS + 1)));
    }
}
