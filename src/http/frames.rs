//! Requests and replies as frames: how a facade forwards short ones, which are nearly all.
//!
//! As HTTP each request costs both sides several system calls, and headers to write and to parse.
//! Frames of many clients share system calls. The connection starts as an HTTP upgrade (RFC 9110,
//! section 7.8) at [`PATH`]. The requests on it are answered by the same app as all others. Long
//! bodies, and those of unknown length, are sent by HTTP.

mod codec;
mod unwritten;

use std::{
    net::SocketAddr,
    sync::{Arc, atomic::AtomicUsize},
    time::Duration,
};

use axum::{
    extract::{ConnectInfo, Request},
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use futures_util::{FutureExt, future::BoxFuture};
use http::{
    HeaderValue, StatusCode, Uri,
    header::{CONNECTION, UPGRADE},
};
use http_body_util::{BodyExt, Limited};
use hyper::{body::Body as _, upgrade::OnUpgrade};
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use pygmy_base::link::{self, Limits, Writes};
use tokio::{sync::watch, task::JoinSet};

pub use self::codec::{decode_reply, decode_request, encode_reply, encode_request};
use self::unwritten::{CountedStream, Unwritten};
use crate::{
    access::sends_token,
    anonymous::proxy_header,
    app::{Answer, App},
    chunks::Chunks,
    endpoints::paths,
    is_write,
    problem::{ApiError, Code},
    reply_budget,
};

/// The path of the upgrade.
pub const PATH: &str = "/frames";

/// The protocol of the upgrade.
pub const PROTOCOL: &str = "pygmy-frames/1";

/// Requests with a longer body are sent by HTTP, because others would wait behind it.
pub const REQUEST_BODY_MAX: usize = 256 << 10;

/// The same for reads with a longer reply.
pub const REPLY_BODY_MAX: u64 = 1 << 20;

/// The longest frame of a request, with its headers and its target.
const REQUEST_BYTES_MAX: usize = 2 * REQUEST_BODY_MAX;

/// Writes with a longer body are sent by HTTP. The reply to a batch may be 40 times as long. If it
/// did not fit into a frame, the write would be repeated, and its reply would be marked as a
/// replay.
pub const WRITE_BODY_MAX: usize = 64 << 10;

/// The longest frame of a reply.
pub const REPLY_BYTES_MAX: usize = 8 << 20;

/// The most requests in flight on one connection, until their replies are written. The default
/// limit of a node is lower: it refuses requests, which is better than to leave them unread.
const REQUESTS_MAX: usize = 1 << 13;

/// The most connections for frames. A facade opens one to each node, and uses HTTP if it is
/// refused.
const CONNECTIONS_MAX: usize = 256;

/// The connections for frames of one listener. They are closed when this and the app are dropped.
pub struct Frames(Arc<Shared>);

struct Shared {
    app: App,
    requires_token: Box<dyn Fn() -> bool + Send + Sync>,
    stopping: watch::Sender<bool>,
    connections: Mutex<JoinSet<()>>,
    /// The bytes of the unwritten answers on all connections.
    unwritten: Arc<AtomicUsize>,
}

/// Wraps an app so that it also accepts requests as frames.
///
/// If the app requires tokens, the upgrade needs one, too, so that anonymous clients cannot use up
/// the connections. Each request still carries its own token.
pub fn with_frames(
    app: App,
    requires_token: impl Fn() -> bool + Send + Sync + 'static,
) -> (App, Frames) {
    let requires_token = Box::new(requires_token);
    let (connections, unwritten) = Default::default();
    let stopping = watch::Sender::new(false);
    let shared = Arc::new(Shared { app, requires_token, stopping, connections, unwritten });
    (App::new(FrameUpgrade(Arc::clone(&shared))), Frames(shared))
}

/// Answers the upgrade, and leaves all other requests to the app.
struct FrameUpgrade(Arc<Shared>);

impl Answer for FrameUpgrade {
    fn answer(&self, request: Request) -> BoxFuture<'static, Response> {
        match request.uri().path() == PATH {
            true => open(Arc::clone(&self.0), request).boxed(),
            false => self.0.app.answer(request),
        }
    }
}

impl Frames {
    /// Sends GOAWAY, so that facades use other nodes, and waits for the pending replies. Closes the
    /// remaining connections after `within`. Must be called after the listener is closed.
    pub async fn end(self, within: Duration) {
        self.0.stopping.send_replace(true);
        let mut connections = std::mem::take(&mut *self.0.connections.lock());
        let ended = async { while connections.join_next().await.is_some() {} };
        if tokio::time::timeout(within, ended).await.is_err() {
            tracing::warn!(
                left = connections.len(),
                "closing connections for frames with pending requests"
            );
        }
    }
}

async fn open(frames: Arc<Shared>, mut request: Request) -> Response {
    let is_requested = request.headers().get(UPGRADE).is_some_and(|protocol| protocol == PROTOCOL);
    let upgrade = request.extensions_mut().remove::<OnUpgrade>();
    let Some(upgrade) = upgrade.filter(|_| is_requested) else {
        return frames.app.answer(request).await;
    };
    let peer = request.extensions().get::<ConnectInfo<SocketAddr>>().copied();
    // The requests in the frames would not show that their connection has passed a proxy.
    let headers = request.headers();
    if (frames.requires_token)() || sends_token(headers) || proxy_header(headers).is_some() {
        *request.uri_mut() = Uri::from_static(paths::IDENTITY);
        let identity = frames.app.answer(request).await;
        if identity.status() != StatusCode::OK {
            return identity;
        }
    }
    let mut connections = frames.connections.lock();
    while connections.try_join_next().is_some() {}
    if connections.len() >= CONNECTIONS_MAX {
        let detail = "This node has reached its limit of connections for frames. Use HTTP.";
        return ApiError::new(Code::Overloaded, detail).into_response();
    }
    let (app, mut stopping) = (frames.app.clone(), frames.stopping.subscribe());
    let unwritten = Unwritten::new(Arc::clone(&frames.unwritten));
    connections.spawn(async move {
        let stream = match upgrade.await {
            Ok(stream) => CountedStream::new(TokioIo::new(stream), Arc::clone(&unwritten)),
            Err(error) => return tracing::debug!(%error, "cannot upgrade a connection"),
        };
        let answer =
            |frame: Bytes| Some(answer(app.clone(), frame, peer, Arc::clone(&unwritten)).boxed());
        let limits = Limits {
            calls_max: REQUESTS_MAX,
            call_bytes_max: REQUEST_BYTES_MAX,
            answer_bytes_max: REPLY_BYTES_MAX,
            writes: Writes::Coalesced,
        };
        // The channel closes when the node is dropped.
        let stopped = async { drop(stopping.wait_for(|stopping| *stopping).await) };
        link::serve(stream, limits, stopped, answer).await;
    });
    drop(connections);
    let mut response = StatusCode::SWITCHING_PROTOCOLS.into_response();
    response.headers_mut().insert(CONNECTION, HeaderValue::from_static("upgrade"));
    response.headers_mut().insert(UPGRADE, HeaderValue::from_static(PROTOCOL));
    response
}

/// Answers a request in a frame.
///
/// Errors: why it is not possible as a frame. The caller can repeat a read by HTTP, and a write
/// with its idempotency key.
async fn answer(
    app: App,
    frame: Bytes,
    peer: Option<ConnectInfo<SocketAddr>>,
    unwritten: Arc<Unwritten>,
) -> Result<Vec<u8>, Vec<u8>> {
    let mut request =
        decode_request(&frame).ok_or_else(|| b"the frame is not a request".to_vec())?;
    let is_read = !is_write(request.method(), request.uri().path());
    if let Some(peer) = peer {
        request.extensions_mut().insert(peer);
    }
    let reply = encode_response(&mut app.answer(request).await, is_read).await?;
    let reply = match unwritten.has_room(reply.len(), is_read) {
        true => reply,
        false if is_read => return Err(b"too many answers are unread".to_vec()),
        // The write may have been applied, and only a reply can say so.
        false => encode_response(&mut reply_budget::refusal(true).into_response(), false).await?,
    };
    unwritten.add(reply.len());
    Ok(reply)
}

async fn encode_response(response: &mut Response, is_read: bool) -> Result<Vec<u8>, Vec<u8>> {
    if is_read && response.body().size_hint().exact().is_none_or(|length| length > REPLY_BODY_MAX) {
        return Err(b"the reply is too long".to_vec());
    }
    let (mut body, mut chunks) =
        (Limited::new(response.body_mut(), REPLY_BYTES_MAX / 2), Chunks::default());
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|error| error.to_string().into_bytes())?;
        chunks.push(frame.into_data().unwrap_or_default());
    }
    Ok(encode_reply(response.status(), response.headers(), &chunks.into_bytes()))
}

#[cfg(test)]
mod tests {
    use axum::{
        Router,
        routing::{get, post},
    };
    use http::{HeaderMap, HeaderName};
    use pygmy_base::link::Link;
    use pygmy_client::api::header;
    use tokio::{
        io::{AsyncReadExt, AsyncWriteExt},
        net::{TcpListener, TcpStream},
        time::timeout,
    };

    use super::{codec::*, *};
    use crate::serve;

    async fn upgraded(address: SocketAddr) -> TcpStream {
        let mut stream = TcpStream::connect(address).await.unwrap();
        let request = format!(
            "GET {PATH} HTTP/1.1\r\nhost: x\r\nconnection: upgrade\r\nupgrade: {PROTOCOL}\r\n\r\n"
        );
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") {
            head.push(stream.read_u8().await.unwrap());
        }
        stream
    }

    #[tokio::test]
    async fn unread_answers_count_for_all_connections() {
        let router = Router::new().route("/long", get(async || vec![0u8; 1 << 20]));
        let (app, _frames) = with_frames(router.into(), || false);
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let (limits, never) = (serve::Limits::default(), std::future::pending());
        tokio::spawn(serve::serve(listener, None, app, limits, never, Duration::ZERO));
        let last = (&header::TIMEOUT_MS, &HeaderValue::from(1000));
        let read = |path| encode_request(&http::Method::GET, path, &HeaderMap::new(), last, b"");

        let mut stalled = upgraded(address).await;
        for number in 0..64 {
            let frame = read("/long");
            stalled.write_u32_le(frame.len().try_into().unwrap()).await.unwrap();
            stalled.write_u64_le(number).await.unwrap();
            stalled.write_all(&frame).await.unwrap();
        }
        let link = Link::new(upgraded(address).await, REPLY_BYTES_MAX, Writes::Coalesced);
        let is_answered = async |path| {
            matches!(link.send(read(path)).unwrap().await.unwrap(), link::Answer::Reply(_))
        };
        let checks = async {
            while is_answered("/long").await {}
            assert!(is_answered("/short").await);
            drop(stalled);
            while !is_answered("/long").await {}
        };
        timeout(Duration::from_secs(15), checks).await.expect("the budget fills and empties");
    }

    #[tokio::test]
    async fn write_beyond_budget_has_unknown_outcome() {
        let router = Router::new().route("/long", post(async || vec![0u8; 1 << 20]));
        let unwritten = Unwritten::new(Arc::default());
        unwritten.add(1 << 30);
        let last = (&header::TIMEOUT_MS, &HeaderValue::from(1000));
        let write = encode_request(&http::Method::POST, "/long", &HeaderMap::new(), last, b"");
        let reply = answer(router.into(), write.into(), None, unwritten).await.unwrap();
        let (status, _, body) = decode_reply(&reply.into()).unwrap();
        assert_eq!(status, StatusCode::GATEWAY_TIMEOUT);
        assert_eq!(
            serde_json::from_slice::<serde_json::Value>(&body).unwrap()["outcome"],
            "unknown"
        );
    }

    #[test]
    fn request_is_decoded_with_replaced_header() {
        let mut headers = HeaderMap::new();
        headers.append("x-many", HeaderValue::from_static("one"));
        headers.append("x-many", HeaderValue::from_bytes(b"tw\xff").unwrap());
        headers.append("x-replaced", HeaderValue::from_static("old"));
        headers.append("x-replaced", HeaderValue::from_static("older"));
        let last = (HeaderName::from_static("x-replaced"), HeaderValue::from_static("new"));
        let target = "/v1/orders?pretty";
        let method = http::Method::POST;
        let frame = encode_request(&method, target, &headers, (&last.0, &last.1), b"{}");
        let request = decode_request(&frame.into()).unwrap();
        assert_eq!((request.method(), request.uri().to_string()), (&method, target.to_owned()));
        headers.insert(last.0, last.1);
        assert_eq!(request.headers(), &headers);
        assert_eq!(request.into_body().size_hint().exact(), Some(2));
    }

    #[test]
    fn invalid_frames_are_refused() {
        let last = (HeaderName::from_static("x"), HeaderValue::from_static("y"));
        let whole = encode_request(
            &http::Method::GET,
            "/v1/items/5",
            &HeaderMap::new(),
            (&last.0, &last.1),
            b"",
        );
        for cut in 0..whole.len() {
            assert!(decode_request(&Bytes::copy_from_slice(&whole[..cut])).is_none(), "{cut}");
        }
        assert!(decode_reply(&Bytes::from_static(b"\xff\xff\xff")).is_none());
    }

    #[test]
    fn headers_are_bounded_in_number_and_bytes() {
        let decoded = |count: usize, bytes: usize| {
            let value = HeaderValue::from_str(&"v".repeat(bytes)).unwrap();
            let name = HeaderName::from_static("x");
            let headers = (1..count).map(|_| (name.clone(), value.clone())).collect();
            let last = (HeaderName::from_static("y"), HeaderValue::from_static(""));
            let method = http::Method::GET;
            let frame = encode_request(&method, "/", &headers, (&last.0, &last.1), b"");
            decode_request(&frame.into()).map(|request| request.headers().len())
        };
        assert_eq!(decoded(HEADERS_MAX, 0), Some(HEADERS_MAX));
        assert_eq!(decoded(HEADERS_MAX + 1, 0), None);
        // More than a `HeaderMap` can hold.
        assert_eq!(decoded(30_000, 0), None);
        // Each of the two names has one byte.
        assert_eq!(decoded(2, HEADER_BYTES_MAX - 2), Some(2));
        assert_eq!(decoded(2, HEADER_BYTES_MAX - 1), None);
    }
}
