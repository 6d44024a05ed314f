//! `POST /v1/import`: items from a file of any length, in bounded memory.
//!
//! Two halves run concurrently. The reading half parses and validates rows and collects them in
//! groups of log entries. The writing half writes one group after the other, so that of two rows
//! with the same number the later one wins. The entries of a group are in flight together. The
//! idempotency key of an entry consists of the import's key and the entry's number, so that entries
//! and whole files can be sent again.
//!
//! [`pygmy_table`] reads the files. It checks the beginning of a file before the first row is
//! written, and all of it if its length is known and at most 8 MiB.

mod changes;
mod codes;
mod counts;
mod deliveries;
mod existing;
mod parameters;
mod read;
mod repeats;
mod rows;
mod shelves;
mod write;

use std::{mem, sync::Arc, time::Instant};

use axum::{
    body::{Body, HttpBody},
    extract::State,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, HeaderValue, StatusCode};
use pygmy_client::api::{self, IMPORT_PROBLEMS_MAX, RowProblem, WriteOutcome, header};
use pygmy_http::{
    audit::Action,
    endpoints::paths,
    problem::{ApiError, Code},
    request_headers::write_key,
};
use pygmy_raft::node::Freshness;
use pygmy_storage::model::{Currency, ImportStock, PutItemsRow};
use pygmy_table::{
    DELIVERY_WARNING, HeaderReport, ItemColumns, ItemValues, STOCK_COMMANDS, advice_of_note,
};
use tokio::sync::mpsc;

pub use self::read::{ParsedItems, parse_items};
pub use self::rows::parse as parse_row;
use self::write::{Progress, Writer};
pub(super) use self::{
    codes::MOVE_CODE,
    parameters::{ImportQuery, TABLES, map_schema, parse_map},
    read::refused,
};
use crate::{
    errors::not_applied,
    extract::Params,
    node_api::Api,
    openapi,
    render::{currency_decimals, json_reply},
};

/// The maximum number of rows in an entry.
const ENTRY_ROWS_MAX: usize = 500;
/// The maximum size of the texts in an entry.
const ENTRY_BYTES_MAX: usize = 256 * 1024;
/// The maximum number of entries in a group, which are in flight together.
const GROUP_ENTRIES_MAX: usize = 4;
/// The maximum length of the description of a row's problem.
const PROBLEM_CHARS_MAX: usize = 200;
/// The note about a table that creates items and has no column for their stock.
const WITHOUT_STOCK: &str = "No column has the stock, so new items have 0 units. To set it, \
                             give pygmy count a table with the columns sku and quantity.";

/// The rows of one log entry.
#[derive(Default)]
struct EntryRows {
    rows: Vec<PutItemsRow>,
    /// The line of each row.
    lines: Vec<u64>,
    bytes: usize,
    /// Whether the numbers of the rows are those of another shop.
    has_foreign_numbers: bool,
    /// Whether the titles and prices of the rows may be those of a supplier: see [`deliveries`].
    may_be_delivery: bool,
    /// The rows that must be fitted to [`existing`] items, with their places.
    inferred: Vec<(usize, ItemValues)>,
    /// The stock of the rows that name other locations than `main`.
    stock_at: shelves::StockAt,
    /// The rows before the state had an effect on them. They give the entry its fingerprint,
    /// because a retry finds another state.
    in_file: Option<Vec<PutItemsRow>>,
}

impl EntryRows {
    /// Removes the rows that a check refuses.
    fn retain(
        &mut self,
        problems: &mut Problems,
        mut check: impl FnMut(u64, &mut PutItemsRow) -> Result<(), RowProblem>,
    ) {
        for (mut row, line) in mem::take(&mut self.rows).into_iter().zip(mem::take(&mut self.lines))
        {
            match check(line, &mut row) {
                Ok(()) => {
                    self.rows.push(row);
                    self.lines.push(line);
                }
                Err(problem) => problems.add(|| problem),
            }
        }
    }
}

/// The problems of rows. Only the first ones are reported in full.
#[derive(Default)]
struct Problems {
    reported: Vec<RowProblem>,
    /// The number of all problems.
    count: u64,
}

impl Problems {
    fn add(&mut self, problem: impl FnOnce() -> RowProblem) {
        self.count += 1;
        if self.reported.len() < IMPORT_PROBLEMS_MAX {
            let RowProblem { line, pointer, detail } = problem();
            // Both texts may quote the row, which can be long.
            let truncate = |text: String| text.chars().take(PROBLEM_CHARS_MAX).collect();
            let (pointer, detail) = (truncate(pointer), truncate(detail));
            self.reported.push(RowProblem { line, pointer, detail });
        }
    }
}

/// `POST /v1/import`
#[utoipa::path(
    post,
    path = paths::IMPORT,
    operation_id = "import_items",
    tag = "files",
    summary = "Creates or replaces items from a file",
    description = format!("CSV with a header line (`{}` in any order; those from `stock` on are \
        optional) or NDJSON with these fields on each line. `stock` has the units on hand, and can \
        be named `on_hand`. A column `price` has amounts such as 19.99, in place of \
        `price_cents`. Tables of spreadsheets are accepted with any separator, encoding and mark \
        before decimals, also as xlsx or packed with gzip, and so are the exports of Shopify, \
        WooCommerce, Magento, BigCommerce, Square, Lightspeed, Loyverse, Wix, Etsy, eBay and \
        Vendure. If a column may be a field and its name is not certain, the import is refused \
        with `columns` and the possible values of `map`. A row without an `id` applies to the \
        item with its \
        `sku`, or creates an item. With a stock, with unknown columns, or with `(none)=topic` in \
        `map`, new items need no topic. Otherwise \
        a table without the column `title` or `topic` changes existing items \
        only, and only the fields that it has, for example `sku,price_cents`. Invalid rows are \
        skipped and reported; all others are stored when the reply arrives. Of several rows with \
        the same number the last one wins. A row is refused if an earlier one has another stock \
        for its item, or, without a number, other values for its SKU. \
        To continue an interrupted import, send the file again \
        with the same `Idempotency-Key`: no row is stored twice. A dry run compares each row \
        with the store at the beginning of the import. A JSON array of rows is accepted as NDJSON.",
        ItemColumns::without(&[]).names().collect::<Vec<_>>().join(",")),
    params(ImportQuery, openapi::Write),
    request_body(content((String = "text/csv"), (String = "application/x-ndjson"))),
    responses(
        (status = 200, description = "The result of the rows", body = api::ImportReport),
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn import(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Body,
) -> Response {
    match run(&api, &headers, params, body).await {
        Ok(response) | Err(response) => response,
    }
}

async fn run(
    api: &Api,
    headers: &HeaderMap,
    params: Params,
    body: Body,
) -> Result<Response, Response> {
    let began = Instant::now();
    let refuse = |error: ApiError| not_applied(error).into_response();
    let mut options = parameters::options(api, headers, params).map_err(refuse)?;
    let key = write_key(headers).map_err(refuse)?.expect("a node generates the key of an import");
    let terms = api.key_terms(headers).map_err(refuse)?;
    let timeout = api.timeout(headers).map_err(refuse)?;
    let Ok(permit) = Arc::clone(&api.imports).try_acquire_owned().map(Arc::new) else {
        let detail = "This node is at its limit of concurrent imports. Retry later.";
        return Err(refuse(ApiError::new(Code::Overloaded, detail)));
    };
    // A stale replica could miss a change of the decimals, and would misread every price.
    let current = api.read_until(Freshness::Linearizable, began + timeout).await.map_err(refuse)?;
    let unchanged_since = options.unchanged_since;
    if unchanged_since.is_some_and(|index| index > current.view.index()) {
        let detail = "The store has not reached the index in unchanged_since, as after a restore. \
                      Repeat the dry run.";
        return Err(refuse(ApiError::new(Code::Invalid, detail)));
    }
    let currency = current.view.state.policy().currency;
    options.table.currency_decimals = Currency::decimals_of(currency);
    options.table.currency = currency.map(|currency| currency.as_str().to_owned());
    options.table.map.sets_stock = options.stock == ImportStock::Set;
    let locations = current.view.state.locations();
    if locations.are_several() {
        let names = locations.by_label().into_iter().map(|(label, name)| (label, name.to_string()));
        options.table.map.locations = names.collect();
    }
    let dry_run = options.dry_run.then_some(current);
    let dry_run_view = dry_run.as_ref().map(|reply| &*reply.view);
    let (groups, mut queue) = mpsc::channel(1);
    let stock = if unchanged_since.is_some() { ImportStock::OnlyNew } else { options.stock };

    let mut writer = Writer {
        api,
        author: api.author(headers).map_err(refuse)?,
        credentials: headers,
        key,
        terms,
        began,
        stock,
        unchanged_since,
        timeout,
        dry_run_view,
        next_entry: 0,
    };
    let mut progress = Progress::default();
    let length = body.size_hint().exact();
    let mut body = body.into_data_stream();
    let (file, written) = tokio::join!(
        read::read(&options, length, &mut body, groups, Some(Arc::clone(&permit))),
        writer.write_all(&mut queue, &mut progress)
    );
    if let Err(error) = written.and(file.result) {
        return Err(incomplete(error, &progress));
    }
    let mut problems = file.problems;
    let refused = problems.count + progress.problems.count;
    problems.reported.append(&mut progress.problems.reported);
    problems.reported.sort();
    problems.reported.truncate(IMPORT_PROBLEMS_MAX);
    let reported = problems.reported.len() as u64;
    let mut report = api::ImportReport::default();
    report.dry_run = options.dry_run;
    report.rows = file.rows;
    report.created = progress.created;
    report.replaced = progress.replaced;
    report.unchanged = progress.unchanged;
    report.refused = refused;
    report.problems = problems.reported;
    report.problems_left_out = refused - reported;
    report.stock_kept = progress.stock_kept;
    (report.repeated, report.repeated_items) = (progress.repeats.count, progress.repeats.first);
    let needs_warning = file.header.may_be_delivery && progress.changes.has_title_price_or_stock;
    (report.changes, report.changes_left_out) = progress.changes.finish();
    report.notes = file.notes;
    report.notes.extend(progress.existing.note().into_iter().chain(progress.codes.notes()));
    let HeaderReport { source, columns, fields_without_column, stock_offer, title_offer, .. } =
        file.header;
    report.notes.extend(title_offer.filter(|_| refused > 0 && refused == file.rows));
    report.notes.extend(needs_warning.then(|| DELIVERY_WARNING.to_owned()));
    if report.created > 0 && fields_without_column.iter().any(|field| field == "stock") {
        // Once the items exist, a repeated import would leave their stock alone.
        let offer = if options.dry_run { &stock_offer } else { "" };
        report.notes.push(format!("{WITHOUT_STOCK}{offer}"));
    }
    let may_be_delivery =
        needs_warning || report.stock_kept > 0 && ["table", "pygmy"].contains(&source);
    if may_be_delivery && !report.notes.iter().any(|note| note == STOCK_COMMANDS) {
        report.notes.push(STOCK_COMMANDS.to_owned());
    }
    report.advice = report.notes.iter().filter_map(|note| advice_of_note(note)).collect();
    report.source = Some(source.to_owned());
    (report.columns, report.fields_without_column) = (columns, fields_without_column);
    if let Some(view) = dry_run_view {
        let mut items = existing::ExistingItems::default();
        report.preview = file.preview.into_iter().map(|row| items.fit(view, row).into()).collect();
    }
    if let Some(view) = dry_run_view.filter(|_| stock == ImportStock::OnlyNew) {
        changes::show_kept_stock(view, &mut report.preview);
    }
    report.currency_decimals = currency_decimals(currency);
    let mut response = json_reply(StatusCode::OK, &report);
    let (verb, created, replaced) =
        (if options.dry_run { "previewed" } else { "imported" }, report.created, report.replaced);
    let action = format!("{verb} items: {created} created, {replaced} replaced, {refused} refused");
    response.extensions_mut().insert(Action(action));
    if let Some(dry_run) = &dry_run {
        return Ok(dry_run.with_headers(response));
    }
    let headers = response.headers_mut();
    if progress.index > 0 {
        headers.insert(header::INDEX, HeaderValue::from(progress.index));
    }
    if progress.has_replayed && !progress.has_new {
        headers.insert(header::IDEMPOTENT_REPLAYED, HeaderValue::from_static("true"));
    }
    Ok(response)
}

/// The reply to an import that failed before the end of the file.
fn incomplete(error: ApiError, progress: &Progress) -> Response {
    // Replayed rows before a reused key are those of another file.
    let is_other_file = error.is_recorded() && !progress.has_new && !progress.is_in_doubt;
    if is_other_file || progress.index == 0 && !progress.is_in_doubt {
        let outcome = error.write_outcome().unwrap_or(WriteOutcome::NotApplied);
        return error.outcome(outcome).into_response();
    }
    // The import is applied in part. No outcome says that; `unknown` makes clients send it again.
    let mut error = error.outcome(WriteOutcome::Unknown).recorded(false);
    if progress.index > 0 {
        let detail = format!(
            "{} The rows up to line {} are stored: {} in all.",
            error.to_problem().detail,
            progress.line,
            progress.created + progress.replaced + progress.unchanged
        );
        error = error.detail(detail).index(progress.index);
    }
    error.into_response()
}
