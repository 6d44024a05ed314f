//! Internal to Pygmy: the facade, one address for the whole store.
//!
//! It learns the members from the cluster, balances reads over the healthy replicas of a role,
//! sends writes to the leader and retries them through elections, and caches replies. It has no
//! durable state, so any number of facades can run, and any of them can fail. It never decides the
//! outcome of a write: only the replies of members do.
//!
//! A facade does not remember its cluster after a restart, because two facades that remembered
//! different ones would sell from both. If its seeds belong to several clusters, it uses none until
//! one is left or the configuration names one.

mod authentication;
mod cache;
mod cluster;
mod connector;
mod event_proxy;
mod frame_client;
mod health;
mod health_check;
mod import;
mod invalidation;
mod legacy;
mod members;
mod metrics;
mod proxy;
mod read;
mod read_index;
mod read_retry;
mod replica;
mod resolver;
mod route;
mod settings;
mod upstream;
mod view;
mod write;

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use axum::{
    body::Body,
    extract::Request,
    response::{IntoResponse, Response},
};
use futures_util::{FutureExt, future::BoxFuture};
use http::{HeaderValue, Method, Uri, header::ALLOW, request::Parts};
use parking_lot::Mutex;
use pygmy_client::api::{WriteOutcome, header};
use pygmy_http::{
    app::{Answer, App},
    around,
    echo::{Echo, FACADE_VIA},
    endpoints::{Found, route_of},
    head::RequestHead,
    is_write,
    metrics::RequestMetrics,
    outcome::KeyMaker,
    problem::{ApiError, Code},
    rate_limit::Counted,
    reply_budget::ReplyBudget,
    stale_reserve,
    tls::Tls,
    ui,
};
use tokio::{
    sync::Semaphore,
    task::AbortHandle,
    time::{Instant, timeout},
};

pub use self::settings::Settings;
use self::{
    cache::Cache,
    members::Members,
    proxy::{Operation, forward},
    read_index::ReadIndex,
    replica::Backoff,
    route::{Route, SEGMENTS_MAX},
    view::ClusterView,
};

/// The budget for request bodies has space for at least this many of the longest ones. Otherwise
/// one client could use it up.
const LONGEST_BODIES_MIN: usize = 4;

/// The state that all requests and background tasks share.
struct Core {
    settings: Settings,
    client: upstream::HttpClient,
    stream_client: upstream::StreamClient,
    members: Members,
    cache: Cache,
    cache_hits: AtomicU64,
    tokens: authentication::KnownTokens,
    /// The current `Authorization` header of the facade's own requests.
    own_token: tokio::sync::watch::Sender<Option<HeaderValue>>,
    /// See [`Core::own_token_is_refused`].
    is_unauthorized: AtomicBool,
    metrics: RequestMetrics,
    read_index: ReadIndex,
    /// Permits of requests in flight.
    requests: Arc<Semaphore>,
    /// Permits of writes in flight, which also take one of `requests`.
    writes: Arc<Semaphore>,
    /// Permits of live feeds.
    feeds: Arc<Semaphore>,
    /// Memory for request bodies, in units of [`proxy::BODY_UNIT`].
    body_budget: Arc<Semaphore>,
    replies: ReplyBudget,
    /// The unique name of this facade in `Via`: a request that carries it has returned to it.
    via: HeaderValue,
    /// Whether a request has returned: one of the seeds is the address of this facade.
    loop_detected: AtomicBool,
    stopping: tokio::sync::watch::Sender<bool>,
    /// Replaces the connections to the members.
    #[cfg(test)]
    network: std::sync::OnceLock<Arc<tests::Network>>,
}

/// A running facade. Its background tasks end with [`Facade::shutdown`], or when it is dropped.
pub struct Facade {
    core: Arc<Core>,
    tasks: Mutex<Vec<AbortHandle>>,
}

impl Facade {
    /// Starts the background tasks. Must be called within a tokio runtime. `tls` is for the
    /// connections to the members.
    pub fn start(settings: Settings, tls: Option<Arc<Tls>>) -> Arc<Self> {
        let backoff = Backoff { min: settings.probe_min, max: settings.probe_max };
        let writes_max = settings.max_in_flight.saturating_mul(3).div_ceil(4);
        let semaphore =
            |permits: usize| Arc::new(Semaphore::new(permits.min(Semaphore::MAX_PERMITS)));
        let longest_bodies = settings.body_limit.saturating_mul(LONGEST_BODIES_MIN);
        let body_budget = settings.body_budget.max(longest_bodies);
        let via = format!("{FACADE_VIA}{:016x}", rand::random::<u64>());
        let (read_index, pending_reads) = ReadIndex::new();
        let names = resolver::NameService::default();
        let core = Arc::new(Core {
            client: upstream::client(
                settings.connect_timeout,
                settings.max_in_flight,
                tls.clone(),
                names.clone(),
            ),
            stream_client: upstream::stream_client(settings.connect_timeout, tls, names),
            members: Members::new(&settings.seeds, backoff),
            cache: Cache::new(settings.cache_entries, settings.cache_bytes, settings.cache_ttl),
            cache_hits: AtomicU64::new(0),
            tokens: authentication::KnownTokens::new(),
            own_token: tokio::sync::watch::Sender::new(settings.authorization.clone()),
            is_unauthorized: AtomicBool::new(false),
            metrics: RequestMetrics::start(),
            read_index,
            requests: semaphore(settings.max_in_flight),
            writes: semaphore(writes_max),
            feeds: semaphore(settings.max_feeds),
            body_budget: semaphore(body_budget / proxy::BODY_UNIT),
            replies: ReplyBudget::default(),
            #[cfg(test)]
            network: std::sync::OnceLock::new(),
            via: HeaderValue::from_str(&via).expect("letters and digits are a header value"),
            loop_detected: AtomicBool::new(false),
            stopping: tokio::sync::watch::Sender::new(false),
            settings,
        });
        let tasks = vec![
            tokio::spawn(health_check::run(Arc::clone(&core))).abort_handle(),
            tokio::spawn(invalidation::run(Arc::clone(&core))).abort_handle(),
            tokio::spawn(read_index::run(Arc::clone(&core), pending_reads)).abort_handle(),
        ];
        Arc::new(Self { core, tasks: Mutex::new(tasks) })
    }

    /// Replaces the token of a facade that has one.
    pub fn replace_token(&self, authorization: HeaderValue) {
        self.core.own_token.send_replace(Some(authorization));
    }

    /// The whole API, for [`pygmy_http::serve::serve`].
    pub fn app(self: &Arc<Self>) -> App {
        App::new(Interface(Arc::clone(self)))
    }

    /// Fails `/readyz` and ends live feeds. Other requests are still served.
    pub fn begin_shutdown(&self) {
        self.core.stopping.send_replace(true);
    }

    /// Ends the background tasks. Must be called after the last request.
    pub fn shutdown(&self) {
        self.begin_shutdown();
        let mut tasks = self.tasks.lock();
        for task in tasks.drain(..) {
            task.abort();
        }
    }
}

struct Interface(Arc<Facade>);

impl Answer for Interface {
    fn answer(&self, mut request: Request) -> BoxFuture<'static, Response> {
        let facade = Arc::clone(&self.0);
        async move {
            let core = &facade.core;
            let keys = (Some(KeyMaker::Facade), core.members.newest_known().unwrap_or(0));
            let head = &RequestHead::of(&request);
            let echo =
                Echo::take(head, &mut request, || core.members.view().cluster_header.clone());
            let mut response =
                around(&core.settings.origins, &core.metrics, keys, head, request, |request| {
                    answer(core, head, request)
                })
                .await;
            echo.add_to(&mut response);
            if head.is_write { response } else { core.replies.evictable(response) }
        }
        .boxed()
    }
}

impl Drop for Facade {
    fn drop(&mut self) {
        self.shutdown();
    }
}

impl Core {
    fn is_stopping(&self) -> bool {
        *self.stopping.borrow()
    }

    fn is_at_stale_reserve(&self) -> bool {
        stale_reserve::is_reached(&self.requests, self.settings.max_in_flight)
    }

    /// Drops everything that depends on log indexes. The log of the store ends before an index that
    /// this facade has seen: the store was restored from a backup, or is another one.
    fn log_was_replaced(&self) {
        tracing::warn!("the log of the store ends before an index that this facade has seen");
        self.cache.reset();
        self.members.reset_indexes();
        self.members.poll_now.notify_one();
    }

    /// Polls the members, and waits until the membership changes or a timeout passes.
    async fn wait_for_change(&self, at_most: Duration) {
        let mut views = self.members.watch();
        self.members.poll_now.notify_one();
        // The caller reads the view again in either case.
        let _ = timeout(at_most, views.changed()).await;
    }

    /// Waits until the membership differs from `view` or a timeout passes.
    async fn wait_for_change_since(&self, view: &Arc<ClusterView>, at_most: Duration) {
        let mut views = self.members.watch();
        let changed = views.wait_for(|now| !Arc::ptr_eq(now, view));
        let _ = timeout(at_most, changed).await;
    }
}

/// Classifies a request by its method and path.
fn classify(method: &Method, uri: &Uri, found: Found) -> Route {
    let mut segments = [""; SEGMENTS_MAX];
    let Some(segments) = route::split(uri.path(), &mut segments) else { return Route::BadPath };
    legacy::classify(method, segments).unwrap_or_else(|| route::classify(method, found, segments))
}

async fn answer(core: &Arc<Core>, head: &RequestHead, request: Request) -> Response {
    let (mut parts, body) = request.into_parts();
    let (route, is_write) = (classify(&parts.method, &parts.uri, head.found), head.is_write);
    let counted = core
        .settings
        .rate_limit
        .as_ref()
        .and_then(|limit| limit.count(parts.uri.path(), &parts.headers, &parts.extensions));
    let refusal = match counted.as_ref().and_then(Counted::refusal) {
        None => admit(core, head, &parts).await.err(),
        limited => limited,
    };
    let mut response = match refusal {
        Some(error) => refuse(route, &parts.method, &parts.uri, error),
        None => {
            let response = dispatch(core, route, head, &mut parts, body).await;
            core.replies.admit(response, is_write, parts.version)
        }
    };
    if let Some(counted) = counted {
        counted.tell(&mut response);
    }
    if !is_write && response.headers().get(header::X_CACHE).is_some_and(|value| value == "HIT") {
        core.cache_hits.fetch_add(1, Ordering::Relaxed);
    }
    add_headers(core, &mut response);
    response
}

/// Checks the token of a request, and the cluster that it names.
async fn admit(core: &Core, head: &RequestHead, request: &Parts) -> Result<(), ApiError> {
    authentication::check(core, &head.found.endpoint, request).await?;
    if let Some(named) = &head.cluster {
        // No request waits here, because it has no permit yet.
        core.check_cluster(Some(named), Instant::now()).await?;
    }
    Ok(())
}

/// The reply to a request that was not processed.
fn refuse(route: Route, method: &Method, uri: &Uri, error: ApiError) -> Response {
    let not_applied = |error: ApiError| error.outcome(WriteOutcome::NotApplied);
    match route {
        Route::Write(write) => legacy::refuse_write(write, not_applied(error)),
        _ if is_write(method, uri.path()) => not_applied(error).into_response(),
        _ => error.into_response(),
    }
}

async fn dispatch(
    core: &Arc<Core>,
    route: Route,
    head: &RequestHead,
    parts: &mut Parts,
    body: Body,
) -> Response {
    match route {
        Route::Read(read) => forward(core, Operation::Read(read), head, parts, body).await,
        Route::Write(write) => forward(core, Operation::Write(write), head, parts, body).await,
        Route::Legacy(endpoint) => legacy::answer(core, endpoint, &parts.method, &parts.uri),
        Route::Metrics => Box::pin(metrics::answer(core)).await,
        Route::RequestHistory => core.metrics.history(),
        Route::Ui => ui::answer(parts.uri.path(), &parts.headers),
        Route::Livez => health::livez(),
        Route::Readyz => health::readyz(core),
        Route::UnknownMethod => unknown_method(route, &parts.method, &parts.uri),
        Route::BadPath => {
            let detail =
                "The path must begin with a slash and have no dot segments or backslashes.";
            let error = ApiError::new(Code::Malformed, detail);
            refuse(route, &parts.method, &parts.uri, error)
        }
    }
}

/// Adds the facade's name and the newest log index that it has seen, if no member gave the reply.
fn add_headers(core: &Core, response: &mut Response) {
    let headers = response.headers_mut();
    if !headers.contains_key(header::NODE)
        && let Ok(name) = HeaderValue::from_str(&core.settings.name)
    {
        headers.insert(header::NODE, name);
    }
    if !headers.contains_key(header::INDEX)
        && let Some(index) = core.members.newest_known()
    {
        headers.insert(header::INDEX, HeaderValue::from(index));
    }
}

/// The same reply as that of a node. The request is not forwarded, because it may not be safe to
/// retry it.
fn unknown_method(route: Route, method: &Method, uri: &Uri) -> Response {
    let path = uri.path();
    let Some(methods) = route_of(path).map(|route| route.allow()) else {
        let error = ApiError::new(Code::NotFound, format!("There is no route {path}."));
        return refuse(route, method, uri, error);
    };
    let detail = format!("{path} does not support {method}.");
    let mut response = refuse(route, method, uri, ApiError::new(Code::MethodNotAllowed, detail));
    if let Ok(methods) = HeaderValue::from_str(&methods) {
        response.headers_mut().insert(ALLOW, methods);
    }
    response
}

#[cfg(test)]
mod tests;
