//! `/v1/sales`: units and money of a period, by item, channel, location and day.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::HeaderMap;
use pygmy_client::api::{self, Consistency};
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
};
use pygmy_storage::{
    model::{OrderId, OrderLine},
    query::{Day, SalesGroup, SalesQuery, SalesReport, View},
};

use super::journal::date;
use crate::{
    blocking::{read_blocking, sum_sales},
    extract::Params,
    facts::confine_location,
    handlers::locations::Located,
    node_api::Api,
    openapi,
    query::{Text, query_parameters, schema, text},
    render,
};

/// The most rows of a report. They are sorted in memory.
const GROUPS_MAX: usize = 250_000;
const GROUPINGS: [&str; 4] = ["item", "channel", "location", "day"];

query_parameters! {
    /// The rows of a report of sales.
    pub(super) Groups {
        /// What sales are grouped by, separated by commas. Default: `item`.
        BY: Text = text("by").with_schema(|| schema::list_of(&GROUPINGS)).form_field();
    }
}

/// Where a page begins. Rows are sorted by their units, so all pages must add up the same orders.
#[derive(Clone, Copy)]
struct Cursor {
    first: usize,
    last_order: OrderId,
}

impl Cursor {
    fn text(self) -> String {
        format!("s{:x}-{:x}", self.first, self.last_order)
    }

    fn parse(text: &str) -> Option<Self> {
        let (first, last_order) = text.strip_prefix('s')?.split_once('-')?;
        let first = usize::from_str_radix(first, 16).ok()?;
        let cursor = Self { first, last_order: OrderId::from_str_radix(last_order, 16).ok()? };
        (cursor.text() == text).then_some(cursor)
    }
}

/// `GET /v1/sales`
#[utoipa::path(
    get,
    path = paths::SALES,
    operation_id = "get_sales",
    tag = "orders",
    summary = "Adds up sold and returned units and their money, by item, channel, location and day",
    description = "Each sale and each refund counts at the time at which it has happened, so a \
        late report changes a past period. Units count at the location that they have left. Each \
        page is computed again; `/v1/export?what=sales` has all rows of one state.",
    params(
        openapi::Period,
        openapi::Source,
        openapi::Location,
        Groups,
        openapi::Page,
        openapi::Read,
    ),
    responses(
        (status = 200, description = "A page", body = api::SalesReport),
        openapi::WrongStateErrors,
        openapi::ReadErrors,
    ),
)]
pub(super) async fn get(
    State(api): State<Api>,
    headers: HeaderMap,
    Located(mut params): Located,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    let (mut query, limit) = (query_of(&mut params), params.limit());
    let cursor = params.cursor_with(Cursor::parse);
    params.finish()?;
    confine_location(&api.author(&headers)?, &mut query.source.location)?;
    let reply = api.read(freshness).await?;
    let newest = reply.view.state.next_order_number() - 1;
    let Cursor { first, last_order } = cursor.unwrap_or(Cursor { first: 0, last_order: newest });
    query.last_order = last_order;
    let (SalesReport { mut groups, totals, channel_orders }, view) = report(&api, query).await?;
    let end = first.saturating_add(limit);
    let mut page = api::SalesReport::default();
    page.channel_orders = channel_orders;
    page.next_cursor = (end < groups.len()).then(|| Cursor { first: end, last_order }.text());
    groups.truncate(end);
    let shown = Vec::from_iter(groups.into_iter().skip(first));
    (page.rows, page.totals) =
        read_blocking(move || Ok((rows(&view, &shown)?, rows(&view, &totals)?))).await?;
    Ok(reply.json(&page))
}

pub(super) fn query_of(params: &mut Params) -> SalesQuery {
    let ((period_ms, zone), source) = (params.period(), params.located_source());
    let names = params.get(&Groups::BY).unwrap_or_else(|| "item".to_owned());
    if let Some(name) = names.split(',').find(|name| !GROUPINGS.contains(name)) {
        params.refuse(&Groups::BY, format!("{name:?} is not one of {}", GROUPINGS.join(", ")));
    }
    let [by_item, by_channel, by_location, by_day] =
        GROUPINGS.map(|known| names.split(',').any(|name| name == known));
    let day_of = move |time_ms| -> Day {
        let date = date(time_ms, &zone);
        (date.year(), date.month(), date.day())
    };
    let by_day = by_day.then(|| Box::new(day_of) as _);
    let groups_max = GROUPS_MAX;
    let last_order = OrderId::MAX;
    SalesQuery {
        period_ms,
        last_order,
        source,
        by_item,
        by_channel,
        by_location,
        by_day,
        groups_max,
    }
}

/// A report of the newest state, with that state. The sums of sales cannot go back to the state of
/// a request that has waited for its turn.
pub(super) async fn report(
    api: &Api,
    query: SalesQuery,
) -> Result<(SalesReport, Arc<View>), ApiError> {
    let add_up = move |view: Arc<View>| Ok(view.sales_report(&query)?.map(|found| (found, view)));
    sum_sales(Arc::clone(api.node.read_views()), add_up).await?.ok_or_else(|| {
        let detail = format!("The report has more than {GROUPS_MAX} rows. Shorten the period.");
        ApiError::new(Code::Malformed, detail)
    })
}

/// May wait for the disk.
pub(super) fn rows(
    view: &View,
    groups: &[SalesGroup],
) -> pygmy_storage::Result<Vec<api::SalesRow>> {
    let lines = view.gone_lines(groups)?;
    Ok(groups.iter().zip(lines).map(|(group, line)| row(view, group, line)).collect())
}

fn row(view: &View, group: &SalesGroup, gone_line: Option<OrderLine>) -> api::SalesRow {
    let (mut row, sums) = (api::SalesRow::default(), group.sums);
    row.date = group.day.map(|(year, month, day)| format!("{year:04}-{month:02}-{day:02}"));
    row.channel = group.channel.as_deref().map(str::to_owned);
    row.location = group.location.as_deref().map(str::to_owned);
    row.item = group.item;
    if group.gone.is_some() {
        let line = gone_line.unwrap_or_default();
        (row.title, row.sku) = (Some(line.title.to_string()), line.sku().map(str::to_owned));
    } else if let Some(item) = row.item.and_then(|id| view.item(id)) {
        row.title = Some(item.title.to_string());
        row.sku = item.sku.as_deref().map(str::to_owned);
        row.available = (!item.is_untracked).then(|| item.available());
        row.reorder_point = item.reorder_point;
    }
    (row.orders, row.sold, row.returned) = (sums.orders, sums.sold, sums.returned);
    [row.unpriced_sold, row.unpriced_returned] = sums.unpriced;
    (row.sales_cents, row.refunds_cents) = (sums.sales_cents, sums.refunds_cents);
    (row.amount_cents, row.tax_cents) = (sums.sales_cents + sums.refunds_cents, sums.tax_cents);
    row.currency = group.currency.map(|currency| currency.as_str().to_owned());
    row.currency_decimals = render::currency_decimals(group.currency);
    row
}
