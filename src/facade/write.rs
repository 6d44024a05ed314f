//! Writes: sent to the leader, and retried through elections with one idempotency key.
//!
//! The key makes each retry safe: the first attempt that reaches the log is applied, and the others
//! get the same reply. This file decides whether and where to retry. The outcome is that of
//! [`WriteAttempts`].

use std::{sync::Arc, time::Duration};

use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::header::RETRY_AFTER;
use pygmy_base::sabotage;
use pygmy_client::{
    api::{ProblemDetails, WriteOutcome, header},
    attempts::{Answered, Attempt, WriteAttempts},
};
use pygmy_http::{
    changed_items,
    outcome::{Date, as_unknown},
    prefer::PREFER,
    problem::{ApiError, Code},
    request_headers,
};
use serde::Deserialize;
use tokio::time::Instant;

use crate::{
    Core,
    frame_client::{self, Timeout},
    legacy,
    replica::{Backoff, Replica},
    route::{Invalidates, Write},
    upstream::{self, Failure, REPLY_RESERVE_MIN, UpstreamError, UpstreamReply, UpstreamRequest},
    view::ClusterView,
};

/// The back-off before a retry. A change of the membership ends it early.
const RETRY: Backoff = Backoff { min: Duration::from_millis(20), max: Duration::from_millis(250) };

/// The back-off while the members agree that there is no leader. It can be longer, because members
/// are polled often then, and a new leader ends it at once.
const LEADERLESS: Backoff =
    Backoff { min: Duration::from_millis(100), max: Duration::from_secs(1) };

/// No attempt starts with less time left than this, or than this part of the whole deadline if that
/// is shorter. It would probably time out, and turn a certain `not_applied` into `unknown`.
const ATTEMPT_MIN: Duration = REPLY_RESERVE_MIN.saturating_mul(2);
const ATTEMPT_MIN_PART: u32 = 4;

/// An attempt gets time to send its body at this rate, about 0.5 Mbit/s. The buffer of the socket
/// hides its progress.
const UPLOAD_BYTES_PER_MS: u64 = 64;

/// After this many internal errors the last one is returned to the client. A poison request fails
/// on each member in the same way.
const INTERNAL_ERRORS_MAX: u32 = 3;

/// A client's write.
struct PendingWrite {
    write: Write,
    request: UpstreamRequest,
    attempts: WriteAttempts,
    /// The date that the client has named.
    date: Option<Date>,
    /// Whether the reply is too long for a frame.
    needs_http: bool,
}

/// What to do after an attempt.
enum Next {
    /// Return this reply.
    Finish(UpstreamReply),
    /// Retry at once.
    Repeat,
    /// Retry at another member.
    Avoid,
    /// Retry once at the same member, which is overloaded.
    Overloaded(UpstreamReply),
    /// Retry at another member, up to [`INTERNAL_ERRORS_MAX`].
    InternalError(UpstreamReply),
}

/// Sends a write until there is a final reply or the deadline passes.
pub(super) async fn complete(
    core: &Core,
    mut write: Write,
    mut request: UpstreamRequest,
) -> Response {
    write.keyed &= request.headers.contains_key(header::IDEMPOTENCY_KEY);
    // The cache needs the items in the reply. This facade's middleware then removes the body.
    if core.cache.is_followed() {
        request.headers.remove(PREFER);
    }
    match (
        request_headers::timeout(&request.headers, core.settings.deadline),
        attempts_of(core, &request),
    ) {
        (Ok(limit), Ok((attempts, date))) => {
            let mut write = PendingWrite { write, request, attempts, date, needs_http: false };
            write.retry(core, limit).await
        }
        (Err(error), _) | (_, Err(error)) => {
            legacy::refuse_write(write, error.outcome(WriteOutcome::NotApplied))
        }
    }
}

/// The attempts that precede those of the facade, and the date that the client has named.
pub(super) fn attempts_of(
    core: &Core,
    request: &UpstreamRequest,
) -> Result<(WriteAttempts, Option<Date>), ApiError> {
    let date = Date::of(&request.headers)?;
    let own = || WriteAttempts::first(core.members.newest_known().unwrap_or(0));
    Ok((date.map_or_else(own, Date::attempts), date))
}

/// Ends an attempt with the result of its exchange.
pub(super) fn note_attempt(
    attempt: Attempt<'_>,
    sent: &Result<UpstreamReply, UpstreamError>,
) -> Answered {
    match sent {
        Ok(reply) => {
            let body = reply.buffered().map_or(&[][..], |body| body);
            return attempt.answered(reply.status, &reply.headers, body);
        }
        Err(UpstreamError::NotSent) => attempt.not_sent(),
        Err(UpstreamError::Disconnected) if sabotage::active(sabotage::FORGET_LOST_ANSWER) => {
            attempt.not_sent();
        }
        Err(_) => {}
    }
    Answered::Write
}

impl PendingWrite {
    async fn retry(&mut self, core: &Core, limit: Duration) -> Response {
        let deadline = Instant::now() + limit;
        let attempt_min = ATTEMPT_MIN.min(limit / ATTEMPT_MIN_PART);
        let mut was_overloaded = false;
        let mut internal_errors = 0;
        let mut avoid = None;
        let mut attempts = 0;
        let epoch = core.cache.epoch();
        while attempts == 0 || Instant::now() + attempt_min < deadline {
            if let Err(error) = core.name_cluster(&mut self.request, deadline).await {
                return self.refuse(error);
            }
            attempts += 1;
            let Some((replica, view)) = target(core, avoid.as_ref()) else {
                // Not even a seed is known: only a report can change that.
                core.wait_for_change(RETRY.max).await;
                continue;
            };
            let next = self.attempt(core, &replica, &view, deadline).await;
            let is_unknown = self.attempts.outcome() == WriteOutcome::Unknown;
            if is_unknown && self.request.cluster.is_none() {
                // Another cluster does not have the key.
                self.request.cluster = self.request.headers.get(header::CLUSTER_ID).cloned();
            }
            let may_retry = self.write.keyed || !is_unknown;
            match next {
                Next::Overloaded(_) if may_retry && !was_overloaded => {
                    (was_overloaded, avoid) = (true, None);
                }
                Next::InternalError(_)
                    if may_retry && internal_errors + 1 < INTERNAL_ERRORS_MAX =>
                {
                    (internal_errors, avoid) = (internal_errors + 1, Some(replica));
                }
                Next::Finish(reply) | Next::Overloaded(reply) | Next::InternalError(reply) => {
                    return self.finish(core, reply, epoch);
                }
                Next::Repeat | Next::Avoid if !may_retry => break,
                Next::Repeat => {
                    avoid = None;
                    continue;
                }
                Next::Avoid => avoid = Some(replica),
            }
            let left = deadline.saturating_duration_since(Instant::now());
            let now = core.members.view();
            // A leader that was elected during the attempt gets the write at once.
            if now.leader.is_none() || now.term == view.term {
                let backoff = if now.leader.is_some() { RETRY } else { LEADERLESS };
                core.wait_for_change_since(&now, backoff.pause(attempts).min(left)).await;
            }
        }
        self.refuse(self.deadline_error())
    }

    async fn attempt(
        &mut self,
        core: &Core,
        replica: &Arc<Replica>,
        view: &ClusterView,
        deadline: Instant,
    ) -> Next {
        let began = Instant::now();
        let left = deadline.saturating_duration_since(began);
        let upload = Duration::from_millis(self.request.body.len() as u64 / UPLOAD_BYTES_PER_MS);
        let full = core.settings.attempt_timeout.saturating_add(upload);
        // Without a key there is no retry, so the first attempt gets all the time that is left.
        let timeout = if self.write.keyed { full.min(left) } else { left };
        let in_flight = Some(replica.start_request());
        let attempt = self.attempts.begin(&mut self.request.headers);
        let request = &self.request;
        let exchange = async {
            match self.needs_http {
                // Boxed, so that this rare case does not enlarge the future of each write.
                true => {
                    let address = &replica.address;
                    Box::pin(upstream::send(&core.client, address, request, timeout, in_flight))
                        .await
                }
                false => {
                    let timeout = Timeout { idle: timeout, end: deadline };
                    frame_client::send(core, &replica.frames, request, timeout, in_flight).await
                }
            }
        };
        let sent = tokio::select! {
            biased;
            sent = exchange => sent,
            () = superseded(core, replica, view), if self.write.keyed => {
                tracing::debug!(address = replica.address, "leader changed during a write");
                // The new leader gets the write at once. It may already have it in its log.
                return Next::Repeat;
            }
        };
        let sent = sent.map(|reply| legacy::with_outcome(self.write, reply));
        // Only the client knows that its request has not waited somewhere.
        if note_attempt(attempt, &sent) == Answered::Outdated && self.date.is_none() {
            return Next::Repeat;
        }
        match sent {
            Ok(reply) => judge(core, replica, reply),
            Err(UpstreamError::TooLong) => {
                self.needs_http = true;
                Next::Repeat
            }
            // The client's deadline cut the attempt short: the member is not to blame.
            Err(_) if timeout < full && began.elapsed() >= timeout => Next::Avoid,
            Err(error) => {
                core.members.note_failure(replica, error.failure());
                Next::Avoid
            }
        }
    }

    /// Returns the store's reply to the client, after the cache and the indexes of this facade
    /// reflect it.
    fn finish(&self, core: &Core, reply: UpstreamReply, epoch: u64) -> Response {
        // Reads would wait in vain for an index of a cluster that was replaced meanwhile.
        if let Some(index) = reply.index()
            && core.cache.epoch() == epoch
        {
            core.members.note_seen(index);
            if reply.status.is_success() {
                core.members.note_write(index);
                self.invalidate(core, &reply, index);
            }
        }
        if self.attempts.outcome() != WriteOutcome::Unknown {
            return reply.into_response(&self.request.method);
        }
        // Programs take a status of 4xx for a write without effect, unless they sent a retry.
        let is_expected = self.date.is_some_and(|date| date.is_retry);
        if is_expected || !reply.status.is_client_error() {
            return self.unknown(reply.into_response(&self.request.method));
        }
        let problem =
            reply.buffered().and_then(|body| serde_json::from_slice::<ProblemDetails>(body).ok());
        let why = problem.map_or_else(|| reply.status.to_string(), |problem| problem.code);
        let detail = format!(
            "An attempt got no reply, and its retry was refused: {why}. The write may have been \
             applied."
        );
        let mut response = self.refuse(ApiError::new(Code::Timeout, detail));
        response
            .headers_mut()
            .extend(reply.headers.get(RETRY_AFTER).map(|s| (RETRY_AFTER, s.clone())));
        response
    }

    /// An error of the facade itself, with the outcome of the write.
    fn refuse(&self, error: ApiError) -> Response {
        match self.attempts.outcome() {
            WriteOutcome::Unknown => self.unknown(error.into_response()),
            outcome => legacy::refuse_write(self.write, error.outcome(outcome)),
        }
    }

    fn unknown(&self, response: Response) -> Response {
        let mut response = as_unknown(response);
        if self.write.keyed {
            response.headers_mut().insert(header::RETRY_SINCE, self.attempts.since().into());
        }
        response
    }

    fn invalidate(&self, core: &Core, reply: &UpstreamReply, index: u64) {
        let items = match self.write.invalidates {
            Invalidates::Item(item) => Some(vec![item]),
            Invalidates::Nothing => Some(Vec::new()),
            // No reply is parsed for a cache that serves none.
            _ if !core.cache.is_followed() => None,
            Invalidates::OrderedItems => reply.buffered().and_then(ordered_items),
            Invalidates::ShownItem => reply.buffered().and_then(shown_item),
            Invalidates::Everything => {
                reply.headers.get(changed_items::HEADER).and_then(changed_items::decode)
            }
        };
        match items {
            Some(items) => items.into_iter().for_each(|item| core.cache.item_changed(item, index)),
            None => core.cache.all_changed(index),
        }
    }

    fn deadline_error(&self) -> ApiError {
        if self.attempts.outcome() == WriteOutcome::NotApplied {
            let detail = "No leader accepted the write within the deadline. Nothing was changed. \
                          Try again shortly.";
            return ApiError::new(Code::NoLeader, detail);
        }
        let advice = if self.write.keyed { "" } else { " Check that before you repeat it." };
        let detail =
            format!("No reply within the deadline. The write may have been applied.{advice}");
        ApiError::new(Code::Timeout, detail)
    }
}

/// What to do after a reply.
fn judge(core: &Core, replica: &Replica, reply: UpstreamReply) -> Next {
    let finish = |reply| {
        replica.note_success();
        Next::Finish(reply)
    };
    if !reply.status.is_server_error() {
        return finish(reply);
    }
    let problem = reply.problem();
    if problem.outcome == Some(WriteOutcome::Applied) {
        return finish(reply);
    }
    match problem.code {
        Some(Code::Maintenance | Code::DiskFull) => finish(reply),
        Some(Code::Overloaded) => Next::Overloaded(reply),
        Some(Code::NoLeader | Code::LeadershipLost | Code::Timeout) => {
            core.members.poll_now.notify_one();
            Next::Avoid
        }
        Some(Code::ShuttingDown | Code::Recovering) => {
            core.members.note_failure(replica, Failure::Unavailable);
            Next::Avoid
        }
        Some(_) | None => {
            core.members.note_failure(replica, Failure::Ambiguous);
            Next::InternalError(reply)
        }
    }
}

/// The member for the next attempt: the leader, or any other member if the leader is unknown or the
/// last attempt on it failed. That member forwards the write, which leads around a network
/// partition between the facade and the leader and otherwise costs one hop. The attempt after that
/// goes to the leader again.
fn target(core: &Core, avoid: Option<&Arc<Replica>>) -> Option<(Arc<Replica>, Arc<ClusterView>)> {
    let view = core.members.view();
    if let Some(leader) = view.leader()
        && leader.is_healthy()
        && avoid.is_none_or(|avoid| !Arc::ptr_eq(avoid, leader))
    {
        return Some((Arc::clone(leader), view));
    }
    let avoid = avoid.map(std::slice::from_ref).unwrap_or_default();
    let replica = core.members.pick(None, avoid).or_else(|| core.members.pick(None, &[]))?;
    Some((replica, view))
}

/// Resolves when another member leads than at the start of the attempt.
async fn superseded(core: &Core, replica: &Replica, then: &ClusterView) {
    let mut views = core.members.watch();
    if views.wait_for(|now| is_superseded(&replica.address, then, now)).await.is_err() {
        // Only a facade that is dropped closes this channel.
        std::future::pending().await
    }
}

/// Whether a new leader must get a write that was sent to the member at `sent_to`: that member may
/// be paused, or may have forwarded the write to a member that is.
fn is_superseded(sent_to: &str, then: &ClusterView, now: &ClusterView) -> bool {
    match (&then.leader, &now.leader) {
        (_, None) => false,
        (Some(old), Some(new)) => old != new && now.term >= then.term,
        // The member has held the write until the election, and applies it if it leads itself.
        (None, Some(new)) => new != sent_to,
    }
}

/// The item that a reply shows.
fn shown_item(body: &Bytes) -> Option<Vec<u64>> {
    #[derive(Deserialize)]
    struct Item {
        id: u64,
    }
    let item: Item = serde_json::from_slice(body).ok()?;
    Some(vec![item.id])
}

/// The items in the lines of an order or a reservation, or of the orders of a batch.
fn ordered_items(body: &Bytes) -> Option<Vec<u64>> {
    /// One order has lines, a batch has results.
    #[derive(Deserialize)]
    struct Reply {
        lines: Option<Vec<Line>>,
        results: Option<Vec<OrderResult>>,
    }
    #[derive(Deserialize)]
    struct OrderResult {
        order: Option<Order>,
    }
    #[derive(Deserialize)]
    struct Order {
        lines: Vec<Line>,
    }
    #[derive(Deserialize)]
    struct Line {
        item: u64,
    }
    let lines = match serde_json::from_slice(body).ok()? {
        Reply { lines: Some(lines), .. } => lines,
        Reply { results: Some(results), .. } => {
            let orders = results.into_iter().filter_map(|result| result.order);
            orders.flat_map(|order| order.lines).collect()
        }
        Reply { lines: None, results: None } => return None,
    };
    let mut items: Vec<u64> = lines.iter().map(|line| line.item).collect();
    items.sort_unstable();
    items.dedup();
    Some(items)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_leader_supersedes_attempt_elsewhere() {
        let view = |term, leader: Option<&str>| ClusterView {
            term,
            leader: leader.map(str::to_owned),
            ..ClusterView::default()
        };
        let led = view(1, Some("a"));
        assert!(is_superseded("a", &led, &view(2, Some("b"))));
        assert!(is_superseded("b", &led, &view(2, Some("b"))), "b forwarded it to a");
        assert!(!is_superseded("a", &led, &view(2, None)));
        assert!(!is_superseded("a", &led, &view(2, Some("a"))));
        assert!(!is_superseded("b", &view(2, Some("b")), &led), "an old report");
        // A candidate already reports the term in which it will lead.
        let leaderless = view(2, None);
        assert!(is_superseded("a", &leaderless, &view(2, Some("b"))));
        assert!(!is_superseded("b", &leaderless, &view(2, Some("b"))));
    }

    #[test]
    fn ordered_items_are_read_from_reply() {
        let items = |body: &'static str| ordered_items(&Bytes::from_static(body.as_bytes()));
        assert_eq!(items(r#"{"id":1,"lines":[{"item":5},{"item":2}]}"#), Some(vec![2, 5]));
        let batch = r#"{"results":[{"status":"placed","order":{"lines":[{"item":7}]}},
            {"status":"refused","problem":{}},{"order":{"lines":[{"item":7},{"item":1}]}}]}"#;
        assert_eq!(items(batch), Some(vec![1, 7]));
        assert_eq!(items("[]"), None);
    }
}
