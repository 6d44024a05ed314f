//! Subcommands that read.

use pygmy_table::amount;

use super::{
    CommandError, CommandOutput, Exit, amounts,
    args::{
        Item, ItemName, Items, Ledger, Orders, Page, ReadItem, ReadNumber, Reading, Reservations,
        Search, parse_time,
    },
    named_items, show,
};
use crate::{
    api::{Consistency, ItemDetailsPage},
    client::{
        ClientError, ItemFilter, ItemQuery, LedgerQuery, OrderFilter, OrderQuery,
        ReservationFilter, ReservationQuery, SearchReply,
        request::{GetOrder, GetReservation, ListOrders, ListReservations},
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
    let mut items = client.items_of_topic(&args.topic).await?;
    let mut note = None;
    if items.is_empty() {
        let query = ItemQuery { q: Some(args.topic.clone()), ..ItemQuery::default() };
        let page = match client.items_details(&ItemFilter::from(query)).await {
            // A topic can have more words than a search.
            Err(ClientError::Refused(problem)) if problem.status == 400 => {
                ItemDetailsPage::default()
            }
            page => page?,
        };
        note =
            page.next_cursor.map(|_| "There are more titles; `pygmy items --q` lists all.".into());
        items = page.items;
    }
    if items.is_empty() {
        let note =
            format!("There are no titles under {:?}; `pygmy topics` lists all topics.", args.topic);
        return Ok(CommandOutput { text: String::new(), note: Some(note), exit: Exit::No });
    }
    let rows = items.into_iter().map(|item| vec![item.id.to_string(), item.title]);
    Ok(CommandOutput { text: show::table(&["#item", "title"], rows), note, exit: Exit::Ok })
}

pub(super) async fn lookup(args: ReadItem) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let found = match named_items::find(&client, &args.item).await? {
        Some(number) => client.lookup(number).await?,
        None => None,
    };
    let exit = if found.is_some() { Exit::Ok } else { Exit::No };
    match found {
        // As in the legacy API, a missing item is an object without fields.
        None if args.reading.json => Ok(CommandOutput { text: "{}".into(), note: None, exit }),
        Some(item) if args.reading.json => Ok(CommandOutput::json(&item, exit)),
        None => Ok(CommandOutput {
            text: String::new(),
            note: Some(named_items::missing(&[args.item])),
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
    let Item { items: mut names, sku: skus, reading } = args;
    names.extend(skus.into_iter().map(ItemName::Sku));
    let client = reading.remote.client()?;
    let page = match names[..] {
        [ItemName::Number(number)] => {
            ItemDetailsPage::new(vec![client.item_details(number).await?], None)
        }
        _ => named_items::read(&client, &names).await?,
    };
    let mut output = match (reading.json, names.len(), page.items.first()) {
        (true, 2.., _) => CommandOutput::json(&page, Exit::Ok),
        (_, _, None) => CommandOutput::ok(""),
        (true, _, Some(item)) => CommandOutput::json(item, Exit::Ok),
        (false, ..) => {
            CommandOutput::ok(show::whole_items(&page.items, amounts::decimals(&client).await?))
        }
    };
    names.retain(|name| named_items::number_in(&page, name).is_none());
    if !names.is_empty() {
        (output.note, output.exit) = (Some(named_items::missing(&names)), Exit::No);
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
    let (item, sku) = match args.item {
        Some(ItemName::Number(number)) => (Some(number), None),
        Some(ItemName::Sku(sku)) => (None, Some(sku)),
        None => (None, args.sku),
    };
    // Servers of the first release take no dates.
    let time = |text: String| match args.time_zone {
        Some(_) => text,
        None => parse_time(&text).unwrap_or(text),
    };
    let query = OrderQuery {
        item,
        customer: args.customer,
        status: args.status,
        from: args.from.map(time),
        to: args.to.map(time),
        limit: Some(limit.into()),
        cursor,
    };
    let mut filter = OrderFilter::from(query);
    (filter.reference, filter.label) = (args.reference, args.label);
    (filter.newest_first, filter.sku) = (args.newest, sku);
    let fulfillment = args.ready.then_some("ready").or(args.waiting.then_some("waiting"));
    filter.fulfillment = fulfillment.map(str::to_owned);
    (filter.customer_contains, filter.time_zone) = (args.customer_contains, args.time_zone);
    let client = args.reading.remote.client()?;
    let mut page = client.execute(ListOrders::new(&filter)).await?;
    // An empty page would look as if the customer had no orders.
    while filter.customer_contains.is_some() && page.orders.is_empty() && page.next_cursor.is_some()
    {
        filter.query.cursor = page.next_cursor;
        page = client.execute(ListOrders::new(&filter)).await?;
    }
    if args.reading.json {
        return Ok(CommandOutput::json(&page, Exit::Ok));
    }
    let note = more(page.next_cursor.as_deref());
    Ok(CommandOutput { text: show::orders(&page.orders), note, exit: Exit::Ok })
}

pub(super) async fn ledger(args: Ledger) -> Result<CommandOutput, CommandError> {
    let Page { limit, cursor } = args.page;
    let query = LedgerQuery { limit: Some(limit.into()), cursor };
    let client = args.reading.remote.client()?;
    let page = client.ledger(named_items::number(&client, &args.item).await?, &query).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&page, Exit::Ok));
    }
    let note = more(page.next_cursor.as_deref());
    Ok(CommandOutput { text: show::ledger(&page.rows), note, exit: Exit::Ok })
}

pub(super) async fn prices(args: ReadItem) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let prices = client.prices_details(named_items::number(&client, &args.item).await?).await?;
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
    (filter.customer, filter.reference) = (args.customer, args.reference);
    filter.short = args.short.then_some(true);
    let page = args.reading.remote.client()?.execute(ListReservations::new(&filter)).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&page, Exit::Ok));
    }
    let note = more(page.next_cursor.as_deref());
    Ok(CommandOutput { text: show::reservations(&page.reservations), note, exit: Exit::Ok })
}
