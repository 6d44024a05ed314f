//! The commands for deliveries, write-offs and counts.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    sync::Arc,
};

use serde::{Deserialize, Serialize};

use crate::{
    disk::{Added, Since},
    model::{
        BookedPaper, Command, ItemId, LogTimeMs, OrderId, Precondition, RECENT_MS, Route,
        StockReason,
    },
};

/// The most orders that a [`StockBooked`] lists. Keeps its record small.
pub(crate) const LISTED_ORDERS_MAX: usize = 100;

/// See [`Command::ChangeStock`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeStock {
    /// The item's number.
    pub item: ItemId,
    /// The change.
    pub change: StockChange,
    /// The reason, for the ledger.
    pub reason: StockReason,
    /// The client's own reference, for the ledger.
    pub reference: Option<String>,
    /// The condition for the change.
    pub precondition: Precondition,
    /// Its own time, and whether its reference is unique.
    #[serde(with = "Since::<15>")]
    pub fact: StockFact,
}

/// A change of stock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum StockChange {
    /// Adds units, or removes them if negative.
    Delta(i64),
    /// Sets the units on hand.
    Set(u64),
}

impl StockChange {
    /// The units of either kind, as far as they fit.
    pub(crate) fn units(self) -> i64 {
        match self {
            Self::Delta(units) => units,
            Self::Set(units) => units.try_into().unwrap_or(i64::MAX),
        }
    }
}

/// See [`Command::BookStock`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BookStock {
    /// By item and location. Either all lines have a location, or none.
    pub lines: BTreeMap<(ItemId, Option<Arc<str>>), StockChange>,
    pub booking: Booking,
    pub reason: StockReason,
    pub reference: Option<String>,
    pub fact: StockFact,
    /// The lines of a count that have a later time than its fact.
    #[serde(with = "Since::<16>")]
    pub times: BTreeMap<(ItemId, Option<Arc<str>>), LogTimeMs>,
    /// Whether the lines replace all that the reference has so far.
    #[serde(with = "Since::<16>")]
    pub replaces: bool,
    /// The open count with its reference and location, if the lines are from its parts.
    #[serde(with = "Since::<16>")]
    pub finishes: Option<FinishCount>,
    /// What a count says beyond the numbers of its lines.
    #[serde(with = "Since::<17>")]
    pub coverage: Coverage,
    /// The reference of the expected delivery that a delivery fulfils.
    #[serde(with = "Since::<17>")]
    pub order: Option<String>,
}

/// See [`BookStock::coverage`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Coverage {
    /// The items whose lines set them to 0, because a full count has not named them.
    pub left_out: BTreeSet<ItemId>,
    /// The shelves that have no line and stay as they are, because their items have moved during
    /// the count.
    pub recount: BTreeSet<(ItemId, Arc<str>)>,
    /// The beginning of a full count that this entry completes. It has seen no units of all other
    /// items at the location of the fact.
    pub full_ms: Option<LogTimeMs>,
    /// The time of the last line of a full count.
    pub end_ms: Option<LogTimeMs>,
    /// The items that several parts have, each with the time of its last part. Its line has the
    /// time of the first one.
    pub last_parts: BTreeMap<ItemId, LogTimeMs>,
}

/// A long count is booked in several entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinishCount {
    /// It stands for the parts that the proposer has added up.
    pub version: u64,
    /// Whether this entry removes the parts.
    pub is_last: bool,
}

/// What the lines of a [`BookStock`] change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Booking {
    Units,
    /// The units that they remove arrive at another location.
    Transfer {
        to: String,
        has_moved: bool,
    },
    SafetyStock,
    /// The units are on order.
    Expected(#[serde(with = "Added::<16>")] ()),
    /// See [`Shelf::minimum`](crate::model::Shelf::minimum).
    Minimum(#[serde(with = "Added::<17>")] ()),
}

impl BookStock {
    /// A request without lines.
    pub fn new(reason: StockReason, reference: Option<String>, fact: StockFact) -> Self {
        Self {
            lines: BTreeMap::new(),
            booking: Booking::Units,
            reason,
            reference,
            fact,
            times: BTreeMap::new(),
            replaces: false,
            finishes: None,
            coverage: Coverage::default(),
            order: None,
        }
    }
}

impl BookedPaper {
    /// Drops the lines that a correction does not mean. Two suppliers can both number a delivery
    /// `1001`, so a correction means only the lines within 30 days of
    /// the newest one that it names, and the named ones themselves. If it names none, it means the
    /// newest paper; without lines, the newest one at its `location`. That holds even if
    /// this paper was taken back, so that a repeated correction reaches no older one.
    pub fn keep_meant(&mut self, correction: &BookStock, location: Option<&Arc<str>>) {
        let is_named = |(item, place, _): &Route| {
            correction.lines.contains_key(&(*item, Some(Arc::clone(place))))
                || correction.lines.contains_key(&(*item, None))
                    && location.is_none_or(|own| own == place)
        };
        let named = self.lines.keys().filter(|(route, _)| is_named(route)).map(|(_, ms)| ms).max();
        let here = location.filter(|_| correction.lines.is_empty());
        let newest =
            || here.and_then(|name| self.newest_ms.get(name)).or(self.newest_ms.values().max());
        let Some(&meant_ms) = named.or_else(newest) else { return };
        self.lines.retain(|(route, ms), _| ms.abs_diff(meant_ms) <= RECENT_MS || is_named(route));
    }
}

/// When and where a change of stock has happened, and whether it may be a repetition.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StockFact {
    pub happened_ms: Option<LogTimeMs>,
    /// Whether an item gets only one change with this reason and reference.
    pub is_unique: bool,
    /// The proposer adds it after it has taken the fingerprint.
    pub(crate) search: Option<Box<StockSearch>>,
    pub location: Option<String>,
    /// Whether the units that it adds are in the books of no other location. Without it, the
    /// location [decides](crate::model::Locations::doubts).
    #[serde(with = "Since::<16>")]
    pub new_goods: Option<bool>,
    /// A text for the ledger, which is compared with nothing.
    #[serde(with = "Since::<17>")]
    pub note: Option<String>,
}

impl StockFact {
    /// The fact of a request.
    pub fn new(happened_ms: Option<LogTimeMs>, is_unique: bool) -> Self {
        Self { happened_ms, is_unique, ..Self::default() }
    }

    pub(crate) fn needs_search(&self) -> bool {
        self.is_unique || self.happened_ms.is_some()
    }
}

/// See [`Command::DismissWithheld`]. It is refused if several counts fit.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dismissal {
    pub item: ItemId,
    pub location: Option<String>,
    pub counted_ms: Option<LogTimeMs>,
}

impl From<ItemId> for Dismissal {
    fn from(item: ItemId) -> Self {
        Self { item, ..Self::default() }
    }
}

/// What the first rows of the history say about the items of a command. `apply` reads the others.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StockSearch {
    /// The numbers of searched rows.
    pub(crate) orders: u64,
    pub(crate) ledger: u64,
    pub(crate) shelves: BTreeMap<(ItemId, Arc<str>), StockPast>,
    /// What a replacement replaces. It stops growing above the limit of a paper.
    #[serde(with = "Since::<16>")]
    pub(crate) paper: BookedPaper,
    /// What a delivery has at the other shelves of its items, and what similar references have at
    /// any of them, with the same limit.
    #[serde(with = "Since::<16>")]
    pub(crate) delivered: Delivered,
}

pub(crate) type Delivered = BTreeMap<(ItemId, Arc<str>), EarlierDelivery>;

/// What a shelf seems to have of a delivery.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EarlierDelivery {
    /// The first reference, if that is not the one of the request.
    pub reference: Option<Arc<str>>,
    pub(crate) units: u64,
    /// Whether further references have some of these units.
    pub(crate) has_others: bool,
    /// The time of its newest row.
    #[serde(with = "Since::<17>")]
    pub(crate) at_ms: Option<LogTimeMs>,
}

impl EarlierDelivery {
    /// The units, if they are of one reference.
    pub fn single_units(&self) -> Option<u64> {
        (!self.has_others).then_some(self.units)
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StockPast {
    /// The change that has the same reason and reference.
    pub(crate) booked: Option<StockChange>,
    /// The shelf at the time of the count, according to the books. `None` after a later count.
    pub(crate) shelf: Option<i128>,
    /// The time of that change, if it is no count.
    pub(crate) delivered_ms: Option<LogTimeMs>,
    /// Whether a single change repeats one of the rows that `booked` adds up.
    #[serde(with = "Since::<16>")]
    pub(crate) is_repeated: bool,
    /// The time of the count of this shelf, if it is not that of the fact.
    #[serde(with = "Since::<16>")]
    pub(crate) count_ms: Option<LogTimeMs>,
    /// The time of `booked`, if that is a count.
    #[serde(with = "Since::<17>")]
    pub(crate) booked_count_ms: Option<LogTimeMs>,
    /// The item for which this reason and reference were booked while it had a text of this one,
    /// and the units that are not taken back, or 1 for a count.
    #[serde(with = "Since::<17>")]
    pub(crate) former_owner: Option<(ItemId, i64)>,
}

/// The outcome of a [`BookStock`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StockBooked {
    /// The numbers of its rows in the ledger.
    pub rows: Range<u64>,
    /// The number of orders that have lost units, and the first of them.
    pub waiting: (u64, Vec<OrderId>),
    /// The same for the orders that have got their last units.
    pub ready: (u64, Vec<OrderId>),
}

impl Command {
    /// The fact of a change of stock, if it needs a search, or is a delivery that another location
    /// may have.
    pub(crate) fn stock_fact(&self) -> Option<&StockFact> {
        let (fact, reason, reference) = match self {
            Self::ChangeStock(change) | Self::ChangeStockOfSku { change, .. } => {
                (&change.fact, change.reason, &change.reference)
            }
            Self::BookStock(book) => (&book.fact, book.reason, &book.reference),
            _ => return None,
        };
        let is_delivery = reason == StockReason::Received && reference.is_some();
        (fact.needs_search() || is_delivery).then_some(fact)
    }

    pub(crate) fn set_stock_search(&mut self, search: StockSearch) {
        match self {
            Self::ChangeStock(change) | Self::ChangeStockOfSku { change, .. } => {
                change.fact.search = Some(Box::new(search))
            }
            Self::BookStock(book) => book.fact.search = Some(Box::new(search)),
            _ => {}
        }
    }

    /// Whether its outcome depends on a [search](crate::query::View::search_facts) of the history.
    pub fn needs_search(&self) -> bool {
        self.unique_reference().is_some() || self.stock_fact().is_some()
    }
}
