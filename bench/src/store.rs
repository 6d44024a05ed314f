//! A Pygmy store as a [`Target`], through a facade or directly at its nodes.
//!
//! The generator shares the machine with the store, so it uses hyper's connections without a pool.
//! Each client has its own connections and drives them in its own task. No request is retried.

mod channel;
mod checkout;

use std::{
    cell::{Cell, RefCell},
    fmt::Write as _,
    net::SocketAddr,
    rc::Rc,
    sync::Arc,
    time::{Duration, Instant},
};

use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, Request, Uri, header, uri::PathAndQuery};
use http_body_util::Full;
use pygmy_client::{
    Bearer, Client, ClientError, Failure, Trust, api, request::GetCluster, tls::server_name,
};
use serde::Deserialize;
use tokio::task::JoinSet;

use crate::{
    cart::Carts,
    connection::{Connection, Endpoint, Reply},
    mix::{Items, Kind, Operation},
    prepare::STOCK,
    target::{Fault, Session, Target},
};

/// Time between two requests for the leader's name.
const LEADER_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A Pygmy store under load.
#[derive(Debug)]
pub struct Store {
    members: Rc<Members>,
    timeout: Duration,
    /// Whether writes go to all nodes, as reads do.
    spread_writes: bool,
    /// The items of the carts, if a purchase is a whole checkout.
    cart_items: Option<Items>,
    calls: Calls,
    /// A random number in all idempotency keys, which makes those of different runs distinct.
    run: u64,
    /// The number of created sessions.
    sessions: Cell<u64>,
    /// The task that keeps the leader up to date.
    leader_task: RefCell<JoinSet<()>>,
}

/// The calls that buy a cart.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Calls {
    Checkout,
    MinimalCheckout,
    ChannelOrder,
}

/// The addresses of the store.
#[derive(Debug)]
struct Members {
    names: Vec<String>,
    addresses: Vec<Endpoint>,
    /// The position of the leader, if it is known.
    leader: Cell<Option<usize>>,
}

impl Store {
    /// A store with one address for all requests.
    pub async fn at(url: &str, timeout: Duration) -> Result<Self, ClientError> {
        Self::at_client(&Client::new(url)?, timeout).await
    }

    /// [`Store::at`] with the address and the trusted authorities of a client.
    pub async fn at_client(client: &Client, timeout: Duration) -> Result<Self, ClientError> {
        // Fails unless a store replies.
        client.execute(GetCluster::new()).await?;
        let trust = (client.scheme() == "https").then(|| client.trust());
        let host = client.url().split_once("://").map_or("", |(_, rest)| rest);
        let host = host.split('/').next().unwrap_or(host).to_owned();
        let with_port = if host.rsplit(':').next().is_some_and(|port| port.parse::<u16>().is_ok()) {
            host
        } else {
            format!("{host}:{}", if trust.is_some() { 443 } else { 80 })
        };
        Self::new(&[(String::new(), with_port)], None, trust, client.token(), timeout).await
    }

    /// A store whose nodes get the requests directly. The leader gets writes. Reads are spread over
    /// all nodes by client, those of the first client go to the leader. Nodes that are down are
    /// left out. `url` is the address of any node or of a facade. Call it inside a `LocalSet`.
    ///
    /// Errors: those of [`Client::cluster_status`], and [`ClientError::Unavailable`] if no node
    /// is up.
    pub async fn direct(url: &str, timeout: Duration) -> Result<Self, ClientError> {
        let client = Client::new(url)?;
        Self::direct_client(&client, client.scheme(), timeout).await
    }

    /// [`Store::direct`] with the address and the trusted authorities of a client. `scheme` is
    /// that of the nodes, `http` or `https`.
    pub async fn direct_client(
        client: &Client,
        scheme: &str,
        timeout: Duration,
    ) -> Result<Self, ClientError> {
        let trust = (scheme == "https").then(|| client.trust());
        let begun = Instant::now();
        let cluster = client.execute(GetCluster::new()).await?;
        let up = cluster.members.iter().filter(|member| member.up);
        let members: Vec<_> = up.map(|member| (member.name.clone(), member.api.clone())).collect();
        if members.is_empty() {
            return Err(ClientError::Unavailable {
                url: client.url().to_owned(),
                attempts: 1,
                waited_ms: begun.elapsed().as_millis(),
                last: Failure::Body(
                    "no member is up; check the logs of the nodes, or wait for them with \
                     `pygmy wait`"
                        .to_owned(),
                ),
            });
        }
        let store =
            Self::new(&members, cluster.leader.as_deref(), trust, client.token(), timeout).await?;
        let members = Rc::clone(&store.members);
        store.leader_task.borrow_mut().spawn_local(follow_leader(members));
        Ok(store)
    }

    /// Spreads writes over all nodes, too. Followers forward them to the leader.
    #[must_use]
    pub fn spread_writes(mut self) -> Self {
        self.spread_writes = true;
        self
    }

    /// Makes each [`Kind::Buy`] a whole checkout of its item and further ones of these; see
    /// [`Carts`]. The stock policy of the store must commit units until they are shipped.
    #[must_use]
    pub fn checkouts(mut self, items: Items) -> Self {
        self.cart_items = Some(items);
        self
    }

    /// Lets the writes of [checkouts](Self::checkouts) prefer replies without a body.
    #[must_use]
    pub fn minimal_replies(mut self) -> Self {
        self.calls = Calls::MinimalCheckout;
        self
    }

    /// Replaces each [checkout](Self::checkouts) by the hold and the report of a sales channel. The
    /// channel has items of its own, which [`prepare`](crate::prepare()) creates for this target.
    #[must_use]
    pub fn channel_orders(mut self) -> Self {
        self.calls = Calls::ChannelOrder;
        self
    }

    async fn new(
        members: &[(String, String)],
        leader: Option<&str>,
        trust: Option<&Trust>,
        token: Option<&Bearer>,
        timeout: Duration,
    ) -> Result<Self, ClientError> {
        let (mut names, mut addresses) = (Vec::new(), Vec::new());
        for (name, address) in members {
            let refuse = |reason: String| ClientError::Address { url: address.clone(), reason };
            let found = tokio::net::lookup_host(address).await;
            let mut found = found.map_err(|error| refuse(error.to_string()))?;
            let socket = found.next().ok_or_else(|| refuse("has no address".into()))?;
            let tls = match trust {
                Some(trust) => Some((
                    Arc::new(trust.client_config().map_err(refuse)?),
                    server_name(address).map_err(|error| refuse(error.to_string()))?,
                )),
                None => None,
            };
            addresses.push(Endpoint { socket, tls, token: token.cloned() });
            names.push(name.clone());
        }
        let leader = names.iter().position(|name| Some(name.as_str()) == leader);
        let members = Rc::new(Members { names, addresses, leader: Cell::new(leader) });
        Ok(Self::of(members, timeout))
    }

    /// Any HTTP server, to measure the load generator itself.
    pub fn unchecked(address: SocketAddr, timeout: Duration) -> Self {
        let (names, leader) = (vec![String::new()], Cell::new(None));
        let addresses = vec![Endpoint { socket: address, tls: None, token: None }];
        Self::of(Rc::new(Members { names, addresses, leader }), timeout)
    }

    fn of(members: Rc<Members>, timeout: Duration) -> Self {
        let (run, sessions, leader_task) = (rand::random(), Cell::new(0), RefCell::default());
        Self {
            members,
            timeout,
            spread_writes: false,
            cart_items: None,
            calls: Calls::Checkout,
            run,
            sessions,
            leader_task,
        }
    }

    /// The number of its addresses.
    pub fn node_count(&self) -> usize {
        self.members.addresses.len()
    }
}

/// Requests the leader's name from one node after the other.
async fn follow_leader(members: Rc<Members>) {
    let mut connections: Vec<_> = members.addresses.iter().map(|_| Connection::default()).collect();
    let uri = Uri::from_static("/v1/cluster");
    for node in (0..members.addresses.len()).cycle() {
        tokio::time::sleep(LEADER_POLL_INTERVAL).await;
        let request = request(Method::GET, uri.clone(), None, Bytes::new());
        let reply = connections[node].exchange(&members.addresses[node], request, true);
        let Ok(Ok(reply)) = tokio::time::timeout(LEADER_POLL_INTERVAL, reply).await else {
            continue;
        };
        let Ok(cluster) = serde_json::from_slice::<api::ClusterStatus>(&reply.body) else {
            continue;
        };
        if let Some(name) = cluster.leader {
            members.leader.set(members.names.iter().position(|known| *known == name));
        }
    }
}

impl Target for Store {
    type Session = StoreSession;

    fn session(&self, client: u32) -> StoreSession {
        self.sessions.set(self.sessions.get() + 1);
        StoreSession {
            members: Rc::clone(&self.members),
            connections: self.members.addresses.iter().map(|_| Connection::default()).collect(),
            timeout: self.timeout,
            spread_writes: self.spread_writes,
            carts: self.cart_items.map(|items| Carts::new(items, self.sessions.get())),
            calls: self.calls,
            run: self.run,
            session: self.sessions.get(),
            client,
            index: 0,
            buffer: String::new(),
        }
    }
}

/// A client of a [`Store`].
#[derive(Debug)]
pub struct StoreSession {
    members: Rc<Members>,
    /// One for each address.
    connections: Vec<Connection>,
    timeout: Duration,
    spread_writes: bool,
    carts: Option<Carts>,
    calls: Calls,
    run: u64,
    /// Its number among the sessions of the run, which makes its idempotency keys unique.
    session: u64,
    /// The number of the client, which chooses its node.
    client: u32,
    /// The newest log index of all replies.
    index: u64,
    /// For [`StoreSession::text`], so that its memory is reused.
    buffer: String,
}

impl StoreSession {
    /// Sends a JSON body without an idempotency key, for a load that [`Kind`] does not have.
    pub async fn send(&mut self, method: Method, path: &str, body: String) -> Result<(), Fault> {
        let uri = Uri::try_from(path).map_err(|why| Fault::refusal("bad path", why.to_string()))?;
        self.exchange(request(method, uri, None, body.into()), false).await.map(drop)
    }

    fn request(&mut self, operation: &Operation<'_>) -> Request<Full<Bytes>> {
        let item = operation.item();
        match operation.kind {
            Kind::Buy => {
                let key = self.key(operation.number, 0);
                let body = self.text(|text, _| write_order(text, item));
                request(Method::POST, Uri::from_static("/v1/orders"), Some(key), body)
            }
            Kind::Batch => {
                let body = self.text(|text, session| {
                    text.push_str("{\"atomic\":true,\"orders\":[");
                    for (position, item) in operation.items.iter().enumerate() {
                        text.push_str(if position == 0 { "" } else { "," });
                        write_order(text, *item);
                        // Replaces the closing brace of the order.
                        text.pop();
                        text.push_str(",\"idempotency_key\":\"");
                        session.write_key(text, operation.number, position);
                        text.push_str("\"}");
                    }
                    text.push_str("]}");
                });
                request(Method::POST, Uri::from_static("/v1/orders/batch"), None, body)
            }
            Kind::Put if self.calls == Calls::ChannelOrder => self.put_channel_item(item),
            Kind::Put => {
                let uri = self.uri(format_args!("/v1/items/{item}"));
                let cents = operation.number % 10_000;
                let body = self.text(|text, _| {
                    write(
                        text,
                        format_args!(
                            "{{\"title\":\"Benchmark item {item}\",\"topic\":\"Benchmark\",\
                         \"price_cents\":{cents},\"stock\":{STOCK}}}"
                        ),
                    );
                });
                request(Method::PUT, uri, None, body)
            }
            Kind::Get => self.get(format_args!("/v1/items/{item}")),
            Kind::GetStale => self.get(format_args!("/v1/items/{item}?consistency=stale")),
            Kind::GetSession => {
                let index = self.index;
                self.get(format_args!("/v1/items/{item}?consistency=session&min_index={index}"))
            }
        }
    }

    fn get(&mut self, target: std::fmt::Arguments<'_>) -> Request<Full<Bytes>> {
        request(Method::GET, self.uri(target), None, Bytes::new())
    }

    fn uri(&mut self, target: std::fmt::Arguments<'_>) -> Uri {
        let text = self.text(|text, _| write(text, target));
        Uri::from(PathAndQuery::from_maybe_shared(text).expect("the path is valid"))
    }

    fn key(&mut self, number: u64, position: usize) -> HeaderValue {
        let text = self.text(|text, session| session.write_key(text, number, position));
        HeaderValue::from_maybe_shared(text).expect("a key is visible ASCII")
    }

    fn write_key(&self, text: &mut String, number: u64, position: usize) {
        let Self { run, session, .. } = self;
        write(text, format_args!("bench-{run:016x}-{session}-{number}-{position}"));
    }

    /// Formats a text in a reused buffer.
    fn text(&mut self, write: impl FnOnce(&mut String, &Self)) -> Bytes {
        let mut text = std::mem::take(&mut self.buffer);
        text.clear();
        write(&mut text, self);
        let bytes = Bytes::copy_from_slice(text.as_bytes());
        self.buffer = text;
        bytes
    }

    /// Sends a request to its node. A reply with an error is a fault.
    async fn exchange(
        &mut self,
        request: Request<Full<Bytes>>,
        needs_body: bool,
    ) -> Result<Reply, Fault> {
        let leader = self.members.leader.get();
        let node = match leader {
            Some(leader) if request.method() != Method::GET && !self.spread_writes => leader,
            _ => (leader.unwrap_or(0) + self.client as usize) % self.connections.len(),
        };
        let address = &self.members.addresses[node];
        let reply = self.connections[node].exchange(address, request, needs_body);
        let Ok(reply) = tokio::time::timeout(self.timeout, reply).await else {
            // A late reply must not be read as that of the next request.
            self.connections[node].close();
            let detail = format!("no reply within {} s", self.timeout.as_secs_f64());
            return Err(Fault::outage("timeout", detail));
        };
        let reply = reply?;
        self.index = self.index.max(reply.index);
        if reply.status.is_success() { Ok(reply) } else { Err(reply.fault()) }
    }
}

impl Session for StoreSession {
    async fn perform(&mut self, operation: &Operation<'_>) -> Result<(), Fault> {
        if let (Kind::Buy, Some(carts)) = (operation.kind, &mut self.carts) {
            let cart = carts.fill(operation.item());
            return match self.calls {
                Calls::ChannelOrder => self.channel_order(cart, operation.number).await,
                Calls::Checkout | Calls::MinimalCheckout => {
                    self.checkout(cart, operation.number).await
                }
            };
        }
        let (request, is_batch) = (self.request(operation), operation.kind == Kind::Batch);
        let reply = self.exchange(request, is_batch).await?;
        if is_batch { reply.all_placed(operation.items.len()) } else { Ok(()) }
    }
}

fn write_order(text: &mut String, item: u64) {
    write(text, format_args!("{{\"lines\":[{{\"item\":{item},\"quantity\":1}}]}}"));
}

fn write(text: &mut String, what: std::fmt::Arguments<'_>) {
    text.write_fmt(what).expect("writing to a string cannot fail");
}

fn request(
    method: Method,
    uri: Uri,
    key: Option<HeaderValue>,
    body: Bytes,
) -> Request<Full<Bytes>> {
    let mut headers = HeaderMap::with_capacity(4);
    // Every server answers under this name, also without a token.
    headers.insert(header::HOST, HeaderValue::from_static("localhost"));
    if !body.is_empty() {
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    }
    if let Some(key) = key {
        headers.insert(api::header::IDEMPOTENCY_KEY, key);
    }
    let mut request = Request::new(Full::new(body));
    *request.method_mut() = method;
    *request.uri_mut() = uri;
    *request.headers_mut() = headers;
    request
}

/// The used parts of the reply to a batch.
#[derive(Deserialize)]
struct BatchReply {
    results: Vec<BatchResult>,
}

#[derive(Deserialize)]
struct BatchResult {
    status: String,
    #[serde(default)]
    problem: Option<api::ProblemDetails>,
}

impl Reply {
    fn fault(&self) -> Fault {
        let status = self.status.as_u16();
        let Ok(problem) = serde_json::from_slice::<api::ProblemDetails>(&self.body) else {
            let detail = format!("status {status} without a problem document");
            return Fault { code: status.to_string().into(), detail, is_outage: status >= 500 };
        };
        Fault {
            code: format!("{status} {}", problem.code).into(),
            detail: problem.detail,
            is_outage: status >= 500,
        }
    }

    /// Checks that every order of a batch was placed.
    fn all_placed(&self, orders: usize) -> Result<(), Fault> {
        let reply = serde_json::from_slice::<BatchReply>(&self.body).map_err(|error| {
            Fault::refusal(
                "batch reply",
                format!("the reply to a batch cannot be decoded: {error}"),
            )
        })?;
        if reply.results.len() != orders {
            let found = reply.results.len();
            let detail = format!("a batch of {orders} orders has {found} results");
            return Err(Fault::refusal("batch reply", detail));
        }
        // The order with a problem is the reason why the others were not placed.
        let mut failed = None;
        for BatchResult { status, problem } in reply.results {
            if status != "placed" && (failed.is_none() || problem.is_some()) {
                failed = Some(problem.map_or(status, |problem| problem.code));
            }
        }
        if let Some(code) = failed {
            let detail = format!("a batch was not placed: {code}");
            return Err(Fault::refusal(format!("batch {code}"), detail));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use http::StatusCode;
    use http_body_util::BodyExt;

    use super::*;

    fn batch(body: &str, orders: usize) -> Result<(), Fault> {
        let (status, index) = (StatusCode::OK, 0);
        Reply { status, index, created: 0, body: body.into() }.all_placed(orders)
    }

    #[test]
    fn batch_succeeds_only_as_a_whole() {
        let placed = r#"{"status":"placed","replayed":false,"order":{"id":1}}"#;
        let skipped = r#"{"status":"not_applied","replayed":false}"#;
        let refused = r#"{"status":"refused","replayed":false,"problem":{"type":"t","title":"t",
            "status":409,"detail":"d","code":"out_of_stock","retryable":false}}"#;
        let of = |results: &[&str]| format!("{{\"results\":[{}]}}", results.join(","));
        assert_eq!(batch(&of(&[placed, placed]), 2), Ok(()));
        let fault = batch(&of(&[skipped, refused, skipped]), 3).expect_err("is not placed");
        assert_eq!((fault.code.as_ref(), fault.is_outage), ("batch out_of_stock", false));
        assert_eq!(batch(&of(&[placed]), 2).expect_err("is too short").code, "batch reply");
        assert_eq!(batch("{}", 2).expect_err("is no reply").code, "batch reply");
    }

    #[test]
    fn failures_have_status_and_code() {
        let fault = |status, body: &str| {
            let status = StatusCode::from_u16(status).expect("a status");
            Reply { status, index: 0, created: 0, body: body.into() }.fault()
        };
        let problem = r#"{"type":"t","title":"t","status":409,"detail":"none left",
            "code":"out_of_stock","retryable":false}"#;
        let refused = fault(409, problem);
        assert_eq!((refused.code.as_ref(), refused.is_outage), ("409 out_of_stock", false));
        assert_eq!(refused.detail, "none left");
        let broken = fault(502, "<html>");
        assert_eq!((broken.code.as_ref(), broken.is_outage), ("502", true));
    }

    /// The hand-written requests decode into the types of the API.
    #[tokio::test]
    async fn requests_match_the_api() {
        let address = SocketAddr::from(([127, 0, 0, 1], 9));
        let store = Store::unchecked(address, Duration::from_secs(1));
        let (mut one, mut other) = (store.session(0), store.session(0));
        let operation = |kind| Operation { kind, items: &[7, 8], number: 3 };
        let key = |request: &Request<Full<Bytes>>| {
            request.headers()[api::header::IDEMPOTENCY_KEY].to_str().expect("text").to_owned()
        };
        let bought = one.request(&operation(Kind::Buy));
        assert_eq!((bought.method(), bought.uri().path()), (&Method::POST, "/v1/orders"));
        assert!(pygmy_client::is_key(&key(&bought)));
        let again = other.request(&operation(Kind::Buy));
        assert_ne!(key(&bought), key(&again), "each session has its own keys");
        let body = body_of(bought).await;
        let order: api::NewOrderBody = serde_json::from_slice(&body).expect("an order");
        assert_eq!((order.lines[0].item, order.lines[0].quantity), (Some(7), 1));

        let put = one.request(&operation(Kind::Put));
        assert_eq!((put.method(), put.uri().path()), (&Method::PUT, "/v1/items/7"));
        let item: api::PutItemBody = serde_json::from_slice(&body_of(put).await).expect("an item");
        assert_eq!(item.stock, Some(STOCK));

        let batch = body_of(one.request(&operation(Kind::Batch))).await;
        let batch: serde_json::Value = serde_json::from_slice(&batch).expect("a batch");
        assert_eq!(batch["orders"][1]["lines"][0]["item"], 8);
        assert_ne!(batch["orders"][0]["idempotency_key"], batch["orders"][1]["idempotency_key"]);

        one.index = 42;
        let read = one.request(&operation(Kind::GetSession));
        assert_eq!(read.uri(), "/v1/items/7?consistency=session&min_index=42");
    }

    async fn body_of(request: Request<Full<Bytes>>) -> Bytes {
        request.into_body().collect().await.expect("a body in memory").to_bytes()
    }
}
