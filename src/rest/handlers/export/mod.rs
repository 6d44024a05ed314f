//! `GET /v1/export`: items, their stock by location, orders, journal, ledger, sales or the
//! differences of a count at one log index, streamed.
//!
//! A running export holds one view. Each chunk is rendered after the client has taken the previous
//! one.

mod differences;
mod items;
mod journal;
mod ledger;
mod orders;
mod row_writer;
mod sales;
mod stock;
mod stock_at;

use std::sync::Arc;

use axum::{
    body::Body,
    extract::State,
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use futures_util::stream;
use http::{
    HeaderMap, HeaderValue,
    header::{CONTENT_DISPOSITION, CONTENT_TYPE},
};
use pygmy_client::api::Consistency;
use pygmy_http::{
    audit::Action,
    endpoints::paths,
    problem::{ApiError, Code},
};
use pygmy_storage::{model::Currency, query::View};
use pygmy_table::{DecimalMark, TableWriter};
use tokio::sync::OwnedSemaphorePermit;

pub use self::items::write_items;
use self::{
    items::Items,
    journal::Journal,
    ledger::Ledger,
    orders::Orders,
    row_writer::{Format, RowWriter},
};
use super::sales::{self as report, Groups};
use crate::{
    blocking::read_blocking,
    extract::Params,
    handlers::locations::Located,
    node_api::Api,
    openapi,
    query::{Choice, Text, choice, query_parameters, text},
};

/// What can be exported.
const COLLECTIONS: [&str; 7] =
    ["items", "orders", "journal", "ledger", "sales", "stock", "differences"];

query_parameters! {
    /// The options of an export.
    ExportQuery {
        /// The file format.
        FORMAT: Choice = choice("format", &["csv", "ndjson"]).or("csv");
        /// The exported collection.
        WHAT: Choice = choice("what", &COLLECTIONS).or("items");
        /// Only orders, or rows of journal or ledger, from this time on.
        FROM: Text = openapi::Period::FROM;
        /// Only orders, or rows of journal or ledger, before this time; the stock at this time.
        TO: Text = openapi::Period::TO;
        /// For `differences`: the reference of the count.
        REFERENCE: Text = text("reference").form_field();
        /// The time zone of dates, such as `Europe/Berlin`. Default: that of the store.
        TIME_ZONE: Text = openapi::Period::TIME_ZONE;
        /// `exchange`: exact, to be imported again. `spreadsheet`: CSV with a byte order mark,
        /// amounts in place of cents, and `'` before texts that a spreadsheet would change.
        FOR: Choice = choice("for", &["exchange", "spreadsheet"]).or("exchange");
        /// For spreadsheets: the mark before decimals. With `comma`, semicolons separate the cells.
        DECIMAL: Choice = choice("decimal", &DecimalMark::NAMES).or("point");
    }
}

/// The rows of an exported collection. Its functions may wait for the disk.
trait Source: Send {
    /// Chooses the columns, and writes the header.
    fn begin(&mut self, view: &View, out: &mut RowWriter);

    /// Writes the rows of the next chunk. Returns whether more may follow.
    fn write_rows(&mut self, view: &View, out: &mut RowWriter) -> pygmy_storage::Result<bool>;
}

/// Takes the parameters that select the rows of the collection with this name.
fn source(what: &str, is_for_spreadsheet: bool, params: &mut Params) -> Box<dyn Source> {
    if what == "stock" {
        let location = params.get(&openapi::Location::LOCATION).map(Arc::from);
        let zone = params.time_zone();
        return match params.time_in(&ExportQuery::TO, &zone) {
            Some(ms) => Box::new(stock_at::StockAt::new(ms, location)),
            None => Box::new(stock::Stock::new(location, is_for_spreadsheet)),
        };
    }
    if what == "differences" {
        let reference = params.get(&ExportQuery::REFERENCE);
        let location = params.get(&openapi::Location::LOCATION);
        if reference.is_none() {
            params.refuse(&ExportQuery::REFERENCE, "is needed, and names the count");
        }
        return Box::new(differences::Differences::new(reference.unwrap_or_default(), location));
    }
    if what == "items" {
        for parameter in [ExportQuery::FROM, ExportQuery::TO, ExportQuery::TIME_ZONE] {
            if params.get(&parameter).is_some() {
                params.refuse(&parameter, "selects orders or the journal; add what=orders");
            }
        }
        return Box::new(Items::default());
    }

    let ((period_ms, zone), source) = (params.period(), params.located_source());
    match what {
        "ledger" => Box::new(Ledger::new(period_ms, zone, source)),
        "orders" => Box::new(Orders::new(period_ms, source)),
        _ => Box::new(Journal::new(period_ms, zone, source)),
    }
}

/// A name that tells one export from another, such as `sales-by-item-town-from-2026-12-01`.
fn file_name(what: &str, params: &Params) -> String {
    let parts = [
        ("by-", &Groups::BY),
        ("", &openapi::Location::LOCATION),
        ("", &openapi::Source::CHANNEL),
        ("", &ExportQuery::REFERENCE),
        ("from-", &ExportQuery::FROM),
        ("before-", &ExportQuery::TO),
    ];
    let given = parts.into_iter().filter_map(|(word, name)| Some((word, params.peek(name)?)));
    given.fold(what.to_owned(), |name, (word, value)| {
        let plain = |letter: char| if letter.is_ascii_alphanumeric() { letter } else { '-' };
        let value: String = value.chars().take(NAME_PART_MAX).map(plain).collect();
        format!("{name}-{word}{value}")
    })
}

/// The letters of a parameter in the name of a file.
const NAME_PART_MAX: usize = 32;

/// `GET /v1/export`
#[utoipa::path(
    get,
    path = paths::EXPORT,
    operation_id = "export",
    tag = "files",
    summary = "Exports all items, all orders, the journal or the ledger at one index",
    description = "Streamed. CSV has a header line, and for orders one line for each order line. \
        `total_cents` repeats the total of the order on each of its lines; `line_total_cents` and \
        `refunded_cents` can be added up. A truncated reply is incomplete. Exported items can be \
        imported. `for=spreadsheet` returns a table for reading, in which each amount of an order \
        stands on its first line only, and a cancelled order has only its refund. The journal has \
        each payment and refund with its sign, and its `date` in `time_zone`.",
    params(ExportQuery, openapi::Source, openapi::Location, Groups, openapi::Read),
    responses(
        (status = 200, description = "The file", content(
            (String = "text/csv"), (String = "application/x-ndjson"),
        )),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::ReadErrors,
    ),
)]
pub(super) async fn export(
    State(api): State<Api>,
    headers: HeaderMap,
    Located(mut params): Located,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    let format = match params.get(&ExportQuery::FORMAT) {
        Some("ndjson") => Format::Ndjson,
        _ => Format::Csv,
    };
    let what = params.get(&ExportQuery::WHAT).unwrap_or_default();
    let name = file_name(what, &params);
    let sales_query = (what == "sales").then(|| report::query_of(&mut params));
    let counted = params.peek(&ExportQuery::REFERENCE).map(str::to_owned);
    let is_for_spreadsheet = params.get(&ExportQuery::FOR) == Some("spreadsheet");
    let mut source = source(what, is_for_spreadsheet, &mut params);
    let decimal = params.get(&ExportQuery::DECIMAL).and_then(DecimalMark::parse);
    if is_for_spreadsheet && format == Format::Ndjson {
        params.refuse(&ExportQuery::FOR, "is spreadsheet, which needs format=csv");
    }
    if !is_for_spreadsheet && decimal == Some(DecimalMark::Comma) {
        params.refuse(&ExportQuery::DECIMAL, "is comma, which needs for=spreadsheet");
    }
    params.finish()?;
    let mut table = match decimal.filter(|_| is_for_spreadsheet) {
        Some(decimal) => TableWriter::for_spreadsheet(decimal),
        None => TableWriter::exact(),
    };
    let Ok(permit) = Arc::clone(&api.exports).try_acquire_owned() else {
        let detail = "This node is at its limit of concurrent exports. Retry later.";
        return Err(ApiError::new(Code::Overloaded, detail));
    };
    let reply = api.read(freshness).await?;
    let mut view = Arc::clone(&reply.view);
    if what == "items" {
        table.set_currency_decimals(Currency::decimals_of(view.state.policy().currency));
    }
    if let Some(reference) = counted {
        differences::check_exists(Arc::clone(&view), reference).await?;
    }
    if let Some(query) = sales_query {
        let found;
        (found, view) = report::report(&api, query).await?;
        source = Box::new(sales::Sales::new(found.groups, is_for_spreadsheet));
    }
    let export = Export { view, source, format, table, has_begun: false, _permit: permit };
    let chunks = stream::try_unfold(Some(export), async |export| {
        let Some(export) = export else { return Ok(None) };
        let chunk = read_blocking(move || export.next_chunk()).await;
        // After an error the client sees a truncated reply, and the log has the reason.
        chunk.map(Some).map_err(|error| std::io::Error::other(error.to_problem().detail))
    });
    let mut response = reply.with_headers(Body::from_stream(chunks).into_response());
    let (kind, ending) = match format {
        Format::Csv => ("text/csv; charset=utf-8", "csv"),
        Format::Ndjson => ("application/x-ndjson", "ndjson"),
    };
    let disposition = format!("attachment; filename=\"{name}.{ending}\"");
    let disposition = HeaderValue::from_str(&disposition).expect("an ASCII name");
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(kind));
    response.headers_mut().insert(CONTENT_DISPOSITION, disposition);
    response.extensions_mut().insert(Action(format!("exported {what}")));
    Ok(response)
}

/// The remaining part of an export.
struct Export {
    view: Arc<View>,
    source: Box<dyn Source>,
    format: Format,
    table: TableWriter,
    has_begun: bool,
    _permit: OwnedSemaphorePermit,
}

impl Export {
    /// Renders the next chunk. Returns it with the remaining part. May wait for the disk.
    fn next_chunk(mut self) -> pygmy_storage::Result<(Bytes, Option<Self>)> {
        let mut out = RowWriter::new(self.format);
        if !std::mem::replace(&mut self.has_begun, true) {
            self.source.begin(&self.view, &mut out);
        }
        let has_more = self.source.write_rows(&self.view, &mut out)?;
        let chunk = match self.format {
            Format::Csv => self.table.write(out.finish()),
            Format::Ndjson => out.finish(),
        };
        Ok((chunk, has_more.then_some(self)))
    }
}

/// The last columns of orders, journal and ledger, once the store has a value for one of them.
fn source_columns(view: &View) -> &'static [&'static str] {
    match (view.state.locations().were_several(), view.state.order_fields().sources) {
        (true, _) => &["actor", "channel", "happened_at", "location"],
        (false, true) => &["actor", "channel", "happened_at"],
        (false, false) => &[],
    }
}

fn source_cells(view: &View, values: [Option<String>; 4]) -> impl Iterator<Item = String> + use<> {
    values.into_iter().map(Option::unwrap_or_default).take(source_columns(view).len())
}
