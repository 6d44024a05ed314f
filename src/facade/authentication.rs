//! Checks the tokens of clients, by a cache of what the members say about them.
//!
//! A member checks each forwarded request again. This check protects the replies that the facade
//! gives itself: cached ones, and its metrics.

use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use http::{
    HeaderMap, StatusCode,
    header::{AUTHORIZATION, VIA},
    request::Parts,
};
use pygmy_client::api::Identity;
use pygmy_http::{
    access::{authorize_request, bearer, has_expired, sends_token, unauthenticated},
    anonymous,
    audit::AuditRecord,
    endpoints::{Endpoint, paths},
    problem::{ApiError, Code},
    stale_reserve,
};
use pygmy_storage::model::{TOKENS_MAX, TokenHash};
use quick_cache::sync::Cache;
use tokio::time::Instant;

use crate::{
    Core, Settings,
    read_retry::{ReplicaRead, Timeouts},
    route::Read,
    upstream::UpstreamRequest,
};

/// How long the answer of a member is used.
const TTL: Duration = Duration::from_secs(1);

/// The valid tokens that clients have sent, each with the time of its last check.
pub(super) struct KnownTokens(Cache<TokenHash, (Arc<Identity>, Instant)>);

impl KnownTokens {
    pub(super) fn new() -> Self {
        Self(Cache::new(TOKENS_MAX))
    }
}

impl Core {
    /// Whether a member has refused the last poll for its token, or for the lack of one.
    pub(super) fn own_token_is_refused(&self) -> bool {
        self.is_unauthorized.load(Ordering::Relaxed)
    }

    /// The headers of the facade's own requests.
    pub(super) fn own_headers(&self) -> HeaderMap {
        // With `Via`, a facade detects that one of its seeds is itself.
        let token = self.own_token.borrow().clone().into_iter().map(|value| (AUTHORIZATION, value));
        token.chain([(VIA, self.via.clone())]).collect()
    }
}

/// Checks that a request has the token that it needs. A facade without a token of its own requires
/// one only while a member does, but judges each one that is sent.
pub(super) async fn check(
    core: &Core,
    endpoint: &Endpoint,
    request: &Parts,
) -> Result<(), ApiError> {
    if endpoint.scope().is_none() {
        return Ok(());
    }
    let refused = |token: Option<&str>, error: &ApiError| {
        AuditRecord::refusal(endpoint, token, request, error.code().status());
    };
    let Settings { authorization, origins, insecure, .. } = &core.settings;
    if authorization.is_none() && !core.own_token_is_refused() && !sends_token(&request.headers) {
        return anonymous::check(origins, *insecure, &request.uri, &request.headers)
            .inspect_err(|error| refused(None, error));
    }
    let client =
        identify(core, &request.headers).await.inspect_err(|error| refused(None, error))?;
    authorize_request(&client, endpoint, &request.uri)
        .inspect_err(|error| refused(client.name.as_deref(), error))
}

/// The client of a request.
async fn identify(core: &Core, headers: &HeaderMap) -> Result<Arc<Identity>, ApiError> {
    let hash = TokenHash::of(bearer(headers).ok_or_else(|| unauthenticated(headers))?);
    let (KnownTokens(tokens), known) = (&core.tokens, core.tokens.0.get(&hash));
    match &known {
        Some((client, _)) if has_expired(client) => return Err(unauthenticated(headers)),
        Some((client, checked)) if checked.elapsed() < TTL => return Ok(Arc::clone(client)),
        _ => {}
    }
    let client = match (Box::pin(ask(core, headers, known.is_some())).await, known) {
        (Ok(Some(client)), _) => Arc::new(client),
        (Ok(None), _) => {
            tokens.remove(&hash);
            return Err(unauthenticated(headers));
        }
        // The metrics are needed most while no member answers.
        (Err(_), Some((client, _))) => client,
        (Err(error), None) => return Err(error),
    };
    tokens.insert(hash, (Arc::clone(&client), Instant::now()));
    Ok(client)
}

/// Asks a member for the client of a request. `None` if its token is invalid.
async fn ask(core: &Core, sent: &HeaderMap, is_known: bool) -> Result<Option<Identity>, ApiError> {
    let unavailable = |code| ApiError::new(code, "The token cannot be checked now. Try again.");
    // Without a majority, no member can call a token unknown. New tokens get half of the
    // reserve for stale reads, and one short attempt.
    let is_brief = is_known || core.is_at_stale_reserve();
    let half = core.settings.max_in_flight / 2;
    let is_admitted = is_known || !stale_reserve::is_reached(&core.requests, half);
    let permit = core.requests.try_acquire().ok().filter(|_| is_admitted);
    let _permit = permit.ok_or_else(|| unavailable(Code::Overloaded))?;
    let mut headers = core.own_headers();
    headers.insert(AUTHORIZATION, sent[AUTHORIZATION].clone());
    let request = UpstreamRequest::get(paths::IDENTITY, headers);
    let read = Read { role: None, scope: None, legacy: false, long: false, changes: false };
    let deadline = Instant::now() + if is_brief { TTL } else { core.settings.deadline };
    let timeouts =
        Timeouts { attempt: core.settings.read_attempt_timeout, deadline, end: deadline };
    let reply = ReplicaRead { read, request, is_feed: false }.send(core, timeouts, !is_brief).await;
    let (reply, _) =
        reply.map_err(|failed| failed.no_cluster.unwrap_or_else(|| unavailable(Code::NoLeader)))?;
    if reply.status == StatusCode::UNAUTHORIZED {
        return Ok(None);
    }
    let client = reply.buffered().and_then(|body| serde_json::from_slice::<Identity>(body).ok());
    let client = client.ok_or_else(|| unavailable(Code::Overloaded))?;
    // An open member of an earlier version takes an unknown token for none.
    Ok(client.name.is_some().then_some(client))
}
