//! `GET /v1/export`: all items or all orders at one log index, streamed.
//!
//! A running export holds one view. Each chunk is rendered after the client has taken the previous
//! one.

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
use pygmy_client::api::{
    Consistency, ItemFileRow, ItemRow, OrderDetails, OrderLineDetails, PAGE_LIMIT_MAX,
};
use pygmy_http::problem::{ApiError, Code};
use pygmy_storage::{
    orders::UsedFields,
    query::{OrderFilter, UsedItemFields, View},
};
use pygmy_table::{DecimalMark, ItemColumns, TableWriter};
use serde::Serialize;
use tokio::sync::OwnedSemaphorePermit;

use crate::{blocking::read_blocking, extract::Params, node_api::Api, openapi, render};

/// The exported collection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Collection {
    Items,
    Orders,
}

/// The file format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Format {
    Csv,
    Ndjson,
}

/// `GET /v1/export`
#[utoipa::path(
    get,
    path = "/v1/export",
    operation_id = "export",
    tag = "files",
    summary = "Exports all items or all orders at one index",
    description = "Streamed. CSV has a header line, and for orders one line for each order line. \
        `total_cents` repeats the total of the order on each of its lines; `line_total_cents` and \
        `refunded_cents` can be added up. A truncated reply is incomplete. Exported items can be \
        imported. `for=spreadsheet` returns a table for reading, in which each amount of an order \
        stands on its first line only, and a cancelled order has none.",
    params(openapi::Export, openapi::Read),
    responses(
        (status = 200, description = "The file", content(
            (String = "text/csv"), (String = "application/x-ndjson"),
        )),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn export(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    let format = match params.choice("format", &["csv", "ndjson"]) {
        "ndjson" => Format::Ndjson,
        _ => Format::Csv,
    };
    let collection = match params.choice("what", &["items", "orders"]) {
        "orders" => Collection::Orders,
        _ => Collection::Items,
    };
    let filter = OrderFilter {
        from_ms: params.time("from"),
        to_ms: params.time("to"),
        ..OrderFilter::default()
    };
    if collection == Collection::Items {
        for (name, is_given) in [("from", filter.from_ms.is_some()), ("to", filter.to_ms.is_some())]
        {
            if is_given {
                params.refuse(name, "selects orders; add what=orders");
            }
        }
    }
    let decimal = DecimalMark::parse(params.choice("decimal", &DecimalMark::NAMES));
    let is_for_spreadsheet = params.choice("for", &["exchange", "spreadsheet"]) == "spreadsheet";
    if is_for_spreadsheet && format == Format::Ndjson {
        params.refuse("for", "is spreadsheet, which needs format=csv");
    }
    if !is_for_spreadsheet && decimal == Some(DecimalMark::Comma) {
        params.refuse("decimal", "is comma, which needs for=spreadsheet");
    }
    params.finish()?;
    let table = match decimal.filter(|_| is_for_spreadsheet) {
        Some(decimal) => TableWriter::for_spreadsheet(decimal),
        None => TableWriter::exact(),
    };
    let Ok(permit) = Arc::clone(&api.exports).try_acquire_owned() else {
        let detail = "This node is at its limit of concurrent exports. Retry later.";
        return Err(ApiError::new(Code::Overloaded, detail));
    };
    let reply = api.read(freshness).await?;
    let view = Arc::clone(&reply.view);
    let export = Export {
        view,
        collection,
        filter,
        format,
        table,
        item_columns: ItemColumns::default(),
        after: None,
        has_header: false,
        _permit: permit,
    };
    let chunks = stream::try_unfold(Some(export), async |export| {
        let Some(export) = export else { return Ok(None) };
        let chunk = read_blocking(move || export.next_chunk()).await;
        // After an error the client sees a truncated reply, and the log has the reason.
        chunk.map(Some).map_err(|error| std::io::Error::other(error.to_problem().detail))
    });
    let mut response = reply.with_headers(Body::from_stream(chunks).into_response());
    let (kind, name) = match (format, collection) {
        (Format::Csv, Collection::Items) => ("text/csv; charset=utf-8", "items.csv"),
        (Format::Csv, Collection::Orders) => ("text/csv; charset=utf-8", "orders.csv"),
        (Format::Ndjson, Collection::Items) => ("application/x-ndjson", "items.ndjson"),
        (Format::Ndjson, Collection::Orders) => ("application/x-ndjson", "orders.ndjson"),
    };
    let disposition = format!("attachment; filename=\"{name}\"");
    let disposition = HeaderValue::from_str(&disposition).expect("an ASCII name");
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(kind));
    response.headers_mut().insert(CONTENT_DISPOSITION, disposition);
    Ok(response)
}

/// An order line in CSV. Amounts of the whole order are only in its first line, so that columns can
/// be added up; `total_cents` is older and stays in each line.
#[derive(Serialize)]
struct OrderRow<'a> {
    order: u64,
    status: &'a str,
    placed_at: &'a str,
    customer: Option<&'a str>,
    reference: Option<&'a str>,
    line: usize,
    item: u64,
    title: &'a str,
    quantity: u64,
    unit_price_cents: u64,
    total_cents: u64,
    index: u64,
    line_total_cents: u64,
    /// The columns that only some stores have.
    others: Vec<String>,
}

const ORDER_COLUMNS: [&str; 13] = [
    "order",
    "status",
    "placed_at",
    "customer",
    "reference",
    "line",
    "item",
    "title",
    "quantity",
    "unit_price_cents",
    "total_cents",
    "index",
    "line_total_cents",
];
/// The columns once the shop has given amounts for an order.
const CHARGED_COLUMNS: [&str; 7] = [
    "line_discount_cents",
    "catalog_price_cents",
    "discount_cents",
    "shipping_cents",
    "tax_cents",
    "tax_included",
    "order_total_cents",
];

/// The columns of a file of items. Those of the first release are always there.
fn item_columns(used: UsedItemFields) -> ItemColumns {
    let UsedItemFields { sku, metadata, backorder_limit } = used;
    let optional = [("sku", sku), ("metadata", metadata), ("backorder_limit", backorder_limit)];
    let unused = optional.into_iter().filter(|(_, is_used)| !is_used).map(|(name, _)| name);
    ItemColumns::without(&unused.collect::<Vec<_>>())
}

/// The columns of a file of orders.
fn order_columns(used: UsedFields) -> Vec<&'static str> {
    let mut columns = ORDER_COLUMNS.to_vec();
    if used.charged {
        columns.extend(CHARGED_COLUMNS);
    }
    columns.extend(used.currency.then_some("currency"));
    columns.extend(used.metadata.then_some("metadata"));
    columns.extend(used.label.then_some("label"));
    if used.returns {
        columns.extend(["returned", "refunded_cents"]);
    }
    columns
}

/// The values of an order line for the columns after those of [`ORDER_COLUMNS`].
fn other_values(
    used: UsedFields,
    order: &OrderDetails,
    line: &OrderLineDetails,
    is_first: bool,
) -> Vec<String> {
    let mut values = Vec::new();
    let of_order = |value: String| if is_first { value } else { String::new() };
    let cents = |cents: Option<u64>| cents.unwrap_or(0).to_string();
    if used.charged {
        values.push(cents(line.discount_cents));
        values.push(line.catalog_price_cents.unwrap_or(line.unit_price_cents).to_string());
        values.push(of_order(cents(order.discount_cents)));
        values.push(of_order(cents(order.shipping_cents)));
        values.push(of_order(cents(order.tax_cents)));
        values.push(of_order(order.tax_included.unwrap_or(false).to_string()));
        values.push(of_order(order.total_cents.to_string()));
    }
    if used.currency {
        values.push(order.currency.clone().unwrap_or_default());
    }
    if used.metadata {
        values.push(match is_first && !order.metadata.is_empty() {
            true => serde_json::to_string(&order.metadata).expect("a map of strings is JSON"),
            false => String::new(),
        });
    }
    if used.label {
        values.push(order.label.clone().unwrap_or_default());
    }
    if used.returns {
        values.push(line.returned.unwrap_or(0).to_string());
        values.push(of_order(cents(order.refunded_cents)));
    }
    values
}

/// The remaining part of an export.
struct Export {
    view: Arc<View>,
    collection: Collection,
    /// Of the orders.
    filter: OrderFilter,
    format: Format,
    table: TableWriter,
    /// Of the items, once a table has its header.
    item_columns: ItemColumns,
    after: Option<u64>,
    has_header: bool,
    _permit: OwnedSemaphorePermit,
}

impl Export {
    /// Renders the next chunk. Returns it with the remaining part. May wait for the disk.
    fn next_chunk(mut self) -> pygmy_storage::Result<(Bytes, Option<Self>)> {
        let mut out = RowWriter::new(self.format);
        if !self.has_header && self.format == Format::Csv {
            match self.collection {
                Collection::Items => {
                    self.item_columns = item_columns(self.view.item_fields());
                    out.cells(self.item_columns.names());
                }
                Collection::Orders => {
                    out.cells(order_columns(self.view.state.order_fields()));
                }
            }
        }
        self.has_header = true;
        let next = match self.collection {
            Collection::Items => self.items(&mut out),
            Collection::Orders => self.orders(&mut out)?,
        };
        let chunk = match self.format {
            Format::Csv => self.table.write(out.finish()),
            Format::Ndjson => out.finish(),
        };
        let rest = next.map(|after| Self { after: Some(after), ..self });
        Ok((chunk, rest))
    }

    fn items(&self, out: &mut RowWriter) -> Option<u64> {
        let page = self.view.items(None, self.after, PAGE_LIMIT_MAX);
        for item in &page.rows {
            let mut row = ItemFileRow::from(ItemRow {
                id: item.id,
                title: item.title.to_string(),
                topic: item.topic.to_string(),
                price_cents: item.price_cents,
                stock: Some(item.stock),
            });
            row.sku = item.sku.as_deref().map(str::to_owned);
            let metadata = Some(&item.metadata).filter(|metadata| !metadata.is_empty());
            row.metadata = metadata.map(|metadata| metadata.entries().collect());
            row.backorder_limit = item.backorder_limit.filter(|limit| *limit > 0);
            match self.format {
                Format::Csv => out.cells(self.item_columns.cells(&row)),
                Format::Ndjson => out.row(&row),
            }
        }
        page.next_after
    }

    fn orders(&self, out: &mut RowWriter) -> pygmy_storage::Result<Option<u64>> {
        let page = self.view.orders(&self.filter, self.after, PAGE_LIMIT_MAX)?;
        let used = self.view.state.order_fields();
        let cancelled = self.view.cancellations_of(&page.rows)?;
        for (order, cancelled) in page.rows.iter().zip(cancelled) {
            let amendment = self.view.state.amendment(order.id).map(|found| &**found);
            let order = render::order(order, cancelled.as_deref(), amendment);
            if self.format == Format::Ndjson {
                out.row(&order);
                continue;
            }
            for (line, sold) in (1..).zip(&order.lines) {
                out.row(&OrderRow {
                    order: order.id,
                    status: &order.status,
                    placed_at: &order.placed_at,
                    customer: order.customer.as_deref(),
                    reference: order.reference.as_deref(),
                    line,
                    item: sold.item,
                    title: &sold.title,
                    quantity: sold.quantity,
                    unit_price_cents: sold.unit_price_cents,
                    total_cents: order.total_cents,
                    index: order.index,
                    line_total_cents: sold
                        .total_cents
                        .unwrap_or_else(|| sold.quantity.saturating_mul(sold.unit_price_cents)),
                    others: other_values(used, &order, sold, line == 1),
                });
            }
        }
        Ok(page.next_after)
    }
}

/// Writes a file of items like an export does, with all columns.
#[doc(hidden)]
pub fn write_items(is_csv: bool, rows: &[ItemFileRow]) -> Bytes {
    let mut out = RowWriter::new(if is_csv { Format::Csv } else { Format::Ndjson });
    if !is_csv {
        rows.iter().for_each(|row| out.row(row));
        return out.finish();
    }
    let columns = ItemColumns::without(&[]);
    out.cells(columns.names());
    rows.iter().for_each(|row| out.cells(columns.cells(row)));
    TableWriter::exact().write(out.finish())
}

/// Renders rows to memory.
enum RowWriter {
    Csv(Box<csv::Writer<Vec<u8>>>),
    Ndjson(Vec<u8>),
}

impl RowWriter {
    fn new(format: Format) -> Self {
        match format {
            // Otherwise every chunk would begin with a header.
            Format::Csv => {
                let writer = csv::WriterBuilder::new().has_headers(false).from_writer(Vec::new());
                Self::Csv(Box::new(writer))
            }
            Format::Ndjson => Self::Ndjson(Vec::new()),
        }
    }

    /// Writes a row of a table. NDJSON has none.
    fn cells(&mut self, cells: impl IntoIterator<Item = impl AsRef<str>>) {
        let Self::Csv(writer) = self else { return };
        let written = cells.into_iter().try_for_each(|cell| writer.write_field(cell.as_ref()));
        written
            .and_then(|()| writer.write_record(None::<&[u8]>))
            .expect("a Vec accepts every write, and all rows have the same number of fields");
    }

    fn row(&mut self, row: &impl Serialize) {
        match self {
            Self::Csv(writer) => {
                writer.serialize(row).expect(
                    "a Vec accepts every write, and all rows have the same number of fields",
                );
            }
            Self::Ndjson(bytes) => {
                serde_json::to_writer(&mut *bytes, row)
                    .expect("a row has string keys, and a Vec accepts every write");
                bytes.push(b'\n');
            }
        }
    }

    fn finish(self) -> Bytes {
        match self {
            Self::Csv(writer) => writer.into_inner().expect("a Vec accepts every write").into(),
            Self::Ndjson(bytes) => bytes.into(),
        }
    }
}
