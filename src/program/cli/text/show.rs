//! Formats replies as tables.

use std::collections::BTreeSet;

pub(in crate::cli) use super::layout::table;
use pygmy_table::amount::{self, DECIMALS_DEFAULT};

use crate::api::{
    ItemDetails, ItemLocation, LedgerRowDetails, Location, Metadata, OrderDetails, PreviewRow,
    ReservationDetails,
};

/// An amount of a reply that has the field `currency_decimals`.
pub(in crate::cli) fn money(cents: u64, currency_decimals: Option<u8>) -> String {
    amount::format(cents, currency_decimals.unwrap_or(DECIMALS_DEFAULT))
}

/// A time to the second. The space lets it wrap in a narrow column.
pub(in crate::cli) fn time(rfc3339: &str) -> String {
    match rfc3339.split_once('T') {
        Some((date, time)) => {
            format!("{date} {}Z", time.split(['.', 'Z']).next().unwrap_or_default())
        }
        None => rfc3339.to_owned(),
    }
}

/// A table whose rows have cells for `headings` and then for `optional`. An optional column is left
/// out if no row has a value.
pub(in crate::cli) fn sparse_table(
    headings: &[&str],
    optional: &[&str],
    rows: impl Iterator<Item = Vec<String>>,
) -> String {
    let rows: Vec<_> = rows.collect();
    let all = [headings, optional].concat();
    let is_used = |column: &usize| {
        *column < headings.len() || rows.iter().any(|row| !row[*column].is_empty())
    };
    let used: Vec<usize> = (0..all.len()).filter(is_used).collect();
    let headings: Vec<_> = used.iter().map(|column| all[*column]).collect();
    let cells = |row: &Vec<String>| used.iter().map(|at| row[*at].clone()).collect::<Vec<_>>();
    table(&headings, rows.iter().map(cells))
}

/// A heading, and the cell below it for a row.
type Column<'a, T> = (&'a str, &'a dyn Fn(&T) -> String);

/// A [`sparse_table`] with these columns.
fn table_of<T>(rows: &[T], always: &[Column<'_, T>], optional: &[Column<'_, T>]) -> String {
    let (headings, cells): (Vec<_>, Vec<_>) = [always, optional].concat().into_iter().unzip();
    let rows = rows.iter().map(|row| cells.iter().map(|cell| cell(row)).collect());
    sparse_table(&headings[..always.len()], &headings[always.len()..], rows)
}

/// A number; an empty cell for none or 0.
fn units(units: impl Into<Option<u64>>) -> String {
    units.into().filter(|units| *units > 0).map(|units| units.to_string()).unwrap_or_default()
}

/// A value; an empty cell for none.
pub(in crate::cli) fn cell(value: Option<impl ToString>) -> String {
    value.map(|value| value.to_string()).unwrap_or_default()
}

fn switch(is_on: Option<bool>) -> String {
    is_on.map_or("", |is_on| if is_on { "yes" } else { "no" }).to_owned()
}

/// A number for each location of an item that has one, as `main=5 town=3`.
fn by_location(item: &ItemDetails, number: impl Fn(&ItemLocation) -> Option<i128>) -> String {
    let each =
        item.locations.iter().filter_map(|at| Some(format!("{}={}", at.location, number(at)?)));
    each.collect::<Vec<_>>().join(" ")
}

/// A table of items. For a location, it has the units that are available there.
pub(in crate::cli) fn items(items: &[ItemDetails], location: Option<&str>, decimals: u8) -> String {
    let available = |item: &ItemDetails| match location {
        Some(name) if !item.locations.is_empty() || name != "main" => {
            let own = item.locations.iter().find(|at| at.location == name);
            own.map_or(0, |at| at.available.unwrap_or(at.on_hand))
        }
        _ => item.available,
    };
    let has_places = location.is_some() || items.iter().any(|item| !item.locations.is_empty());
    let heading = location.map_or("#available".to_owned(), |name| format!("#available at {name}"));
    let has_committed = items.iter().any(|item| item.committed > Some(0));
    let always: &[Column<'_, ItemDetails>] = &[
        ("#item", &|item| item.id.to_string()),
        ("title", &|item| item.title.clone()),
        ("topic", &|item| item.topic.clone()),
        ("#price", &|item| amount::format(item.price_cents, decimals)),
        (&heading, &|item| available(item).to_string()),
        ("#version", &|item| item.version.to_string()),
    ];
    let optional: &[Column<'_, ItemDetails>] = &[
        ("sku", &|item| item.sku.clone().unwrap_or_default()),
        ("#on hand", &|item| if has_committed { item.stock.to_string() } else { String::new() }),
        ("#committed", &|item| units(item.committed)),
        ("active", &|item| switch(item.active)),
        ("track stock", &|item| switch(item.track_stock)),
        ("requires shipping", &|item| switch(item.requires_shipping)),
        ("#reorder point", &|item| cell(item.reorder_point)),
        ("#incoming", &|item| units(item.incoming)),
        ("#unbooked", &|item| units(item.unbooked)),
        ("#withheld", &|item| units(item.withheld)),
        ("on hand at", &|item| match item.locations.is_empty() {
            true if has_places && item.stock > 0 => format!("main={}", item.stock),
            _ => by_location(item, |at| Some(i128::from(at.on_hand) - i128::from(at.unbooked))),
        }),
        ("bound at", &|item| by_location(item, |at| (at.bound > 0).then_some(at.bound.into()))),
        ("refill from", &|item| {
            by_location(item, |at| (at.refill > 0).then_some(at.refill.into()))
        }),
    ];
    table_of(items, always, optional)
}

/// A table of items with all their fields.
pub(in crate::cli) fn whole_items(items: &[ItemDetails], decimals: u8) -> String {
    let always: &[Column<'_, ItemDetails>] = &[
        ("#item", &|item| item.id.to_string()),
        ("title", &|item| item.title.clone()),
        ("topic", &|item| item.topic.clone()),
        ("#price", &|item| amount::format(item.price_cents, decimals)),
        ("#on hand", &|item| item.stock.to_string()),
        ("#reserved", &|item| item.reserved.to_string()),
        ("#available", &|item| item.available.to_string()),
        ("#version", &|item| item.version.to_string()),
        ("created at", &|item| time(&item.created_at)),
        ("updated at", &|item| time(&item.updated_at)),
        ("sku", &|item| item.sku.clone().unwrap_or_default()),
    ];
    let optional: &[Column<'_, ItemDetails>] = &[
        ("#committed", &|item| units(item.committed)),
        ("#backorder limit", &|item| units(item.backorder_limit)),
        ("#backordered", &|item| units(item.backordered)),
        ("#customer limit", &|item| units(item.customer_limit)),
        ("active", &|item| switch(item.active)),
        ("track stock", &|item| switch(item.track_stock)),
        ("metadata", &|item| entries(&item.metadata)),
        ("requires shipping", &|item| switch(item.requires_shipping)),
        ("#reorder point", &|item| cell(item.reorder_point)),
        ("#unbooked", &|item| units(item.unbooked)),
        ("#withheld", &|item| units(item.withheld)),
        ("#incoming", &|item| units(item.incoming)),
        ("codes", &|item| item.codes.join("\n")),
    ];
    let table = table_of(items, always, optional);
    match items.iter().all(|item| item.locations.is_empty()) {
        true => table,
        false => format!("{table}\n{}", item_locations(items)),
    }
}

fn item_locations(items: &[ItemDetails]) -> String {
    let rows = items.iter().flat_map(|item| {
        item.locations.iter().map(move |at| {
            vec![
                item.id.to_string(),
                at.location.clone(),
                switch(Some(at.pooled)),
                at.on_hand.to_string(),
                units(at.unbooked),
                units(at.safety_stock),
                units(at.minimum),
                units(at.bound),
                cell(at.available),
            ]
        })
    });
    sparse_table(
        &["#item", "location", "pooled", "#on hand"],
        &["#unbooked", "#safety stock", "#minimum", "#bound", "#available"],
        rows,
    )
}

/// A table of locations.
pub(in crate::cli) fn locations(locations: &[Location]) -> String {
    let rows = locations.iter().map(|one| {
        let [found, pending] =
            [one.withhold_found, one.pending].map(|is_on| switch(is_on.then_some(true)));
        vec![one.name.clone(), switch(Some(one.pooled)), cell(one.title.as_ref()), found, pending]
    });
    sparse_table(&["location", "pooled"], &["title", "withhold found", "pending"], rows)
}

/// Metadata as `colour=red`, with an entry on each line.
fn entries(metadata: &Metadata) -> String {
    let entries: Vec<_> = metadata.iter().map(|(key, value)| format!("{key}={value}")).collect();
    entries.join("\n")
}

/// A table of rows of an import, as they would be stored.
pub(in crate::cli) fn preview(rows: &[PreviewRow], currency_decimals: Option<u8>) -> String {
    let price = |cents| money(cents, currency_decimals);
    let always: &[Column<'_, PreviewRow>] = &[
        ("#item", &|row| cell(row.id)),
        ("title", &|row| row.title.clone().unwrap_or_default()),
        ("topic", &|row| row.topic.clone().unwrap_or_default()),
        ("#price", &|row| row.price_cents.map(price).unwrap_or_default()),
        ("#stock", &|row| cell(row.stock)),
        ("sku", &|row| row.sku.clone().unwrap_or_default()),
    ];
    let optional: &[Column<'_, PreviewRow>] = &[
        ("#backorder limit", &|row| cell(row.backorder_limit)),
        ("metadata", &|row| row.metadata.as_ref().map(entries).unwrap_or_default()),
        ("active", &|row| switch(row.active)),
        ("track stock", &|row| switch(row.track_stock)),
        ("#customer limit", &|row| cell(row.customer_limit)),
        ("requires shipping", &|row| switch(row.requires_shipping)),
        ("#reorder point", &|row| cell(row.reorder_point)),
        ("codes", &|row| row.codes.as_deref().unwrap_or_default().join("\n")),
    ];
    table_of(rows, always, optional)
}

/// Columns of [`orders`] that are left out if no order has a value.
const OPTIONAL_COLUMNS: [&str; 25] = [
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
    "#cancel refund",
    "#line",
    "sku",
    "#line tax",
    "fulfillment",
    "#waiting",
    "#shipped",
    "#to ship",
    "#cancelled",
    "already sold",
    "actor",
    "channel",
    "happened at",
    "location",
    "pickup location",
];

/// A table of orders, with a row for each line of an order.
pub(in crate::cli) fn orders(orders: &[OrderDetails]) -> String {
    let headings =
        ["#order", "#item", "title", "#quantity", "#price", "#total", "status", "placed at"];
    sparse_table(&headings, &OPTIONAL_COLUMNS, orders.iter().flat_map(order_rows))
}

/// A table of one order, and tables of its later changes.
pub(in crate::cli) fn order(order: &OrderDetails) -> String {
    let lines = orders(std::slice::from_ref(order));
    let tables = [Some(lines), shipments(order), refunds(order)];
    tables.into_iter().flatten().collect::<Vec<_>>().join("\n")
}

/// The returns, refunds and cancellations, if one has an actor, a place or a time of its own.
fn refunds(order: &OrderDetails) -> Option<String> {
    let mut has_source = false;
    let mut row =
        |id: &str, at: &str, cents, [reference, actor, happened, place]: [&Option<String>; 4]| {
            has_source |= actor.is_some() || happened.is_some() || place.is_some();
            vec![
                id.to_owned(),
                time(at),
                money(cents, order.currency_decimals),
                cell(reference.as_ref()),
                cell(actor.as_ref()),
                cell(happened.as_deref().map(time)),
                cell(place.as_ref()),
            ]
        };
    let mut rows = Vec::new();
    for one in &order.returns {
        let fact = [&one.reference, &one.actor, &one.happened_at, &one.location];
        rows.push(row(&one.id, &one.returned_at, one.refund_cents, fact));
    }
    if let Some(at) = &order.cancelled_at {
        let fact = [&order.cancel_reference, &order.cancel_actor, &order.cancel_happened_at, &None];
        rows.push(row("cancellation", at, order.cancel_refund_cents.unwrap_or(0), fact));
    }
    let optional = ["reference", "actor", "happened at", "location"];
    has_source.then(|| sparse_table(&["refund", "at", "#amount"], &optional, rows.into_iter()))
}

fn shipments(order: &OrderDetails) -> Option<String> {
    let mut shipments: Vec<_> = order.shipments.iter().chain(&order.shipments_taken_back).collect();
    shipments.sort_by_key(|shipment| shipment.index);
    if shipments.is_empty() {
        return None;
    }
    let rows = shipments.iter().flat_map(|shipment| {
        shipment.lines.iter().map(move |line| {
            vec![
                time(&shipment.shipped_at),
                line.item.to_string(),
                line.quantity.to_string(),
                shipment.reference.clone().unwrap_or_default(),
                shipment.index.to_string(),
                shipment.taken_back_at.as_deref().map(time).unwrap_or_default(),
                cell(shipment.actor.as_ref()),
                cell(shipment.happened_at.as_deref().map(time)),
                cell(shipment.location.as_ref()),
            ]
        })
    });
    let optional = ["reference", "#shipment", "taken back at", "actor", "happened at", "location"];
    Some(sparse_table(&["shipped at", "#item", "#quantity"], &optional, rows))
}

/// The rows of an order, with values for the [`OPTIONAL_COLUMNS`], too.
fn order_rows(order: &OrderDetails) -> impl Iterator<Item = Vec<String>> {
    // Only a position can name a line whose item is in another one, too.
    let items: BTreeSet<_> = order.lines.iter().map(|line| line.item).collect();
    let needs_positions = items.len() < order.lines.len();
    order.lines.iter().enumerate().map(move |(place, line)| {
        // Fields of the order appear only in its first row.
        let first = |text: String| if place == 0 { text } else { String::new() };
        let is_unknown = line.sku.as_ref().is_some_and(|sku| order.unknown_skus.contains(sku));
        // The system of a channel order keeps its money.
        let cents = |cents| match order.stock_only {
            true => "unpriced".to_owned(),
            false => money(cents, order.currency_decimals),
        };
        let amount = |amount: Option<u64>| amount.map(cents).unwrap_or_default();
        vec![
            first(order.id.to_string()),
            line.item.to_string(),
            if is_unknown { "UNKNOWN SKU, not booked".to_owned() } else { line.title.clone() },
            line.quantity.to_string(),
            cents(line.unit_price_cents),
            first(cents(order.total_cents)),
            first(order.status.clone()),
            first(time(&order.placed_at)),
            first(order.customer.clone().unwrap_or_default()),
            first(order.reference.clone().unwrap_or_default()),
            amount(line.total_cents),
            first(amount(order.discount_cents)),
            first(amount(order.shipping_cents)),
            first(amount(order.tax_cents)),
            first(order.currency.clone().unwrap_or_default()),
            first(order.label.clone().unwrap_or_default()),
            units(line.returned),
            first(amount(order.refunded_cents)),
            first(amount(order.cancel_refund_cents)),
            if needs_positions { place.to_string() } else { String::new() },
            line.sku.clone().unwrap_or_default(),
            amount(line.tax_cents),
            first(order.fulfillment.clone().unwrap_or_default()),
            units(line.backordered),
            units(line.shipped),
            units(line.to_ship),
            units(line.cancelled),
            first(switch(order.already_sold.then_some(true))),
            first(cell(order.actor.as_ref())),
            first(cell(order.channel.as_ref())),
            first(cell(order.happened_at.as_deref().map(time))),
            first(cell(order.location.as_ref())),
            first(cell(order.pickup_location.as_ref())),
        ]
    })
}

/// A table of reservations, with a row for each line of a reservation.
pub(in crate::cli) fn reservations(reservations: &[ReservationDetails]) -> String {
    let rows = reservations.iter().flat_map(|reservation| {
        reservation.lines.iter().enumerate().map(|(place, line)| {
            let first = |text: String| if place == 0 { text } else { String::new() };
            let cents = |cents| money(cents, reservation.currency_decimals);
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
                first(reservation.reference.clone().unwrap_or_default()),
                units(line.backordered),
                units(line.short),
                first(cell(reservation.actor.as_ref())),
                first(cell(reservation.channel.as_ref())),
                first(cell(reservation.pickup_location.as_ref())),
            ]
        })
    });
    sparse_table(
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
        &["reference", "#waiting", "#short", "actor", "channel", "pickup location"],
        rows,
    )
}

/// A table of the stock changes of an item.
pub(in crate::cli) fn ledger(rows: &[LedgerRowDetails]) -> String {
    let row = |row: &LedgerRowDetails| {
        vec![
            row.index.to_string(),
            time(&row.at),
            format!("{:+}", row.delta),
            row.reason.clone(),
            row.order.map(|id| id.to_string()).unwrap_or_default(),
            row.reference.clone().unwrap_or_default(),
            cell(row.actor.as_ref()),
            cell(row.channel.as_ref()),
            cell(row.happened_at.as_deref().map(time)),
            cell(row.location.as_ref()),
            cell(row.other_location.as_ref()),
            cell(row.note.as_ref()),
        ]
    };
    let headings = ["#index", "at", "#units", "reason", "#order", "reference"];
    let optional = ["actor", "channel", "happened at", "location", "other location", "note"];
    sparse_table(&headings, &optional, rows.iter().map(row))
}

pub(in crate::cli) fn more(cursor: Option<&str>) -> Option<String> {
    cursor.map(|cursor| format!("There are more rows: continue with --cursor {cursor}"))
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
