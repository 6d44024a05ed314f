//! Reserves permits for stale reads. Without a majority, all other requests keep theirs until they
//! time out.

use http::{HeaderMap, Method, Uri};
use pygmy_client::api::header;
use tokio::sync::Semaphore;

use crate::{
    endpoints::{self, Mark},
    query_value,
};

/// The reserved part of the permits, as a divisor.
const RESERVED_PART: usize = 8;

/// Whether only the reserved ones of `total` permits are left.
pub fn is_reached(permits: &Semaphore, total: usize) -> bool {
    permits.available_permits() <= total / RESERVED_PART
}

/// Whether a request without a body may use the reserve: a replica answers it at once and alone.
pub fn admits(method: &Method, uri: &Uri, headers: &HeaderMap) -> bool {
    let in_header = || headers.get(header::CONSISTENCY)?.to_str().ok();
    let level = query_value(uri, "consistency").or_else(in_header);
    let endpoint = endpoints::find(method, uri.path()).endpoint;
    let is_stale = level.map_or(endpoint.is(Mark::Stale), |level| level == "stale");
    let is_brief = !endpoint.is(Mark::Slow) && !endpoint.is(Mark::Feed);
    // A facade retries these until the deadline.
    let is_bounded = query_value(uri, "max_staleness_ms").is_some()
        || headers.contains_key(header::MAX_STALENESS_MS);
    is_stale && is_brief && !is_bounded && !endpoint.writes()
}
