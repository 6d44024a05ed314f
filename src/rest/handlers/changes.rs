//! `GET /v1/changes`: the changes after a log index, as pages or as a live feed.

use std::time::{Duration, Instant};

use axum::{
    extract::State,
    response::{IntoResponse, Response},
};
use http::{
    HeaderMap, HeaderValue, StatusCode,
    header::{CACHE_CONTROL, CONTENT_ENCODING, CONTENT_TYPE},
};
use pygmy_client::api;
use pygmy_http::{
    endpoints::paths,
    event_stream::{self, CONTENT_TYPE_EVENTS, LAST_EVENT_ID},
    problem::{ApiError, Code},
};
use pygmy_storage::model::{ChangeKind, LogIndex};

use crate::{
    authentication::is_narrow,
    extract::Params,
    feed::{FeedOptions, Kinds, Selection, read_changes},
    handlers::locations::Located,
    node_api::Api,
    openapi,
    query::{Choice, Number, Text, choice, number, query_parameters, schema, text},
    render::json_reply,
    since::CATCH_UP_TIMEOUT,
};

/// The maximum time that a request for a page of changes can wait for one.
const WAIT_MS_MAX: u64 = 10_000;

query_parameters! {
    /// A page of changes, or a live feed.
    ChangeQuery {
        /// The log index after which to begin. Default: the newest index of the replica.
        AFTER: Number = number("after", 0..=u64::MAX);
        /// Only changes of these kinds, separated by commas.
        KINDS: Text = text("kinds")
            .with_schema(|| schema::list_of(&ChangeKind::ALL.map(ChangeKind::as_str)));
        /// The maximum number of rows on the page.
        LIMIT: Number = openapi::Page::LIMIT;
        /// For a live feed. With `cluster`, the id of an event also names the cluster, so that
        /// a restored store refuses to resume the feed.
        IDS: Choice = choice("ids", &["index", "cluster"]);
        /// If there is no change yet: the time to wait for one, in milliseconds.
        WAIT_MS: Number = number("wait_ms", 0..=WAIT_MS_MAX);
    }
}

/// The kinds that the request asks for; all of them by default.
fn requested_kinds(params: &mut Params) -> Kinds {
    let Some(names) = params.get(&ChangeQuery::KINDS) else {
        return ChangeKind::ALL.into_iter().collect();
    };
    let kinds = names.split(',').filter_map(|name| {
        let kind = ChangeKind::ALL.into_iter().find(|kind| kind.as_str() == name);
        if kind.is_none() {
            let all = ChangeKind::ALL.map(ChangeKind::as_str).join(", ");
            params.refuse(&ChangeQuery::KINDS, format!("{name:?} is not one of {all}"));
        }
        kind
    });
    kinds.collect()
}

/// `GET /v1/changes`
#[utoipa::path(
    get,
    path = paths::CHANGES,
    operation_id = "list_changes",
    tag = "changes",
    summary = "Lists the changes after an index, in log order",
    description = "With `Accept: text/event-stream` the reply is a live feed (server-sent events). \
        The `id` of an event is a log index, its data the list of changes at this index. \
        `Last-Event-ID` resumes a feed without gaps or duplicates. A feed does not accept `limit` \
        and `wait_ms`. A token without the scope `read` must send `kinds=item`.",
    params(ChangeQuery, openapi::Source, openapi::Location),
    responses(
        (status = 200, description = "A page. It may be empty although later pages are not.",
            content((api::ChangeDetailsPage = "application/json"), (String = "text/event-stream"))),
        openapi::GoneErrors,
        openapi::ReadErrors,
    ),
)]
pub(super) async fn changes(
    State(api): State<Api>,
    headers: HeaderMap,
    Located(mut params): Located,
) -> Result<Response, ApiError> {
    let after = params.get(&ChangeQuery::AFTER);
    let wanted = Selection {
        kinds: requested_kinds(&mut params),
        source: params.located_source(),
        id_suffix: String::new(),
        hides_authors: is_narrow(&api, &headers),
    };
    let mut response = match event_stream::is_wanted(&headers) {
        true => feed(&api, &headers, params, after, wanted).await,
        false => page(&api, params, after, wanted).await,
    }?;
    // A restored store has other changes at the same positions.
    if let Some(Ok(id)) = api.node.cluster().map(|id| id.to_string().parse()) {
        response.headers_mut().insert(api::header::CLUSTER_ID, id);
    }
    Ok(response)
}

async fn page(
    api: &Api,
    mut params: Params,
    after: Option<LogIndex>,
    wanted: Selection,
) -> Result<Response, ApiError> {
    let wait_ms = params.get(&ChangeQuery::WAIT_MS).unwrap_or(0);
    let limit = params.limit();
    params.finish()?;
    let after = match start_index(api, after).await {
        Ok(after) => after,
        Err(error) => return Ok(error_reply(api, error)),
    };
    let mut found = read_changes(&api.node, after, limit).await;
    if let Ok(page) = &found
        && page.changes.is_empty()
        && wait_ms > 0
    {
        let wait = api.node.read_views().wait_past(page.next_after);
        // After a change and after the timeout alike, the current page is the reply.
        let _ = tokio::time::timeout(Duration::from_millis(wait_ms), wait).await;
        found = read_changes(&api.node, after, limit).await;
    }
    let page = match found {
        Ok(page) => page,
        Err(error) => return Ok(error_reply(api, error)),
    };
    let changes = page.changes.iter().filter(|change| wanted.has(change));
    let mut body = api::ChangeDetailsPage::default();
    (body.changes, body.next_after) =
        (changes.map(|row| wanted.shown(row)).collect(), page.next_after);
    Ok(with_index(json_reply(StatusCode::OK, &body), page.next_after))
}

/// The index after which to begin: by default the newest one of this replica. Waits until the
/// replica has applied the index.
async fn start_index(api: &Api, after: Option<LogIndex>) -> Result<LogIndex, ApiError> {
    let newest = api.node.view().index();
    match after {
        Some(after) if after > newest => {
            api.await_index(after, Instant::now() + CATCH_UP_TIMEOUT).await?;
            Ok(after)
        }
        Some(after) => Ok(after),
        None => Ok(newest),
    }
}

/// An error with the newest index of this replica, from which a client can continue after it has
/// read the current state.
fn error_reply(api: &Api, error: ApiError) -> Response {
    with_index(error.into_response(), api.node.view().index())
}

/// Starts a live feed. `Last-Event-ID` has precedence over `after`: a browser that reconnects
/// repeats the `after` of its first request.
async fn feed(
    api: &Api,
    headers: &HeaderMap,
    mut params: Params,
    after: Option<LogIndex>,
    mut wanted: Selection,
) -> Result<Response, ApiError> {
    let cluster = api.node.cluster().map(|id| id.to_string());
    if params.get(&ChangeQuery::IDS) == Some("cluster") {
        wanted.id_suffix = format!("@{}", api.cluster_id()?);
    }
    let last_seen = match headers.get(LAST_EVENT_ID) {
        Some(value) if !value.is_empty() => {
            let mut parts = value.to_str().unwrap_or_default().splitn(2, '@');
            let index = parts.next().and_then(|text| text.parse().ok());
            if parts.next().zip(cluster).is_some_and(|(named, own)| named != own) {
                let detail = "The last event is from another cluster: the store was restored or \
                              replaced. Read the current state, and begin a new feed.";
                return Ok(error_reply(api, ApiError::new(Code::HistoryGone, detail)));
            }
            if index.is_none() {
                params.refuse_name("Last-Event-ID", "is not a log index");
            }
            index
        }
        Some(_) | None => None,
    };
    params.finish()?;
    let after = match start_index(api, last_seen.or(after)).await {
        Ok(after) => after,
        Err(error) => return Ok(error_reply(api, error)),
    };
    let gzip = event_stream::takes_gzip(headers);
    let body = match api.feeds.subscribe(FeedOptions { wanted, gzip }, after).await {
        Ok(body) => body,
        Err(error) => return Ok(error_reply(api, error)),
    };
    let mut response = Response::new(body);
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(CONTENT_TYPE_EVENTS));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    // Without it nginx delays the events until they fill its buffer.
    headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
    if gzip {
        headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    }
    Ok(with_index(response, after))
}

/// Adds the log index that a reply reflects.
fn with_index(mut response: Response, index: LogIndex) -> Response {
    response.headers_mut().insert(api::header::INDEX, HeaderValue::from(index));
    response
}
