//! `Pygmy-Echo`, by which a client recognizes the reply to its own request.
//!
//! `X-Request-Id` cannot do that, because proxies replace it.

use axum::{extract::Request, response::Response};
use http::HeaderValue;
use pygmy_client::api::header;

use crate::{endpoints::paths, head::RequestHead, request_id::RequestId};

/// The beginning of a facade's entry in `Via`.
pub const FACADE_VIA: &str = "1.1 pygmy-facade-";

/// What the reply to a request says about its request and its cluster.
pub struct Echo {
    value: Option<HeaderValue>,
    cluster: Option<HeaderValue>,
}

impl Echo {
    /// Removes the header from a request, so that no cached reply has it.
    pub fn take(
        head: &RequestHead,
        request: &mut Request,
        cluster: impl FnOnce() -> Option<HeaderValue>,
    ) -> Self {
        let sent = head.has_echo.then(|| request.headers_mut().remove(header::ECHO)).flatten();
        let value = sent.as_ref().and_then(RequestId::from_client).and_then(|sent| {
            // A proxy requests its error page with GET and the headers of the failed write.
            HeaderValue::try_from(format!("{} {}", request.method(), sent.as_str())).ok()
        });
        let names_cluster = value.is_some() || request.uri().path() == paths::LIVEZ;
        Self { value, cluster: names_cluster.then(cluster).flatten() }
    }

    /// Adds the headers to the reply.
    pub fn add_to(self, response: &mut Response) {
        if let Some(value) = self.value {
            response.headers_mut().insert(header::ECHO, value);
        }
        if let Some(cluster) = self.cluster {
            response.headers_mut().entry(header::CLUSTER_ID).or_insert(cluster);
        }
    }
}
