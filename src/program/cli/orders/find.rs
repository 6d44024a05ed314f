//! `pygmy order`: one order, by its number or by the name that its shop has given it.

use super::list::first_matches;
use crate::{
    api::{OrderDetails, OrderParcel},
    cli::{CommandError, CommandOutput, Exit, args::ShowOrder, no, text::show},
    client::{
        Client, OrderFilter,
        request::{GetOrder, GetParcels},
    },
};

pub(in crate::cli) async fn order(args: ShowOrder) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let (order, note) = match args.name.parse() {
        Ok(number) if args.reading.json => (client.execute(GetOrder::new(number)).await?, None),
        Ok(number) => numbered(&client, number).await?,
        Err(_) => (named(&client, &args.name).await?, None),
    };
    if args.reading.json {
        return Ok(CommandOutput::json(&order, Exit::Ok));
    }
    let mut text = show::order(&order);
    if order.stock_only && order.lines.iter().any(|line| line.shipped.is_some()) {
        let parcels = client.execute(GetParcels::new(order.id)).await?;
        let rows = rows(&order, "shipped", &parcels.shipped).chain(rows(
            &order,
            "returned",
            &parcels.returned,
        ));
        let headings = ["parcel", "at", "location", "item", "#quantity"];
        text = format!("{text}\n{}", show::sparse_table(&headings, &[], rows));
    }
    Ok(CommandOutput { text, note, exit: Exit::Ok })
}

/// The order with a number of the store. The user may mean a shop's number, so the note or the
/// error says if another order has that.
async fn numbered(
    client: &Client,
    number: u64,
) -> Result<(OrderDetails, Option<String>), CommandError> {
    let note = async || {
        let mut filter = OrderFilter::default();
        filter.shop_number = Some(number.to_string());
        let mut orders = first_matches(client, &mut filter).await.ok()?.orders;
        orders.retain(|order| order.id != number);
        let text = format!("If you mean a shop's number, give one of these: {}.", listed(&orders));
        (!orders.is_empty()).then_some(text)
    };
    match client.execute(GetOrder::new(number)).await.map_err(CommandError::from) {
        Ok(order) => Ok((order, note().await)),
        Err(error) if error.exit == Exit::No => Err(note().await.map_or(error, |note| {
            no(format!("No order has the store's own number {number}. {note}"))
        })),
        Err(error) => Err(error),
    }
}

fn rows(
    order: &OrderDetails,
    kind: &str,
    parcels: &[OrderParcel],
) -> impl Iterator<Item = Vec<String>> {
    parcels.iter().flat_map(move |parcel| {
        parcel.lines.iter().map(move |line| {
            let sold = order.lines.iter().find(|sold| sold.item == line.item);
            let item = sold.and_then(|it| it.sku.clone()).unwrap_or_else(|| line.item.to_string());
            let units = line.quantity.to_string();
            vec![kind.to_owned(), show::time(&parcel.at), parcel.location.clone(), item, units]
        })
    })
}

/// The one order with a reference, or with `#` and the number in its shop.
async fn named(client: &Client, name: &str) -> Result<OrderDetails, CommandError> {
    let mut filter = OrderFilter::of_reference(name);
    if let Some(number) = name.strip_prefix('#') {
        // Some shops send the `#` as a part of their references.
        if let Some(order) = first_matches(client, &mut filter).await?.orders.pop() {
            return Ok(order);
        }
        filter = OrderFilter::default();
        (filter.shop_number, filter.newest_first) = (Some(number.to_owned()), true);
    }
    let mut found = first_matches(client, &mut filter).await?.orders;
    if found.len() == 1 {
        return Ok(found.remove(0));
    }
    let text = match listed(&found) {
        none if none.is_empty() && name.starts_with('#') => {
            format!("no order has the number {name} in its shop")
        }
        none if none.is_empty() => {
            format!("no order has the reference {name:?}; a shop's number is written like '#1050'")
        }
        all => format!("several orders have this name: {all}; give the number of one"),
    };
    Err(no(text))
}

/// Such as `5 (web:1050), 9 (till:1050)`.
fn listed(orders: &[OrderDetails]) -> String {
    let each = orders.iter().map(|it| format!("{} ({})", it.id, show::cell(it.reference.as_ref())));
    Vec::from_iter(each).join(", ")
}
