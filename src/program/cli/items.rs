//! Subcommands for items and their ledgers.

use pygmy_table::{HasOptionalFields, amount};

use super::{
    CommandError, CommandOutput, Exit,
    args::{
        CreateItem, DeleteItem, Item, ItemName, Items, Ledger, Page, PatchItem, PutItem, ReadItem,
        Reading, Search,
    },
    availability,
    prepare::{named_items, pending_write::PendingWrite},
    text::{
        amounts,
        show::{self, more},
    },
};
use crate::{
    api::{self, Consistency, ItemDetailsPage},
    client::{
        ItemFilter, ItemQuery, LedgerQuery, Precondition, SearchReply,
        request::{self, GetItem, GetPrices, ListItems, ListTopics, Take},
    },
};

pub(super) async fn items(args: Items) -> Result<CommandOutput, CommandError> {
    let Page { limit, cursor } = args.page;
    let query = ItemQuery {
        topic: args.topic,
        q: args.q,
        in_stock: (args.in_stock || args.sold_out).then_some(args.in_stock),
        sort: Some(args.sort).filter(|sort| sort != "id"),
        limit: Some(limit.into()),
        cursor,
    };
    let mut filter = ItemFilter::from(query);
    (filter.sku, filter.available_below) = (args.sku, args.available_below);
    (filter.active, filter.reorder) = (args.active, args.reorder.then_some(true));
    (filter.location, filter.below_zero) = (args.location, args.below_zero.then_some(true));
    filter.refill_from = args.refill_from;
    filter.shared_codes = args.shared_codes.then_some(true);
    let client = args.reading.remote.client()?;
    if args.as_transfer {
        return super::refill::as_transfer(&client, filter).await;
    }
    let page = client.execute(ListItems::new(&filter)).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&page, Exit::Ok));
    }
    let note = more(page.next_cursor.as_deref()).or_else(|| {
        let advice = match filter.location {
            Some(_) => {
                "No item is below its minimum there. With several locations, each goes by its own \
                 minimums, which `pygmy minimum` sets."
            }
            None => {
                "No item is at or below its reorder point. To set one, import a column \
                 `Reorder at`, or run: pygmy patch-item ITEM --reorder-point UNITS"
            }
        };
        (args.reorder && page.items.is_empty()).then(|| advice.to_owned())
    });
    if args.shared_codes {
        return Ok(shared_codes(&page.items, note));
    }
    let note = remedies(&page.items).into_iter().chain(note).reduce(|a, b| format!("{a}\n{b}"));
    let decimals = amounts::decimals(&client).await?;
    let text = show::items(&page.items, filter.location.as_deref(), decimals);
    Ok(CommandOutput { text, note, exit: Exit::Ok })
}

/// A row for each text that two items have.
fn shared_codes(items: &[api::ItemDetails], more: Option<String>) -> CommandOutput {
    const ADVICE: &str = "To leave a text to one item, run: pygmy patch-item ITEM --add-code TEXT \
                          --take\nIf it is the SKU of the other item, change that SKU first. \
                          Then count both items.";
    if items.is_empty() {
        return CommandOutput::ok("No two items share a SKU or a code.");
    }
    let rows = items.iter().flat_map(|item| {
        item.shared_codes.iter().map(|one| {
            let [id, with, means] = [item.id, one.with, one.means].map(|id| id.to_string());
            vec![id, item.title.clone(), one.code.clone(), with, means]
        })
    });
    let text = show::table(&["#item", "title", "text", "#other item", "#sells item"], rows);
    let note = more.map_or_else(|| ADVICE.to_owned(), |more| format!("{ADVICE}\n{more}"));
    CommandOutput { text, note: Some(note), exit: Exit::Ok }
}

pub(super) async fn item(args: Item) -> Result<CommandOutput, CommandError> {
    let Item { items: mut names, sku: skus, reading } = args;
    names.extend(skus.into_iter().map(ItemName::Sku));
    let client = reading.remote.client()?;
    let page = match names[..] {
        [ItemName::Number(number)] => {
            ItemDetailsPage::new(vec![client.execute(GetItem::new(number)).await?], None)
        }
        _ => named_items::read(&client, &names).await?,
    };
    let mut output = match (reading.json, names.len(), page.items.first()) {
        (true, 2.., _) => CommandOutput::json(&page, Exit::Ok),
        (_, _, None) => CommandOutput::ok(""),
        (true, _, Some(item)) => CommandOutput::json(item, Exit::Ok),
        (false, ..) => {
            let mut text = show::whole_items(&page.items, amounts::decimals(&client).await?);
            let sum = match &page.items[..] {
                [item] => availability::explain(&client, item).await?,
                _ => None,
            };
            let note = if sum.is_some() { None } else { remedies(&page.items) };
            text.extend(sum.map(|sum| format!("\n\n{sum}")));
            CommandOutput { text, note, exit: Exit::Ok }
        }
    };
    names.retain(|name| named_items::number_in(&page, name).is_none());
    if !names.is_empty() {
        (output.note, output.exit) = (Some(named_items::missing(&names)), Exit::No);
    }
    Ok(output)
}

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
        let page = match client.execute(ListItems::new(&ItemFilter::from(query))).await {
            // A topic can have more words than a search.
            Err(error) if error.refusal().is_some_and(|problem| problem.status == 400) => {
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

pub(super) async fn topics(args: Reading) -> Result<CommandOutput, CommandError> {
    let topics = args.remote.client()?.execute(ListTopics::new()).await?;
    if args.json {
        return Ok(CommandOutput::json(&topics, Exit::Ok));
    }
    let rows = topics.topics.into_iter().map(|row| vec![row.topic, row.items.to_string()]);
    Ok(CommandOutput::ok(show::table(&["topic", "#items"], rows)))
}

pub(super) async fn create_item(args: CreateItem) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let decimals = amounts::decimals(&write.client).await?;
    let price = args.price.cents(decimals)?;
    let mut item = api::NewItemBody::new(args.title, args.topic, price);
    item.stock = args.stock;
    item.sku = args.sku;
    item.replace_optional(args.optional.into());
    let item = write.execute(Take::new(request::CreateItem::new(&item), args.take)).await?;
    Ok(show_item(&item, decimals, args.writing.reading.json))
}

pub(super) async fn put_item(args: PutItem) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let condition = match args.if_version {
        Some(version) => Precondition::Version(version),
        None if args.create => Precondition::Absent,
        None => Precondition::None,
    };
    let decimals = amounts::decimals(&write.client).await?;
    let mut item = api::PutItemBody::new(args.title, args.topic, args.price.cents(decimals)?);
    (item.stock, item.sku) = (args.stock, args.sku);
    item.replace_optional(args.optional.into());
    let item = write
        .execute(Take::new(request::SetItem::new(args.number, &item, condition), args.take))
        .await?;
    Ok(show_item(&item, decimals, args.writing.reading.json))
}

pub(super) async fn patch_item(args: PatchItem) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let has_amount = args.price.is_some() || !args.writing.reading.json;
    let decimals = amounts::decimals_if(has_amount, &write.client).await?;
    let mut patch = args.body();
    patch.price_cents = amounts::cents(args.price.as_ref(), decimals)?;
    if !args.add_code.is_empty() && patch != api::PatchItemBody::default() {
        return Err(CommandError::usage("--add-code allows no other change; run it by itself"));
    }
    let number = named_items::number(&write.client, &args.item).await?;
    let item = match api::ItemCodes::new(args.add_code) {
        new if new.codes.is_empty() => {
            let update = Take::new(request::UpdateItem::new(number, &patch), args.take);
            write.execute_if(args.if_version, update).await
        }
        new => write.execute(Take::new(request::AddCodes::new(number, &new), args.take)).await,
    };
    let item = item.map_err(|error| named_items::retry_by_number(error, &args.item, number))?;
    Ok(show_item(&item, decimals, args.writing.reading.json))
}

pub(super) async fn delete_item(args: DeleteItem) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let number = named_items::number(&write.client, &args.item).await?;
    write
        .execute_if(args.if_version, request::DeleteItem::new(number))
        .await
        .map_err(|error| named_items::retry_by_number(error, &args.item, number))?;
    if args.writing.reading.json {
        return Ok(CommandOutput::json(&serde_json::json!({ "deleted": number }), Exit::Ok));
    }
    Ok(CommandOutput::ok(format!("Item {number} is deleted.")))
}

pub(super) async fn prices(args: ReadItem) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let number = named_items::number(&client, &args.item).await?;
    let prices = client.execute(GetPrices::new(number)).await?;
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

pub(super) async fn ledger(args: Ledger) -> Result<CommandOutput, CommandError> {
    let Page { limit, cursor } = args.page;
    let query = LedgerQuery { limit: Some(limit.into()), cursor };
    let client = args.reading.remote.client()?;
    let (number, source) = (named_items::number(&client, &args.item).await?, args.source.into());
    let page = client
        .execute(request::ListLedgerDetails::new(number, &query, &source, !args.no_sales))
        .await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&page, Exit::Ok));
    }
    let note = more(page.next_cursor.as_deref());
    Ok(CommandOutput { text: show::ledger(&page.rows), note, exit: Exit::Ok })
}

pub(super) fn show_item(item: &api::ItemDetails, decimals: u8, json: bool) -> CommandOutput {
    if json {
        CommandOutput::json(item, Exit::Ok)
    } else {
        let items = std::slice::from_ref(item);
        let advice = item.advice.iter().map(|one| one.text.clone());
        let note = advice.reduce(|a, b| format!("{a}\n{b}")).or_else(|| remedies(items));
        CommandOutput { text: show::items(items, None, decimals), note, exit: Exit::Ok }
    }
}

/// Says where to learn what to do, if these items have unbooked or withheld units.
fn remedies(items: &[api::ItemDetails]) -> Option<String> {
    let first = items.iter().find(|item| item.unbooked > 0 || item.withheld > 0)?;
    Some(format!(
        "Unbooked and withheld units are not offered. To see why, and what frees them, run: pygmy \
         item {}",
        if items.len() == 1 { first.id.to_string() } else { "ITEM".to_owned() }
    ))
}
