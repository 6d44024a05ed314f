//! `POST /v1/items/batch`: a shop brings its catalog. Each item is a log entry of its own, and the
//! entries are in flight together.

use axum::{
    extract::State,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{self, BATCH_ITEMS_MAX, ItemResultStatus, WriteOutcome};
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
    request_headers::write_key,
};
use pygmy_raft::proposal::Reply;
use pygmy_storage::model::{Command, KeyClaim, Outcome, Rejection, StockroomRefusal};
use serde::Deserialize;
use serde_json::{Value, value::RawValue};

use crate::{
    errors::{self, not_applied},
    extract::{Json, Params, parse_json_in_file, parse_write},
    item_fields,
    node_api::Api,
    openapi,
    render::{json_reply, with_write_headers},
    validation::Validator,
};

/// [`api::NewItemBatch`] with unparsed items, so that a malformed one does not stop the others.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RawBatch {
    items: Vec<Box<RawValue>>,
}

/// `POST /v1/items/batch`
#[utoipa::path(
    post,
    path = paths::ITEMS_BATCH,
    operation_id = "create_items",
    tag = "items",
    summary = "Creates many items, except those whose SKU an item has",
    description = "Each item is decided alone, and no existing item is changed. So the request \
        can be repeated.",
    params(openapi::Write),
    request_body = api::NewItemBatch,
    responses(
        (status = 200, description = "The results, in the order of the request",
            body = api::ItemBatchResult),
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn create(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<RawBatch>, ApiError>,
) -> Result<Response, ApiError> {
    let (items, key, terms) = parse_write(|| {
        params.finish()?;
        let (Json(RawBatch { items }), mut validator) = (body?, Validator::default());
        let limit = format_args!("must have at most {BATCH_ITEMS_MAX} items, not {}", items.len());
        validator.check(items.len() <= BATCH_ITEMS_MAX, "/items", limit);
        validator.finish()?;
        Ok((items, write_key(&headers)?, api.key_terms(&headers)?))
    })?;
    let (mut batch, mut commands) = (api::ItemBatchResult::default(), Vec::new());
    for item in items {
        let mut result = api::ItemResult::default();
        result.sku = sku_of(&item).unwrap_or_default();
        match to_command(&api, &item) {
            Ok(command) => {
                let claim = |key| terms.applied_to(key, claim_at(key, commands.len(), &command));
                commands.push((key.map(claim), command));
            }
            Err(error) => result.detail = Some(error.to_problem().detail),
        }
        batch.results.push(result);
    }
    let timeout = api.timeout(&headers).map_err(not_applied)?;
    let replies = match commands.is_empty() {
        true => Vec::new(),
        false => api.write_many(&headers, commands, timeout).await?,
    };
    if let Some(refusal) = refusal_of_all(&replies) {
        return Ok(refusal);
    }
    let valid = batch.results.iter_mut().filter(|result| result.detail.is_none());
    valid.zip(&replies).for_each(|(result, reply)| decide(result, &reply.applied.outcome));
    let response = json_reply(StatusCode::OK, &batch);
    Ok(match replies.iter().max_by_key(|reply| reply.applied.index) {
        Some(last) => with_write_headers(last, response),
        None => response,
    })
}

fn sku_of(item: &RawValue) -> Option<String> {
    let fields: Value = serde_json::from_str(item.get()).ok()?;
    fields["sku"].as_str().map(str::to_owned)
}

fn to_command(api: &Api, item: &RawValue) -> Result<Command, ApiError> {
    let item: api::NewItemBody = parse_json_in_file(item.get().as_bytes(), 1).map_err(|error| {
        let detail = format!("`item{}` is invalid: {}.", error.pointer, error.detail);
        ApiError::new(Code::Malformed, detail)
    })?;
    if item.sku.is_none() {
        let detail = "The item has no `sku`, so a repeated batch would create it again.";
        return Err(ApiError::new(Code::Invalid, detail));
    }
    item_fields::create(item, api.node.level(), false)
}

/// The first item has the key of the request. No key of a client has a space.
fn claim_at(key: &str, position: usize, command: &Command) -> KeyClaim {
    match position {
        0 => KeyClaim::new(key, command),
        _ => KeyClaim::new(&format!("{key} {position}"), command),
    }
}

/// The error of the whole request, if an item is refused for its key or for maintenance.
fn refusal_of_all(replies: &[Reply]) -> Option<Response> {
    let (reply, why) = replies.iter().find_map(|reply| match &reply.applied.outcome {
        Outcome::Rejected(why) if !why.is_recorded() || *why == Rejection::KeyReused => {
            Some((reply, why))
        }
        _ => None,
    })?;
    let is_created = |reply: &&Reply| matches!(reply.applied.outcome, Outcome::Item(_));
    let created = replies.iter().filter(is_created).count();
    if created == 0 {
        return Some(errors::refused(reply));
    }
    let detail = format!("{} Of the items, {created} are created.", errors::detail(why));
    let error = errors::rejection(why).detail(detail).outcome(WriteOutcome::Unknown);
    Some(error.recorded(false).index(reply.applied.index).into_response())
}

fn decide(result: &mut api::ItemResult, outcome: &Outcome) {
    (result.status, result.item) = match outcome {
        Outcome::Item(item) => (ItemResultStatus::Created, Some(item.id)),
        Outcome::Rejected(Rejection::SkuTaken { item, .. }) => {
            (ItemResultStatus::Exists, Some(*item))
        }
        Outcome::Rejected(Rejection::Stockroom(StockroomRefusal::NameTaken {
            text, item, ..
        })) if *text == result.sku => (ItemResultStatus::Exists, Some(*item)),
        Outcome::Rejected(
            why @ Rejection::Stockroom(StockroomRefusal::OtherCapitals { item, .. }),
        ) => {
            result.detail = Some(errors::detail(why));
            (ItemResultStatus::Refused, Some(*item))
        }
        Outcome::Rejected(why) => return result.detail = Some(errors::detail(why)),
        _ => (ItemResultStatus::Refused, None),
    };
}
