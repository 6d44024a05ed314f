//! Compares a report with the last one. Changes nothing.

use std::{borrow::Cow, cell::OnceCell, collections::BTreeMap, sync::Arc};

use super::{
    dated,
    placement::{Placement, StepUnits},
};
use crate::{
    apply::sales::orders::{SHORT_LINES_MAX, check_text_bytes},
    disk::level::{
        CORRECTED_UNKNOWN_SKUS, EARLY_SALES, FORMER_LINES, OLD_LINES, ONE_MEANING,
        PLACED_UNKNOWN_SKUS, STOCKROOM,
    },
    model::{
        ChannelOrder, DatedLines, GoneUnits, Item, LogTimeMs, OpenLine, OrderLine, Rejection,
        Report, ReportedLine, ReportedUnits, UnknownUnits, WrongState, code_key,
    },
    state::State,
};

/// The most units of an item. Sums and differences of such numbers cannot overflow.
const UNITS_MAX: u64 = 1 << 48;

/// The units of each SKU, sorted by the SKU. The request has their places and times.
type Lines<'a> = [(&'a str, ReportedUnits)];

/// The new state of a line.
#[derive(Clone, Default)]
struct Wanted {
    units: ReportedUnits,
    gone: GoneUnits,
    dated: DatedLines,
    /// Whether the last report had no line for the item.
    is_new: bool,
}

/// Finds the item of a SKU or a code. A booked or held line keeps its item, even if another item
/// has its text by now.
pub(super) struct Items<'a> {
    state: &'a State,
    /// Sorted by SKU. Of equal ones, the last counts.
    booked: Vec<(&'a str, &'a Arc<Item>)>,
    /// The same by [`code_key`], once a text has needed it.
    by_key: OnceCell<BTreeMap<Cow<'a, str>, &'a Arc<Item>>>,
}

impl<'a> Items<'a> {
    pub(super) fn of(state: &'a State, lines: &'a [ReportedLine], held: &'a [OrderLine]) -> Self {
        let held = held.iter().filter_map(|line| line.sku().zip(state.item(line.item)));
        let item_of = |line: &ReportedLine| state.item_since(line.sold.item, line.index);
        let mut booked = Vec::from_iter(held);
        for line in lines.iter().filter(|line| !line.other_codes.is_empty()) {
            booked
                .extend(line.other_codes.iter().filter_map(|code| Some((&**code, item_of(line)?))));
        }
        booked.extend(lines.iter().filter_map(|line| line.sold.sku().zip(item_of(line))));
        booked.sort_by_key(|(sku, _)| *sku);
        Self { state, booked, by_key: OnceCell::new() }
    }

    pub(super) fn find(&self, sku: &str) -> Option<&'a Arc<Item>> {
        let up_to = &self.booked[..self.booked.partition_point(|(own, _)| *own <= sku)];
        let booked = up_to.last().filter(|(own, _)| *own == sku);
        let booked = booked.map(|(_, item)| *item).or_else(|| self.booked_in_other_form(sku));
        booked.or_else(|| self.state.item_with_code(sku))
    }

    fn booked_in_other_form(&self, text: &str) -> Option<&'a Arc<Item>> {
        if self.booked.is_empty() || self.state.level() < ONE_MEANING {
            return None;
        }
        let keyed = || self.booked.iter().map(|(own, item)| (code_key(own), *item)).collect();
        self.by_key.get_or_init(keyed).get(&*code_key(text)).copied()
    }
}

/// The steps that lead from one state of a line to the next, in the sequence of their booking.
pub(super) struct Moves {
    pub(super) line: OpenLine,
    pub(super) added: u64,
    pub(super) shipped: u64,
    pub(super) unshipped: u64,
    pub(super) cancelled: u64,
    pub(super) restocked: u64,
    /// Units of the baseline that are back. The store has never counted them as sold.
    pub(super) arrived: u64,
    pub(super) placement: Placement,
}

impl Moves {
    /// Gives a line its new numbers. A restock that is taken back is booked as a shipped sale.
    fn of(at: u32, line: &mut ReportedLine, new: ReportedUnits, now_ms: LogTimeMs) -> Self {
        let old = std::mem::replace(&mut line.units, new);
        line.sold.quantity = line.sold.quantity.max(new.quantity);
        let arrived = line.baseline.saturating_sub(new.gone());
        line.baseline -= arrived;
        line.early.take_back(arrived);
        let restocked = new.restocked.saturating_sub(old.restocked + arrived);
        let resold = (old.restocked + arrived).saturating_sub(new.restocked);
        let rise_and_fall = |old: u64, new: u64| (new.saturating_sub(old), old.saturating_sub(new));
        let (added, cancelled) = rise_and_fall(old.quantity, new.quantity + resold);
        let (shipped, unshipped) = rise_and_fall(old.shipped, new.shipped + resold);
        if shipped > 0 || !line.sold.needs_shipment() {
            line.shipped_ms = now_ms;
        }
        let skips_shipment = line.sold.is_untracked;
        let line = OpenLine { skips_shipment, ..OpenLine::of(at, &line.sold) };
        Self {
            line,
            arrived,
            added,
            shipped,
            unshipped,
            cancelled,
            restocked,
            placement: Placement::default(),
        }
    }

    pub(super) fn opens(&self) -> bool {
        !self.line.is_untracked && self.added + self.unshipped > self.shipped + self.cancelled
    }

    /// Refuses what the counters of an item cannot take.
    fn check(&self, item: &Item) -> Result<(), Rejection> {
        let units = self.arrived + self.added + self.shipped + self.unshipped;
        if !item.has_room_for(2 * units) || self.added > item.countable() {
            return Err(Rejection::Overflow);
        }
        match self.unshipped + self.restocked <= item.delivered().saturating_add(self.shipped) {
            true => Ok(()),
            false => Err(WrongState::ShipmentGone { item: item.id }.into()),
        }
    }
}

/// A report as it will be stored, and the moves of each of its lines.
pub(super) struct Difference {
    pub(super) report: Report,
    pub(super) moves: Vec<Moves>,
}

impl Difference {
    pub(super) fn of(
        state: &State,
        last: &Report,
        held: &[OrderLine],
        reported: &Lines<'_>,
        request: &ChannelOrder,
        is_baseline: bool,
    ) -> Result<Self, Rejection> {
        if reported.iter().any(|(_, units)| !units.is_consistent() || units.quantity > UNITS_MAX) {
            return Err(Rejection::Overflow);
        }
        let (mut report, wanted) = resolve(state, last, held, reported, request, is_baseline);
        if state.level() >= PLACED_UNKNOWN_SKUS {
            check_places_of_unknown(state, &report, request)?;
        }
        let now_ms = state.source().time(state.log_time_ms());
        let mut moves = Vec::with_capacity(wanted.len());
        for ((at, line), Wanted { units, gone, dated, is_new }) in
            (0..).zip(&mut report.lines).zip(wanted)
        {
            if units.quantity.max(line.units.quantity) > UNITS_MAX {
                return Err(Rejection::Overflow);
            }
            let dated = dated::compare(state, line, units, dated);
            let mut one = Moves::of(at, line, units, now_ms);
            if !line.sold.is_untracked {
                let item = state.item(line.sold.item).expect("other lines were dropped");
                one.check(item)?;
                // An old order may name a location that was removed since. So may a SKU that was
                // unknown.
                for name in gone.keys().filter(|name| !line.gone.contains_key(*name)) {
                    let is_old = line.baseline > 0
                        || !last.unknown.is_empty()
                        || line.dated.iter().any(|(at, _)| at.location.as_ref() == Some(name));
                    if !(is_old
                        && state.level() >= OLD_LINES
                        && state.locations().may_have_had(name))
                    {
                        state.locations().find(name)?;
                    }
                }
                let Moves { shipped, unshipped, restocked, arrived, .. } = one;
                // One entry can book several reports of an order, if a SKU has just got its item.
                let is_booked = match state.level() >= CORRECTED_UNKNOWN_SKUS {
                    true => !is_new,
                    false => line.index < state.index(),
                };
                let steps = StepUnits { shipped, unshipped, restocked, arrived, is_booked };
                one.placement = Placement::of(state, item, line, gone, dated, steps);
            }
            moves.push(one);
        }
        if report.lines.len() > SHORT_LINES_MAX {
            check_text_bytes(&Vec::from_iter(report.lines.iter().map(|line| line.sold.clone())))?;
        }
        Ok(Self { report, moves })
    }
}

/// Refuses a mistyped location while the sender still listens, and not when the SKU gets its item.
fn check_places_of_unknown(
    state: &State,
    report: &Report,
    request: &ChannelOrder,
) -> Result<(), Rejection> {
    let lines = report.unknown.keys().filter_map(|sku| request.gone.get(&**sku));
    for name in lines.flat_map(GoneUnits::keys) {
        if !state.locations().may_have_had(name) {
            state.locations().find(name)?;
        }
    }
    Ok(())
}

/// A report with a line for each item, still with its old numbers, and the new numbers of each.
fn resolve(
    state: &State,
    last: &Report,
    held: &[OrderLine],
    reported: &Lines<'_>,
    request: &ChannelOrder,
    is_baseline: bool,
) -> (Report, Vec<Wanted>) {
    let mut report = Report { index: state.index(), ..Report::default() };
    report.lines.reserve_exact(last.lines.len().max(reported.len()));
    let unknown = keep_lines(state, last, &mut report);
    let mut wanted = vec![Wanted::default(); report.lines.len()];
    let mut positions: BTreeMap<_, _> =
        report.lines.iter().enumerate().map(|(at, line)| (line.sold.item, at)).collect();
    let items = Items::of(state, &last.lines, held);
    let is_reported = |sku: &str| reported.binary_search_by_key(&sku, |(own, _)| *own).is_ok();
    for &(sku, units) in reported {
        let earlier = match is_baseline {
            true => UnknownUnits { units, baseline: units },
            false => unknown.get(sku).copied().unwrap_or_default(),
        };
        let Some(item) = items.find(sku).or_else(|| state.item_of_fact(sku)) else {
            report.unknown.insert(sku.into(), UnknownUnits { units, ..earlier });
            continue;
        };
        let at = *positions.entry(item.id).or_insert_with(|| {
            report.lines.push(new_line(state, item));
            wanted.push(Wanted { is_new: true, ..Wanted::default() });
            wanted.len() - 1
        });
        let line = &mut report.lines[at];
        match line.sold.sku() {
            Some(own) if own == sku => {}
            Some(own) if is_reported(own) => {
                if state.level() >= STOCKROOM {
                    line.remember_code(sku);
                }
            }
            _ => {
                let shared = item.sku.clone().filter(|own| **own == *sku);
                line.sold.sku = Some(shared.unwrap_or_else(|| sku.into()).into());
            }
        }
        // The first stock of a new item does not have the units that had left before.
        let has_first_stock = item.has_first_stock_after(last.index);
        let before = if has_first_stock { earlier.units } else { earlier.baseline };
        if has_first_stock && state.level() >= EARLY_SALES {
            line.early.add(earlier);
        }
        if line.sold.is_untracked && state.level() >= EARLY_SALES {
            let shipped = u32::try_from(before.shipped).unwrap_or(u32::MAX);
            line.baseline_shipped = line.baseline_shipped.saturating_add(shipped);
        }
        line.units.add(before.finished());
        line.baseline += before.gone();
        // A counted item that needs no shipment, such as a ticket, leaves at its sale.
        let leaves = line.sold.requires_shipping == Some(false);
        for (location, units) in request.gone.get(sku).into_iter().flatten() {
            let sum = wanted[at].gone.entry(Arc::clone(location)).or_default();
            *sum = sum.saturating_add(*units);
        }
        for (spot, one) in request.dated.get(sku).into_iter().flatten() {
            wanted[at].dated.entry(spot.clone()).or_default().add(one.units);
        }
        wanted[at].units.add(if leaves {
            ReportedUnits { shipped: units.quantity, ..units }
        } else {
            units
        });
    }
    (report, wanted)
}

/// Adds the lines that stay, and returns the unknown ones. Those of an item that was deleted, or
/// has begun to count its units, become unknown, because its stock never had what they shipped.
fn keep_lines(
    state: &State,
    last: &Report,
    report: &mut Report,
) -> BTreeMap<Arc<str>, UnknownUnits> {
    let mut all = last.unknown.clone();
    report.former.clone_from(&last.former);
    for line @ ReportedLine { sold, units, index, .. } in &last.lines {
        if state
            .item_since(sold.item, *index)
            .is_none_or(|item| sold.is_untracked && !item.is_untracked)
        {
            let unknown = UnknownUnits { units: *units, baseline: *units };
            all.extend(sold.sku().map(|sku| (sku.into(), unknown)));
            if state.level() >= FORMER_LINES && report.former.len() < Report::FORMER_LINES_MAX {
                report.former.push(line.clone());
            }
        } else if units.quantity > 0 || last.lines.len() <= SHORT_LINES_MAX {
            report.lines.push(line.clone());
        }
    }
    all
}

fn new_line(state: &State, item: &Item) -> ReportedLine {
    let sold = OrderLine {
        item: item.id,
        title: item.title.clone(),
        is_untracked: item.is_untracked,
        requires_shipping: item.unusual_shipping().filter(|_| !item.is_untracked),
        ..OrderLine::default()
    };
    ReportedLine { sold, index: state.index(), ..ReportedLine::default() }
}
