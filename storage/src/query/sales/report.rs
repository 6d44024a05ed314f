//! Adds up the pieces of a period.

use std::{
    cmp::Reverse,
    collections::{BTreeSet, hash_map::Entry},
    ops::Range,
    sync::Arc,
};

use super::{
    HashMap,
    piece::{self, Event, Label, Line, Piece, SoldItem, title_hash},
};
use crate::{
    Error, Result,
    model::{Currency, FullOrder, ItemId, LogIndex, LogTimeMs, OrderId, OrderLine, SourceFilter},
    query::{AmendmentReader, View},
};

/// Year, month and day.
pub type Day = (i16, i8, i8);

/// The facts that a report adds up, and what it groups them by besides their currency.
pub struct SalesQuery {
    pub period_ms: Range<LogTimeMs>,
    /// Its location is the one that the units have left.
    pub source: SourceFilter,
    pub by_item: bool,
    pub by_channel: bool,
    pub by_location: bool,
    /// The calendar of a report by day.
    pub by_day: Option<Box<dyn Fn(LogTimeMs) -> Day + Send>>,
    pub groups_max: usize,
}

impl std::fmt::Debug for SalesQuery {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "SalesQuery({:?}, {:?})", self.period_ms, self.source)
    }
}

/// Units and money, with the signs of the journal.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SalesSums {
    /// The orders that have sold units.
    pub orders: u64,
    pub sold: u64,
    /// Returned and cancelled units.
    pub returned: u64,
    pub sales_cents: i128,
    pub refunds_cents: i128,
    pub tax_cents: i128,
    /// Of the sold and of the returned units, those of channel orders, which have no money.
    pub unpriced: [u64; 2],
}

/// A row of a report. What the report is not grouped by is `None`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SalesGroup {
    pub day: Option<Day>,
    pub channel: Option<Arc<str>>,
    pub location: Option<Arc<str>>,
    pub currency: Option<Currency>,
    pub item: Option<ItemId>,
    /// For an item that the catalog does not have, even if another item has its number.
    pub gone: Option<GoneItem>,
    pub sums: SalesSums,
}

/// Leads to the title and the SKU of an item that the catalog does not have.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct GoneItem {
    title_hash: u32,
    /// One that has sold it.
    order: OrderId,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub struct SalesReport {
    /// By day, and then those with the most sold units first.
    pub groups: Vec<SalesGroup>,
    /// One for each currency.
    pub totals: Vec<SalesGroup>,
    /// The channel orders that have sold units.
    pub channel_orders: u64,
}

impl View {
    /// Brings the sums of sales up to this view, and adds them up. `None` for a report with more
    /// than `groups_max` rows.
    ///
    /// Errors: those of [`update_sales`](Self::update_sales).
    pub fn sales_report(&self, query: &SalesQuery) -> Result<Option<SalesReport>> {
        let _turn = self.history.sales.take_turn();
        self.update_sales_in_turn()?;
        let mut adder = Adder::new(self, query);
        if let Some(numbers) = piece::numbers_in(&query.period_ms) {
            self.history.scan_sales_pieces(numbers, &mut |number, record| {
                adder.add_piece(piece::start_ms(number), &Piece::decode(record)?)?;
                Ok(!adder.is_too_long())
            })?;
        }
        Ok((!adder.is_too_long()).then(|| adder.finish()))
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
            let order = FullOrder::new(record, amendments.get(order)?, None).order;
            let is_its = |line: &&OrderLine| {
                Some(line.item) == groups[at].item && title_hash(&line.title) == hash
            };
            lines[at] = order.lines.iter().find(is_its).cloned();
        }
        Ok(lines)
    }
}

/// The texts of a group.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Heading {
    channel: Option<Arc<str>>,
    location: Option<Arc<str>>,
    currency: Option<Currency>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Subject {
    /// All items, or in a report by item the amounts without one.
    Other,
    Item(ItemId),
    /// With the hash of its title.
    Gone(ItemId, u32),
    /// The total of a currency.
    Total,
    /// All channel orders.
    ChannelOrders,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Key {
    subject: Subject,
    heading: u32,
    day: Day,
}

/// The sums of a group while they grow.
struct Tally {
    sums: SalesSums,
    /// The last order that has sold units. The events of an order follow each other in a piece.
    last_order: OrderId,
    /// The first order with any share.
    first_order: OrderId,
}

/// What a report does with the events of a label.
#[derive(Clone, Copy)]
struct Selected {
    heading: u32,
    total_heading: u32,
}

/// An event, or one of its lines.
#[derive(Clone, Copy)]
struct Amounts<'a> {
    label: &'a Label,
    order: OrderId,
    has_other_weeks: bool,
    units: u64,
    cents: i128,
    tax_cents: i128,
}

struct Adder<'a> {
    view: &'a View,
    query: &'a SalesQuery,
    headings: HashMap<Heading, u32>,
    positions: HashMap<Key, usize>,
    tallies: Vec<Tally>,
    /// The tallies that are no rows of the report.
    total_count: usize,
    /// The log index at which each item of the catalog was created; the highest for other numbers.
    created: HashMap<ItemId, LogIndex>,
    /// The orders with sales in several pieces, with the position of each tally that has them.
    counted: BTreeSet<(OrderId, usize)>,
}

impl<'a> Adder<'a> {
    fn new(view: &'a View, query: &'a SalesQuery) -> Self {
        let (headings, positions, tallies, created, counted) = Default::default();
        Self { view, query, headings, positions, tallies, total_count: 0, created, counted }
    }

    fn is_too_long(&self) -> bool {
        self.tallies.len() - self.total_count > self.query.groups_max
    }

    fn heading(&mut self, heading: Heading) -> u32 {
        let next = u32::try_from(self.headings.len()).expect("headings fit into memory");
        *self.headings.entry(heading).or_insert(next)
    }

    fn select(&mut self, label: &Label) -> Option<Selected> {
        let SalesQuery { source, by_channel, by_location, .. } = self.query;
        let filters = [&source.actor, &source.channel, &source.location];
        let mut pairs = filters.into_iter().zip([&label.actor, &label.channel, &label.location]);
        pairs.all(|(wanted, own)| wanted.is_none() || wanted == own).then(|| {
            let channel = label.order_channel.clone().filter(|_| *by_channel);
            let location = label.location.clone().filter(|_| *by_location);
            let currency = label.currency;
            Selected {
                heading: self.heading(Heading { channel, location, currency }),
                total_heading: self.heading(Heading { channel: None, location: None, currency }),
            }
        })
    }

    fn add_piece(&mut self, start_ms: LogTimeMs, piece: &Piece<'_>) -> Result<()> {
        let selected: Vec<_> = piece.labels.iter().map(|label| self.select(label)).collect();
        let needs_lines = self.query.by_item && selected.iter().any(Option::is_some);
        let lines = if needs_lines { piece.lines()? } else { Vec::new() };
        let mut later_lines = &lines[..];
        let damage = || Error::corrupt("the sums of sales", "an event lacks its label or lines");
        for event in &piece.events {
            let label = piece.labels.get(event.label).ok_or_else(damage)?;
            let count = if needs_lines { event.lines } else { 0 };
            let lines;
            (lines, later_lines) = later_lines.split_at_checked(count).ok_or_else(damage)?;
            let time_ms = start_ms.saturating_add(event.time_ms.into());
            if let Some(selected) = selected[event.label]
                && self.query.period_ms.contains(&time_ms)
            {
                let day = self.query.by_day.as_ref().map(|day_of| day_of(time_ms));
                let key = Key {
                    subject: Subject::Other,
                    heading: selected.heading,
                    day: day.unwrap_or_default(),
                };
                let whole = Amounts::of(piece, event, label);
                self.add_to_totals(selected.total_heading, whole);
                match self.query.by_item {
                    true => self.add_lines(key, whole, piece.first_index, lines),
                    false => self.add(key, whole),
                }
            }
        }
        Ok(())
    }

    fn add_to_totals(&mut self, heading: u32, amounts: Amounts<'_>) {
        let (before, day) = (self.tallies.len(), Day::default());
        self.add(Key { subject: Subject::Total, heading, day }, amounts);
        if amounts.label.is_channel_order {
            self.add(Key { subject: Subject::ChannelOrders, heading, day }, amounts);
        }
        self.total_count += self.tallies.len() - before;
    }

    fn add_lines(&mut self, key: Key, whole: Amounts<'_>, first_index: LogIndex, lines: &[Line]) {
        for &Line { item, units, cents, tax_cents } in lines {
            let subject = item.map_or(Subject::Other, |item| self.subject(item, first_index));
            let (cents, tax_cents) = (cents.into(), tax_cents.into());
            self.add(Key { subject, ..key }, Amounts { units, cents, tax_cents, ..whole });
        }
    }

    fn subject(&mut self, item: SoldItem, first_index: LogIndex) -> Subject {
        let find = || self.view.item(item.id).map_or(LogIndex::MAX, |item| item.created_index);
        match *self.created.entry(item.id).or_insert_with(find)
            <= first_index.wrapping_add(item.index)
        {
            true => Subject::Item(item.id),
            false => Subject::Gone(item.id, item.title_hash),
        }
    }

    #[inline]
    fn add(&mut self, key: Key, amounts: Amounts<'_>) {
        let Amounts { label, order, has_other_weeks, units, cents, tax_cents } = amounts;
        let position = match self.positions.entry(key) {
            Entry::Occupied(known) => *known.get(),
            Entry::Vacant(new) => {
                let sums = SalesSums::default();
                self.tallies.push(Tally { sums, last_order: 0, first_order: order });
                *new.insert(self.tallies.len() - 1)
            }
        };
        let Tally { sums, last_order, .. } = &mut self.tallies[position];
        if label.is_channel_order {
            let unpriced = &mut sums.unpriced[usize::from(label.is_refund)];
            *unpriced = unpriced.saturating_add(units);
        }
        if label.is_refund {
            sums.returned = sums.returned.saturating_add(units);
            sums.refunds_cents -= cents;
            sums.tax_cents -= tax_cents;
            return;
        }
        sums.sold = sums.sold.saturating_add(units);
        sums.sales_cents += cents;
        sums.tax_cents += tax_cents;
        if units > 0 && std::mem::replace(last_order, order) != order {
            sums.orders += u64::from(!has_other_weeks || self.counted.insert((order, position)));
        }
    }

    fn finish(self) -> SalesReport {
        let Self { query, headings, positions, tallies, .. } = self;
        let mut headings = Vec::from_iter(headings);
        headings.sort_unstable_by_key(|(_, position)| *position);
        let mut report = SalesReport::default();
        report.groups.reserve_exact(tallies.len());
        for (Key { subject, heading, day }, position) in positions {
            let Heading { channel, location, currency } = headings[heading as usize].0.clone();
            let Tally { sums, first_order: order, .. } = tallies[position];
            let day = query.by_day.as_ref().map(|_| day);
            let group = SalesGroup { day, channel, location, currency, sums, ..Default::default() };
            match subject {
                Subject::Other => report.groups.push(group),
                Subject::Item(id) => report.groups.push(SalesGroup { item: Some(id), ..group }),
                Subject::Gone(id, title_hash) => {
                    let gone = Some(GoneItem { title_hash, order });
                    report.groups.push(SalesGroup { item: Some(id), gone, ..group });
                }
                Subject::Total => report.totals.push(SalesGroup { day: None, ..group }),
                Subject::ChannelOrders => report.channel_orders += sums.orders,
            }
        }
        for groups in [&mut report.groups, &mut report.totals] {
            groups.sort_unstable_by(|one, other| {
                one.rank().cmp(&other.rank()).then_with(|| one.texts().cmp(&other.texts()))
            });
        }
        report
    }
}

impl<'a> Amounts<'a> {
    fn of(piece: &Piece<'_>, event: &Event, label: &'a Label) -> Self {
        Self {
            label,
            order: piece.first_order.saturating_add(event.order),
            has_other_weeks: event.has_other_weeks,
            units: event.units,
            cents: event.cents.cast_signed(),
            tax_cents: event.tax_cents.cast_signed(),
        }
    }
}

impl SalesGroup {
    fn rank(&self) -> impl Ord {
        (self.day, self.item.is_none(), Reverse(self.sums.sold), self.item)
    }

    /// Sorts groups of equal rank.
    fn texts(&self) -> impl Ord {
        let currency = self.currency.as_ref().map(Currency::as_str);
        let decimals = Currency::decimals_of(self.currency);
        (self.gone.map(|it| it.title_hash), &self.channel, &self.location, currency, decimals)
    }
}
