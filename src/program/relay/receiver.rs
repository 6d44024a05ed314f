//! Signs a message and posts it to a receiver, as the Standard Webhooks specification says.

use std::{
    slice,
    time::{Duration, SystemTime},
};

use anyhow::Context;
use aws_lc_rs::hmac;
use base64::{Engine, prelude::BASE64_STANDARD};
use jiff::Timestamp;
use reqwest::{
    Client,
    header::{CONTENT_TYPE, RETRY_AFTER},
};

use super::{connection, message::Message};
use crate::config::relay::ReceiverConfig;

/// The body of a reply is read only to keep its connection, which is closed beyond these limits.
const BODY_BYTES_MAX: usize = 64 << 10;
const BODY_TIMEOUT: Duration = Duration::from_millis(100);
/// The longest pause that a receiver can ask for.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(600);

/// A receiver has not confirmed a message.
#[derive(Debug, thiserror::Error)]
#[error("the receiver has not confirmed {id}: {cause}")]
pub(super) struct Undelivered {
    id: String,
    cause: String,
    status: Option<u16>,
    /// The pause that the receiver asks for.
    pub(super) retry_after: Option<Duration>,
}

impl Undelivered {
    /// Whether another message may succeed now. An uncaught exception makes a 500.
    pub(super) fn may_be_about_content(&self) -> bool {
        self.retry_after.is_none() && matches!(self.status, Some(400 | 404 | 409 | 413 | 422 | 500))
    }
}

pub(super) struct Receiver {
    config: ReceiverConfig,
    http: Client,
}

impl Receiver {
    pub(super) fn new(config: ReceiverConfig) -> anyhow::Result<Self> {
        let http = connection::client(slice::from_ref(&config.url), &config.trust, config.timeout);
        Ok(Self { http: http.with_context(|| format!("receiver {}", config.name))?, config })
    }

    pub(super) fn name(&self) -> &str {
        &self.config.name
    }

    pub(super) fn kinds(&self) -> &[String] {
        &self.config.kinds
    }

    pub(super) fn skips(&self, id: &str) -> bool {
        self.config.skip.contains(id)
    }

    /// Makes one attempt. The status alone decides it.
    pub(super) async fn post(&self, Message { id, body }: Message) -> Result<(), Undelivered> {
        let failed = |cause| Undelivered { id: id.clone(), cause, status: None, retry_after: None };
        let timestamp = Timestamp::now().as_second();
        let request = self
            .http
            .post(self.config.url.clone())
            .header(CONTENT_TYPE, "application/json")
            .header("webhook-id", &id)
            .header("webhook-timestamp", timestamp)
            .header("webhook-signature", self.sign(&format!("{id}.{timestamp}.{body}")))
            .body(body);
        let reply = request.send().await.map_err(|error| failed(connection::cause(error)))?;
        let status = reply.status().as_u16();
        let retry_after = reply.headers().get(RETRY_AFTER).and_then(|s| pause(s.to_str().ok()?));
        let _ =
            tokio::time::timeout(BODY_TIMEOUT, connection::read_body(reply, BODY_BYTES_MAX)).await;
        let advice = match status {
            200..300 => return Ok(()),
            300..400 => "; redirects are not followed, so configure the final URL",
            _ => "",
        };
        let cause = format!("status {status}{advice}");
        Err(Undelivered { id, cause, status: Some(status), retry_after })
    }

    fn sign(&self, content: &str) -> String {
        let tags = self.config.keys.iter().map(|key| hmac::sign(key, content.as_bytes()));
        tags.map(|tag| format!("v1,{}", BASE64_STANDARD.encode(tag))).collect::<Vec<_>>().join(" ")
    }
}

/// The pause in `Retry-After`, which has seconds or a date.
fn pause(text: &str) -> Option<Duration> {
    let pause = match text.parse() {
        Ok(seconds) => Duration::from_secs(seconds),
        Err(_) => httpdate::parse_http_date(text).ok()?.duration_since(SystemTime::now()).ok()?,
    };
    Some(pause.min(RETRY_AFTER_MAX))
}
