//! The checks that precede every handler, and the call of the handler.

use std::sync::Arc;

use axum::{Router, body::HttpBody, extract::Request, handler::Handler, response::Response};
use futures_util::{FutureExt, future::BoxFuture};
use http::{HeaderValue, Method, header::ACCEPT};
use pygmy_client::api::header;
use pygmy_http::{
    app::{Answer, App},
    echo::Echo,
    endpoints::Mark,
    head::RequestHead,
    metrics::RequestMetrics,
    outcome::KeyMaker,
    problem::{ApiError, Code},
    rate_limit::Counted,
    refuse, stale_reserve,
};
use pygmy_raft::production::Node;
use tokio::sync::{SemaphorePermit, watch};
use tower::Service;

use crate::{
    Settings, authentication, body, conditions, extract,
    handlers::{self, amendments, channel_orders, items, orders, reservations},
    node_api::Api,
};

/// Creates the interface of a node. Must be called within a tokio runtime.
///
/// When `draining` becomes true, live feeds end, so that their subscribers connect to another node.
/// Other requests are still answered.
pub fn app(node: Arc<Node>, settings: Settings, draining: watch::Receiver<bool>) -> App {
    let api = Api::new(node, settings, RequestMetrics::start(), draining);
    let router = handlers::router().with_state(api.clone());
    App::new(Interface { api, router })
}

/// The routes, with the checks that precede every handler.
struct Interface {
    api: Api,
    router: Router,
}

impl Answer for Interface {
    fn answer(&self, request: Request) -> BoxFuture<'static, Response> {
        around(self.api.clone(), self.router.clone(), request).boxed()
    }
}

/// Answers a request: [`pygmy_http::around`], [`admit`], and the node's name in the reply.
async fn around(api: Api, router: Router, mut request: Request) -> Response {
    let (api, head) = (&api, &RequestHead::of(&request));
    let echo = Echo::take(head, &mut request, || api.cluster_header());
    let answer = |request| admit(api, &router, head, request);
    let keys = (Some(KeyMaker::Node), api.node.read_views().applied().unwrap_or(0));
    let mut response =
        pygmy_http::around(&api.settings.origins, &api.metrics, keys, head, request, answer).await;
    response.headers_mut().insert(header::NODE, api.name.clone());
    echo.add_to(&mut response);
    response
}

/// Passes a request to its handler, unless the rate limit, [`refusal`] or [`permit`] refuses it.
async fn admit(api: &Api, router: &Router, head: &RequestHead, mut request: Request) -> Response {
    let counted = api.settings.rate_limit.as_ref().and_then(|limit| {
        limit.count(request.uri().path(), request.headers(), request.extensions())
    });
    let limited = counted.as_ref().and_then(Counted::refusal).map(|error| refuse(error, &request));
    let mut response = if let Some(refused) = limited.or_else(|| refusal(api, head, &request)) {
        refused
    } else if is_marked(head, Mark::Health) || is_feed(head) {
        // Health checks must succeed on a fully loaded node, and feeds have their own limit.
        authorize(api, router, head, request).await
    } else if let Some(_permit) = permit(api, &request) {
        let _share = body::BodyShare::attach(&mut request);
        let version = request.version();
        api.replies.admit(authorize(api, router, head, request).await, head.is_write, version)
    } else {
        let detail = "This node is at its limit of concurrent requests. Retry later, or send the \
                      request to another node.";
        refuse(ApiError::new(Code::Overloaded, detail), &request)
    };
    if let Some(counted) = counted {
        counted.tell(&mut response);
    }
    response
}

/// The reply to a request that accepts no JSON, is for another cluster, or has a vain condition.
fn refusal(api: &Api, head: &RequestHead, request: &Request) -> Option<Response> {
    if let Some(refused) = not_acceptable(head, request) {
        return Some(refused);
    }
    if let Some(error) = other_cluster(api, head) {
        return Some(refuse(error, request));
    }
    if let Some(error) = dated_elsewhere(api, head) {
        let mut response = refuse(error, request);
        response.headers_mut().extend(api.cluster_header().map(|id| (header::CLUSTER_ID, id)));
        return Some(response);
    }
    conditions::unversioned(head, request.headers()).map(|error| refuse(error, request))
}

/// One of the `max_in_flight` permits.
fn permit<'a>(api: &'a Api, request: &Request) -> Option<SemaphorePermit<'a>> {
    let is_admitted = !stale_reserve::is_reached(&api.in_flight, api.settings.max_in_flight)
        || request.body().is_end_stream()
            && stale_reserve::admits(request.method(), request.uri(), request.headers());
    api.in_flight.try_acquire().ok().filter(|_| is_admitted)
}

/// Routes a request, after the check of its token if it needs one or is audited.
fn authorize(
    api: &Api,
    router: &Router,
    head: &RequestHead,
    request: Request,
) -> impl Future<Output = Response> {
    let endpoint = head.found.endpoint;
    let route = |request| route(api, router, request);
    match authentication::is_guarded(api, &endpoint, &request) {
        true => authentication::guard(api, endpoint, request, route).left_future(),
        false => route(request).right_future(),
    }
}

/// Calls the handler of a request. The most frequent requests bypass the router, which would choose
/// the same handler after a dozen allocations. The router decides all other cases.
fn route(api: &Api, router: &Router, request: Request) -> BoxFuture<'static, Response> {
    let mut segments = request.uri().path().strip_prefix("/v1/").unwrap_or_default().splitn(3, '/');
    let [kind, id, action] = std::array::from_fn(|_| segments.next());
    let is_number = id.map(|id| extract::number(id).is_some());
    let (api, has_text) = (api.clone(), id.is_some_and(|id| !id.is_empty()));
    match (request.method(), kind, is_number, action) {
        (&Method::GET, Some("items"), None, None) => items::list.call(request, api),
        (&Method::GET, Some("items"), Some(true), None) => items::get.call(request, api),
        (&Method::PUT, Some("items"), Some(true), None) => items::put.call(request, api),
        (&Method::POST, Some("orders"), None, None) => orders::create.call(request, api),
        (&Method::POST, Some("orders"), Some(true), Some("ship")) => {
            amendments::ship.call(request, api)
        }
        (&Method::POST, Some("reservations"), None, None) => {
            reservations::create.call(request, api)
        }
        (&Method::POST, Some("reservations"), Some(true), Some("confirm")) => {
            reservations::confirm.call(request, api)
        }
        (&Method::PUT, Some("channel-orders"), _, None) if has_text => {
            channel_orders::report.call(request, api)
        }
        (&Method::PUT, Some("channel-orders"), _, Some("hold")) if has_text => {
            channel_orders::hold.call(request, api)
        }
        // A `Router` is always ready, so `poll_ready` is not needed.
        _ => {
            let routed = router.clone().call(request);
            routed.map(|routed| routed.unwrap_or_else(|never| match never {})).boxed()
        }
    }
}

/// Whether the request is for a live feed.
fn is_feed(head: &RequestHead) -> bool {
    head.wants_events && is_marked(head, Mark::Feed)
}

fn is_marked(head: &RequestHead, mark: Mark) -> bool {
    head.found.route.is_some_and(|route| route.is(mark))
}

/// The reply for a client that does not accept JSON. The legacy API, exports, backups and live
/// feeds are exempt.
fn not_acceptable(head: &RequestHead, request: &Request) -> Option<Response> {
    let accepts_json = |value: &HeaderValue| {
        value.to_str().is_ok_and(|text| {
            text.split(',').any(|range| {
                let range = range.split(';').next().unwrap_or_default().trim();
                matches!(
                    range.to_ascii_lowercase().as_str(),
                    "" | "*/*" | "application/*" | "application/json" | "application/problem+json"
                )
            })
        })
    };
    if !head.has_accept
        || !request.uri().path().starts_with("/v1/")
        || request.headers().get_all(ACCEPT).iter().any(accepts_json)
        || is_marked(head, Mark::Download)
        || is_feed(head)
    {
        return None;
    }
    let detail = "This endpoint returns application/json only. Send Accept: application/json.";
    Some(refuse(ApiError::new(Code::NotAcceptable, detail), request))
}

/// The error for a request that names another cluster than this node's. It prevents a facade whose
/// seeds belong to two clusters from selling from both. The code is that of a missing leader,
/// because another node may be able to answer.
fn other_cluster(api: &Api, head: &RequestHead) -> Option<ApiError> {
    let requested = head.cluster.as_ref()?;
    if is_own_cluster(api, requested) {
        return None;
    }
    let own = api
        .node
        .cluster()
        .map_or_else(|| "no cluster yet".to_owned(), |id| format!("cluster {id}"));
    let detail = format!(
        "The request is for another cluster: this node belongs to {own}. Send it to a node of the \
         cluster that Pygmy-Cluster-Id names."
    );
    Some(ApiError::new(Code::NoLeader, detail))
}

/// The error for a write that was begun in another cluster. After a restore, its numbers and even
/// its key may belong to another customer.
fn dated_elsewhere(api: &Api, head: &RequestHead) -> Option<ApiError> {
    let named = head.since_cluster.as_ref().filter(|_| head.is_write)?;
    let Some(own) = api.node.cluster() else {
        let detail = "This node belongs to no cluster yet. Try again shortly.";
        return Some(ApiError::new(Code::NoLeader, detail));
    };
    (!is_own_cluster(api, named)).then(|| {
        let detail = format!(
            "The write was begun in another cluster than {own}: the store was restored or \
             replaced, and its numbers may belong to other customers now. Look for the order by \
             its reference before you make a new write."
        );
        let index = api.node.read_views().applied().unwrap_or(0);
        ApiError::new(Code::KeyForgotten, detail).index(index)
    })
}

fn is_own_cluster(api: &Api, named: &HeaderValue) -> bool {
    api.cluster_header().is_some_and(|own| own.as_bytes().eq_ignore_ascii_case(named.as_bytes()))
}
