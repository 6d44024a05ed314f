//! Placing an order: planned first, then applied as a whole.

use std::sync::Arc;

use super::{Effects, items::update_counts, refused_lines::RefusedLines};
use crate::{
    catalog::Item,
    changes::{ChangeAction, ChangeKind},
    charges::{Charged, ChargedLine, Charges, check_total},
    command::{Outcome, PlaceOrder, PlaceOrderLine, RefusedLine, Rejection},
    ids::{ItemId, LogIndex, OrderId},
    orders::{Order, OrderLine},
    state::State,
    texts::title_bytes,
};

/// The lines of an order for the same item, merged into one.
struct MergedLine {
    sum: OrderLine,
    /// The amounts that the shop charges for them.
    charged: ChargedLine,
    /// Position of the first of these lines in the order.
    line: u32,
    /// Units that can be sold now, with those that may be back-ordered.
    available: u64,
}

/// The lines and the total of an order that can be placed.
pub(super) struct Plan {
    /// The merged lines, with current titles and prices.
    pub(super) lines: Vec<OrderLine>,
    pub(super) total_cents: u64,
    /// The amounts that the shop gives, if it does.
    charged: Option<Box<Charged>>,
}

pub(super) fn place_order(
    state: &mut State,
    index: LogIndex,
    order: &PlaceOrder,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    let plan = plan_order(state, order, |_| 0)?;
    // Nothing is refused from here on.
    for line in &plan.lines {
        sell(state, index, line.item, line.quantity, effects);
    }
    Ok(Outcome::Ordered(add_order(state, index, order, plan)))
}

/// Checks an order: its lines against the stock, and its amounts. `taken` gives the units of an
/// item that earlier orders of the same batch take.
pub(super) fn plan_order(
    state: &State,
    order: &PlaceOrder,
    taken: impl Fn(ItemId) -> u64,
) -> Result<Plan, Rejection> {
    let plan = plan(state, &order.lines, order.charges.as_ref(), taken)?;
    let total_cents = plan.charged.as_ref().map_or(plan.total_cents, |charged| charged.total_cents);
    check_total(order.expected_total_cents, total_cents)?;
    Ok(plan)
}

/// Checks the lines of an order or a reservation against the stock.
pub(super) fn plan(
    state: &State,
    lines: &[PlaceOrderLine],
    charges: Option<&Charges>,
    taken: impl Fn(ItemId) -> u64,
) -> Result<Plan, Rejection> {
    let mut refused = RefusedLines::default();
    let merged = merge_lines(state, lines, charges, &mut refused)?;
    let mut total_cents = 0u64;
    for MergedLine { sum, line, available, .. } in &merged {
        let available = available.saturating_sub(taken(sum.item));
        if sum.quantity > available {
            let (line, item, requested) = (*line, sum.item, sum.quantity);
            refused.add(state, RefusedLine::OutOfStock { line, item, requested, available })?;
            continue;
        }
        total_cents = sum
            .quantity
            .checked_mul(sum.unit_price_cents)
            .and_then(|cents| cents.checked_add(total_cents))
            .ok_or(Rejection::Overflow)?;
    }
    refused.finish()?;
    let charged = charges.map(|_| merged.iter().map(|merged| merged.charged).collect());
    let lines: Vec<OrderLine> = merged.into_iter().map(|merged| merged.sum).collect();
    let charged = match (charges, charged) {
        (Some(charges), Some(charged)) => {
            Some(Box::new(Charged::new(&lines, charged, charges.order)?))
        }
        _ => None,
    };
    Ok(Plan { lines, total_cents, charged })
}

/// Sells units of an item. The plan has checked that they are available.
pub(super) fn sell(
    state: &mut State,
    index: LogIndex,
    item: ItemId,
    units: u64,
    effects: &mut Effects,
) {
    update_counts(state, index, item, effects, |item| {
        item.sell(units).expect("availability was checked in the plan");
    });
}

/// Adds a planned order and returns its number.
pub(super) fn add_order(
    state: &mut State,
    index: LogIndex,
    order: &PlaceOrder,
    plan: Plan,
) -> OrderId {
    let id = state.order_count() + 1;
    push_order(
        state,
        Order {
            id,
            total_cents: plan.total_cents,
            lines: plan.lines,
            customer: order.customer.as_deref().map(Arc::from),
            reference: order.reference.as_deref().map(Arc::from),
            index,
            placed_ms: state.log_time_ms,
            reservation: None,
            charged: plan.charged,
            currency: state.policy.currency,
            metadata: order.metadata.clone(),
        },
    );
    id
}

pub(super) fn push_order(state: &mut State, order: Order) {
    state.push_change(order.index, ChangeKind::Order, order.id, ChangeAction::Created);
    state.title_bytes = state.title_bytes.wrapping_add(title_bytes(&order.lines));
    state.push_order(Arc::new(order));
}

fn merge_lines(
    state: &State,
    lines: &[PlaceOrderLine],
    charges: Option<&Charges>,
    refused: &mut RefusedLines,
) -> Result<Vec<MergedLine>, Rejection> {
    let mut charges = charges.into_iter().flat_map(|charges| &charges.lines);
    let mut merged: Vec<MergedLine> = Vec::with_capacity(lines.len());
    for (line, requested) in (0u32..).zip(lines) {
        // Each line has its own amounts, also a refused one.
        let charge = charges.next().copied().unwrap_or_default();
        let Some(item) = find_item(state, line, requested)? else {
            refused.add(state, RefusedLine::UnknownItem { line, item: requested.item })?;
            continue;
        };
        if let Some(expected_cents) = requested.expected_price_cents
            && expected_cents != item.price_cents
        {
            let (item, current_cents) = (item.id, item.price_cents);
            let changed = RefusedLine::PriceChanged { line, item, expected_cents, current_cents };
            refused.add(state, changed)?;
        }
        let charged = ChargedLine::new(charge, item.price_cents);
        // Orders have few lines (the API limits them), so a linear search is faster than a map.
        match merged.iter_mut().find(|merged| merged.sum.item == item.id) {
            Some(MergedLine { sum, charged: before, .. }) => {
                let added = before.add(sum.quantity, charged, requested.quantity);
                added.ok_or(Rejection::Overflow)?;
                sum.quantity =
                    sum.quantity.checked_add(requested.quantity).ok_or(Rejection::Overflow)?;
            }
            None => {
                let sum = OrderLine {
                    item: item.id,
                    title: item.title.clone(),
                    quantity: requested.quantity,
                    unit_price_cents: item.price_cents,
                };
                merged.push(MergedLine { sum, charged, line, available: item.sellable() });
            }
        }
    }
    Ok(merged)
}

/// The item of an order line. `None` if no item has its number.
///
/// Errors: no item has its SKU. That refuses the order at once, because an outcome with many SKUs
/// would be large, and outcomes are retained as long as their keys.
fn find_item<'a>(
    state: &'a State,
    line: u32,
    requested: &PlaceOrderLine,
) -> Result<Option<&'a Arc<Item>>, Rejection> {
    let Some(sku) = &requested.sku else { return Ok(state.items.get(&requested.item)) };
    match state.skus.get(sku.as_str()).and_then(|id| state.items.get(id)) {
        Some(item) => Ok(Some(item)),
        None => Err(Rejection::UnknownSku { line, sku: sku.as_str().into() }),
    }
}
