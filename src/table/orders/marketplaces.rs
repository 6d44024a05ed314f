//! The rows of Amazon and eBay whose meaning depends on a column without a field.

use std::borrow::Cow;

use super::{columns::Columns, sources::Source};
use crate::{cells::Cell, names::is_in};

/// A row as any table would have it. `None` if it was cancelled before it became a sale. The row
/// has a cell for each column.
pub(super) fn adapt<'a, 'b>(
    Columns { source, all, .. }: &Columns,
    cells: &'b [Cell<'a>],
) -> Option<Cow<'b, [Cell<'a>]>> {
    let place = |list: &str| all.iter().position(|column| column.is(list));
    let text = |list: &str| place(list).map_or("", |at| &*cells[at].text);
    let mut row = Cow::Borrowed(cells);
    if *source == Source::Amazon {
        let [line, order] = ["itemstatus", "orderstatus"].map(|it| text(it) == "Cancelled");
        let is_void = if order { text("itemprice").is_empty() } else { line };
        return (!is_void && text("quantity") != "0").then_some(row);
    }
    if *source == Source::Ebay {
        if let Some(at) = place("ordernumber").filter(|at| cells[*at].text.is_empty()) {
            row.to_mut()[at] = Cell::text(text("salesrecordnumber").to_owned());
        }
        // Such a tax never reached the shop, and the prices do not include it either.
        let in_total =
            text("ebaycollectedtaxandfeesincludedintotal ebaycollectedtaxincludedintotal");
        if let Some(at) =
            place("ebaycollectedtax").filter(|_| is_in("no false", &in_total.to_lowercase()))
        {
            row.to_mut()[at] = Cell::text("");
        }
    }
    Some(row)
}
