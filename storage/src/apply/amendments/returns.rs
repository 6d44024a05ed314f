//! Returns: units go back to the stock or are written off, and the customer gets a refund. A return
//! without lines is a refund alone.

use std::collections::BTreeMap;

use super::changing::{Changing, Purpose};
use crate::{
    apply::stock::{self, Movement, Restocked},
    disk::level::{IMPORTED_RETURNS, JOURNAL},
    model::{
        Event, Item, ItemId, LineName, OpenLine, Order, RefundAmounts, RefundRow, Rejection,
        Return, StockReason, Unshipped,
    },
    state::State,
};

/// The returned units of an order line.
struct ReturnedLine {
    /// The first place in the request that names it.
    place: u32,
    /// `None` if the order does not have the item.
    position: Option<usize>,
    item: ItemId,
    units: u64,
}

pub(crate) fn take_back(
    changing: &mut Changing<'_>,
    named: &[(LineName, u64)],
    restock: bool,
    amounts: RefundAmounts,
    reason: Option<&str>,
) -> Result<Event, Rejection> {
    let has_books = changing.state.level() >= JOURNAL;
    // After a cancellation, the customer has only the units of shipments.
    if !(has_books && named.is_empty()) && changing.amendment.valid_shipments().next().is_none() {
        changing.check_placed()?;
    }
    let lines = merge(changing, named);
    changing.check_refunds(lines.as_ref().map_or(0, Vec::len))?;
    let lines = lines?;
    let units = lines.iter().filter_map(|line| Some((line.position?, line.units)));
    let (refund, fee) = changing.refund_for(units, amounts, false)?;
    let (restocked, mut not_restocked) = move_units(changing, &lines, restock)?;
    let mut arrivals = Vec::new();
    if let Some(order) = changing.sale.order.as_deref()
        && order.imported.is_some()
        && restock
        && changing.state.level() >= IMPORTED_RETURNS
    {
        (arrivals, not_restocked) = plan_arrivals(changing.state, order, &lines)?;
    }
    // Nothing is refused from here on.
    let positions = lines.iter().filter_map(|line| u32::try_from(line.position?).ok());
    let one = Return {
        lines: lines.iter().map(|line| (line.item, line.units)).collect(),
        restocked: restock,
        fee,

        positions: positions.filter(|_| has_books).collect(),

        not_restocked: if has_books && restock { not_restocked } else { Vec::new() },
        ..Return::default()
    };
    changing.store_refund(one, refund, reason);
    restocked.store(changing.state, StockReason::Returned, restock);
    for (item, arrival) in arrivals {
        stock::book(changing.state, item, &arrival, Event::Returned);
    }
    Ok(if lines.is_empty() { Event::Refunded } else { Event::Returned })
}

/// The units of each line that a request names.
fn merge(
    changing: &Changing<'_>,
    named: &[(LineName, u64)],
) -> Result<Vec<ReturnedLine>, Rejection> {
    let mut merged: Vec<ReturnedLine> = Vec::with_capacity(named.len());
    for (place, position, units) in changing.spread(named, Purpose::Return) {
        let (position, item) = match (position, &named[place as usize].0) {
            (Ok(position), _) => (Some(position), changing.sale.sold.lines[position].item),
            // It is refused as a line without units.
            (Err(Rejection::UnknownLine { .. }), LineName::Item(item)) => (None, *item),
            (Err(refusal), _) => return Err(refusal),
        };
        match merged.iter_mut().find(|line| (line.position, line.item) == (position, item)) {
            Some(line) => line.units = line.units.checked_add(units).ok_or(Rejection::Overflow)?,
            None => merged.push(ReturnedLine { place, position, item, units }),
        }
    }
    Ok(merged)
}

/// Takes the units from the order. Returns the items after that, and the numbers of those that
/// cannot get them.
fn move_units(
    Changing { state, sale, amendment, is_cancelled, credited, .. }: &mut Changing<'_>,
    lines: &[ReturnedLine],
    restock: bool,
) -> Result<(Restocked, Vec<ItemId>), Rejection> {
    let (order, progress) = (amendment.order, sale.progress(amendment));
    let (mut restocked, mut missing) =
        (Restocked::of_sale(amendment, sale, state.source().spot()), Vec::new());
    for &ReturnedLine { place, position, item: id, units } in lines {
        let refuse = |left| Rejection::LineNotReturnable {
            line: place,
            order,
            item: id,
            requested: units,
            left,
        };
        let at = position.ok_or_else(|| refuse(0))?;
        let line = progress[at];
        let sent = match sale.ships(at) {
            true => line.shipped,
            false if *is_cancelled && sale.is_tracked(at) => 0,
            false => sale.sold.lines[at].quantity.saturating_sub(line.cancelled),
        };
        let left = sent.saturating_sub(line.returned).saturating_sub(credited.units(at));
        // An order without shipments can give up units that wait. They cannot be damaged.
        let delivered = if sale.ships(at) { left } else { left.saturating_sub(line.waiting) };
        let given_up = units.saturating_sub(delivered);
        if units > left || given_up > 0 && !restock {
            return Err(refuse(if units > left { left } else { delivered }));
        }
        let item = if sale.is_tracked(at) {
            restocked.item(state, id, sale.index_of(at), units)?
        } else {
            None
        };
        let Some(back) = item else {
            missing.push(id);
            continue;
        };

        match restock {
            true => back.restock(state, units, Unshipped { allocated: 0, waiting: given_up })?,
            false => back.write_off(units).map_err(refuse)?,
        }
        if let Some(open) = amendment.open_line(at) {
            open.waiting -= given_up;
        }
    }
    amendment.open.retain(OpenLine::is_open);
    Ok((restocked, missing))
}

/// A movement for each item.
type Arrivals = Vec<(ItemId, Movement)>;

/// The store has never counted the units of an imported order as sold, so they arrive like those
/// of a return without a receipt. Also returns the items of the lines that nothing restocks.
fn plan_arrivals(
    state: &State,
    order: &Order,
    lines: &[ReturnedLine],
) -> Result<(Arrivals, Vec<ItemId>), Rejection> {
    let mut returned: BTreeMap<ItemId, (&Item, i64)> = BTreeMap::new();
    let mut not_restocked = Vec::new();
    for line in lines {
        // The catalog may have been imported after the orders.
        let of_sku = || state.item_of_fact(order.lines[line.position?].sku()?);
        let item = state.item_since(line.item, order.index).or_else(of_sku);
        let Some(item) = item.filter(|item| !item.is_untracked) else {
            not_restocked.push(line.item);
            continue;
        };
        let (_, units) = returned.entry(item.id).or_insert((item, 0));
        *units = units.checked_add_unsigned(line.units).ok_or(Rejection::Overflow)?;
    }
    let mut arrivals = Vec::new();
    for (item, units) in returned.into_values() {
        let arrival = Movement::planned(units, StockReason::Returned, state.source().spot());
        arrival.check(state, item)?;
        arrivals.push((item.id, arrival.returned_by(order.id)));
    }
    Ok((arrivals, not_restocked))
}

/// Adds the returns from before the journal to it. All amendments are still in memory.
pub(crate) fn open_journal(state: &mut State) {
    let mut rows = Vec::new();
    for amendment in state.orders.amendments().range(..) {
        let numbered = (1..).zip(&amendment.returns);
        rows.extend(
            numbered.map(|(number, one)| RefundRow::of(amendment.order, number, one, None)),
        );
    }
    rows.sort_unstable_by_key(|row| row.index);
    rows.into_iter().for_each(|row| state.orders.push_refund(row));
}
