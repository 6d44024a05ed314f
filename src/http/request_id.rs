//! The id of a request: from the client or random, and the same in the reply and in each log line.
//!
//! It identifies a request for operators only, and nothing depends on it. Idempotency has keys of
//! its own.

use std::pin::{Pin, pin};

use axum::{extract::Request, response::Response};
use http::HeaderValue;
use pygmy_client::api::header;
use tracing::{Instrument, Span};

use crate::header_value::is_visible;

/// The longest id that is accepted from a client, in bytes.
const BYTES_MAX: usize = 128;

tokio::task_local! {
    static CURRENT: RequestId;
}

/// A request's id: 1 to 128 visible ASCII characters. Cheap to clone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestId(HeaderValue);

impl RequestId {
    /// A new random id.
    pub fn random() -> Self {
        const HEX: &[u8; 16] = b"0123456789abcdef";
        let mut text = [0; 32];
        // A random array would take a whole word of the generator for each byte.
        let bytes = rand::random::<u128>().to_le_bytes();
        for (digits, byte) in text.as_chunks_mut::<2>().0.iter_mut().zip(bytes) {
            digits[0] = HEX[usize::from(byte >> 4)];
            digits[1] = HEX[usize::from(byte & 15)];
        }
        Self(HeaderValue::from_bytes(&text).expect("hex digits are a header value"))
    }

    /// The client's id, unless it is empty, too long or not visible ASCII.
    pub fn from_client(value: &HeaderValue) -> Option<Self> {
        let bytes = value.as_bytes();
        let fits = (1..=BYTES_MAX).contains(&bytes.len());
        (fits && is_visible(bytes)).then(|| Self(value.clone()))
    }

    /// The id as a string.
    pub fn as_str(&self) -> &str {
        self.0.to_str().expect("an id is visible ASCII")
    }

    /// Renders a reply outside of [`around`], with this id in it.
    pub fn answers(self, reply: impl FnOnce() -> Response) -> Response {
        let value = self.header_value();
        let mut response = CURRENT.sync_scope(self, reply);
        response.headers_mut().insert(header::REQUEST_ID, value);
        response
    }

    /// The id as the value of `X-Request-Id`.
    pub fn header_value(&self) -> HeaderValue {
        self.0.clone()
    }
}

/// The id of the request that this task answers; `None` outside of [`around`].
pub fn current() -> Option<RequestId> {
    CURRENT.try_with(Clone::clone).ok()
}

/// The same as a string for a log line; empty outside of [`around`].
pub fn text() -> String {
    current().map(|id| id.as_str().to_owned()).unwrap_or_default()
}

/// Answers a request with its id as [`current`]. The id appears in problem documents, in the header
/// of the reply and, at the log level `debug`, in a `request` span around each log line.
pub async fn around<F: Future<Output = Response>>(
    request: Request,
    answer: impl FnOnce(Request) -> F,
) -> Response {
    let id = request.headers().get(header::REQUEST_ID).and_then(RequestId::from_client);
    RequestScope::of(&request, id).run(pin!(async { answer(request).await })).await
}

/// The id and the span of a request.
pub(crate) struct RequestScope {
    id: RequestId,
    span: Span,
}

impl RequestScope {
    /// `id` is that of the client.
    pub(crate) fn of(request: &Request, id: Option<RequestId>) -> Self {
        let id = id.unwrap_or_else(RequestId::random);
        // Not at the default log level: a span costs as much as a read from memory.
        let span = tracing::debug_span!(
            "request",
            id = id.as_str(),
            method = %request.method(),
            path = request.uri().path(),
        );
        Self { id, span }
    }

    /// See [`around`]. The caller pins the future, because each wrapper would copy all of it.
    pub(crate) async fn run(self, answer: Pin<&mut impl Future<Output = Response>>) -> Response {
        let value = self.id.header_value();
        let answered = CURRENT.scope(self.id, answer);
        let mut response = match self.span.is_disabled() {
            true => answered.await,
            false => answered.instrument(self.span.clone()).await,
        };
        self.span.in_scope(|| tracing::debug!(status = response.status().as_u16(), "answered"));
        response.headers_mut().insert(header::REQUEST_ID, value);
        response
    }
}

#[cfg(test)]
mod tests {
    use axum::{Router, body::Body, routing};
    use pygmy_client::api::ProblemDetails;
    use tower::ServiceExt;

    use super::*;
    use crate::problem::{ApiError, Code};

    fn routes() -> Router {
        let no_route = || async { ApiError::new(Code::NotFound, "There is no such route.") };
        Router::new().route("/id", routing::get(|| async { text() })).fallback(no_route)
    }

    async fn ask(path: &str, id: Option<&[u8]>) -> (String, String) {
        let mut request = Request::builder().uri(path);
        if let Some(id) = id {
            request = request.header(header::REQUEST_ID, HeaderValue::from_bytes(id).unwrap());
        }
        let request = request.body(Body::empty()).unwrap();
        let response =
            around(request, async |request| routes().oneshot(request).await.unwrap()).await;
        let reply_id = response.headers()[header::REQUEST_ID].to_str().unwrap().to_owned();
        let body = axum::body::to_bytes(response.into_body(), 10_000).await.unwrap();
        (reply_id, String::from_utf8(body.to_vec()).unwrap())
    }

    #[tokio::test]
    async fn valid_client_id_is_kept() {
        let longest = vec![b'x'; BYTES_MAX];
        for id in [&b"abc-123"[..], &longest] {
            let text = String::from_utf8(id.to_vec()).unwrap();
            assert_eq!(ask("/id", Some(id)).await, (text.clone(), text));
        }
    }

    #[tokio::test]
    async fn invalid_or_missing_id_is_replaced() {
        let too_long = vec![b'x'; BYTES_MAX + 1];
        for id in [None, Some(&b""[..]), Some(b"a b"), Some(b"\xff"), Some(&too_long)] {
            let (reply_id, seen) = ask("/id", id).await;
            assert_eq!(reply_id, seen);
            assert_eq!(reply_id.len(), 32, "{reply_id}");
        }
    }

    #[tokio::test]
    async fn problem_names_its_request() {
        let (_, body) = ask("/nowhere", Some(b"abc")).await;
        let problem: ProblemDetails = serde_json::from_str(&body).unwrap();
        assert_eq!(problem.instance.as_deref(), Some("abc"));
        assert_eq!(problem.code, "not_found");
    }
}
