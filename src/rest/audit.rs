//! The audit log: one log line with the target `audit` for each request that needs the scope
//! `admin`.

use std::sync::{Arc, Mutex, PoisonError};

use axum::{body::Body, extract::Request};
use http::{Method, StatusCode};
use http_body_util::BodyExt;
use pygmy_client::api::{Identity, Scope};
use pygmy_http::{
    endpoints::{Mark, route_of},
    request_id,
};

/// The logged part of a path or a body.
const LOGGED_BYTES_MAX: usize = 512;

/// A request in flight. It is logged when it is dropped, so also if its client disconnects.
pub(super) struct AuditRecord {
    token: Option<String>,
    method: Method,
    path: String,
    request: String,
    body: Arc<Mutex<Vec<u8>>>,
    status: Option<u16>,
}

impl AuditRecord {
    /// `None` for a request that is not audited.
    pub(super) fn begin(scope: Scope, client: &Identity, request: &mut Request) -> Option<Self> {
        let path = request.uri().path();
        let route = route_of(path).filter(|_| scope == Scope::Admin)?;
        let path: String = path.chars().take(LOGGED_BYTES_MAX).collect();
        let body = Arc::<Mutex<Vec<u8>>>::default();
        if !route.is(Mark::Private) {
            let copy = Arc::clone(&body);
            let copied = std::mem::take(request.body_mut()).map_frame(move |frame| {
                let mut copy = copy.lock().unwrap_or_else(PoisonError::into_inner);
                let left = LOGGED_BYTES_MAX - copy.len();
                copy.extend(frame.data_ref().into_iter().flatten().take(left));
                frame
            });
            *request.body_mut() = Body::new(copied);
        }
        let (token, method) = (client.name.clone(), request.method().clone());
        Some(Self { token, method, path, request: request_id::text(), body, status: None })
    }

    pub(super) fn end(mut self, status: StatusCode) {
        self.status = Some(status.as_u16());
    }
}

impl Drop for AuditRecord {
    fn drop(&mut self) {
        let Self { token, method, path, request, body, status } = &*self;
        let body = body.lock().unwrap_or_else(PoisonError::into_inner);
        let body = &*String::from_utf8_lossy(&body);
        tracing::info!(target: "audit", token, %method, path, status, body, request, "request");
    }
}
