//! The export of the report of sales.

use pygmy_client::api::PAGE_LIMIT_MAX;
use pygmy_storage::{
    model::Currency,
    query::{SalesGroup, View},
};

use super::{Source, row_writer::RowWriter};
use crate::handlers::sales::rows;

const COLUMNS: [&str; 15] = [
    "date",
    "channel",
    "item",
    "sku",
    "title",
    "sold",
    "returned",
    "sales_cents",
    "refunds_cents",
    "amount_cents",
    "tax_cents",
    "currency",
    "currency_decimals",
    "available",
    "reorder_point",
];

/// The last columns of a report that has units of channel orders.
const UNPRICED: [&str; 2] = ["unpriced_sold", "unpriced_returned"];

pub(super) struct Sales {
    groups: std::vec::IntoIter<SalesGroup>,
    has_unpriced: bool,
    is_for_spreadsheet: bool,
    /// Whether the location is the first column, where a reader sees it. Programs find it after
    /// the other columns.
    is_location_first: bool,
}

impl Sales {
    pub(super) fn new(groups: Vec<SalesGroup>, is_for_spreadsheet: bool) -> Self {
        let has_unpriced = groups.iter().any(|group| group.sums.unpriced != [0; 2]);
        let is_location_first = is_for_spreadsheet && groups.iter().any(|it| it.location.is_some());
        Self { has_unpriced, is_for_spreadsheet, is_location_first, groups: groups.into_iter() }
    }

    /// The location as the first cell of a row, or as the one after the usual cells.
    fn placed<T>(&self, view: &View, location: T) -> (Vec<T>, Vec<T>) {
        let cell = Vec::from_iter(view.state.locations().were_several().then_some(location));
        if self.is_location_first { (cell, Vec::new()) } else { (Vec::new(), cell) }
    }
}

impl Source for Sales {
    fn begin(&mut self, view: &View, out: &mut RowWriter) {
        let (first, later) = self.placed(view, "location");
        let unpriced = UNPRICED.into_iter().filter(|_| self.has_unpriced);
        out.cells(first.into_iter().chain(COLUMNS).chain(later).chain(unpriced));
    }

    fn write_rows(&mut self, view: &View, out: &mut RowWriter) -> pygmy_storage::Result<bool> {
        let groups = Vec::from_iter(self.groups.by_ref().take(PAGE_LIMIT_MAX));
        for row in rows(view, &groups)? {
            if !out.is_csv() {
                out.row(&row);
                continue;
            }
            let (first, later) = self.placed(view, row.location);
            let amounts = [row.sales_cents, row.refunds_cents, row.amount_cents, row.tax_cents];
            // A reader would take 0.00 for goods that were given away.
            let is_unpriced = amounts == [0; 4]
                && [row.unpriced_sold, row.unpriced_returned] == [row.sold, row.returned];
            let shows_amounts = !(self.is_for_spreadsheet && is_unpriced);
            out.row(&(
                first,
                (row.date, row.channel, row.item, row.sku, row.title, row.sold, row.returned),
                amounts.map(|cents| shows_amounts.then_some(cents)),
                (row.currency, row.currency_decimals.unwrap_or(Currency::DECIMALS_DEFAULT)),
                (row.available, row.reorder_point),
                later,
                Vec::from_iter(
                    self.has_unpriced.then_some([row.unpriced_sold, row.unpriced_returned]),
                ),
            ));
        }
        Ok(self.groups.len() > 0)
    }
}
