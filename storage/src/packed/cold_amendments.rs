//! The amendments of old, closed orders: packed pages in the engine, and a summary of each page in
//! memory. An amendment in [memory](crate::state::AmendmentSet) has precedence over the cold one.
//!
//! Unlike the chunks of a history, a page changes: an old order can get a return. A view that finds
//! an amendment from after its own log index takes the earlier one from the
//! [undo log](crate::packed::undo_log).

use std::{collections::BTreeMap, ops::RangeInclusive, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Error, Result,
    disk::{Engine, Filter, Key, Packer, Record, Since, blob, level::COLD_AMENDMENTS},
    model::{Amendment, LogIndex, OrderId, PersonalFields},
};

/// Orders on one page. A change of an old order rewrites its page.
const PAGE_ORDERS: u64 = 256;

/// The page of an order. Pages end where chunks of orders end, unless numbers were skipped.
pub(crate) fn cold_page_of(order: OrderId) -> u64 {
    order.saturating_sub(1) / PAGE_ORDERS
}

pub(crate) fn orders_of(page: u64) -> RangeInclusive<OrderId> {
    let before = page.saturating_mul(PAGE_ORDERS);
    before.saturating_add(1)..=before.saturating_add(PAGE_ORDERS)
}

/// The amendments of a page, sorted by order.
pub(crate) type ColdPage = Vec<Arc<Amendment>>;

pub(crate) fn decode(page: u64, record: &Record) -> Result<ColdPage> {
    let what = format!("{:?}", Key::Archive(page));
    let rows: ColdPage = record.unpack(&what)?;
    let is_sorted = rows.is_sorted_by(|one, next| one.order < next.order);
    match is_sorted && rows.iter().all(|row| orders_of(page).contains(&row.order)) {
        true => Ok(rows),
        false => Err(Error::corrupt(what, "it has amendments of other orders")),
    }
}

/// The records of a page and of its summary.
pub(crate) fn encode(
    page: u64,
    rows: &ColdPage,
    packer: &mut Packer,
) -> Result<([(Key, Record); 2], PageSummary)> {
    let summary = PageSummary::of(rows);
    let records = [
        (Key::Archive(page), packer.pack_from(COLD_AMENDMENTS, rows)?),
        (Key::ArchiveSummary(page), Record::of(&summary)),
    ];
    Ok((records, summary))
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
}

impl PageSummary {
    pub(crate) fn of(rows: &ColdPage) -> Self {
        let erased = rows.iter().filter(|row| row.erased.any());
        Self {
            index: rows.iter().map(|row| row.index).max().unwrap_or(0),
            texts: Filter::of(rows.iter().flat_map(|row| row.keys()).collect()),
            erased: erased.map(|row| (row.order, row.erased)).collect(),
            items: Some(Filter::of(rows.iter().flat_map(|row| row.item_keys()).collect()))
                .filter(|items| !items.is_empty()),
        }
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

/// A stored page with newer amendments.
pub(crate) fn merged(stored: ColdPage, newer: impl Iterator<Item = Arc<Amendment>>) -> ColdPage {
    let by_order = stored.into_iter().chain(newer).map(|row| (row.order, row));
    by_order.collect::<BTreeMap<_, _>>().into_values().collect()
}
