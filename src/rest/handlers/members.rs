//! `POST /v1/cluster/members`.

use std::time::{Duration, Instant};

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{self, MemberAction, WriteOutcome};
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
    request_headers::idempotency_key,
};
use pygmy_raft::{
    member_change::{Action, ChangeError, Control, MemberChange},
    node::ClusterStatus,
    production,
};

use super::cluster::cluster;
use crate::{
    Node,
    errors::{not_applied, write_error},
    extract::{Json, Params, parse_write},
    machines::Machines,
    node_api::Api,
    openapi, registry,
    render::json_reply,
    validation::Validator,
};

/// The interval at which the status is read until a new leader has heard the members.
const HEARING_INTERVAL: Duration = Duration::from_millis(25);

/// `POST /v1/cluster/members`
#[utoipa::path(
    post,
    path = paths::MEMBERS,
    operation_id = "change_member",
    tag = "cluster",
    summary = "Removes, promotes, demotes, drains or restarts a member, or makes it the leader",
    description = "A member that is in the requested state already is not changed, so a request \
        can be repeated. A repeated removal gets 404. A restart has begun when the reply \
        comes, and is complete when `resume` succeeds.",
    params(openapi::Write),
    request_body = api::MemberChange,
    responses(
        (status = 200, description = "The cluster after the change", body = api::ClusterStatus),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn change(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::MemberChange>, ApiError>,
) -> Result<Response, ApiError> {
    let (change, timeout) = parse_write(|| {
        params.finish()?;
        // A retry changes nothing, with or without a key, so the key is only validated.
        idempotency_key(&headers)?;
        let Json(api::MemberChange { action, member, force, .. }) = body?;
        let mut validator = Validator::default();
        validator.check_text(&member, 1, api::MemberChange::MEMBER_BYTES_MAX, "/member");
        validator.finish()?;
        let action = match action {
            MemberAction::Remove => Action::Remove,
            MemberAction::Promote => Action::Promote,
            MemberAction::Demote => Action::Demote,
            MemberAction::Transfer => Action::Transfer,
            MemberAction::Drain => Action::Control(Control::Drain),
            MemberAction::Resume => Action::Control(Control::Resume),
            MemberAction::Restart => Action::Control(Control::Restart),
            _ => return Err(ApiError::new(Code::Invalid, "This version lacks the action.")),
        };
        Ok((MemberChange { action, member, force }, api.timeout(&headers)?))
    })?;
    let before = api.node.members();
    production::change_member(&api.node, &change, timeout)
        .await
        .map_err(|error| problem(&error))?;
    let after = cluster(&api, &settled_status(&api.node).await);
    if change.action == Action::Remove {
        let named = before.iter().find(|(_, member, _)| member.name == change.member);
        let removed =
            named.or_else(|| before.iter().find(|(id, ..)| change.member.parse() == Ok(*id)));
        if let Some((_, removed, _)) = removed
            && !after.members.iter().any(|member| member.name == removed.name)
        {
            end_join(&api.node, &removed.name, timeout).await;
        }
    }
    Ok(json_reply(StatusCode::OK, &after))
}

/// The status after a change. A new leader counts a member as down until it has heard that member,
/// so this waits for each member that answers the surveys, at most for the failure window.
async fn settled_status(node: &Node) -> ClusterStatus {
    let deadline = Instant::now() + node.settings().failure_window;
    loop {
        let status = production::cluster_status(node).await;
        let mut unheard = status.members.iter().filter(|(it, _)| it.last_heard_ms.is_none());
        let is_waiting = unheard.any(|(member, _)| node.member_health(member.id).is_some());
        if !is_waiting || Instant::now() >= deadline {
            return status;
        }
        tokio::time::sleep(HEARING_INTERVAL).await;
    }
}

/// Ends the credentials of a machine that was admitted to replace a removed member. The leader
/// cannot tell it from a new member that has yet to start.
async fn end_join(node: &Node, name: &str, timeout: Duration) {
    let applied = registry::get::<Machines>(&node.read_views().registry());
    if !applied.is_ok_and(|(all, _)| all.awaits_member(name)) {
        return;
    }
    let ended = registry::update(node, timeout, |all: &mut Machines| {
        if all.awaits_member(name) {
            all.retire(name);
        }
        Ok(())
    });
    if ended.await.is_err() {
        tracing::warn!(name, "the join of a removed member was not ended; revoke its token");
    }
}

fn problem(error: &ChangeError) -> ApiError {
    let (code, next) = match error {
        ChangeError::NoSuchMember(_) => (Code::NotFound, ""),
        ChangeError::Refused(_) => (Code::WrongState, ""),
        ChangeError::NeedsForce(_) => {
            (Code::WrongState, " If that is intended, repeat it with --force, or \"force\": true.")
        }
        ChangeError::Write(error) if error.not_applied() => return write_error(error),
        ChangeError::Write(_) => {
            let detail = "The change was not confirmed, and may have been made. Repeat it.";
            return ApiError::new(Code::Timeout, detail).outcome(WriteOutcome::Unknown);
        }
    };
    not_applied(ApiError::new(code, format!("The change was refused: {error}.{next}")))
}
