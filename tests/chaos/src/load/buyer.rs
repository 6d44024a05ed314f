//! Buys or reserves items. Each write has its own key and up to three attempts.

use std::rc::Rc;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::{ConfirmedOrder, Shared, node_selector::NodeSelector, retries::Retries};
use crate::{
    client::{Client, Failure, Reply},
    history::{Attempt, BuyReply, ItemId, Key, Line, Lines, NodeIndex, Series, Span},
};

/// The most units of one line.
const QUANTITY_MAX: u32 = 3;
/// Share of writes that are sent to two nodes concurrently.
const CONCURRENT_SHARE: f64 = 0.02;
/// Share of answered writes that are repeated.
const REPEAT_SHARE: f64 = 0.05;
/// Share of answered writes whose key is then used for another request, which must be refused.
const REUSE_SHARE: f64 = 0.005;

/// The lifetimes of reservations in seconds. Some expire while a request to end them is in flight.
const HOLD_SECONDS: [u32; 3] = [1, 2, 4];

/// The path for a purchase or a reservation.
pub(crate) fn buy_path(key: Key) -> &'static str {
    if key.series == Series::Reserve { "/v1/reservations" } else { "/v1/orders" }
}

/// The lifetime of a reservation in seconds. It is the same in each attempt.
pub(crate) fn hold_seconds(key: Key) -> u32 {
    HOLD_SECONDS[key.number as usize % HOLD_SECONDS.len()]
}

/// The request body of a purchase or a reservation. Its reference is the key, which the checks read
/// from the stored orders.
pub(crate) fn buy_body(key: Key, lines: Lines) -> String {
    let mut body = String::with_capacity(128);
    body.push_str("{\"lines\":[");
    for (position, line) in lines.as_slice().iter().enumerate() {
        let comma = if position == 0 { "" } else { "," };
        body += &format!("{comma}{{\"item\":{},\"quantity\":{}}}", line.item, line.quantity);
    }
    body += &format!("],\"reference\":\"{key}\"");
    if key.series == Series::Reserve {
        body += &format!(",\"ttl_seconds\":{}", hold_seconds(key));
    }
    body.push('}');
    body
}

/// Chooses lines with few items and small quantities, so that buyers compete for the same units.
pub(super) fn choose_lines(items: &[ItemId], rng: &mut ChaCha8Rng) -> Lines {
    let count = match rng.random_range(0..100) {
        0..85 => 1,
        85..95 => 2,
        _ => Lines::MAX,
    };
    let mut places = rand::seq::index::sample(rng, items.len(), count.min(items.len())).into_vec();
    places.sort_unstable();
    let lines: Vec<Line> = places
        .into_iter()
        .map(|place| Line { item: items[place], quantity: rng.random_range(1..=QUANTITY_MAX) })
        .collect();
    Lines::from_slice(&lines).expect("at most MAX lines were chosen")
}

/// A client that buys or reserves.
pub(super) struct Buyer {
    shared: Rc<Shared>,
    /// The second one is for concurrent attempts.
    clients: [Client; 2],
    selector: NodeSelector,
    rng: ChaCha8Rng,
    next: Key,
    attempts: Vec<Attempt>,
}

impl Buyer {
    /// A client that buys or reserves, by the series of its keys.
    pub(super) fn new(
        series: Series,
        id: u32,
        shared: Rc<Shared>,
        clients: [Client; 2],
        rng: ChaCha8Rng,
    ) -> Self {
        let selector = NodeSelector::new(clients[0].node_count());
        let next = Key { series, client: id, number: 1 };
        Self { shared, clients, selector, rng, next, attempts: Vec::new() }
    }

    /// Buys until the load ends.
    pub(super) async fn run(mut self) -> Vec<Attempt> {
        while !self.shared.has_ended() {
            self.buy().await;
            tokio::time::sleep(self.shared.pause).await;
        }
        self.attempts
    }

    /// All attempts.
    pub(super) fn into_attempts(self) -> Vec<Attempt> {
        self.attempts
    }

    /// Buys or reserves once. Returns the order or reservation if it was confirmed.
    pub(super) async fn buy(&mut self) -> Option<ConfirmedOrder> {
        let (key, lines) = (self.next, choose_lines(&self.shared.items, &mut self.rng));
        self.next.number += 1;
        // A reservation adds to the demand when it is confirmed.
        if key.series == Series::Buy {
            self.shared.add_demand(lines);
        }
        let body = buy_body(key, lines);
        if self.clients[0].node_count() > 1 && self.rng.random_bool(CONCURRENT_SHARE) {
            self.send_concurrently(key, lines, &body).await;
        }
        let mut retries = Retries::of_write(&self.shared);
        loop {
            let reply = self.send(key, lines, &body).await;
            if matches!(reply, BuyReply::Confirmed { .. } | BuyReply::Refused { .. }) {
                self.reuse_key(key, lines, &body).await;
                return match reply {
                    BuyReply::Confirmed { order, .. } => Some(ConfirmedOrder { order, key, lines }),
                    _ => None,
                };
            }
            if !retries.again(&mut self.rng, &key).await {
                return None;
            }
        }
    }

    async fn send(&mut self, key: Key, lines: Lines, body: &str) -> BuyReply {
        let start = self.shared.clock.now();
        let node = self.selector.select(start, &mut self.rng);
        let client = &mut self.clients[0];
        client.set_timeout(self.shared.attempt_timeout(&mut self.rng));
        let reply = client.post(node, buy_path(key), &key.to_string(), body.to_owned()).await;
        let span = Span { start, end: self.shared.clock.now() };
        self.record(node, key, lines, span, reply)
    }

    /// Sends the same request to two nodes concurrently.
    async fn send_concurrently(&mut self, key: Key, lines: Lines, body: &str) {
        let clock = self.shared.clock;
        let start = clock.now();
        let nodes = self.clients[0].node_count();
        let one = self.selector.select(start, &mut self.rng);
        let other = (one + self.rng.random_range(1..nodes)) % nodes;
        let text = key.to_string();
        let [first, second] = &mut self.clients;
        first.set_timeout(self.shared.attempt_timeout(&mut self.rng));
        second.set_timeout(self.shared.attempt_timeout(&mut self.rng));
        let timed = async |client: &mut Client, node| {
            let reply = client.post(node, buy_path(key), &text, body.to_owned()).await;
            (reply, Span { start, end: clock.now() })
        };
        let (to_one, to_other) = tokio::join!(timed(first, one), timed(second, other));
        self.record(one, key, lines, to_one.1, to_one.0);
        self.record(other, key, lines, to_other.1, to_other.0);
    }

    /// Sometimes repeats an answered request, or sends another one with its key.
    async fn reuse_key(&mut self, key: Key, lines: Lines, body: &str) {
        if self.rng.random_bool(REPEAT_SHARE) {
            self.send(key, lines, body).await;
        }
        if self.rng.random_bool(REUSE_SHARE) {
            let mut other = lines.as_slice().to_vec();
            other[0].quantity += 1;
            let other = Lines::from_slice(&other).expect("as many lines as before");
            let node = self.selector.select(self.shared.clock.now(), &mut self.rng);
            let body = buy_body(key, other);
            let reply = self.clients[0].post(node, buy_path(key), &key.to_string(), body).await;
            let mut inspector = self.shared.inspector.borrow_mut();
            inspector.key_reuse(reply.as_ref().map_err(|failure| *failure), key);
        }
    }

    fn record(
        &mut self,
        node: usize,
        key: Key,
        lines: Lines,
        span: Span,
        reply: Result<Reply, Failure>,
    ) -> BuyReply {
        self.shared.count_operation();
        let asked = reply.as_ref().map_err(|failure| *failure);
        let reply = self.shared.inspector.borrow_mut().buy(asked, key, lines);
        match reply {
            BuyReply::Confirmed { order, index, .. } => {
                self.selector.answered(node);
                self.shared.count_confirmed(&self.shared.writes_confirmed, index);
                if key.series == Series::Buy {
                    self.shared.keep(ConfirmedOrder { order, key, lines }, &mut self.rng);
                }
            }
            BuyReply::Refused { index, .. } => {
                self.selector.answered(node);
                self.shared.count_confirmed(&self.shared.writes_confirmed, index);
            }
            BuyReply::NotApplied | BuyReply::Applied | BuyReply::Unknown => {
                self.selector.failed(node, span.end);
            }
        }
        self.attempts.push(Attempt { key, lines, node: NodeIndex::new(node), span, reply });
        reply
    }
}
