//! Whether a reply is that of a store, and to this very request.

use flate2::Crc;
use reqwest::{
    Request, StatusCode,
    header::{HeaderMap, HeaderValue},
};

use crate::{
    Client,
    api::{ProblemDetails, header},
};

/// The beginning of the mark of a write.
const WRITE: &str = "pygmy-write-";

/// The mark of a request, which its reply repeats.
pub(super) struct Echo {
    mark: String,
    expected: String,
}

impl Echo {
    /// Marks a request. Equal reads have equal marks in all clients, so a cache may answer them.
    pub(super) fn mark(request: &mut Request, is_write: bool) -> Self {
        let mark = if is_write {
            format!("{WRITE}{}", Client::new_key())
        } else {
            let mut crc = Crc::new();
            crc.update(request.url().path().as_bytes());
            crc.update(request.url().query().unwrap_or_default().as_bytes());
            crc.sum().to_string()
        };
        let value = HeaderValue::try_from(&mark).expect("letters and digits are a header value");
        if is_write {
            request.headers_mut().insert(header::REQUEST_ID, value.clone());
        }
        request.headers_mut().insert(header::ECHO, value);
        Self { expected: format!("{} {mark}", request.method()), mark }
    }

    /// Whether a reply is for another request. If a proxy has removed the echo, the request id
    /// counts, unless the proxy has replaced it.
    pub(super) fn is_misdirected(&self, reply: &HeaderMap) -> bool {
        match (reply.get(header::ECHO), reply.get(header::REQUEST_ID)) {
            (Some(echo), _) => *echo != self.expected,
            (None, Some(id)) => id.as_bytes().starts_with(WRITE.as_bytes()) && *id != self.mark,
            (None, None) => false,
        }
    }
}

/// Whether a store has sent a reply to a write. A proxy can send a page with any status after it
/// has forwarded the write, and may even request that page from the store.
pub(super) fn is_of_store(status: StatusCode, headers: &HeaderMap, body: &[u8]) -> bool {
    if status.is_success() {
        return headers.keys().any(|name| name.as_str().starts_with("pygmy-"));
    }
    headers.contains_key(header::OUTCOME)
        || serde_json::from_slice::<ProblemDetails>(body)
            .is_ok_and(|problem| problem.outcome.is_some() || headers.contains_key(header::ECHO))
}
