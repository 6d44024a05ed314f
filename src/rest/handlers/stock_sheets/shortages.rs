//! Names all lines of a transfer that lack stock. The log refuses a transfer for the first of them.

use pygmy_client::api::FieldError;
use pygmy_http::problem::ApiError;
use pygmy_storage::{
    Result,
    model::{Author, BookStock, Booking, Item, LocationRefusal, Rejection, Shelf, StockChange},
    query::View,
};

use super::resolved::Resolved;
use crate::{errors, render::wall_clock_ms};

/// The most lines that are tried alone, each of which searches the history.
const TRIED_MAX: usize = 100;

pub(super) fn is_shortage(why: &Rejection) -> bool {
    use LocationRefusal::{Bound, Claimed, Lacks};
    matches!(why, Rejection::Location(Lacks { .. } | Claimed { .. } | Bound { .. }))
}

/// The error for a rejection. If several lines lack stock in this view, its `errors` have each.
pub(super) fn explain(
    view: &View,
    sheet: &Resolved,
    author: &Author,
    why: &Rejection,
) -> Result<ApiError> {
    let error = errors::rejection(why);
    let is_transfer = matches!(sheet.request.booking, Booking::Transfer { .. });
    // The lines of a replacement cannot be tried alone, because it removes those that it lacks.
    if !is_shortage(why) || !is_transfer || sheet.request.replaces {
        return Ok(error);
    }
    let mut lines = Vec::from_iter(&sheet.request.lines);
    lines.retain(|((item, _), change)| {
        let start = view.item(*item).and_then(|it| Some((it, it.shelf_at(&sheet.location)?)));
        start.is_none_or(|(item, shelf)| may_lack(item, &shelf, **change))
    });
    let amount = if lines.len() > TRIED_MAX { "At least" } else { "In all," };
    lines.sort_by_key(|((item, _), _)| sheet.first_lines.get(item));
    let mut alone = BookStock { lines: Default::default(), ..sheet.request.clone() };
    let mut short = Vec::new();
    for (key, change) in lines.into_iter().take(TRIED_MAX) {
        alone.lines = [(key.clone(), *change)].into();
        let refusal = view.preview_stock((&alone, author), wall_clock_ms())?.err();
        let Some((why, (at, row))) = refusal.filter(is_shortage).zip(sheet.first_lines.get(&key.0))
        else {
            continue;
        };
        let detail = row.map_or_else(|| why.to_string(), |row| format!("in row {row}, {why}"));
        short.push(FieldError { pointer: format!("/lines/{at}"), detail });
    }
    if short.len() < 2 {
        return Ok(error);
    }
    let detail =
        format!("{} {amount} {} items lack stock.", error.to_problem().detail, short.len());
    Ok(error.detail(detail).errors(short))
}

/// Whether a line takes more units than its shelf or the pool has to spare.
fn may_lack(item: &Item, start: &Shelf, change: StockChange) -> bool {
    let StockChange::Delta(delta) = change else { return false };
    let units = delta.unsigned_abs();
    i128::from(units) > start.spare() || start.is_pooled && units > item.available()
}
