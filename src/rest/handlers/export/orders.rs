//! The export of orders. A table has a row for each order line.

use std::{collections::VecDeque, ops::Range};

use pygmy_client::api::{OrderDetails, OrderLineDetails};
use pygmy_storage::{
    model::{Currency, FullOrder, LogTimeMs, SourceFilter, UsedFields},
    query::{OrderFilter, OrderListing, View},
};
use serde::Serialize;

use super::{Source, row_writer::RowWriter, source_columns};
use crate::render;

/// The orders that are read at once: as many as the history unpacks together.
const PAGE_ORDERS: usize = 256;
/// A chunk ends with the order that reaches this size.
const CHUNK_BYTES: usize = 256 * 1024;

/// The orders that are not exported yet.
pub(super) struct Orders {
    listing: OrderListing,
    /// The rest of the page that was read last.
    page: VecDeque<FullOrder>,
    /// The start of the next page.
    after: Option<u64>,
}

impl Orders {
    pub(super) fn new(period_ms: Range<LogTimeMs>, source: SourceFilter) -> Self {
        let mut listing = OrderListing::from(OrderFilter {
            from_ms: Some(period_ms.start),
            to_ms: Some(period_ms.end),
            ..OrderFilter::default()
        });
        listing.source = source;
        Self { listing, page: VecDeque::new(), after: None }
    }
}

impl Source for Orders {
    fn begin(&mut self, view: &View, out: &mut RowWriter) {
        let columns = order_columns(view.state.order_fields(), view.state.has_cancellations());
        out.cells(columns.iter().chain(source_columns(view)));
    }

    fn write_rows(&mut self, view: &View, out: &mut RowWriter) -> pygmy_storage::Result<bool> {
        if self.page.is_empty() {
            let page = view.list_orders(&self.listing, self.after, PAGE_ORDERS)?;
            (self.page, self.after) = (page.rows.into(), page.next_after);
        }
        let used =
            (view.state.order_fields(), view.state.has_cancellations(), source_columns(view).len());
        while out.bytes() < CHUNK_BYTES
            && let Some(row) = self.page.pop_front()
        {
            let order = render::order(&row);
            match out.is_csv() {
                true => write_lines(&order, used, out),
                false => out.row(&order),
            }
        }
        Ok(!self.page.is_empty() || self.after.is_some())
    }
}

fn write_lines(order: &OrderDetails, used: (UsedFields, bool, usize), out: &mut RowWriter) {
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
            others: other_values(used, order, sold, line == 1),
        });
    }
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

/// The columns of a file of orders.
fn order_columns(used: UsedFields, has_cancellations: bool) -> Vec<&'static str> {
    let mut columns = ORDER_COLUMNS.to_vec();
    if used.charged {
        columns.extend(CHARGED_COLUMNS);
    }
    columns.extend(used.currency.then_some("currency"));
    columns.extend(used.currency_decimals.then_some("currency_decimals"));
    columns.extend(used.metadata.then_some("metadata"));
    columns.extend(used.label.then_some("label"));
    if used.returns {
        columns.extend(["returned", "refunded_cents"]);
    }
    if has_cancellations {
        columns.extend(["cancelled_at", "cancel_refund_cents"]);
    }
    columns.extend(used.sku.then_some("sku"));
    columns.extend(used.line_tax.then_some("line_tax_cents"));
    if used.fulfillment {
        columns.extend(["fulfillment", "shipped", "backordered"]);
    }
    columns.extend(used.returns.then_some("returns"));
    if has_cancellations {
        columns.extend(["cancel_tax_cents", "cancel_reason"]);
    }
    columns.extend(used.cancelled_units.then_some("cancelled_units"));
    columns
}

/// The values of an order line for the columns after those of [`ORDER_COLUMNS`].
fn other_values(
    (used, has_cancellations, source_cells): (UsedFields, bool, usize),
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
    if used.currency_decimals {
        values.push(order.currency_decimals.unwrap_or(Currency::DECIMALS_DEFAULT).to_string());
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
    if has_cancellations {
        values.push(order.cancelled_at.clone().unwrap_or_default());
        values.push(of_order(cents(order.cancel_refund_cents)));
    }
    if used.sku {
        values.push(line.sku.clone().unwrap_or_default());
    }
    if used.line_tax {
        values.push(line.tax_cents.map(|cents| cents.to_string()).unwrap_or_default());
    }
    if used.fulfillment {
        values.push(order.fulfillment.clone().unwrap_or_default());
        values.extend([line.shipped, line.backordered].map(|units| units.unwrap_or(0).to_string()));
    }
    if used.returns {
        values.push(match is_first && !order.returns.is_empty() {
            true => serde_json::to_string(&order.returns).expect("the types of the API are JSON"),
            false => String::new(),
        });
    }
    if has_cancellations {
        values.push(of_order(cents(order.cancel_tax_cents)));
        values.push(of_order(order.cancel_reason.clone().unwrap_or_default()));
    }
    values.extend(used.cancelled_units.then(|| line.cancelled.unwrap_or(0).to_string()));
    let source = [&order.actor, &order.channel, &order.happened_at, &order.location];
    values.extend(source[..source_cells].iter().map(|&text| text.clone().unwrap_or_default()));
    values
}
