//! A store in memory, mock nodes that serve it and inject failures, and a client of a facade.

use std::{
    collections::{BTreeMap, HashMap},
    net::SocketAddr,
    sync::{
        Arc, Mutex, MutexGuard,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use axum::{
    Router,
    body::{Body, BodyDataStream, Bytes, to_bytes},
    extract::{Request, State},
    response::{IntoResponse, Response},
};
use futures_util::StreamExt;
use http::{HeaderMap, HeaderName, Method, StatusCode, header::HOST};
use pygmy_client::api::{
    ChangeDetails, ChangeDetailsPage, ClusterStatus, Member, ProblemDetails, WriteOutcome, header,
};
use pygmy_harness::ports::free_port;
use pygmy_http::{
    app::App,
    changed_items,
    frames::{Frames, with_frames},
    problem::{ApiError, Code},
    serve::{Limits, serve},
};
use tokio::{net::TcpListener, sync::watch, task::JoinHandle};

use crate::{Facade, Settings};

/// Far longer than any test: if a test reaches it, the expected event never happens.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(30);
/// For limits that do not matter in a test.
pub(crate) const LONG: Duration = Duration::from_secs(600);

/// Waits until a condition holds.
pub(crate) async fn until(what: &str, mut holds: impl AsyncFnMut() -> bool) {
    let waiting = async {
        while !holds().await {
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
    };
    let waited = tokio::time::timeout(TIMEOUT, waiting).await;
    waited.unwrap_or_else(|_| panic!("timed out waiting until {what}"));
}

/// The state of the store, shared by all nodes.
#[derive(Default)]
pub(crate) struct StoreState {
    pub(crate) cluster_id: String,
    pub(crate) term: u64,
    pub(crate) leader: Option<String>,
    pub(crate) members: BTreeMap<String, Member>,
    pub(crate) index: u64,
    pub(crate) stock: BTreeMap<u64, u64>,
    /// The reply to each idempotency key.
    pub(crate) keys: HashMap<String, (StatusCode, String, u64)>,
    pub(crate) sales: Vec<u64>,
    pub(crate) changes: Vec<ChangeDetails>,
    /// Changes up to this index are no longer retained.
    pub(crate) pruned_up_to: u64,
    /// The replies to requests with this method and path, except those that sell.
    pub(crate) scripts: HashMap<(Method, String), Script>,
}

/// A prepared reply. The change feed has no change for it, so a facade learns of it from this reply
/// only.
#[derive(Debug, Clone)]
pub(crate) struct Script {
    pub(crate) status: StatusCode,
    pub(crate) body: String,
    /// Items and the stock that the request sets.
    pub(crate) sets: Vec<(u64, u64)>,
}

/// The failures that a node injects.
#[derive(Debug, Clone, Default)]
pub(crate) struct Behaviour {
    /// Requests with this path prefix are received, and held until this is unset.
    pub(crate) hold: Option<&'static str>,
    /// Requests with this path prefix are applied, and their reply is held until this is unset.
    pub(crate) hold_reply: Option<&'static str>,
    /// Requests with this path prefix fail with this code.
    pub(crate) fail: Option<(&'static str, Code, Option<WriteOutcome>)>,
    /// The number of these failures; `None` for all requests.
    pub(crate) fail_times: Option<usize>,
    /// Replies to requests with this path prefix are truncated.
    pub(crate) truncate: Option<&'static str>,
    /// The node lags behind: it has applied the log up to this index only.
    pub(crate) applied_up_to: Option<u64>,
    pub(crate) not_ready: bool,
    /// The node does not reply to polls and health checks.
    pub(crate) is_silent: bool,
    /// New requests for pages of changes fail.
    pub(crate) refuses_changes: bool,
}

/// A request that a node has received.
#[derive(Debug, Clone)]
pub(crate) struct SeenRequest {
    pub(crate) method: Method,
    pub(crate) target: String,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
}

impl SeenRequest {
    /// Whether it came in a frame: only HTTP/1.1 requires a `Host`.
    pub(crate) fn is_frame(&self) -> bool {
        !self.headers.contains_key(HOST)
    }
}

pub(crate) struct Node {
    pub(crate) name: String,
    pub(crate) address: SocketAddr,
    pub(crate) behaviour: watch::Sender<Behaviour>,
    pub(crate) seen: Mutex<Vec<SeenRequest>>,
    /// The targets of requests for changes, which are not in `seen`.
    pub(crate) followed: Mutex<Vec<String>>,
    changed: watch::Sender<()>,
    shared: Arc<Mutex<StoreState>>,
    serving: Mutex<Option<JoinHandle<()>>>,
    /// Whether it supports frames, from its next start on.
    pub(crate) supports_frames: AtomicBool,
    frames: Mutex<Option<Frames>>,
}

pub(crate) struct Store {
    pub(crate) nodes: Vec<Arc<Node>>,
    shared: Arc<Mutex<StoreState>>,
    changed: watch::Sender<()>,
}

impl Store {
    /// A cluster of members with these names and roles. The first one leads.
    pub(crate) async fn start(members: &[(&str, &[&str])]) -> Self {
        let shared = Arc::new(Mutex::new(StoreState {
            cluster_id: "mock".into(),
            term: 1,
            leader: members.first().map(|(name, _)| (*name).to_owned()),
            index: 10,
            stock: (1..=9).map(|item| (item, 100)).collect(),
            ..StoreState::default()
        }));
        let changed = watch::Sender::new(());
        let mut nodes = Vec::new();
        for (n, (name, roles)) in members.iter().enumerate() {
            // A port that the kernel chooses could go to another test while this node is killed.
            let listener = TcpListener::bind(("127.0.0.1", free_port())).await.unwrap();
            let address = listener.local_addr().unwrap();
            let node = Arc::new(Node {
                name: (*name).to_owned(),
                address,
                behaviour: watch::Sender::new(Behaviour::default()),
                seen: Mutex::default(),
                followed: Mutex::default(),
                changed: changed.clone(),
                shared: Arc::clone(&shared),
                serving: Mutex::default(),
                supports_frames: AtomicBool::new(true),
                frames: Mutex::default(),
            });
            node.serve(listener);
            let member = Member {
                name: (*name).to_owned(),
                id: n as u64 + 1,
                roles: roles.iter().map(|role| (*role).to_owned()).collect(),
                kind: "voter".into(),
                api: address.to_string(),
                peer: "127.0.0.1:1".into(),
                up: true,
                last_heard_ms: Some(1),
                applied_index: None,
                lag: None,
                version: None,
            };
            shared.lock().unwrap().members.insert((*name).to_owned(), member);
            nodes.push(node);
        }
        Self { nodes, shared, changed }
    }

    /// Three members with both roles.
    pub(crate) async fn of_three() -> Self {
        let both: &[&str] = &["catalog", "order"];
        Self::start(&[("n1", both), ("n2", both), ("n3", both)]).await
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, StoreState> {
        self.shared.lock().unwrap()
    }

    /// Changes the leader.
    pub(crate) fn elect(&self, leader: Option<usize>) {
        let mut state = self.state();
        state.term += 1;
        state.leader = leader.map(|n| self.nodes[n].name.clone());
    }

    /// Sells an item without the facade.
    pub(crate) fn sell_elsewhere(&self, item: u64) {
        self.state().sell(item);
        self.changed.send_replace(());
    }

    /// A facade whose only seed is the first member. It has already learned the others.
    pub(crate) async fn facade(&self, change: impl FnOnce(&mut Settings)) -> FacadeClient {
        let mut settings = settings(vec![self.nodes[0].address.to_string()]);
        change(&mut settings);
        let client = FacadeClient::start(settings);
        let names = self.state().members.len();
        until("the facade knows all members", async || client.flags().await.len() == names).await;
        client
    }

    /// The number of requests with this target prefix that each node has received.
    pub(crate) fn counts(&self, path: &str) -> Vec<usize> {
        self.nodes.iter().map(|node| node.requests_to(path).len()).collect()
    }
}

/// Settings without timeouts, unless a test sets them.
pub(crate) fn settings(seeds: Vec<String>) -> Settings {
    Settings {
        seeds,
        deadline: LONG,
        attempt_timeout: LONG,
        read_attempt_timeout: LONG,
        session_wait: LONG,
        poll_interval: Duration::from_millis(20),
        probe_min: Duration::from_millis(10),
        probe_max: Duration::from_millis(50),
        cache_entries: 0,
        ..Settings::default()
    }
}

impl StoreState {
    fn sell(&mut self, item: u64) -> Option<u64> {
        let stock = self.stock.get_mut(&item)?;
        *stock -= 1;
        let left = *stock;
        self.index += 1;
        self.sales.push(item);
        let mut change = ChangeDetails::default();
        change.index = self.index;
        change.kind = "item".into();
        change.id = item;
        change.what = "changed".into();
        self.changes.push(change);
        Some(left)
    }
}

impl Node {
    fn serve(self: &Arc<Self>, listener: TcpListener) {
        let mut app = App::from(Router::new().fallback(handle).with_state(Arc::clone(self)));
        if self.supports_frames.load(Ordering::Relaxed) {
            let (with, frames) = with_frames(app, || false);
            app = with;
            *self.frames.lock().unwrap() = Some(frames);
        }
        let serving = tokio::spawn(async move {
            let never = std::future::pending();
            serve(listener, None, app, Limits::default(), never, LONG).await.unwrap();
        });
        *self.serving.lock().unwrap() = Some(serving);
    }

    /// Closes all connections and refuses new ones.
    pub(crate) async fn kill(&self) {
        self.refuse_http().await;
        drop(self.frames.lock().unwrap().take());
    }

    /// Closes all connections except those for frames, and refuses new ones.
    pub(crate) async fn refuse_http(&self) {
        let serving = self.serving.lock().unwrap().take().expect("it runs");
        serving.abort();
        let _ = serving.await;
    }

    /// Shuts down gracefully: refuses new connections, and answers the pending requests in frames.
    pub(crate) async fn shut_down(&self) {
        let serving = self.serving.lock().unwrap().take().expect("it runs");
        let frames = self.frames.lock().unwrap().take().expect("it supports frames");
        serving.abort();
        let _ = serving.await;
        frames.end(LONG).await;
    }

    /// Starts again at the same address.
    pub(crate) async fn restart(self: &Arc<Self>) {
        let mut listener = None;
        until("the address is free", async || {
            listener = TcpListener::bind(self.address).await.ok();
            listener.is_some()
        })
        .await;
        self.serve(listener.unwrap());
    }

    pub(crate) fn set_behaviour(&self, behaviour: Behaviour) {
        self.behaviour.send_replace(behaviour);
    }

    pub(crate) fn requests_to(&self, path: &str) -> Vec<SeenRequest> {
        let seen = self.seen.lock().unwrap();
        seen.iter().filter(|seen| seen.target.starts_with(path)).cloned().collect()
    }

    fn state(&self) -> MutexGuard<'_, StoreState> {
        self.shared.lock().unwrap()
    }

    /// The index up to which this node has applied the log.
    fn index(&self) -> u64 {
        let applied_up_to = self.behaviour.borrow().applied_up_to.unwrap_or(u64::MAX);
        self.state().index.min(applied_up_to)
    }

    fn cluster(&self) -> ClusterStatus {
        let state = self.state();
        let mut cluster = ClusterStatus::default();
        cluster.cluster_id = state.cluster_id.clone();
        cluster.leader = state.leader.clone();
        cluster.term = state.term;
        cluster.members = state.members.values().cloned().collect();
        cluster
    }

    /// The injected failure of a request, if it has one.
    fn injected_failure(&self, path: &str) -> Option<Response> {
        let mut failure = None;
        self.behaviour.send_if_modified(|behaviour| {
            if let Some((prefix, code, outcome)) = behaviour.fail
                && path.starts_with(prefix)
                && behaviour.fail_times != Some(0)
            {
                behaviour.fail_times = behaviour.fail_times.map(|times| times - 1);
                let error = ApiError::new(code, "injected");
                failure = Some(match outcome {
                    Some(outcome) => error.outcome(outcome),
                    None => error,
                });
            }
            false
        });
        failure.map(IntoResponse::into_response)
    }

    fn write(&self, path: &str, seen: &SeenRequest) -> Response {
        let mut state = self.state();
        if state.leader.is_none() {
            return ApiError::new(Code::NoLeader, "none")
                .outcome(WriteOutcome::NotApplied)
                .into_response();
        }
        let key = seen.headers[header::IDEMPOTENCY_KEY].to_str().unwrap().to_owned();
        if let Some((status, body, index)) = state.keys.get(&key).cloned() {
            return reply(&self.name, index, status, body);
        }
        let (item, status) = match path.strip_prefix("/buy/") {
            Some(item) => (item.trim_end_matches('/').parse().unwrap(), StatusCode::OK),
            None => {
                let order: pygmy_client::api::NewOrderBody =
                    serde_json::from_slice(&seen.body).unwrap();
                (order.lines[0].item.unwrap(), StatusCode::CREATED)
            }
        };
        let (status, body) = match state.sell(item) {
            Some(left) => {
                let body = serde_json::json!({ "Result": "1", "Stock": left.to_string(),
                    "lines": [{ "item": item }] });
                (status, body.to_string())
            }
            None => (StatusCode::NOT_FOUND, "{}".to_owned()),
        };
        let index = state.index;
        state.keys.insert(key, (status, body.clone(), index));
        drop(state);
        self.changed.send_replace(());
        reply(&self.name, index, status, body)
    }

    fn scripted(&self, path: &str, seen: &SeenRequest) -> Option<Response> {
        let mut state = self.state();
        let Script { status, body, sets } =
            state.scripts.get(&(seen.method.clone(), path.to_owned()))?.clone();
        state.index += 1;
        let mut response = reply(&self.name, state.index, status, body);
        if path.ends_with("/hold") {
            let items = changed_items::encode(sets.iter().map(|(item, _)| *item));
            response.headers_mut().insert(changed_items::HEADER, items.unwrap());
        }
        state.stock.extend(sets);
        Some(response)
    }

    fn read(&self, path: &str, seen: &SeenRequest) -> Response {
        let text = |name: HeaderName| seen.headers.get(name).map(|value| value.to_str().unwrap());
        let level = text(header::CONSISTENCY).unwrap_or("linearizable");
        let index = self.index();
        let min_index: u64 = text(header::MIN_INDEX).map_or(0, |text| text.parse().unwrap());
        if level == "session" && min_index > self.state().index {
            return ApiError::new(Code::IndexAhead, "ahead").into_response();
        }
        if level == "session" && min_index > index {
            return ApiError::new(Code::TooStale, "behind").into_response();
        }
        if level == "linearizable" && self.state().leader.is_none() {
            return ApiError::new(Code::NoLeader, "none").into_response();
        }
        let item: u64 = path.trim_matches('/').rsplit('/').next().unwrap().parse().unwrap_or(0);
        let stock = self.state().stock.get(&item).copied();
        let body = serde_json::json!({ "item": item, "stock": stock, "level": level });
        reply(&self.name, index, StatusCode::OK, body.to_string())
    }

    async fn changes(&self, target: &str) -> Response {
        let uri: http::Uri = target.parse().unwrap();
        let value = |name: &str| {
            let pairs = uri.query().unwrap().split('&').filter_map(|pair| pair.split_once('='));
            pairs.filter(|pair| pair.0 == name).map(|pair| pair.1.parse().unwrap()).next()
        };
        let after: u64 = value("after").unwrap_or_else(|| self.index());
        let limit = usize::try_from(value("limit").unwrap()).unwrap();
        let mut changed = self.changed.subscribe();
        let page = || {
            let state = self.state();
            let applied_up_to = self.behaviour.borrow().applied_up_to.unwrap_or(u64::MAX);
            let changes: Vec<ChangeDetails> = state
                .changes
                .iter()
                .filter(|change| change.index > after && change.index <= applied_up_to)
                .take(limit)
                .cloned()
                .collect();
            let next_after = match changes.last() {
                Some(last) if changes.len() == limit => last.index,
                Some(_) | None => state.index.min(applied_up_to).max(after),
            };
            let mut page = ChangeDetailsPage::default();
            page.changes = changes;
            page.next_after = next_after;
            page
        };
        let held = Duration::from_millis(value("wait_ms").unwrap_or(0));
        let _ = tokio::time::timeout(held, async {
            while page().changes.is_empty() && after >= self.state().pruned_up_to {
                changed.changed().await.unwrap();
            }
        })
        .await;
        if after < self.state().pruned_up_to {
            let index = self.index();
            let mut gone = ApiError::new(Code::HistoryGone, "gone").into_response();
            gone.headers_mut().insert(header::INDEX, index.into());
            return gone;
        }
        let page = page();
        let body = serde_json::to_string(&page).unwrap();
        reply(&self.name, page.next_after, StatusCode::OK, body)
    }
}

impl Node {
    /// A live feed with one event for each change.
    fn feed(self: &Arc<Self>, seen: &SeenRequest) -> Response {
        let last_seen = seen.headers.get("last-event-id");
        let after = last_seen.map_or(0, |index| index.to_str().unwrap().parse().unwrap());
        if after < self.state().pruned_up_to {
            return ApiError::new(Code::HistoryGone, "gone").into_response();
        }
        let state = (Arc::clone(self), self.changed.subscribe(), after);
        let events = futures_util::stream::unfold(state, |(node, mut changed, after)| async move {
            loop {
                let next = node.state().changes.iter().find(|change| change.index > after).cloned();
                if let Some(change) = next {
                    let data = serde_json::to_string(&[&change]).unwrap();
                    let event = format!("id: {}\ndata: {data}\n\n", change.index);
                    return Some((Ok::<_, std::io::Error>(event), (node, changed, change.index)));
                }
                changed.changed().await.unwrap();
            }
        });
        let mut response = reply(&self.name, after, StatusCode::OK, String::new());
        *response.body_mut() = Body::from_stream(events);
        response.headers_mut().insert("content-type", "text/event-stream".parse().unwrap());
        response.headers_mut().remove("content-length");
        response
    }
}

async fn handle(State(node): State<Arc<Node>>, request: Request) -> Response {
    let (parts, body) = request.into_parts();
    let target = parts.uri.path_and_query().unwrap().as_str().to_owned();
    let path = parts.uri.path().to_owned();
    let mut behaviour = node.behaviour.subscribe();
    let body = to_bytes(body, usize::MAX).await.unwrap();
    let seen = SeenRequest { method: parts.method, target, headers: parts.headers, body };
    let is_silent = behaviour.borrow().is_silent;
    match path.as_str() {
        "/v1/cluster" if is_silent => std::future::pending().await,
        "/v1/cluster" => {
            let body = serde_json::to_string(&node.cluster()).unwrap();
            return reply(&node.name, node.index(), StatusCode::OK, body);
        }
        "/readyz" => {
            let ready = !behaviour.borrow().not_ready && !is_silent;
            return match ready {
                true => StatusCode::OK.into_response(),
                false => StatusCode::SERVICE_UNAVAILABLE.into_response(),
            };
        }
        "/v1/changes" if seen.headers.get("accept").is_some_and(|a| a == "text/event-stream") => {
            return node.feed(&seen);
        }
        "/v1/changes" if behaviour.borrow().refuses_changes => {
            return StatusCode::SERVICE_UNAVAILABLE.into_response();
        }
        "/v1/changes" => {
            node.followed.lock().unwrap().push(seen.target.clone());
            return node.changes(&seen.target).await;
        }
        // The node does not support frames.
        "/frames" => return StatusCode::NOT_FOUND.into_response(),
        _ => {}
    }
    // A facade must add it to each request.
    if seen.headers[header::CLUSTER_ID] != node.state().cluster_id {
        let error = ApiError::new(Code::NoLeader, "another cluster");
        return error.outcome(WriteOutcome::NotApplied).into_response();
    }
    node.seen.lock().unwrap().push(seen.clone());
    let begins = |prefix: Option<&str>| prefix.is_some_and(|prefix| path.starts_with(prefix));
    if begins(behaviour.borrow().truncate) {
        let broken = futures_util::stream::iter([
            Ok(Bytes::from_static(b"{")),
            Err(std::io::Error::other("injected")),
        ]);
        return Response::builder()
            .header("content-length", 100)
            .body(Body::from_stream(broken))
            .unwrap();
    }
    behaviour.wait_for(|behaviour| !begins(behaviour.hold)).await.unwrap();
    if let Some(failure) = node.injected_failure(&path) {
        return failure;
    }
    let response = match (&seen.method, path.as_str()) {
        (&Method::GET, path) if path.starts_with("/buy/") => node.write(path, &seen),
        (&Method::POST, "/v1/orders") => node.write(&path, &seen),
        (&Method::GET | &Method::HEAD, _) => {
            node.scripted(&path, &seen).unwrap_or_else(|| node.read(&path, &seen))
        }
        _ => node
            .scripted(&path, &seen)
            .unwrap_or_else(|| reply(&node.name, node.index(), StatusCode::OK, "{}".to_owned())),
    };
    behaviour.wait_for(|behaviour| !begins(behaviour.hold_reply)).await.unwrap();
    response
}

fn reply(node: &str, index: u64, status: StatusCode, body: String) -> Response {
    let mut response = (status, body).into_response();
    let headers = response.headers_mut();
    headers.insert(header::NODE, node.parse().unwrap());
    headers.insert(header::INDEX, index.into());
    headers.insert("content-type", "application/json".parse().unwrap());
    response
}

/// A client of a facade, which runs in this process.
pub(crate) struct FacadeClient {
    pub(crate) facade: Arc<Facade>,
    app: App,
}

/// A live feed that a client has received.
pub(crate) struct Feed {
    chunks: BodyDataStream,
    text: String,
}

impl Feed {
    /// The index of the next event; `None` at the end.
    pub(crate) async fn next(&mut self) -> Option<u64> {
        while !self.text.contains("\n\n") {
            let chunk = tokio::time::timeout(TIMEOUT, self.chunks.next()).await;
            let chunk = chunk.expect("the feed continues or ends")?;
            self.text += std::str::from_utf8(&chunk.unwrap()).unwrap();
        }
        let (event, rest) = self.text.split_once("\n\n").unwrap();
        let id = event.lines().find_map(|line| line.strip_prefix("id: ")).unwrap().parse().unwrap();
        self.text = rest.to_owned();
        Some(id)
    }
}

/// A reply that a client has received.
#[derive(Debug)]
pub(crate) struct Reply {
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
}

impl FacadeClient {
    pub(crate) fn start(settings: Settings) -> Self {
        let facade = Facade::start(settings, None);
        Self { app: facade.app(), facade }
    }

    /// Resumes the live feed of changes after an index. Returns the node that serves it and the
    /// feed.
    pub(crate) async fn follow(&self, last_seen: u64) -> (String, Feed) {
        let request = Request::get("/v1/changes")
            .header("accept", "text/event-stream")
            .header("last-event-id", last_seen);
        let response = self.app.answer(request.body(Body::empty()).unwrap());
        let response = tokio::time::timeout(TIMEOUT, response).await.expect("the facade replies");
        assert_eq!(response.status(), 200, "{response:?}");
        let node = response.headers()[header::NODE].to_str().unwrap().to_owned();
        (node, Feed { chunks: response.into_body().into_data_stream(), text: String::new() })
    }

    pub(crate) async fn send(&self, request: Request) -> Reply {
        let response = self.app.answer(request);
        let answered = async {
            let (parts, body) = response.await.into_parts();
            let body = to_bytes(body, usize::MAX).await.unwrap();
            Reply { status: parts.status.as_u16(), headers: parts.headers, body }
        };
        tokio::time::timeout(TIMEOUT, answered).await.expect("the facade replies")
    }

    pub(crate) async fn get(&self, target: &str) -> Reply {
        self.send(Request::get(target).body(Body::empty()).unwrap()).await
    }

    /// The same in a task of its own.
    pub(crate) fn spawn_get(&self, target: &'static str) -> JoinHandle<Reply> {
        let client = Self { facade: Arc::clone(&self.facade), app: self.app.clone() };
        tokio::spawn(async move { client.get(target).await })
    }

    pub(crate) async fn order(&self, item: u64) -> Reply {
        let body = serde_json::json!({ "lines": [{ "item": item, "quantity": 1 }] }).to_string();
        self.send(Request::post("/v1/orders").body(Body::from(body)).unwrap()).await
    }

    pub(crate) async fn flags(&self) -> BTreeMap<String, u8> {
        serde_json::from_slice(&self.get("/heartbeat/").await.body).unwrap()
    }
}

impl Reply {
    pub(crate) fn header(&self, name: impl AsRef<str>) -> Option<&str> {
        self.headers.get(name.as_ref()).map(|value| value.to_str().unwrap())
    }

    pub(crate) fn node(&self) -> &str {
        self.header(header::NODE).unwrap()
    }

    pub(crate) fn json(&self) -> serde_json::Value {
        serde_json::from_slice(&self.body).unwrap()
    }

    pub(crate) fn problem(&self) -> ProblemDetails {
        assert_eq!(self.header("content-type"), Some("application/problem+json"), "{self:?}");
        serde_json::from_slice(&self.body).unwrap()
    }
}
