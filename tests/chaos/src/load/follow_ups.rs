//! Sends follow-ups: writes about an existing order or reservation. Each has up to three attempts
//! under one key, and some are repeated on purpose.

use std::{cell::RefCell, rc::Rc};

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::{
    Shared,
    node_selector::NodeSelector,
    retries::{Retries, Retry},
};
use crate::{
    client::Client,
    history::{Clock, FollowUp, FollowUpReply, Key, NodeIndex, Series, Span},
    protocol::Inspector,
};

/// Share of answered writes that are repeated.
const REPEAT_SHARE: f64 = 0.05;

/// Sends follow-ups and records them.
pub(super) struct FollowUps {
    id: u32,
    shared: Rc<Shared>,
    /// The second one is for concurrent writes.
    clients: [Client; 2],
    selector: NodeSelector,
    rng: ChaCha8Rng,
    number: u32,
    sent: Vec<FollowUp>,
}

impl FollowUps {
    pub(super) fn new(id: u32, shared: Rc<Shared>, clients: [Client; 2], rng: ChaCha8Rng) -> Self {
        let selector = NodeSelector::new(clients[0].node_count());
        Self { id, shared, clients, selector, rng, number: 0, sent: Vec::new() }
    }

    /// The random choices, also for the client that uses this.
    pub(super) fn rng(&mut self) -> &mut ChaCha8Rng {
        &mut self.rng
    }

    pub(super) fn into_records(self) -> Vec<FollowUp> {
        self.sent
    }

    /// Sends a write about the order or reservation `of` until there is a reply or no attempt left.
    pub(super) async fn send(&mut self, series: Series, of: u64) -> FollowUpReply {
        let key = self.next_key(series);
        self.send_key(key, of).await
    }

    async fn send_key(&mut self, key: Key, of: u64) -> FollowUpReply {
        let mut retries = Retries::of_write(&self.shared);
        loop {
            let reply = self.send_once(key, of).await;
            if is_final(reply) {
                if self.rng.random_bool(REPEAT_SHARE) {
                    self.send_once(key, of).await;
                }
                return reply;
            }
            if !retries.again(&mut self.rng, &key).await {
                return FollowUpReply::Unknown;
            }
        }
    }

    /// Sends two concurrent writes about the same order or reservation, each with its own key. At
    /// most one of them can end it. Returns the reply of that one, if there is one.
    pub(super) async fn send_conflicting(&mut self, series: [Series; 2], of: u64) -> FollowUpReply {
        let keys = series.map(|series| self.next_key(series));
        let clock = self.shared.clock;
        let nodes = [(); 2].map(|()| self.selector.select(clock.now(), &mut self.rng));
        let [one, other] = &mut self.clients;
        one.set_timeout(self.shared.attempt_timeout(&mut self.rng));
        other.set_timeout(self.shared.attempt_timeout(&mut self.rng));
        let inspector = &self.shared.inspector;
        let sent = tokio::join!(
            send_follow_up(keys[0], of, nodes[0], one, inspector, clock),
            send_follow_up(keys[1], of, nodes[1], other, inspector, clock),
        );
        let mut replies = [self.record(nodes[0], sent.0), self.record(nodes[1], sent.1)];
        if self.shared.retry == Retry::UntilAnswered {
            for (key, reply) in keys.into_iter().zip(&mut replies) {
                if !is_final(*reply) {
                    *reply = self.send_key(key, of).await;
                }
            }
        }
        let done = replies.into_iter().find(|reply| matches!(reply, FollowUpReply::Done { .. }));
        done.unwrap_or(replies[0])
    }

    fn next_key(&mut self, series: Series) -> Key {
        self.number += 1;
        Key { series, client: self.id, number: self.number }
    }

    async fn send_once(&mut self, key: Key, of: u64) -> FollowUpReply {
        let clock = self.shared.clock;
        let node = self.selector.select(clock.now(), &mut self.rng);
        let client = &mut self.clients[0];
        client.set_timeout(self.shared.attempt_timeout(&mut self.rng));
        let inspector = &self.shared.inspector;
        let sent = send_follow_up(key, of, node, client, inspector, clock).await;
        self.record(node, sent)
    }

    fn record(&mut self, node: usize, sent: FollowUp) -> FollowUpReply {
        self.shared.count_operation();
        match sent.reply {
            FollowUpReply::Done { index, .. } | FollowUpReply::Ended { index, .. } => {
                self.selector.answered(node);
                self.shared.count_confirmed(&self.shared.writes_confirmed, index);
            }
            FollowUpReply::Missing { .. } => self.selector.answered(node),
            FollowUpReply::NotApplied | FollowUpReply::Applied | FollowUpReply::Unknown => {
                self.selector.failed(node, sent.span.end);
            }
        }
        self.sent.push(sent);
        sent.reply
    }
}

/// Whether a retry must have the same outcome.
fn is_final(reply: FollowUpReply) -> bool {
    match reply {
        FollowUpReply::Done { .. }
        | FollowUpReply::Ended { .. }
        | FollowUpReply::Missing { .. } => true,
        FollowUpReply::NotApplied | FollowUpReply::Applied | FollowUpReply::Unknown => false,
    }
}

/// Sends a write about an order or a reservation once.
pub(crate) async fn send_follow_up(
    key: Key,
    of: u64,
    node: usize,
    client: &mut Client,
    inspector: &RefCell<Inspector>,
    clock: Clock,
) -> FollowUp {
    let start = clock.now();
    let text = key.to_string();
    let reply = match key.series {
        Series::Cancel => {
            let body = format!("{{\"reason\":\"{key}\"}}");
            client.post(node, &format!("/v1/orders/{of}/cancel"), &text, body).await
        }
        Series::Ship => client.post(node, &format!("/v1/orders/{of}/ship"), &text, "").await,
        Series::Refund => {
            let body = r#"{"refund_cents":1}"#;
            client.post(node, &format!("/v1/orders/{of}/return"), &text, body).await
        }
        Series::Confirm => {
            client.post(node, &format!("/v1/reservations/{of}/confirm"), &text, "").await
        }
        Series::Release => client.delete(node, &format!("/v1/reservations/{of}"), &text).await,
        Series::Buy | Series::Reserve => unreachable!("{key} is no follow-up"),
    };
    let span = Span { start, end: clock.now() };
    let asked = reply.as_ref().map_err(|failure| *failure);
    let reply = inspector.borrow_mut().follow_up(asked, key, of);
    FollowUp { key, target: of, node: NodeIndex::new(node), span, reply }
}
