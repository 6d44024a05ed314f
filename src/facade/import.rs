//! Imports: their bodies are streamed to the leader and never buffered.
//!
//! A streamed body cannot be sent again, so the facade never retries an import. The client gets an
//! error with the key, and sends the file again with it, which repeats no row.

use std::{
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
    time::Duration,
};

use axum::{
    body::{Body, Bytes, HttpBody},
    response::{IntoResponse, Response},
};
use hyper::body::{Frame, SizeHint};
use parking_lot::{Mutex, MutexGuard};
use pygmy_client::api::WriteOutcome;
use pygmy_http::{
    problem::{ApiError, Code},
    request_headers,
};
use tokio::time::{Instant, sleep};

use crate::{
    Core,
    replica::Replica,
    upstream::{Failure, UpstreamError, UpstreamRequest, send_stream},
    write::{attempts_of, note_attempt},
};

/// An import is given up after this many checks in a row have found its member silent, and the
/// upload without progress. A member that was paused for this time does not continue it.
const STALLED_CHECKS: u32 = 6;
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Streams an import to the leader; waits for one if there is none.
pub(super) async fn import(core: &Core, mut request: UpstreamRequest, body: Body) -> Response {
    let refuse = |error: ApiError| error.outcome(WriteOutcome::NotApplied).into_response();
    let limit = request_headers::timeout(&request.headers, core.settings.deadline);
    let (limit, mut attempts) = match (limit, attempts_of(core, &request)) {
        (Ok(limit), Ok((attempts, _))) => (limit, attempts),
        (Err(error), _) | (_, Err(error)) => return refuse(error),
    };
    let deadline = Instant::now() + limit;
    if let Err(error) = core.name_cluster(&mut request, deadline).await {
        return refuse(error);
    }
    let Some(leader) = leader(core, deadline).await else {
        let detail = "No leader within the deadline. Nothing was imported. Try again shortly.";
        return refuse(ApiError::new(Code::NoLeader, detail));
    };
    let epoch = core.cache.epoch();
    let upload = Upload::new(body);
    let body = Body::new(upload.clone());
    let attempt = attempts.begin(&mut request.headers);
    let sent = tokio::select! {
        sent = send_stream(core, &leader.address, &request, body, limit) => sent,
        () = stalled(&leader, &upload) => Err(UpstreamError::TimedOut),
    };
    upload.end();
    note_attempt(attempt, &sent);
    let error = match sent {
        Ok(reply) => {
            if let Some(index) = reply.index()
                && core.cache.epoch() == epoch
            {
                core.members.note_write(index);
                // An import that failed halfway has changed items, too.
                core.cache.all_changed(index);
            }
            return reply.into_response(&request.method);
        }
        Err(UpstreamError::NotSent) => {
            core.members.note_failure(&leader, Failure::Unavailable);
            let detail = "The leader is unreachable. Nothing was imported. Try again shortly.";
            ApiError::new(Code::NoLeader, detail)
        }
        Err(_) => {
            // The client may have aborted its upload.
            core.members.note_failure(&leader, Failure::Ambiguous);
            let detail = "The leader has stopped replying. Some or all rows may be imported.";
            ApiError::new(Code::LeadershipLost, detail)
        }
    };
    error.outcome(attempts.outcome()).into_response()
}

/// Resolves when the member is paused or unreachable.
async fn stalled(replica: &Replica, upload: &Upload) {
    let (mut checks, mut sent) = (0, 0);
    while checks < STALLED_CHECKS {
        sleep(CHECK_INTERVAL).await;
        let before = std::mem::replace(&mut sent, upload.state().chunks);
        checks = if sent == before && replica.is_silent() { checks + 1 } else { 0 };
    }
}

/// The body of an import, shared with the connection that sends it.
#[derive(Clone)]
struct Upload(Arc<Mutex<UploadState>>);

struct UploadState {
    /// `None` after [`Upload::end`].
    body: Option<Body>,
    chunks: u64,
}

impl Upload {
    fn new(body: Body) -> Self {
        Self(Arc::new(Mutex::new(UploadState { body: Some(body), chunks: 0 })))
    }

    fn state(&self) -> MutexGuard<'_, UploadState> {
        self.0.lock()
    }

    /// Drops the client's body, so that the server discards the rest. The connection to a paused
    /// member would keep it, and a client that sends all before it reads would get no reply.
    fn end(&self) {
        self.state().body = None;
    }
}

impl HttpBody for Upload {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let mut state = self.state();
        let Some(body) = &mut state.body else {
            return Poll::Ready(Some(Err(axum::Error::new("the import has ended"))));
        };
        let frame = ready!(Pin::new(body).poll_frame(cx));
        state.chunks += 1;
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.state().body.as_ref().is_some_and(Body::is_end_stream)
    }

    fn size_hint(&self) -> SizeHint {
        self.state().body.as_ref().map(Body::size_hint).unwrap_or_default()
    }
}

/// The leader, if there is one before the deadline.
async fn leader(core: &Core, deadline: Instant) -> Option<Arc<Replica>> {
    loop {
        let view = core.members.view();
        if let Some(leader) = view.leader()
            && leader.is_healthy()
        {
            return Some(Arc::clone(leader));
        }
        let left = deadline.saturating_duration_since(Instant::now());
        if left.is_zero() {
            return None;
        }
        core.wait_for_change_since(&view, left.min(core.settings.poll_interval)).await;
    }
}
