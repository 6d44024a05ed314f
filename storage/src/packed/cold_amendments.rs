//! The amendments of old, closed orders: packed pages in the engine, and a summary of each page in
//! memory. An amendment in [memory](crate::state::AmendmentSet) has precedence over the cold one.
//!
//! Unlike the chunks of a history, a page changes: an old order can get a return. A view that finds
//! an amendment from after its own log index takes the earlier one from the
//! [undo log](crate::packed::undo_log).

use std::{collections::BTreeMap, ops::RangeInclusive, sync::Arc};

use serde::{Deserialize, Serialize};

use super::summary::span_of;
use crate::{
    Error, Result,
    disk::{
        Engine, Filter, Key, Packer, Record, Since, blob,
        level::{COLD_AMENDMENTS, REFERENCE_INDEX},
    },
    model::{Amendment, ItemId, LogIndex, OrderId, PersonalFields, item_key, reference_hash},
};

/// Orders on one page. A change of an old order rewrites its page.
const PAGE_ORDERS: u64 = 256;
/// A page with reports is divided, because a report has all lines of its order.
const PARTS: usize = 8;
const PART_ORDERS: u64 = PAGE_ORDERS / PARTS as u64;

/// The page of an order. Pages end where chunks of orders end, unless numbers were skipped.
pub(crate) fn cold_page_of(order: OrderId) -> u64 {
    order.saturating_sub(1) / PAGE_ORDERS
}

pub(super) fn part_of(order: OrderId) -> usize {
    usize::try_from(order.saturating_sub(1) % PAGE_ORDERS / PART_ORDERS).expect("below `PARTS`")
}

pub(crate) fn orders_of(page: u64) -> RangeInclusive<OrderId> {
    orders_in(page, None)
}

/// The orders of a part, or of the whole page.
pub(super) fn orders_in(page: u64, part: Option<usize>) -> RangeInclusive<OrderId> {
    let (skipped, count) =
        part.map_or((0, PAGE_ORDERS), |at| (at as u64 * PART_ORDERS, PART_ORDERS));
    let before = page.saturating_mul(PAGE_ORDERS).saturating_add(skipped);
    before.saturating_add(1)..=before.saturating_add(count)
}

/// The amendments of a page, sorted by order.
pub(crate) type ColdPage = Vec<Arc<Amendment>>;

pub(crate) fn decode(page: u64, record: &Record) -> Result<ColdPage> {
    let what = format!("{:?}", Key::Archive(page));
    checked(record.unpack(&what)?, orders_of(page), what)
}

/// `None` if the page is not divided.
pub(super) fn decode_part(page: u64, part: usize, record: &Record) -> Result<Option<ColdPage>> {
    let what = format!("{:?}", Key::Archive(page));
    let rows = record.unpack_part(part, &what)?;
    rows.map(|rows| checked(rows, orders_in(page, Some(part)), what)).transpose()
}

fn checked(rows: ColdPage, orders: RangeInclusive<OrderId>, what: String) -> Result<ColdPage> {
    let is_sorted = rows.is_sorted_by(|one, next| one.order < next.order);
    match is_sorted && rows.iter().all(|row| orders.contains(&row.order)) {
        true => Ok(rows),
        false => Err(Error::corrupt(what, "it has amendments of other orders")),
    }
}

/// The record of a page, and its summary.
pub(crate) type Stored = (Record, Arc<PageSummary>);

pub(crate) fn encode(rows: &ColdPage, packer: &mut Packer) -> Result<Stored> {
    let start = |part| rows.partition_point(|row| part_of(row.order) < part);
    let parts: [_; PARTS] = std::array::from_fn(|part| &rows[start(part)..start(part + 1)]);
    let has_reports = rows.iter().any(|row| row.report().is_some());
    let divided = if has_reports { packer.pack_parts(&(), &parts)? } else { None };
    let record = divided.map_or_else(|| packer.pack_from(COLD_AMENDMENTS, rows), Ok)?;
    Ok((record, Arc::new(PageSummary::of(rows, packer.readers >= REFERENCE_INDEX))))
}

/// A page with newer amendments.
pub(crate) fn update(
    page: u64,
    stored: Option<&Stored>,
    newer: &[&Arc<Amendment>],
    packer: &mut Packer,
) -> Result<Stored> {
    let mut rows = Vec::new();
    if let Some(stored) = stored {
        if !stored.1.is_outdated()
            && let Some(updated) = update_parts(page, stored.clone(), newer, packer)?
        {
            return Ok(updated);
        }
        rows = decode(page, &stored.0)?;
    }
    let all = rows.into_iter().chain(newer.iter().copied().cloned());
    let by_order: BTreeMap<_, _> = all.map(|row| (row.order, row)).collect();
    encode(&by_order.into_values().collect(), packer)
}

/// Encodes only the parts that change. `None` if the new summary needs all rows.
fn update_parts(
    page: u64,
    (mut record, mut summary): Stored,
    newer: &[&Arc<Amendment>],
    packer: &mut Packer,
) -> Result<Option<Stored>> {
    for newer in newer.chunk_by(|one, next| part_of(one.order) == part_of(next.order)) {
        let part = part_of(newer[0].order);
        let Some(mut rows) = decode_part(page, part, &record)? else { return Ok(None) };
        for new in newer {
            let old = rows.iter_mut().find(|old| old.order == new.order);
            let Some(old) = old.filter(|old| have_same_keys(old, new)) else { return Ok(None) };
            *old = Arc::clone(new);
            Arc::make_mut(&mut summary).index = summary.index.max(new.index);
        }
        if !packer.replace_part(&mut record, part, &rows)? {
            return Ok(None);
        }
    }
    Ok(Some((record, summary)))
}

fn have_same_keys(old: &Amendment, new: &Amendment) -> bool {
    (old.erased, &old.reference) == (new.erased, &new.reference)
        && old.keys().eq(new.keys())
        && old.later_items().eq(new.later_items())
}

/// The facts about a page that are known without reading it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PageSummary {
    /// The log index of the newest change.
    pub(crate) index: LogIndex,
    /// Has the [keys](Amendment::keys) of the amendments.
    pub(crate) texts: Filter,
    /// The orders from which personal data was erased.
    pub(crate) erased: Vec<(OrderId, PersonalFields)>,
    /// Has their [items](Amendment::item_keys). In `texts`, they would make a search for references
    /// read more pages.
    #[serde(with = "Since::<15>")]
    pub(crate) items: Option<Filter>,
    /// The hashes of corrected references, for the index. `None` before its level.
    #[serde(with = "Since::<16>")]
    pub(crate) references: Option<Vec<(OrderId, u64)>>,
    /// The lowest and the highest of the items. `None` before that level, too.
    #[serde(with = "Since::<16>")]
    item_span: Option<RangeInclusive<ItemId>>,
}

impl PageSummary {
    pub(crate) fn of(rows: &ColdPage, has_references: bool) -> Self {
        let hashed = |row: &Arc<Amendment>| Some((row.order, reference_hash(row.new_reference()?)));
        let erased = rows.iter().filter(|row| row.erased.any());
        Self {
            index: rows.iter().map(|row| row.index).max().unwrap_or(0),
            texts: Filter::of(rows.iter().flat_map(|row| row.keys()).collect()),
            erased: erased.map(|row| (row.order, row.erased)).collect(),
            items: Some(Filter::of(rows.iter().flat_map(|row| row.item_keys()).collect()))
                .filter(|items| !items.is_empty()),
            references: has_references.then(|| rows.iter().filter_map(hashed).collect()),
            item_span: span_of(rows.iter().flat_map(|row| row.later_items()))
                .filter(|_| has_references),
        }
    }

    pub(crate) fn may_have_item(&self, item: ItemId) -> bool {
        self.item_span.as_ref().is_none_or(|span| span.contains(&item))
            && self.items.as_ref().is_some_and(|items| items.may_contain(item_key(item)))
    }

    /// Whether only the page itself tells which references were corrected.
    pub(crate) fn lacks_references(&self) -> bool {
        self.references.is_none() && !self.texts.is_empty()
    }

    /// Whether an earlier version has written the page, and today's form would serve better.
    pub(crate) fn is_outdated(&self) -> bool {
        self.lacks_references() || self.references.is_none() && self.items.is_some()
    }
}

/// The summaries by page. A clone costs a few pointers.
pub(crate) type PageSummaries = imbl::OrdMap<u64, Arc<PageSummary>>;

pub(crate) fn load_summaries(engine: &dyn Engine) -> Result<PageSummaries> {
    let summaries = blob::scan(engine, Key::ArchiveSummary(0)).map(|found| {
        let (key, record) = found?;
        Ok((key.number(), Arc::new(record.decode::<PageSummary>(&format!("{key:?}"))?)))
    });
    summaries.collect()
}
