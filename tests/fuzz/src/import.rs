//! Imports of items in CSV and NDJSON: divided into chunks, and written again by an export.

use std::{io, slice};

use axum::body::Body;
use bytes::Bytes;
use futures_util::stream;
use pygmy::client::api::ItemFileRow;
use pygmy_rest::{ParsedItems, parse_items, write_items};
use pygmy_storage::model::PutItemsRow;

use crate::{block_on, split_case, with_case};

/// The bytes of a chunk when a body is parsed for the second time.
const CHUNK_BYTES: usize = 7;

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let mut row = ItemFileRow::default();
    row.id = Some(7);
    row.title = "A \"b\", c".to_owned();
    row.topic = "Ü".to_owned();
    row.price_cents = 1250;
    row.stock = Some(3);
    row.sku = Some("SKU-7".to_owned());
    let csv = write_items(true, slice::from_ref(&row));
    let row_without_id: &[u8] = b",x,y,5,,SKU-8,\"{\"\"colour\"\":\"\"red\"\"}\",2\n";
    let mut without_id = row.clone();
    without_id.id = None;
    without_id.metadata = Some([("colour", "red")].into_iter().collect());
    let legacy = "\u{feff}ItemNumber,Title,Topic,Cost,Stock\r\n7,x,y,12.50,3\r\n\r\n8,z,y,x,3";
    vec![
        with_case(0, write_items(false, &[row, without_id])),
        with_case(1, [&csv[..], row_without_id].concat()),
        with_case(1, legacy),
        with_case(1, "sku,price_cents\nSKU-7,1250\n"),
    ]
}

pub(crate) fn run(input: &[u8]) -> bool {
    let Some((format, body)) = split_case(input, 2) else { return false };
    // Workbooks have their own target.
    if body.starts_with(b"PK") {
        return false;
    }
    let is_csv = format == 1;
    let parsed = parse(is_csv, Body::from(Bytes::copy_from_slice(body)));
    let chunks: Vec<io::Result<Bytes>> =
        body.chunks(CHUNK_BYTES).map(|chunk| Ok(Bytes::copy_from_slice(chunk))).collect();
    let in_chunks = parse(is_csv, Body::from_stream(stream::iter(chunks)));
    assert_eq!(in_chunks, parsed, "the result depends on the chunks of the body");

    let is_accepted = parsed.refusal.is_none() && !parsed.entries.is_empty();
    let rows: Vec<PutItemsRow> = rows_of(parsed).filter_map(|row| exported(row, is_csv)).collect();
    if rows.is_empty() {
        return is_accepted;
    }
    let file_rows: Vec<ItemFileRow> = rows.iter().map(file_row).collect();
    let again = parse(is_csv, Body::from(write_items(is_csv, &file_rows)));
    assert!(again.problems.is_empty() && again.refusal.is_none(), "{again:?}");
    assert_eq!(rows_of(again).collect::<Vec<_>>(), rows);
    is_accepted
}

fn parse(is_csv: bool, body: Body) -> ParsedItems {
    block_on(parse_items(is_csv, body))
}

fn rows_of(parsed: ParsedItems) -> impl Iterator<Item = PutItemsRow> {
    parsed.entries.into_iter().flatten().map(|(_, row)| row)
}

/// The row as an export has it, with all texts and the price. In CSV, it also has a number and a
/// stock. A SKU like `1.2E+12` is refused there: a spreadsheet may have written it.
fn exported(row: PutItemsRow, is_csv: bool) -> Option<PutItemsRow> {
    let has_exponent = row.sku.as_deref().is_some_and(|sku| sku.contains("E+"));
    let stock = row.stock.or(Some(0));
    match is_csv {
        _ if row.absent.any() => None,
        true if row.by_sku || has_exponent => None,
        true => Some(PutItemsRow { stock, ..row }),
        false => Some(row),
    }
}

fn file_row(row: &PutItemsRow) -> ItemFileRow {
    let mut file_row = ItemFileRow::default();
    file_row.title = row.title.clone();
    file_row.topic = row.topic.clone();
    file_row.price_cents = row.price_cents;
    file_row.stock = row.stock;
    file_row.id = (!row.by_sku).then_some(row.id);
    file_row.sku = row.sku.clone();
    file_row.metadata = row.metadata.as_ref().map(|metadata| metadata.entries().collect());
    (file_row.backorder_limit, file_row.customer_limit) = (row.backorder_limit, row.customer_limit);
    (file_row.active, file_row.track_stock) = (row.flags.is_active, row.flags.is_tracked);
    file_row.requires_shipping = row.flags.requires_shipping.flatten();
    file_row.reorder_point = row.flags.reorder_point.flatten();
    file_row.codes = row.codes.as_ref().map(|codes| codes.texts().to_vec());
    file_row
}
