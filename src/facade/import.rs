//! Imports: their bodies are streamed to the leader and never buffered.
//!
//! A streamed body cannot be sent again, so the facade never retries an import. The client gets an
//! error and sends the file again, which changes nothing for rows that are already imported.

use std::sync::Arc;

use axum::{
    body::Body,
    response::{IntoResponse, Response},
};
use tokio::time::Instant;

use super::{
    Core,
    replica::{Failure, Replica},
    upstream::{UpstreamError, UpstreamRequest, send_stream},
};
use crate::{
    api::{WriteOutcome, header},
    http::{
        node,
        problem::{ApiError, Code},
    },
};

/// Streams an import to the leader; waits for one if there is none.
pub(super) async fn import(core: &Core, mut request: UpstreamRequest, body: Body) -> Response {
    let refuse = |error: ApiError| error.outcome(WriteOutcome::NotApplied).into_response();
    let settings = &core.settings;
    let limit = match node::timeout(&request.headers, settings.deadline) {
        Ok(limit) => limit,
        Err(error) => return refuse(error),
    };
    let deadline = Instant::now() + limit;
    match core.cluster(deadline).await {
        Ok(cluster) => request.headers.insert(header::CLUSTER_ID, cluster),
        Err(error) => return refuse(error),
    };
    let Some(leader) = leader(core, deadline).await else {
        let detail = "No leader within the deadline. Nothing was imported. Try again shortly.";
        return refuse(ApiError::new(Code::NoLeader, detail));
    };
    let epoch = core.cache.epoch();
    let sent = send_stream(&core.stream_client, &leader.address, &request, body, limit).await;
    match sent {
        Ok(reply) => {
            if let Some(index) = reply.index()
                && core.cache.epoch() == epoch
            {
                core.members.note_seen(index);
                core.members.note_write(index);
                // An import that failed halfway has changed items, too.
                core.cache.all_changed(index);
            }
            reply.into_response(&request.method)
        }
        Err(UpstreamError::NotSent) => {
            core.members.note_failure(&leader, Failure::Unavailable);
            let detail = "The leader is unreachable. Nothing was imported. Try again shortly.";
            refuse(ApiError::new(Code::NoLeader, detail))
        }
        Err(UpstreamError::Disconnected | UpstreamError::TimedOut) => {
            core.members.note_failure(&leader, Failure::Unavailable);
            let detail = "The connection to the leader failed. Some rows may be imported. Send the \
                          file again: no row is imported twice.";
            ApiError::new(Code::LeadershipLost, detail)
                .outcome(WriteOutcome::Unknown)
                .into_response()
        }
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
