//! The lists of deliveries, transfers and counts.

mod paper;

use std::{collections::BTreeSet, sync::Arc};

use axum::{extract::State, response::Response};
use http::HeaderMap;
use pygmy_client::api::{self, Consistency};
use pygmy_http::{endpoints::paths, problem::ApiError};
use pygmy_storage::{
    model::StockReason,
    query::{View, search::fold},
};

use self::paper::Papers;
use crate::{
    blocking::read_blocking,
    extract::{self, Params},
    facts::confine_location,
    handlers::locations::Located,
    node_api::Api,
    openapi,
    query::{Flag, Text, flag, query_parameters, text},
};

/// The letter of a cursor, which has a row of the ledger.
const BOOKED: char = 'p';

query_parameters! {
    /// The filters of a list of deliveries, transfers or counts.
    PaperQuery {
        /// Only the one with this reference, whatever its status.
        REFERENCE: Text = text("reference").form_field();
        /// Only what has happened at this location.
        LOCATION: Text = openapi::Location::LOCATION;
        /// `true`: the expected deliveries, or the open counts.
        OPEN: Flag = flag("open");
        /// `true`: the goods on order, also the orders that have arrived. An item keeps its last
        /// four of those.
        ORDERS: Flag = flag("orders");
        /// Only those whose reference contains this text. Case and accents are ignored.
        SEARCH: Text = text("q").form_field();
    }
}

/// `GET /v1/deliveries`
#[utoipa::path(
    get,
    path = paths::DELIVERIES,
    operation_id = "list_deliveries",
    tag = "items",
    summary = "Lists deliveries by reference, those with the newest change first",
    params(PaperQuery, openapi::Page, openapi::Read),
    responses(
        (status = 200, description = "A page", body = api::StockPaperPage),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn deliveries(
    State(api): State<Api>,
    headers: HeaderMap,
    Located(params): Located,
) -> Result<Response, ApiError> {
    list(&api, StockReason::Received, &headers, params).await
}

/// `GET /v1/counts`
#[utoipa::path(
    get,
    path = paths::COUNTS,
    operation_id = "list_counts",
    tag = "items",
    summary = "Lists counts by reference, those with the newest change first",
    params(PaperQuery, openapi::Page, openapi::Read),
    responses(
        (status = 200, description = "A page", body = api::StockPaperPage),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn counts(
    State(api): State<Api>,
    headers: HeaderMap,
    Located(params): Located,
) -> Result<Response, ApiError> {
    list(&api, StockReason::Count, &headers, params).await
}

/// `GET /v1/transfers`
#[utoipa::path(
    get,
    path = paths::TRANSFERS,
    operation_id = "list_transfers",
    tag = "items",
    summary = "Lists transfers by reference, those with the newest change first",
    params(PaperQuery, openapi::Page, openapi::Read),
    responses(
        (status = 200, description = "A page", body = api::StockPaperPage),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn transfers(
    State(api): State<Api>,
    headers: HeaderMap,
    Located(params): Located,
) -> Result<Response, ApiError> {
    list(&api, StockReason::Transfer, &headers, params).await
}

async fn list(
    api: &Api,
    reason: StockReason,
    headers: &HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(headers, Consistency::Linearizable);
    let reference = params.get(&PaperQuery::REFERENCE);
    let location = params.get(&PaperQuery::LOCATION);
    let has_arrived = params.get(&PaperQuery::ORDERS) == Some(true);
    let is_open = params.get(&PaperQuery::OPEN) == Some(true) || has_arrived;
    let (part, limit) = (params.get(&PaperQuery::SEARCH).map(|text| fold(&text)), params.limit());
    // The cursor of the open ones is the last reference.
    let after = is_open.then(|| params.get(&openapi::Page::CURSOR).unwrap_or_default());
    let below = params.cursor(BOOKED).unwrap_or(u64::MAX);
    params.finish()?;
    let mut location = location.map(Arc::from);
    confine_location(&api.author(headers)?, &mut location)?;
    let reply = api.read(freshness).await?;
    let view = Arc::clone(&reply.view);
    let read = move || {
        let papers = Papers { view: &view, reason, location: location.as_deref() };
        let mut page = api::StockPaperPage::default();
        let is_wanted = |text: &str| part.as_ref().is_none_or(|it| fold(text).contains(it.trim()));
        match (reference, after) {
            (Some(reference), _) => page.papers.extend(papers.with_lines(&reference)?),
            (None, Some(after)) => {
                let mut references = open_references(&view, reason, &after, has_arrived);
                references.retain(|text| is_wanted(text));
                page = open(&papers, references, has_arrived, limit)?;
            }
            (None, None) => {
                let next = view.paper_references(
                    (reason, papers.location),
                    (below, limit),
                    &mut |text, index| {
                        if !is_wanted(text) {
                            return Ok(false);
                        }
                        let paper = papers.summary(text)?.filter(|(_, newest)| *newest == index);
                        Ok(paper.map(|(paper, _)| page.papers.push(paper)).is_some())
                    },
                )?;
                page.next_cursor = extract::cursor(BOOKED, next);
            }
        }
        Ok(page)
    };
    Ok(reply.json(&read_blocking(read).await?))
}

/// The expected deliveries or the open counts, sorted by reference.
fn open(
    papers: &Papers<'_>,
    references: BTreeSet<&str>,
    has_arrived: bool,
    limit: usize,
) -> pygmy_storage::Result<api::StockPaperPage> {
    let mut page = api::StockPaperPage::default();
    for reference in references {
        if page.papers.len() == limit {
            page.next_cursor = page.papers.last().map(|paper| paper.reference.clone());
            break;
        }
        let paper = papers.summary(reference)?.map(|(paper, _)| paper);
        page.papers
            .extend(paper.filter(|it| has_arrived || it.incoming > 0 || !it.parts.is_empty()));
    }
    Ok(page)
}

fn open_references<'a>(
    view: &'a View,
    reason: StockReason,
    after: &str,
    has_arrived: bool,
) -> BTreeSet<&'a str> {
    let state = &view.state;
    match reason {
        StockReason::Received => {
            let next = |text: &str| match has_arrived {
                true => state.expected_after(text),
                false => state.incoming_after(text),
            };
            let all = std::iter::successors(next(after), |it| next(it));
            all.map(|reference| &**reference).collect()
        }
        StockReason::Count => {
            view.count_parts().map(|part| &*part.reference).filter(|it| *it > after).collect()
        }
        _ => BTreeSet::new(),
    }
}
