//! Sends the requests of scenes until each has an outcome, and records the replies.

use std::{cell::RefCell, net::SocketAddr, rc::Rc, sync::Arc, time::Duration};

use bytes::Bytes;
use http::Method;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::{OPERATION_TIMEOUT, Shared, node_selector::NodeSelector};
use crate::{
    client::{Client, Reply},
    history::Answer,
    protocol::Kind,
};

const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// A client whose requests can run concurrently. Each returns `None` if it gets no outcome in time.
pub(super) struct Stage {
    pub(super) shared: Rc<Shared>,
    pub(super) rng: RefCell<ChaCha8Rng>,
    /// The replies in the current scene.
    pub(super) answers: RefCell<Vec<Answer>>,
    targets: Arc<[SocketAddr]>,
    selector: RefCell<NodeSelector>,
    idle: RefCell<Vec<Client>>,
}

impl Stage {
    pub(super) fn new(shared: Rc<Shared>, targets: Arc<[SocketAddr]>, rng: ChaCha8Rng) -> Self {
        let selector = NodeSelector::new(targets.len()).into();
        Self {
            shared,
            rng: rng.into(),
            answers: RefCell::default(),
            targets,
            selector,
            idle: RefCell::default(),
        }
    }

    fn new_client(&self) -> Client {
        Client::new(Arc::clone(&self.targets), Duration::from_secs(2))
    }

    /// Reads linearizably, and records nothing.
    pub(super) async fn peek(&self, path: &str) -> Option<Reply> {
        let mark = if path.contains('?') { '&' } else { '?' };
        let path = format!("{path}{mark}consistency=linearizable");
        self.send(Method::GET, &path, &|| None, Bytes::new()).await
    }

    pub(super) async fn get(&self, step: &'static str, path: &str) -> Option<Value> {
        self.record(step, &self.peek(path).await?)
    }

    pub(super) async fn post(&self, step: &'static str, path: &str, body: &Value) -> Option<Value> {
        self.write(step, Method::POST, path, body).await
    }

    /// Sends a write twice at once, under two keys.
    pub(super) async fn race(&self, step: &'static str, path: &str, body: &Value) -> Option<Value> {
        let (one, other) = tokio::join!(self.post(step, path, body), self.post(step, path, body));
        one.and(other)
    }

    /// Sends a write under a new key.
    pub(super) async fn write(
        &self,
        step: &'static str,
        method: Method,
        path: &str,
        body: &Value,
    ) -> Option<Value> {
        let (key, body) = (self.new_key(), body.to_string().into());
        self.record(step, &self.send(method, path, &|| Some(key.clone()), body).await?)
    }

    /// Sends each attempt under a new key, like a till that has lost its records.
    pub(super) async fn upload(
        &self,
        step: &'static str,
        path: &str,
        body: &Value,
    ) -> Option<Value> {
        let key = || Some(self.new_key());
        self.record(step, &self.send(Method::POST, path, &key, body.to_string().into()).await?)
    }

    fn new_key(&self) -> String {
        format!("scene-{:x}", self.rng.borrow_mut().random::<u128>())
    }

    /// Places an order without a key, so that only its reference protects the retries.
    pub(super) async fn report(&self, step: &'static str, order: &Value) -> Option<Value> {
        self.record(
            step,
            &self.send(Method::POST, "orders", &|| None, order.to_string().into()).await?,
        )
    }

    pub(super) fn record(&self, step: &'static str, reply: &Reply) -> Option<Value> {
        let mut body = Value::Object(reply.json().ok()?);
        body["http"] = json!(reply.status);
        let answer = Answer { step, index: reply.index.unwrap_or(0), body: body.to_string() };
        self.answers.borrow_mut().push(answer);
        Some(body)
    }

    async fn send(
        &self,
        method: Method,
        path: &str,
        key: &dyn Fn() -> Option<String>,
        body: Bytes,
    ) -> Option<Reply> {
        let Self { shared, rng, selector, .. } = self;
        let kind = if method == Method::GET { Kind::SceneRead } else { Kind::SceneWrite };
        let (path, deadline) = (format!("/v1/{path}"), Instant::now() + OPERATION_TIMEOUT);
        let mut client = self.idle.borrow_mut().pop().unwrap_or_else(|| self.new_client());
        while Instant::now() < deadline {
            let node = selector.borrow().select(shared.clock.now(), &mut rng.borrow_mut());
            client.set_timeout(shared.attempt_timeout(&mut rng.borrow_mut()));
            let sent =
                client.send(node, method.clone(), &path, key().as_deref(), body.clone()).await;
            shared.count_operation();
            let response = sent.as_ref().map_err(|failure| *failure);
            if shared.inspector.borrow_mut().is_decided(kind, response, &path) {
                self.idle.borrow_mut().push(client);
                return sent.ok();
            }
            selector.borrow_mut().failed(node, shared.clock.now());
            sleep(RETRY_PAUSE).await;
        }
        None
    }
}
