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
    let order = match args.name.parse() {
        Ok(number) => client.execute(GetOrder::new(number)).await?,
        Err(_) => named(&client, &args.name).await?,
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
    Ok(CommandOutput::ok(text))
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
    let each = found.iter().map(|it| format!("{} ({})", it.id, show::cell(it.reference.as_ref())));
    let text = match Vec::from_iter(each).join(", ") {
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
