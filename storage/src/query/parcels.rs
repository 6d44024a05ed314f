//! When and where the goods of a channel order have left, and have come back.
//!
//! Such an order keeps counters in place of lists. A line that was reported with its own time still
//! has that time. Of the other shipped units, it knows only when the last ones have left. Its
//! returns are rows of the ledger, which the order's reference finds.

use std::{collections::BTreeMap, sync::Arc};

use super::View;
use crate::{
    Result,
    model::{FullOrder, ItemId, LogTimeMs, MAIN, ReportedLine, StockReason},
};

/// Units by their time and location, and then by item.
pub type Parcels = BTreeMap<(LogTimeMs, Arc<str>), BTreeMap<ItemId, u64>>;

/// The movements of a channel order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ReportedMoves {
    /// The units that have left.
    pub shipped: Parcels,
    /// Those that are back in the stock.
    pub returned: Parcels,
}

fn add(parcels: &mut Parcels, (ms, location): (LogTimeMs, &Arc<str>), item: ItemId, units: u64) {
    if units > 0 {
        *parcels.entry((ms, Arc::clone(location))).or_default().entry(item).or_default() += units;
    }
}

/// `returned` has the units of this line that have come back to each location.
fn add_shipped(parcels: &mut Parcels, line: &ReportedLine, returned: &BTreeMap<Arc<str>, u64>) {
    let (item, unnamed) = (line.sold.item, line.shipped_from.as_ref().unwrap_or(&MAIN));
    // A report nets the shipped and the restocked units of each location that it names.
    let gross = |(name, gone): (&Arc<str>, &i32)| {
        let back = returned.get(name).copied().unwrap_or(0);
        (Arc::clone(name), back.saturating_add_signed((*gone).into()))
    };
    let mut undated: BTreeMap<_, _> = line.gone.iter().map(gross).collect();
    let mut left = line.units.shipped;
    for (at, dated) in &line.dated {
        let (at, units) = (dated.booked.or(at), u64::from(dated.units[0]).min(left));
        let location = at.location.as_ref().unwrap_or(unnamed);
        add(parcels, (at.time(line.shipped_ms), location), item, units);
        undated.entry(Arc::clone(location)).and_modify(|rest| *rest = rest.saturating_sub(units));
        left -= units;
    }
    for (location, units) in undated.iter().chain([(unnamed, &u64::MAX)]) {
        add(parcels, (line.shipped_ms, location), item, left.min(*units));
        left = left.saturating_sub(*units);
    }
}

impl View {
    /// The parcels and the returns of a channel order; none for another order. May wait for the
    /// disk.
    pub fn reported_moves(&self, row: &FullOrder) -> Result<ReportedMoves> {
        let mut moves = ReportedMoves::default();
        let Some(report) = row.amendment.as_ref().and_then(|it| it.report()) else {
            return Ok(moves);
        };
        let mut returned: BTreeMap<ItemId, BTreeMap<Arc<str>, u64>> = BTreeMap::new();
        let has_returns = report.lines.iter().any(|line| line.units.restocked > 0);
        if let Some(reference) = row.reference().filter(|_| has_returns) {
            self.paper_rows((StockReason::Returned, reference), &mut |one| {
                if one.order.is_none_or(|order| order == row.order.id) {
                    let (shelf, units) = (one.source.shelf(), one.delta.max(0).unsigned_abs());
                    add(&mut moves.returned, (one.source.time(one.at_ms), shelf), one.item, units);
                    *returned.entry(one.item).or_default().entry(Arc::clone(shelf)).or_default() +=
                        units;
                }
            })?;
        }
        for line in &report.lines {
            let back = returned.remove(&line.sold.item).unwrap_or_default();
            add_shipped(&mut moves.shipped, line, &back);
        }
        Ok(moves)
    }
}
