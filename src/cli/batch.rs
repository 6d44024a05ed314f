//! `pygmy order-batch`: places the orders of a file as one batch.
//!
//! The whole file is parsed before the request is sent. The store refuses the whole batch if an
//! order is invalid.

use pygmy_rest::parse_json_in_file;
use pygmy_table::{Content, Options};

use super::{
    CommandError, CommandOutput, Exit, args::OrderBatch, files, pending_write::PendingWrite, show,
};
use crate::{
    api::{NewBatchOrderBody, NewOrderBatchBody, OrderResultDetails, OrderResultStatus},
    client::request::PlaceOrders,
};

/// Maximum size of a file, far above the limit of a store.
const FILE_BYTES_MAX: u64 = 64 << 20;

pub(super) async fn order_batch(args: OrderBatch) -> Result<CommandOutput, CommandError> {
    let shown = args.orders.display().to_string();
    let file = files::read(&args.orders, FILE_BYTES_MAX, "split it")?;
    let orders = parse(&file).map_err(|what| CommandError::usage(format!("{shown}: {what}")))?;
    let write = PendingWrite::new(&args.writing)?;
    let batch = NewOrderBatchBody::new(args.atomic, orders);
    let reply = write.execute(PlaceOrders::new(&batch)).await?;
    let total = reply.results.len();
    let placed = reply.results.iter().filter(|one| one.status == OrderResultStatus::Placed).count();
    let exit = if placed == total { Exit::Ok } else { Exit::No };
    if args.writing.reading.json {
        return Ok(CommandOutput::json(&reply, exit));
    }
    let note = (placed < total).then(|| match args.atomic {
        true => {
            "No new order was placed, because an atomic batch places all orders or none.".to_owned()
        }
        false => format!("{placed} of {total} orders were placed."),
    });
    Ok(CommandOutput { text: table(&reply.results), note, exit })
}

/// Parses an array of orders, or one order per line.
fn parse(file: &[u8]) -> Result<Vec<NewBatchOrderBody>, String> {
    // The store checks the lengths of orders.
    let options = Options::new(true, FILE_BYTES_MAX, usize::MAX - 1);
    let mut reader = pygmy_table::open(file, options).map_err(|refusal| refusal.detail)?;
    let mut orders = Vec::new();
    while let Some(row) = reader.next().map_err(|refusal| refusal.detail)? {
        let Ok(Content::Json(order)) = row.content else {
            return Err("the file is a table; write the orders as JSON, one per line".into());
        };
        let order = parse_json_in_file(&order, row.line).map_err(|error| {
            let place = if error.pointer.is_empty() { "" } else { ": " };
            format!("line {}: {}{place}{}", row.line, error.pointer, error.detail)
        })?;
        orders.push(order);
    }
    if orders.is_empty() {
        return Err("the file has no orders; write one per line, for example \
                    {\"lines\":[{\"item\":5,\"quantity\":1}]}"
            .into());
    }
    Ok(orders)
}

/// A table with a row for each order, numbered from 1 in the order of the file.
fn table(results: &[OrderResultDetails]) -> String {
    let rows = (1..).zip(results).map(|(number, result): (usize, _)| {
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
            result.problem.as_ref().map(|problem| problem.detail.clone()).unwrap_or_default(),
        ]
    });
    show::table(&["#", "status", "#order", "#total", "reason"], rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn orders_are_parsed_from_lines_or_array() {
        let line = r#"{"lines":[{"item":5,"quantity":1}],"idempotency_key":"k"}"#;
        let lines = parse(format!("{line}\n\n{line}\n").as_bytes()).expect("two lines");
        for text in [format!(" [{line},\n{line}]"), format!("\u{feff}{line}\r\n{line}")] {
            assert_eq!(parse(text.as_bytes()).expect("two orders"), lines, "{text}");
        }
        assert_eq!((lines.len(), lines[0].idempotency_key.as_deref()), (2, Some("k")));
        for (text, place) in [
            (format!("{line}\n{{}}"), "line 2"),
            (format!("{line} {line}"), "line 1"),
            (r#"{"lines":[],"color":"red"}"#.to_owned(), "color"),
            ("[[[5,1]]]".to_owned(), "an object"),
            ("item,quantity\n5,1".to_owned(), "not JSON"),
            (" \n".to_owned(), "no orders"),
            ("[]".to_owned(), "no orders"),
        ] {
            let error = parse(text.as_bytes()).expect_err(&text);
            assert!(error.contains(place), "{text}: {error}");
        }
    }
}
