//! Imports orders from the time before the store. They move no stock: all of their lines are
//! untracked. Each order is imported whole, or refused by itself.

pub(crate) mod booked;
pub(crate) mod overlap;
pub(crate) mod search;

use std::sync::Arc;

use self::{
    overlap::{Missing, ZoneShifts},
    search::Matches,
};
use super::{IMPORT_REFUSALS_MAX, sales::orders};
use crate::{
    disk::level::OVERLAPPING_IMPORTS,
    model::{
        Amendment, Cancellation, ChangeKind, ChargedLine, DAY_MS, EntryKind, Event, Imported,
        ImportedKind, ImportedSums, Known, LISTED_LINES_MAX, LineSku, LogIndex, LogTimeMs, Money,
        Order, OrderId, OrderLine, OrdersImported, Outcome, PastChange, PastLine, PastOrder,
        PastRefund, PastRefusal, RETURNS_MAX, Rejection, Return, Sale, StoredOrder, check_total,
        same_dates, text_bytes,
    },
    state::State,
};

/// The records of a new order.
pub(crate) struct Planned {
    order: Arc<Order>,
    amendment: Amendment,
    cancellation: Option<Cancellation>,
}

/// The log entry of an import.
#[derive(Clone, Copy)]
pub(crate) struct Stamp {
    pub(crate) index: LogIndex,
    pub(crate) at_ms: LogTimeMs,
}

pub(super) fn import(state: &mut State, orders: &[PastOrder], known: &[Known]) -> Outcome {
    let stamp = Stamp { index: state.index(), at_ms: state.log_time_ms() };
    let (planned, outcome) = plan_import(state, stamp, orders, known);
    for Planned { order, amendment, cancellation } in planned {
        state.push_change_in(&order.source.channel, (ChangeKind::Order, order.id), Event::Imported);
        if amendment != (Amendment { order: order.id, ..Amendment::default() }) {
            state.amend(amendment);
        }
        if let Some(cancellation) = cancellation {
            state.orders.push_cancellation(Arc::new(cancellation));
        }
        // These lines share no texts, and arrive faster than those of sales.
        let bytes = order.lines.iter().map(|line| size_of::<OrderLine>() + text_bytes(line));
        let bytes = bytes.sum();
        state.orders.push(order, bytes);
    }
    Outcome::OrdersImported(Arc::new(outcome))
}

pub(crate) fn plan_import(
    state: &State,
    stamp: Stamp,
    orders: &[PastOrder],
    known: &[Known],
) -> (Vec<Planned>, OrdersImported) {
    let rows = known.iter().map(|known| known.rows.as_deref().unwrap_or_default());
    let shifts = ZoneShifts::of(orders.iter().zip(rows));
    let mut matches = Matches::new(orders, known.to_vec());
    let mut outcome = OrdersImported { first: state.next_order_number(), ..Default::default() };
    outcome.sums = (state.level() >= OVERLAPPING_IMPORTS).then(Vec::new);
    let mut planned = Vec::with_capacity(orders.len());
    for (position, past) in (0u32..).zip(orders) {
        let id = outcome.first + u64::from(outcome.created);
        let new = plan_order(state, stamp, id, past).and_then(|whole| {
            let known = matches.get(position as usize);
            match missing(past, &whole.order, known, &shifts)? {
                Missing::Nothing => Ok(None),
                Missing::All => check_namesake(&whole.order, known).map(|()| Some(whole)),
                Missing::Sale(sale) => plan_order(state, stamp, id, &sale).map(Some),
                Missing::Refunds(note) => {
                    let note = plan_order(state, stamp, id, &note)?;
                    outcome.completed += 1;
                    Ok(Some(note))
                }
            }
        });
        match new {
            Ok(None) => outcome.existing += 1,
            Ok(Some(new)) => {
                outcome.created += 1;
                outcome.sums.iter_mut().for_each(|sums| add_to_sums(sums, &new.order));
                matches.offer(&new.order);
                planned.push(new);
            }
            Err(refusal) => {
                outcome.refused += 1;
                if outcome.refusals.len() < IMPORT_REFUSALS_MAX {
                    outcome.refusals.push((position, refusal));
                }
            }
        }
    }
    (planned, outcome)
}

/// Below [`OVERLAPPING_IMPORTS`], only whole orders are recognized.
fn missing(
    past: &PastOrder,
    whole: &Order,
    known: &Known,
    shifts: &ZoneShifts,
) -> Result<Missing, PastRefusal> {
    match (&known.order, &known.rows) {
        (Some(known), _) if !same_dates(past.placed_ms).contains(&known.date_ms) => {
            Err(PastRefusal::Misread(known.id))
        }
        (Some(known), _) if differs(past, whole, known) => Err(PastRefusal::Differs(known.id)),
        (Some(_), _) => Ok(Missing::Nothing),
        (None, Some(rows)) if !rows.is_empty() => {
            overlap::missing(past, whole, rows, &known.channels, shifts)
        }
        (None, _) => Ok(Missing::All),
    }
}

fn add_to_sums(all: &mut Vec<ImportedSums>, order: &Order) {
    let place = all.iter().position(|sums| sums.currency == order.currency).unwrap_or_else(|| {
        all.push(ImportedSums { currency: order.currency, ..ImportedSums::default() });
        all.len() - 1
    });
    let sums = &mut all[place];
    sums.sales = sums.sales.plus(order.paid());
    let refunds = order.imported.iter().flat_map(|imported| &imported.refunds);
    sums.refunds = refunds.fold(sums.refunds, |sum, refund| sum.plus(refund.money));
}

/// Whether an order has other payments than at its first import. The store's own export shows later
/// changes, too, so it never differs.
fn differs(past: &PastOrder, new: &Order, known: &StoredOrder) -> bool {
    past.exported_as() != Some((known.id, known.index))
        && StoredOrder::of(new).payments != known.payments
}

fn plan_order(
    state: &State,
    stamp: Stamp,
    id: OrderId,
    past: &PastOrder,
) -> Result<Planned, PastRefusal> {
    let changes = past.sorted_refunds();
    let returns = changes.iter().filter(|change| !change.is_cancellation);
    let listed: usize = changes.iter().map(|change| change.lines.len()).sum();
    if returns.count() > RETURNS_MAX || listed > LISTED_LINES_MAX {
        return Err(PastRefusal::TooManyReturns);
    }
    if changes.first().is_some_and(|first| first.at_ms < past.placed_ms) {
        return Err(PastRefusal::BeforeSale);
    }
    if changes.last().map_or(past.placed_ms, |last| last.at_ms) > stamp.at_ms {
        return Err(PastRefusal::InFuture);
    }
    let mut order = Arc::new(sale(state, stamp, id, past)?);
    let is_credit_note = (past.is_credit_note || past.is_draft) && order.paid_cents() == 0;
    let label = past.label.as_deref().map(Arc::from);
    let mut amendment = Amendment { order: id, label, ..Amendment::default() };
    let (mut cancellation, mut refunds) = (None, Vec::new());
    for change in changes {
        let at_ms = change.at_ms;
        let sale = Sale::of(&order).at_level(state.level());
        let money = refund(&sale, &amendment, change, is_credit_note)?;
        let reason = change.reason.as_deref().map(Arc::from);
        let kind = if change.is_cancellation {
            amendment.cancel_refund = Some(money);
            cancellation = Some(Cancellation {
                order: id,
                reason,
                index: stamp.index,
                at_ms: stamp.at_ms,
                refund: Some(money),
                currency: order.currency,
                imported_ms: Some(at_ms),
                source: order.source.clone(),
            });
            EntryKind::Cancellation
        } else {
            let item = |position: u32| order.lines[position as usize].item;
            amendment.returns.push(Return {
                lines: change.lines.iter().map(|(at, units)| (item(*at), *units)).collect(),
                refund_cents: money.cents,
                reason,
                index: stamp.index,
                at_ms,
                positions: change.lines.iter().map(|(at, _)| *at).collect(),
                tax_cents: Some(money.tax_cents),
                source: order.source.clone(),
                ..Return::default()
            });
            let number = u32::try_from(amendment.returns.len()).expect("it is limited");
            EntryKind::of_return(number, !change.lines.is_empty())
        };
        refunds.push(PastRefund { kind, money, at_ms });
    }
    let (key, placed_ms) = (Imported::key_of(past, past.is_draft), past.placed_ms);
    let kind = match is_credit_note {
        _ if past.is_draft => ImportedKind::Draft,
        true => ImportedKind::CreditNote,
        false => ImportedKind::Sale,
    };
    Arc::make_mut(&mut order).imported = Some(Box::new(Imported { key, placed_ms, kind, refunds }));
    Ok(Planned { order, amendment, cancellation })
}

/// The order without its past.
fn sale(state: &State, stamp: Stamp, id: OrderId, past: &PastOrder) -> Result<Order, Rejection> {
    let lines: Vec<OrderLine> = past.lines.iter().map(|past| line(state, past)).collect();
    orders::check_text_bytes(&lines)?;
    let add = |sum: u64, line: &OrderLine| {
        sum.checked_add(line.quantity.checked_mul(line.unit_price_cents)?)
    };
    let total_cents = lines.iter().try_fold(0, add).ok_or(Rejection::Overflow)?;
    let has_amounts = |line: &PastLine| {
        line.catalog_price_cents.or(line.tax_cents).is_some() || line.discount_cents > 0
    };
    let charge = past.charge.or(past.lines.iter().any(has_amounts).then(Default::default));
    let charged = charge.map(|charge| {
        let charged = past.lines.iter().map(|line| ChargedLine {
            unit_price_cents: line.unit_price_cents,
            discount_cents: line.discount_cents,
            tax_cents: line.tax_cents,
        });
        orders::charge(state, &lines, charged.collect(), charge)
    });
    let mut source = state.source().clone();
    source.channel = past.channel.as_deref().map(Arc::from).or(source.channel);
    source.location = state.locations().find_any(past.location.as_deref())?.cloned();
    let order = Order {
        id,
        charged: charged.transpose()?,
        lines,
        total_cents,
        customer: past.customer.as_deref().map(Arc::from),
        reference: past.reference.as_deref().map(Arc::from),
        index: stamp.index,
        placed_ms: stamp.at_ms,
        reservation: None,
        currency: past.currency.or(state.policy().currency),
        metadata: past.metadata.clone(),
        commits: false,
        backordered: None,
        imported: None,
        is_recorded: false,
        source,
        credit: None,
        leaves_at_booking: false,
        is_stock_only: false,
        pickup_location: None,
    };
    check_total(past.expected_total_cents, order.paid_cents())?;
    Ok(order)
}

/// A line has the item that its SKU means, or else that with its number, unless that has a SKU.
/// Without any it has the number 0.
fn line(state: &State, past: &PastLine) -> OrderLine {
    let sku = past.sku.as_deref();
    let is_other =
        |id: &u64| sku.is_some() && state.item(*id).is_some_and(|item| item.sku.is_some());
    let id = sku.and_then(|sku| state.item_of_line(sku)).map(|item| item.id);
    let id = id.or(past.item.filter(|id| !is_other(id)));
    let item = id.and_then(|id| state.item(id));
    let title = match (past.title.as_deref(), item) {
        (Some(title), Some(item)) if title == &*item.title => Arc::clone(&item.title),
        (Some(title), _) => title.into(),
        (None, Some(item)) => Arc::clone(&item.title),
        (None, None) => sku.map_or_else(|| format!("Item {}", id.unwrap_or(0)).into(), Arc::from),
    };
    OrderLine {
        item: id.unwrap_or(0),
        title,
        quantity: past.quantity,
        unit_price_cents: past.catalog_price_cents.unwrap_or(past.unit_price_cents),
        sku: sku.map(Arc::from).map(LineSku::from),
        is_untracked: true,
        requires_shipping: None,
    }
}

/// The amounts of a change: those of the source, or those that follow from the sale.
fn refund(
    sale: &Sale,
    amendment: &Amendment,
    change: &PastChange,
    is_credit_note: bool,
) -> Result<Money, PastRefusal> {
    let before = sale.undone(&sale.progress(amendment), false);
    let mut after = before.clone();
    for &(position, units) in &change.lines {
        let refusal = PastRefusal::NotReturnable(position);
        let sold = sale.sold.lines.get(position as usize).ok_or(refusal.clone())?.quantity;
        let returned = &mut after[position as usize];
        *returned = returned.checked_add(units).filter(|sum| *sum <= sold).ok_or(refusal)?;
    }
    let left = match change.refund.cents {
        Some(cents) if is_credit_note => {
            Money { cents, tax_cents: change.refund.tax_cents.unwrap_or(0).min(cents) }
        }
        _ => sale.left(amendment, false),
    };
    let share = if change.is_cancellation { left } else { sale.share_between(&before, &after) };
    Ok(left.refund(change.refund, share)?)
}

/// Refuses a sale that the store may have booked when it happened. Shops use numbers again, so the
/// amount or the date must agree, too.
fn check_namesake(new: &Order, known: &Known) -> Result<(), PastRefusal> {
    let is_alike = |booked: &&StoredOrder| {
        booked.payments.0.cents == new.paid_cents()
            || booked.date_ms.abs_diff(new.date_ms()) <= DAY_MS
    };
    known
        .namesake
        .iter()
        .find(is_alike)
        .map_or(Ok(()), |booked| Err(PastRefusal::MayBeBooked(booked.id)))
}
