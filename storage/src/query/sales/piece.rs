//! A *piece*: the shares that the orders of one chunk have in one week.
//!
//! Pieces are numbered by their week first, so those of a period follow each other. A return of an
//! old order adds a small piece to this week. Pieces are not compressed, because each report of a
//! year decodes millions of their rows.

use std::{
    collections::BTreeMap,
    ops::{Range, RangeInclusive},
    sync::Arc,
};

use serde::{Deserialize, Serialize};

use super::{HashMap, shares::Share};
use crate::{
    Result,
    disk::{Record, codec},
    model::{Currency, ItemId, LogIndex, LogTimeMs, OrderId},
};

/// A week has 2 to the power of this many milliseconds, which is a little over six days.
const WEEK_BITS: u32 = 29;
/// The low bits of a piece's number are those of its chunk.
const CHUNK_BITS: u32 = 29;
const WHAT: &str = "a piece of the sums of sales";

fn week_of(time_ms: LogTimeMs) -> u64 {
    time_ms >> WEEK_BITS
}

/// The numbers of the pieces that may have shares of a period.
pub(super) fn numbers_in(period_ms: &Range<LogTimeMs>) -> Option<RangeInclusive<u64>> {
    let last_ms = period_ms.clone().next_back()?;
    let last = (week_of(last_ms) << CHUNK_BITS) + ((1 << CHUNK_BITS) - 1);
    Some(week_of(period_ms.start) << CHUNK_BITS..=last)
}

/// The first moment of the week of a piece.
pub(super) fn start_ms(number: u64) -> LogTimeMs {
    number >> CHUNK_BITS << WEEK_BITS
}

/// Tells apart the items that have had one number, or none.
pub(super) fn title_hash(title: &str) -> u32 {
    (xxhash_rust::xxh3::xxh3_64(title.as_bytes()) & 0xffff_ffff) as u32
}

/// All texts that a report filters or groups by.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Label {
    /// Those of the sale or the refund.
    pub(super) actor: Option<Arc<str>>,
    pub(super) channel: Option<Arc<str>>,
    pub(super) order_channel: Option<Arc<str>>,
    pub(super) location: Option<Arc<str>>,
    pub(super) currency: Option<Currency>,
    pub(super) is_refund: bool,
    pub(super) is_channel_order: bool,
}

/// The sum of the shares of one order that have one time and one label.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Event {
    /// The distance from [`Piece::first_order`].
    pub(super) order: u64,
    /// The distance from the start of the week.
    pub(super) time_ms: u32,
    pub(super) label: usize,
    /// Whether the order has sold units in another week, too.
    pub(super) has_other_weeks: bool,
    pub(super) units: u64,
    pub(super) cents: u128,
    pub(super) tax_cents: u128,
    /// The number of its [`Line`]s.
    pub(super) lines: usize,
}

/// One share of an event.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Line {
    pub(super) item: Option<SoldItem>,
    pub(super) units: u64,
    pub(super) cents: u64,
    pub(super) tax_cents: u64,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct SoldItem {
    pub(super) id: ItemId,
    /// See [`Share::index`]; the distance from [`Piece::first_index`].
    pub(super) index: LogIndex,
    pub(super) title_hash: u32,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Piece<'a> {
    pub(super) first_order: OrderId,
    pub(super) first_index: LogIndex,
    pub(super) labels: Vec<Label>,
    /// Sorted by order.
    pub(super) events: Vec<Event>,
    /// The lines of all events. Only a report by item decodes them.
    #[serde(serialize_with = "as_bytes")]
    encoded_lines: &'a [u8],
}

fn as_bytes<S: serde::Serializer>(bytes: &&[u8], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bytes(bytes)
}

impl<'a> Piece<'a> {
    pub(super) fn decode(record: &'a Record) -> Result<Self> {
        codec::decode_form(record.level, &record.bytes, WHAT)
    }

    pub(super) fn lines(&self) -> Result<Vec<Line>> {
        codec::decode(self.encoded_lines, WHAT)
    }

    /// The record of a week whose shares are gone.
    pub(super) fn empty() -> Record {
        WeekWriter::default().finish(0, 0)
    }
}

#[derive(Default)]
struct WeekWriter {
    labels: Vec<Label>,
    known: HashMap<Label, usize>,
    events: Vec<Event>,
    lines: Vec<Line>,
}

impl WeekWriter {
    fn finish(self, first_order: OrderId, first_index: LogIndex) -> Record {
        let Self { labels, events, lines, .. } = self;
        let encoded_lines = &codec::encode(&lines);
        Record::of(&Piece { first_order, first_index, labels, events, encoded_lines })
    }
}

/// Writes the pieces of one chunk.
pub(super) struct PieceWriter {
    first_order: OrderId,
    first_index: LogIndex,
    weeks: BTreeMap<u64, WeekWriter>,
    /// The shares of the current order, each with its time and the position of its label.
    shares: Vec<(LogTimeMs, usize, Line)>,
}

impl PieceWriter {
    /// For a chunk whose first order has this number and this log index.
    pub(super) fn new(first_order: OrderId, first_index: LogIndex) -> Self {
        Self { first_order, first_index, weeks: BTreeMap::new(), shares: Vec::new() }
    }

    pub(super) fn add(&mut self, share: Share<'_>) {
        let label = Label {
            actor: share.source.actor.clone(),
            channel: share.source.channel.clone(),
            order_channel: share.order.source.channel.clone(),
            location: share.location.cloned(),
            currency: share.order.currency,
            is_refund: share.is_refund,
            is_channel_order: share.order.is_stock_only,
        };
        let WeekWriter { labels, known, .. } =
            self.weeks.entry(week_of(share.time_ms)).or_default();
        let position = *known.entry(label).or_insert_with_key(|label| {
            labels.push(label.clone());
            labels.len() - 1
        });
        let item = share.line.map(|line| SoldItem {
            id: line.item,
            index: share.index.wrapping_sub(self.first_index),
            title_hash: title_hash(&line.title),
        });
        let (units, cents, tax_cents) = (share.units, share.money.cents, share.money.tax_cents);
        self.shares.push((share.time_ms, position, Line { item, units, cents, tax_cents }));
    }

    /// Joins the shares since the last call into the events of an order.
    pub(super) fn end_order(&mut self, order: OrderId) {
        let Self { weeks, shares, first_order, .. } = self;
        shares.sort_by_key(|(time_ms, label, _)| (*time_ms, *label));
        let mut sale_weeks = shares.iter().filter_map(|(time_ms, label, _)| {
            let week = week_of(*time_ms);
            (!weeks[&week].labels[*label].is_refund).then_some(week)
        });
        let first_week = sale_weeks.next();
        let has_other_weeks = sale_weeks.any(|week| Some(week) != first_week);
        let mut last = None;
        for (time_ms, label, line) in shares.drain(..) {
            let WeekWriter { events, lines, .. } = weeks.entry(week_of(time_ms)).or_default();
            if last.replace((time_ms, label)) != Some((time_ms, label)) {
                events.push(Event {
                    order: order - *first_order,
                    time_ms: (time_ms % (1 << WEEK_BITS)) as u32,
                    label,
                    has_other_weeks,
                    units: 0,
                    cents: 0,
                    tax_cents: 0,
                    lines: 0,
                });
            }
            let event = events.last_mut().expect("the first share has added it");
            event.units = event.units.saturating_add(line.units);
            event.cents += u128::from(line.cents);
            event.tax_cents += u128::from(line.tax_cents);
            event.lines += 1;
            lines.push(line);
        }
    }

    /// The pieces by their numbers.
    pub(super) fn finish(self, chunk: u64) -> BTreeMap<u64, Record> {
        let pieces = self.weeks.into_iter().map(|(week, writer)| {
            ((week << CHUNK_BITS) + chunk, writer.finish(self.first_order, self.first_index))
        });
        pieces.collect()
    }
}
