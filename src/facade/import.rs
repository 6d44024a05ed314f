//! Imports: their bodies are streamed to the leader and never buffered.
//!
//! A streamed body cannot be sent again, so the facade never retries an import. The client gets an
//! error with the key, and sends the file again with it, which repeats no row.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use axum::{
    body::Body,
    response::{IntoResponse, Response},
};
use http_body_util::BodyExt;
use tokio::time::{Instant, sleep};

use super::{
    Core,
    invalidation::is_healthy,
    replica::{Failure, Replica},
    upstream::{UpstreamError, UpstreamRequest, send_stream},
    write::{attempts_of, note_attempt},
};
use crate::{
    api::WriteOutcome,
    http::{
        node,
        outcome::TERM,
        problem::{ApiError, Code},
    },
};

/// An import is given up after this many checks in a row have found its member unhealthy, and the
/// upload without progress. A member that was paused for this time does not continue it.
const STALLED_CHECKS: u32 = 6;
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Streams an import to the leader; waits for one if there is none.
pub(super) async fn import(core: &Core, mut request: UpstreamRequest, body: Body) -> Response {
    let refuse = |error: ApiError| error.outcome(WriteOutcome::NotApplied).into_response();
    let limit = node::timeout(&request.headers, core.settings.deadline);
    let (limit, mut attempts) = match (limit, attempts_of(core, &request)) {
        (Ok(limit), Ok((attempts, _))) => (limit, attempts),
        (Err(error), _) | (_, Err(error)) => return refuse(error),
    };
    let deadline = Instant::now() + limit;
    if let Err(error) = core.name_cluster(&mut request, deadline).await {
        return refuse(error);
    }
    let Some((leader, term)) = leader(core, deadline).await else {
        let detail = "No leader within the deadline. Nothing was imported. Try again shortly.";
        return refuse(ApiError::new(Code::NoLeader, detail));
    };
    request.headers.insert(TERM, term.into());
    let epoch = core.cache.epoch();
    let chunks = Arc::new(AtomicU64::new(0));
    let counted = Arc::clone(&chunks);
    let body = Body::new(body.map_frame(move |frame| {
        counted.fetch_add(1, Ordering::Relaxed);
        frame
    }));
    let attempt = attempts.begin(&mut request.headers);
    let sent = tokio::select! {
        sent = send_stream(core, &leader.address, &request, body, limit) => sent,
        () = stalled(core, &leader, &chunks) => Err(UpstreamError::TimedOut),
    };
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

/// Resolves when the member is paused or unreachable. `chunks` counts those of the upload.
async fn stalled(core: &Core, replica: &Arc<Replica>, chunks: &AtomicU64) {
    let (mut checks, mut sent) = (0, 0);
    while checks < STALLED_CHECKS {
        sleep(CHECK_INTERVAL).await;
        let before = std::mem::replace(&mut sent, chunks.load(Ordering::Relaxed));
        checks = if sent == before && !is_healthy(core, replica) { checks + 1 } else { 0 };
    }
}

/// The leader and its term, if there is one before the deadline.
async fn leader(core: &Core, deadline: Instant) -> Option<(Arc<Replica>, u64)> {
    loop {
        let view = core.members.view();
        if let Some(leader) = view.leader()
            && leader.is_healthy()
        {
            return Some((Arc::clone(leader), view.term));
        }
        let left = deadline.saturating_duration_since(Instant::now());
        if left.is_zero() {
            return None;
        }
        core.wait_for_change_since(&view, left.min(core.settings.poll_interval)).await;
    }
}
