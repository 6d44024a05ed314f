//! `/v1/sales`: units and money of a period, by item, channel, location and day.

use std::{cmp::Reverse, collections::HashMap, sync::Arc};

use axum::{extract::State, response::Response};
use http::HeaderMap;
use jiff::{civil::Date, tz::TimeZone};
use pygmy_client::api::{self, Consistency};
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
};
use pygmy_storage::{
    model::{Currency, ItemId, OrderLine},
    query::{SalesGroup, SalesQuery, SalesSums, View},
};

use super::journal::date;
use crate::{
    blocking::scan,
    extract::{self, Params},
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

/// `GET /v1/sales`
#[utoipa::path(
    get,
    path = paths::SALES,
    operation_id = "get_sales",
    tag = "orders",
    summary = "Adds up sold and returned units and their money, by item, channel, location and day",
    description = "Each sale and each refund counts at the time at which it has happened, so a \
        late report changes a past period. Each page is computed again; `/v1/export?what=sales` \
        has all rows of one state.",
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
    let (request, limit) = (SalesRequest::of(&mut params), params.limit());
    let first = params.cursor('s').map_or(0, |rows| rows.try_into().unwrap_or(usize::MAX));
    params.finish()?;
    let reply = api.read(freshness).await?;
    let (groups, channel_orders) = request.groups(&reply.view).await?;
    let mut report = api::SalesReport::default();
    report.channel_orders = channel_orders;
    report.rows =
        groups.iter().skip(first).take(limit).map(|group| group.row(&reply.view)).collect();
    report.totals = totals(&groups).iter().map(|group| group.row(&reply.view)).collect();
    let end = first.saturating_add(limit);
    report.next_cursor = extract::cursor('s', (end < groups.len()).then_some(end as u64));
    Ok(reply.json(&report))
}

/// The facts of a report, and how it groups them.
pub(super) struct SalesRequest {
    query: SalesQuery,
    zone: TimeZone,
    /// For each of [`GROUPINGS`].
    by: [bool; 4],
}

#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Key {
    date: Option<Date>,
    channel: Option<Arc<str>>,
    location: Option<Arc<str>>,
    /// An item that is not in the catalog also has its title, because its number may be another's.
    item: Option<(ItemId, Option<Arc<str>>)>,
    currency: Option<Currency>,
}

#[derive(Default)]
pub(super) struct Group {
    key: Key,
    sums: SalesSums,
    /// The SKU of an item that is not in the catalog.
    sku: Option<String>,
}

impl SalesRequest {
    pub(super) fn of(params: &mut Params) -> Self {
        let (mut query, (period_ms, zone)) = (SalesQuery::default(), params.period());
        (query.period_ms, query.source) = (period_ms, params.located_source());
        let names = params.get(&Groups::BY).unwrap_or_else(|| "item".to_owned());
        if let Some(name) = names.split(',').find(|name| !GROUPINGS.contains(name)) {
            params.refuse(&Groups::BY, format!("{name:?} is not one of {}", GROUPINGS.join(", ")));
        }
        Self { query, zone, by: GROUPINGS.map(|known| names.split(',').any(|name| name == known)) }
    }

    /// The rows of the report, sorted, and the number of its channel orders.
    pub(super) async fn groups(self, view: &Arc<View>) -> Result<(Vec<Group>, u64), ApiError> {
        let view = Arc::clone(view);
        let (groups, channel_orders) = scan(move || self.add_up(&view)).await?;
        if groups.len() <= GROUPS_MAX {
            return Ok((groups, channel_orders));
        }
        let detail = format!("The report has more than {GROUPS_MAX} rows. Shorten the period.");
        Err(ApiError::new(Code::Malformed, detail))
    }

    fn add_up(&self, view: &View) -> pygmy_storage::Result<(Vec<Group>, u64)> {
        let mut found: HashMap<Key, (SalesSums, Option<String>)> = HashMap::new();
        // The facts of an order follow each other.
        let (mut channel_orders, mut last) = (0, None);
        view.walk_sales(&self.query, &mut |of, sums| {
            let [sold, _] = sums.unpriced;
            if sold > 0 && last.replace(of.order.id) != Some(of.order.id) {
                channel_orders += 1;
            }
            if found.len() <= GROUPS_MAX {
                let sku = || of.line.and_then(OrderLine::sku).map(str::to_owned);
                found
                    .entry(self.key(view, of))
                    .or_insert_with(|| (SalesSums::default(), sku()))
                    .0 += sums;
            }
        })?;
        let mut groups: Vec<_> =
            found.into_iter().map(|(key, (sums, sku))| Group { key, sums, sku }).collect();
        groups.sort_unstable_by(|one, other| one.rank().cmp(&other.rank()));
        Ok((groups, channel_orders))
    }

    fn key(
        &self,
        view: &View,
        SalesGroup { line, order, index, time_ms, location, .. }: SalesGroup<'_>,
    ) -> Key {
        let [by_item, by_channel, by_location, by_day] = self.by;
        let item = line.filter(|_| by_item).map(|line| {
            let is_gone = view.item(line.item).is_none_or(|item| item.created_index > index);
            (line.item, is_gone.then(|| Arc::clone(&line.title)))
        });
        let channel = order.source.channel.as_ref().filter(|_| by_channel).cloned();
        Key {
            date: by_day.then(|| date(time_ms, &self.zone)),
            channel,
            item,
            currency: order.currency,
            location: location.filter(|_| by_location).cloned(),
        }
    }
}

impl Group {
    pub(super) fn has_unpriced(&self) -> bool {
        self.sums.unpriced != [0; 2]
    }

    fn rank(&self) -> impl Ord {
        let Key { date, channel, location, item, currency } = &self.key;
        (
            date,
            item.is_none(),
            Reverse(self.sums.sold),
            item,
            channel,
            location,
            currency.as_ref().map(Currency::as_str),
            Currency::decimals_of(*currency),
        )
    }

    pub(super) fn row(&self, view: &View) -> api::SalesRow {
        let (mut row, Self { key, sums, sku }) = (api::SalesRow::default(), self);
        row.date = key.date.map(|date| date.to_string());
        row.channel = key.channel.as_deref().map(str::to_owned);
        row.location = key.location.as_deref().map(str::to_owned);
        row.item = key.item.as_ref().map(|(id, _)| *id);
        if let Some((_, Some(title))) = &key.item {
            (row.title, row.sku) = (Some(title.to_string()), sku.clone());
        } else if let Some(item) = row.item.and_then(|id| view.item(id)) {
            (row.title, row.sku) =
                (Some(item.title.to_string()), item.sku.as_deref().map(str::to_owned));
            row.available = (!item.is_untracked).then(|| item.available());
            row.reorder_point = item.reorder_point;
        }
        (row.sold, row.returned) = (sums.sold, sums.returned);
        [row.unpriced_sold, row.unpriced_returned] = sums.unpriced;
        (row.sales_cents, row.refunds_cents) = (sums.sales_cents, sums.refunds_cents);
        (row.amount_cents, row.tax_cents) = (sums.sales_cents + sums.refunds_cents, sums.tax_cents);
        row.currency = key.currency.map(|currency| currency.as_str().to_owned());
        row.currency_decimals = render::currency_decimals(key.currency);
        row
    }
}

fn totals(groups: &[Group]) -> Vec<Group> {
    let mut totals: Vec<Group> = Vec::new();
    for &Group { key: Key { currency, .. }, sums, .. } in groups {
        match totals.iter_mut().find(|total| total.key.currency == currency) {
            Some(total) => total.sums += sums,
            None => totals.push(Group { key: Key { currency, ..Key::default() }, sums, sku: None }),
        }
    }
    totals
}
