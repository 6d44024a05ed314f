//! The sum from the units of an item that are on hand to those that are available.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::HeaderMap;
use pygmy_client::api::{self, Consistency};
use pygmy_http::{endpoints::paths, problem::ApiError};
use pygmy_storage::{
    model::{Deduction, DeductionKind, Item},
    query::View,
};

use super::items::no_such_item;
use crate::{
    authentication::is_narrow,
    blocking::read_blocking,
    deductions,
    extract::{Id, Params},
    node_api::Api,
    openapi,
};

/// The reservations or orders that one deduction lists.
const PROMISES_MAX: usize = 20;

/// `GET /v1/items/{id}/availability`
#[utoipa::path(
    get,
    path = paths::ITEM_AVAILABILITY,
    operation_id = "get_item_availability",
    tag = "items",
    summary = "Explains why an item has fewer units available than on hand",
    params(("id" = u64, Path, description = "The item number"), openapi::Read),
    responses(
        (status = 200, description = "The sum", body = api::Availability),
        openapi::NotFoundErrors,
        openapi::ReadErrors,
    ),
)]
pub(super) async fn get(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let reply = api.read(freshness).await?;
    let Some(item) = reply.view.item(id).cloned() else { return Ok(reply.error(no_such_item(id))) };
    let (view, sees_promises) = (Arc::clone(&reply.view), !is_narrow(&api, &headers));
    let read = move || {
        let mut shown = api::Availability::default();
        shown.item = id;
        shown.on_hand = item.on_hand();
        shown.available = item.available();
        for deduction in item.deductions() {
            let mut one = described(&item, &deduction);
            if sees_promises {
                add_promises(&view, &item, &deduction, &mut one)?;
            }
            shown.deductions.push(one);
        }
        Ok(shown)
    };
    Ok(reply.json(&read_blocking(read).await?))
}

fn described(item: &Item, deduction: &Deduction) -> api::Deduction {
    let mut shown = api::Deduction::default();
    shown.kind = deduction.kind.as_str().to_owned();
    shown.units = deduction.units;
    shown.location = deduction.location.as_deref().map(str::to_owned);
    shown.text = deductions::text(item, deduction);
    shown.step = deductions::step(deduction);
    shown.count_at = deduction.count_at.iter().map(|name| name.to_string()).collect();
    shown
}

fn add_promises(
    view: &View,
    item: &Item,
    deduction: &Deduction,
    shown: &mut api::Deduction,
) -> pygmy_storage::Result<()> {
    let location = deduction.location.as_ref();
    match deduction.kind {
        DeductionKind::Reserved => {
            for (row, units) in view.reservations_holding(item.id, location, PROMISES_MAX) {
                shown.reservations.push(promise(row.id, row.reference.as_deref(), units));
            }
        }
        DeductionKind::Committed => {
            for (row, units) in view.orders_committing(item.id, location, PROMISES_MAX)? {
                shown.orders.push(promise(row.order.id, row.reference(), units));
            }
        }
        _ => {}
    }
    Ok(())
}

fn promise(id: u64, reference: Option<&str>, units: u64) -> api::PromisedUnits {
    let mut shown = api::PromisedUnits::default();
    shown.id = id;
    shown.reference = reference.map(str::to_owned);
    shown.units = units;
    shown
}
