//! `/v1/cluster/settings`.

use std::time::Instant;

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode, header::ETAG};
use pygmy_client::api::{ClusterSettings, ClusterSettingsPatch, Consistency, Scope};
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
};
use pygmy_raft::node::Freshness;
use pygmy_storage::{
    disk::level::PRODUCTION_SETTINGS,
    model::{Command, Outcome, RegistryChange},
    query::View,
};

use crate::{
    authentication::has_scope,
    cluster_settings::{Recipient, is_encryption_undecided},
    errors::{self, not_applied},
    extract::{Json, Params, parse_write},
    node_api::{Api, remaining},
    openapi,
    registry::{self, Record},
    render::{etag, json_reply, with_write_headers},
    validation::Validator,
};

const TARGET_BYTES_MAX: usize = 1024;
const BACKUP_INTERVAL_S_MAX: u64 = 30 * 86_400;
const DAYS_MAX: u64 = 36_500;
const RECIPIENTS_MAX: usize = 16;
const PREFERRED_LEADERS_MAX: usize = 32;

/// The version of the settings before their first change.
const UNCHANGED: u64 = 0;

/// `GET /v1/cluster/settings`
#[utoipa::path(
    get,
    path = paths::SETTINGS,
    operation_id = "get_cluster_settings",
    tag = "cluster",
    summary = "Returns the settings of the cluster: tokens, backups, archive and leaders",
    params(openapi::IfMatchRead, openapi::IfNoneMatch, openapi::Read),
    responses(
        (status = 200, description = "The current settings", body = ClusterSettings,
            headers(("ETag" = String, description = "Their version, in quotes"))),
        (status = 304, description = "The settings still have the version that the client has",
            headers(("ETag" = String, description = "Their version, in quotes"))),
        openapi::PreconditionErrors,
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
    let (settings, version) = registry::get::<ClusterSettings>(reply.view.state.registry())?;
    Ok(reply.versioned(&headers, version.unwrap_or(UNCHANGED), || settings))
}

/// `PATCH /v1/cluster/settings`
#[utoipa::path(
    patch,
    path = paths::SETTINGS,
    operation_id = "patch_cluster_settings",
    tag = "cluster",
    summary = "Changes settings of the cluster",
    description = "Of two concurrent changes one can get 412. Also possible during maintenance.",
    params(openapi::IfMatch, openapi::Write),
    request_body = ClusterSettingsPatch,
    responses(
        (status = 200, description = "The changes", body = ClusterSettingsPatch,
            headers(("ETag" = String, description = "The new version, in quotes"))),
        openapi::WrongStateErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn patch(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<ClusterSettingsPatch>, ApiError>,
) -> Result<Response, ApiError> {
    let version = |view: &View| Some(view.state.registry().get(ClusterSettings::NAME)?.version);
    let required = api.required_version(&headers, version).await;
    let (patch, required, claim, deadline) = parse_write(|| {
        params.finish()?;
        let (Json(patch), required) = (body?, required?);
        check(&patch)?;
        // The command has the whole record, which can differ between attempts.
        let sent = serde_json::to_string(&patch).expect("a patch has only string keys");
        let sent = RegistryChange::new(ClusterSettings::NAME, required, Some(&sent));
        let claim = api.claim(&headers, &Command::ChangeRegistry(sent))?;
        Ok((patch, required, claim, Instant::now() + api.timeout(&headers)?))
    })?;
    let read = api.read_until(Freshness::Linearizable, deadline).await.map_err(not_applied)?;
    let (old, version) =
        registry::get::<ClusterSettings>(read.view.state.registry()).map_err(not_applied)?;
    // A member of an earlier version would drop these keys with its next change.
    if patch.require_backup.is_some()
        || patch.channel_silence_days.is_some()
        || patch.preferred_leaders.is_some()
    {
        api.require_level(PRODUCTION_SETTINGS, &read.view).map_err(not_applied)?;
    }
    drop(read);
    check_leaders(&api, &patch).map_err(not_applied)?;
    let new = patched(old.clone(), patch.clone());
    if new.require_token && !old.require_token && !has_scope(&api, &headers, Scope::Admin) {
        let detail = "Requiring tokens would lock this client out: it has no token with the scope \
                      admin. Create one with `pygmy token create ops --scope admin`, and send it \
                      with this request.";
        return Err(not_applied(ApiError::new(Code::WrongState, detail)));
    }
    check_encryption(&patch, &new).map_err(not_applied)?;
    let version = required.map_or(version, |named| Some(named).filter(|v| *v != UNCHANGED));
    let command = registry::replace(version, &new);
    let reply = api.write_within(&headers, claim, command, remaining(deadline)).await?;
    if reply.applied.outcome != Outcome::RegistryChanged(()) {
        return Ok(errors::refused(&reply));
    }
    let mut response = json_reply(StatusCode::OK, &patch);
    response.headers_mut().insert(ETAG, etag(reply.applied.index));
    Ok(with_write_headers(&reply, response))
}

fn patched(mut settings: ClusterSettings, patch: ClusterSettingsPatch) -> ClusterSettings {
    settings.require_token = patch.require_token.unwrap_or(settings.require_token);
    settings.backup_to = patch.backup_to.unwrap_or(settings.backup_to);
    settings.backup_interval_s = patch.backup_interval_s.unwrap_or(settings.backup_interval_s);
    settings.archive_to = patch.archive_to.unwrap_or(settings.archive_to);
    settings.keep_days = patch.keep_days.unwrap_or(settings.keep_days);
    settings.require_backup = patch.require_backup.unwrap_or(settings.require_backup);
    settings.channel_silence_days =
        patch.channel_silence_days.unwrap_or(settings.channel_silence_days);
    settings.preferred_leaders = patch.preferred_leaders.unwrap_or(settings.preferred_leaders);
    if let Some(recipients) = patch.encrypt_to {
        settings.encryption_declined = recipients.is_empty();
        settings.encrypt_to = recipients;
    }
    settings
}

/// A mistyped name would prefer no member, and go unnoticed until the next election.
fn check_leaders(api: &Api, patch: &ClusterSettingsPatch) -> Result<(), ApiError> {
    let names = patch.preferred_leaders.as_deref().unwrap_or_default();
    let members: Vec<_> = api.node.members().into_iter().map(|(_, it, _)| it.name).collect();
    let mut validator = Validator::default();
    let limit = format_args!("must have {PREFERRED_LEADERS_MAX} names at most");
    validator.check(names.len() <= PREFERRED_LEADERS_MAX, "/preferred_leaders", limit);
    let detail = format!("must be the name of a member: {}", members.join(", "));
    for (place, name) in names.iter().take(PREFERRED_LEADERS_MAX).enumerate() {
        validator.check(members.contains(name), format!("/preferred_leaders/{place}"), &detail);
    }
    validator.finish()
}

/// The first file is written at once, and a later key does not encrypt it.
fn check_encryption(patch: &ClusterSettingsPatch, new: &ClusterSettings) -> Result<(), ApiError> {
    let names_target =
        [&patch.backup_to, &patch.archive_to].into_iter().flatten().any(Option::is_some);
    let mut validator = Validator::default();
    validator.check(
        !(names_target && is_encryption_undecided(new)),
        "/encrypt_to",
        "is needed with a target, because its files have the data of all customers. Name the \
         public key that `age-keygen -y FILE` prints, or decline encryption with an empty list \
         (--set encrypt_to=none)",
    );
    validator.finish()
}

fn check(patch: &ClusterSettingsPatch) -> Result<(), ApiError> {
    let mut validator = Validator::default();
    for (pointer, target) in [("/backup_to", &patch.backup_to), ("/archive_to", &patch.archive_to)]
    {
        let Some(Some(target)) = target else { continue };
        let detail = "must be an absolute directory or s3://BUCKET/FOLDER";
        validator.check(is_target(target), pointer, detail);
        validator.check_text(target, 0, TARGET_BYTES_MAX, pointer);
    }
    for (pointer, value, max) in [
        ("/backup_interval_s", patch.backup_interval_s, BACKUP_INTERVAL_S_MAX),
        ("/keep_days", patch.keep_days, DAYS_MAX),
        ("/channel_silence_days", patch.channel_silence_days, DAYS_MAX),
    ] {
        let is_valid = value.is_none_or(|value| (1..=max).contains(&value));
        validator.check(is_valid, pointer, format_args!("must be from 1 to {max}"));
    }
    let recipients = patch.encrypt_to.as_deref().unwrap_or_default();
    let limit = format_args!("must have {RECIPIENTS_MAX} recipients at most");
    validator.check(recipients.len() <= RECIPIENTS_MAX, "/encrypt_to", limit);
    let mut first_kind = None;
    for (place, recipient) in recipients.iter().take(RECIPIENTS_MAX).enumerate() {
        let pointer = format!("/encrypt_to/{place}");
        let kind = Recipient::parse(recipient).map(|key| key.is_post_quantum);
        let detail = "must be a public key like age1..., as `age-keygen -y` prints it";
        validator.check(kind.is_some(), &pointer, detail);
        let detail = "must be of the kind of the first key, because age does not mix post-quantum \
                      keys (age1pq1...) with others";
        let is_same = kind.is_none_or(|kind| kind == *first_kind.get_or_insert(kind));
        validator.check(is_same, &pointer, detail);
    }
    validator.finish()
}

fn is_target(text: &str) -> bool {
    let Some(location) = text.strip_prefix("s3://") else { return text.starts_with('/') };
    let mut parts = location.strip_suffix('/').unwrap_or(location).split('/');
    let bucket = parts.next().unwrap_or_default();
    !bucket.is_empty()
        && bucket.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte))
        && parts.all(|part| !matches!(part, "" | "." | ".."))
}
