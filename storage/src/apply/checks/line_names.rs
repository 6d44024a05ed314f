//! Finds the line of an order or a reservation that a request names.

use crate::{
    disk::level::RENAMED_SKUS,
    model::{ItemId, LineName, OrderLine, Rejection},
    state::State,
};

/// The position of the line that a request names at a place. `items` are those of the lines.
pub(crate) fn find_line(
    state: &State,
    items: impl Iterator<Item = ItemId>,
    lines: &[OrderLine],
    place: u32,
    name: &LineName,
) -> Result<usize, Rejection> {
    let owner = match name {
        LineName::Sku(sku) => state.item_of_line(sku).map(|item| item.id),
        LineName::Item(_) | LineName::Position(_) => None,
    };
    let is_new_sku = |sku: &str| {
        state.level() >= RENAMED_SKUS && lines.iter().all(|line| line.sku() != Some(sku))
    };
    let mut named = items.enumerate().filter(|(position, item)| match name {
        LineName::Item(wanted) => wanted == item,
        LineName::Position(wanted) => *wanted as usize == *position,
        LineName::Sku(wanted) => match lines.get(*position).and_then(OrderLine::sku) {
            Some(sold) => sold == wanted || owner == Some(*item) && is_new_sku(wanted),
            // The line is older than the SKU, or than SKUs in lines.
            None => owner == Some(*item),
        },
    });
    match (named.next(), named.next()) {
        (Some((position, _)), None) => Ok(position),
        (Some((_, item)), Some(_)) => Err(Rejection::AmbiguousLine { line: place, item }),
        (None, _) => Err(Rejection::UnknownLine { line: place }),
    }
}
