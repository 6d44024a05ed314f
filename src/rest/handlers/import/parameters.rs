//! The parameters of an import, and the media types of its files.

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

use crate::{extract::Params, node_api::Api};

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
    let dry_run = params.choice("dry_run", &["false", "true"]) == "true";
    let stock = match params.choice("stock", &["new", "set"]) {
        "set" => ImportStock::Set,
        _ => ImportStock::OnlyNew,
    };
    let unchanged_since = params.number("unchanged_since", 0..=u64::MAX);
    if unchanged_since.is_some() && (dry_run || stock != ImportStock::Set) {
        params.refuse("unchanged_since", "needs stock=set, and cannot be combined with dry_run");
    }
    let is_own_catalog = params.choice("own_catalog", &["false", "true"]) == "true";
    let (map, encoding, decimal) = (map(&mut params), encoding(&mut params), decimal(&mut params));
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

/// `map`: the fields of columns with other names.
fn map(params: &mut Params) -> ColumnMap {
    let Some(text) = params.text("map") else { return ColumnMap::default() };
    if text.len() > IMPORT_MAP_BYTES_MAX {
        params.refuse("map", format!("is longer than {IMPORT_MAP_BYTES_MAX} bytes"));
        return ColumnMap::default();
    }
    ColumnMap::parse(&text).unwrap_or_else(|detail| {
        params.refuse("map", format!("is invalid: {detail}"));
        ColumnMap::default()
    })
}

/// `encoding`: that of the text.
pub(in crate::handlers) fn encoding(params: &mut Params) -> Option<&'static encoding_rs::Encoding> {
    let name = params.text("encoding")?;
    let encoding = pygmy_table::encoding(&name);
    if encoding.is_none() {
        params.refuse("encoding", format!("{name:?} is not an encoding like windows-1252"));
    }
    encoding
}

/// `decimal`: the mark before the decimals of a number.
pub(in crate::handlers) fn decimal(params: &mut Params) -> Option<DecimalMark> {
    let name = params.text("decimal")?;
    let mark = DecimalMark::parse(&name);
    if mark.is_none() {
        let names = DecimalMark::NAMES.join(", ");
        params.refuse("decimal", format!("{name:?} is not one of {names}"));
    }
    mark
}

pub(super) fn too_large(bytes_max: u64) -> ApiError {
    let detail = format!("The file is larger than the limit of {bytes_max} bytes. Split it.");
    ApiError::new(Code::TooLarge, detail)
}
