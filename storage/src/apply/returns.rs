//! Returns: units go back to the stock or are written off, and the customer gets a refund. A return
//! without lines is a refund alone.

use std::sync::Arc;

use super::{changing::Changing, taken_back::Restocked};
use crate::{
    disk::level::JOURNAL,
    model::{
        Event, ItemId, LISTED_LINES_MAX, LineName, Money, OpenLine, RETURNS_MAX, RefundAmounts,
        RefundRow, Rejection, Return, StockReason, WrongState,
    },
    state::State,
};

/// The returned units of an order line.
struct Returned {
    /// The first place in the request that names it.
    place: u32,
    /// `None` if the order does not have the item.
    position: Option<usize>,
    item: ItemId,
    units: u64,
}

pub(super) fn take_back(
    changing: &mut Changing<'_>,
    named: &[(LineName, u64)],
    restock: bool,
    amounts: RefundAmounts,
    reason: Option<&str>,
) -> Result<Event, Rejection> {
    let (order, is_cancelled) = (changing.amendment.order, changing.is_cancelled);
    let has_books = changing.state.level() >= JOURNAL;
    // After a cancellation, the customer has only the units of shipments.
    if is_cancelled && !(has_books && named.is_empty()) && changing.amendment.shipments.is_empty() {
        return Err(WrongState::OrderCancelled { order }.into());
    }
    let listed: usize = changing.amendment.returns.iter().map(|one| one.lines.len()).sum();
    let lines = merge(changing, named);
    let count = lines.as_ref().map_or(0, Vec::len);
    if changing.amendment.returns.len() >= RETURNS_MAX || listed + count > LISTED_LINES_MAX {
        return Err(Rejection::TooManyReturns { order });
    }
    let lines = lines?;
    let refund = refund(changing, &lines, amounts)?;
    let (restocked, not_restocked) = move_units(changing, &lines, restock)?;
    // Nothing is refused from here on.
    let positions = lines.iter().filter_map(|line| u32::try_from(line.position?).ok());
    let one = Return {
        lines: lines.iter().map(|line| (line.item, line.units)).collect(),
        restocked: restock,
        refund_cents: refund.cents,
        reason: reason.map(Arc::from),
        index: changing.state.index(),
        at_ms: changing.state.log_time_ms(),
        positions: positions.filter(|_| has_books).collect(),
        tax_cents: has_books.then_some(refund.tax_cents),
        not_restocked: if has_books && restock { not_restocked } else { Vec::new() },
    };
    if has_books {
        let number = u32::try_from(changing.amendment.returns.len() + 1).expect("it is limited");
        changing.state.orders.push_refund(RefundRow::of(
            order,
            number,
            &one,
            changing.sale.currency(),
        ));
    }
    changing.amendment.returns.push(one);
    changing.store();
    restocked.store(changing.state, StockReason::Returned, restock);
    Ok(if lines.is_empty() { Event::Refunded } else { Event::Returned })
}

/// The units of each line that a request names.
fn merge(changing: &Changing<'_>, named: &[(LineName, u64)]) -> Result<Vec<Returned>, Rejection> {
    let mut merged: Vec<Returned> = Vec::with_capacity(named.len());
    for (place, (name, units)) in (0u32..).zip(named) {
        let (position, item) = match (changing.find_line(place, name), name) {
            (Ok(position), _) => (Some(position), changing.sale.sold.lines[position].item),
            // It is refused as a line without units.
            (Err(Rejection::UnknownLine { .. }), LineName::Item(item)) => (None, *item),
            (Err(refusal), _) => return Err(refusal),
        };
        match merged.iter_mut().find(|line| (line.position, line.item) == (position, item)) {
            Some(line) => line.units = line.units.checked_add(*units).ok_or(Rejection::Overflow)?,
            None => merged.push(Returned { place, position, item, units: *units }),
        }
    }
    Ok(merged)
}

/// The refund: that of the request, or the one that follows from the sale.
fn refund(
    Changing { sale, amendment, is_cancelled, .. }: &Changing<'_>,
    lines: &[Returned],
    amounts: RefundAmounts,
) -> Result<Money, Rejection> {
    let before = sale.undone(&sale.progress(amendment), *is_cancelled);
    let mut after = before.clone();
    for line in lines {
        if let Some(position) = line.position {
            after[position] = after[position].saturating_add(line.units);
        }
    }
    sale.left(amendment, *is_cancelled).refund(amounts, sale.share_between(&before, &after))
}

/// Takes the units from the order. Returns the items after that, and the numbers of those that
/// cannot get them.
fn move_units(
    Changing { state, sale, amendment, .. }: &mut Changing<'_>,
    lines: &[Returned],
    restock: bool,
) -> Result<(Restocked, Vec<ItemId>), Rejection> {
    let (order, progress) = (amendment.order, sale.progress(amendment));
    let (mut restocked, mut missing) = (Restocked::new(order, sale.sold.index), Vec::new());
    for &Returned { place, position, item: id, units } in lines {
        let refuse = |left| Rejection::LineNotReturnable {
            line: place,
            order,
            item: id,
            requested: units,
            left,
        };
        let at = position.ok_or_else(|| refuse(0))?;
        let line = progress[at];
        let sent = if sale.ships(at) { line.shipped } else { sale.sold.lines[at].quantity };
        let left = sent.saturating_sub(line.returned);
        // An order without shipments can give up units that wait. They cannot be damaged.
        let delivered = if sale.ships(at) { left } else { left.saturating_sub(line.waiting) };
        let given_up = units.saturating_sub(delivered);
        if units > left || given_up > 0 && !restock {
            return Err(refuse(if units > left { left } else { delivered }));
        }
        let item = if sale.is_tracked(at) { restocked.item(state, id, units)? } else { None };
        let Some(item) = item else {
            missing.push(id);
            continue;
        };
        item.waiting -= given_up;
        match restock {
            true => item.take_back(units).ok_or(Rejection::Overflow)?,
            false => item.write_off_sold(units).ok_or_else(|| refuse(item.delivered()))?,
        }
        if let Some(open) = amendment.open.iter_mut().find(|open| open.line as usize == at) {
            open.waiting -= given_up;
        }
    }
    amendment.open.retain(OpenLine::is_open);
    Ok((restocked, missing))
}

/// Adds the returns from before the journal to it. All amendments are still in memory.
pub(super) fn open_journal(state: &mut State) {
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
