//! `/v1/cluster/purge`: removes erased data from the files of all members.

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{self, Consistency};
use pygmy_http::{endpoints::paths, problem::ApiError};
use pygmy_raft::{node::MemberPurge, production};
use pygmy_storage::model::{Command, Outcome};

use crate::{
    errors,
    extract::{Params, parse_write},
    node_api::Api,
    openapi,
    render::{json_reply, with_write_headers},
};

/// `POST /v1/cluster/purge`
#[utoipa::path(
    post,
    path = paths::PURGE,
    operation_id = "start_purge",
    tag = "cluster",
    summary = "Starts to remove erased data from the files of all members",
    description = "Each member replaces its snapshot, its state database and its log in the \
        background, one that is down when it is back. `GET /v1/cluster/purge` shows which members \
        have finished. Backups do not change.",
    params(openapi::Write),
    responses(
        (status = 200, description = "The purge has started", body = api::Purge),
        openapi::WrongStateErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn start(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
) -> Result<Response, ApiError> {
    parse_write(|| params.finish())?;
    let reply = api.write(&headers, Command::Purge(())).await?;
    if reply.applied.outcome != Outcome::PurgeStarted(()) {
        return Ok(errors::refused(&reply));
    }
    let mut purge = api::Purge::default();
    purge.index = reply.applied.index;
    Ok(with_write_headers(&reply, json_reply(StatusCode::OK, &purge)))
}

/// `GET /v1/cluster/purge`
#[utoipa::path(
    get,
    path = paths::PURGE,
    operation_id = "get_purge",
    tag = "cluster",
    summary = "Shows which members have removed erased data from their files",
    params(openapi::Read),
    responses(
        (status = 200, description = "The progress of the newest purge", body = api::PurgeStatus),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn get(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let reply = api.read(freshness).await?;
    let members = production::purge_status(&api.node).await;
    let index = reply.view.state.purge_index();
    let mut status = api::PurgeStatus::default();
    status.index = index;
    status.erasure_waits = reply.view.state.has_waiting_erasure();
    let is_finished = index.is_some() && members.iter().all(|member| member.finished >= index);
    status.done = is_finished && !status.erasure_waits;
    status.members = members.into_iter().map(member).collect();
    Ok(reply.json(&status))
}

fn member(purge: MemberPurge) -> api::MemberPurge {
    let mut member = api::MemberPurge::default();
    (member.name, member.id, member.up) = (purge.name, purge.id, purge.is_up);
    (member.finished_index, member.step) = (purge.finished, purge.step);
    member
}
