//! The amendments of old, closed orders: packed pages in the engine, and a summary of each page in
//! memory. An amendment in [memory](crate::state::amendment_set) has precedence over the archived one.
//!
//! Unlike the chunks of a history, a page changes: an old order can get a return. A view that finds
//! an amendment from after its own log index takes the earlier one from the
//! [undo log](crate::packed::undo_log).

use std::{collections::BTreeMap, ops::RangeInclusive, sync::Arc};

use serde::{Deserialize, Serialize};

use super::CHUNK_ROWS;
use crate::{
    Error, Result,
    disk::{Engine, Filter, Key, Packer, Record, blob, level::STOCK_AND_MONEY},
    model::{Amendment, LogIndex, OrderId, PersonalFields},
    query::View,
    state::{RECENT_ORDERS, State},
};

/// Orders on one page. A change of an old order rewrites its page.
const PAGE_ORDERS: u64 = 256;
/// The most amendments that one checkpoint archives. Only the first checkpoints after an upgrade
/// reach it.
const ARCHIVED_MAX: usize = 200_000;

/// The page of an order. Pages end where chunks of orders end, unless numbers were skipped.
pub(crate) fn page_of(order: OrderId) -> u64 {
    order.saturating_sub(1) / PAGE_ORDERS
}

fn orders_of(page: u64) -> RangeInclusive<OrderId> {
    let before = page.saturating_mul(PAGE_ORDERS);
    before.saturating_add(1)..=before.saturating_add(PAGE_ORDERS)
}

/// The amendments of a page, sorted by order.
pub(crate) type Page = Vec<Arc<Amendment>>;

pub(crate) fn decode(page: u64, record: &Record) -> Result<Page> {
    let what = format!("{:?}", Key::Archive(page));
    let rows: Page = record.unpack(&what)?;
    let is_sorted = rows.is_sorted_by(|one, next| one.order < next.order);
    match is_sorted && rows.iter().all(|row| orders_of(page).contains(&row.order)) {
        true => Ok(rows),
        false => Err(Error::corrupt(what, "it has amendments of other orders")),
    }
}

/// The records of a page and of its summary.
pub(crate) fn encode(
    page: u64,
    rows: &Page,
    packer: &mut Packer,
) -> Result<([(Key, Record); 2], PageSummary)> {
    let summary = PageSummary::of(rows);
    let records = [
        (Key::Archive(page), packer.pack_from(STOCK_AND_MONEY, rows)?),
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
    texts: Filter,
    /// The orders from which personal data was erased.
    pub(crate) erased: Vec<(OrderId, PersonalFields)>,
}

impl PageSummary {
    pub(crate) fn of(rows: &Page) -> Self {
        let erased = rows.iter().filter(|row| row.erased.any());
        Self {
            index: rows.iter().map(|row| row.index).max().unwrap_or(0),
            texts: Filter::of(rows.iter().flat_map(|row| row.keys()).collect()),
            erased: erased.map(|row| (row.order, row.erased)).collect(),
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

/// A checkpoint of this state archives the closed orders with numbers below the returned one. They
/// leave memory with that checkpoint, so an order in memory has its amendment there, too.
pub(crate) fn archived_below(state: &State) -> OrderId {
    if state.level < STOCK_AND_MONEY {
        return 0;
    }
    let chunk = state.order_count().saturating_sub(RECENT_ORDERS) / CHUNK_ROWS;
    let end = *state.orders_of_chunk(chunk).start();
    state.amendments.closed_below(end).nth(ARCHIVED_MAX).unwrap_or(end)
}

/// A stored page with newer amendments.
pub(crate) fn merged(stored: Page, newer: impl Iterator<Item = Arc<Amendment>>) -> Page {
    let by_order = stored.into_iter().chain(newer).map(|row| (row.order, row));
    by_order.collect::<BTreeMap<_, _>>().into_values().collect()
}

impl View {
    /// The amendments of a stored page that are valid in this view, and not in its memory.
    pub(crate) fn valid_rows(&self, stored: Page) -> Page {
        let (state, index) = (&self.state, self.index());
        let archived = stored.into_iter().filter(|row| state.amendments.get(row.order).is_none());
        let valid = archived.filter_map(|row| match row.index <= index {
            true => Some(row),
            false => state.undo.oldest(row.order).filter(|earlier| earlier.index <= index),
        });
        valid.collect()
    }

    /// Whether all amendments of a page with this summary are [valid](Self::valid_rows).
    pub(crate) fn is_valid_page(&self, page: u64, summary: &PageSummary) -> bool {
        summary.index <= self.index()
            && self.state.amendments.range(orders_of(page)).next().is_none()
    }
}

/// Reads the amendments of a view. Keeps the last page, because callers read neighbouring orders.
pub(crate) struct AmendmentReader<'a> {
    view: &'a View,
    summaries: PageSummaries,
    page: Option<(u64, Page)>,
}

impl<'a> AmendmentReader<'a> {
    pub(crate) fn new(view: &'a View) -> Self {
        Self { view, summaries: view.history.archive_summaries(), page: None }
    }

    /// The amendment of an order. May wait for the disk.
    pub(crate) fn get(&mut self, order: OrderId) -> Result<Option<Arc<Amendment>>> {
        let state = &self.view.state;
        if state.has_in_memory(order) {
            return Ok(state.amendments.get(order).cloned());
        }
        let number = page_of(order);
        let rows = match &mut self.page {
            Some((current, rows)) if *current == number => rows,
            page => {
                let rows = self.view.valid_rows(self.view.history.archive_page(number)?);
                &page.insert((number, rows)).1
            }
        };
        Ok(rows.binary_search_by_key(&order, |row| row.order).ok().map(|at| rows[at].clone()))
    }

    /// A test whether an amendment of the orders from `first` to `last` may have a text with this
    /// key. `false` is certain.
    pub(crate) fn text_test(&self) -> impl Fn(u64, OrderId, OrderId) -> bool + use<'a> {
        let (view, summaries) = (self.view, self.summaries.clone());
        move |key, first, last| {
            view.state.amendments.has_text(key, first, last)
                || summaries.range(page_of(first)..=page_of(last)).any(|(_, summary)| {
                    summary.index > view.index() || summary.texts.may_contain(key)
                })
        }
    }
}
