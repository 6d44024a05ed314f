//! Changes stock. It supplies less than buyers request, so that the store always sells some orders
//! and refuses others, and it writes a few units off.

use std::{cell::RefCell, rc::Rc, time::Duration};

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::{Shared, node_selector::NodeSelector, retries::Retries};
use crate::{
    client::Client,
    history::{Clock, Span, StockChange, StockOutcome},
    protocol::Inspector,
};

/// The part of the demand that is supplied.
const SUPPLY_PERCENT: u64 = 70;
/// The pause between two changes.
const PAUSE: Duration = Duration::from_millis(15);
/// The pause between two attempts of the same change.
const RETRY_PAUSE: Duration = Duration::from_millis(30);
/// The most units of one change.
const RECEIVED_MAX: u64 = 1_000;

/// The only client that changes stock.
pub(super) struct Supplier {
    shared: Rc<Shared>,
    client: Client,
    selector: NodeSelector,
    rng: ChaCha8Rng,
    number: u32,
    changes: Vec<StockChange>,
}

impl Supplier {
    pub(super) fn new(shared: Rc<Shared>, client: Client, rng: ChaCha8Rng) -> Self {
        let selector = NodeSelector::new(client.node_count());
        Self { shared, client, selector, rng, number: 0, changes: Vec::new() }
    }

    /// Changes stock until the load ends.
    pub(super) async fn run(mut self) -> Vec<StockChange> {
        let mut supplied = 0;
        while !self.shared.has_ended() {
            tokio::time::sleep(PAUSE).await;
            let demand = self.shared.demand.get();
            let due = ((demand - supplied) * SUPPLY_PERCENT / 100)
                .saturating_sub(self.shared.returned.get());
            let delta = if self.rng.random_bool(0.05) {
                -self.rng.random_range(1..=3)
            } else if due > 0 {
                supplied = demand;
                self.shared.returned.set(0);
                due.min(RECEIVED_MAX).cast_signed()
            } else {
                continue;
            };
            self.change(delta).await;
        }
        self.changes
    }

    async fn change(&mut self, delta: i64) {
        let item = self.shared.items[self.rng.random_range(0..self.shared.items.len())];
        let start = self.shared.clock.now();
        self.number += 1;
        let mut change = StockChange {
            number: self.number,
            item,
            delta,
            span: Span { start, end: start },
            outcome: StockOutcome::NotApplied,
        };
        let mut retries = Retries::without_limit(&self.shared);
        loop {
            let node = self.selector.select(self.shared.clock.now(), &mut self.rng);
            self.client.set_timeout(self.shared.attempt_timeout(&mut self.rng));
            let clock = self.shared.clock;
            send(&mut change, node, &mut self.client, &self.shared.inspector, clock).await;
            self.shared.count_operation();
            match change.outcome {
                StockOutcome::Applied { index, .. } | StockOutcome::Refused { index } => {
                    self.selector.answered(node);
                    self.shared.count_confirmed(&self.shared.writes_confirmed, index);
                    break;
                }
                StockOutcome::NotApplied | StockOutcome::Unknown => {
                    self.selector.failed(node, change.span.end);
                }
            }
            let key = format!("s{}", change.number);
            if !retries.again(&mut self.rng, &key).await {
                break;
            }
        }
        self.changes.push(change);
    }
}

/// Sends a change once and records its outcome. If an earlier attempt has an unknown outcome, the
/// change stays unknown after an attempt that was not applied.
async fn send(
    change: &mut StockChange,
    node: usize,
    client: &mut Client,
    inspector: &RefCell<Inspector>,
    clock: Clock,
) {
    let path = format!("/v1/items/{}/stock", change.item);
    let key = format!("s{}", change.number);
    let reason = if change.delta < 0 { "damaged" } else { "received" };
    let body = format!("{{\"delta\":{},\"reason\":\"{reason}\"}}", change.delta);
    let reply = client.post(node, &path, &key, body).await;
    let asked = reply.as_ref().map_err(|failure| *failure);
    let outcome = inspector.borrow_mut().stock_change(asked, &key, change.item);
    change.span.end = clock.now();
    if outcome != StockOutcome::NotApplied || change.outcome != StockOutcome::Unknown {
        change.outcome = outcome;
    }
}

/// Repeats a change whose outcome is unknown, each time at the next node, until it is known. After
/// `attempts_max` attempts the outcome stays [`StockOutcome::Unknown`].
pub(crate) async fn repeat_until_known(
    change: &mut StockChange,
    attempts_max: usize,
    client: &mut Client,
    inspector: &RefCell<Inspector>,
    clock: Clock,
) {
    for attempt in 0..attempts_max {
        if change.outcome != StockOutcome::Unknown {
            return;
        }
        if attempt > 0 {
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        send(change, attempt % client.node_count(), client, inspector, clock).await;
    }
}
