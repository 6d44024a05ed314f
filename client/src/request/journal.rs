//! Requests for the journal and the report of sales.

use reqwest::Method;

use super::{Parts, Request};
use crate::{
    SourceFilter,
    api::{JournalDays, JournalPage, Losses, SalesReport},
};

requests! {
    /// Reads a page of the journal.
    ListJournal<'a>(filter: &'a JournalFilter) -> JournalPage {
        Parts::new(Method::GET, &["journal"]).journal(filter)
    }

    /// Reads a page of the sums of the journal by day.
    ListJournalDays<'a>(filter: &'a JournalFilter) -> JournalDays {
        Parts::new(Method::GET, &["journal", "days"]).journal(filter)
    }

    /// Reads a page of sold units and their money, by `item`, `channel`, `location` or `day`.
    GetSales<'a>(filter: &'a JournalFilter, by: &'a [&'a str]) -> SalesReport {
        let by = (!by.is_empty()).then(|| by.join(","));
        Parts::new(Method::GET, &["sales"]).journal(filter).query("by", by)
    }

    /// Reads the units that were written off, by reason and location. The reply has no pages.
    GetLosses<'a>(filter: &'a JournalFilter) -> Losses {
        Parts::new(Method::GET, &["losses"]).journal(filter)
    }
}

/// A period of the journal or the sales, and a page of it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct JournalFilter {
    /// Rows from this time or date on, like `2026-12-18`.
    pub from: Option<String>,
    /// Rows before this time or date.
    pub to: Option<String>,
    /// The time zone of dates, like `Europe/Berlin`. By default that of the store.
    pub time_zone: Option<String>,
    /// The most rows or days of the page.
    pub limit: Option<usize>,
    /// The `next_cursor` of the previous page.
    pub cursor: Option<String>,
    /// Only those of an actor or a channel.
    pub source: SourceFilter,
}

impl<T> Parts<T> {
    fn journal(self, filter: &JournalFilter) -> Self {
        self.query("from", filter.from.as_ref())
            .query("to", filter.to.as_ref())
            .query("time_zone", filter.time_zone.as_ref())
            .query("limit", filter.limit)
            .query("cursor", filter.cursor.as_ref())
            .source(&filter.source)
    }
}
