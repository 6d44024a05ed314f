//! `/livez`, `/readyz`, `/clusterz`, `/alertz`.

use std::time::{Duration, Instant};

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::header;
use pygmy_http::{
    anonymous::proxy_header,
    endpoints::paths,
    problem::{ApiError, Code},
};
use pygmy_raft::node::Freshness;
use serde_json::{Map, Value, json};

use crate::{
    errors::check_divergence,
    extract::Params,
    node_api::{Api, clients},
    openapi,
    query::{Text, query_parameters, text},
    render::json_reply,
};

/// The timeout of `/clusterz`. Probes often have a timeout of 1 s.
const CLUSTER_PROBE_TIMEOUT: Duration = Duration::from_millis(700);

query_parameters! {
    /// The parameters of a health check.
    Probe {
        /// If present, also without a value: list each check.
        VERBOSE: Text = text("verbose");
        /// Checks to ignore, separated by commas.
        EXCLUDE: Text = text("exclude");
    }
}

/// Whether a request may come from anybody on the internet. It is not told the position of the log,
/// whose growth shows how much the shop sells.
fn is_of_stranger(api: &Api, headers: &HeaderMap) -> bool {
    proxy_header(headers).is_some() && api.requires_token() && clients::find(api, headers).is_none()
}

/// `GET /livez`: the process is alive.
#[utoipa::path(
    get,
    path = paths::LIVEZ,
    tag = "health",
    summary = "Checks that the process is alive",
    responses((status = 200, description = "Alive", body = openapi::Health)),
)]
pub(super) async fn livez(State(api): State<Api>, headers: HeaderMap) -> Response {
    let mut response = json_reply(StatusCode::OK, &json!({ "status": "ok" }));
    // Clients date their first write with it.
    if let Some(index) = api.node.read_views().applied()
        && !is_of_stranger(&api, &headers)
    {
        response.headers_mut().insert(header::INDEX, index.into());
    }
    response
}

/// `GET /readyz`: this node can answer requests.
#[utoipa::path(
    get,
    path = paths::READYZ,
    tag = "health",
    summary = "Checks that this node or facade can answer requests",
    description = "After its start, a node is ready once it has caught up with a leader. It then \
        stays ready without one, for stale reads.",
    params(Probe),
    responses(
        (status = 200, description = "Ready", body = openapi::Health),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn readyz(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let verbose = params.get(&Probe::VERBOSE).is_some() && !is_of_stranger(&api, &headers);
    let excluded: Vec<String> = params
        .get(&Probe::EXCLUDE)
        .map(|names| names.split(',').map(str::to_owned).collect())
        .unwrap_or_default();
    // Unknown parameters are ignored, as by a facade: an error would report a healthy process as
    // failed.
    let checks = [
        ("not_draining", !api.node.is_draining() && !api.node.is_drained()),
        ("recovered", api.node.has_recovered()),
    ];
    if !excluded.iter().any(|name| name == "recovered") {
        check_divergence(&api.node)?;
    }
    let mut included = checks.iter().filter(|(name, _)| !excluded.iter().any(|e| e == name));
    if let Some((name, _)) = included.find(|(_, ok)| !ok) {
        let code = match *name {
            "recovered" => Code::Recovering,
            _ => Code::ShuttingDown,
        };
        return Err(ApiError::new(
            code,
            format!("This node is not ready: the check {name} failed."),
        ));
    }
    let mut body = Map::from_iter([("status".to_owned(), json!("ok"))]);
    if verbose {
        let checks = checks.iter().map(|(name, ok)| ((*name).to_owned(), Value::Bool(*ok)));
        let status = api.node.status();
        body.insert("checks".to_owned(), Value::Object(checks.collect()));
        body.insert("state".to_owned(), json!(status.state));
        body.insert("term".to_owned(), json!(status.term));
        body.insert("applied_index".to_owned(), json!(status.applied_index));
        body.insert("last_log_index".to_owned(), json!(status.last_log_index));
        body.insert("snapshot_index".to_owned(), json!(status.snapshot_index));
        body.insert("purged_index".to_owned(), json!(status.purged_index));
        let log = api.node.log_stats();
        let log = json!({
            "entries": log.entries, "syncs": log.syncs, "disk_bytes": log.disk_bytes,
        });
        body.insert("log".to_owned(), log);
        let mut disk = json!({ "room": api.node.disk_state().as_str() });
        if let Ok(Some(space)) = api.node.disk_space() {
            disk["free_bytes"] = json!(space.free_bytes);
            disk["total_bytes"] = json!(space.total_bytes);
        }
        body.insert("disk".to_owned(), disk);
    }
    Ok(json_reply(StatusCode::OK, &Value::Object(body)))
}

/// `GET /clusterz`: the cluster has a leader and answers linearizable reads.
#[utoipa::path(
    get,
    path = paths::CLUSTERZ,
    tag = "health",
    summary = "Checks that the cluster has a leader and answers linearizable reads",
    description = "Replies within one second.",
    responses(
        (status = 200, description = "Available", body = openapi::Health),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn clusterz(
    State(api): State<Api>,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let deadline = Instant::now() + CLUSTER_PROBE_TIMEOUT.min(api.settings.request_timeout);
    let reply = api.read_until(Freshness::Linearizable, deadline).await?;
    let body = json!({ "status": "ok" });
    Ok(match is_of_stranger(&api, &headers) {
        true => json_reply(StatusCode::OK, &body),
        false => reply.json(&body),
    })
}

/// `GET /alertz`: nothing needs an operator.
#[utoipa::path(
    get,
    path = paths::ALERTZ,
    tag = "health",
    summary = "Checks that nothing needs an operator",
    description = "For an uptime monitor. Fails on each lasting warning about backups, members, \
        disks, certificates and channels. It needs no token, so it does not say which; \
        `GET /v1/cluster` does.",
    responses(
        (status = 200, description = "All is well", body = openapi::Health),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn alertz(State(api): State<Api>) -> Result<Response, ApiError> {
    if api.attention.is_needed() || api.lacks_backup() {
        let detail = "The store needs an operator. Run `pygmy cluster status` on a member.";
        return Err(ApiError::new(Code::NeedsOperator, detail));
    }
    Ok(json_reply(StatusCode::OK, &json!({ "status": "ok" })))
}
