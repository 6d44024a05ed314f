//! Active health checks: polls all members for the membership and its leader, and checks whether
//! failed replicas are ready again.
//!
//! Each member is polled, because each reply is a sign of life, and after a fail-over the first
//! member that knows the new leader is enough. All requests run concurrently: a slow member delays
//! none of the others.

use std::{
    collections::HashSet,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use futures_util::{StreamExt, future::BoxFuture, stream::FuturesUnordered};
use http::{HeaderMap, Request, StatusCode, Uri, header::VIA};
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use pygmy_client::api::ClusterStatus;
use tokio::time::{Instant, sleep_until};

use crate::{
    Core,
    cluster::describe_conflict,
    replica::{Repeats, Replica},
    upstream::{Failure, HttpClient},
    view::{REPORT_TTL, Reports},
};

/// The timeout of a poll.
const POLL_TIMEOUT: Duration = Duration::from_secs(1);

/// The timeout of a health check.
const CHECK_TIMEOUT: Duration = Duration::from_millis(500);

/// The shortest interval between two rounds of polls, however many requests hint at a change.
const ROUND_MIN: Duration = Duration::from_millis(20);

/// The interval between two rounds of polls while no leader is known.
const LEADERLESS_INTERVAL: Duration = Duration::from_millis(50);

/// The longest report that is read.
const REPORT_BYTES_MAX: usize = 1024 * 1024;

enum Finished {
    Poll(String, Result<ClusterStatus, PollError>),
    Check(Arc<Replica>, bool),
}

/// Why a poll brought no report.
enum PollError {
    Unreachable,
    TimedOut,
    /// Something replied, but not with a report.
    NoReport,
    /// The configuration of this facade does not fit the member. With the remedy.
    Refused(&'static str),
    /// The member does not accept the token of this facade, or the lack of one.
    Unauthorized,
}

/// Runs until the facade is dropped.
pub(super) async fn run(core: Arc<Core>) {
    let mut reports = Reports::new(&core.settings.seeds, core.settings.cluster_id.as_deref());
    let repeats = Repeats::default();
    let mut polled = HashSet::new();
    let mut refusing = HashSet::new();
    let mut pending: FuturesUnordered<BoxFuture<'static, Finished>> = FuturesUnordered::new();
    let mut last_round = Instant::now();
    let mut next_round = last_round;
    loop {
        if next_round <= Instant::now() {
            for address in targets(&core) {
                if polled.insert(address.clone()) {
                    pending.push(Box::pin(poll(core.client.clone(), core.own_headers(), address)));
                }
            }
            last_round = Instant::now();
            next_round = last_round + interval(&core);
        }
        let view = core.members.view();
        let mut wake_at = next_round;
        for member in &view.members {
            member.replica.log_health(&repeats);
            if member.replica.start_check() {
                pending.push(Box::pin(check(core.client.clone(), Arc::clone(&member.replica))));
            } else if let Some(at) = member.replica.next_check_at() {
                wake_at = wake_at.min(at);
            }
        }
        tokio::select! {
            () = sleep_until(wake_at) => {}
            () = core.members.poll_now.notified() => {
                next_round = next_round.min(last_round + ROUND_MIN);
            }
            Some(finished) = pending.next() => match finished {
                Finished::Poll(address, result) => {
                    polled.remove(&address);
                    note_authorization(&core, &mut refusing, &address, &result);
                    apply(&core, &mut reports, &repeats, address, result);
                }
                Finished::Check(replica, true) => replica.check_succeeded(),
                Finished::Check(replica, false) => core.members.check_failed(&replica),
            }
        }
    }
}

/// The addresses of the members, and those of the seeds while all members are silent: their
/// addresses may have changed.
fn targets(core: &Core) -> Vec<String> {
    let view = core.members.view();
    let mut targets: Vec<String> =
        view.members.iter().map(|member| member.replica.address.clone()).collect();
    if !core.members.heard_within(REPORT_TTL) {
        for seed in &core.settings.seeds {
            if !targets.contains(seed) {
                targets.push(seed.clone());
            }
        }
    }
    targets
}

fn interval(core: &Core) -> Duration {
    let view = core.members.view();
    let has_leader = view.leader().is_some_and(|leader| leader.is_healthy());
    // A conflict between clusters is solved by the operator, which takes longer than an election.
    match has_leader || !view.conflict.is_empty() {
        true => core.settings.poll_interval,
        false => core.settings.poll_interval.min(LEADERLESS_INTERVAL),
    }
}

/// Updates `refusing`: the members whose last reply has refused the token of this facade.
fn note_authorization(
    core: &Core,
    refusing: &mut HashSet<String>,
    address: &str,
    result: &Result<ClusterStatus, PollError>,
) {
    match result {
        Err(PollError::Unauthorized) => drop(refusing.insert(address.to_owned())),
        // A silent member must not outvote the replies of the others.
        Ok(_) => {
            let view = core.members.view();
            let replies = |other: &str| view.replica(other).is_some_and(|r| !r.is_unavailable());
            refusing.retain(|other| other != address && replies(other));
        }
        Err(_) => {}
    }
    core.is_unauthorized.store(!refusing.is_empty(), Ordering::Relaxed);
}

/// Updates the view with the result of a poll.
fn apply(
    core: &Core,
    reports: &mut Reports,
    repeats: &Repeats,
    address: String,
    result: Result<ClusterStatus, PollError>,
) {
    let old = core.members.view();
    if let Some(replica) = old.replica(&address) {
        replica.set_silent(matches!(result, Err(PollError::Unreachable | PollError::TimedOut)));
    }
    let mut applied = None;
    match result {
        Ok(report) => {
            core.members.note_heard();
            applied = report.members.iter().filter_map(|member| member.applied_index).max();
            // Its health check fails until the drain ends.
            if let Some(replica) = old.replica(&address)
                && !replica.is_unavailable()
                && is_drained(&report, &address)
            {
                core.members.note_failure(replica, Failure::Unavailable);
            }
            reports.insert(address.clone(), report, old.cluster_id.as_deref());
            if let (Some(ours), Some(theirs)) = (&old.cluster_id, reports.cluster_of(&address))
                && ours != theirs
                && repeats.due(&format!("foreign {address}")).is_some()
            {
                tracing::warn!(address, theirs, ours, "a node of another cluster is not used");
            }
        }
        Err(error) => {
            reports.remove(&address);
            let refused = |remedy: &str| {
                if repeats.due(remedy).is_some() {
                    tracing::warn!(address, "a member refuses requests; {remedy}");
                }
                None
            };
            let failure = match error {
                PollError::Unreachable => Some(Failure::Unavailable),
                PollError::TimedOut => Some(Failure::Ambiguous),
                PollError::NoReport => None,
                PollError::Refused(remedy) => refused(remedy),
                PollError::Unauthorized => refused("name a valid token in facade.token_file"),
            };
            if let (Some(failure), Some(replica)) = (failure, old.replica(&address)) {
                core.members.note_failure(replica, failure);
            }
        }
    }
    if let Some(view) = reports.view(&old) {
        let is_replaced = old.cluster_id.is_some() && old.cluster_id != view.cluster_id;
        if is_replaced {
            let (from, to) = (old.cluster_id.as_deref(), view.cluster_id.as_deref());
            tracing::warn!(from, to, "cluster replaced");
        }
        if old.leader != view.leader {
            tracing::info!(leader = ?view.leader, term = view.term, "leader changed");
        }
        // The cache first: its epoch marks the requests that started before the change.
        if is_replaced {
            core.cache.reset();
        }
        core.members.publish(view);
    }
    let view = core.members.view();
    if let Some(index) = applied
        && reports.cluster_of(&address) == view.cluster_id.as_deref()
    {
        core.members.note_reported(index);
    }
    if !view.conflict.is_empty() && repeats.due("conflict").is_some() {
        let clusters = describe_conflict(&view);
        let pinned = core.settings.cluster_id.as_deref();
        tracing::warn!(clusters, pinned, "requests are refused: no cluster can be chosen");
    }
}

fn is_drained(report: &ClusterStatus, address: &str) -> bool {
    let mut drained = report.health.iter().filter(|health| health.drained == Some(true));
    drained.any(|health| report.members.iter().any(|m| m.id == health.id && m.api == address))
}

async fn poll(client: HttpClient, headers: HeaderMap, address: String) -> Finished {
    let exchange = async {
        let uri = format!("http://{address}/v1/cluster").parse::<Uri>();
        let uri = uri.map_err(|_| PollError::Unreachable)?;
        let mut request = Request::new(Full::default());
        (*request.uri_mut(), *request.headers_mut()) = (uri, headers);
        let response = client.request(request).await.map_err(|_| PollError::Unreachable)?;
        match response.status() {
            StatusCode::OK => {}
            StatusCode::BAD_REQUEST => {
                return Err(PollError::Refused("if it uses TLS, set facade.nodes_ca_file"));
            }
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
                return Err(PollError::Unauthorized);
            }
            _ => return Err(PollError::NoReport),
        }
        let body = Limited::new(response.into_body(), REPORT_BYTES_MAX).collect().await;
        let body = body.map_err(|error| match error.is::<LengthLimitError>() {
            true => PollError::NoReport,
            false => PollError::Unreachable,
        })?;
        serde_json::from_slice(&body.to_bytes()).map_err(|error| {
            tracing::warn!(address, %error, "cannot read the report of a member");
            PollError::NoReport
        })
    };
    let result = tokio::time::timeout(POLL_TIMEOUT, exchange).await;
    Finished::Poll(address, result.unwrap_or(Err(PollError::TimedOut)))
}

async fn check(client: HttpClient, replica: Arc<Replica>) -> Finished {
    let exchange = async {
        let uri = format!("http://{}/readyz", replica.address).parse::<Uri>().ok()?;
        // With this header the member does not mistake the facade for a load balancer.
        let request = Request::get(uri).header(VIA, "1.1 pygmy-facade").body(Full::default());
        client.request(request.ok()?).await.ok()
    };
    let result = tokio::time::timeout(CHECK_TIMEOUT, exchange).await;
    let is_ready = matches!(result, Ok(Some(response)) if response.status() == StatusCode::OK);
    Finished::Check(replica, is_ready)
}
