//! The server with slow, silent, excess and malformed clients, on real sockets.

use std::{
    net::SocketAddr,
    sync::atomic::{AtomicUsize, Ordering},
};

use axum::{
    Router,
    body::{Body, Bytes},
    extract::Request,
    response::Response,
    routing::{get, post},
};
use futures_util::future::BoxFuture;
use hyper::client::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt, Interest},
    net::{TcpSocket, TcpStream},
    sync::{Notify, oneshot},
    task::JoinHandle,
    time::timeout,
};

use super::*;
use crate::app::{Answer, App};

/// Far longer than any limit below: if a test reaches it, the server did nothing.
const TIMEOUT: Duration = Duration::from_secs(20);
const SHORT: Duration = Duration::from_millis(100);
/// For limits that do not matter in a test.
const LONG: Duration = Duration::from_secs(600);

struct Running {
    address: SocketAddr,
    /// Keeps other tests from getting the port once the server has stopped.
    _port: TcpSocket,
    stop: Option<oneshot::Sender<()>>,
    served: JoinHandle<Result<()>>,
    entered: Arc<AtomicUsize>,
    release: Arc<Notify>,
}

impl Running {
    async fn start(limits: Limits, drain: Duration) -> Self {
        let entered = Arc::new(AtomicUsize::new(0));
        let release = Arc::new(Notify::new());
        let held = {
            let (entered, release) = (Arc::clone(&entered), Arc::clone(&release));
            move || async move {
                entered.fetch_add(1, Ordering::SeqCst);
                release.notified().await;
                "released"
            }
        };
        let app = Router::new()
            .route("/", get(|| async { "hello" }))
            .route("/held", get(held))
            .route("/flood", get(|| async { vec![b'x'; 64 << 20] }))
            .route("/stream", get(|| async { stream(true) }))
            .route("/broken", get(|| async { stream(false) }))
            .route("/endless", get(|| async { endless() }))
            .route("/length", post(|body: Bytes| async move { body.len().to_string() }));
        let port = TcpSocket::new_v4().unwrap();
        port.set_reuseaddr(true).unwrap();
        port.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let address = port.local_addr().unwrap();
        let listener = TcpListener::bind(address).await.unwrap();
        let (stop, stopped) = oneshot::channel::<()>();
        let stopped = async move {
            let _ = stopped.await;
        };
        let served = tokio::spawn(serve(listener, None, app, limits, stopped, drain));
        Self { address, stop: Some(stop), served, entered, release, _port: port }
    }

    async fn connect(&self) -> TcpStream {
        TcpStream::connect(self.address).await.unwrap()
    }

    async fn send(&self, bytes: &[u8]) -> TcpStream {
        let mut stream = self.connect().await;
        stream.write_all(bytes).await.unwrap();
        stream
    }

    async fn wait_entered(&self, count: usize) {
        while self.entered.load(Ordering::SeqCst) < count {
            tokio::task::yield_now().await;
        }
    }

    fn stop(&mut self) {
        self.stop.take().unwrap().send(()).unwrap();
    }

    async fn ended(self) {
        timeout(TIMEOUT, self.served).await.expect("the server ends").unwrap().unwrap();
    }
}

/// A body of unknown length. It fails halfway unless `is_complete`.
fn stream(is_complete: bool) -> axum::body::Body {
    let last = if is_complete { Ok("complete") } else { Err(Error::other("injected")) };
    axum::body::Body::from_stream(futures_util::stream::iter([Ok("it is "), last]))
}

fn endless() -> axum::body::Body {
    let chunk = || Ok::<_, Error>(vec![b'x'; 64 << 10]);
    axum::body::Body::from_stream(futures_util::stream::repeat_with(chunk))
}

fn http2_client() -> reqwest::Client {
    reqwest::Client::builder()
        .tls_certs_only([])
        .http2_prior_knowledge()
        .no_proxy()
        .build()
        .unwrap()
}

fn long_limits() -> Limits {
    Limits {
        first_byte_timeout: LONG,
        header_timeout: LONG,
        idle_timeout: LONG,
        body_timeout: LONG,
        write_timeout: LONG,
        ..Limits::default()
    }
}

/// Everything until the server closes or resets the connection.
async fn read_all(mut stream: TcpStream) -> String {
    let mut bytes = Vec::new();
    let read = timeout(TIMEOUT, stream.read_to_end(&mut bytes)).await;
    let _reset_is_an_end_too = read.expect("the server closes the connection");
    String::from_utf8(bytes).unwrap()
}

/// One reply on a connection that stays open. `end` is the end of its body.
async fn read_until(stream: &mut TcpStream, end: &str) -> String {
    let mut text = String::new();
    while !text.ends_with(end) {
        let mut buf = [0; 4096];
        let read = timeout(TIMEOUT, stream.read(&mut buf)).await.expect("a reply").unwrap();
        assert!(read > 0, "the server closed after {text:?}");
        text.push_str(std::str::from_utf8(&buf[..read]).unwrap());
    }
    text
}

fn problem_code(reply: &str) -> String {
    let (head, body) = reply.split_once("\r\n\r\n").expect("a head");
    let head = head.to_ascii_lowercase();
    assert!(head.contains("content-type: application/problem+json"), "{reply}");
    assert!(head.contains("x-request-id: "), "{reply}");
    let problem: pygmy_client::api::ProblemDetails = serde_json::from_str(body).unwrap();
    assert!(problem.instance.is_some());
    assert!(head.starts_with(&format!("http/1.1 {}", problem.status)), "{reply}");
    problem.code
}

#[tokio::test]
async fn silent_connection_is_closed() {
    let server = Running::start(Limits { first_byte_timeout: SHORT, ..long_limits() }, LONG).await;
    assert_eq!(read_all(server.connect().await).await, "");
}

#[tokio::test]
async fn incomplete_header_section_is_aborted() {
    let server = Running::start(Limits { header_timeout: SHORT, ..long_limits() }, LONG).await;
    // The second looks like the start of HTTP/2, for which hyper waits without a timeout.
    for start in [&b"GET / HTTP/1.1\r\nhost: x\r\n"[..], b"PRI * HT", b"G"] {
        assert_eq!(read_all(server.send(start).await).await, "", "{start:?}");
    }
}

#[tokio::test]
async fn slow_header_section_is_aborted() {
    let server = Running::start(Limits { header_timeout: SHORT, ..long_limits() }, LONG).await;
    let mut stream = server.send(b"GET / HTTP/1.1\r\n").await;
    let aborted = async {
        while stream.write_all(b"a: b\r\n").await.is_ok() {
            tokio::time::sleep(SHORT / 10).await;
        }
    };
    timeout(TIMEOUT, aborted).await.expect("slow headers do not keep a connection open");
}

#[tokio::test]
async fn second_slow_header_section_is_aborted() {
    let server = Running::start(Limits { header_timeout: SHORT, ..long_limits() }, LONG).await;
    let mut stream = server.send(b"GET / HTTP/1.1\r\nhost: x\r\n\r\n").await;
    read_until(&mut stream, "hello").await;
    stream.write_all(b"GET / HTT").await.unwrap();
    assert_eq!(read_all(stream).await, "");
}

#[tokio::test]
async fn idle_connection_ends_after_idle_timeout() {
    let limits = Limits { header_timeout: SHORT, idle_timeout: 20 * SHORT, ..long_limits() };
    let server = Running::start(limits, LONG).await;
    let mut stream = server.send(b"GET / HTTP/1.1\r\nhost: x\r\n\r\n").await;
    read_until(&mut stream, "hello").await;
    tokio::time::sleep(2 * SHORT).await;
    stream.write_all(b"GET / HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
    read_until(&mut stream, "hello").await;
    assert_eq!(read_all(stream).await, "");
}

#[tokio::test]
async fn body_with_long_pause_fails_request() {
    let server = Running::start(Limits { body_timeout: SHORT, ..long_limits() }, LONG).await;
    let start =
        b"POST /length HTTP/1.1\r\nhost: x\r\nconnection: close\r\ncontent-length: 9\r\n\r\nab";
    let reply = read_all(server.send(start).await).await;
    assert!(reply.starts_with("HTTP/1.1 4"), "{reply}");
}

#[tokio::test]
async fn slow_body_fails_request() {
    let limits = Limits { body_timeout: 5 * SHORT, body_rate_min: 1000, ..long_limits() };
    let server = Running::start(limits, LONG).await;
    let head = b"POST /length HTTP/1.1\r\nhost: x\r\ncontent-length: 1000000\r\n\r\n";
    let (mut input, mut output) = server.send(head).await.into_split();
    // Far below the lowest rate, and without a long pause.
    let slow_body = async {
        while output.write_all(b"x").await.is_ok() {
            tokio::time::sleep(SHORT / 5).await;
        }
    };
    let mut status = [0; 10];
    tokio::select! {
        read = timeout(TIMEOUT, input.read_exact(&mut status)) => {
            read.expect("the request fails").expect("a reply");
        }
        () = slow_body => panic!("closed without a reply"),
    }
    assert_eq!(&status, b"HTTP/1.1 4");
}

#[tokio::test]
async fn unread_http2_stream_closes_connection() {
    let server = Running::start(Limits { write_timeout: SHORT, ..long_limits() }, LONG).await;
    let stream = TokioIo::new(server.connect().await);
    let handshake = http2::handshake(TokioExecutor::new(), stream);
    let (mut sender, connection) = handshake.await.unwrap();
    let connection = tokio::spawn(connection);
    let request = |path: &str| {
        let uri = format!("http://{}{path}", server.address);
        Request::get(uri).body(Body::empty()).unwrap()
    };
    let unread = sender.send_request(request("/flood")).await.unwrap();
    assert_eq!(unread.status(), 200);
    timeout(TIMEOUT, connection).await.expect("the connection ends").unwrap().ok();
    // A client that reads gets all chunks.
    let client = http2_client();
    let reply = client.get(format!("http://{}/flood", server.address)).send().await.unwrap();
    assert_eq!(reply.bytes().await.unwrap().len(), 64 << 20);
}

#[tokio::test]
async fn unread_last_http2_chunk_closes_connection() {
    let server = Running::start(Limits { write_timeout: SHORT, ..long_limits() }, LONG).await;
    let mut client = http2::Builder::new(TokioExecutor::new());
    // The reply is one chunk of 5 bytes.
    client.initial_stream_window_size(4);
    let (mut sender, connection) =
        client.handshake(TokioIo::new(server.connect().await)).await.unwrap();
    let connection = tokio::spawn(connection);
    let request = Request::get(format!("http://{}/", server.address)).body(Body::empty());
    let _unread = sender.send_request(request.unwrap()).await.unwrap();
    timeout(TIMEOUT, connection).await.expect("the connection ends").unwrap().ok();
}

#[tokio::test]
async fn unread_reply_aborts_connection() {
    let server = Running::start(Limits { write_timeout: SHORT, ..long_limits() }, LONG).await;
    let mut stream = server.send(b"GET /flood HTTP/1.1\r\nhost: x\r\n\r\n").await;
    // The client reads nothing. A write fails after the server has aborted the connection.
    let aborted = async {
        while stream.write_all(b"GET / HTTP/1.1\r\nhost: x\r\n\r\n").await.is_ok() {
            tokio::time::sleep(SHORT / 10).await;
        }
    };
    timeout(TIMEOUT, aborted).await.expect("the server aborts the connection");
}

/// With longer chunks the write buffer of a connection would grow beyond 32 KiB.
#[tokio::test]
async fn http1_chunks_are_short() {
    let server = Running::start(long_limits(), LONG).await;
    let mut stream = server.send(b"GET /endless HTTP/1.1\r\nhost: x\r\n\r\n").await;
    let mut start = vec![0; 40 << 10];
    timeout(TIMEOUT, stream.read_exact(&mut start)).await.unwrap().unwrap();
    let longest = start.split(|byte| *byte == b'\n').map(<[u8]>::len).max().unwrap();
    assert!(longest < 8 << 10, "{longest}");
}

#[tokio::test]
async fn large_header_section_gets_problem() {
    let limits = Limits { header_bytes_max: 8192, header_count_max: 20, ..long_limits() };
    let server = Running::start(limits, LONG).await;
    let long = |bytes| format!("a: {}\r\n", "x".repeat(bytes));
    let many = |count| (0..count).map(|n| format!("h{n}: x\r\n")).collect::<String>();
    // hyper refuses sections of more than 1.5 times the limit, and the server shorter ones.
    for headers in [long(9_000), long(100_000), many(30), many(200)] {
        let request = format!("GET / HTTP/1.1\r\nhost: x\r\nconnection: close\r\n{headers}\r\n");
        let reply = read_all(server.send(request.as_bytes()).await).await;
        assert_eq!(problem_code(&reply), "headers_too_large");
    }
    let request = format!("GET / HTTP/1.1\r\nhost: x\r\nconnection: close\r\n{}\r\n", many(10));
    assert!(read_all(server.send(request.as_bytes()).await).await.ends_with("hello"));
}

#[tokio::test]
async fn malformed_request_gets_problem() {
    let server = Running::start(long_limits(), LONG).await;
    let reply = read_all(server.send(b"\x16\x03\x01 nonsense\r\n\r\n").await).await;
    assert_eq!(problem_code(&reply), "malformed");
}

#[tokio::test]
async fn excess_connection_is_refused_until_one_ends() {
    let server = Running::start(Limits { max_connections: 1, ..long_limits() }, LONG).await;
    let mut first = server.send(b"GET / HTTP/1.1\r\nhost: x\r\n\r\n").await;
    read_until(&mut first, "hello").await;
    let reply = read_all(server.send(b"GET / HTTP/1.1\r\nhost: x\r\n\r\n").await).await;
    assert_eq!(problem_code(&reply), "overloaded");
    assert!(reply.contains("retry-after: "), "{reply}");
    let retry = b"POST / HTTP/1.1\r\nhost: x\r\nidempotency-key: k\r\npygmy-retry-since: 5\r\n\r\n";
    let reply = read_all(server.send(retry).await).await;
    assert!(reply.contains(r#""outcome":"unknown""#), "{reply}");
    drop(first);
    let served = async {
        loop {
            let request = b"GET / HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n";
            if read_all(server.send(request).await).await.ends_with("hello") {
                return;
            }
        }
    };
    timeout(TIMEOUT, served).await.expect("the permit is returned");
}

#[tokio::test]
async fn stop_completes_requests_and_closes_idle_connections() {
    let mut server = Running::start(long_limits(), LONG).await;
    let mut idle = server.send(b"GET / HTTP/1.1\r\nhost: x\r\n\r\n").await;
    read_until(&mut idle, "hello").await;
    let busy = server.send(b"GET /held HTTP/1.1\r\nhost: x\r\n\r\n").await;
    server.wait_entered(1).await;
    server.stop();
    assert_eq!(read_all(idle).await, "");
    assert!(TcpStream::connect(server.address).await.is_err(), "the listener is closed");
    server.release.notify_one();
    assert!(read_all(busy).await.ends_with("released"));
    server.ended().await;
}

#[tokio::test]
async fn stop_closes_requests_after_drain_timeout() {
    let mut server = Running::start(long_limits(), SHORT).await;
    let busy = server.send(b"GET /held HTTP/1.1\r\nhost: x\r\n\r\n").await;
    server.wait_entered(1).await;
    server.stop();
    assert_eq!(read_all(busy).await, "");
    server.ended().await;
}

#[tokio::test]
async fn http2_is_served_on_the_same_port() {
    let server = Running::start(long_limits(), LONG).await;
    let client = http2_client();
    let reply = client.get(format!("http://{}/", server.address)).send().await.unwrap();
    assert_eq!(reply.version(), http::Version::HTTP_2);
    assert_eq!(reply.text().await.unwrap(), "hello");
}

#[tokio::test]
async fn reply_to_head_has_no_body_on_http2() {
    /// Unlike a router, it does not look at the method.
    struct Hello;
    impl Answer for Hello {
        fn answer(&self, _: Request) -> BoxFuture<'static, Response> {
            Box::pin(async { Response::new("hello".into()) })
        }
    }
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    tokio::spawn(serve(
        listener,
        None,
        App::new(Hello),
        long_limits(),
        std::future::pending(),
        LONG,
    ));
    let reply = http2_client().head(url).send().await.unwrap();
    assert_eq!(reply.headers()["content-length"], "5");
    assert_eq!(reply.text().await.unwrap(), "");
}

/// Over HTTP/1.0 a reply of unknown length ends with the connection.
#[tokio::test]
async fn truncated_reply_ends_with_a_reset() {
    let server = Running::start(Limits { write_timeout: SHORT, ..long_limits() }, LONG).await;
    let read = async |path: &str| {
        let mut stream = server.send(format!("GET {path} HTTP/1.0\r\n\r\n").as_bytes()).await;
        let mut bytes = Vec::new();
        let read = timeout(TIMEOUT, stream.read_to_end(&mut bytes)).await;
        read.expect("the connection ends").map(|_| String::from_utf8(bytes).unwrap())
    };
    assert!(read("/stream").await.unwrap().ends_with("it is complete"));
    assert!(read("/").await.unwrap().ends_with("hello"));
    let reset = read("/broken").await.expect_err("the reply is truncated");
    assert_eq!(reset.kind(), ErrorKind::ConnectionReset);
    // The client reads nothing until the server has aborted the connection.
    let paused = server.send(b"GET /endless HTTP/1.0\r\n\r\n").await;
    let reset = timeout(TIMEOUT, paused.ready(Interest::ERROR)).await;
    assert!(reset.expect("the connection is reset").unwrap().is_error());
}

#[tokio::test]
async fn request_needs_one_host() {
    let server = Running::start(long_limits(), LONG).await;
    for hosts in ["", "host: x\r\nhost: x\r\n", "host: a b\r\n"] {
        let request = format!("GET / HTTP/1.1\r\nconnection: close\r\n{hosts}\r\n");
        assert_eq!(
            problem_code(&read_all(server.send(request.as_bytes()).await).await),
            "malformed"
        );
    }
}
