//! Formats replies as tables.

pub(super) use super::layout::table;
use pygmy_table::amount::cents;

use crate::api::{ItemDetails, LedgerRow, Metadata, OrderDetails, PreviewRow, ReservationDetails};

/// A time to the second. The space lets it wrap in a narrow column.
pub(super) fn time(rfc3339: &str) -> String {
    match rfc3339.split_once('T') {
        Some((date, time)) => {
            format!("{date} {}Z", time.split(['.', 'Z']).next().unwrap_or_default())
        }
        None => rfc3339.to_owned(),
    }
}

/// A table of items. The SKUs are left out if there are none.
pub(super) fn items(items: &[ItemDetails]) -> String {
    let has_skus = items.iter().any(|item| item.sku.is_some());
    let row = |item: &ItemDetails| {
        let mut row = vec![
            item.id.to_string(),
            item.title.clone(),
            item.topic.clone(),
            cents(item.price_cents),
            item.available.to_string(),
            item.version.to_string(),
        ];
        row.extend(has_skus.then(|| item.sku.clone().unwrap_or_default()));
        row
    };
    let mut headings = vec!["#item", "title", "topic", "#price", "#available", "#version"];
    headings.extend(has_skus.then_some("sku"));
    table(&headings, items.iter().map(row))
}

/// A table of one item with all its fields.
pub(super) fn item(item: &ItemDetails) -> String {
    let mut row = vec![
        item.id.to_string(),
        item.title.clone(),
        item.topic.clone(),
        cents(item.price_cents),
        item.stock.to_string(),
        item.reserved.to_string(),
        item.available.to_string(),
        item.version.to_string(),
        time(&item.created_at),
        time(&item.updated_at),
        item.sku.clone().unwrap_or_default(),
    ];
    let mut headings = vec![
        "#item",
        "title",
        "topic",
        "#price",
        "#stock",
        "#reserved",
        "#available",
        "#version",
        "created at",
        "updated at",
        "sku",
    ];
    let units = |units: u64| if units == 0 { String::new() } else { units.to_string() };
    // Most items have none of these.
    for (heading, text) in [
        ("#backorder limit", units(item.backorder_limit)),
        ("#backordered", units(item.backordered)),
        ("metadata", entries(&item.metadata)),
    ] {
        if !text.is_empty() {
            headings.push(heading);
            row.push(text);
        }
    }
    table(&headings, [row])
}

/// Metadata as `colour=red`, with an entry on each line.
fn entries(metadata: &Metadata) -> String {
    let entries: Vec<_> = metadata.iter().map(|(key, value)| format!("{key}={value}")).collect();
    entries.join("\n")
}

/// A table of rows of an import, as they would be stored.
pub(super) fn preview(rows: &[PreviewRow]) -> String {
    let mut headings = vec!["#item", "title", "topic", "#price", "#stock", "sku"];
    // Only JSON can have these.
    let has_more = rows.iter().any(|row| row.backorder_limit.is_some() || row.metadata.is_some());
    if has_more {
        headings.extend(["#backorder limit", "metadata"]);
    }
    let number = |number: Option<u64>| number.map(|number| number.to_string()).unwrap_or_default();
    let rows = rows.iter().map(|row| {
        let mut cells = vec![
            number(row.id),
            row.title.clone().unwrap_or_default(),
            row.topic.clone().unwrap_or_default(),
            row.price_cents.map(cents).unwrap_or_default(),
            number(row.stock),
            row.sku.clone().unwrap_or_default(),
        ];
        if has_more {
            cells.push(number(row.backorder_limit));
            cells.push(row.metadata.as_ref().map(entries).unwrap_or_default());
        }
        cells
    });
    table(&headings, rows)
}

/// Columns of [`orders`] that are left out if no order has a value.
const OPTIONAL_COLUMNS: [&str; 10] = [
    "customer",
    "reference",
    "#line total",
    "#discount",
    "#shipping",
    "#tax",
    "currency",
    "label",
    "#returned",
    "#refunded",
];

/// A table of orders, with a row for each line of an order.
pub(super) fn orders(orders: &[OrderDetails]) -> String {
    let rows: Vec<_> = orders.iter().flat_map(order_rows).collect();
    let is_used = |column: &usize| rows.iter().any(|(_, optional)| !optional[*column].is_empty());
    let used: Vec<usize> = (0..OPTIONAL_COLUMNS.len()).filter(is_used).collect();
    let mut headings =
        vec!["#order", "#item", "title", "#quantity", "#price", "#total", "status", "placed at"];
    headings.extend(used.iter().map(|column| OPTIONAL_COLUMNS[*column]));
    let rows = rows.iter().map(|(row, optional)| {
        let optional = used.iter().map(|column| optional[*column].clone());
        row.iter().cloned().chain(optional).collect::<Vec<String>>()
    });
    table(&headings, rows)
}

/// The rows of an order, each with its values for the [`OPTIONAL_COLUMNS`].
fn order_rows(order: &OrderDetails) -> impl Iterator<Item = (Vec<String>, [String; 10])> {
    order.lines.iter().enumerate().map(move |(place, line)| {
        // Fields of the order appear only in its first row.
        let first = |text: String| if place == 0 { text } else { String::new() };
        let amount = |amount: Option<u64>| amount.map(cents).unwrap_or_default();
        let row = vec![
            first(order.id.to_string()),
            line.item.to_string(),
            line.title.clone(),
            line.quantity.to_string(),
            cents(line.unit_price_cents),
            first(cents(order.total_cents)),
            first(order.status.clone()),
            first(time(&order.placed_at)),
        ];
        let optional = [
            first(order.customer.clone().unwrap_or_default()),
            first(order.reference.clone().unwrap_or_default()),
            amount(line.total_cents),
            first(amount(order.discount_cents)),
            first(amount(order.shipping_cents)),
            first(amount(order.tax_cents)),
            first(order.currency.clone().unwrap_or_default()),
            first(order.label.clone().unwrap_or_default()),
            line.returned.map(|units| units.to_string()).unwrap_or_default(),
            first(amount(order.refunded_cents)),
        ];
        (row, optional)
    })
}

/// A table of reservations, with a row for each line of a reservation.
pub(super) fn reservations(reservations: &[ReservationDetails]) -> String {
    let rows = reservations.iter().flat_map(|reservation| {
        reservation.lines.iter().enumerate().map(|(place, line)| {
            let first = |text: String| if place == 0 { text } else { String::new() };
            vec![
                first(reservation.id.to_string()),
                line.item.to_string(),
                line.title.clone(),
                line.quantity.to_string(),
                cents(line.unit_price_cents),
                first(cents(reservation.total_cents)),
                first(reservation.status.clone()),
                first(reservation.order.map(|id| id.to_string()).unwrap_or_default()),
                first(reservation.customer.clone().unwrap_or_default()),
                first(time(&reservation.expires_at)),
            ]
        })
    });
    table(
        &[
            "#reservation",
            "#item",
            "title",
            "#quantity",
            "#price",
            "#total",
            "status",
            "#order",
            "customer",
            "expires at",
        ],
        rows,
    )
}

/// A table of the stock changes of an item.
pub(super) fn ledger(rows: &[LedgerRow]) -> String {
    let row = |row: &LedgerRow| {
        vec![
            row.index.to_string(),
            time(&row.at),
            format!("{:+}", row.delta),
            row.reason.clone(),
            row.order.map(|id| id.to_string()).unwrap_or_default(),
            row.reference.clone().unwrap_or_default(),
        ]
    };
    let headings = ["#index", "at", "#units", "reason", "#order", "reference"];
    table(&headings, rows.iter().map(row))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_shown_to_the_second() {
        assert_eq!(time("2026-12-23T12:53:49.578Z"), "2026-12-23 12:53:49Z");
        assert_eq!(time("2026-12-23T12:53:49Z"), "2026-12-23 12:53:49Z");
        assert_eq!(time("now"), "now");
    }
}
