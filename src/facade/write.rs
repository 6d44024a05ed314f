//! Writes: sent to the leader, and retried through elections with one idempotency key.
//!
//! The key makes each retry safe: the first attempt that reaches the log is applied, and the others
//! get the same reply. Any reply of the store is final, also a refusal. After the deadline the
//! outcome is `not_applied` only if no attempt can have reached the log, and otherwise `unknown`.

use std::{sync::Arc, time::Duration};

use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::{HeaderValue, StatusCode, header::CONTENT_TYPE};
use serde::Deserialize;
use tokio::time::Instant;

use super::{
    Core, frame_client, legacy,
    replica::{Backoff, Failure, Replica},
    route::{Invalidates, Write},
    upstream::{REPLY_RESERVE_MIN, ReplyBody, UpstreamError, UpstreamReply, UpstreamRequest},
    view::ClusterView,
};
use crate::{
    api::{Problem, WriteOutcome, header},
    http::{
        node,
        problem::{ApiError, CONTENT_TYPE_PROBLEM, Code},
    },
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

/// After this many internal errors the last one is returned to the client. A poison request fails
/// on each member in the same way.
const INTERNAL_ERRORS_MAX: u32 = 3;

/// A client's write.
pub(super) struct PendingWrite {
    pub(super) write: Write,
    pub(super) request: UpstreamRequest,
}

/// The result of one attempt.
enum Attempt {
    /// The reply of the store, which is final.
    Final(UpstreamReply),
    /// A temporary refusal. Nothing was applied.
    NotApplied,
    /// The member is overloaded. Nothing was applied.
    Overloaded(UpstreamReply),
    /// Another member leads now, and there is no reply yet. The write may still be applied.
    Superseded,
    /// The write may be applied.
    Unknown,
    /// An internal error. The write may be applied.
    InternalError(UpstreamReply),
}

impl PendingWrite {
    /// Sends the write until there is a final reply or the deadline passes.
    pub(super) async fn complete(mut self, core: &Core) -> Response {
        let limit = match node::timeout(&self.request.headers, core.settings.deadline) {
            Ok(limit) => limit,
            Err(error) => {
                return legacy::refuse_write(self.write, error.outcome(WriteOutcome::NotApplied));
            }
        };
        let key = self.ensure_key();
        let deadline = Instant::now() + limit;
        let attempt_min = ATTEMPT_MIN.min(limit / ATTEMPT_MIN_PART);
        let mut may_be_applied = false;
        let mut was_overloaded = false;
        let mut internal_errors = 0;
        let mut avoid = None;
        let mut attempts = 0;
        let epoch = core.cache.epoch();
        while attempts == 0 || Instant::now() + attempt_min < deadline {
            match core.cluster(deadline).await {
                Ok(cluster) => self.request.headers.insert(header::CLUSTER_ID, cluster),
                Err(_) if may_be_applied => break,
                Err(error) => {
                    let error = error.outcome(WriteOutcome::NotApplied);
                    return legacy::refuse_write(self.write, error);
                }
            };
            let Some((replica, view)) = target(core, avoid.as_ref()) else {
                // Not even a seed is known: only a report can change that.
                core.wait_for_change(RETRY.max).await;
                attempts += 1;
                continue;
            };
            let attempt = self.attempt(core, &replica, &view, deadline).await;
            match attempt {
                Attempt::Final(reply) => return self.finish(core, reply, may_be_applied, epoch),
                Attempt::Overloaded(reply) if was_overloaded => {
                    return self.finish(core, reply, may_be_applied, epoch);
                }
                Attempt::Overloaded(_) => {
                    was_overloaded = true;
                    avoid = None;
                }
                Attempt::NotApplied => avoid = Some(replica),
                Attempt::Superseded => {
                    // The new leader gets the write at once. It may already have it in its log.
                    (may_be_applied, avoid) = (true, None);
                    attempts += 1;
                    continue;
                }
                Attempt::InternalError(reply)
                    if internal_errors + 1 == INTERNAL_ERRORS_MAX || !self.write.keyed =>
                {
                    return self.finish(core, reply, true, epoch);
                }
                Attempt::Unknown | Attempt::InternalError(_) => {
                    internal_errors += u32::from(matches!(attempt, Attempt::InternalError(_)));
                    may_be_applied = true;
                    avoid = Some(replica);
                    if !self.write.keyed {
                        break;
                    }
                }
            }
            attempts += 1;
            let left = deadline.saturating_duration_since(Instant::now());
            let now = core.members.view();
            // A leader that was elected during the attempt gets the write at once.
            if now.leader.is_none() || now.term == view.term {
                let backoff = if now.leader.is_some() { RETRY } else { LEADERLESS };
                core.wait_for_change_since(&now, backoff.pause(attempts).min(left)).await;
            }
        }
        self.deadline_error(may_be_applied, key)
    }

    /// Adds an idempotency key, unless the client sent one.
    fn ensure_key(&mut self) -> Option<HeaderValue> {
        if !self.write.keyed {
            return None;
        }
        let name = header::IDEMPOTENCY_KEY;
        if let Some(key) = self.request.headers.get(&name) {
            return Some(key.clone());
        }
        let key = HeaderValue::from_str(&format!("facade-{:032x}", rand::random::<u128>()))
            .expect("letters and digits are a header value");
        self.request.headers.insert(name, key.clone());
        // A batch may have keys in its body, which the facade does not parse. This header gives
        // them precedence.
        self.request.headers.insert(header::KEY_MADE, HeaderValue::from_static("true"));
        Some(key)
    }

    async fn attempt(
        &self,
        core: &Core,
        replica: &Arc<Replica>,
        view: &ClusterView,
        deadline: Instant,
    ) -> Attempt {
        let left = deadline.saturating_duration_since(Instant::now());
        // Without a key there is no retry, so the first attempt gets all the time that is left.
        let limit = if self.write.keyed { core.settings.attempt_timeout } else { left };
        let timeout = limit.min(left);
        let in_flight = Some(replica.start_request());
        let sent = tokio::select! {
            sent = frame_client::send(core, replica, &self.request, timeout, in_flight) => sent,
            () = superseded(core, replica, view), if self.write.keyed => {
                tracing::debug!(address = replica.address, "leader changed during a write");
                return Attempt::Superseded;
            }
        };
        match sent {
            Ok(reply) => {
                let attempt = self.judge(core, replica, reply);
                if matches!(attempt, Attempt::Final(_)) {
                    replica.note_success();
                }
                attempt
            }
            Err(UpstreamError::NotSent) => {
                core.members.note_failure(replica, Failure::Unavailable);
                Attempt::NotApplied
            }
            Err(UpstreamError::Disconnected) => {
                core.members.note_failure(replica, Failure::Unavailable);
                Attempt::Unknown
            }
            Err(UpstreamError::TimedOut) => {
                // A healthy member without a quorum holds writes, too: a health check decides.
                core.members.note_failure(replica, Failure::Ambiguous);
                Attempt::Unknown
            }
        }
    }

    /// The result of an attempt that brought a reply.
    fn judge(&self, core: &Core, replica: &Replica, reply: UpstreamReply) -> Attempt {
        if !reply.status.is_server_error() {
            return Attempt::Final(reply);
        }
        let problem = reply.problem();
        let is_not_applied =
            problem.outcome.unwrap_or(WriteOutcome::NotApplied) == WriteOutcome::NotApplied;
        if problem.outcome == Some(WriteOutcome::Applied) {
            return Attempt::Final(reply);
        }
        match problem.code {
            Some(Code::Maintenance | Code::DiskFull) => Attempt::Final(reply),
            Some(Code::Overloaded) => Attempt::Overloaded(reply),
            Some(Code::NoLeader) => {
                core.members.poll_now.notify_one();
                if is_not_applied { Attempt::NotApplied } else { Attempt::Unknown }
            }
            Some(Code::ShuttingDown | Code::Recovering) => {
                core.members.note_failure(replica, Failure::Unavailable);
                if is_not_applied { Attempt::NotApplied } else { Attempt::Unknown }
            }
            Some(Code::LeadershipLost | Code::Timeout) => {
                core.members.poll_now.notify_one();
                Attempt::Unknown
            }
            None if legacy::is_refused_buy(self.write, &reply) => {
                core.members.poll_now.notify_one();
                Attempt::NotApplied
            }
            Some(
                Code::Internal
                | Code::TooStale
                | Code::Malformed
                | Code::IndexAhead
                | Code::Unauthenticated
                | Code::Forbidden
                | Code::CrossOrigin
                | Code::NotFound
                | Code::MethodNotAllowed
                | Code::NotAcceptable
                | Code::TooLarge
                | Code::UnsupportedMediaType
                | Code::HeadersTooLarge
                | Code::OutOfStock
                | Code::WrongState
                | Code::PriceChanged
                | Code::SkuTaken
                | Code::Replaced
                | Code::HistoryGone
                | Code::VersionMismatch
                | Code::IdempotencyKeyReused
                | Code::Invalid
                | Code::RateLimited,
            )
            | None => {
                core.members.note_failure(replica, Failure::Ambiguous);
                Attempt::InternalError(reply)
            }
        }
    }

    /// Returns the store's reply to the client, after the cache and the indexes of this facade
    /// reflect it.
    fn finish(
        &self,
        core: &Core,
        mut reply: UpstreamReply,
        may_be_applied: bool,
        epoch: u64,
    ) -> Response {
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
        if may_be_applied {
            set_outcome_unknown(&mut reply);
        }
        reply.into_response(&self.request.method)
    }

    fn invalidate(&self, core: &Core, reply: &UpstreamReply, index: u64) {
        let items = match self.write.invalidates {
            Invalidates::Item(item) => Some(vec![item]),
            Invalidates::OrderedItems => reply.buffered().and_then(ordered_items),
            Invalidates::ShownItem => reply.buffered().and_then(shown_item),
            Invalidates::Nothing => Some(Vec::new()),
            Invalidates::Everything => None,
        };
        match items {
            Some(items) => items.into_iter().for_each(|item| core.cache.item_changed(item, index)),
            None => core.cache.all_changed(index),
        }
    }

    fn deadline_error(&self, may_be_applied: bool, key: Option<HeaderValue>) -> Response {
        if !may_be_applied {
            let detail = "No leader accepted the write within the deadline. Nothing was changed. \
                          Try again shortly.";
            let error = ApiError::new(Code::NoLeader, detail).outcome(WriteOutcome::NotApplied);
            return legacy::refuse_write(self.write, error);
        }
        let detail = match &key {
            Some(_) => {
                "No reply within the deadline. The write may have been applied. Send it again with \
                 its own keys, or else with the Idempotency-Key of this reply: it is never applied \
                 twice."
            }
            None => {
                "No reply within the deadline. The write may have been applied. Check that before \
                 you repeat it."
            }
        };
        let error = ApiError::new(Code::Timeout, detail).outcome(WriteOutcome::Unknown);
        let mut response = error.into_response();
        if let Some(key) = key {
            response.headers_mut().insert(header::IDEMPOTENCY_KEY, key);
        }
        response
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

/// Changes the outcome of a refusal to `unknown`, after an earlier attempt that may have been
/// applied. A refusal before the write reached the log is only about its own attempt.
fn set_outcome_unknown(reply: &mut UpstreamReply) {
    let is_before_log =
        reply.status.is_server_error() || reply.status == StatusCode::TOO_MANY_REQUESTS;
    if !is_before_log || reply.problem().outcome == Some(WriteOutcome::Applied) {
        return;
    }
    reply.headers.remove(header::OUTCOME);
    let document = reply.buffered().and_then(|body| serde_json::from_slice::<Problem>(body).ok());
    let document = document.unwrap_or_else(|| {
        let code = reply.problem().code.unwrap_or(Code::Timeout);
        ApiError::new(code, "An earlier attempt of this write may have been applied.").to_problem()
    });
    let document = Problem { outcome: Some(WriteOutcome::Unknown), ..document };
    let body =
        serde_json::to_vec(&document).expect("a problem has string keys and plain values only");
    reply.body = ReplyBody::Buffered(body.into());
    reply.headers.insert(CONTENT_TYPE, HeaderValue::from_static(CONTENT_TYPE_PROBLEM));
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
