//! The export of the report of sales.

use pygmy_client::api::PAGE_LIMIT_MAX;
use pygmy_storage::{model::Currency, query::View};

use super::{Source, row_writer::RowWriter};
use crate::handlers::sales::Group;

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

pub(super) struct Sales(std::vec::IntoIter<Group>);

impl Sales {
    pub(super) fn new(groups: Vec<Group>) -> Self {
        Self(groups.into_iter())
    }
}

impl Source for Sales {
    fn begin(&mut self, view: &View, out: &mut RowWriter) {
        let location = view.state.locations().were_several().then_some("location");
        out.cells(COLUMNS.into_iter().chain(location));
    }

    fn write_rows(&mut self, view: &View, out: &mut RowWriter) -> pygmy_storage::Result<bool> {
        for row in self.0.by_ref().take(PAGE_LIMIT_MAX).map(|group| group.row(view)) {
            if !out.is_csv() {
                out.row(&row);
                continue;
            }
            out.row(&(
                (row.date, row.channel, row.item, row.sku, row.title, row.sold, row.returned),
                [row.sales_cents, row.refunds_cents, row.amount_cents, row.tax_cents],
                (row.currency, row.currency_decimals.unwrap_or(Currency::DECIMALS_DEFAULT)),
                (row.available, row.reorder_point),
                Vec::from_iter(view.state.locations().were_several().then_some(row.location)),
            ));
        }
        Ok(self.0.len() > 0)
    }
}
