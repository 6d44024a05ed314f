//! `GET /v1/channels`: what the store has heard from each system that sells, also as metrics, and
//! the dismissal of its unknown SKUs.

use std::{cmp::Reverse, collections::BTreeMap, sync::Arc};

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{self, Consistency};
use pygmy_http::{endpoints::paths, metrics::Scrape, problem::ApiError};
use pygmy_storage::{
    model::{Command, DismissedSkus, LogTimeMs, Outcome, RefusalRun, Sender, Token, UnknownSale},
    query::View,
};

use crate::{
    blocking::read_blocking,
    errors,
    extract::{Params, parse_write},
    node_api::Api,
    openapi,
    query::{Text, query_parameters, text},
    refusal_log::has_sales_channel,
    render::{json_reply, time, with_write_headers},
    token_expiry::has_expired,
};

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
        all.channels = rows(&view).iter().filter_map(|row| row.shown(&view, now_ms)).collect();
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

query_parameters! {
    /// The waiting sales that are dismissed.
    WhichSales {
        /// Their SKU. With a `*` at its end, all unknown SKUs that begin with the text before it.
        SKU: Text = text("sku").required();
        /// Only the sales that the token with this name has reported.
        TOKEN: Text = text("token");
    }
}

/// `DELETE /v1/unknown-skus`
#[utoipa::path(
    delete,
    path = paths::UNKNOWN_SKUS,
    operation_id = "dismiss_unknown_skus",
    tag = "orders",
    summary = "Drops the sales that wait for an item with their SKU",
    description = "For lines that are no goods, such as gift cards. Their orders stay, and no \
        stock moves. If an item gets such a SKU later, only another report books these sales.",
    params(WhichSales, openapi::Write),
    responses(
        (status = 200, description = "They no longer wait", body = api::DismissedSales),
        openapi::WrongStateErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn dismiss_unknown(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let (sku, token) = (params.get(&WhichSales::SKU), params.get(&WhichSales::TOKEN));
    let sku = sku.unwrap_or_default();
    if !(1..=api::SKU_BYTES_MAX).contains(&sku.len()) {
        let why = format!("must have 1 to {} bytes; `*` is any SKU", api::SKU_BYTES_MAX);
        params.refuse(&WhichSales::SKU, why);
    }
    parse_write(|| params.finish())?;
    let command = Command::DismissUnknownSkus(DismissedSkus { sku, token });
    let reply = api.write(&headers, command).await?;
    let Outcome::SkusDismissed(orders) = reply.applied.outcome else {
        return Ok(errors::refused(&reply));
    };
    let mut shown = api::DismissedSales::default();
    shown.orders = orders;
    Ok(with_write_headers(&reply, json_reply(StatusCode::OK, &shown)))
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
    fn shown(&self, view: &View, now_ms: LogTimeMs) -> Option<api::ChannelStatus> {
        let mut shown = api::ChannelStatus::default();
        shown.channel = self.channel.map(str::to_owned);
        shown.token = (!self.name.is_empty()).then(|| self.name.to_owned());
        shown.location = self.token.and_then(|token| token.location.clone());
        shown.token_ended = self.has_ended();
        shown.last_report_at = self.sender.and_then(|sender| sender.reported_ms).map(time);
        let runs = self.sender.iter().flat_map(|sender| &sender.refusals);
        let recent = runs.filter(|run| now_ms.saturating_sub(run.last_ms) < Sender::SHOWN_MS);
        shown.refusals = recent.map(refusal).collect();
        let ignored = self.sender.and_then(|sender| sender.ignored);
        let ignored = ignored.filter(|run| now_ms.saturating_sub(run.last_ms) < Sender::SHOWN_MS);
        shown.ignored_reports = ignored.map(|run| {
            let mut shown = api::IgnoredReports::default();
            shown.count = run.count;
            shown.last_at = time(run.last_ms);
            shown
        });
        (shown.unknown_orders, shown.unknown_skus) = (self.unknown.len() as u64, self.skus(view));
        let left_out = self.sender.and_then(|sender| sender.left_out);
        let left_out = left_out.filter(|run| now_ms.saturating_sub(run.last_ms) < Sender::SHOWN_MS);
        shown.left_out = left_out.map(|run| {
            let mut shown = api::LeftOutOrders::default();
            (shown.first_order, shown.last_order) = (run.first_order, run.last_order);
            (shown.count, shown.last_at) = (run.count, time(run.last_ms));
            shown
        });
        let is_revoked = shown.token_ended && self.token.is_none();
        let has_work =
            !shown.refusals.is_empty() || shown.unknown_orders > 0 || shown.left_out.is_some();
        (!is_revoked || has_work).then_some(shown)
    }

    fn skus(&self, View { state, .. }: &View) -> Vec<api::UnknownSku> {
        // The orders, the units and the oldest time.
        let mut sums: BTreeMap<&str, (u64, u64, LogTimeMs)> = BTreeMap::new();
        for sale in &self.unknown {
            let sold_ms = sale.first_ms().unwrap_or_default();
            for (sku, sold) in sale.skus() {
                let (orders, units, first_ms) = sums.entry(sku.trim()).or_insert((0, 0, sold_ms));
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
                shown.item = state.item_of_reported(sku).map(|item| item.id);
                shown.case_of = state.item_in_case(sku).map(|item| item.id);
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
    let left_out = rows.iter().map(|row| {
        let run = row.sender.and_then(|sender| sender.left_out);
        (row.labels(), run.map_or(0, |run| run.last_ms / 1000) as f64)
    });
    let help = "The time of the last sale of an unknown SKU that was not kept, or 0.";
    scrape.gauges("pygmy_channel_last_left_out_timestamp_seconds", help, LABELS, left_out);
    let help = "Items with a shelf below zero.";
    scrape.gauge("pygmy_items_below_zero", help, view.items_below_zero() as f64);
}
