//! Converts orders and reservations to the types of the interface, and estimates their sizes.

use std::collections::BTreeMap;

use pygmy_client::api;
use pygmy_storage::model::{
    Addition, Charged, EntryKind, FullOrder, Order, OrderLine, OrderStatus, Reservation, Return,
    Shipment,
};

use super::{currency_decimals, metadata_bytes, source, time};

/// The estimated JSON size of an order or a reservation without its lines.
const ROW_BYTES: usize = 256;
/// The estimated JSON size of an order line without its title.
const LINE_BYTES: usize = 112;
/// The estimated JSON size of the amounts that the shop gave: those of the order, and of one line.
const CHARGED_BYTES: usize = 160;
const CHARGED_LINE_BYTES: usize = 96;
/// The estimated JSON size of a return or a shipment without its lines, and of one of them.
const RETURN_BYTES: usize = 200;
const RETURNED_LINE_BYTES: usize = 48;

/// The estimated JSON size of an order or a reservation with these lines.
pub(crate) fn lines_bytes(lines: &[OrderLine]) -> usize {
    let texts = lines.iter().map(|line| line.title.len() + line.sku().map_or(0, str::len));
    ROW_BYTES + lines.len() * LINE_BYTES + texts.sum::<usize>()
}

/// The estimated JSON size of an order.
pub(crate) fn order_bytes(row: &FullOrder) -> usize {
    let order = &row.order;
    let charged = match order.charged {
        Some(_) => CHARGED_BYTES + order.lines.len() * CHARGED_LINE_BYTES,
        None => 0,
    };
    let returns = row.returns().iter().map(Return::line_count);
    let lists = returns.chain(shipments(row).iter().map(|one| one.lines.len() + one.drawn.len()));
    let lists = lists.chain(additions(row).iter().map(|_| 0));
    let amended: usize = lists.map(|lines| RETURN_BYTES + lines * RETURNED_LINE_BYTES).sum();
    let unknown: usize = unknown_skus(row).map(|sku| sku.len() + 3).sum();
    lines_bytes(&order.lines) + charged + metadata_bytes(row.metadata()) + amended + unknown
}

fn unknown_skus(row: &FullOrder) -> impl Iterator<Item = &str> {
    row.amendment.iter().filter_map(|it| it.report()).flat_map(|report| report.unknown_skus())
}

fn shipments(row: &FullOrder) -> &[Shipment] {
    row.amendment.as_ref().map_or(&[], |amendment| &amendment.shipments)
}

/// An order.
pub(crate) fn order(row: &FullOrder) -> api::OrderDetails {
    let order = &row.order;
    let status = match row.cancellation {
        Some(_) => OrderStatus::Cancelled,
        None => OrderStatus::Placed,
    };
    let mut details = api::OrderDetails::default();
    details.id = order.id;
    [details.actor, details.channel, details.happened_at, details.location] = source(&order.source);
    details.total_cents = order.total_cents;
    details.status = status.as_str().to_owned();
    details.customer = row.customer().map(str::to_owned);
    details.reference = row.reference().map(str::to_owned);
    details.label = row.label().map(str::to_owned);
    (details.placed_at, details.imported) = (time(order.date_ms()), order.imported.is_some());
    (details.index, details.version) = (order.index, row.version());
    (details.reservation, details.already_sold) =
        (order.reservation, order.is_recorded && order.credit.is_none());
    details.lines = order.lines.iter().map(line).collect();
    details.currency = order.currency.map(|currency| currency.as_str().to_owned());
    details.currency_decimals = currency_decimals(order.currency);
    details.metadata = row.metadata().entries().collect();
    if let Some(charged) = &order.charged {
        add_charged(&mut details, charged);
    }
    let progress = row.progress();
    details.fulfillment = row.fulfillment(&progress).map(|state| state.as_str().to_owned());
    for (line, units) in details.lines.iter_mut().zip(row.units_to_ship(&progress)) {
        line.to_ship = if_any(units);
    }
    for (line, progress) in details.lines.iter_mut().zip(progress) {
        [line.backordered, line.shipped, line.returned, line.cancelled] =
            [progress.waiting, progress.shipped, progress.returned, progress.cancelled].map(if_any);
    }
    let shipments = shipments(row).iter().map(|one| shipment(order, one));
    (details.shipments, details.shipments_taken_back) =
        shipments.partition(|one| one.taken_back_at.is_none());
    add_refunds(&mut details, row);
    details.stock_only = order.is_stock_only;
    details.unknown_skus = unknown_skus(row).map(str::to_owned).collect();
    details.pickup_location = row.pickup_location().map(str::to_owned);
    let mut end = u32::try_from(order.lines.len()).unwrap_or(u32::MAX);
    for one in additions(row).iter().rev() {
        let shown = addition(one, end);
        end = shown.lines.first().copied().unwrap_or(end);
        details.additions.insert(0, shown);
    }
    details
}

fn additions(row: &FullOrder) -> &[Addition] {
    row.amendment.as_ref().map_or(&[], |amendment| amendment.additions())
}

/// An addition whose lines end before a position.
fn addition(one: &Addition, end: u32) -> api::OrderAddition {
    let mut shown = api::OrderAddition::default();
    shown.lines = (0..end).skip(end as usize - one.lines.len()).collect();
    (shown.total_cents, shown.tax_cents) = (one.paid().cents, one.paid().tax_cents);
    shown.reference = one.reference.as_deref().map(str::to_owned);
    [shown.actor, _, _, _] = source(&one.source);
    (shown.at, shown.index) = (time(one.at_ms), one.index);
    shown
}

fn if_any(units: u64) -> Option<u64> {
    (units > 0).then_some(units)
}

fn line_units(order: &Order, lines: &[(u32, u64)]) -> Vec<api::OrderShipmentLine> {
    let lines = lines.iter().map(|&(position, quantity)| {
        let mut line = api::OrderShipmentLine::default();
        (line.line, line.quantity) = (position, quantity);
        line.item = order.lines.get(position as usize).map_or(0, |sold| sold.item);
        line
    });
    lines.collect()
}

fn shipment(order: &Order, one: &Shipment) -> api::OrderShipment {
    let mut shown = api::OrderShipment::default();
    shown.lines = line_units(order, &one.lines);
    [shown.actor, _, shown.happened_at, shown.location] = source(&one.source);
    let origins = one.drawn.iter().map(|(item, location, units)| {
        let mut origin = api::ShipmentOrigin::default();
        (origin.item, origin.location, origin.quantity) = (*item, location.to_string(), *units);
        origin
    });
    shown.origins = origins.collect();
    shown.taken_back_at = one.taken_back.map(|(_, at_ms)| time(at_ms));
    shown.reference = one.reference.as_deref().map(str::to_owned);
    (shown.shipped_at, shown.index) = (time(one.at_ms), one.index);
    shown
}

/// Adds the cancellation and the returns.
fn add_refunds(details: &mut api::OrderDetails, row: &FullOrder) {
    // A credit note has no payment.
    let has_tax =
        row.order.paid().tax_cents > 0 || row.returns().iter().any(|one| one.tax_cents > Some(0));
    if let (Some(cancellation), Some(refund)) = (&row.cancellation, row.cancel_refund()) {
        details.cancelled_at = Some(time(cancellation.date_ms()));
        details.cancel_reason = cancellation.reason.as_deref().map(str::to_owned);
        [details.cancel_actor, _, details.cancel_happened_at, _] = source(&cancellation.source);
        details.cancel_reference = row
            .amendment
            .as_ref()
            .and_then(|row| row.cancel_reference.as_deref())
            .map(str::to_owned);
        details.cancel_refund_cents = Some(refund.cents);
        details.cancel_tax_cents = has_tax.then_some(refund.tax_cents);
    }
    if row.returns().is_empty() {
        return;
    }
    details.refunded_cents = row.amendment.as_ref().map(|amendment| amendment.refunded_cents());
    let mut line_counts: BTreeMap<u64, usize> = BTreeMap::new();
    row.order.lines.iter().for_each(|line| *line_counts.entry(line.item).or_default() += 1);
    let returns = (1..).zip(row.returns()).map(|(number, one)| {
        let (lines, at) = (returned_lines(one, &line_counts), time(one.at_ms));
        let mut shown = api::OrderReturn::new(lines, one.restocked, one.refund_cents, at);
        shown.reason = one.reason.as_deref().map(str::to_owned);
        shown.id = EntryKind::of_return(number, !one.lines.is_empty()).id(row.order.id);
        shown.index = one.index;
        [shown.actor, _, shown.happened_at, shown.location] = source(&one.source);
        shown.cancelled_lines = line_units(&row.order, &one.subject.cancelled);
        shown.refunded_lines = line_units(&row.order, &one.subject.refunded);
        shown.shipping = one.subject.has_shipping;
        shown.reference = one.subject.reference.as_deref().map(str::to_owned);
        shown.tax_cents = has_tax.then(|| row.refund_of(one).tax_cents);
        shown
    });
    details.returns = returns.collect();
}

fn returned_lines(one: &Return, line_counts: &BTreeMap<u64, usize>) -> Vec<api::OrderReturnLine> {
    let lines = one.lines.iter().enumerate().map(|(place, &(item, units))| {
        let mut line = api::OrderReturnLine::new(item, units);
        line.line = one.positions.get(place).copied().filter(|_| line_counts.get(&item) > Some(&1));
        line.restocked = one.not_restocked.contains(&item).then_some(false);
        line
    });
    lines.collect()
}

/// Adds the amounts that the shop gave. Those of the catalog get fields of their own.
fn add_charged(order: &mut api::OrderDetails, charged: &Charged) {
    order.catalog_total_cents = Some(order.total_cents);
    order.total_cents = charged.total_cents;
    order.discount_cents = Some(charged.order.discount_cents);
    order.shipping_cents = Some(charged.order.shipping_cents);
    order.tax_cents = Some(charged.order.tax_cents);
    order.tax_included = Some(charged.order.tax_included);
    for (line, charged) in order.lines.iter_mut().zip(&charged.lines) {
        line.catalog_price_cents = Some(line.unit_price_cents);
        line.unit_price_cents = charged.unit_price_cents;
        line.discount_cents = Some(charged.discount_cents);
        line.total_cents = charged.total_cents(line.quantity);
        line.tax_cents = charged.tax_cents;
    }
}

fn line(line: &OrderLine) -> api::OrderLineDetails {
    let mut details = api::OrderLineDetails::default();
    details.item = line.item;
    details.sku = line.sku().map(str::to_owned);
    details.title = String::from(&*line.title);
    details.quantity = line.quantity;
    details.requires_shipping = line.requires_shipping;
    details.unit_price_cents = line.unit_price_cents;
    details
}

/// A reservation.
pub(crate) fn reservation(reservation: &Reservation) -> api::ReservationDetails {
    let mut details = api::ReservationDetails::default();
    details.id = reservation.id;
    [details.actor, details.channel, _, _] = source(&reservation.source);
    details.lines = reservation.lines.iter().map(line).collect();
    for (line, missing) in details.lines.iter_mut().zip(reservation.missing_by_line()) {
        [line.backordered, line.short] = [missing.waiting, missing.lost].map(if_any);
    }
    details.total_cents = reservation.total_cents;
    details.currency = reservation.currency.map(|currency| currency.as_str().to_owned());
    details.currency_decimals = currency_decimals(reservation.currency);
    details.status = reservation.status.as_str().to_owned();
    details.order = reservation.status.order();
    details.customer = reservation.customer.as_deref().map(str::to_owned);
    details.reference = reservation.reference.as_deref().map(str::to_owned);
    details.created_at = time(reservation.created_ms);
    details.expires_at = time(reservation.expires_ms);
    details.ended_at = reservation.ended.map(|(_, at_ms)| time(at_ms));
    (details.index, details.version) = (reservation.index, reservation.version());
    details.metadata = reservation.metadata.entries().collect();
    details.stock_only = reservation.is_stock_only;
    if let Some(pickup) = &reservation.pickup {
        details.pickup_location = Some(String::from(&*pickup.location));
        details.in_hand = pickup.is_in_hand;
    }
    details
}
