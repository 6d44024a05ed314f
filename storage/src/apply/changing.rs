//! What all changes of an order share: its sale, a copy of its amendment, and the names of lines.

use std::{collections::BTreeMap, sync::Arc};

use crate::{
    disk::level::RENAMED_SKUS,
    model::{Amendment, ItemId, LineName, OrderLine, Rejection, Sale, WrongState},
    state::State,
};

/// An order during its change.
pub(super) struct Changing<'a> {
    pub(super) state: &'a mut State,
    pub(super) sale: Sale,
    /// A copy. [`Changing::store`] stores it.
    pub(super) amendment: Amendment,
    pub(super) is_cancelled: bool,
    /// The client's own reference of a return or a cancellation.
    pub(super) reference: Option<Arc<str>>,
}

impl Changing<'_> {
    /// Stores the amendment. Must precede changes of items, which may change open orders.
    pub(super) fn store(&mut self) {
        self.state.amend(std::mem::take(&mut self.amendment));
    }

    /// The position of a line of the order.
    pub(super) fn find_line(&self, place: u32, name: &LineName) -> Result<usize, Rejection> {
        let lines = self.sale.order.as_ref().map_or(&[][..], |order| &order.lines);
        let items = self.sale.sold.lines.iter().map(|line| line.item);
        find_line(self.state, items, lines, (place, name))
    }

    /// The units that a request names by the position of their line, each with its first place in
    /// the request.
    pub(super) fn find_lines(
        &self,
        named: &[(LineName, u64)],
    ) -> Result<BTreeMap<usize, (u32, u64)>, Rejection> {
        let mut found = BTreeMap::new();
        for (place, (name, units)) in (0u32..).zip(named) {
            let (_, sum) = found.entry(self.find_line(place, name)?).or_insert((place, 0u64));
            *sum = sum.checked_add(*units).ok_or(Rejection::Overflow)?;
        }
        Ok(found)
    }

    /// Refuses a change of a cancelled order.
    pub(super) fn check_placed(&self) -> Result<(), Rejection> {
        match self.is_cancelled {
            true => Err(WrongState::OrderCancelled { order: self.amendment.order }.into()),
            false => Ok(()),
        }
    }
}

/// The position of the line that a request names at a place. `items` are those of the lines.
pub(super) fn find_line(
    state: &State,
    items: impl Iterator<Item = ItemId>,
    lines: &[OrderLine],
    (place, name): (u32, &LineName),
) -> Result<usize, Rejection> {
    let owner = match name {
        LineName::Sku(sku) => state.catalog.skus().get(sku.as_str()).copied(),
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
