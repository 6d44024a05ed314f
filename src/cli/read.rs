//! Subcommands that read.

use std::collections::BTreeSet;

use pygmy_table::amount;

use super::{
    CommandError, CommandOutput, Exit, amounts,
    args::{Item, Items, Ledger, Orders, Page, ReadNumber, Reading, Reservations, Search},
    show,
};
use crate::{
    api::{Consistency, ItemDetailsPage},
    client::{
        ItemFilter, ItemQuery, LedgerQuery, OrderFilter, OrderQuery, ReservationFilter,
        ReservationQuery, SearchReply,
        request::{GetItems, GetOrder, GetReservation, ListOrders, ListReservations},
    },
};

pub(super) async fn search(args: Search) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    if args.reading.json {
        // The reply of the legacy API, which has one item for each title.
        let items = client.search(&args.topic).await?;
        let exit = if items.is_empty() { Exit::No } else { Exit::Ok };
        return Ok(CommandOutput::json(&SearchReply { items }, exit));
    }
    // Like the legacy API, this needs no leader.
    let client = client.with_consistency(Consistency::Session);
    let items = client.items_of_topic(&args.topic).await?;
    if items.is_empty() {
        let note =
            format!("There are no titles under {:?}; `pygmy topics` lists all topics.", args.topic);
        return Ok(CommandOutput { text: String::new(), note: Some(note), exit: Exit::No });
    }
    let rows = items.into_iter().map(|item| vec![item.id.to_string(), item.title]);
    Ok(CommandOutput::ok(show::table(&["#item", "title"], rows)))
}

pub(super) async fn lookup(args: ReadNumber) -> Result<CommandOutput, CommandError> {
    let found = args.reading.remote.client()?.lookup(args.number).await?;
    let exit = if found.is_some() { Exit::Ok } else { Exit::No };
    match found {
        // As in the legacy API, a missing item is an object without fields.
        None if args.reading.json => Ok(CommandOutput { text: "{}".into(), note: None, exit }),
        Some(item) if args.reading.json => Ok(CommandOutput::json(&item, exit)),
        None => Ok(CommandOutput {
            text: String::new(),
            note: Some(format!("There is no item {}; `pygmy items` lists all.", args.number)),
            exit,
        }),
        Some(item) => Ok(CommandOutput::ok(show::table(
            &["#item", "title", "topic", "#cost", "#stock", "time"],
            [vec![item.item_number, item.title, item.topic, item.cost, item.stock, item.time]],
        ))),
    }
}

pub(super) async fn items(args: Items) -> Result<CommandOutput, CommandError> {
    let Page { limit, cursor } = args.page;
    let query = ItemQuery {
        topic: args.topic,
        q: args.q,
        in_stock: args.in_stock.then_some(true),
        sort: Some(args.sort).filter(|sort| sort != "id"),
        limit: Some(limit.into()),
        cursor,
    };
    let mut filter = ItemFilter::from(query);
    (filter.sku, filter.available_below) = (args.sku, args.available_below);
    filter.active = args.active;
    let client = args.reading.remote.client()?;
    let page = client.items_details(&filter).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&page, Exit::Ok));
    }
    let note = more(page.next_cursor.as_deref());
    let text = show::items(&page.items, amounts::decimals(&client).await?);
    Ok(CommandOutput { text, note, exit: Exit::Ok })
}

pub(super) async fn item(args: Item) -> Result<CommandOutput, CommandError> {
    let Item { numbers, sku: skus, reading } = args;
    let client = reading.remote.client()?;
    let page = match numbers[..] {
        [number] => ItemDetailsPage::new(vec![client.item_details(number).await?], None),
        [] => client.execute(GetItems::with_skus(&skus)).await?,
        _ => client.execute(GetItems::with_ids(numbers.iter().copied())).await?,
    };
    let ids: BTreeSet<_> = page.items.iter().map(|item| &item.id).collect();
    let known: BTreeSet<_> = page.items.iter().filter_map(|item| item.sku.as_ref()).collect();
    let missing = numbers.iter().filter(|number| !ids.contains(number)).map(u64::to_string);
    let missing: Vec<_> =
        missing.chain(skus.iter().filter(|sku| !known.contains(sku)).cloned()).collect();
    let mut output = match (reading.json, numbers.len() + skus.len(), page.items.first()) {
        (true, 2.., _) => CommandOutput::json(&page, Exit::Ok),
        (_, _, None) => CommandOutput::ok(""),
        (true, _, Some(item)) => CommandOutput::json(item, Exit::Ok),
        (false, ..) => {
            CommandOutput::ok(show::whole_items(&page.items, amounts::decimals(&client).await?))
        }
    };
    if !missing.is_empty() {
        let note = format!("There is no item {}; `pygmy items` lists all.", missing.join(", "));
        (output.note, output.exit) = (Some(note), Exit::No);
    }
    Ok(output)
}

pub(super) async fn topics(args: Reading) -> Result<CommandOutput, CommandError> {
    let topics = args.remote.client()?.topics().await?;
    if args.json {
        return Ok(CommandOutput::json(&topics, Exit::Ok));
    }
    let rows = topics.topics.into_iter().map(|row| vec![row.topic, row.items.to_string()]);
    Ok(CommandOutput::ok(show::table(&["topic", "#items"], rows)))
}

pub(super) async fn orders(args: Orders) -> Result<CommandOutput, CommandError> {
    let Page { limit, cursor } = args.page;
    let query = OrderQuery {
        item: args.item,
        customer: args.customer,
        status: args.status,
        from: args.from,
        to: args.to,
        limit: Some(limit.into()),
        cursor,
    };
    let mut filter = OrderFilter::from(query);
    (filter.reference, filter.label) = (args.reference, args.label);
    (filter.newest_first, filter.sku) = (args.newest, args.sku);
    let fulfillment = args.ready.then_some("ready").or(args.waiting.then_some("waiting"));
    filter.fulfillment = fulfillment.map(str::to_owned);
    let page = args.reading.remote.client()?.execute(ListOrders::new(&filter)).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&page, Exit::Ok));
    }
    let note = more(page.next_cursor.as_deref());
    Ok(CommandOutput { text: show::orders(&page.orders), note, exit: Exit::Ok })
}

pub(super) async fn ledger(args: Ledger) -> Result<CommandOutput, CommandError> {
    let Page { limit, cursor } = args.page;
    let query = LedgerQuery { limit: Some(limit.into()), cursor };
    let page = args.reading.remote.client()?.ledger(args.number, &query).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&page, Exit::Ok));
    }
    let note = more(page.next_cursor.as_deref());
    Ok(CommandOutput { text: show::ledger(&page.rows), note, exit: Exit::Ok })
}

pub(super) async fn prices(args: ReadNumber) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let prices = client.prices_details(args.number).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&prices, Exit::Ok));
    }
    let decimals = amounts::decimals(&client).await?;
    let cents = |cents| amount::format(cents, decimals);
    let lowest = prices.lowest_30_days_cents.map_or("not known".into(), cents);
    let rows = prices.prices.into_iter().map(|price| {
        let to = price.to.as_deref().map(show::time).unwrap_or_default();
        vec![cents(price.price_cents), show::time(&price.from), to]
    });
    let table = show::table(&["#price", "from", "to"], rows);
    let mut text = format!("{table}\n");
    if let Some(before) = prices.lowest_before_reduction_cents {
        text += &format!("lowest price of the 30 days before the reduction: {}\n", cents(before));
    }
    Ok(CommandOutput::ok(format!("{text}lowest price of the last 30 days: {lowest}")))
}

pub(super) fn more(cursor: Option<&str>) -> Option<String> {
    cursor.map(|cursor| format!("There are more rows: continue with --cursor {cursor}"))
}

pub(super) async fn order(args: ReadNumber) -> Result<CommandOutput, CommandError> {
    let order = args.reading.remote.client()?.execute(GetOrder::new(args.number)).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&order, Exit::Ok));
    }
    Ok(CommandOutput::ok(show::order(&order)))
}

pub(super) async fn reservation(args: ReadNumber) -> Result<CommandOutput, CommandError> {
    let reservation =
        args.reading.remote.client()?.execute(GetReservation::new(args.number)).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&reservation, Exit::Ok));
    }
    Ok(CommandOutput::ok(show::reservations(&[reservation])))
}

pub(super) async fn reservations(args: Reservations) -> Result<CommandOutput, CommandError> {
    let Page { limit, cursor } = args.page;
    let query = ReservationQuery { status: args.status, limit: Some(limit.into()), cursor };
    let mut filter = ReservationFilter::from(query);
    filter.customer = args.customer;
    let page = args.reading.remote.client()?.execute(ListReservations::new(&filter)).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&page, Exit::Ok));
    }
    let note = more(page.next_cursor.as_deref());
    Ok(CommandOutput { text: show::reservations(&page.reservations), note, exit: Exit::Ok })
}
