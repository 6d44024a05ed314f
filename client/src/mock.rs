//! A scripted store on a port of its own, for tests.

use std::{
    collections::{BTreeMap, VecDeque},
    convert::Infallible,
    sync::{Arc, Mutex},
};

use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, Request, Response};
use http_body_util::{BodyExt, Full};
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpSocket};

use crate::{Client, ClientError, api::header, send::Call};

impl Client {
    /// Sends any write as the typed calls do. An empty body is none.
    #[doc(hidden)]
    pub async fn write_any(
        &self,
        method: Method,
        path: &str,
        body: &[u8],
        key: &str,
    ) -> Result<(), ClientError> {
        let (path, query) = path.split_once('?').map_or((path, None), |(a, b)| (a, Some(b)));
        let mut url = self.path(&path.split('/').skip(1).collect::<Vec<_>>());
        url.set_query(query);
        let (body, key) = ((!body.is_empty()).then(|| body.to_vec()), Some(key.to_owned()));
        let mut headers = HeaderMap::new();
        if path == "/v1/orders/batch" {
            headers.insert(header::KEY_MADE, HeaderValue::from_static("true"));
        }
        self.send(Call { method, url, headers, body, key }, None).await?;
        Ok(())
    }
}

/// A received request.
#[derive(Debug, Clone)]
pub struct MockRequest {
    /// Method and target, as in `GET /v1/items?limit=1`.
    pub line: String,
    /// The headers, by names in lower case.
    pub headers: BTreeMap<String, String>,
    /// The JSON body; null if it is empty or no JSON.
    pub body: Value,
}

/// A scripted reply.
#[derive(Debug, Clone)]
pub struct MockReply {
    status: u16,
    headers: Vec<(&'static str, String)>,
    body: Vec<u8>,
}

impl MockReply {
    /// A JSON body.
    pub fn json(status: u16, body: impl serde::Serialize) -> Self {
        Self { status, headers: Vec::new(), body: serde_json::to_vec(&body).expect("serializes") }
    }

    /// A body that is a string.
    pub fn text(status: u16, body: &str) -> Self {
        Self { status, headers: Vec::new(), body: body.into() }
    }

    /// A binary body.
    pub fn bytes(status: u16, body: Vec<u8>) -> Self {
        Self { status, headers: Vec::new(), body }
    }

    /// A problem document with the fields that every problem has.
    pub fn problem(status: u16, code: &str, outcome: Option<&str>, retryable: bool) -> Self {
        Self::problem_with(status, code, outcome, retryable, json!({}))
    }

    /// A problem document with additional fields.
    pub fn problem_with(
        status: u16,
        code: &str,
        outcome: Option<&str>,
        retryable: bool,
        more: Value,
    ) -> Self {
        let mut body = json!({
            "type": format!("about:blank#{code}"), "title": code, "status": status,
            "detail": format!("this is {code}"), "code": code, "retryable": retryable,
        });
        let fields = body.as_object_mut().expect("an object");
        fields.extend(outcome.map(|outcome| ("outcome".to_owned(), outcome.into())));
        fields.extend(more.as_object().expect("an object").clone());
        Self::json(status, body)
    }

    /// Adds a header.
    #[must_use]
    pub fn with(mut self, header: &'static str, value: impl ToString) -> Self {
        self.headers.push((header, value.to_string()));
        self
    }

    fn into_response(self) -> Response<Full<Bytes>> {
        let reply = Response::builder().status(self.status).header(header::NODE, "mock");
        let reply =
            self.headers.iter().fold(reply, |reply, (name, value)| reply.header(*name, value));
        reply.body(Full::from(self.body)).expect("a response")
    }
}

/// A running store; it stops with the runtime of the test.
pub struct Mock {
    /// Its address.
    pub url: String,
    seen: Arc<Mutex<Vec<MockRequest>>>,
}

impl Mock {
    /// Starts a store that replies to each request with the result of `answer`.
    pub async fn start(answer: impl Fn(&MockRequest) -> MockReply + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("binds");
        let url = format!("http://{}", listener.local_addr().expect("has an address"));
        let seen = Arc::new(Mutex::new(Vec::new()));
        let log = seen.clone();
        let answer = Arc::new(answer);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let (log, answer) = (log.clone(), answer.clone());
                let service = service_fn(move |request| {
                    let (log, answer) = (log.clone(), answer.clone());
                    async move {
                        let request = receive(request).await;
                        // The client's own check, which no script expects.
                        if request.line.starts_with("HEAD ") && request.line.ends_with("/livez") {
                            return Ok(MockReply::text(200, "").into_response());
                        }
                        let reply = answer(&request);
                        log.lock().expect("not poisoned").push(request);
                        Ok::<_, Infallible>(reply.into_response())
                    }
                });
                let connection =
                    http1::Builder::new().serve_connection(TokioIo::new(stream), service);
                tokio::spawn(connection);
            }
        });
        Self { url, seen }
    }

    /// Starts a store that sends these replies one after the other, and repeats the last one.
    pub async fn script(replies: Vec<MockReply>) -> Self {
        let replies = Mutex::new(VecDeque::from(replies));
        Self::start(move |_| {
            let mut replies = replies.lock().expect("not poisoned");
            match replies.len() {
                1 => replies[0].clone(),
                _ => replies.pop_front().expect("a script is not empty"),
            }
        })
        .await
    }

    /// The received requests.
    pub fn seen(&self) -> Vec<MockRequest> {
        self.seen.lock().expect("not poisoned").clone()
    }
}

/// An address that refuses connections. Its port stays bound until the process ends, because the
/// kernel could give a released port to the mock of another test.
pub fn closed_address() -> String {
    static BOUND: Mutex<Vec<TcpSocket>> = Mutex::new(Vec::new());
    let socket = TcpSocket::new_v4().expect("a socket");
    socket.bind(([127, 0, 0, 1], 0).into()).expect("binds");
    let address = socket.local_addr().expect("has an address");
    BOUND.lock().expect("not poisoned").push(socket);
    address.to_string()
}

async fn receive(request: Request<Incoming>) -> MockRequest {
    let (parts, body) = request.into_parts();
    let body = body.collect().await.expect("a whole body").to_bytes();
    let text = |value: &http::HeaderValue| value.to_str().expect("ASCII").to_owned();
    MockRequest {
        line: format!("{} {}", parts.method, parts.uri),
        headers: parts.headers.iter().map(|(name, v)| (name.to_string(), text(v))).collect(),
        body: serde_json::from_slice(&body).unwrap_or(Value::Null),
    }
}

/// The JSON form of an item.
pub fn item(id: u64, title: &str, stock: u64) -> Value {
    json!({
        "id": id, "title": title, "topic": "Misc", "price_cents": 1999,
        "stock": stock, "reserved": 0, "available": stock, "version": 40 + id,
        "created_at": "2025-01-02T03:04:05Z", "updated_at": "2025-01-02T03:04:05Z",
    })
}

/// The JSON form of an order with one line.
pub fn order(id: u64, item: u64) -> Value {
    json!({
        "id": id, "lines": [{"item": item, "title": "RPCs for \
        Dummies", "quantity": 1, "unit_price_cents": 1999}],
        "total_cents": 1999, "status": "placed", "placed_at": "2025-01-02T03:04:05Z", "index": 77,
    })
}
