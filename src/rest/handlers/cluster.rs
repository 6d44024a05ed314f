//! `/v1/cluster`, `/v1/verify`.

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{self, Consistency, PAGE_LIMIT_MAX};
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
    request_headers::idempotency_key,
};
use pygmy_raft::{
    node::{ClusterStatus, RaiseError},
    production,
};
use pygmy_storage::{disk::Level, persist::verify};

use crate::{
    attention::BACKUP_MISSING,
    backup_record::BackupRecord,
    blocking::read_blocking,
    errors::{DECIDE_SHIPPING, not_applied, write_error},
    extract::{OptionalJson, Params, parse_write},
    node_api::{Api, ReadReply},
    openapi,
    render::json_reply,
    validation::Validator,
};

/// `GET /v1/cluster`
#[utoipa::path(
    get,
    path = paths::CLUSTER,
    operation_id = "get_cluster",
    tag = "cluster",
    summary = "Lists the members and shows the leader",
    responses(
        (status = 200, description = "The view of this member", body = api::ClusterStatus),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn members(State(api): State<Api>, params: Params) -> Result<Response, ApiError> {
    params.finish()?;
    let status = production::cluster_status(&api.node).await;
    Ok(json_reply(StatusCode::OK, &cluster(&api, &status)))
}

pub(super) fn cluster(api: &Api, status: &ClusterStatus) -> api::ClusterStatus {
    let members = status.members.iter().map(|(m, up)| api::Member {
        name: m.member.name.clone(),
        id: m.id,
        roles: m.member.roles.iter().map(|role| role.as_str().to_owned()).collect(),
        kind: if m.voter { "voter" } else { "learner" }.to_owned(),
        api: m.member.api.clone(),
        peer: m.member.peer.clone(),
        up: *up,
        last_heard_ms: m.last_heard_ms,
        applied_index: m.matched_index,
        lag: m.matched_index.map(|index| status.last_index.saturating_sub(index)),
        version: match m.id == api.node.id() {
            true => Some(api.node.settings().version.clone()),
            false => m.version.clone(),
        },
    });
    let name_of = |id| status.members.iter().find(|(m, _)| m.id == id).map(|(m, _)| &m.member.name);
    let mut reply = api::ClusterStatus::default();
    reply.cluster_id = status.cluster.map_or_else(String::new, |id| id.to_string());
    reply.leader = status.leader.and_then(name_of).cloned();
    reply.term = status.term;
    reply.maintenance = api.node.view().state.maintenance();
    reply.members = members.collect();
    reply.level = status.level.number();
    reply.available_level = status.available_level.number();
    reply.warnings.clone_from(&status.warnings);
    if api.node.view().state.stock_policy().is_undecided {
        reply.warnings.push(format!(
            "counts that find further units are refused until you decide: {DECIDE_SHIPPING}"
        ));
    }
    reply.warnings.extend(api.lacks_backup().then(|| BACKUP_MISSING.to_owned()));
    reply.warnings.extend(api.attention.warnings());
    // A node that was restored or moved has its former addresses in the log for a moment, and
    // clients call the addresses that they find here.
    if let [only] = &mut reply.members[..]
        && only.id == api.node.id()
    {
        let own = &api.node.settings().member;
        (only.api, only.peer) = (own.api.clone(), own.peer.clone());
    }
    reply.health = reply.members.iter().map(|member| health(api, member)).collect();
    if let Some(newest) = BackupRecord::newest_of(&api.node)
        && let Some(writer) = reply.health.iter_mut().find(|health| health.id == newest.member)
    {
        let age_s = newest.written.elapsed().unwrap_or_default().as_secs();
        writer.backup_age_s = writer.backup_age_s.into_iter().chain([age_s]).min();
    }
    reply.archive = api.node.archive().map(|progress| {
        let mut archive = api::ArchiveStatus::default();
        archive.restorable_time = progress.restorable.map(|(_, time_ms)| crate::time(time_ms));
        archive.restorable_index = progress.restorable.map(|(index, _)| index);
        archive.lag_ms = progress.lag_ms;
        archive
    });
    reply
}

fn health(api: &Api, member: &api::Member) -> api::MemberHealth {
    let mut health = api::MemberHealth::new(member.id);
    if member.up
        && let Some(measured) = api.node.member_health(member.id)
    {
        health.round_trip_us =
            measured.round_trip.and_then(|time| time.as_micros().try_into().ok());
        health.clock_offset_ms = measured.clock_offset_ms;
        (health.drained, health.backup_age_s) = (Some(measured.drained), measured.backup_age_s);
        health.disk = Some(measured.disk.as_str().to_owned());
    }
    health
}

/// `POST /v1/cluster/level`
#[utoipa::path(
    post,
    path = paths::LEVEL,
    operation_id = "raise_level",
    tag = "cluster",
    summary = "Raises the feature level of the cluster",
    description = "The last step of an upgrade: the cluster may then use the features of the new \
        version, and earlier versions can no longer join. Without this request the leader raises \
        the level some time after every member runs the new version. The body is optional. A \
        request for the current level changes nothing.",
    params(openapi::Write),
    request_body = Option<api::FeatureLevel>,
    responses(
        (status = 200, description = "The current level", body = api::FeatureLevel),
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn raise_level(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<OptionalJson<api::FeatureLevel>, ApiError>,
) -> Result<Response, ApiError> {
    let (level, timeout) = parse_write(|| {
        params.finish()?;
        // A retry changes nothing, with or without a key, so the key is only validated.
        idempotency_key(&headers)?;
        let OptionalJson(api::FeatureLevel { level, .. }) = body?;
        let mut validator = Validator::default();
        validator.check(level != Some(0), "/level", "must be at least 1");
        validator.finish()?;
        Ok((level.map(Level::new), api.timeout(&headers)?))
    })?;
    let level =
        production::raise_level(&api.node, level, timeout).await.map_err(|error| match &error {
            RaiseError::Write(error) => write_error(error),
            RaiseError::Unknown { .. } | RaiseError::Unable { .. } => {
                let detail = format!("The level was not changed: {error}.");
                not_applied(ApiError::new(Code::WrongState, detail))
            }
        })?;
    Ok(json_reply(StatusCode::OK, &api::FeatureLevel::new(Some(level.number()))))
}

/// `GET /v1/verify`: recomputes all derived data and compares it.
#[utoipa::path(
    get,
    path = paths::VERIFY,
    operation_id = "verify",
    tag = "cluster",
    summary = "Recomputes all derived data of a replica and compares it with the stored data",
    params(openapi::ReadStale),
    responses(
        (status = 200, description = "The result of each check, also of failed ones",
            body = api::VerificationReport),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn verify(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Stale);
    params.finish()?;
    let Ok(_permit) = api.verifications.try_acquire() else {
        let detail = "This node is already running a check. Retry when it has finished.";
        return Err(ApiError::new(Code::Overloaded, detail));
    };
    let reply = api.read(freshness).await?;
    let view = reply.view.clone();
    let mut checks = read_blocking(move || verify::verify(&view)).await?;
    checks.push(api.node.check_log().await);
    Ok(reply.json(&verification(&api, &reply, checks)))
}

fn verification(
    api: &Api,
    reply: &ReadReply,
    checks: Vec<pygmy_storage::state::Check>,
) -> api::VerificationReport {
    let state = &reply.view.state;
    debug_assert!(state.hash_ring().count() <= PAGE_LIMIT_MAX);
    let cluster_id = api.node.cluster().map_or_else(String::new, |id| id.to_string());
    let mut verification = api::VerificationReport::default();
    verification.node = api.node.name().to_owned();
    verification.index = reply.view.index();
    verification.ok = checks.iter().all(|check| check.mismatches.is_empty());
    verification.state_hash = format!("{:032x}", state.state_hash());
    verification.hash_ring = state
        .hash_ring()
        .map(|(index, hash)| api::HashAt { index, hash: format!("{hash:032x}") })
        .collect();
    verification.checks = checks
        .into_iter()
        .map(|check| api::Check {
            name: check.name.to_owned(),
            ok: check.mismatches.is_empty(),
            detail: match check.mismatches.is_empty() {
                true => check.counted,
                false => check.mismatches.join("; "),
            },
        })
        .collect();
    verification.cluster_id = cluster_id;
    verification
}
