//! `POST /v1/orders/import`: orders from the time before the store.

use std::{
    collections::{BTreeMap, HashMap},
    time::Instant,
};

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use jiff::Timestamp;
use pygmy_client::api::{
    self, BATCH_ORDERS_MAX, CANCEL_REASON_BYTES_MAX, IMPORT_PROBLEMS_MAX, LABEL_BYTES_MAX,
    LINE_UNITS_MAX, LINES_MAX, REFERENCE_BYTES_MAX, SKU_BYTES_MAX, TITLE_BYTES_MAX,
};
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
    request_headers::write_key,
};
use pygmy_raft::node::Freshness;
use pygmy_storage::model::{
    Command, Currency, ImportedSums, LogTimeMs, OrderCharge, OrdersImported, Outcome, PastChange,
    PastLine, PastOrder, Proposal, RefundAmounts,
};

use super::orders::check_customer_and_reference;
use crate::{
    blocking::read_blocking,
    charges::check_amount,
    errors::{self, not_applied},
    extract::{Json, Params, parse_write},
    node_api::Api,
    openapi,
    render::{currency_decimals, json_reply, with_write_headers},
    timestamp,
    validation::Validator,
};

/// The largest log entry of an import, whatever `body_limit_bytes` allows.
const ENTRY_BYTES_MAX: usize = 2 << 20;

/// `POST /v1/orders/import`
#[utoipa::path(
    post,
    path = paths::ORDERS_IMPORT,
    operation_id = "import_orders",
    tag = "orders",
    summary = "Imports orders from the time before the store",
    description = "They keep their dates and amounts, and move no stock. A sale or refund that the \
        store has is skipped. An invalid order is reported, and the others are imported. Send them \
        in the order of their dates.",
    params(openapi::DryRun, openapi::Write),
    request_body = api::PastOrders,
    responses(
        (status = 200, description = "The result", body = api::PastOrdersReport),
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn import(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
    body: Result<Json<api::PastOrders>, ApiError>,
) -> Result<Response, ApiError> {
    let dry_run = params.get(&openapi::DryRun::DRY_RUN) == Some(true);
    let (orders, checked) = parse_write(|| {
        params.finish()?;
        let Json(body) = body?;
        let mut validator = Validator::default();
        let count = body.orders.len();
        let limit = format_args!("must have at most {BATCH_ORDERS_MAX} orders, not {count}");
        validator.check(count <= BATCH_ORDERS_MAX, "/orders", limit);
        for (n, order) in body.orders.iter().enumerate() {
            check_time_syntax(order, n, &mut validator);
        }
        validator.finish().map(|()| Checked::of(body))
    })?;
    if dry_run {
        // It refuses the headers that the write would refuse.
        let timeout = parse_write(|| {
            write_key(&headers)?;
            api.key_terms(&headers)?;
            api.timeout(&headers)
        })?;
        let reply = api.read_until(Freshness::Linearizable, Instant::now() + timeout).await;
        let reply = reply.map_err(not_applied)?;
        let (view, now_ms) = (reply.view.clone(), millis(Timestamp::now()).unwrap_or(0));
        let outcome = read_blocking(move || view.preview_import(&orders, now_ms)).await;
        return Ok(reply.json(&checked.report(&outcome.map_err(not_applied)?, true)));
    }
    let command = Command::ImportOrders(orders);
    if Proposal::encode_parts(0, None, &command).len() > ENTRY_BYTES_MAX {
        let detail = format!("The orders take more than {ENTRY_BYTES_MAX} bytes. Send fewer.");
        return Err(not_applied(ApiError::new(Code::TooLarge, detail)));
    }
    let reply = api.write(&headers, command).await?;
    let Outcome::OrdersImported(outcome) = &reply.applied.outcome else {
        return Ok(errors::refused(&reply));
    };
    Ok(with_write_headers(&reply, json_reply(StatusCode::OK, &checked.report(outcome, false))))
}

/// The orders of a request after the checks that need no state.
#[derive(Default)]
struct Checked {
    /// The position in the request of each valid order.
    positions: Vec<u64>,
    problems: Vec<api::PastOrderProblem>,
}

impl Checked {
    fn of(body: api::PastOrders) -> (Vec<PastOrder>, Self) {
        let api::PastOrders { orders: given, numbers_repeat, .. } = body;
        let (mut orders, mut checked) = (Vec::with_capacity(given.len()), Self::default());
        let mut refunds = RefundsOfSales::default();
        for (position, order) in (0..).zip(given) {
            let mut validator = Validator::default();
            let mut order = to_order(order, &mut validator);
            order.numbers_repeat = numbers_repeat;
            validator.check(
                refunds.add(&order),
                "/refunds",
                "has the time of a refund of another sale with this number; send the two orders \
                 in separate requests, as the newest `pygmy import-orders` does",
            );
            match validator.first_error() {
                Some(error) => {
                    checked.problems.push(problem(position, error.pointer, error.detail))
                }
                None => {
                    checked.positions.push(position);
                    orders.push(order);
                }
            }
        }
        (orders, checked)
    }

    fn report(self, outcome: &OrdersImported, dry_run: bool) -> api::PastOrdersReport {
        let mut report = api::PastOrdersReport::default();
        report.dry_run = dry_run;
        (report.created, report.existing) = (outcome.created.into(), outcome.existing.into());
        report.first_order = (outcome.created > 0).then_some(outcome.first);
        report.refused = u64::from(outcome.refused) + self.problems.len() as u64;
        report.completed = outcome.completed.into();
        report.sums = outcome.sums.as_ref().map(|all| all.iter().map(sums).collect());
        report.problems = self.problems;
        report.problems.extend(outcome.refusals.iter().filter_map(|(place, reason)| {
            Some(problem(*self.positions.get(*place as usize)?, String::new(), reason.to_string()))
        }));
        report.problems.sort_by_key(|problem| problem.position);
        report.problems.truncate(IMPORT_PROBLEMS_MAX);
        report
    }
}

/// The refunds in a request, by order number and time, each with the date of its sale. Within one
/// log entry, `apply` would take two of the same minute for one.
#[derive(Default)]
struct RefundsOfSales(HashMap<String, BTreeMap<LogTimeMs, LogTimeMs>>);

impl RefundsOfSales {
    const SAME_TIME_MS: u64 = 59_999;

    /// Adds those of an order, and returns whether all are apart from those of other sales.
    fn add(&mut self, order: &PastOrder) -> bool {
        if order.refunds.is_empty() || order.is_credit_note || order.exported_index.is_some() {
            return true;
        }
        let around = |ms: u64| ms.saturating_sub(Self::SAME_TIME_MS)..=ms + Self::SAME_TIME_MS;
        let known = self.0.entry(order.number.clone()).or_default();
        let mut near = order.refunds.iter().flat_map(|one| {
            // Refunds of different sales are a minute apart, so the first and the last tell all.
            let mut near = known.range(around(one.at_ms));
            near.next().into_iter().chain(near.next_back())
        });
        let are_apart = near.all(|(_, sold_ms)| around(order.placed_ms).contains(sold_ms));
        if are_apart {
            known.extend(order.refunds.iter().map(|one| (one.at_ms, order.placed_ms)));
        }
        are_apart
    }
}

fn sums(&ImportedSums { currency, sales, refunds, .. }: &ImportedSums) -> api::PastOrderSums {
    let mut sums = api::PastOrderSums::default();
    sums.currency = currency.map(|currency| currency.as_str().to_owned());
    sums.currency_decimals = currency_decimals(currency);
    (sums.sales_cents, sums.sales_tax_cents) = (sales.cents, sales.tax_cents);
    (sums.refunded_cents, sums.refunded_tax_cents) = (refunds.cents, refunds.tax_cents);
    sums
}

fn problem(position: u64, pointer: String, detail: String) -> api::PastOrderProblem {
    let mut problem = api::PastOrderProblem::default();
    (problem.position, problem.pointer, problem.detail) = (position, pointer, detail);
    problem
}

fn millis(time: Timestamp) -> Option<LogTimeMs> {
    time.as_millisecond().try_into().ok()
}

/// A text that is no time makes the request invalid, as a value of another type does.
fn check_time_syntax(order: &api::PastOrder, n: usize, validator: &mut Validator) {
    let is_time = |text: &String| timestamp::parse(text).is_some();
    let refunds = order.refunds.iter().map(|refund| &refund.at);
    let others = order.namesakes.iter().map(|other| &other.at).chain(&order.date_alone);
    validator.check(
        order.misread_at.iter().chain([&order.placed_at]).chain(refunds).chain(others).all(is_time),
        format_args!("/orders/{n}"),
        "has a time that is not like 2025-01-31T09:30:00Z",
    );
}

fn to_time(text: &str, pointer: std::fmt::Arguments<'_>, validator: &mut Validator) -> LogTimeMs {
    let at_ms = timestamp::parse(text).and_then(millis);
    validator.check(at_ms.is_some(), pointer, "must not be before 1970");
    at_ms.unwrap_or(0)
}

fn to_order(given: api::PastOrder, validator: &mut Validator) -> PastOrder {
    validator.check_text(&given.number, 1, REFERENCE_BYTES_MAX, "/number");
    let (customer, reference) = (given.customer.as_deref(), given.reference.as_deref());
    check_customer_and_reference(customer, reference, "", validator);
    if let Some(label) = &given.label {
        validator.check_text(label, 1, LABEL_BYTES_MAX, "/label");
    }
    validator.check_channel(given.channel.as_deref(), "");
    validator.check_location(given.location.as_deref(), "");
    validator.check_metadata(&given.metadata, "/metadata");
    let count = given.lines.len();
    let limit = format_args!("must have 1 to {LINES_MAX} lines, not {count}");
    validator.check((1..=LINES_MAX).contains(&count), "/lines", limit);
    let cancellations = given.refunds.iter().filter(|refund| refund.cancels).count();
    validator.check(cancellations <= 1, "/refunds", "must have one cancellation at most");
    let mut order = PastOrder::default();
    order.placed_ms = to_time(&given.placed_at, format_args!("/placed_at"), validator);
    let misread = given.misread_at.as_deref();
    // In a log entry, 0 and 1 point to the draft form of its level.
    order.misread_ms = misread.map(|at| to_time(at, format_args!("/misread_at"), validator).max(2));
    let date_alone = given.date_alone.as_deref();
    order.date_alone_ms = date_alone.map(|at| to_time(at, format_args!("/date_alone"), validator));
    let most = api::PastNamesake::COUNT_MAX;
    let limit = format_args!("must have at most {most} orders");
    validator.check(given.namesakes.len() <= most, "/namesakes", limit);
    for (n, other) in given.namesakes.iter().enumerate() {
        let at_ms = to_time(&other.at, format_args!("/namesakes/{n}/at"), validator);
        order.namesakes.push((at_ms, other.amount_cents));
    }
    (order.charge, order.currency) = (to_charge(&given, validator), to_currency(&given, validator));
    order.lines = (0..).zip(given.lines).map(|(n, line)| to_line(line, n, validator)).collect();
    let refunds = (0..).zip(given.refunds);
    order.refunds = refunds.map(|(n, refund)| to_change(refund, n, validator)).collect();
    order.metadata =
        given.metadata.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
    (order.number, order.exported_index) = (given.number, given.exported_index);
    (order.customer, order.reference, order.label) = (given.customer, given.reference, given.label);
    (order.is_credit_note, order.channel) = (given.credit_note, given.channel);
    order.location = given.location;
    order.expected_total_cents = given.credit_note.then_some(0).or(given.expected_total_cents);
    order
}

fn to_charge(given: &api::PastOrder, validator: &mut Validator) -> Option<OrderCharge> {
    let of_lines = given.lines.iter().filter_map(|line| line.tax_cents).reduce(u64::saturating_add);
    let amounts = [given.discount_cents, given.shipping_cents, given.tax_cents.or(of_lines)];
    for (cents, name) in amounts.into_iter().zip(["discount", "shipping", "tax"]) {
        check_amount(cents, format_args!("/{name}_cents"), validator);
    }
    let [discount_cents, shipping_cents, tax_cents] = amounts.map(Option::unwrap_or_default);
    let tax_included = given.tax_included.unwrap_or(false);
    let charge = OrderCharge { discount_cents, shipping_cents, tax_cents, tax_included };
    (amounts != [None; 3] || given.tax_included.is_some()).then_some(charge)
}

fn to_currency(given: &api::PastOrder, validator: &mut Validator) -> Option<Currency> {
    let code = given.currency.as_deref();
    validator.check_decimals_stated(code, given.currency_decimals, "/currency_decimals");
    let decimals = given.currency_decimals.unwrap_or(Currency::DECIMALS_DEFAULT);
    let currency = code.and_then(Currency::parse);
    let currency = currency.and_then(|currency| currency.with_decimals(decimals));
    validator.check(
        currency.is_some() || (&given.currency, given.currency_decimals) == (&None, None),
        "/currency",
        "must be three capital letters, with 0, 2 or 3 decimals",
    );
    currency
}

fn check_units(units: u64, pointer: std::fmt::Arguments<'_>, validator: &mut Validator) {
    // An exported line may have been merged from many.
    let limit = format_args!("must be from 1 to {LINE_UNITS_MAX}");
    validator.check((1..=LINE_UNITS_MAX).contains(&units), pointer, limit);
}

fn to_line(given: api::PastOrderLine, n: usize, validator: &mut Validator) -> PastLine {
    let has_name = given.item.is_some() || given.sku.is_some() || given.title.is_some();
    validator.check(has_name, format_args!("/lines/{n}"), "needs an item, a SKU or a title");
    for (text, bytes_max, name) in
        [(&given.sku, SKU_BYTES_MAX, "sku"), (&given.title, TITLE_BYTES_MAX, "title")]
    {
        if let Some(text) = text {
            validator.check_text(text, 1, bytes_max, format_args!("/lines/{n}/{name}"));
        }
    }
    check_units(given.quantity, format_args!("/lines/{n}/quantity"), validator);
    for (cents, name) in [
        (Some(given.unit_price_cents), "unit_price"),
        (given.catalog_price_cents, "catalog_price"),
        (Some(given.discount_cents), "discount"),
    ] {
        check_amount(cents, format_args!("/lines/{n}/{name}_cents"), validator);
    }
    let mut line = PastLine::default();
    (line.item, line.sku, line.title) = (given.item, given.sku, given.title);
    (line.quantity, line.unit_price_cents) = (given.quantity, given.unit_price_cents);
    (line.discount_cents, line.tax_cents) = (given.discount_cents, given.tax_cents);
    line.catalog_price_cents = given.catalog_price_cents;
    line
}

fn to_change(given: api::PastRefund, n: usize, validator: &mut Validator) -> PastChange {
    let (has_lines, has_amount) = (!given.lines.is_empty(), given.refund_cents.is_some());
    validator.check(
        if given.cancels { !has_lines } else { has_lines || has_amount },
        format_args!("/refunds/{n}"),
        "needs lines or an amount; a cancellation has no lines",
    );
    if let Some(reason) = &given.reason {
        let pointer = format_args!("/refunds/{n}/reason");
        validator.check_text(reason, 1, CANCEL_REASON_BYTES_MAX, pointer);
    }
    check_amount(given.refund_cents, format_args!("/refunds/{n}/refund_cents"), validator);
    let mut change = PastChange::default();
    for (place, line) in given.lines.iter().enumerate() {
        check_units(line.quantity, format_args!("/refunds/{n}/lines/{place}/quantity"), validator);
        change.lines.push((line.line.try_into().unwrap_or(u32::MAX), line.quantity));
    }
    change.at_ms = to_time(&given.at, format_args!("/refunds/{n}/at"), validator);
    change.refund = RefundAmounts::new(given.refund_cents, given.tax_cents);
    (change.is_cancellation, change.reason) = (given.cancels, given.reason);
    change
}
