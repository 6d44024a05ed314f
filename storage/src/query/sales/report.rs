//! Adds up the pieces of a period.

use std::{collections::BTreeSet, sync::Arc};

use super::{
    HashMap,
    groups::{Amounts, Day, GoneItem, SalesGroup, SalesQuery, SalesReport, SalesSums},
    item_sums::{ItemSums, PendingLine},
    piece::{self, Event, Label, Piece, title_hash},
};
use crate::{
    Error, Result,
    model::{Currency, FullOrder, LogTimeMs, OrderId, OrderLine},
    query::{AmendmentReader, View},
};

impl View {
    /// Brings the sums of sales up to this view, and adds them up. `None` for a report with more
    /// than `groups_max` rows.
    ///
    /// Errors: those of [`update_sales`](Self::update_sales).
    pub fn sales_report(&self, query: &SalesQuery) -> Result<Option<SalesReport>> {
        let _turn = self.history.sales.take_turn();
        self.update_sales_in_turn()?;
        let mut items = ItemSums::new(self);
        loop {
            let mut adder = Adder::new(query, items);
            if let Some(numbers) = piece::numbers_in(&query.period_ms) {
                self.history.scan_sales_pieces(numbers, &mut |number, record| {
                    adder.add_piece(piece::start_ms(number), &Piece::decode(record)?)?;
                    Ok(!adder.is_too_long())
                })?;
            }
            if adder.is_too_long() {
                return Ok(None);
            }
            match adder.finish(self) {
                Ok(report) => {
                    return Ok(Some(report).filter(|it| it.groups.len() <= query.groups_max));
                }
                Err(with_reused_numbers) => items = *with_reused_numbers,
            }
        }
    }

    /// For each group of a gone item, a line that has sold it.
    pub fn gone_lines(&self, groups: &[SalesGroup]) -> Result<Vec<Option<OrderLine>>> {
        let gone = groups.iter().enumerate().filter_map(|(at, group)| Some((group.gone?, at)));
        let mut gone = Vec::from_iter(gone);
        // Neighbouring orders share a chunk.
        gone.sort_unstable_by_key(|(item, _)| item.order);
        let (mut lines, mut amendments) = (vec![None; groups.len()], AmendmentReader::new(self));
        for (GoneItem { title_hash: hash, order }, at) in gone {
            let Some(record) = self.order(order)? else { continue };
            let FullOrder { order, amendment, .. } =
                FullOrder::new(record, amendments.get(order)?, None);
            let report = amendment.as_ref().and_then(|amendment| amendment.report());
            let former = report.iter().flat_map(|report| &report.former).map(|line| &line.sold);
            let is_its = |line: &&OrderLine| {
                Some(line.item) == groups[at].item && title_hash(&line.title) == hash
            };
            lines[at] = order.lines.iter().chain(former).find(is_its).cloned();
        }
        Ok(lines)
    }
}

/// All that a row has besides its item.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Heading {
    kind: CellKind,
    channel: Option<Arc<str>>,
    location: Option<Arc<str>>,
    currency: Option<Currency>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum CellKind {
    Row,
    Total,
    ChannelOrders,
}

/// The sums of one heading on one day.
struct Cell {
    heading: usize,
    day: Option<Day>,
    sums: SalesSums,
    /// The last order that has sold units. The events of an order follow each other in a piece.
    last_order: OrderId,
}

/// Where the events of a label go.
#[derive(Clone, Copy)]
struct Selected {
    heading: usize,
    total: usize,
    channel_orders: Option<usize>,
    /// The cell of the last event.
    last: (Option<Day>, usize),
}

struct Adder<'a> {
    query: &'a SalesQuery,
    headings: HashMap<Heading, usize>,
    /// The position of each cell, by its heading and its day.
    positions: HashMap<(usize, Option<Day>), usize>,
    cells: Vec<Cell>,
    /// The cells that are no rows.
    total_count: usize,
    /// The orders with sales in several pieces, each with the cells that have counted it.
    counted: BTreeSet<(OrderId, usize)>,
    items: ItemSums,
}

impl<'a> Adder<'a> {
    fn new(query: &'a SalesQuery, items: ItemSums) -> Self {
        let (headings, positions, cells, counted) = Default::default();
        Self { query, headings, positions, cells, total_count: 0, counted, items }
    }

    /// An item has sums for each of its titles, which later become one row.
    fn is_too_long(&self) -> bool {
        let rows = (self.cells.len() - self.total_count).max(self.items.len() / 2);
        rows > self.query.groups_max
    }

    fn heading(&mut self, heading: Heading) -> usize {
        let next = self.headings.len();
        *self.headings.entry(heading).or_insert(next)
    }

    fn cell(&mut self, heading: usize, day: Option<Day>) -> usize {
        *self.positions.entry((heading, day)).or_insert_with(|| {
            self.cells.push(Cell { heading, day, sums: SalesSums::default(), last_order: 0 });
            self.cells.len() - 1
        })
    }

    fn total(&mut self, kind: CellKind, currency: Option<Currency>) -> usize {
        let heading = self.heading(Heading { kind, channel: None, location: None, currency });
        let before = self.cells.len();
        let cell = self.cell(heading, None);
        self.total_count += self.cells.len() - before;
        cell
    }

    fn matches(&self, label: &Label) -> bool {
        let source = &self.query.source;
        let filters = [&source.actor, &source.channel, &source.location];
        let mut pairs = filters.into_iter().zip([&label.actor, &label.channel, &label.location]);
        pairs.all(|(wanted, own)| wanted.is_none() || wanted == own)
    }

    /// For the first event of a label that the report has.
    fn select(&mut self, label: &Label, day: Option<Day>) -> Selected {
        let channel = label.order_channel.clone().filter(|_| self.query.by_channel);
        let location = label.location.clone().filter(|_| self.query.by_location);
        let (kind, currency) = (CellKind::Row, label.currency);
        let heading = self.heading(Heading { kind, channel, location, currency });
        Selected {
            heading,
            total: self.total(CellKind::Total, currency),
            channel_orders: (label.is_channel_order)
                .then(|| self.total(CellKind::ChannelOrders, None)),
            last: (day, self.cell(heading, day)),
        }
    }

    fn add_piece(&mut self, start_ms: LogTimeMs, piece: &Piece<'_>) -> Result<()> {
        let matching = Vec::from_iter(piece.labels.iter().map(|label| self.matches(label)));
        let needs_lines = self.query.by_item && matching.contains(&true);
        let lines = if needs_lines { piece.lines()? } else { Vec::new() };
        let (mut later_lines, mut pending) = (&lines[..], Vec::with_capacity(lines.len()));
        let mut selections = vec![None; piece.labels.len()];
        let damage = || Error::corrupt("the sums of sales", "an event lacks its label or lines");
        for event in &piece.events {
            let label = piece.labels.get(event.label).ok_or_else(damage)?;
            let count = if needs_lines { event.lines } else { 0 };
            let lines;
            (lines, later_lines) = later_lines.split_at_checked(count).ok_or_else(damage)?;
            let time_ms = start_ms.saturating_add(event.time_ms.into());
            let order = piece.first_order.saturating_add(event.order);
            let is_asked =
                self.query.period_ms.contains(&time_ms) && order <= self.query.last_order;
            if !matching[event.label] || !is_asked {
                continue;
            }
            let day = self.query.by_day.as_ref().map(|day_of| day_of(time_ms));
            let selected = selections[event.label].get_or_insert_with(|| self.select(label, day));
            if selected.last.0 != day {
                selected.last = (day, self.cell(selected.heading, day));
            }
            let cell = selected.last.1;
            let row = (!self.query.by_item).then_some(cell);
            for cell in [Some(selected.total), selected.channel_orders, row].into_iter().flatten() {
                self.add(cell, label, order, event);
            }
            pending.extend(lines.iter().map(|line| PendingLine { line, label, cell, order }));
        }
        if needs_lines {
            self.items.add(pending, piece.first_index);
        }
        Ok(())
    }

    #[inline]
    fn add(&mut self, cell: usize, label: &Label, order: OrderId, event: &Event) {
        let Cell { sums, last_order, .. } = &mut self.cells[cell];
        let (cents, tax_cents) = (event.cents.cast_signed(), event.tax_cents.cast_signed());
        sums.add(label, Amounts { units: event.units, cents, tax_cents });
        if !label.is_refund && event.units > 0 && std::mem::replace(last_order, order) != order {
            sums.orders += u64::from(!event.has_other_weeks || self.counted.insert((order, cell)));
        }
    }

    /// Errors: those of [`ItemSums::finish`].
    fn finish(self, view: &View) -> Result<SalesReport, Box<ItemSums>> {
        let mut headings = Vec::from_iter(self.headings);
        headings.sort_unstable_by_key(|(_, position)| *position);
        let group_of = |Cell { heading, day, sums, .. }: &Cell| {
            let Heading { channel, location, currency, .. } = headings[*heading].0.clone();
            SalesGroup { day: *day, channel, location, currency, sums: *sums, ..Default::default() }
        };
        let groups = self.items.finish(view, |cell| group_of(&self.cells[cell]))?;
        let mut report = SalesReport { groups, ..SalesReport::default() };
        for cell in &self.cells {
            match headings[cell.heading].0.kind {
                CellKind::Row if self.query.by_item => {}
                CellKind::Row => report.groups.push(group_of(cell)),
                CellKind::Total => report.totals.push(group_of(cell)),
                CellKind::ChannelOrders => report.channel_orders = cell.sums.orders,
            }
        }
        for groups in [&mut report.groups, &mut report.totals] {
            // Groups are large, and this sort moves each one only once.
            groups.sort_by_cached_key(SalesGroup::rank);
            for equal in groups.chunk_by_mut(|one, next| one.rank() == next.rank()) {
                equal.sort_unstable_by(|one, other| one.texts().cmp(&other.texts()));
            }
        }
        Ok(report)
    }
}
