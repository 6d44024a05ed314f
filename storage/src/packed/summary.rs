//! What is known of a chunk without reading it: its times, and a filter of its keys.

use std::{
    collections::BTreeSet,
    ops::{Range, RangeInclusive},
    sync::Arc,
};

use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::{CHUNK_ROWS, Chunk};
use crate::{
    disk::{
        Filter, Key, Level, Since,
        level::{FACTS, INDEXED_REFERENCES, SUMMARIZED_DETAILS, SUMMARIZED_KINDS},
    },
    model::{
        Imported, ItemId, LedgerRow, LogTimeMs, MAIN, Order, RareRow, Source, StockReason,
        customer_key, item_key, parts_hash, reference_keys, shelf_key, shop_number,
        shop_number_key,
        spelling::{spelling, spelling_of_whole},
        spelling_hash,
    },
};

/// A row of an indexed history.
pub trait Indexed: DeserializeOwned {
    /// Whether summaries have the references of the rows, too.
    const HAS_REFERENCES: bool;

    /// The key of a chunk of these rows.
    fn chunk(number: u64) -> Key;

    /// The key of a chunk's summary.
    fn summary(number: u64) -> Key;

    /// Its log time, which never decreases from row to row.
    fn at_ms(&self) -> LogTimeMs;

    /// Adds its keys for the filter.
    fn add_keys(&self, keys: &mut Vec<u64>);

    /// Adds the keys of its kinds.
    fn add_kinds(&self, _keys: &mut Vec<u64>) {}

    /// Adds the keys by which the office looks for it.
    fn add_details(&self, _keys: &mut Vec<u64>) {}

    /// The items that it names.
    fn items(&self) -> impl Iterator<Item = ItemId> {
        std::iter::empty()
    }

    /// Its reference, if a delivery, a count or a transfer may look for it.
    fn stock_reference(&self) -> Option<&str> {
        None
    }

    /// The client's reference.
    fn reference(&self) -> Option<&str>;

    /// Its own dates, if it is from the time before the store.
    fn imported(&self) -> Option<&Imported> {
        None
    }

    /// Its actor, channel and own time.
    fn source(&self) -> Option<&Source> {
        None
    }
}

impl Indexed for Order {
    const HAS_REFERENCES: bool = true;

    fn chunk(number: u64) -> Key {
        Key::Orders(number)
    }

    fn summary(number: u64) -> Key {
        Key::OrderSummary(number)
    }

    fn at_ms(&self) -> LogTimeMs {
        self.placed_ms
    }

    fn add_keys(&self, keys: &mut Vec<u64>) {
        keys.extend(self.lines.iter().map(|line| item_key(line.item)));
        keys.extend(self.customer.as_deref().map(customer_key));
        keys.extend(self.imported.iter().flat_map(|past| Imported::filter_keys(past.key)));
    }

    fn add_kinds(&self, keys: &mut Vec<u64>) {
        keys.extend(self.is_journal_sale().then(|| RareRow::JournalSale.key()));
    }

    fn add_details(&self, keys: &mut Vec<u64>) {
        keys.extend(self.reference.as_deref().and_then(shop_number).map(shop_number_key));
    }

    fn items(&self) -> impl Iterator<Item = ItemId> {
        self.lines.iter().map(|line| line.item)
    }

    fn imported(&self) -> Option<&Imported> {
        self.imported.as_deref()
    }

    fn reference(&self) -> Option<&str> {
        self.reference.as_deref()
    }

    fn source(&self) -> Option<&Source> {
        Some(&self.source)
    }
}

impl Indexed for LedgerRow {
    const HAS_REFERENCES: bool = false;

    fn chunk(number: u64) -> Key {
        Key::Ledger(number)
    }

    fn summary(number: u64) -> Key {
        Key::LedgerSummary(number)
    }

    fn at_ms(&self) -> LogTimeMs {
        self.at_ms
    }

    fn add_keys(&self, keys: &mut Vec<u64>) {
        keys.push(item_key(self.item));
    }

    fn add_kinds(&self, keys: &mut Vec<u64>) {
        // A shipment from `main` can have a row without units, which only dates it.
        let is_shown = self.delta != 0 || self.counted.is_some() || *self.source.shelf() != *MAIN;
        let is_rare = is_shown && !self.reason.is_of_sale();
        keys.extend(is_rare.then(|| RareRow::NoSale(self.item).key()));
        keys.extend((self.reason == StockReason::Deleted).then(|| RareRow::Deletion.key()));
    }

    fn add_details(&self, keys: &mut Vec<u64>) {
        keys.extend(self.reason.is_loss().then(|| RareRow::Loss.key()));
        // For `main`, the key of the item stands in. So a store with one location has no more keys.
        let location = self.source.shelf();
        keys.extend((*location != *MAIN).then(|| shelf_key(self.item, location)));
        if self.stock_reference().is_some() {
            keys.extend([None, Some(&**location)].map(|place| self.reason.paper_key(place)));
        }
    }

    fn items(&self) -> impl Iterator<Item = ItemId> {
        std::iter::once(self.item)
    }

    fn stock_reference(&self) -> Option<&str> {
        self.reference.as_deref().filter(|_| !self.reason.is_of_sale())
    }

    fn reference(&self) -> Option<&str> {
        self.reference.as_deref()
    }

    fn source(&self) -> Option<&Source> {
        Some(&self.source)
    }
}

/// The summary of a full chunk.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// The number of the chunk's first row.
    pub first: u64,
    /// Log time of the first row.
    pub first_ms: LogTimeMs,
    /// Log time of the last row.
    pub last_ms: LogTimeMs,
    /// The items and customers of the rows, and perhaps their references.
    pub filter: Filter,
    /// Whether `filter` has the references.
    #[serde(with = "Since::<4>")]
    pub has_references: bool,
    /// The dates of its imported orders.
    #[serde(with = "Since::<9>")]
    pub imported: Option<ImportedSpan>,
    /// Whether `filter` has both keys of each reference.
    #[serde(with = "Since::<15>")]
    pub has_both_keys: bool,
    /// The earliest time that a client has given to one of the rows.
    #[serde(with = "Since::<15>")]
    pub happened_ms: Option<LogTimeMs>,
    /// Whether `filter` has the kinds of the rows, and the following fields are filled.
    #[serde(with = "Since::<16>")]
    pub has_kinds: bool,
    /// The lowest and the highest item.
    #[serde(with = "Since::<16>")]
    pub item_span: Option<RangeInclusive<ItemId>>,
    /// The sorted hashes of the references that are no sales, and of those that they are parts of.
    /// In the ledger, they replace the references in `filter`.
    #[serde(with = "Since::<16>")]
    pub stock_references: Box<[u32]>,
    /// Whether `filter` has the [details](Indexed::add_details) of the rows.
    #[serde(with = "Since::<17>")]
    pub has_details: bool,
}

/// The summaries of one history, from the first chunk on without gaps. A clone costs a few
/// pointers.
pub type Summaries = imbl::Vector<Arc<Summary>>;

/// A search for an item that is newer or older than all of these need not trust a filter, which
/// errs once in a thousand times.
pub(super) fn span_of(items: impl Iterator<Item = ItemId>) -> Option<RangeInclusive<ItemId>> {
    let spans = items.map(|item| item..=item);
    spans.reduce(|one, other| *one.start().min(other.start())..=*one.end().max(other.end()))
}

/// What a summary knows. Each step includes the earlier ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Detail {
    NoReferences,
    References,
    BothKeys,
    Kinds,
    All,
}

impl Detail {
    pub(super) fn at<T: Indexed>(level: Level) -> Self {
        match level {
            _ if level >= SUMMARIZED_DETAILS => Self::All,
            _ if level >= SUMMARIZED_KINDS => Self::Kinds,
            _ if level >= FACTS => Self::BothKeys,
            _ if level >= INDEXED_REFERENCES && T::HAS_REFERENCES => Self::References,
            _ => Self::NoReferences,
        }
    }

    fn per_reference(self) -> usize {
        self.min(Self::BothKeys) as usize
    }
}

impl Summary {
    /// The summary of a chunk as in the first release, without references.
    pub fn of<T: Indexed>(chunk: &Chunk<Arc<T>>) -> Self {
        Self::build(chunk, Detail::NoReferences)
    }

    /// The summary of a chunk in a cluster of this feature level.
    pub(crate) fn for_level<T: Indexed>(chunk: &Chunk<Arc<T>>, level: Level) -> Self {
        Self::build(chunk, Detail::at::<T>(level))
    }

    pub(super) fn detail(&self) -> Detail {
        match (self.has_kinds, self.has_both_keys, self.has_references) {
            _ if self.has_details => Detail::All,
            (true, ..) => Detail::Kinds,
            (_, true, _) => Detail::BothKeys,
            (.., true) => Detail::References,
            _ => Detail::NoReferences,
        }
    }

    pub(crate) fn may_have_kind(&self, kind: RareRow) -> bool {
        !self.has_kinds || self.filter.may_contain(kind.key())
    }

    pub(crate) fn may_have_item(&self, item: ItemId) -> bool {
        (!self.has_kinds || self.item_span.as_ref().is_some_and(|span| span.contains(&item)))
            && self.filter.may_contain(item_key(item))
    }

    /// Whether a row of the ledger may be of an item at a location.
    pub(crate) fn may_have_shelf(&self, item: ItemId, location: &str) -> bool {
        let has_key = self.has_details && location != &**MAIN;
        self.may_have_item(item) && (!has_key || self.filter.may_contain(shelf_key(item, location)))
    }

    /// Whether a row of the ledger may have a [key of papers](StockReason::paper_key).
    pub(crate) fn may_have_paper(&self, key: u64) -> bool {
        (!self.has_kinds || !self.stock_references.is_empty()) && self.may_have_detail(key)
    }

    /// Whether a row may have the key of a detail.
    pub(crate) fn may_have_detail(&self, key: u64) -> bool {
        !self.has_details || self.filter.may_contain(key)
    }

    /// The earliest time at which a row has happened, unless it was imported.
    pub(crate) fn earliest_ms(&self) -> LogTimeMs {
        self.happened_ms.map_or(self.first_ms, |ms| ms.min(self.first_ms))
    }

    /// Whether a row of the ledger that is no sale may have the reference with this hash and these
    /// keys.
    pub(super) fn may_have_stock_reference(&self, hash: u32, keys: [u64; 2]) -> bool {
        match self.has_kinds {
            true => self.stock_references.binary_search(&hash).is_ok(),
            false => self.may_have_reference(keys),
        }
    }

    /// Whether an order may have the reference with these keys.
    pub(crate) fn may_have_reference(&self, keys: [u64; 2]) -> bool {
        keys[..self.detail().per_reference()].iter().all(|key| self.filter.may_contain(*key))
    }

    /// Whether it is the summary of a chunk.
    pub(crate) fn is_of<T: Indexed>(&self, chunk: &Chunk<Arc<T>>) -> bool {
        *self == Self::build(chunk, self.detail())
    }

    /// The summary of the same chunk after its rows have changed.
    pub(crate) fn rebuilt<T: Indexed>(&self, chunk: &Chunk<Arc<T>>) -> Self {
        Self::build(chunk, self.detail())
    }

    /// Whether a scan finds all rows of a chunk with this summary. It may have further keys.
    pub(crate) fn covers<T: Indexed>(&self, chunk: &Chunk<Arc<T>>) -> bool {
        let keys = Self::keys(chunk, self.detail());
        let Self { first, first_ms, last_ms, imported, item_span, stock_references, .. } =
            self.rebuilt(chunk);
        (self.first, self.first_ms, self.last_ms) == (first, first_ms, last_ms)
            && (self.imported, &self.item_span) == (imported, &item_span)
            && self.stock_references == stock_references
            && keys.iter().all(|key| self.filter.may_contain(*key))
    }

    fn keys<T: Indexed>(chunk: &Chunk<Arc<T>>, detail: Detail) -> Vec<u64> {
        let (mut keys, mut source, mut last) = (Vec::new(), None, None);
        let has_references = T::HAS_REFERENCES || detail < Detail::Kinds;
        for row in &chunk.rows {
            row.add_keys(&mut keys);
            if detail >= Detail::Kinds {
                row.add_kinds(&mut keys);
            }
            if detail >= Detail::All {
                row.add_details(&mut keys);
            }
            if let Some(reference) =
                row.reference().filter(|text| has_references && last.replace(*text) != Some(text))
            {
                keys.extend(&reference_keys(reference)[..detail.per_reference()]);
            }
            if row.source() != source {
                source = row.source();
                keys.extend(source.into_iter().flat_map(Source::keys));
            }
        }
        keys
    }

    fn build<T: Indexed>(chunk: &Chunk<Arc<T>>, detail: Detail) -> Self {
        let at_ms = |row: Option<&Arc<T>>| row.map_or(0, |row| row.at_ms());
        let detailed = if detail >= Detail::Kinds { &chunk.rows[..] } else { &[] };
        let mut references = Vec::from_iter(detailed.iter().filter_map(|it| it.stock_reference()));
        references.dedup();
        let mut hashes = BTreeSet::new();
        for reference in references {
            hashes.insert(spelling_hash(&spelling(reference)));
            hashes.extend(spelling_of_whole(reference).as_deref().map(parts_hash));
        }
        Self {
            item_span: span_of(detailed.iter().flat_map(|row| row.items())),
            stock_references: hashes.into_iter().collect(),
            first: chunk.first,
            first_ms: at_ms(chunk.rows.first()),
            last_ms: at_ms(chunk.rows.last()),
            filter: Filter::of(Self::keys(chunk, detail)),
            has_references: detail >= Detail::References,
            has_both_keys: detail >= Detail::BothKeys,
            has_kinds: detail >= Detail::Kinds,
            has_details: detail >= Detail::All,
            happened_ms: chunk.rows.iter().filter_map(|row| row.source()?.happened_ms).min(),
            imported: ImportedSpan::of(chunk.rows.iter().filter_map(|row| row.imported())),
        }
    }
}

/// The imported orders of a chunk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedSpan {
    pub(crate) count: u64,
    /// The dates of the first and the last sale.
    pub(crate) first_ms: LogTimeMs,
    pub(crate) last_sale_ms: LogTimeMs,
    /// The date of the last sale or refund.
    pub(crate) last_ms: LogTimeMs,
}

impl ImportedSpan {
    pub(crate) fn of<'a>(orders: impl Iterator<Item = &'a Imported>) -> Option<Self> {
        let spans = orders.map(|Imported { placed_ms, refunds, .. }| Self {
            count: 1,
            first_ms: *placed_ms,
            last_sale_ms: *placed_ms,
            last_ms: refunds.last().map_or(*placed_ms, |refund| refund.at_ms),
        });
        spans.reduce(|one, other| Self {
            count: one.count + other.count,
            first_ms: one.first_ms.min(other.first_ms),
            last_sale_ms: one.last_sale_ms.max(other.last_sale_ms),
            last_ms: one.last_ms.max(other.last_ms),
        })
    }

    /// Whether a sale may be in a period.
    pub(crate) fn has_sales_in(&self, period_ms: &Range<LogTimeMs>) -> bool {
        self.first_ms < period_ms.end && period_ms.start <= self.last_sale_ms
    }

    /// Whether a sale or a refund may be in a period.
    pub(crate) fn has_rows_in(&self, period_ms: &Range<LogTimeMs>) -> bool {
        self.first_ms < period_ms.end && period_ms.start <= self.last_ms
    }

    /// Whether the chunk has no other orders.
    pub(crate) fn is_whole(&self) -> bool {
        self.count == CHUNK_ROWS
    }
}
