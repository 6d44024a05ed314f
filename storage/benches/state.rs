//! Measures `apply` and reads: `cargo bench -p pygmy-storage`.

use std::{cell::RefCell, hint::black_box, sync::Arc};

use criterion::{BatchSize, BenchmarkGroup, Criterion, Throughput, measurement::WallTime};
use pygmy_storage::{
    apply::{ApplyState, apply},
    disk::MemoryEngine,
    model::{
        BatchOrder, Command, KeyClaim, KeyHash, PlaceOrder, PlaceOrderLine, PlaceOrders, Policy,
        Precondition, Proposal, PutItem,
    },
    packed::{History, Packed},
    query::{OrderFilter, View},
    state::Effects,
};

const ITEMS: u64 = 10_000;
/// More than any run sells.
const STOCK: u64 = 1_000_000_000;
/// Number of idempotency records, equal to the default limit. So each entry with a key also prunes
/// one, and has the cache misses of a store in use.
const KEYS: u64 = 1_000_000;
/// Orders between two evictions of packed history, which a checkpoint would do.
const EVICTION_INTERVAL: u64 = 8_192;
const BATCH: u64 = 50;

/// A store with a catalog.
struct Store {
    apply_state: ApplyState,
    effects: Effects,
    requests: u64,
}

impl Store {
    fn new() -> Self {
        let mut store =
            Self { apply_state: ApplyState::default(), effects: Effects::default(), requests: 0 };
        let policy = Policy { key_limit: KEYS, ..Policy::default() };
        store.apply(&proposal(None, Command::SetPolicy(policy)));
        for id in 1..=ITEMS {
            let put = PutItem {
                id,
                title: format!("The title of item {id}"),
                topic: format!("Topic {}", id % 20),
                price_cents: 1_999,
                stock: Some(STOCK),
                precondition: Precondition::None,
                ..PutItem::default()
            };
            store.apply(&proposal(None, Command::PutItem(put)));
        }
        store
    }

    /// A store with the maximum number of idempotency records.
    fn filled() -> Self {
        let mut store = Self::new();
        for _ in 0..KEYS / BATCH {
            let batch = store.next_batch();
            store.apply(&batch);
        }
        store
    }

    fn next_batch(&mut self) -> Proposal {
        let orders = (0..BATCH).map(|_| {
            let order = order(self.next_item());
            BatchOrder { key: Some(self.next_claim()), order }
        });
        proposal(None, Command::PlaceOrders(PlaceOrders { orders: orders.collect() }))
    }

    fn apply(&mut self, proposal: &Proposal) {
        let index = self.apply_state.state().applied().map_or(0, |index| index + 1);
        black_box(apply(&mut self.apply_state, index, proposal, &mut self.effects));
        self.effects.items.clear();
        self.effects.reservations.clear();
        let orders = self.apply_state.state().order_count();
        if orders.is_multiple_of(EVICTION_INTERVAL) {
            self.apply_state.evict_packed(Packed {
                orders,
                changes: 2 * orders,
                ..Packed::default()
            });
        }
    }

    /// The next item, in a sequence that includes all of them.
    fn next_item(&mut self) -> u64 {
        self.requests += 1;
        self.requests.wrapping_mul(7_919) % ITEMS + 1
    }

    /// A claim with an unused key.
    fn next_claim(&mut self) -> KeyClaim {
        self.requests += 1;
        let key = u128::from(self.requests).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835);
        KeyClaim::of(KeyHash(key.to_le_bytes()), [7; 16])
    }
}

fn proposal(key: Option<KeyClaim>, command: Command) -> Proposal {
    Proposal { stamp_ms: 1_700_000_000_000, key, command, author: Default::default() }
}

fn order(item: u64) -> PlaceOrder {
    PlaceOrder {
        lines: vec![PlaceOrderLine { item, quantity: 1, ..PlaceOrderLine::default() }],
        customer: Some("ada".to_owned()),
        ..PlaceOrder::default()
    }
}

/// Measures `apply` for a proposal, without the creation of the proposal.
fn measure(
    group: &mut BenchmarkGroup<'_, WallTime>,
    store: &RefCell<Store>,
    name: &str,
    next: impl Fn(&mut Store) -> Proposal,
) {
    group.bench_function(name, |bench| {
        bench.iter_batched(
            || next(&mut store.borrow_mut()),
            |proposal| store.borrow_mut().apply(&proposal),
            BatchSize::SmallInput,
        );
    });
}

fn buys(criterion: &mut Criterion) {
    let store = RefCell::new(Store::filled());
    let mut group = criterion.benchmark_group("apply");
    measure(&mut group, &store, "buy", |store| {
        proposal(None, Command::PlaceOrder(order(store.next_item())))
    });
    measure(&mut group, &store, "buy, keyed", |store| {
        let item = store.next_item();
        proposal(Some(store.next_claim()), Command::PlaceOrder(order(item)))
    });
    measure(&mut group, &store, "buy, keyed, one hot item", |store| {
        proposal(Some(store.next_claim()), Command::PlaceOrder(order(1)))
    });
    group.throughput(Throughput::Elements(BATCH));
    measure(&mut group, &store, "batch of 50, keyed", Store::next_batch);
    group.finish();
}

fn queries(criterion: &mut Criterion) {
    let mut store = Store::new();
    for item in 1..=1_000 {
        store.apply(&proposal(None, Command::PlaceOrder(order(item))));
    }
    let state = store.apply_state.state().clone();
    let view = View { state, history: Arc::new(History::new(Arc::new(MemoryEngine::new()))) };
    let mut group = criterion.benchmark_group("query");
    group.bench_function("item", |bench| bench.iter(|| view.item(store.next_item())));
    let mut after = 0;
    group.bench_function("page of 100 items", |bench| {
        bench.iter(|| {
            after = (after + 100) % ITEMS;
            view.items(None, Some(after), 100)
        });
    });
    group.bench_function("page of 100 items of a topic", |bench| {
        bench.iter(|| {
            after = (after + 100) % ITEMS;
            view.items(Some("Topic 7"), Some(after), 100)
        });
    });
    let all = OrderFilter::default();
    group.bench_function("page of 100 orders", |bench| {
        bench.iter(|| view.list_orders(&all.clone().into(), Some(500), 100));
    });
    group.finish();
}

fn main() {
    let mut criterion = Criterion::default().configure_from_args();
    buys(&mut criterion);
    queries(&mut criterion);
    criterion.final_summary();
}
