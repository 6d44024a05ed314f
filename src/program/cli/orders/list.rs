//! `pygmy orders`: a page of orders, the counts of the open ones, and a pick list.

use std::collections::BTreeMap;

use crate::{
    api::{OpenOrderGroup, OrderDetailsPage, PAGE_LIMIT_MAX},
    cli::{
        CommandError, CommandOutput, Exit,
        args::{ItemName, Orders},
        text::show::{self, cell, more},
    },
    client::{
        Client, OrderFilter, OrderQuery,
        request::{GetOpenOrders, ListOrders},
    },
};

const WITHOUT_VOID_ORDERS: &str = "This list leaves out orders that their shops have cancelled. \
                                   `pygmy orders --cancelled` has them, too.";

pub(in crate::cli) async fn orders(args: Orders) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let (is_json, is_pick_list) = (args.reading.json, args.pick_list);
    let mut filter = filter_of(args);
    if is_pick_list {
        return pick_list(&client, filter).await;
    }
    let page = first_matches(&client, &mut filter).await?;
    if is_json {
        return Ok(CommandOutput::json(&page, Exit::Ok));
    }
    let by_status = filter.query.status.as_deref() == Some("cancelled");
    let notes = [
        more(page.next_cursor.as_deref()),
        by_status.then(|| WITHOUT_VOID_ORDERS.to_owned()),
        about_open(&client, &filter).await,
    ];
    let note = notes.into_iter().flatten().reduce(|first, second| format!("{first}\n{second}"));
    Ok(CommandOutput { text: show::orders(&page.orders), note, exit: Exit::Ok })
}

fn filter_of(args: Orders) -> OrderFilter {
    let (item, sku) = match args.item {
        Some(ItemName::Number(number)) => (Some(number), None),
        Some(ItemName::Sku(sku)) => (None, Some(sku)),
        None => (None, args.sku),
    };
    let mut filter = OrderFilter::from(OrderQuery {
        item,
        customer: args.customer,
        status: args.status,
        from: args.from,
        to: args.to,
        limit: Some(args.page.limit.into()),
        cursor: args.page.cursor,
    });
    (filter.reference, filter.label) = (args.reference, args.label);
    (filter.newest_first, filter.sku) = (args.newest, sku);
    let states = [
        (args.open, "open"),
        (args.to_ship, "to_ship"),
        (args.to_collect, "to_collect"),
        (args.ready, "ready"),
        (args.waiting, "waiting"),
    ];
    filter.fulfillment = states.into_iter().find(|(is_set, _)| *is_set).map(|(_, it)| it.into());
    (filter.customer_contains, filter.time_zone) = (args.customer_contains, args.time_zone);
    (filter.source, filter.pickup_location) = (args.source.into(), args.pickup_location);
    (filter.unknown_sku, filter.shop_number) = (args.unknown_sku, args.shop_number);
    (filter.sold_from, filter.sold_to) = (args.sold_from, args.sold_to);
    filter.fulfillment_location = args.fulfillment_location;
    filter.cancelled = args.cancelled.then_some(true);
    filter
}

/// The first page with an order. An empty one would look as if no order matched.
pub(super) async fn first_matches(
    client: &Client,
    filter: &mut OrderFilter,
) -> Result<OrderDetailsPage, CommandError> {
    loop {
        let page = client.execute(ListOrders::new(filter)).await?;
        if !page.orders.is_empty() || page.next_cursor.is_none() {
            return Ok(page);
        }
        filter.query.cursor = page.next_cursor;
    }
}

/// The counts of the open orders, or for `--ready` of those that it leaves out.
async fn about_open(client: &Client, filter: &OrderFilter) -> Option<String> {
    let state = filter.fulfillment.as_deref().filter(|it| ["open", "ready"].contains(it))?;
    // The list is complete without this note.
    let groups = client.execute(GetOpenOrders::new()).await.ok()?.groups;
    if state == "ready" {
        let note = "This list leaves out channel orders. `pygmy orders --to-ship` has them, too.";
        let has_channels =
            groups.iter().any(|it| it.fulfillment == "to_ship" && it.channel.is_some());
        return (has_channels && filter.pickup_location.is_none()).then(|| note.to_owned());
    }
    let row = |group: &OpenOrderGroup| {
        vec![
            group.fulfillment.replace('_', " "),
            group.fulfillment_location.clone(),
            group.orders.to_string(),
            show::time(&group.oldest_at),
            cell(group.channel.as_ref()),
        ]
    };
    let headings = ["all open orders", "location", "#orders", "oldest"];
    (!groups.is_empty())
        .then(|| show::sparse_table(&headings, &["channel"], groups.iter().map(row)))
}

/// What a packer fetches of one item.
#[derive(Default)]
struct Pick {
    units: u64,
    orders: Vec<String>,
}

/// The orders in a row of the pick list, which must fit on a page.
const NAMED_ORDERS_MAX: usize = 3;

fn show_orders(orders: &[String]) -> String {
    match orders.split_at_checked(NAMED_ORDERS_MAX) {
        Some((first, rest @ [_, ..])) => format!("{} and {} more", first.join(", "), rest.len()),
        _ => orders.join(", "),
    }
}

async fn pick_list(
    client: &Client,
    mut filter: OrderFilter,
) -> Result<CommandOutput, CommandError> {
    filter.query.limit = Some(PAGE_LIMIT_MAX);
    let mut picks: BTreeMap<(Option<String>, String), Pick> = BTreeMap::new();
    loop {
        let page = client.execute(ListOrders::new(&filter)).await?;
        for order in page.orders {
            let name = order.reference.unwrap_or_else(|| order.id.to_string());
            for line in order.lines {
                let units = line.to_ship.unwrap_or(0).saturating_sub(line.backordered.unwrap_or(0));
                if units > 0 {
                    let pick = picks.entry((line.sku, line.title)).or_default();
                    pick.units += units;
                    pick.orders.push(format!("{name} ({units})"));
                }
            }
        }
        filter.query.cursor = page.next_cursor;
        if filter.query.cursor.is_none() {
            break;
        }
    }
    let rows = picks.into_iter().map(|((sku, title), pick)| {
        vec![cell(sku), title, pick.units.to_string(), show_orders(&pick.orders)]
    });
    Ok(CommandOutput::ok(show::sparse_table(&["sku", "title", "#units", "orders"], &[], rows)))
}
