//! Adds up what one reference has: its rows in the ledger, its expected lines, and its parts.

use std::collections::{BTreeMap, BTreeSet};

use pygmy_client::api::{StockPaper, StockPaperLine, StockPaperPart, StockSheet};
use pygmy_storage::{
    Result,
    model::{BookedPaper, CountPart, LogIndex, LogTimeMs, Route, Shelf, StockReason},
    query::View,
};

use crate::render::{short_title, time};

/// The papers of one kind, as far as they concern a location.
pub(super) struct Papers<'a> {
    pub(super) view: &'a View,
    pub(super) reason: StockReason,
    pub(super) location: Option<&'a str>,
}

/// A paper while it is added up.
#[derive(Default)]
struct Sums {
    paper: StockPaper,
    /// The booked and the expected units.
    lines: BTreeMap<Route, (u64, u64)>,
    /// The time of the first units of each line.
    times: BTreeMap<Route, LogTimeMs>,
    /// By how much a count has changed each shelf.
    differences: BTreeMap<Route, i64>,
    /// The log index of its newest row at the location.
    newest: LogIndex,
    exists: bool,
}

impl Papers<'_> {
    /// A paper without its lines, and the log index of its newest row.
    pub(super) fn summary(&self, reference: &str) -> Result<Option<(StockPaper, LogIndex)>> {
        Ok(self.add_up(reference)?.map(|sums| (sums.paper, sums.newest)))
    }

    /// A count can have more lines than a reply takes, so those with a difference come first.
    pub(super) fn with_lines(&self, reference: &str) -> Result<Option<StockPaper>> {
        let Some(Sums { mut paper, lines, times, differences, .. }) = self.add_up(reference)?
        else {
            return Ok(None);
        };
        let mut lines = Vec::from_iter(lines);
        lines.sort_by_key(|(route, _)| differences.get(route).is_none_or(|units| *units == 0));
        for (route, (quantity, expected)) in lines.into_iter().take(StockSheet::ITEMS_MAX) {
            let Some(mut line) = self.line(&route, quantity, expected) else { continue };
            line.difference = differences.get(&route).copied();
            line.happened_at = times.get(&route).copied().map(time);
            paper.lines.push(line);
        }
        if self.reason == StockReason::Count {
            paper.recount = self.to_recount(reference)?;
        }
        Ok(Some(paper))
    }

    fn line(
        &self,
        (id, location, to): &Route,
        quantity: u64,
        expected: u64,
    ) -> Option<StockPaperLine> {
        let (item, mut line) = (self.view.item(*id)?, StockPaperLine::default());
        line.item = *id;
        line.sku = item.sku.as_deref().map(str::to_owned);
        line.title = short_title(item);
        line.location = location.to_string();
        line.to = to.as_deref().map(str::to_owned);
        line.quantity = quantity;
        line.expected = expected;
        Some(line)
    }

    /// The shelves that a count could not judge, and that were not counted since.
    fn to_recount(&self, reference: &str) -> Result<Vec<StockPaperLine>> {
        let mut shelves = BTreeMap::new();
        self.view.paper_rows((StockReason::Recount, reference), &mut |row| {
            let location = row.source.shelf();
            let shelf = self.view.item(row.item).and_then(|item| item.shelf_at(location));
            let is_counted = |shelf: &Shelf| shelf.counted_ms > row.source.time(row.at_ms);
            if self.is_here(location) && !shelf.as_ref().is_some_and(is_counted) {
                let units = shelf.map_or(0, |shelf| shelf.on_hand());
                shelves.insert((row.item, location.clone(), None), units);
            }
        })?;
        let lines = shelves.iter().filter_map(|(route, units)| self.line(route, *units, 0));
        Ok(lines.take(StockSheet::ITEMS_MAX).collect())
    }

    fn is_here(&self, name: &str) -> bool {
        self.location.is_none_or(|wanted| wanted == name)
    }

    fn add_up(&self, reference: &str) -> Result<Option<Sums>> {
        let mut sums = Sums::default();
        match self.reason {
            StockReason::Count => self.add_count(reference, &mut sums)?,
            _ => self.add_movements(reference, &mut sums)?,
        }
        let Sums { paper, lines, times, .. } = &mut sums;
        let names = |all: BTreeSet<&str>| all.into_iter().map(str::to_owned).collect();
        paper.reference = reference.to_owned();
        paper.locations = names(lines.keys().map(|(_, from, _)| &**from).collect());
        paper.to = names(lines.keys().filter_map(|(.., to)| to.as_deref()).collect());
        paper.items = lines.keys().map(|(item, ..)| item).collect::<BTreeSet<_>>().len() as u64;
        paper.units = lines.values().fold(0, |sum, (units, _)| sum.saturating_add(*units));
        paper.happened_at = times.values().min().copied().map(time);
        if paper.status.is_empty() {
            paper.status = if lines.is_empty() && self.reason != StockReason::Count {
                "undone"
            } else {
                "booked"
            }
            .to_owned();
        }
        Ok(Some(sums).filter(|sums| sums.exists || !sums.lines.is_empty()))
    }

    fn add_movements(&self, reference: &str, sums: &mut Sums) -> Result<()> {
        let (mut booked, mut whole) = (BookedPaper::default(), BookedPaper::default());
        self.view.paper_rows((self.reason, reference), &mut |row| {
            whole.add(row);
            if self.is_here(row.source.shelf()) {
                sums.newest = row.index;
            }
            if self.is_here(row.source.shelf())
                || row.other_location.iter().any(|it| self.is_here(it))
            {
                booked.add(row);
            }
        })?;
        sums.exists = booked.exists;
        if booked.exists && booked.lines.is_empty() {
            let others = BTreeSet::from_iter(whole.lines.keys().map(|((_, from, _), _)| &**from));
            sums.paper.elsewhere = others.into_iter().map(str::to_owned).collect();
        }
        for ((route, ms), units) in booked.lines {
            let (sum, _) = sums.lines.entry(route.clone()).or_default();
            *sum = sum.saturating_add_signed(units);
            note_time(&mut sums.times, route, ms);
        }
        if self.reason == StockReason::Received {
            let items = sums.lines.keys().filter_map(|(item, ..)| self.view.item(*item));
            let order = items.filter_map(|item| item.named_order(reference)).next();
            sums.paper.order = order.map(ToString::to_string);
        }
        let mut deliveries = BTreeSet::new();
        let items = self.view.state.items_expecting(reference);
        for item in items.filter(|_| self.reason == StockReason::Received) {
            let own = item.expected_lines().iter().filter(|line| *line.reference == *reference);
            for line in own.filter(|line| self.is_here(&line.location)) {
                let route = (item.id, line.location.clone(), None);
                // These units have arrived at another location, whose line must not repeat them.
                let mut elsewhere =
                    line.arrived.saturating_sub(sums.lines.get(&route).map_or(0, |it| it.0));
                let of_item = sums
                    .lines
                    .range_mut((item.id, "".into(), None)..)
                    .take_while(|it| it.0.0 == item.id);
                for (_, (units, _)) in of_item.filter(|(other, it)| **other != route && it.1 == 0) {
                    let taken = elsewhere.min(*units);
                    (*units, elsewhere) = (*units - taken, elsewhere - taken);
                }
                if line.arrived_ms > 0 && line.arrived > 0 && whole.lines.is_empty() {
                    note_time(&mut sums.times, route.clone(), line.arrived_ms);
                }
                sums.lines.insert(route, (line.arrived, line.units));
                sums.paper.is_order = whole.lines.is_empty();
                deliveries.extend(line.deliveries.iter().map(ToString::to_string));
                sums.paper.incoming = sums.paper.incoming.saturating_add(line.incoming());
            }
        }
        sums.paper.deliveries = deliveries.into_iter().collect();
        sums.lines.retain(|_, units| *units != (0, 0));
        if sums.paper.incoming > 0 {
            sums.paper.status = "expected".to_owned();
        }
        Ok(())
    }

    fn add_count(&self, reference: &str, sums: &mut Sums) -> Result<()> {
        let Sums { paper, lines, times, differences, newest, exists } = sums;
        self.view.paper_rows((StockReason::Recount, reference), &mut |row| {
            *exists |= self.is_here(row.source.shelf());
        })?;
        let parts = self.view.count_parts();
        for part in parts.filter(|part| part.reference == reference && self.is_here(&part.location))
        {
            paper.status = if part.name.is_empty() { "booking" } else { "open" }.to_owned();
            paper.parts.extend((!part.name.is_empty()).then(|| shown(part)));
            let location = std::sync::Arc::<str>::from(&*part.location);
            for &(item, units, ms) in &part.lines {
                let (sum, _) = lines.entry((item, location.clone(), None)).or_default();
                *sum = sum.saturating_add(units);
                note_time(times, (item, location.clone(), None), ms);
            }
        }
        self.view.paper_rows((StockReason::Count, reference), &mut |row| {
            if self.is_here(row.source.shelf()) {
                *newest = row.index;
                let route = (row.item, row.source.shelf().clone(), None);
                lines.insert(route.clone(), (row.counted.unwrap_or(0), 0));
                differences.insert(route.clone(), row.delta);
                note_time(times, route, row.source.time(row.at_ms));
                let sum = if row.delta < 0 { &mut paper.missing } else { &mut paper.found };
                *sum = sum.saturating_add(row.delta.unsigned_abs());
            }
        })
    }
}

fn note_time(times: &mut BTreeMap<Route, LogTimeMs>, route: Route, ms: LogTimeMs) {
    let first = times.entry(route).or_insert(ms);
    *first = ms.min(*first);
}

fn shown(part: &CountPart) -> StockPaperPart {
    let mut shown = StockPaperPart::default();
    (shown.name, shown.location) = (part.name.clone(), part.location.clone());
    shown.items = part.lines.len() as u64;
    shown.units = part.lines.iter().fold(0, |sum, (_, units, _)| sum.saturating_add(*units));
    shown.happened_at = time(part.lines.iter().map(|(.., ms)| *ms).min().unwrap_or(0));
    shown
}
