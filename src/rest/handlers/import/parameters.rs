//! The parameters of an import, and the media types of its files.

use encoding_rs::Encoding;
use http::{
    HeaderMap,
    header::{CONTENT_LENGTH, CONTENT_TYPE},
};
use pygmy_client::api::{IMPORT_MAP_BYTES_MAX, IMPORT_ROW_BYTES_MAX};
use pygmy_http::{
    gzip,
    problem::{ApiError, Code},
};
use pygmy_storage::model::{ImportStock, LogIndex};
use pygmy_table::{ColumnMap, DecimalMark};
use utoipa::openapi::schema::ObjectBuilder;

use crate::{
    extract::Params,
    node_api::Api,
    openapi::DryRun,
    query::{
        Choice, Custom, Number, Switch, choice, custom, number, query_parameters, schema, switch,
    },
};

/// The media type of NDJSON.
const NDJSON: &str = "application/x-ndjson";
/// The media types of tables. Which form a table has is in its content. Browsers give CSV files the
/// type of the program that opens them.
pub(in crate::handlers) const TABLES: [&str; 7] = [
    "text/csv",
    "text/tab-separated-values",
    "application/csv",
    "application/gzip",
    "application/x-gzip",
    "application/vnd.ms-excel",
    "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
];

query_parameters! {
    /// The parameters of an import.
    pub(in crate::handlers) ImportQuery {
        /// `true`: report the effect of the file, but change nothing.
        DRY_RUN: Switch = DryRun::DRY_RUN;
        /// `new`: use the stock in the file for new items only; `set`: for every item.
        STOCK: Choice = choice("stock", &["new", "set"]).or("new");
        /// `true`: the file is no supplier's delivery. Without it, a table such as
        /// `SKU,Name,Price,Qty` is refused if it changes a title or a price.
        OWN_CATALOG: Switch = switch("own_catalog", false);
        /// With `stock=set`: the `Pygmy-Index` of a dry run. An item that was sold or changed
        /// after it keeps its stock, and counts in `stock_kept`.
        UNCHANGED_SINCE: Number = number("unchanged_since", 0..=u64::MAX);
        /// The fields of columns with names of their own, as `COLUMN=FIELD`, separated by
        /// commas. An empty field leaves the column out. Fields are `id`, `title`, `topic`,
        /// `price_cents`, `price`, `stock` and `sku`.
        MAP: Custom<ColumnMap> =
            custom("map", |text| parse_map(text, ColumnMap::parse), map_schema);
        /// The encoding of the text, such as `windows-1252`. Default: UTF-8. A byte order mark
        /// has precedence.
        ENCODING: Custom<&'static Encoding> = custom("encoding", parse_encoding, schema::text);
        /// The mark before decimals. Default: as the numbers of the file show.
        DECIMAL: Choice = choice("decimal", &DecimalMark::NAMES);
    }
}

/// The options of an import.
pub(super) struct Options {
    pub(super) table: pygmy_table::Options,
    pub(super) stock: ImportStock,
    pub(super) dry_run: bool,
    /// Items that have changed after this index keep their stock.
    pub(super) unchanged_since: Option<LogIndex>,
    /// Whether the client has said that the file is no supplier's delivery.
    pub(super) is_own_catalog: bool,
}

pub(super) fn options(
    api: &Api,
    headers: &HeaderMap,
    mut params: Params,
) -> Result<Options, ApiError> {
    let dry_run = params.get(&ImportQuery::DRY_RUN) == Some(true);
    let stock = match params.get(&ImportQuery::STOCK) {
        Some("set") => ImportStock::Set,
        _ => ImportStock::OnlyNew,
    };
    let unchanged_since = params.get(&ImportQuery::UNCHANGED_SINCE);
    if unchanged_since.is_some() && (dry_run || stock != ImportStock::Set) {
        let detail = "needs stock=set, and cannot be combined with dry_run";
        params.refuse(&ImportQuery::UNCHANGED_SINCE, detail);
    }
    let is_own_catalog = params.get(&ImportQuery::OWN_CATALOG) == Some(true);
    let map = params.get(&ImportQuery::MAP).unwrap_or_default();
    let encoding = params.get(&ImportQuery::ENCODING);
    let decimal = params.get(&ImportQuery::DECIMAL).and_then(DecimalMark::parse);
    params.finish()?;
    let given = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let essence = given.split(';').next().unwrap_or_default().trim();
    let is_json = essence.eq_ignore_ascii_case(NDJSON);
    if !is_json && !TABLES.iter().any(|kind| essence.eq_ignore_ascii_case(kind)) {
        let detail = format!(
            "The Content-Type is {given:?}. Send the file as text/csv or application/x-ndjson."
        );
        return Err(ApiError::new(Code::UnsupportedMediaType, detail));
    }
    // The reader of tables recognizes gzip by itself.
    gzip::is_packed(headers)?;
    let bytes_max = api.settings.import_limit_bytes;
    let length = headers.get(CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse().ok());
    if length.is_some_and(|length: u64| length > bytes_max) {
        return Err(too_large(bytes_max));
    }
    let plain = pygmy_table::Options::new(is_json, bytes_max, IMPORT_ROW_BYTES_MAX);
    let table = pygmy_table::Options { encoding, decimal, map, ..plain };
    Ok(Options { table, stock, dry_run, unchanged_since, is_own_catalog })
}

/// Checks the length of a `map` of columns, and parses it with `parse`.
pub(in crate::handlers) fn parse_map<T>(
    text: &str,
    parse: fn(&str) -> Result<T, String>,
) -> Result<T, String> {
    if text.len() > IMPORT_MAP_BYTES_MAX {
        return Err(format!("is longer than {IMPORT_MAP_BYTES_MAX} bytes"));
    }
    parse(text).map_err(|detail| format!("is invalid: {detail}"))
}

pub(in crate::handlers) fn map_schema() -> ObjectBuilder {
    schema::text().max_length(Some(IMPORT_MAP_BYTES_MAX))
}

fn parse_encoding(name: &str) -> Result<&'static Encoding, String> {
    pygmy_table::encoding(name)
        .ok_or_else(|| format!("{name:?} is not an encoding like windows-1252"))
}

pub(super) fn too_large(bytes_max: u64) -> ApiError {
    let detail = format!("The file is larger than the limit of {bytes_max} bytes. Split it.");
    ApiError::new(Code::TooLarge, detail)
}
