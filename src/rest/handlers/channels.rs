//! `GET /v1/channels`: what the store has heard from each system that sells, also as metrics.

use std::{cmp::Reverse, collections::BTreeMap, sync::Arc};

use axum::{extract::State, response::Response};
use http::HeaderMap;
use pygmy_client::api::{self, Consistency};
use pygmy_http::{endpoints::paths, metrics::Scrape, problem::ApiError};
use pygmy_storage::{
    model::{LogTimeMs, RefusalRun, Sender, Token, UnknownSale},
    query::View,
};

use crate::{
    blocking::read_blocking,
    extract::Params,
    node_api::{Api, clients::has_expired},
    openapi,
    refusal_log::has_sales_channel,
    render::time,
};

const REFUSALS_SHOWN_MS: u64 = 7 * 86_400_000;
const SKUS_SHOWN_MAX: usize = 100;

/// `GET /v1/channels`
#[utoipa::path(
    get,
    path = paths::CHANNELS,
    operation_id = "list_channels",
    tag = "orders",
    summary = "Shows the last report, the refusals and the unknown SKUs of each token that sells",
    params(openapi::Read),
    responses(
        (status = 200, description = "All such tokens", body = api::ChannelList),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn list(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let reply = api.read(freshness).await?;
    let view = Arc::clone(&reply.view);
    let read = move || {
        // Log time stands still while the store is idle.
        let now_ms = u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap_or(0);
        let mut all = api::ChannelList::default();
        all.channels = rows(&view).iter().filter_map(|row| row.shown(now_ms)).collect();
        if view.state.locations().are_several() {
            let valid = all.channels.iter_mut().filter(|row| !row.token_ended);
            for row in valid.filter(|row| row.token.is_some()) {
                row.location.get_or_insert_with(|| api::CreateToken::ANY_LOCATION.to_owned());
            }
        }
        all.unknown_skus_full = view.state.are_unknown_sales_full();
        Ok(all)
    };
    Ok(reply.json(&read_blocking(read).await?))
}

/// All that the state has under the name of one token.
#[derive(Default)]
struct Row<'a> {
    /// Empty for the reports without a token.
    name: &'a str,
    channel: Option<&'a str>,
    /// `None` if it is revoked.
    token: Option<&'a Token>,
    sender: Option<&'a Sender>,
    unknown: Vec<&'a UnknownSale>,
}

/// Sorted by channel and name.
fn rows(View { state, .. }: &View) -> Vec<Row<'_>> {
    let mut rows: BTreeMap<&str, Row<'_>> = BTreeMap::new();
    for sale in state.unknown_sales() {
        let Some(source) = sale.source() else { continue };
        let row = rows.entry(source.actor.as_deref().unwrap_or_default()).or_default();
        row.channel = source.channel.as_deref();
        row.unknown.push(sale);
    }
    for (name, sender) in state.senders().iter() {
        let row = rows.entry(name).or_default();
        (row.channel, row.sender) = (sender.channel.as_deref(), Some(sender));
    }
    for token in state.tokens().list() {
        if has_sales_channel(token) || rows.contains_key(&*token.name) {
            let row = rows.entry(&token.name).or_default();
            (row.channel, row.token) = (token.channel.as_deref(), Some(token));
        }
    }
    let mut rows: Vec<_> = rows.into_iter().map(|(name, row)| Row { name, ..row }).collect();
    rows.sort_by_key(|row| (row.channel, row.name));
    rows
}

impl<'a> Row<'a> {
    fn has_ended(&self) -> bool {
        !self.name.is_empty() && self.token.is_none_or(has_expired)
    }

    fn labels(&self) -> [&'a str; 2] {
        [self.channel.unwrap_or_default(), self.name]
    }

    /// `None` for a revoked token that has left no work.
    fn shown(&self, now_ms: LogTimeMs) -> Option<api::ChannelStatus> {
        let mut shown = api::ChannelStatus::default();
        shown.channel = self.channel.map(str::to_owned);
        shown.token = (!self.name.is_empty()).then(|| self.name.to_owned());
        shown.location = self.token.and_then(|token| token.location.clone());
        shown.token_ended = self.has_ended();
        shown.last_report_at = self.sender.and_then(|sender| sender.reported_ms).map(time);
        let runs = self.sender.iter().flat_map(|sender| &sender.refusals);
        let recent = runs.filter(|run| now_ms.saturating_sub(run.last_ms) < REFUSALS_SHOWN_MS);
        shown.refusals = recent.map(refusal).collect();
        let ignored = self.sender.and_then(|sender| sender.ignored);
        let ignored = ignored.filter(|run| now_ms.saturating_sub(run.last_ms) < REFUSALS_SHOWN_MS);
        shown.ignored_reports = ignored.map(|run| {
            let mut shown = api::IgnoredReports::default();
            shown.count = run.count;
            shown.last_at = time(run.last_ms);
            shown
        });
        (shown.unknown_orders, shown.unknown_skus) = (self.unknown.len() as u64, self.skus());
        let is_revoked = shown.token_ended && self.token.is_none();
        (!is_revoked || !shown.refusals.is_empty() || shown.unknown_orders > 0).then_some(shown)
    }

    fn skus(&self) -> Vec<api::UnknownSku> {
        // The orders, the units and the oldest time.
        let mut sums: BTreeMap<&str, (u64, u64, LogTimeMs)> = BTreeMap::new();
        for sale in &self.unknown {
            let sold_ms = sale.first_ms().unwrap_or_default();
            for (sku, sold) in sale.skus() {
                let (orders, units, first_ms) = sums.entry(sku).or_insert((0, 0, sold_ms));
                (*orders, *units) = (*orders + 1, units.saturating_add(sold));
                *first_ms = sold_ms.min(*first_ms);
            }
        }
        let mut sums = Vec::from_iter(sums);
        sums.sort_by_key(|(_, (orders, ..))| Reverse(*orders));
        let shown =
            sums.into_iter().take(SKUS_SHOWN_MAX).map(|(sku, (orders, units, first_ms))| {
                let mut shown = api::UnknownSku::default();
                (shown.sku, shown.orders) = (sku.to_owned(), orders);
                (shown.units, shown.first_at) = (units, time(first_ms));
                shown
            });
        shown.collect()
    }
}

fn refusal(run: &RefusalRun) -> api::ChannelRefusal {
    let mut shown = api::ChannelRefusal::default();
    (shown.code, shown.detail, shown.count) = (run.code.clone(), run.detail.clone(), run.count);
    (shown.first_at, shown.last_at) = (time(run.first_ms), time(run.last_ms));
    shown
}

/// All members have the same values, because they come from the state.
pub(super) fn collect(view: &View, scrape: &Scrape) {
    const LABELS: [&str; 2] = ["channel", "token"];
    let rows = rows(view);
    let reported = rows
        .iter()
        .filter(|row| !row.has_ended())
        .filter_map(|row| Some((row.labels(), (row.sender?.reported_ms? / 1000) as f64)));
    let help = "The time of the last report of a valid token.";
    scrape.gauges("pygmy_channel_last_report_timestamp_seconds", help, LABELS, reported);
    let refused =
        rows.iter().map(|row| (row.labels(), row.sender.map_or(0, |it| it.refused) as f64));
    scrape.counters("pygmy_channel_refusals_total", "Refused requests.", LABELS, refused);
    let unknown = rows.iter().map(|row| (row.labels(), row.unknown.len() as f64));
    let help = "Orders whose sales wait for an item with their SKU.";
    scrape.gauges("pygmy_channel_unknown_orders", help, LABELS, unknown);
    let help = "Items with a shelf below zero.";
    scrape.gauge("pygmy_items_below_zero", help, view.items_below_zero() as f64);
}
