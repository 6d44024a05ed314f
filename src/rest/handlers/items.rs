//! `/v1/items`, `/v1/topics`.

use std::{collections::BTreeSet, sync::Arc};

use axum::{
    extract::State,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{self, Consistency, SKU_BYTES_MAX, Scope};
use pygmy_http::{
    access::sends_token,
    endpoints::paths,
    problem::{ApiError, Code},
};
use pygmy_raft::{node::Freshness, proposal::Reply};
use pygmy_storage::{
    model::{Command, DeleteItem, Item, Outcome},
    query::{
        View,
        search::{Listing, Sort, SortBy},
    },
    state::Watch,
};

use crate::{
    authentication::has_scope,
    blocking::compute,
    errors,
    extract::{Id, Json, MergePatch, Params, PathText, parse_write},
    handlers::locations::Located,
    item_fields,
    listing::{self, Cart, ItemQuery},
    node_api::Api,
    openapi,
    query::{Switch, query_parameters, switch},
    render::{self, versioned_reply, with_location, with_write_headers},
    shelf_filter::ShelfFilter,
};

/// `GET /v1/items`
#[utoipa::path(
    get,
    path = paths::ITEMS,
    operation_id = "list_items",
    tag = "items",
    summary = "Lists items: all, those of a topic, or the matches of a search",
    params(ItemQuery, openapi::Page, openapi::Read),
    responses(
        (status = 200, description = "A page", body = api::ItemDetailsPage),
        openapi::ReadErrors,
    ),
)]
pub(crate) async fn list(
    State(api): State<Api>,
    headers: HeaderMap,
    Located(mut params): Located,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    if let Some(cart) = listing::cart(&mut params) {
        params.finish()?;
        return cart_reply(&api, freshness, &cart).await;
    }
    let mut shelf = ShelfFilter::take(&mut params);
    let (limit, (mut listing, query, after)) = (params.limit(), listing::from_params(&mut params));
    let is_active = params.get(&ItemQuery::ACTIVE);
    let is_low = params.get(&ItemQuery::REORDER);
    let is_below_zero = params.get(&ItemQuery::BELOW_ZERO);
    let shares = params.get(&ItemQuery::SHARED_CODES);
    listing.watch = match (is_low, is_below_zero) {
        (_, Some(true)) => Some(Watch::Doubt),
        (Some(true), _) => Some(Watch::Reorder),
        _ => shelf.as_ref().and_then(ShelfFilter::watch),
    };
    let is_narrowed =
        is_active.or(is_low).or(is_below_zero).or(shares).is_some() || shelf.is_some();
    params.finish()?;
    // The search index must not be newer than the view, so it is taken first.
    let index = api.node.read_views().search_index();
    let reply = api.read(freshness).await?;
    if let Some(shelf) = &mut shelf {
        shelf.is_only_location = !reply.view.state.locations().are_several();
    }
    let read = {
        let (view, listing, shelf) = (reply.view.clone(), listing.clone(), shelf.clone());
        move || {
            let wanted = (&listing, query.as_deref().map(str::trim));
            let holds = |item: &Item| {
                is_active != Some(item.is_inactive)
                    && is_low.is_none_or(|wanted| wanted == item.needs_reorder())
                    && is_below_zero.is_none_or(|wanted| wanted == Watch::Doubt.has(item))
                    && shares
                        .is_none_or(|wanted| wanted == view.state.shared_names(item).any(|_| true))
                    && shelf.as_ref().is_none_or(|filter| filter.matches(item))
            };
            let condition = is_narrowed.then_some(&holds as _);
            let read = |limit| match shelf.as_ref().filter(|_| listing.sort.by == SortBy::Available)
            {
                Some(shelf) => {
                    let unsorted = Listing { sort: Sort::default(), ..listing.clone() };
                    let (wanted, most) = ((&unsorted, wanted.1), view.state.item_count().max(1));
                    let all = view.listing_where(index.as_deref(), wanted, condition, None, most);
                    shelf.by_available(all.rows, (listing.sort, after.as_ref()), limit)
                }
                None => {
                    view.listing_where(index.as_deref(), wanted, condition, after.as_ref(), limit)
                }
            };
            let page = read(limit);
            match render::items_of_page(&page.rows) {
                fitting if fitting < page.rows.len() => read(fitting),
                _ => page,
            }
        }
    };
    let page = match listing.may_be_slow() || is_narrowed {
        false => read(),
        true => compute(read).await?,
    };
    let items = page.rows.iter().map(|item| {
        let mut details = item_fields::details(item);
        details.shared_codes = item_fields::shared_codes(&reply.view.state, item);
        shelf.iter().for_each(|filter| filter.add_refills(item, &mut details));
        details
    });
    let items = items.collect();
    let next_cursor = page.next.map(|position| listing::cursor(&listing, &position));
    Ok(reply.json(&api::ItemDetailsPage::new(items, next_cursor)))
}

/// The existing items of a cart, each once.
async fn cart_reply(api: &Api, freshness: Freshness, cart: &Cart) -> Result<Response, ApiError> {
    let found = api.peek(freshness, |state| {
        let items: Vec<_> = match cart {
            Cart::Ids(ids) => ids.iter().filter_map(|id| state.item(*id)).collect(),
            Cart::Skus(skus) => skus.iter().filter_map(|sku| state.item_with_sku(sku)).collect(),
            Cart::Code(code) => state.item_with_code(code).into_iter().collect(),
        };
        let with_shared = |item: &Arc<Item>| (item.clone(), item_fields::shared_codes(state, item));
        Vec::from_iter(items.into_iter().map(with_shared))
    });
    let (reply, found) = found.await?;
    let mut seen = BTreeSet::new();
    let items = found.into_iter().filter(|(item, _)| seen.insert(item.id));
    let items = items.map(|(item, shared_codes)| {
        let mut details = item_fields::details(&item);
        details.shared_codes = shared_codes;
        details
    });
    let items = items.collect();
    Ok(reply.json(&api::ItemDetailsPage::new(items, None)))
}

/// `GET /v1/topics`
#[utoipa::path(
    get,
    path = paths::TOPICS,
    operation_id = "list_topics",
    tag = "items",
    summary = "Lists the topics with their item counts",
    params(openapi::Read),
    responses((status = 200, description = "All topics", body = api::Topics), openapi::ReadErrors),
)]
pub(super) async fn topics(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let reply = api.read(freshness).await?;
    let topics = reply.view.topics();
    let topics =
        topics.map(|(topic, items)| api::Topic { topic: topic.to_owned(), items }).collect();
    Ok(reply.json(&api::Topics { topics }))
}

/// `GET /v1/items/{id}`
#[utoipa::path(
    get,
    path = paths::ITEM,
    operation_id = "get_item",
    tag = "items",
    summary = "Returns an item",
    params(
        ("id" = u64, Path, description = "The item number"),
        openapi::IfMatchRead,
        openapi::IfNoneMatch,
        openapi::Read,
    ),
    responses(
        (status = 200, description = "The item", body = api::ItemDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        (status = 304, description = "The item still has the version that the client has",
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::PreconditionErrors,
        openapi::ReadErrors,
    ),
)]
pub(crate) async fn get(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let (reply, item) = api.peek(freshness, |state| state.item(id).cloned()).await?;
    let Some(item) = item else { return Ok(reply.error(no_such_item(id))) };
    Ok(reply.versioned(&headers, item.version, || item_fields::details(&item)))
}

/// `GET /v1/items/{id}/prices`
#[utoipa::path(
    get,
    path = paths::ITEM_PRICES,
    operation_id = "get_item_prices",
    tag = "items",
    summary = "Returns the price history of an item and its lowest price of the last 30 days",
    params(("id" = u64, Path, description = "The item number"), openapi::Read),
    responses(
        (status = 200, description = "The retained prices", body = api::PricesDetails),
        openapi::NotFoundErrors,
        openapi::ReadErrors,
    ),
)]
pub(super) async fn prices(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let reply = api.read(freshness).await?;
    Ok(match reply.view.prices(id) {
        Some(prices) => reply.json(&render::prices(&prices)),
        None => reply.error(no_such_item(id)),
    })
}

pub(super) fn no_such_item(id: u64) -> ApiError {
    ApiError::new(Code::NotFound, format!("There is no item {id}.")).item(id)
}

query_parameters! {
    /// How a write treats a text that another item has.
    Taking {
        /// `true`: other items lose the SKU and the codes of this request, if they have them as
        /// codes or as former SKUs, and the SKU may be one that they have in other capitals. It
        /// needs the scope `stock`.
        TAKE: Switch = switch("take", false);
    }
}

/// Ends the parameters of a write, and returns its `take`. Only the office may redirect sales.
fn takes(api: &Api, headers: &HeaderMap, mut params: Params) -> Result<bool, ApiError> {
    let takes = params.get(&Taking::TAKE) == Some(true);
    params.finish()?;
    if takes && sends_token(headers) && !has_scope(api, headers, Scope::Stock) {
        let detail = "Moving a SKU or a code to another item needs the scope stock, because it \
                      changes what all channels sell. Nothing was changed. Ask the office.";
        return Err(ApiError::new(Code::Forbidden, detail));
    }
    Ok(takes)
}

/// `POST /v1/items`
#[utoipa::path(
    post,
    path = paths::ITEMS,
    operation_id = "create_item",
    tag = "items",
    summary = "Creates an item; the store assigns its number",
    params(Taking, openapi::Write),
    request_body = api::NewItemBody,
    responses(
        (status = 201, description = "Created", body = api::ItemDetails,
            headers(
                ("ETag" = String, description = "Its version, in quotes"),
                ("Location" = String, description = "The path of the item"),
            )),
        openapi::ItemConflictErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn create(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::NewItemBody>, ApiError>,
) -> Result<Response, ApiError> {
    let command = parse_write(|| {
        let takes = takes(&api, &headers, params)?;
        let Json(body) = body?;
        item_fields::create(body, api.node.level(), takes)
    })?;
    let reply = api.write(&headers, command).await?;
    Ok(item_reply(&headers, &reply))
}

/// `PUT /v1/items/{id}`
#[utoipa::path(
    put,
    path = paths::ITEM,
    operation_id = "put_item",
    tag = "items",
    summary = "Creates or replaces an item",
    description = "An item that is replaced keeps the optional fields that the body does not have. \
        The body may be an item as it was read: the fields that the store computes are ignored, \
        and with `version` the item is replaced only if it still has this version. Without \
        `version` and `If-Match`, `stock` undoes the sales since the item was read: leave it out.",
    params(
        ("id" = u64, Path, description = "The item number"),
        openapi::IfMatch,
        openapi::IfAbsent,
        Taking,
        openapi::Write,
    ),
    request_body = api::PutItemBody,
    responses(
        (status = 200, description = "Replaced", body = api::ItemDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        (status = 201, description = "Created", body = api::ItemDetails,
            headers(
                ("ETag" = String, description = "Its version, in quotes"),
                ("Location" = String, description = "The path of the item"),
            )),
        openapi::NotFoundErrors,
        openapi::ItemConflictErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(crate) async fn put(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::PutItemBody>, ApiError>,
) -> Result<Response, ApiError> {
    let version = |view: &View| view.item(id).map(|item| item.version);
    let precondition = api.precondition(&headers, true, version).await;
    let command = parse_write(|| {
        let takes = takes(&api, &headers, params)?;
        let Json(body) = body?;
        item_fields::put(id, body, precondition, takes)
    })?;
    let reply = api.write(&headers, command).await?;
    Ok(item_reply(&headers, &reply))
}

/// The reply to `POST` and `PUT`: 201 with the item's path if it is new, 200 otherwise.
fn item_reply(headers: &HeaderMap, reply: &Reply) -> Response {
    match &reply.applied.outcome {
        Outcome::Item(item) => {
            let created = item.created_index == item.version;
            let status = if created { StatusCode::CREATED } else { StatusCode::OK };
            let shown = || item_fields::details(item);
            let response = versioned_reply((headers, reply), status, item.version, shown);
            match created {
                true => with_location(response, "/v1/items/", item.id),
                false => response,
            }
        }
        _ => errors::refused_item(reply),
    }
}

/// The reply to a change of an existing item.
pub(super) fn changed_reply(headers: &HeaderMap, reply: &Reply) -> Response {
    match &reply.applied.outcome {
        Outcome::Item(item) => {
            let shown = || item_fields::details(item);
            versioned_reply((headers, reply), StatusCode::OK, item.version, shown)
        }
        _ => errors::refused_item(reply),
    }
}

/// `PATCH /v1/items/{id}`
#[utoipa::path(
    patch,
    path = paths::ITEM,
    operation_id = "patch_item",
    tag = "items",
    summary = "Changes some attributes of an item",
    description = "A JSON merge patch (RFC 7396). If no attribute gets a new value, the version \
        stays the same. The body may be an item as it was read, as for `PUT`.",
    params(
        ("id" = u64, Path, description = "The item number"),
        openapi::IfMatch,
        Taking,
        openapi::Write,
    ),
    request_body(content(
        (api::PatchItemBody = "application/merge-patch+json"),
        (api::PatchItemBody = "application/json"),
    )),
    responses(
        (status = 200, description = "The item after the change", body = api::ItemDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::ItemConflictErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn patch(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    params: Params,
    body: Result<MergePatch<api::PatchItemBody>, ApiError>,
) -> Result<Response, ApiError> {
    let version = |view: &View| view.item(id).map(|item| item.version);
    let precondition = api.precondition(&headers, false, version).await;
    let command = parse_write(|| {
        let takes = takes(&api, &headers, params)?;
        let MergePatch(body) = body?;
        item_fields::patch(Some(id), body, precondition, takes).map(Command::PatchItem)
    })?;
    let reply = api.write(&headers, command).await?;
    Ok(changed_reply(&headers, &reply))
}

/// `PATCH /v1/skus/{sku}`
#[utoipa::path(
    patch,
    path = paths::SKU,
    operation_id = "patch_item_of_sku",
    tag = "items",
    summary = "Changes some attributes of the item with a SKU",
    description = "Like `PATCH /v1/items/{id}`. An `id` in the body is ignored.",
    params(
        ("sku" = String, Path, description = "The SKU"),
        openapi::IfMatch,
        Taking,
        openapi::Write,
    ),
    request_body(content(
        (api::PatchItemBody = "application/merge-patch+json"),
        (api::PatchItemBody = "application/json"),
    )),
    responses(
        (status = 200, description = "The item after the change", body = api::ItemDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::ItemConflictErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn patch_of_sku(
    State(api): State<Api>,
    PathText(sku): PathText,
    headers: HeaderMap,
    params: Params,
    body: Result<MergePatch<api::PatchItemBody>, ApiError>,
) -> Result<Response, ApiError> {
    let version = |view: &View| view.item_with_sku(&sku).map(|item| item.version);
    let precondition = api.precondition(&headers, false, version).await;
    let command = parse_write(|| {
        let takes = takes(&api, &headers, params)?;
        let MergePatch(body) = body?;
        check_sku_in_path(&sku)?;
        let patch = Box::new(item_fields::patch(None, body, precondition, takes)?);
        Ok(Command::PatchItemOfSku { sku, patch })
    })?;
    let reply = api.write(&headers, command).await?;
    Ok(changed_reply(&headers, &reply))
}

/// `POST /v1/items/{id}/codes`
#[utoipa::path(
    post,
    path = paths::ITEM_CODES,
    operation_id = "add_item_codes",
    tag = "items",
    summary = "Gives an item further barcodes, or numbers of its suppliers",
    description = "The item keeps the codes that it has. A code that another item has, also as \
        its SKU or a former one, is refused.",
    params(("id" = u64, Path, description = "The item number"), Taking, openapi::Write),
    request_body = api::ItemCodes,
    responses(
        (status = 200, description = "The item after the change", body = api::ItemDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::ItemConflictErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn add_codes(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::ItemCodes>, ApiError>,
) -> Result<Response, ApiError> {
    let command = parse_write(|| {
        let takes = takes(&api, &headers, params)?;
        item_fields::add_codes(id, body?.0, takes)
    })?;
    let reply = api.write(&headers, command).await?;
    Ok(changed_reply(&headers, &reply))
}

/// Keeps a text that no item can have out of the log.
pub(super) fn check_sku_in_path(sku: &str) -> Result<(), ApiError> {
    if sku.len() <= SKU_BYTES_MAX {
        return Ok(());
    }
    let detail = format!("No item has this SKU: a SKU has at most {SKU_BYTES_MAX} bytes.");
    Err(ApiError::new(Code::NotFound, detail))
}

/// `DELETE /v1/items/{id}`
#[utoipa::path(
    delete,
    path = paths::ITEM,
    operation_id = "delete_item",
    tag = "items",
    summary = "Deletes an item from the catalog",
    description = "Refused while units of it are reserved, or sold and not shipped or not \
        received yet. Existing orders keep their copy of its title and price.",
    params(
        ("id" = u64, Path, description = "The item number"),
        openapi::IfMatch,
        openapi::Write,
    ),
    responses(
        (status = 204, description = "Deleted"),
        openapi::NotFoundErrors,
        openapi::ConflictErrors,
        openapi::PreconditionErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn delete(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    params: Params,
) -> Result<Response, ApiError> {
    let version = |view: &View| view.item(id).map(|item| item.version);
    let precondition = api.precondition(&headers, false, version).await;
    let command = parse_write(|| {
        params.finish()?;
        let precondition = precondition?;
        Ok(Command::DeleteItem(DeleteItem { id, precondition }))
    })?;
    let reply = api.write(&headers, command).await?;
    Ok(match &reply.applied.outcome {
        Outcome::Deleted { .. } => {
            with_write_headers(&reply, StatusCode::NO_CONTENT.into_response())
        }
        _ => errors::refused_item(&reply),
    })
}
