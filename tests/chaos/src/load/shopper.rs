//! Fills carts with the limited item, and confirms them, releases them or lets them expire. The
//! shoppers share their customers, so that they compete for the limits at different nodes.

use std::{rc::Rc, time::Duration};

use bytes::Bytes;
use http::Method;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::{OPERATION_TIMEOUT, Shared, node_selector::NodeSelector};
use crate::{
    client::Client,
    history::{CART_ITEM, CART_LIMIT, CartReply, CartRequest, CartWrite},
};

/// The time after which the shoppers serve the next customer.
const CUSTOMER_NS: u64 = 100_000_000;
const HOLD_SECONDS: u64 = 1;
const PAUSE: Duration = Duration::from_millis(20);

/// A client that fills carts.
pub(super) struct Shopper {
    id: u32,
    shared: Rc<Shared>,
    client: Client,
    selector: NodeSelector,
    rng: ChaCha8Rng,
    sent: Vec<CartWrite>,
}

fn http_request(request: CartRequest) -> (Method, String, Bytes) {
    let lines = |units| json!([{ "item": CART_ITEM, "quantity": units }]);
    let (method, path, body) = match request {
        CartRequest::Reserve { customer, units } => {
            let body = json!({
                "lines": lines(units),
                "customer": customer.to_string(),
                "ttl_seconds": HOLD_SECONDS,
            });
            (Method::POST, String::new(), Some(body))
        }
        CartRequest::Replace { cart, units } => {
            (Method::PUT, format!("/{cart}/lines"), Some(json!({ "lines": lines(units) })))
        }
        CartRequest::Confirm(cart) => (Method::POST, format!("/{cart}/confirm"), None),
        CartRequest::Release(cart) => (Method::DELETE, format!("/{cart}"), None),
    };
    let body = body.map(|body| body.to_string()).unwrap_or_default();
    (method, format!("/v1/reservations{path}"), body.into())
}

impl Shopper {
    pub(super) fn new(id: u32, shared: Rc<Shared>, client: Client, rng: ChaCha8Rng) -> Self {
        let selector = NodeSelector::new(client.node_count());
        Self { id, shared, client, selector, rng, sent: Vec::new() }
    }

    /// Fills carts until the load ends.
    pub(super) async fn run(mut self) -> Vec<CartWrite> {
        while !self.shared.has_ended() {
            let customer = self.shared.clock.now().0 / CUSTOMER_NS;
            let [first, units] = [(); 2].map(|()| self.rng.random_range(1..CART_LIMIT));
            let reserve = CartRequest::Reserve { customer, units: first };
            if let CartReply::Accepted(cart) = self.send(reserve).await {
                self.send(CartRequest::Replace { cart, units }).await;
                let ends = [CartRequest::Confirm(cart), CartRequest::Release(cart)];
                if let Some(end) = ends.get(self.rng.random_range(0..3)) {
                    self.send(*end).await;
                }
            }
            sleep(PAUSE.max(self.shared.pause)).await;
        }
        self.sent
    }

    /// Sends a write under one key until it has an outcome, because each later one depends on it.
    async fn send(&mut self, request: CartRequest) -> CartReply {
        let key = format!("cart-{}-{}", self.id, self.sent.len());
        let (method, path, body) = http_request(request);
        let mut write =
            CartWrite { request, index: self.shared.newest_index.get(), reply: CartReply::Unknown };
        let deadline = Instant::now() + OPERATION_TIMEOUT;
        while write.reply == CartReply::Unknown && Instant::now() < deadline {
            let node = self.selector.select(self.shared.clock.now(), &mut self.rng);
            self.client.set_timeout(self.shared.attempt_timeout(&mut self.rng));
            let sent =
                self.client.send(node, method.clone(), &path, Some(&key), body.clone()).await;
            self.shared.count_operation();
            let decided = sent.ok().and_then(|reply| {
                let outcome = match reply.status {
                    200 | 201 => CartReply::Accepted(reply.json::<Value>().ok()?["id"].as_u64()?),
                    409 => CartReply::Refused,
                    _ => return None,
                };
                Some((reply.index?, outcome))
            });
            match decided {
                Some(decided) => (write.index, write.reply) = decided,
                None => {
                    self.selector.failed(node, self.shared.clock.now());
                    sleep(PAUSE).await;
                }
            }
        }
        self.sent.push(write);
        write.reply
    }
}
