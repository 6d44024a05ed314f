//! The audit log: one line with the target `audit` for each request that administers the store,
//! changes items or moves files, and for refusals of tokens.

use std::{
    net::SocketAddr,
    sync::{Arc, LazyLock, OnceLock},
};

use axum::{extract::ConnectInfo, response::Response};
use http::{
    Extensions, HeaderMap, HeaderName, HeaderValue, Method, StatusCode,
    header::{AUTHORIZATION, LOCATION},
    request::Parts,
};
use pygmy_base::log_throttle::LogThrottle;
use pygmy_client::api::Scope;
use serde_json::Value;

use crate::{
    endpoints::{Endpoint, Mark},
    rate_limit::X_FORWARDED_FOR,
    request_id,
};

/// The addresses that a request has passed before a facade. `X-Forwarded-For` would make the member
/// count it towards a rate limit again.
pub const FORWARDED_FOR: HeaderName = HeaderName::from_static("pygmy-forwarded-for");

/// The logged part of a path or a list of addresses, in characters.
const TEXT_CHARS_MAX: usize = 512;
/// The logged part of each field of a body, so that a long one hides no other.
const FIELD_CHARS_MAX: usize = 128;
const FIELDS_MAX: usize = 32;

/// The throttles of refusals without and with a valid token. The first cannot displace the second.
static REFUSALS: LazyLock<[LogThrottle; 2]> = LazyLock::new(Default::default);

/// Whether a request is logged also if it is allowed. Changes of single items can be as frequent as
/// orders, so they are logged only if they can name a token.
pub fn is_audited(endpoint: &Endpoint, headers: &HeaderMap) -> bool {
    !endpoint.path.is_empty()
        && (endpoint.scope() == Some(Scope::Admin)
            || endpoint.is(Mark::Upload)
            || endpoint.is(Mark::Download)
            || endpoint.scope() == Some(Scope::Stock) && headers.contains_key(AUTHORIZATION))
}

/// The value of [`FORWARDED_FOR`] with which a facade names the client of an audited request.
pub fn forwarded_for(endpoint: &Endpoint, request: &Parts) -> Option<HeaderValue> {
    if !is_audited(endpoint, &request.headers) {
        return None;
    }
    let earlier = addresses(&request.headers, &X_FORWARDED_FOR);
    let hops: Vec<_> = earlier.into_iter().chain(peer(&request.extensions)).collect();
    HeaderValue::from_str(&hops.join(", ")).ok()
}

/// An extension of a reply: the effect of a request that has no JSON body to tell it.
#[derive(Clone)]
pub struct Action(pub String);

/// An extension of an audited request, which takes its body.
#[derive(Clone, Default)]
pub struct LoggedBody(Arc<OnceLock<String>>);

impl LoggedBody {
    /// Keeps the fields of an unpacked body. One that is no JSON object has no effect, and is left
    /// out.
    pub fn set(&self, body: &[u8]) {
        let Ok(Value::Object(fields)) = serde_json::from_slice(body) else { return };
        let field = |(name, value): (&String, &Value)| {
            let value = Some(value.to_string()).filter(|text| !text.contains("AGE-SECRET-KEY"));
            let value = value.as_deref().unwrap_or("\"(a secret key)\"");
            format!("{:?}:{}", cut(name, FIELD_CHARS_MAX), cut(value, FIELD_CHARS_MAX))
        };
        let fields: Vec<_> = fields.iter().take(FIELDS_MAX).map(field).collect();
        self.0.get_or_init(|| format!("{{{}}}", fields.join(",")));
    }
}

/// One request. It is logged when it is dropped, so also if its client disconnects.
pub struct AuditRecord {
    token: Option<String>,
    method: Method,
    path: String,
    status: Option<u16>,
    body: LoggedBody,
    action: Option<String>,
    address: Option<String>,
    forwarded_for: Option<String>,
    request: String,
    suppressed: Option<u64>,
}

impl AuditRecord {
    /// The record of a request that is always audited.
    pub fn new(token: Option<&str>, request: &Parts) -> Self {
        let forwarded = [FORWARDED_FOR, X_FORWARDED_FOR];
        Self {
            token: token.map(str::to_owned),
            method: request.method.clone(),
            path: cut(request.uri.path(), TEXT_CHARS_MAX),
            status: None,
            body: LoggedBody::default(),
            action: None,
            address: peer(&request.extensions),
            forwarded_for: forwarded.iter().find_map(|name| addresses(&request.headers, name)),
            request: request_id::text(),
            suppressed: None,
        }
    }

    /// `None` for a request that is not audited.
    pub fn begin(endpoint: &Endpoint, token: Option<&str>, request: &mut Parts) -> Option<Self> {
        let record = is_audited(endpoint, &request.headers).then(|| Self::new(token, request))?;
        if !endpoint.is(Mark::Private) {
            request.extensions.insert(record.body.clone());
        }
        Some(record)
    }

    pub fn end(mut self, response: &Response) {
        self.status = Some(response.status().as_u16());
        let action = response.extensions().get().map(|Action(action)| action.clone());
        let created = response.headers().get(LOCATION).and_then(|path| path.to_str().ok());
        self.action = action.or_else(|| created.map(|path| format!("created {path}")));
    }

    /// Logs a reply of 401 or 403: one a minute for each token and route, or without a valid token
    /// for each address.
    pub fn refusal(endpoint: &Endpoint, token: Option<&str>, request: &Parts, status: StatusCode) {
        if status != StatusCode::UNAUTHORIZED && status != StatusCode::FORBIDDEN {
            return;
        }
        let cause = match token {
            Some(token) => format!("{token} {} {}", endpoint.method, endpoint.path),
            None => peer(&request.extensions).unwrap_or_default(),
        };
        if let Some(suppressed) = REFUSALS[usize::from(token.is_some())].due(&cause) {
            let mut record = Self::new(token, request);
            (record.status, record.suppressed) = (Some(status.as_u16()), Some(suppressed));
        }
    }
}

impl Drop for AuditRecord {
    fn drop(&mut self) {
        let Self { token, method, path, status, action, address, forwarded_for, .. } = &*self;
        let body = self.body.0.get().map_or("", String::as_str);
        tracing::info!(
            target: "audit",
            token,
            %method,
            path,
            status,
            body,
            action,
            address,
            forwarded_for,
            request = self.request,
            suppressed = self.suppressed,
            "request"
        );
    }
}

fn peer(extensions: &Extensions) -> Option<String> {
    let ConnectInfo(peer) = extensions.get::<ConnectInfo<SocketAddr>>()?;
    Some(peer.ip().to_canonical().to_string())
}

/// The end of a list of addresses. Each proxy appends one, and the client can forge those before.
fn addresses(headers: &HeaderMap, name: &HeaderName) -> Option<String> {
    let last = headers.get_all(name).iter().next_back()?.as_bytes();
    Some(String::from_utf8_lossy(&last[last.len().saturating_sub(TEXT_CHARS_MAX)..]).into_owned())
}

fn cut(text: &str, chars_max: usize) -> String {
    match text.char_indices().nth(chars_max) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn padding_hides_no_field() {
        let (body, long) = (LoggedBody::default(), "x".repeat(600));
        let sent = format!(r#"{:600}{{"a":"{long}","b":1,"c":["AGE-SECRET-KEY-1"]}}"#, "");
        body.set(sent.as_bytes());
        let logged = body.0.get().unwrap();
        assert!(logged.ends_with(r#"x...,"b":1,"c":"(a secret key)"}"#), "{logged}");
    }
}
