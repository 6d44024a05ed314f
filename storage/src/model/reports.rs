//! The state of an order that another system keeps, as it was last reported.
//!
//! It has counters in place of lists of shipments and returns, because each number may rise and
//! fall any number of times, and no limit may refuse a report for that.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{ItemId, LogIndex, LogTimeMs, OrderLine, Spot};
use crate::disk::Since;

/// The numbers of one SKU in a report.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedUnits {
    pub quantity: u64,
    pub shipped: u64,
    pub restocked: u64,
}

impl ReportedUnits {
    pub fn new(quantity: u64, shipped: u64, restocked: u64) -> Self {
        Self { quantity, shipped, restocked }
    }

    pub fn add(&mut self, other: Self) {
        self.quantity = self.quantity.saturating_add(other.quantity);
        self.shipped = self.shipped.saturating_add(other.shipped);
        self.restocked = self.restocked.saturating_add(other.restocked);
    }

    pub fn is_consistent(self) -> bool {
        self.restocked <= self.shipped && self.shipped <= self.quantity
    }

    /// The units that have left the shelf, and are not back.
    pub(crate) fn gone(self) -> u64 {
        self.shipped.saturating_sub(self.restocked)
    }

    /// Without the unshipped units.
    pub(crate) fn finished(self) -> Self {
        Self { quantity: self.shipped, ..self }
    }
}

/// The shipped less the restocked units at each location that the lines of a SKU name.
pub type GoneUnits = BTreeMap<Arc<str>, i32>;

/// The lines of a SKU that have their own time, by that time and the location that they name.
pub(crate) type DatedLines = BTreeMap<Spot, DatedUnits>;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DatedUnits {
    /// The shipped and the restocked ones.
    pub(crate) units: [u32; 2],
    /// Where and when they were booked, as far as their line says otherwise or nothing.
    pub(crate) booked: Spot,
}

impl DatedUnits {
    pub(crate) fn add(&mut self, units: [u32; 2]) {
        self.units = [0, 1].map(|kind| self.units[kind].saturating_add(units[kind]));
    }
}

/// The newest report of a channel order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub revision: u64,
    /// The hash of the lines in the request.
    pub(crate) fingerprint: u64,
    pub(crate) index: LogIndex,
    /// One for each item.
    pub lines: Vec<ReportedLine>,
    pub(crate) unknown: BTreeMap<Arc<str>, UnknownUnits>,
    /// When its own system first used the reference.
    #[serde(with = "Since::<16>")]
    pub created_ms: Option<u64>,
    /// The lines of items that were deleted, or have begun to count their units, oldest first. Only
    /// the report of sales reads them.
    #[serde(with = "Since::<17>")]
    pub(crate) former: Vec<ReportedLine>,
    /// The shelf that the order's sale names, while it has unshipped units in a store with several
    /// locations. So the open orders are sorted by location without a read of the disk.
    #[serde(with = "Since::<17>")]
    pub(crate) open_shelf: Option<Arc<str>>,
}

impl Report {
    /// As many as one request has.
    pub(crate) const FORMER_LINES_MAX: usize = 1000;

    /// The former lines, and then the present ones.
    pub(crate) fn all_lines(&self) -> impl DoubleEndedIterator<Item = &ReportedLine> + Clone {
        self.former.iter().chain(&self.lines)
    }

    /// The line that an item number had at a log index.
    pub(crate) fn line_at(&self, item: ItemId, index: LogIndex) -> Option<&ReportedLine> {
        self.all_lines().rfind(|line| line.sold.item == item && line.index <= index)
    }

    /// The SKUs for which nothing was booked.
    pub fn unknown_skus(&self) -> impl Iterator<Item = &str> {
        self.unknown.keys().map(|sku| &**sku)
    }
}

/// The booked units of an item.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedLine {
    /// It has the highest quantity of any report, and the SKU of the last one.
    pub sold: OrderLine,
    pub units: ReportedUnits,
    /// Log index of its first booking. An item that was created later only has its number.
    pub(crate) index: LogIndex,
    /// The gone units that had left before the store counted them.
    pub(crate) baseline: u64,
    /// When units have last left.
    pub(crate) shipped_ms: LogTimeMs,
    pub(crate) gone: GoneUnits,
    /// Where units without a location of their own have last left, unless that is `main`.
    pub(crate) shipped_from: Option<Arc<str>>,
    /// Those of the last report, so the limit of its lines bounds them.
    #[serde(with = "Since::<16>")]
    pub(crate) dated: Vec<(Spot, DatedUnits)>,
    /// The further codes under which units were booked into it. The next report repeats them, even
    /// if the item has lost them.
    #[serde(with = "Since::<16>")]
    pub(crate) other_codes: Vec<Arc<str>>,
    #[serde(with = "Since::<17>")]
    pub(crate) early: EarlySale,
    /// For an item without stock, the shipped units of its baseline, also those that are back.
    #[serde(with = "Since::<17>")]
    pub(crate) baseline_shipped: u32,
}

/// The units that had left under an unknown SKU, whose item was then created with its stock. They
/// are part of the line's baseline, so the ledger has no sale of them, but they were sold.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct EarlySale {
    pub(crate) sold: u32,
    pub(crate) returned: u32,
}

impl EarlySale {
    /// Adds the shipped units of a SKU beyond those of the order's own baseline.
    pub(crate) fn add(&mut self, UnknownUnits { units, baseline }: UnknownUnits) {
        let beyond =
            |all: u64, old: u64| u32::try_from(all.saturating_sub(old)).unwrap_or(u32::MAX);
        self.sold = self.sold.saturating_add(beyond(units.shipped, baseline.shipped));
        self.take_back(beyond(units.restocked, baseline.restocked).into());
    }

    pub(crate) fn take_back(&mut self, units: u64) {
        let units = u32::try_from(units).unwrap_or(u32::MAX);
        self.returned = self.sold.min(self.returned.saturating_add(units));
    }

    pub(crate) fn gone(self) -> u64 {
        self.sold.saturating_sub(self.returned).into()
    }
}

impl ReportedLine {
    /// An item has about as many codes and former SKUs.
    const OTHER_CODES_MAX: usize = 20;

    pub(crate) fn remember_code(&mut self, code: &str) {
        if !self.other_codes.iter().any(|own| **own == *code) {
            self.other_codes.push(code.into());
            self.other_codes.drain(..self.other_codes.len().saturating_sub(Self::OTHER_CODES_MAX));
        }
    }
}

/// The units of a SKU that no item has.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UnknownUnits {
    pub(crate) units: ReportedUnits,
    /// Those that were in the order's baseline.
    pub(crate) baseline: ReportedUnits,
}

impl UnknownUnits {
    /// Whether an item with this SKU would get any units.
    pub(crate) fn is_due(&self) -> bool {
        self.units != self.baseline.finished()
    }
}
