//! Keeps the names and prices of a supplier out of the catalog.
//!
//! A table such as `SKU,Name,Price,Qty` may be the shop's catalog or a delivery note. Only the
//! client can tell, so such a table changes no title and no price without `own_catalog`.

use pygmy_client::api::RowProblem;
use pygmy_http::problem::{ApiError, Code};
use pygmy_storage::{model::PutItemsRow, query::View};
use pygmy_table::STOCK_COMMANDS;

use super::{
    EntryRows, Problems,
    changes::{differences, item_of},
};

const REMEDY: &str = "If the file is your own catalog, add own_catalog=true.";

/// The first of title and price that a row would change in an existing item.
fn changed_field(view: &View, row: &PutItemsRow) -> Option<&'static str> {
    let changed = differences(row, item_of(view, row)?, None);
    changed.into_iter().find_map(|(field, ..)| match field {
        "price_cents" => Some("price"),
        "title" => Some("title"),
        _ => None,
    })
}

/// Refuses the whole file. For its first group of rows, before anything is stored.
pub(super) fn check_file(view: &View, entry: &EntryRows) -> Result<(), ApiError> {
    let mut rows = entry.rows.iter().zip(&entry.lines);
    let Some((field, line)) = rows.find_map(|(row, line)| Some((changed_field(view, row)?, line)))
    else {
        return Ok(());
    };
    let detail = format!(
        "This file may be a supplier's delivery, and line {line} would replace the {field} of an \
         item. Nothing was changed. {STOCK_COMMANDS} {REMEDY}"
    );
    Err(ApiError::new(Code::Invalid, detail))
}

/// Refuses single rows. For the later groups of a file.
pub(super) fn check_rows(view: &View, entry: &mut EntryRows, problems: &mut Problems) {
    entry.retain(problems, |line, row| {
        let Some(field) = changed_field(view, row) else { return Ok(()) };
        let detail = format!("may be a supplier's {field}. {REMEDY}");
        Err(RowProblem { line, pointer: field.to_owned(), detail })
    });
}
