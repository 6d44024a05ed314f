//! `pygmy order-batch`: places the orders of a file, in as few requests as the store allows.
//!
//! The whole file is parsed before the first request is sent. The store refuses a whole request if
//! an order is invalid.

mod file;

use crate::{
    api::{
        BATCH_LINES_MAX, BATCH_ORDERS_MAX, NewBatchOrderBody, NewOrderBatchBody, OrderBatchDetails,
        OrderResultDetails, OrderResultStatus,
    },
    cli::{
        CommandError, CommandOutput, Exit,
        args::OrderBatch,
        files::{self, import_report::with_flags},
        prepare::{local_time, pending_write::PendingWrite},
        text::{amounts, show},
    },
    client::{
        is_key,
        request::{PlaceOrders, Request},
    },
};

/// The default of `body_limit_bytes`, less the JSON around the orders.
const PART_BYTES_MAX: usize = 256 * 1024 - 32;

pub(in crate::cli) async fn order_batch(args: OrderBatch) -> Result<CommandOutput, CommandError> {
    let shown = args.orders.display().to_string();
    let bytes = files::read(&args.orders, file::FILE_BYTES_MAX, "split it")?;
    let bytes = pygmy_table::decode(&bytes, args.encoding).map_err(|refusal| {
        CommandError::usage(format!("{shown}: {}", with_flags(&refusal.detail)))
    })?;
    let write = PendingWrite::new(&args.writing)?;
    let decimals = amounts::decimals_if(file::has_amounts(&bytes), &write.client).await?;
    let mut flags = NewBatchOrderBody::default();
    (flags.already_sold, flags.handed_over) = (args.report.already_sold, args.report.handed_over);
    (flags.unique_reference, flags.channel) = (args.report.unique_reference, args.sales.channel);
    flags.location = args.place.location;
    let mut orders = file::parse(&bytes, decimals, &flags)
        .map_err(|what| CommandError::usage(format!("{shown}: {what}")))?;
    let times = orders.iter_mut().filter_map(|order| order.happened_at.as_mut());
    local_time::resolve(&write.client, Vec::from_iter(times)).await?;
    let parts =
        if args.atomic { vec![NewOrderBatchBody::new(true, orders)] } else { split(orders) };
    let reply = match &parts[..] {
        [batch] => write.execute(PlaceOrders::new(batch)).await?,
        _ => place_parts(&write, &parts).await?,
    };
    let total = reply.results.len();
    let placed = reply.results.iter().filter(|one| one.status == OrderResultStatus::Placed).count();
    let exit = if placed == total { Exit::Ok } else { Exit::No };
    if args.writing.reading.json {
        return Ok(CommandOutput::json(&reply, exit));
    }
    let problems = reply.results.iter().filter_map(|one| one.problem.as_ref());
    let [booked, reused] = ["reference_taken", "reference_reused"]
        .map(|code| problems.clone().filter(|problem| problem.code == code).count());
    let note = (placed < total).then(|| match args.atomic {
        true => {
            "No new order was placed, because an atomic batch places all orders or none.".to_owned()
        }
        false if reused > 0 => format!(
            "{placed} of {total} orders were placed, and {booked} were booked before. Not booked, \
             because another sale has the reference: {reused}. Give these sales new references."
        ),
        false if booked > 0 => {
            format!("{placed} of {total} orders were placed, and {booked} were booked before.")
        }
        false => format!("{placed} of {total} orders were placed."),
    });
    Ok(CommandOutput { text: table(&parts, &reply.results), note, exit })
}

/// Splits the orders into batches within the limits of a store with default settings.
fn split(orders: Vec<NewBatchOrderBody>) -> Vec<NewOrderBatchBody> {
    let mut parts: Vec<NewOrderBatchBody> = Vec::new();
    let (mut lines, mut bytes) = (0, 0);
    for order in orders {
        let own_bytes = serde_json::to_vec(&order).expect("an order serializes to JSON").len() + 1;
        (lines, bytes) = (lines + order.lines.len(), bytes + own_bytes);
        let fits = lines <= BATCH_LINES_MAX && bytes <= PART_BYTES_MAX;
        match parts.last_mut() {
            Some(part) if fits && part.orders.len() < BATCH_ORDERS_MAX => part.orders.push(order),
            _ => {
                (lines, bytes) = (order.lines.len(), own_bytes);
                parts.push(NewOrderBatchBody::new(false, vec![order]));
            }
        }
    }
    parts
}

/// Sends the parts one after the other. Their keys are derived from that of the command, so that a
/// repeated command places no order twice.
async fn place_parts(
    write: &PendingWrite,
    parts: &[NewOrderBatchBody],
) -> Result<OrderBatchDetails, CommandError> {
    let PendingWrite { client, key } = write;
    let key_of = |place: usize| format!("{key}/part-{}", place + 1);
    if !is_key(&key_of(parts.len())) {
        return Err(CommandError::usage("--key is too long for a file with parts; shorten it"));
    }
    let given = client.pending(key);
    // A retry needs a log index from before the first part, which any reply has.
    amounts::currency(client).await?;
    let flags = crate::cli::prepare::pending_write::flags(&client.prepare(key).await?);
    let mut reply = write.execute(PlaceOrders::new(&parts[0])).await?;
    for (place, part) in parts.iter().enumerate().skip(1) {
        let part_key = key_of(place);
        if let Some(mut pending) = given.clone() {
            pending.key.clone_from(&part_key);
            client.set_pending(pending);
        }
        match client.execute(PlaceOrders::new(part).with_key(&part_key)).await {
            Ok(more) => reply.results.extend(more.results),
            Err(error) => {
                let (done, error) = (reply.results.len(), error.to_string());
                let message = format!(
                    "the first {done} orders are placed or refused, and the request with the next \
                     {} failed: {}. To continue, run the command again with {flags}",
                    part.orders.len(),
                    error.trim_end_matches('.'),
                );
                return Err(CommandError { message, exit: Exit::Unknown });
            }
        }
    }
    Ok(reply)
}

/// A table with a row for each order, numbered from 1 in the order of the file.
fn table(parts: &[NewOrderBatchBody], results: &[OrderResultDetails]) -> String {
    let orders = parts.iter().flat_map(|part| &part.orders).zip(results);
    let rows = (1..).zip(orders).map(|(number, (sent, result)): (usize, _)| {
        let status = match result.status {
            OrderResultStatus::Placed if result.replayed => "already placed".to_owned(),
            status => status.as_str().replace('_', " "),
        };
        let order = result.order.as_ref();
        vec![
            number.to_string(),
            status,
            order.map(|order| order.id.to_string()).unwrap_or_default(),
            order
                .map(|order| show::money(order.total_cents, order.currency_decimals))
                .unwrap_or_default(),
            sent.reference.clone().unwrap_or_default(),
            result.problem.as_ref().map(|problem| problem.detail.clone()).unwrap_or_default(),
        ]
    });
    show::table(&["#", "status", "#order", "#total", "reference", "reason"], rows)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::NewOrderLineBody;

    #[test]
    fn parts_stay_within_each_limit() {
        let sizes = |orders: usize, lines: usize, customer_bytes: usize| {
            let mut order = NewBatchOrderBody::default();
            order.lines = vec![NewOrderLineBody::of_item(5, 1); lines];
            order.customer = Some("a".repeat(customer_bytes));
            split(vec![order; orders]).iter().map(|part| part.orders.len()).collect::<Vec<_>>()
        };
        assert_eq!(sizes(2001, 1, 1), [1000, 1000, 1]);
        assert_eq!(sizes(11, 1000, 1), [10, 1]);
        assert_eq!(sizes(3, 1, 100_000), [2, 1]);
    }
}
