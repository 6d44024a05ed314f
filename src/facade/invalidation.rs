//! Invalidates the cache: follows the change feed of one replica and applies each change.
//!
//! Owns the position in the log up to which the cache knows every change. No change is ever
//! skipped: if the position is lost, or the cluster no longer keeps the changes after it, all older
//! entries are invalidated. The feed is not followed without cacheable reads, because it costs the
//! replica work for each sale.

use std::{sync::Arc, time::Duration};

use http::{HeaderValue, StatusCode};
use pygmy_client::api::{ChangeDetailsPage, PAGE_LIMIT_MAX, header};
use pygmy_http::endpoints::paths::CHANGES;
use tokio::time::{Instant, sleep};

use crate::{
    Core,
    replica::{Backoff, Replica},
    route::Role,
    upstream::{UpstreamReply, UpstreamRequest, send},
};

/// How long a replica may hold a request until there is a change (long polling).
const WAIT_MS: u64 = 5_000;

/// The time for the reply itself, added to `WAIT_MS`.
const REPLY_TIMEOUT: Duration = Duration::from_secs(2);

/// The pause between two pages, so that a series of changes arrives in few pages.
const PAGE_INTERVAL: Duration = Duration::from_millis(10);

/// The pause after an empty page that came at once: the replica does not support long polling.
const EMPTY_INTERVAL: Duration = Duration::from_millis(100);

/// The interval at which the replica's health is checked while it holds a request.
const HEALTH_INTERVAL: Duration = Duration::from_millis(100);

/// The back-off after a failure.
const RETRY: Backoff = Backoff { min: Duration::from_millis(20), max: Duration::from_secs(1) };

/// Why the feed of a replica is no longer followed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stop {
    /// The replica failed. Another one continues at the same position.
    ReplicaFailed,
    /// The position is no longer valid.
    PositionLost,
    /// No cacheable reads take place.
    CacheIdle,
}

/// Every change up to `index` is known, in the log of one cluster.
#[derive(Debug, Clone, Copy)]
struct Position {
    epoch: u64,
    index: u64,
}

/// Runs until the facade is dropped.
pub(super) async fn run(core: Arc<Core>) {
    let mut position = None;
    let mut failures = 0;
    loop {
        core.cache.until_used().await;
        if let Some(replica) = core.members.pick(Some(Role::Catalog), &[]) {
            match follow(&core, &replica, &mut position, &mut failures).await {
                Stop::ReplicaFailed => {}
                Stop::PositionLost => position = None,
                Stop::CacheIdle => {
                    position = None;
                    core.cache.suspend_and_clear();
                    continue;
                }
            }
        }
        core.cache.suspend();
        failures += 1;
        sleep(RETRY.pause(failures)).await;
    }
}

async fn follow(
    core: &Core,
    replica: &Arc<Replica>,
    position: &mut Option<Position>,
    failures: &mut u32,
) -> Stop {
    // The first request returns at once: the cache is suspended until it is known how far this
    // replica has applied the log.
    let mut wait_ms = 0;
    while core.cache.is_used() {
        let epoch = core.cache.epoch();
        let after = match *position {
            Some(position) if position.epoch == epoch => position.index,
            _ => match current_index(core, replica).await {
                Ok(_) if core.cache.epoch() != epoch => return Stop::PositionLost,
                Ok(index) => {
                    // Earlier changes are unknown, so earlier replies are invalidated.
                    core.cache.all_changed(index);
                    core.cache.note_known(epoch, index);
                    *position = Some(Position { epoch, index });
                    index
                }
                Err(stop) => return stop,
            },
        };
        let requested_at = Instant::now();
        match next_page(core, replica, Position { epoch, index: after }, wait_ms).await {
            Ok(page) => {
                if core.cache.epoch() != epoch || page.next_after < after {
                    return Stop::PositionLost;
                }
                *failures = 0;
                apply(core, &page);
                core.cache.note_known(epoch, page.next_after);
                *position = Some(Position { epoch, index: page.next_after });
                // After a full page there are more changes that the cache does not know yet.
                if page.changes.len() < PAGE_LIMIT_MAX {
                    core.cache.resume(epoch);
                    wait_ms = WAIT_MS;
                    let is_idle =
                        page.changes.is_empty() && requested_at.elapsed() < EMPTY_INTERVAL;
                    sleep(if is_idle { EMPTY_INTERVAL } else { PAGE_INTERVAL }).await;
                }
            }
            Err(stop) => return stop,
        }
    }
    Stop::CacheIdle
}

fn apply(core: &Core, page: &ChangeDetailsPage) {
    for change in &page.changes {
        match change.kind.as_str() {
            "item" => core.cache.item_changed(change.id, change.index),
            // An order changes items, and each of them has a change of its own.
            "order" => {}
            _ => core.cache.all_changed(change.index),
        }
    }
}

/// The index that the replica has applied.
async fn current_index(core: &Core, replica: &Arc<Replica>) -> Result<u64, Stop> {
    // Without `after` the changes start at the current index.
    let reply = request(core, replica, format!("{CHANGES}?limit=1"), 0).await?;
    reply.index().filter(|_| reply.status == StatusCode::OK).ok_or(Stop::ReplicaFailed)
}

/// The changes after a position, or an empty page if there is none within `wait_ms`.
async fn next_page(
    core: &Core,
    replica: &Arc<Replica>,
    position: Position,
    wait_ms: u64,
) -> Result<ChangeDetailsPage, Stop> {
    let after = position.index;
    let target =
        format!("{CHANGES}?after={after}&wait_ms={wait_ms}&limit={PAGE_LIMIT_MAX}&kinds=item");
    let held = request(core, replica, target, wait_ms);
    tokio::pin!(held);
    let reply = loop {
        tokio::select! {
            reply = &mut held => break reply?,
            () = sleep(HEALTH_INTERVAL) => {
                if core.cache.epoch() != position.epoch {
                    return Err(Stop::PositionLost);
                }
                if !is_healthy(core, replica) {
                    return Err(Stop::ReplicaFailed);
                }
            }
        }
    };
    match reply.status {
        StatusCode::OK => {
            let page = reply.buffered().and_then(|body| serde_json::from_slice(body).ok());
            page.ok_or_else(|| {
                tracing::warn!(address = replica.address, "cannot read a page of changes");
                Stop::ReplicaFailed
            })
        }
        StatusCode::GONE => Err(Stop::PositionLost),
        _ if reply.is_index_ahead() => {
            core.log_was_replaced();
            Err(Stop::PositionLost)
        }
        _ => Err(Stop::ReplicaFailed),
    }
}

/// Whether the cluster and this facade agree that the replica is healthy. The feed of a partitioned
/// one is silent, which looks as if there were no changes.
pub(super) fn is_healthy(core: &Core, replica: &Arc<Replica>) -> bool {
    let view = core.members.view();
    view.members.iter().any(|member| Arc::ptr_eq(&member.replica, replica) && member.is_healthy())
}

async fn request(
    core: &Core,
    replica: &Arc<Replica>,
    target: String,
    wait_ms: u64,
) -> Result<UpstreamReply, Stop> {
    let mut headers = core.own_headers();
    let cluster = core.members.view().cluster_header.clone().ok_or(Stop::ReplicaFailed)?;
    headers.insert(header::CLUSTER_ID, cluster);
    // The feed shows what this replica has applied, which takes no leader.
    headers.insert(header::CONSISTENCY, HeaderValue::from_static("stale"));
    let request = UpstreamRequest::get(target, headers);
    let timeout = Duration::from_millis(wait_ms) + REPLY_TIMEOUT;
    // A held request costs the replica nothing, so it does not count as in flight.
    send(&core.client, &replica.address, &request, timeout, None).await.map_err(|error| {
        core.members.note_failure(replica, error.failure());
        Stop::ReplicaFailed
    })
}
