//! Keeps the sales of unknown SKUs, and books them when items have these SKUs.
//!
//! Say that a till reports 1 unit of `S1` on Monday, and 2 in all on Wednesday. On Friday an item
//! gets the code `S1`. The store then books both reports again, each with its own place and time,
//! and with the other lines of the order as they are now. So only the units of `S1` move.

use std::{collections::BTreeMap, sync::Arc};

use super::{Known, Reported, reuse::is_other_order};
use crate::{
    apply::sales::reservations::still_held,
    disk::level::{CORRECTED_UNKNOWN_SKUS, EARLY_SALES, OWN_ROOM, SENDERS},
    model::{
        ChannelCall, ChannelOrder, DismissedSkus, Growth, Item, Order, OrderId, Outcome, Rejection,
        Report, ReportedUnits, Source, UnknownLine, UnknownSale, UnknownStep, UnknownUnits,
    },
    state::State,
};

type Lines = BTreeMap<Arc<str>, UnknownLine>;

/// Follows a report that has unknown SKUs, or whose order has had some.
pub(super) fn keep(state: &mut State, order: OrderId, last: &Report, request: &ChannelOrder) {
    let report = state.amendment(order).and_then(|row| row.report());
    let Some(report) = report.filter(|_| state.level() >= SENDERS) else { return };
    let kept = state.unknown_sales.all().get(&order).and_then(|sale| sale.steps.last());
    // A sale that was dismissed or left out comes back only with other units.
    let is_dropped = |sku: &str, one: &UnknownUnits| {
        state.level() >= OWN_ROOM
            && last.unknown.get(sku) == Some(one)
            && kept.is_none_or(|step| !step.lines.contains_key(sku))
    };
    let due = report.unknown.iter().filter(|(sku, one)| one.is_due() && !is_dropped(sku, one));
    let lines = due.map(|(sku, one)| {
        let gone = request.gone.get(&**sku).cloned().unwrap_or_default();
        let dated = request.dated.get(&**sku).cloned().unwrap_or_default();
        (Arc::clone(sku), UnknownLine { units: one.units, gone, dated })
    });
    let happened_ms = Some(state.source().time(state.log_time_ms()));
    let source = Source { happened_ms, ..state.source().clone() };
    let step = UnknownStep { index: state.index(), source, lines: lines.collect() };
    let mut sale = state.unknown_sales.take(order);
    let was_kept = !sale.steps.is_empty();
    sale.push(step);
    if sale.steps.is_empty() || state.unknown_sales.has_room(&sale, was_kept, state.level()) {
        state.unknown_sales.add(sale);
    } else if state.level() >= OWN_ROOM {
        let (token, now_ms) = (state.source().actor.clone(), state.log_time_ms());
        let token = token.as_deref().unwrap_or_default();
        state.cluster.senders_mut().note_left_out(token, order, now_ms);
    }
}

/// Drops waiting sales. A pattern spares the SKUs that have an item, and are about to be booked.
pub(in crate::apply) fn dismiss(state: &mut State, which: &DismissedSkus) -> Outcome {
    let is_dismissed = |sku: &str| {
        let matches = which.sku.strip_suffix('*').is_some_and(|start| sku.starts_with(start));
        sku.trim() == which.sku.trim() || matches && state.item_of_reported(sku).is_none()
    };
    let is_of_token = |sale: &&Arc<UnknownSale>| {
        let actor = sale.source().and_then(|source| source.actor.as_deref());
        which.token.as_deref().is_none_or(|token| actor == Some(token))
    };
    let mut changed = Vec::new();
    for sale in state.unknown_sales().filter(is_of_token) {
        if sale.skus().any(|(sku, _)| is_dismissed(sku)) {
            let mut rest = UnknownSale::clone(sale);
            rest.retain(|sku| !is_dismissed(sku));
            changed.push(rest);
        }
    }
    let orders = changed.len() as u64;
    for rest in changed {
        state.unknown_sales.take(rest.order);
        state.unknown_sales.add(rest);
    }
    Outcome::SkusDismissed(orders)
}

/// Precedes a new report, which would book the kept ones at its own time, and a hold, whose units
/// they would take. The call meets any refusal again itself.
#[cold]
pub(super) fn catch_up(state: &mut State, order: &Arc<Order>, call: &ChannelCall) {
    let last = state.amendment(order.id).and_then(|row| row.report());
    let is_old = |last: &Report| match call {
        ChannelCall::Report { revision, .. } => *revision < last.revision,
        ChannelCall::Hold { .. } => false,
    };
    if last.is_some_and(|last| !is_old(last)) {
        let source = state.source().clone();
        book(state, Some(order)).ok();
        state.set_source(source);
    }
}

/// Books all kept reports of an order, or none.
pub(in crate::apply) fn book(
    state: &mut State,
    order: Option<&Arc<Order>>,
) -> Result<Outcome, Rejection> {
    let sale = order.and_then(|order| state.unknown_sales.all().get(&order.id)).cloned();
    let (Some(order), Some(sale)) = (order, sale) else { return Ok(Outcome::Ticked) };
    let (id, found) = (order.id, found_skus(state, &sale));
    if found.is_empty() {
        return Ok(Outcome::Ticked);
    }
    // The parts of a state are persistent, so this copies only pointers.
    let before = state.clone();
    if let Err(why) = book_steps(state, order, &sale, &found) {
        *state = before;
        return Err(why);
    }
    let mut rest = state.unknown_sales.take(id);
    rest.retain(|sku| !found.contains_key(sku));
    state.unknown_sales.add(rest);
    Ok(Outcome::Amended(id))
}

/// A SKU that an item has now.
struct Found {
    /// The first step that is booked for it.
    first_step: usize,
    /// Its units in that step, if the item is newer. The first stock of an item does not have the
    /// units that had left before.
    before_item: Option<ReportedUnits>,
}

fn found_skus<'a>(state: &State, sale: &'a UnknownSale) -> BTreeMap<&'a str, Found> {
    let of_sku = |sku: &Arc<str>, item: &Item| {
        let steps = sale.steps.iter().enumerate();
        let mut own = steps.filter_map(|(at, step)| Some((at, step.index, step.lines.get(sku)?)));
        let first_step = own.clone().next()?.0;
        Some(match own.rfind(|(_, index, _)| item.has_first_stock_after(*index)) {
            Some((first_step, _, line)) => Found { first_step, before_item: Some(line.units) },
            None => Found { first_step, before_item: None },
        })
    };
    let found = sale
        .skus()
        .filter_map(|(sku, _)| Some((&**sku, of_sku(sku, state.item_of_reported(sku)?)?)));
    found.collect()
}

/// The lines of a report that would change nothing.
fn settled_lines(report: &Report) -> Lines {
    let booked = report.lines.iter().filter_map(|line| {
        let (gone, dated) = (line.gone.clone(), line.dated.iter().cloned().collect());
        Some((line.sold.sku()?.into(), UnknownLine { units: line.units, gone, dated }))
    });
    let unknown = report.unknown.iter().map(|(sku, one)| {
        (Arc::clone(sku), UnknownLine { units: one.units, ..UnknownLine::default() })
    });
    booked.chain(unknown).filter(|(_, line)| line.units != ReportedUnits::default()).collect()
}

fn book_steps(
    state: &mut State,
    order: &Arc<Order>,
    sale: &UnknownSale,
    found: &BTreeMap<&str, Found>,
) -> Result<(), Rejection> {
    let stored = |state: &State| {
        let report = state.amendment(order.id).and_then(|row| row.report());
        report.cloned().ok_or(Rejection::UnknownOrder { order: order.id })
    };
    let first = stored(state)?;
    let mut lines = settled_lines(&first);
    lines.retain(|sku, _| !found.contains_key(&**sku));
    for (at, step) in sale.steps.iter().enumerate() {
        let mut last = stored(state)?;
        last.unknown.retain(|sku, _| !found.contains_key(&**sku));
        // A line of an earlier step must count as booked, so that this step can correct it.
        if state.level() < CORRECTED_UNKNOWN_SKUS {
            last.lines.iter_mut().for_each(|line| line.index = line.index.min(state.index() - 1));
        }
        let mut is_needed = false;
        for (sku, line) in &step.lines {
            let Some(one) = found.get(&**sku).filter(|one| one.first_step <= at) else { continue };
            let baseline = one.before_item.or(first.unknown.get(sku).map(|it| it.baseline));
            let baseline = baseline.filter(|_| one.first_step == at).unwrap_or_default();
            last.unknown.insert(Arc::clone(sku), UnknownUnits { units: baseline, baseline });
            lines.insert(Arc::clone(sku), line.clone());
            is_needed = true;
        }
        if is_needed {
            report_again(state, order, &last, &lines, &step.source)?;
        }
    }
    if state.level() >= EARLY_SALES && found.values().any(|one| one.before_item.is_some()) {
        let booked = stored(state)?;
        note_early_sales(state, order.id, booked, &first, found);
    }
    Ok(())
}

/// The steps have booked the units from before an item as a baseline. The report of sales must tell
/// them from the order's own baseline, which the report from before the steps has.
fn note_early_sales(
    state: &mut State,
    order: OrderId,
    mut booked: Report,
    before_steps: &Report,
    found: &BTreeMap<&str, Found>,
) {
    for (sku, one) in found {
        let item = state.item_of_reported(sku).map(|item| item.id);
        let line = booked.lines.iter_mut().find(|line| Some(line.sold.item) == item);
        let (Some(line), Some(units)) = (line, one.before_item) else { continue };
        let baseline = before_steps.unknown.get(*sku).map(|it| it.baseline).unwrap_or_default();
        line.early.add(UnknownUnits { units, baseline });
        // A later step may have brought some of them back.
        line.early.take_back(line.early.gone().saturating_sub(line.baseline));
    }
    let mut amendment = state.orders.amendment_of(order);
    amendment.growth = Some(Arc::new(Growth::Reported(booked)));
    state.amend(amendment);
}

/// Books these lines under the revision of the last report.
fn report_again(
    state: &mut State,
    order: &Arc<Order>,
    last: &Report,
    lines: &Lines,
    source: &Source,
) -> Result<(), Rejection> {
    let location = source.location.clone().filter(|name| state.locations().find(name).is_ok());
    let happened_ms = source.happened_ms.map(|ms| ms.min(state.log_time_ms()));
    let call = ChannelCall::Report { revision: 0, lines: BTreeMap::new(), is_baseline: false };
    let mut request = ChannelOrder::new(String::new(), call);
    request.location = location.as_deref().map(str::to_owned);
    for (sku, line) in lines {
        request.gone.insert(sku.to_string(), line.gone.clone());
        request.dated.insert(sku.to_string(), line.dated.clone());
    }
    // The hold of the order can have these units already, and they must not count twice.
    let hold = order.reference.as_deref().and_then(|it| state.holds.of_channel_order(it));
    let hold = hold.and_then(|id| still_held(state, id));
    let hold = hold.filter(|hold| !is_other_order(hold.order_created_ms, last.created_ms));
    state.set_source(Source { happened_ms, location, ..source.clone() });
    let (order, created_ms) = (Some(Arc::clone(order)), last.created_ms);
    let known = Known { order, report: last, created_ms, hold, aside: None };
    let units = Vec::from_iter(lines.iter().map(|(sku, line)| (&**sku, line.units)));
    let Report { revision, fingerprint, .. } = *last;
    let reported = Reported { revision, fingerprint, lines: &units, is_baseline: false };
    super::book(state, &request, known, reported)?;
    Ok(())
}
