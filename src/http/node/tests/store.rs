//! A single node with its REST interface, and helpers to send requests to it.

use std::{
    collections::BTreeSet,
    net::{IpAddr, SocketAddr},
    sync::Arc,
    time::Duration,
};

use axum::{body::Body, extract::ConnectInfo};
use http::{HeaderMap, Method, Request, StatusCode, header::CONTENT_TYPE};
use pygmy_raft::{
    member::{Member, Role},
    network::http::HttpTransport,
    node::{Freshness, Settings as NodeSettings, Timing},
    production,
    state_machine::CheckpointPolicy,
};
use pygmy_storage::{
    command::Policy,
    level::Level,
    volume::{MemoryVolume, Volume},
};
use serde_json::{Value, json};
use tokio::sync::watch;

use super::super::{Node, Settings, app};
use crate::{
    api::{Problem, WriteOutcome, header},
    http::{
        app::App,
        origin::Origins,
        problem::{CONTENT_TYPE_PROBLEM, Code},
    },
};

/// The timeout for everything that a test waits for. Reaching it is a failure.
pub(super) const TIMEOUT: Duration = Duration::from_secs(30);
const NAME: &str = "alone";

/// The default settings of the interface.
pub(super) fn settings() -> Settings {
    Settings {
        require_token: false,
        request_timeout: TIMEOUT,
        body_limit_bytes: 256 * 1024,
        max_in_flight: 64,
        max_batch_orders: 1000,
        legacy_get_buy: true,
        rate_limit: None,
        origins: Origins::default(),
        max_feeds: 8,
        feed_comment_interval: TIMEOUT,
        import_limit_bytes: 1 << 20,
        max_imports: 2,
    }
}

/// A node and its interface.
pub(super) struct Store {
    pub(super) node: Arc<Node>,
    pub(super) app: App,
    pub(super) drain: watch::Sender<bool>,
}

impl Store {
    /// Starts a node with the items of [`Store::add_items`].
    pub(super) async fn start() -> Self {
        Self::start_with(settings()).await
    }

    /// Starts a node with these settings and the items of [`Store::add_items`].
    pub(super) async fn start_with(settings: Settings) -> Self {
        let store = Self::start_empty(Arc::new(MemoryVolume::new()), settings).await;
        store.add_items().await;
        store
    }

    /// Starts a node without items.
    pub(super) async fn start_empty(volume: Arc<dyn Volume>, settings: Settings) -> Self {
        let store = Self::without_cluster(volume, settings).await;
        production::establish(&store.node).await.unwrap();
        // Reads are served after the initial policy, and then the node makes no more entries of its
        // own.
        store.node.read(Freshness::Linearizable, TIMEOUT).await.unwrap();
        store
    }

    /// Starts a node that has no cluster yet.
    pub(super) async fn without_cluster(volume: Arc<dyn Volume>, settings: Settings) -> Self {
        let transport = HttpTransport::new().unwrap();
        let node = production::start(volume, node_settings(), transport).await.unwrap();
        Self::serving(node, settings)
    }

    /// Starts a node of a feature level, with the items of [`Store::add_items`].
    pub(super) async fn start_at(level: Level) -> Self {
        let (volume, transport) = (Arc::new(MemoryVolume::new()), HttpTransport::new().unwrap());
        let node =
            production::start(volume, NodeSettings { level, ..node_settings() }, transport).await;
        let store = Self::serving(node.unwrap(), settings());
        production::establish(&store.node).await.unwrap();
        store.node.read(Freshness::Linearizable, TIMEOUT).await.unwrap();
        store.add_items().await;
        store
    }

    fn serving(node: Arc<Node>, settings: Settings) -> Self {
        let (drain, draining) = watch::channel(false);
        Self { app: app(node.clone(), settings, draining), node, drain }
    }

    /// Another interface with its own settings for the same node.
    pub(super) fn with_settings(&self, settings: Settings) -> Self {
        Self::serving(self.node.clone(), settings)
    }

    /// Adds items 1 and 2 of topic `A` with stock 10 and 1, and item 3 of topic `B` without stock.
    pub(super) async fn add_items(&self) {
        for (id, topic, stock) in [(1, "A", 10), (2, "A", 1), (3, "B", 0)] {
            let item = json!({
                "title": format!("Title {id}"), "topic": topic, "price_cents": 100 * id,
                "stock": stock,
            });
            let reply = self.send(put(&format!("/v1/items/{id}"), &item)).await;
            assert_eq!(reply.status, 201, "{reply:?}");
        }
    }

    /// Sends a request and checks the headers that every reply has.
    pub(super) async fn send(&self, request: TestRequest) -> TestReply {
        let TestRequest { method, path, headers, client, body } = request;
        let mut request = Request::builder().method(method.clone()).uri(&path);
        for (name, value) in &headers {
            request = request.header(name, value.as_bytes());
        }
        let mut request = request.body(body).unwrap();
        if let Some(address) = client {
            request.extensions_mut().insert(ConnectInfo(SocketAddr::new(address, 4711)));
        }
        let reply = self.app.answer(request);
        let reply = tokio::time::timeout(TIMEOUT, reply).await.expect("the node replies");
        let (parts, body) = reply.into_parts();
        let body = axum::body::to_bytes(body, usize::MAX).await.unwrap();
        let reply = TestReply { status: parts.status, headers: parts.headers, body: body.into() };
        assert_eq!(reply.header(header::NODE), NAME, "{method} {path}: {reply:?}");
        assert!(!reply.header(header::REQUEST_ID).is_empty(), "{reply:?}");
        reply
    }

    pub(super) async fn get(&self, path: &str) -> TestReply {
        self.send(get(path)).await
    }

    /// Reads an item.
    pub(super) async fn item(&self, id: u64) -> Value {
        let reply = self.get(&format!("/v1/items/{id}")).await;
        assert_eq!(reply.status, 200, "{reply:?}");
        reply.json()
    }

    /// All items and orders.
    pub(super) async fn contents(&self) -> (Value, Value) {
        (self.get("/v1/items").await.json(), self.get("/v1/orders").await.json())
    }

    /// The log index and the state hash. They stay the same as long as nothing is written.
    pub(super) fn position(&self) -> (u64, u128) {
        let view = self.node.view();
        (view.index(), view.state.state_hash())
    }
}

fn node_settings() -> NodeSettings {
    let member = Member {
        name: NAME.to_owned(),
        api: "127.0.0.1:1".to_owned(),
        peer: "127.0.0.1:2".to_owned(),
        roles: BTreeSet::from([Role::Catalog, Role::Order]),
    };
    NodeSettings {
        bootstrap: vec![(1, member.clone())],
        member,
        join: false,
        learner: false,
        cluster_name: "test".to_owned(),
        secret: "0123456789abcdef".to_owned(),
        timing: Timing {
            heartbeat: Duration::from_millis(20),
            election_min: Duration::from_millis(60),
            election_max: Duration::from_millis(120),
        },
        checkpoint: CheckpointPolicy { entries: 1_000_000, interval: TIMEOUT },
        snapshot_entries: 1_000_000,
        keep_log_entries: 1_000,
        log_limit_bytes: 1 << 30,
        log_cache_bytes: 1 << 20,
        policy: Policy::default(),
        failure_window: Duration::from_secs(1),
        waiting_max: 1024,
        version: "0.0.0-test".to_owned(),
        level: Level::LATEST,
        raise_level_after: Duration::ZERO,
    }
}

/// A request.
pub(super) struct TestRequest {
    method: Method,
    path: String,
    headers: Vec<(String, String)>,
    client: Option<IpAddr>,
    body: Body,
}

pub(super) fn request(method: &str, path: &str) -> TestRequest {
    TestRequest {
        method: method.parse().unwrap(),
        path: path.to_owned(),
        headers: Vec::new(),
        client: None,
        body: Body::empty(),
    }
}

pub(super) fn get(path: &str) -> TestRequest {
    request("GET", path)
}

pub(super) fn put(path: &str, body: &Value) -> TestRequest {
    request("PUT", path).json(&body.to_string())
}

pub(super) fn post(path: &str, body: &Value) -> TestRequest {
    request("POST", path).json(&body.to_string())
}

/// Places an order with one line.
pub(super) fn buy(item: u64, quantity: u64) -> TestRequest {
    post("/v1/orders", &json!({ "lines": [{ "item": item, "quantity": quantity }] }))
}

impl TestRequest {
    pub(super) fn header(mut self, name: impl AsRef<str>, value: impl Into<String>) -> Self {
        self.headers.push((name.as_ref().to_owned(), value.into()));
        self
    }

    pub(super) fn path(&self) -> &str {
        &self.path
    }

    /// Whether the request has a body with a media type.
    pub(super) fn has_body(&self) -> bool {
        self.headers.iter().any(|(name, _)| *name == CONTENT_TYPE.as_str())
    }

    pub(super) fn without(mut self, name: &str) -> Self {
        self.headers.retain(|(given, _)| *given != name);
        self
    }

    /// Sets the client's address.
    pub(super) fn from(mut self, address: IpAddr) -> Self {
        self.client = Some(address);
        self
    }

    pub(super) fn key(self, key: &str) -> Self {
        self.header(header::IDEMPOTENCY_KEY, key)
    }

    /// Sets a JSON body.
    pub(super) fn json(self, body: &str) -> Self {
        self.header(CONTENT_TYPE.as_str(), "application/json").body(body.to_owned())
    }

    pub(super) fn body(mut self, body: impl Into<Body>) -> Self {
        self.body = body.into();
        self
    }
}

/// A complete reply.
#[derive(Debug, Clone)]
pub(super) struct TestReply {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) body: Vec<u8>,
}

impl TestReply {
    /// The value of a header, or an empty text.
    pub(super) fn header(&self, name: impl AsRef<str>) -> &str {
        self.headers.get(name.as_ref()).map_or("", |value| value.to_str().unwrap())
    }

    pub(super) fn index(&self) -> u64 {
        self.header(header::INDEX).parse().unwrap_or_else(|_| panic!("no index: {self:?}"))
    }

    pub(super) fn text(&self) -> &str {
        std::str::from_utf8(&self.body).unwrap()
    }

    pub(super) fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_else(|e| panic!("{e}: {self:?}"))
    }

    pub(super) fn replayed(&self) -> bool {
        self.header(header::IDEMPOTENT_REPLAYED) == "true"
    }

    /// The problem document of the reply. Fails unless it is complete and has this code and
    /// outcome.
    pub(super) fn problem(&self, code: Code, outcome: Option<WriteOutcome>) -> Problem {
        assert_eq!(self.status, code.status(), "{self:?}");
        assert_eq!(self.header(CONTENT_TYPE.as_str()), CONTENT_TYPE_PROBLEM, "{self:?}");
        let problem: Problem = serde_json::from_slice(&self.body).unwrap();
        assert_eq!(problem.code, code.as_str(), "{problem:?}");
        assert_eq!(problem.status, code.status().as_u16(), "{problem:?}");
        assert_eq!(problem.kind, format!("about:blank#{}", code.as_str()), "{problem:?}");
        assert_eq!((problem.title.as_str(), problem.retryable), (code.title(), code.retryable()));
        assert_eq!(problem.outcome, outcome, "{problem:?}");
        assert!(problem.detail.len() > 10, "the detail is too short: {problem:?}");
        assert_eq!(problem.instance.as_deref(), Some(self.header(header::REQUEST_ID)));
        let retry_after = self.header("retry-after");
        let wanted = matches!(self.status.as_u16(), 429 | 503);
        assert_eq!(!retry_after.is_empty(), wanted, "{self:?}");
        problem
    }
}
