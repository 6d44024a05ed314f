//! A state in which each kind of record grows with one number.
//!
//! Tokens and the prices of one item do not grow: `TOKENS_MAX` and `price_history` limit them.

use std::sync::Arc;

use pygmy_storage::{
    apply::{ApplyState, apply},
    disk::{Level, MemoryEngine},
    model::{
        AmendOrder, CancelOrder, Command, KeyClaim, Outcome, PatchItem, PlaceOrder, PlaceOrderLine,
        Policy, Proposal, PutItem, Reserve, StockPolicy,
    },
    packed::History,
    query::View,
    state::Effects,
};

/// The log time of all entries.
pub(super) const NOW_MS: u64 = 1_700_000_000_000;
/// The duration of the reservations, except for the first one, which lasts half as long.
pub(super) const TTL_MS: u64 = 600_000;

pub(super) fn sku(item: u64) -> String {
    format!("SKU-{item}")
}

pub(super) fn put(id: u64) -> PutItem {
    PutItem {
        id,
        title: format!("The title of item {id}"),
        topic: format!("Topic {}", if id.is_multiple_of(2) { 0 } else { id }),
        price_cents: 1_999,
        stock: Some(1_000),
        sku: Some(sku(id)),
        ..PutItem::default()
    }
}

pub(super) fn order(item: u64, quantity: u64) -> PlaceOrder {
    let lines = vec![PlaceOrderLine { item, quantity, ..PlaceOrderLine::default() }];
    PlaceOrder { lines, customer: Some(format!("customer {item}")), ..PlaceOrder::default() }
}

pub(super) fn reserve(item: u64, quantity: u64, ttl_ms: u64) -> Command {
    let PlaceOrder { lines, customer, .. } = order(item, quantity);
    Command::Reserve(Reserve { lines, ttl_ms, customer, ..Reserve::default() })
}

pub(super) fn reprice(id: u64, price_cents: u64) -> PatchItem {
    PatchItem { id, price_cents: Some(price_cents), ..PatchItem::default() }
}

/// Lets sold units stay on hand until they are shipped.
pub(crate) fn commit_stock() -> Command {
    let policy = StockPolicy { commits: true, ..StockPolicy::default() };
    Command::SetStockPolicy(policy)
}

pub(super) fn label(order: u64, label: &str) -> Command {
    let label = Some(Some(label.to_owned()));
    Command::AmendOrder(AmendOrder { order, label, ..AmendOrder::default() })
}

/// A state with the items, orders and reservations from 1 to `size`, where order and reservation
/// `n` have item `n`. Those with an odd number have a price history and a label, and are open and
/// held. Those with an even number are cancelled and released.
pub(super) fn view(size: u64) -> View {
    let (mut target, mut index) = (ApplyState::default(), 0);
    let mut run = |command: Command| {
        index += 1;
        let key = Some(KeyClaim::new(&format!("key {index}"), &command));
        let entry = Proposal { stamp_ms: NOW_MS, key, command, author: Default::default() };
        let applied = apply(&mut target, index, &entry, &mut Effects::default());
        assert!(!matches!(applied.outcome, Outcome::Rejected(_)), "{applied:?}");
        index
    };
    run(Command::RaiseLevel(Level::LATEST));
    run(Command::SetPolicy(Policy::default()));
    run(commit_stock());
    for n in 1..=size {
        run(Command::PutItem(put(n)));
        let placed_index = run(Command::PlaceOrder(order(n, 2)));
        run(reserve(n, 1, if n == 1 { TTL_MS / 2 } else { TTL_MS }));
        if n.is_multiple_of(2) {
            let lines = vec![(n, 2)];
            run(Command::CancelOrder(CancelOrder { order: n, lines, placed_index, reason: None }));
            run(Command::ReleaseReservation { id: n });
        } else {
            run(Command::PatchItem(reprice(n, 1_899)));
            run(label(n, "packed"));
        }
    }
    let history = Arc::new(History::new(Arc::new(MemoryEngine::new())));
    View { state: target.state().clone(), history }
}
