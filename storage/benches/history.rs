//! Measures listings of orders and stock movements with ten million orders on disk:
//! `cargo bench -p pygmy-storage --bench history`.
//!
//! The data takes a few minutes to build. Each request is for a random page, so the small cache of
//! decoded chunks does not help.

use std::{hint::black_box, sync::Arc};

use criterion::Criterion;
use pygmy_storage::{
    apply::{ApplyState, apply},
    disk::{DirVolume, Volume},
    model::{
        BatchOrder, Command, PlaceOrder, PlaceOrderLine, PlaceOrders, Precondition, Proposal,
        PutItem, SourceFilter,
    },
    packed::{ChunkIndex, Packed, Summary},
    persist::{checkpoint::DirtyPages, store::StateStore},
    query::{OrderFilter, View},
    state::Effects,
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

const ORDERS: u64 = 10_000_000;
/// Orders between two checkpoints.
const CHECKPOINT_ORDERS: u64 = 100_000;
const BATCH: u64 = 100;
const ITEMS: u64 = 10_000;
/// Each one has about ten orders.
const CUSTOMERS: u64 = 1_000_000;
/// Log time between two orders, in milliseconds.
const ORDER_INTERVAL_MS: u64 = 10;

fn customer(number: u64) -> String {
    format!("customer {number}")
}

/// Fills a volume like a node does.
fn fill(volume: Arc<dyn Volume>) -> View {
    let (mut store, view, _) = StateStore::open(volume).expect("a new store");
    let mut apply_state = ApplyState::new(view.state);
    let mut random = ChaCha8Rng::seed_from_u64(1);
    let mut index = 0;
    let mut dirty = DirtyPages::default();
    let mut run = |apply_state: &mut ApplyState, dirty: &mut DirtyPages, stamp_ms, command| {
        let mut effects = Effects::default();
        apply(
            apply_state,
            index,
            &Proposal { stamp_ms, key: None, command, author: Default::default() },
            &mut effects,
        );
        index += 1;
        dirty.take(&mut effects);
    };
    for id in 1..=ITEMS {
        let (title, topic) = (format!("Title {id}"), format!("Topic {}", id % 10));
        let (stock, precondition) = (Some(1 << 40), Precondition::None);
        let put = PutItem {
            id,
            title,
            topic,
            price_cents: 100,
            stock,
            precondition,
            ..PutItem::default()
        };
        run(&mut apply_state, &mut dirty, 0, Command::PutItem(put));
    }
    for placed in (0..ORDERS / BATCH).map(|batch| batch * BATCH) {
        let orders = (0..BATCH).map(|_| {
            let lines = (0..random.random_range(1..=2)).map(|_| {
                // Item 1 is in every fifth order. The others have equal shares.
                let common = random.random_bool(0.2);
                let item = if common { 1 } else { random.random_range(2..=ITEMS) };
                PlaceOrderLine { item, quantity: 1, ..PlaceOrderLine::default() }
            });
            let lines = lines.collect();
            let customer = Some(customer(random.random_range(0..CUSTOMERS)));
            BatchOrder { key: None, order: PlaceOrder { lines, customer, ..PlaceOrder::default() } }
        });
        let command = Command::PlaceOrders(PlaceOrders { orders: orders.collect() });
        run(&mut apply_state, &mut dirty, placed * ORDER_INTERVAL_MS, command);
        if (placed + BATCH).is_multiple_of(CHECKPOINT_ORDERS) {
            let packed =
                store.checkpoint(apply_state.state(), &dirty, &mut || ()).expect("a checkpoint");
            dirty.clear();
            apply_state.evict_packed(packed);
        }
    }
    View { state: apply_state.state().clone(), history: view.history }
}

fn pages(criterion: &mut Criterion, view: &View) {
    let mut random = ChaCha8Rng::seed_from_u64(2);
    let mut group = criterion.benchmark_group("ten million orders");
    group.bench_function("all orders of a customer", |bench| {
        bench.iter(|| {
            let customer = Some(customer(random.random_range(0..CUSTOMERS)));
            let filter = OrderFilter { customer, ..OrderFilter::default() };
            view.list_orders(&filter.clone().into(), None, 100).expect("a page")
        });
    });
    group.bench_function("a customer without orders", |bench| {
        bench.iter(|| {
            let customer = Some(customer(CUSTOMERS + random.random_range(0..CUSTOMERS)));
            let filter = OrderFilter { customer, ..OrderFilter::default() };
            view.list_orders(&filter.clone().into(), None, 100).expect("a page")
        });
    });
    group.bench_function("100 orders of a common item", |bench| {
        bench.iter(|| {
            let filter = OrderFilter { item: Some(1), ..OrderFilter::default() };
            view.list_orders(&filter.clone().into(), Some(random.random_range(0..ORDERS)), 100)
                .expect("a page")
        });
    });
    group.bench_function("100 orders of an hour", |bench| {
        bench.iter(|| {
            let from_ms = random.random_range(0..ORDERS * ORDER_INTERVAL_MS);
            let to_ms = Some(from_ms + 3_600_000);
            let filter = OrderFilter { from_ms: Some(from_ms), to_ms, ..OrderFilter::default() };
            view.list_orders(&filter.clone().into(), None, 100).expect("a page")
        });
    });
    group.bench_function("100 orders without a filter", |bench| {
        bench.iter(|| {
            let after = Some(random.random_range(0..ORDERS));
            view.list_orders(&Default::default(), after, 100).expect("a page")
        });
    });
    group.bench_function("the newest 20 movements of an item", |bench| {
        bench.iter(|| {
            view.ledger((random.random_range(2..=ITEMS), &SourceFilter::default()), None, 20)
                .expect("a page")
        });
    });
    group.finish();
}

/// Measures the load of the index at a start, and the steps to rebuild a missing summary.
fn index(criterion: &mut Criterion, view: &View) {
    let mut random = ChaCha8Rng::seed_from_u64(3);
    let mut group = criterion.benchmark_group("index of ten million orders");
    group.sample_size(10);
    group.bench_function("loaded", |bench| {
        let packed = Packed { orders: view.state.order_count(), ..Packed::default() };
        bench.iter(|| {
            let (engine, level) = (&**view.history.engine(), view.state.level());
            ChunkIndex::load(engine, packed, level, &mut || ()).expect("an index")
        });
    });
    group.bench_function("a chunk read and decoded", |bench| {
        bench.iter(|| view.history.order_chunk(random.random_range(0..9_000)).expect("a chunk"));
    });
    let chunk = view.history.order_chunk(1).expect("a chunk");
    group.bench_function("a chunk summarized", |bench| {
        bench.iter(|| Summary::of(black_box(&*chunk)));
    });
    group.finish();
}

fn main() {
    let mut criterion = Criterion::default().configure_from_args();
    let dir = tempfile::tempdir().expect("a directory");
    let volume = DirVolume::open(dir.path(), 64 << 20).expect("a volume");
    let view = fill(Arc::new(volume));
    let summaries = view.history.index().orders();
    let bytes: usize = summaries.iter().map(|summary| summary.filter.bytes()).sum();
    eprintln!("{} orders, {} summaries, {bytes} bytes", view.state.order_count(), summaries.len());
    pages(&mut criterion, &view);
    index(&mut criterion, &view);
    criterion.final_summary();
}
