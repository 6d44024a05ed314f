//! Requests that name many old records: the node that receives one reads them, and the replicas
//! read few chunks for its entries.

use std::ops::Range;

use futures_util::future::join_all;
use pygmy_storage::{
    apply::{BATCH_REFUSALS_MAX, CHUNKS_PER_ENTRY},
    disk::{Key, Level},
    model::{
        BatchOrder, BatchResult, ChangeOrder, Command, KeyClaim, OrderChange, Outcome, PastLine,
        PastOrder, PlaceOrders, Policy, RefundAmounts, Rejection,
    },
    packed::CHUNK_ROWS,
    state::{RECENT_ORDERS, packed_chunks},
};

use super::{
    harness::{Cluster, DEADLINE, eventually, purchase},
    levels::await_level,
};

/// The chunks of orders that have left memory.
const CHUNKS: u64 = 8;

pub(super) fn past_order(number: u64, title: &str) -> PastOrder {
    let (mut order, mut line) = (PastOrder::default(), PastLine::default());
    (line.title, line.quantity, line.unit_price_cents) = (Some(title.to_owned()), 1, 100);
    (order.number, order.placed_ms, order.lines) = (number.to_string(), 1, vec![line]);
    order
}

/// An order under the key of a row. It is that row's order if it has the same number.
fn keyed_order(row: u64, number: u64) -> BatchOrder {
    let command = purchase(&number.to_string());
    let key = Some(KeyClaim::new(&row.to_string(), &command));
    let Command::PlaceOrder(order) = command else { unreachable!() };
    BatchOrder { key, order }
}

/// Two nodes with old orders. `fill` makes the command for some rows. Node 1 gets all requests.
async fn old_store(fill: impl Fn(Range<u64>) -> Command) -> Cluster {
    let cluster = Cluster::stopped(2).await;
    for id in cluster.ids() {
        cluster.adjust(id, |settings| {
            // A snapshot reads chunks, too, and the machine may be busy.
            settings.snapshot_entries = 1_000_000;
            settings.timing.election_min *= 4;
            settings.timing.election_max *= 4;
        });
    }
    cluster.start_all().await;
    await_level(&cluster, Level::LATEST).await;
    cluster.put_item(1 << 20).await;
    for first in (0..CHUNKS + RECENT_ORDERS / CHUNK_ROWS).map(|chunk| chunk * CHUNK_ROWS) {
        cluster.write(1, None, fill(first..first + CHUNK_ROWS), DEADLINE).await.unwrap();
    }
    for id in cluster.ids() {
        eventually("the orders have left memory", || async {
            packed_chunks(&cluster.node(id).view().state).any(|key| key == Key::Orders(CHUNKS - 1))
        })
        .await;
    }
    cluster
}

/// The result of a request, and the chunks that node 2 has read to apply it.
async fn counted<T>(cluster: &Cluster, request: impl Future<Output = T>) -> (T, usize) {
    let chunks = || cluster.node(2).view().history.chunks_read();
    let (before, result) = (chunks(), request.await);
    let index = cluster.write(1, None, Command::Tick, DEADLINE).await.unwrap().applied.index;
    eventually("node 2 has applied the request", || async {
        cluster.node(2).view().index() >= index
    })
    .await;
    (result, usize::try_from(chunks() - before).unwrap())
}

/// A row of each old chunk, newest first.
fn scattered() -> impl Iterator<Item = u64> {
    (0..CHUNKS).rev().map(|chunk| chunk * CHUNK_ROWS + 7)
}

fn import(rows: impl Iterator<Item = u64>) -> Command {
    Command::ImportOrders(rows.map(|row| past_order(row, "old")).collect())
}

#[tokio::test(flavor = "multi_thread")]
async fn second_import_reads_no_chunk_in_apply() {
    let cluster = old_store(import).await;
    let command = import(scattered().chain([1 << 30]));
    let key = Some(KeyClaim::new("key", &command));
    for is_retry in [false, true] {
        let write = cluster.write(1, key, command.clone(), DEADLINE);
        let (reply, chunks) = counted(&cluster, write).await;
        let applied = reply.unwrap().applied;
        let Outcome::OrdersImported(outcome) = applied.outcome else { panic!("{applied:?}") };
        assert_eq!((outcome.created, outcome.existing.into()), (1, CHUNKS));
        assert_eq!((applied.replayed, chunks), (is_retry, 0));
    }
    cluster.assert_equal().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn batches_replay_old_orders_without_apply() {
    let atomic = |orders| Command::PlaceOrders(PlaceOrders { orders });
    let cluster = old_store(|rows| atomic(rows.map(|row| keyed_order(row, row)).collect())).await;
    let mut next = cluster.node(1).view().state.next_order_number();
    let around = |middle: Vec<BatchOrder>| {
        let mut orders: Vec<_> = scattered().map(|row| keyed_order(row, row)).collect();
        orders.splice(2..2, middle);
        orders
    };
    let numbers = |new: Option<u64>| {
        let mut numbers: Vec<_> = scattered().map(|row| row + 1).collect();
        numbers.splice(2..2, new);
        numbers
    };

    let write = cluster.write(1, None, atomic(around(vec![keyed_order(next, 0)])), DEADLINE);
    let (reply, chunks) = counted(&cluster, write).await;
    let reply = reply.unwrap();
    let Outcome::Batch(outcome) = &reply.applied.outcome else { panic!("{reply:?}") };
    assert_eq!((outcome.results().nth(2), chunks), (Some(BatchResult::Ordered(next)), 0));
    assert!(reply.orders.iter().map(|order| order.id).eq(numbers(Some(next))));

    next += 1;
    let each = PlaceOrders { orders: around(vec![keyed_order(next, 0)]) }.into_single_orders(None);
    let write = cluster.ask(1, |node| async move { node.write_many(each, DEADLINE).await });
    let (replies, chunks) = counted(&cluster, write).await;
    let found = replies.unwrap().into_iter().map(|one| (one.orders[0].id, one.applied.replayed));
    assert!(found.eq(numbers(Some(next)).into_iter().map(|id| (id, id != next))));
    assert_eq!(chunks, 0);

    // Keys of other orders refuse the batch, also if they are more than its outcome lists.
    for reused in [1, BATCH_REFUSALS_MAX + 1] {
        let rows = (100..100 + reused as u64).chain([1 << 30]);
        let command = atomic(around(rows.map(|row| keyed_order(row, 0)).collect()));
        let (reply, chunks) = counted(&cluster, cluster.write(1, None, command, DEADLINE)).await;
        let reply = reply.unwrap();
        let Outcome::Batch(outcome) = &reply.applied.outcome else { panic!("{reply:?}") };
        let refused = outcome.refused.iter().map(|one| (one.position, &one.reason));
        let expected = (2..).map(|position| (position, &Rejection::KeyReused));
        assert!(refused.eq(expected.take(reused.min(BATCH_REFUSALS_MAX))), "{outcome:?}");
        assert_eq!(outcome.results().nth(2 + reused), Some(BatchResult::NotApplied));
        assert!(reply.orders.iter().map(|order| order.id).eq(numbers(None)) && chunks <= 1);
    }
    assert_eq!(cluster.assert_equal().await.state.order_count(), next);
}

#[tokio::test(flavor = "multi_thread")]
async fn sale_passes_waiting_refunds() {
    const REFUNDS: u64 = 24;
    let cluster = old_store(import).await;
    let refund = |number: u64| {
        let (lines, refund) = (Vec::new(), RefundAmounts::new(Some(1), None));
        let change = OrderChange::Return { lines, restock: false, refund, reason: None };
        let order = number % CHUNKS * CHUNK_ROWS + number + 1;
        Command::ChangeOrder(ChangeOrder::new(order, None, change))
    };
    // One task sends them all, the sale last, and the state machine has its thread.
    let commands: Vec<_> = (0..REFUNDS).map(refund).chain([purchase("sale")]).collect();
    let replies = cluster.ask(1, |node| async move {
        join_all(commands.into_iter().map(|command| node.write(None, command, DEADLINE))).await
    });
    let mut applied: Vec<_> = replies.await.into_iter().map(|one| one.unwrap().applied).collect();
    let sale = applied.pop().unwrap();
    assert!(applied.iter().all(|one| matches!(one.outcome, Outcome::OrderChanged(_))));
    let earlier = applied.iter().filter(|one| one.index < sale.index).count();
    assert!(earlier <= CHUNKS_PER_ENTRY, "the sale has waited for {earlier} refunds");
}

#[tokio::test(flavor = "multi_thread")]
async fn expired_keys_read_no_chunk_in_apply() {
    let atomic = |orders| Command::PlaceOrders(PlaceOrders { orders });
    let cluster = old_store(|rows| atomic(rows.map(|row| keyed_order(row, row)).collect())).await;
    let state = cluster.node(1).view().state.clone();
    let policy = Policy { key_retention_ms: 0, ..state.policy().clone() };
    cluster.write(1, None, Command::SetPolicy(policy), DEADLINE).await.unwrap();
    // Each entry prunes a few records, so these keys are far from the oldest one.
    let orders = |offset: u64, since| -> Vec<_> {
        let orders = scattered().map(|row| keyed_order(row + offset, row + offset));
        let dated = |claim| KeyClaim { since, ..claim };
        orders.map(|one| BatchOrder { key: one.key.map(dated), ..one }).collect()
    };

    let too_late = Outcome::Rejected(Rejection::KeyForgotten { since: 1 });
    let write = cluster.write(1, None, atomic(orders(900, Some(1))), DEADLINE);
    let (reply, chunks) = counted(&cluster, write).await;
    assert_eq!((&reply.unwrap().applied.outcome, chunks), (&too_late, 0));
    let each = PlaceOrders { orders: orders(900, Some(1)) }.into_single_orders(None);
    let write = cluster.ask(1, |node| async move { node.write_many(each, DEADLINE).await });
    let (replies, chunks) = counted(&cluster, write).await;
    assert!(replies.unwrap().iter().all(|reply| reply.applied.outcome == too_late));
    assert_eq!(chunks, 0);

    for new in [orders(900, None), orders(901, state.applied())] {
        assert_eq!(counted(&cluster, cluster.write(1, None, atomic(new), DEADLINE)).await.1, 0);
    }
    assert_eq!(cluster.assert_equal().await.state.order_count(), state.order_count() + 2 * CHUNKS);
}
