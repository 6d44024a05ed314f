//! `GET /v1/stock`: what a shop can sell, and the same in the replies to its holds and reports.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::HeaderMap;
use pygmy_client::api::{self, Consistency, QUANTITY_MAX, STOCK_SKUS_MAX};
use pygmy_http::{endpoints::paths, problem::ApiError};
use pygmy_storage::{
    model::LogIndex,
    query::{Aftermath, Orderable, StockCursor},
    state,
};

use crate::{
    blocking::read_blocking,
    extract::Params,
    listing::unescaped_sku,
    node_api::Api,
    openapi,
    query::{Number, Text, query_parameters, text},
    since::{Cursor, Since, SinceQuery},
};

query_parameters! {
    /// The SKUs of a page, or the size of a page of changes.
    StockQuery {
        /// Up to 200 SKUs, separated by commas. Within a SKU, `,` is `%2C` and `%` is `%25`.
        SKUS: Text = text("skus");
        /// Without `skus`: the maximum number of items on the page.
        LIMIT: Number = openapi::Page::LIMIT;
    }
}

impl Cursor for StockCursor {
    const LIST: &str = "stock";

    fn numbers(&self) -> Vec<u64> {
        [self.change].into_iter().chain(self.pass).collect()
    }

    fn of_numbers(numbers: &[u64]) -> Option<Self> {
        match *numbers {
            [change] => Some(Self { change, pass: None }),
            [change, item] => Some(Self { change, pass: Some(item) }),
            _ => None,
        }
    }
}

/// `GET /v1/stock`
#[utoipa::path(
    get,
    path = paths::STOCK,
    operation_id = "get_stock",
    tag = "items",
    summary = "Shows what a hold would get: of some SKUs, or of the items that have changed",
    description = "With `skus`, the reply has a line for each of them. Without it, the reply is a \
        page of the items that have changed after `since`, with a line for each text that sells \
        one of them. By default any replica answers, also without a majority.",
    params(StockQuery, SinceQuery, openapi::ReadStale),
    responses(
        (status = 200, description = "The stock", body = api::Stock),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn get(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Stale);
    let (skus, limit) = (take_skus(&mut params), params.limit());
    let since = Since::<StockCursor>::take(&mut params);
    if skus.is_some() && since.is_some() {
        params.refuse(&SinceQuery::SINCE, "cannot be used with `skus`; leave one of them out");
    }
    params.finish()?;
    let channel = api.author(&headers)?.channel;
    if let Some(skus) = skus {
        let read = |state: &state::State| (index_of(state), state.orderable(&skus, &channel));
        let (reply, (index, found)) = api.peek(freshness, read).await?;
        return Ok(reply.json(&shown(skus, found, index, api.cluster_id()?)));
    }
    let resumed = api.resume(since, freshness).await?;
    let (view, cursor, cluster) =
        (Arc::clone(&resumed.reply.view), resumed.cursor, resumed.cluster.clone());
    let (mut stock, next) = read_blocking(move || {
        let page = view.stock_page(cursor, limit)?;
        let texts = Vec::from_iter(page.texts);
        let found = view.state.orderable(&texts, &channel);
        let mut stock = shown(texts, found, view.index(), cluster);
        stock.has_more = page.has_more;
        Ok((stock, page.next))
    })
    .await?;
    (stock.next_since, stock.restored) = (Some(resumed.next_since(&next)), resumed.is_restored);
    Ok(resumed.reply.json(&stock))
}

fn take_skus(params: &mut Params) -> Option<Vec<String>> {
    let list = params.get(&StockQuery::SKUS)?;
    let skus = list.split(',').filter(|_| !list.is_empty()).take(STOCK_SKUS_MAX + 1);
    let skus = Vec::from_iter(skus.map(unescaped_sku));
    if skus.len() > STOCK_SKUS_MAX {
        let detail = format!("names more than {STOCK_SKUS_MAX} SKUs; ask for them in parts");
        params.refuse(&StockQuery::SKUS, detail);
    }
    Some(skus)
}

/// The stock after a hold or a report.
pub(super) fn stock_after(api: &Api, aftermath: Aftermath) -> Option<api::Stock> {
    Some(shown(aftermath.texts, aftermath.stock, aftermath.index, api.cluster_id().ok()?))
}

fn index_of(state: &state::State) -> LogIndex {
    state.applied().unwrap_or(0)
}

fn shown(skus: Vec<String>, found: Vec<Orderable>, index: LogIndex, cluster: String) -> api::Stock {
    let lines = skus.into_iter().zip(found).map(|(sku, found)| {
        let mut line = api::StockLine::default();
        (line.sku, line.item, line.tracked) = (sku, found.item, found.is_tracked);
        line.max_quantity = found.max_quantity.min(QUANTITY_MAX);
        line.orderable = line.max_quantity > 0;
        (line.available, line.backordered) = (found.available, found.backordered);
        (line.held, line.other_capitals) = (found.held, found.other_capitals);
        line
    });
    let mut stock = api::Stock::default();
    (stock.items, stock.index, stock.cluster_id) = (lines.collect(), index, cluster);
    stock
}
