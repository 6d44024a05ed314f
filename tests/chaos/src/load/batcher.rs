//! Places orders in non-atomic batches. Each order has its own key.

use std::rc::Rc;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::{
    ConfirmedOrder, Shared,
    buyer::{buy_body, choose_lines},
    node_selector::NodeSelector,
    retries::Retries,
};
use crate::{
    client::Client,
    history::{Attempt, BuyReply, Key, Lines, NodeIndex, Series, Span},
};

/// The most orders of a batch.
const ORDERS_MAX: u32 = 8;

/// A client that places batches.
pub(super) struct Batcher {
    shared: Rc<Shared>,
    client: Client,
    selector: NodeSelector,
    rng: ChaCha8Rng,
    next: Key,
    attempts: Vec<Attempt>,
}

impl Batcher {
    /// The id must differ from those of all buyers, because their keys are of the same series.
    pub(super) fn new(id: u32, shared: Rc<Shared>, client: Client, rng: ChaCha8Rng) -> Self {
        let selector = NodeSelector::new(client.node_count());
        let next = Key { series: Series::Buy, client: id, number: 1 };
        Self { shared, client, selector, rng, next, attempts: Vec::new() }
    }

    /// Places batches until the load ends.
    pub(super) async fn run(mut self) -> Vec<Attempt> {
        while !self.shared.has_ended() {
            self.place().await;
            tokio::time::sleep(self.shared.pause).await;
        }
        self.attempts
    }

    async fn place(&mut self) {
        let mut orders = Vec::new();
        for _ in 0..self.rng.random_range(1..=ORDERS_MAX) {
            let lines = choose_lines(&self.shared.items, &mut self.rng);
            self.shared.add_demand(lines);
            orders.push((self.next, lines));
            self.next.number += 1;
        }
        let body = batch_body(&orders);
        let mut retries = Retries::of_write(&self.shared);
        while !self.send(&orders, &body).await && retries.again(&mut self.rng, &orders[0].0).await {
        }
    }

    /// Sends the batch once. Returns whether there was a result.
    async fn send(&mut self, orders: &[(Key, Lines)], body: &str) -> bool {
        let start = self.shared.clock.now();
        let node = self.selector.select(start, &mut self.rng);
        self.client.set_timeout(self.shared.attempt_timeout(&mut self.rng));
        let reply = self.client.post_with_keys(node, "/v1/orders/batch", body.to_owned()).await;
        let span = Span { start, end: self.shared.clock.now() };
        self.shared.count_operation();
        let asked = reply.as_ref().map_err(|failure| *failure);
        let answered = asked.is_ok_and(|reply| reply.status == 200);
        let replies = self.shared.inspector.borrow_mut().batch(asked, orders);
        for ((key, lines), reply) in orders.iter().copied().zip(replies) {
            if let BuyReply::Confirmed { order, index, .. } = reply {
                self.shared.count_confirmed(&self.shared.writes_confirmed, index);
                self.shared.keep(ConfirmedOrder { order, key, lines }, &mut self.rng);
            }
            self.attempts.push(Attempt { key, lines, node: NodeIndex::new(node), span, reply });
        }
        match answered {
            true => self.selector.answered(node),
            false => self.selector.failed(node, span.end),
        }
        answered
    }
}

/// The request body: each order as in a separate request, with its key.
fn batch_body(orders: &[(Key, Lines)]) -> String {
    let orders: Vec<String> = orders
        .iter()
        .map(|(key, lines)| {
            let order = buy_body(*key, *lines);
            format!("{{\"idempotency_key\":\"{key}\",{}", &order[1..])
        })
        .collect();
    format!("{{\"atomic\":false,\"orders\":[{}]}}", orders.join(","))
}
