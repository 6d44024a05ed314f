//! Sends a read to one replica after the other, until one replies or the deadline passes.

use std::{sync::Arc, time::Duration};

use http::{HeaderValue, Uri};
use pygmy_client::api::header;
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
    query_value,
};
use tokio::time::Instant;

use crate::{
    Core,
    frame_client::{self, Timeout},
    replica::{Backoff, Replica},
    route::Read,
    upstream::{self, Failure, UpstreamError, UpstreamReply, UpstreamRequest},
};

/// The timeout of reads whose reply takes long.
const LONG_TIMEOUT: Duration = Duration::from_secs(60);

/// The timeout of `/clusterz`: longer than that of a node, and below the second after which health
/// checkers often give up.
const CLUSTERZ_TIMEOUT: Duration = Duration::from_millis(900);

/// The longest time that a client may have a node hold a request.
const WAIT_MS_MAX: u64 = 10_000;

/// The back-off before all replicas are tried again.
const ROUND: Backoff = Backoff { min: Duration::from_millis(20), max: Duration::from_millis(250) };

/// A read for a replica.
pub(super) struct ReplicaRead {
    pub(super) read: Read,
    pub(super) request: UpstreamRequest,
    /// Whether a live feed is requested.
    pub(super) is_feed: bool,
}

/// A reply, and the replica that gave it.
pub(super) type ReplicaReply = (UpstreamReply, Arc<Replica>);

#[derive(Debug, Clone, Copy)]
pub(super) struct Timeouts {
    /// For each replica.
    pub(super) attempt: Duration,
    /// For all of them.
    pub(super) deadline: Instant,
    /// For an attempt whose reply makes progress.
    pub(super) end: Instant,
}

/// Why no replica gave a reply for the client.
pub(super) struct NoReply {
    /// Why no cluster is chosen.
    pub(super) no_cluster: Option<ApiError>,
    /// The last error of a replica.
    pub(super) refusal: Option<UpstreamReply>,
    pub(super) timed_out: bool,
}

impl Timeouts {
    pub(super) fn new(core: &Core, read: Read, uri: &Uri) -> Self {
        let settings = &core.settings;
        let (attempt, deadline, end) = if read.long {
            (LONG_TIMEOUT, LONG_TIMEOUT, LONG_TIMEOUT)
        } else if uri.path() == paths::CLUSTERZ {
            let timeout = CLUSTERZ_TIMEOUT.min(settings.deadline);
            (timeout, timeout, timeout)
        } else {
            let held = query_value(uri, "wait_ms").and_then(|ms| ms.parse().ok()).unwrap_or(0);
            let held = Duration::from_millis(WAIT_MS_MAX.min(held));
            (settings.read_attempt_timeout + held, settings.deadline + held, LONG_TIMEOUT)
        };
        let now = Instant::now();
        Self { attempt, deadline: now + deadline, end: now + end }
    }
}

impl ReplicaRead {
    /// Requests a state that reflects at least this log index.
    pub(super) fn set_session(&mut self, min_index: u64) {
        let headers = &mut self.request.headers;
        headers.insert(header::CONSISTENCY, HeaderValue::from_static("session"));
        headers.insert(header::MIN_INDEX, HeaderValue::from(min_index));
    }

    /// Requests whatever state the replica has.
    pub(super) fn set_stale(&mut self) {
        let headers = &mut self.request.headers;
        headers.insert(header::CONSISTENCY, HeaderValue::from_static("stale"));
        headers.remove(header::MIN_INDEX);
    }

    /// Sends the read to each replica in turn until one replies. With `repeat`, all of them are
    /// tried again until the deadline, if the result may change.
    pub(super) async fn send(
        &mut self,
        core: &Core,
        timeouts: Timeouts,
        repeat: bool,
    ) -> Result<ReplicaReply, NoReply> {
        let mut tried: Vec<Arc<Replica>> = Vec::new();
        let mut no_reply = NoReply { no_cluster: None, refusal: None, timed_out: false };
        let mut may_change = false;
        let mut round = 1;
        loop {
            let left = timeouts.deadline.saturating_duration_since(Instant::now());
            if left.is_zero() {
                no_reply.timed_out = true;
                return Err(no_reply);
            }
            if let Err(error) = core.name_cluster(&mut self.request, timeouts.deadline).await {
                no_reply.no_cluster = Some(error);
                return Err(no_reply);
            }
            let Some(replica) = core.members.pick(self.read.role, &tried) else {
                if !repeat || (!may_change && !tried.is_empty()) {
                    return Err(no_reply);
                }
                core.wait_for_change(ROUND.pause(round).min(left)).await;
                round += 1;
                tried.clear();
                may_change = false;
                continue;
            };
            let timeout = timeouts.attempt.min(left);
            match self.send_to(core, &replica, Timeout { idle: timeout, end: timeouts.end }).await {
                Ok(reply) if is_final(&reply) => {
                    replica.note_success();
                    if let Some(index) = reply.index() {
                        core.members.note_seen(index);
                    }
                    return Ok((reply, replica));
                }
                Ok(reply) => {
                    may_change |= note_refusal(core, &replica, &reply);
                    no_reply.refusal = Some(reply);
                }
                Err(error) => {
                    may_change = true;
                    no_reply.timed_out |= error == UpstreamError::TimedOut;
                    // If the deadline cut the attempt short, the replica is not to blame.
                    if timeout == timeouts.attempt || Instant::now() < timeouts.deadline {
                        core.members.note_failure(&replica, error.failure());
                    }
                }
            }
            tried.push(replica);
        }
    }

    async fn send_to(
        &self,
        core: &Core,
        replica: &Arc<Replica>,
        timeout: Timeout,
    ) -> Result<UpstreamReply, UpstreamError> {
        // A live feed is idle most of the time, so it does not count as in flight.
        let in_flight = (!self.is_feed).then(|| replica.start_request());
        let request = &self.request;
        match self.is_feed || self.read.long {
            true => {
                let address = &replica.address;
                Box::pin(upstream::send(&core.client, address, request, timeout.idle, in_flight))
                    .await
            }
            false => frame_client::send(core, &replica.frames, request, timeout, in_flight).await,
        }
    }
}

/// Whether a reply is for the client, and not a reason to try another replica.
fn is_final(reply: &UpstreamReply) -> bool {
    !reply.status.is_server_error()
        || matches!(reply.problem().code, Some(Code::Maintenance | Code::NeedsOperator))
}

/// Notes what an error says about the replica. Returns whether a later attempt may succeed.
fn note_refusal(core: &Core, replica: &Replica, reply: &UpstreamReply) -> bool {
    match reply.problem().code {
        // A failure of the cluster and not of the replica.
        Some(Code::NoLeader | Code::LeadershipLost | Code::Timeout) => {
            core.members.poll_now.notify_one();
            true
        }
        Some(Code::ShuttingDown | Code::Recovering) => {
            core.members.note_failure(replica, Failure::Unavailable);
            true
        }
        // A poison request fails on each replica in the same way: each one is tried only once.
        Some(Code::Internal) | None => {
            core.members.note_failure(replica, Failure::Ambiguous);
            false
        }
        // An immediate retry would add to the load, or bring the same refusal.
        Some(_) => false,
    }
}
