//! Orders in the JSON of the API, as an export has them.

use pygmy_client::api::{
    OrderDetails, OrderLineDetails, OrderReturn, PastOrder, PastOrderLine, PastRefund,
    PastReturnLine,
};

use crate::amount::DECIMALS_DEFAULT;

/// The order number and the text of a line of NDJSON.
pub(super) fn row(json: &[u8]) -> Result<(String, String), String> {
    let order: OrderDetails = serde_json::from_slice(json)
        .map_err(|error| format!("is no order as `pygmy export` writes it ({error})"))?;
    Ok((order.id.to_string(), String::from_utf8_lossy(json).into_owned()))
}

pub(super) fn order(shown: OrderDetails) -> PastOrder {
    let mut order = PastOrder::default();
    order.lines = shown.lines.into_iter().map(line).collect();
    order.refunds = shown.returns.into_iter().map(|one| refund(one, &order.lines)).collect();
    if let Some(at) = shown.cancelled_at {
        let mut cancellation = PastRefund::default();
        (cancellation.at, cancellation.cancels) = (at, true);
        cancellation.refund_cents = shown.cancel_refund_cents;
        (cancellation.tax_cents, cancellation.reason) =
            (shown.cancel_tax_cents, shown.cancel_reason);
        order.refunds.push(cancellation);
    }
    (order.number, order.exported_index) = (shown.id.to_string(), Some(shown.index));
    (order.placed_at, order.expected_total_cents) = (shown.placed_at, Some(shown.total_cents));
    (order.customer, order.reference) = (shown.customer, shown.reference);
    (order.label, order.metadata, order.channel) = (shown.label, shown.metadata, shown.channel);
    let decimals = shown.currency_decimals.unwrap_or(DECIMALS_DEFAULT);
    order.currency_decimals = shown.currency.as_ref().map(|_| decimals);
    order.currency = shown.currency;
    (order.discount_cents, order.shipping_cents) = (shown.discount_cents, shown.shipping_cents);
    (order.tax_cents, order.tax_included) = (shown.tax_cents, shown.tax_included);
    mark_credit_note(&mut order);
    order
}

/// No other exported order has refunded more than its total of 0.
pub(super) fn mark_credit_note(order: &mut PastOrder) {
    order.credit_note = order.expected_total_cents == Some(0)
        && order.refunds.iter().any(|refund| refund.refund_cents > Some(0));
}

fn line(shown: OrderLineDetails) -> PastOrderLine {
    let mut line = PastOrderLine::default();
    (line.item, line.sku, line.title) = (Some(shown.item), shown.sku, Some(shown.title));
    (line.quantity, line.unit_price_cents) = (shown.quantity, shown.unit_price_cents);
    (line.discount_cents, line.tax_cents) = (shown.discount_cents.unwrap_or(0), shown.tax_cents);
    line.catalog_price_cents = shown.catalog_price_cents;
    line
}

/// A return of an order with these lines.
pub(super) fn refund(shown: OrderReturn, lines: &[PastOrderLine]) -> PastRefund {
    let returned = shown.lines.iter().map(|returned| {
        let only = || lines.iter().position(|line| line.item == Some(returned.item));
        let position = returned.line.map(u64::from).or_else(|| only().map(|at| at as u64));
        PastReturnLine::new(position.unwrap_or(lines.len() as u64), returned.quantity)
    });
    let mut refund = PastRefund::default();
    refund.lines = returned.collect();
    (refund.at, refund.reason) = (shown.returned_at, shown.reason);
    (refund.refund_cents, refund.tax_cents) = (Some(shown.refund_cents), shown.tax_cents);
    refund
}
