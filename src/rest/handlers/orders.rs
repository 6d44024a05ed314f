//! `/v1/orders`.

use std::{sync::Arc, time::Instant};

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{
    self, AMOUNT_MAX, Consistency, LINES_MAX, QUANTITY_MAX, REFERENCE_BYTES_MAX,
};
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
};
use pygmy_raft::{node::Freshness, proposal::Reply};
use pygmy_storage::{
    model::{
        Author, Command, Fulfillment, FullOrder, Order, OrderId, OrderStatus, Outcome, PlaceOrder,
        PlaceOrderLine, RecordedSale,
    },
    query::{OrderFilter, OrderListing, Work, search::fold},
};

use crate::{
    blocking::{read_blocking, read_in_place, scan},
    charges,
    checkout::{self, Customer},
    errors,
    extract::{self, Id, Json, Params, parse_write},
    facts::{check_place, confine_filter, confine_location},
    handlers::locations::Located,
    node_api::{Api, ReadReply},
    openapi,
    query::{
        Choice, Custom, Flag, Number, Text, choice, custom, flag, number, query_parameters, schema,
        text, time,
    },
    render::{self, versioned_reply, with_location},
    validation::{Validator, drop_final_key},
};

/// `POST /v1/orders`
#[utoipa::path(
    post,
    path = paths::ORDERS,
    operation_id = "place_order",
    tag = "orders",
    summary = "Places an order: all lines or none",
    description = "The reply shows the order as it was placed, also when it is replayed for the \
        same idempotency key.",
    params(openapi::Write),
    request_body = api::NewOrderBody,
    responses(
        (status = 201, description = "Placed", body = api::OrderDetails,
            headers(
                ("ETag" = String, description = "Its version, in quotes"),
                ("Location" = String, description = "The path of the order"),
            )),
        openapi::NotFoundErrors,
        openapi::SaleConflictErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(crate) async fn create(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::NewOrderBody>, ApiError>,
) -> Result<Response, ApiError> {
    let unique_reference = body.as_ref().ok().and_then(|Json(body)| body.unique_reference);
    let command = parse_write(|| {
        params.finish()?;
        let Json(body) = body?;
        let mut validator = Validator::default();
        check_order(&body, "", &mut validator);
        validator.finish()?;
        let switches = [
            ("already_sold", body.already_sold),
            ("unique_reference", unique_reference == Some(true)),
        ];
        checkout::check_switches(&api, &headers, switches)?;
        let order = to_command(body);
        checkout::check_prices(&api, &headers, order.charges.as_ref())?;
        Ok(Command::PlaceOrder(order))
    })?;
    let deadline = Instant::now() + api.timeout(&headers).map_err(errors::not_applied)?;
    let reply = api.write_fact(&headers, command, unique_reference).await?;
    Ok(sale_reply(&api, (&headers, &reply), Customer::Shown, deadline).await)
}

/// The reply to a write that places one order. It shows the order as it was placed, also when it is
/// replayed: later changes are in `GET /v1/orders/{id}` only.
///
/// A sale that was booked before stays an error, with that order in it: of two programs that report
/// the same sale, only one must ship the goods.
pub(super) async fn sale_reply(
    api: &Api,
    (headers, reply): (&HeaderMap, &Reply),
    customer: Customer,
    deadline: Instant,
) -> Response {
    match (&reply.applied.outcome, reply.orders.first()) {
        (Outcome::Ordered(id), Some(order)) => {
            let shown =
                || customer.in_order(render::order(&FullOrder::as_placed(Arc::clone(order))));
            let response =
                versioned_reply((headers, reply), StatusCode::CREATED, order.index, shown);
            with_location(response, "/v1/orders/", *id)
        }
        (Outcome::Rejected(why), Some(order)) => {
            let row = match customer {
                Customer::Hidden => FullOrder::as_placed(Arc::clone(order)),
                Customer::Shown => Box::pin(as_of_refusal(api, reply, order, deadline)).await,
            };
            let (mut response, mut problem) =
                (errors::refused(reply), errors::rejection(why).to_problem());
            problem.order = Some(customer.in_order(render::order(&row)));
            let body = serde_json::to_vec(&problem);
            *response.body_mut() = body.expect("it has string keys and plain values only").into();
            response
        }
        _ => api.refused_units(reply, None),
    }
}

/// The order that a refusal names with its later changes, such as a cancellation, if they can be
/// read in time.
async fn as_of_refusal(
    api: &Api,
    reply: &Reply,
    order: &Arc<Order>,
    deadline: Instant,
) -> FullOrder {
    let read = async {
        find(&api.read_until(Freshness::AtIndex(reply.applied.index), deadline).await?, order.id)
            .await
    };
    read.await.ok().flatten().unwrap_or_else(|| FullOrder::as_placed(Arc::clone(order)))
}

/// An order of the interface as a command.
pub(super) fn to_command(order: api::NewOrderBody) -> PlaceOrder {
    let entries = order.metadata.iter().flat_map(|metadata| metadata.iter());
    PlaceOrder {
        charges: charges::of_order(&order),
        expected_total_cents: order.expected_total_cents,
        metadata: entries.map(|(key, value)| (key.as_str(), value.as_str())).collect(),
        lines: to_command_lines(order.lines),
        customer: order.customer,
        reference: order.reference,
        separate_lines: order.separate_lines,
        recorded: order.already_sold.then_some(match order.handed_over {
            true => RecordedSale::HandedOver,
            false => RecordedSale::Promised,
        }),
        unique: (order.unique_reference == Some(true)).then(Default::default),
        channel: order.channel,
        happened_ms: Validator::default().happened_ms(order.happened_at.as_deref(), ""),
        credit: None,
        location: order.location,
        pickup_location: order.pickup_location,
    }
}

/// Order lines of the interface as those of a command.
pub(super) fn to_command_lines(mut lines: Vec<api::NewOrderLineBody>) -> Vec<PlaceOrderLine> {
    lines.iter_mut().filter_map(|line| line.sku.as_mut()).for_each(drop_final_key);
    let lines = lines.into_iter().map(|line| PlaceOrderLine {
        item: line.item.unwrap_or_default(),
        quantity: line.quantity,
        expected_price_cents: line.expected_price_cents,
        sku: line.sku,
    });
    lines.collect()
}

/// Checks an order. `place` is its JSON pointer in the body.
pub(super) fn check_order(order: &api::NewOrderBody, place: &str, validator: &mut Validator) {
    check_lines(&order.lines, place, validator);
    let (customer, reference) = (order.customer.as_deref(), order.reference.as_deref());
    check_customer_and_reference(customer, None, place, validator);
    validator.check_reference(reference, order.unique_reference == Some(true), place);
    validator.check_channel(order.channel.as_deref(), place);
    validator.check_location(order.location.as_deref(), place);
    validator.check(
        order.handed_over || order.location.is_none(),
        format_args!("{place}/location"),
        "needs `handed_over`; to take the goods of one location, give it as `pickup_location`",
    );
    validator.check_pickup(order.pickup_location.as_deref(), place);
    validator.check(
        !order.handed_over || order.pickup_location.is_none(),
        format_args!("{place}/pickup_location"),
        "is for goods that are still to be collected; with `handed_over`, give it as `location`",
    );
    let has_time = validator.happened_ms(order.happened_at.as_deref(), place).is_some();
    validator.check(
        order.already_sold || !has_time,
        format_args!("{place}/happened_at"),
        "needs `already_sold`",
    );
    validator.check(
        order.already_sold || !order.handed_over,
        format_args!("{place}/handed_over"),
        "needs `already_sold`",
    );
    charges::check_order(order, place, validator);
    if let Some(metadata) = &order.metadata {
        validator.check_metadata(metadata, format_args!("{place}/metadata"));
    }
}

/// Checks the lines of the order or reservation at `place`.
pub(super) fn check_lines(lines: &[api::NewOrderLineBody], place: &str, validator: &mut Validator) {
    let count = lines.len();
    validator.check(
        (1..=LINES_MAX).contains(&count),
        format_args!("{place}/lines"),
        format_args!("must have 1 to {LINES_MAX} lines, not {count}"),
    );
    for (n, line) in lines.iter().enumerate().take(LINES_MAX) {
        validator.check(
            line.item.is_some() != line.sku.is_some(),
            format_args!("{place}/lines/{n}"),
            "needs either `item` or `sku`",
        );
        if let Some(sku) = &line.sku {
            validator.check_scan(sku, format_args!("{place}/lines/{n}/sku"));
        }
        validator.check(
            (1..=QUANTITY_MAX).contains(&line.quantity),
            format_args!("{place}/lines/{n}/quantity"),
            format_args!("must be from 1 to {QUANTITY_MAX}"),
        );
        validator.check(
            line.expected_price_cents.unwrap_or(0) <= AMOUNT_MAX,
            format_args!("{place}/lines/{n}/expected_price_cents"),
            format_args!("must be at most {AMOUNT_MAX}"),
        );
    }
}

/// Checks the customer and the client's reference of the order or reservation at `place`.
pub(super) fn check_customer_and_reference(
    customer: Option<&str>,
    reference: Option<&str>,
    place: &str,
    validator: &mut Validator,
) {
    for (text, name) in [(customer, "customer"), (reference, "reference")] {
        if let Some(text) = text {
            let pointer = format_args!("{place}/{name}");
            validator.check_text(text, 1, REFERENCE_BYTES_MAX, pointer);
        }
    }
}

/// `GET /v1/orders/{id}`
#[utoipa::path(
    get,
    path = paths::ORDER,
    operation_id = "get_order",
    tag = "orders",
    summary = "Returns an order",
    params(
        ("id" = u64, Path, description = "The order number"),
        openapi::IfMatchRead,
        openapi::IfNoneMatch,
        openapi::Read,
    ),
    responses(
        (status = 200, description = "The order", body = api::OrderDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        (status = 304, description = "The order still has the version that the client has",
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::PreconditionErrors,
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
    let author = api.author(&headers)?;
    let Some(order) = find(&reply, id).await?.filter(|row| is_seen(&author, row)) else {
        return Ok(reply.error(no_such_order(id)));
    };
    Ok(reply.versioned(&headers, order.version(), || render::order(&order)))
}

pub(super) fn is_seen(author: &Author, row: &FullOrder) -> bool {
    if let Some(branch) = author.branch() {
        return row.order.fulfillment_location(row.amendment.as_deref()) == branch;
    }
    author.has_order(&row.order.source, row.reference())
        || author.serves(row.amendment.as_ref().and_then(|amendment| amendment.open_at()))
}

/// Finds an order in the view of a read. Older orders are packed and may be on disk.
pub(super) async fn find(reply: &ReadReply, id: OrderId) -> Result<Option<FullOrder>, ApiError> {
    let view = Arc::clone(&reply.view);
    match view.is_in_memory(id) {
        true => read_in_place(|| view.full_order(id)),
        false => read_blocking(move || view.full_order(id)).await,
    }
}

pub(super) fn no_such_order(id: OrderId) -> ApiError {
    ApiError::new(Code::NotFound, format!("There is no order {id}."))
}

const FULFILLMENTS: [&str; 5] = ["ready", "waiting", "to_ship", "to_collect", "open"];

query_parameters! {
    /// The filters and the order of a list of orders.
    OrderQuery {
        /// Only the order with this number, if it matches the other filters.
        ID: Number = number("id", 0..=u64::MAX);
        /// Only orders with a line of this item.
        ITEM: Number = number("item", 0..=u64::MAX);
        /// In place of `item`: the item that has this SKU now.
        SKU: Text = text("sku");
        /// Only orders with unshipped units: all (`open`), those that are ready for a parcel
        /// (`to_ship`) or for their customer (`to_collect`), or those that wait for stock. `ready`
        /// has those that Pygmy keeps and that are to be packed, or with `pickup_location` all
        /// that are ready there.
        FULFILLMENT: Choice = choice("fulfillment", &FULFILLMENTS).form_field();
        /// Only orders of this location: those that are collected there, and the others if their
        /// sale names it. An order without any location belongs to `main`.
        FULFILLMENT_LOCATION: Text = text("fulfillment_location");
        /// Only orders whose reference ends with a colon and this text: `1050` finds `web:1050`.
        SHOP_NUMBER: Text = text("shop_number");
        /// Only orders that are cancelled as a whole or in all of their units, as by their shop, or
        /// only the others.
        CANCELLED: Flag = flag("cancelled");
        /// Only open orders that are bound to this location.
        PICKUP_LOCATION: Text = openapi::PICKUP_LOCATION;
        /// Only channel orders whose sales wait for an item with this SKU; `*` for any.
        UNKNOWN_SKU: Text = text("unknown_sku");
        /// Only orders with exactly this customer.
        CUSTOMER: Text = text("customer");
        /// Only orders whose customer contains each word of this text. Case and accents are
        /// ignored. A request searches about 65,000 orders, so a page can be empty and still
        /// have a `next_cursor`.
        CUSTOMER_CONTAINS: Custom<String> =
            custom("customer_contains", parse_name_part, || schema::text().min_length(Some(1)));
        /// Only orders with exactly this reference.
        REFERENCE: Text = text("reference");
        /// Only orders with this status.
        STATUS: Choice = choice("status", &OrderStatus::NAMES).form_field();
        /// Only orders with exactly this label.
        LABEL: Text = text("label");
        /// Only orders placed at this time or later. A date means its first moment.
        FROM: Text = openapi::Period::FROM;
        /// Only orders placed before this time. A date means its first moment.
        TO: Text = openapi::Period::TO;
        /// In place of `from`: by the time of the sale, which is `happened_at` if there is one.
        SOLD_FROM: Text = time("sold_from");
        /// In place of `to`, in the same way.
        SOLD_TO: Text = time("sold_to");
        /// The time zone of dates, such as `Europe/Berlin`. Default: that of the store.
        TIME_ZONE: Text = openapi::Period::TIME_ZONE;
        /// `id`: the oldest orders first; `-id`: the newest first.
        SORT: Choice = choice("sort", &["id", "-id"]).or("id").form_field();
    }
}

/// `GET /v1/orders`
#[utoipa::path(
    get,
    path = paths::ORDERS,
    operation_id = "list_orders",
    tag = "orders",
    summary = "Lists orders by number",
    params(OrderQuery, openapi::Source, openapi::Location, openapi::Page, openapi::Read),
    responses(
        (status = 200, description = "A page", body = api::OrderDetailsPage),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn list(
    State(api): State<Api>,
    headers: HeaderMap,
    Located(mut params): Located,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    let newest_first = params.get(&OrderQuery::SORT) == Some("-id");
    let kind = if newest_first { 'n' } else { 'o' };
    let (limit, after) = (params.limit(), params.cursor(kind));
    let mut listing = filtered(&mut params);
    (listing.newest_first, listing.source) = (newest_first, params.located_source());
    (listing.fulfillment, listing.work) = fulfillment(&mut params);
    listing.fulfillment_location = params.get(&OrderQuery::FULFILLMENT_LOCATION).map(Into::into);
    listing.shop_number = params.get(&OrderQuery::SHOP_NUMBER);
    listing.id = params.get(&OrderQuery::ID);
    listing.is_void = params.get(&OrderQuery::CANCELLED);
    listing.pickup_location = params.get(&OrderQuery::PICKUP_LOCATION).map(Into::into);
    listing.unknown_sku =
        params.get(&OrderQuery::UNKNOWN_SKU).map(|sku| (sku != "*").then_some(sku));
    listing.customer_contains = params.get(&OrderQuery::CUSTOMER_CONTAINS);
    let sku = params.get(&OrderQuery::SKU);
    if sku.is_some() && listing.filter.item.is_some() {
        params.refuse(&OrderQuery::SKU, "cannot be combined with item");
    }
    params.finish()?;
    let reply = api.read(freshness).await?;
    let author = api.author(&headers)?;
    if author.is_branch {
        check_place(&author, listing.pickup_location.as_deref())?;
        confine_location(&author, &mut listing.fulfillment_location)?;
    } else {
        let wanted = (listing.pickup_location.as_ref(), listing.filter.reference.as_deref());
        confine_filter(&author, &mut listing.source, wanted)?;
    }
    let is_scan = listing.is_scan();
    let view = reply.view.clone();
    if let Some(sku) = sku {
        let Some(item) = view.item_with_sku(&sku) else {
            return Ok(reply.json(&api::OrderDetailsPage::default()));
        };
        listing.filter.item = Some(item.id);
    }
    // Rendering is part of the blocking read: a page of long orders would delay the other requests
    // on this thread.
    let read = move || {
        let mut page = view.list_orders(&listing, after, limit)?;
        // An order of a shop's channel may have been corrected to another shop.
        page.rows.retain(|row| !author.is_shop || is_seen(&author, row));
        let sizes = page.rows.iter().map(render::order_bytes);
        let fitting = render::rows_of_page(sizes.clone());
        let size = sizes.take(fitting).sum();
        if fitting < page.rows.len() {
            page.rows.truncate(fitting);
            page.next_after = page.rows.last().map(|row| row.order.id);
        }
        let orders = page.rows.iter().map(render::order).collect();
        let page = api::OrderDetailsPage::new(orders, extract::cursor(kind, page.next_after));
        Ok(render::sized_json_reply(StatusCode::OK, &page, size))
    };
    let response = if is_scan { scan(read).await } else { read_blocking(read).await };
    Ok(reply.with_headers(response?))
}

/// A blank text is refused, because it would find the orders of all customers.
pub(super) fn parse_name_part(text: &str) -> Result<String, String> {
    if text.len() > REFERENCE_BYTES_MAX || fold(text).trim().is_empty() {
        return Err(format!("must be a part of a name, of 1 to {REFERENCE_BYTES_MAX} bytes"));
    }
    Ok(text.to_owned())
}

fn fulfillment(params: &mut Params) -> (Option<Fulfillment>, Option<Work>) {
    let name = params.get(&OrderQuery::FULFILLMENT);
    let state = [Fulfillment::Ready, Fulfillment::Waiting];
    let work = [Work::ToShip, Work::ToCollect, Work::Any];
    (
        state.into_iter().find(|state| Some(state.as_str()) == name),
        work.into_iter().find(|work| Some(work.as_str()) == name),
    )
}

/// A listing with the texts and the period of a request.
fn filtered(params: &mut Params) -> OrderListing {
    let status = params.get(&OrderQuery::STATUS).and_then(OrderStatus::parse);
    let zone = params.time_zone();
    let placed = [&OrderQuery::FROM, &OrderQuery::TO].map(|end| params.time_in(end, &zone));
    let sold = [&OrderQuery::SOLD_FROM, &OrderQuery::SOLD_TO].map(|end| params.time_in(end, &zone));
    let is_by_sale = sold != [None; 2];
    if is_by_sale && placed != [None; 2] {
        params.refuse(&OrderQuery::SOLD_FROM, "and sold_to cannot be combined with from or to");
    }
    let [from_ms, to_ms] = if is_by_sale { sold } else { placed };
    let filter = OrderFilter {
        item: params.get(&OrderQuery::ITEM),
        customer: params.get(&OrderQuery::CUSTOMER),
        reference: params.get(&OrderQuery::REFERENCE),
        status,
        label: params.get(&OrderQuery::LABEL),
        from_ms,
        to_ms,
    };
    OrderListing { is_by_sale, ..filter.into() }
}
