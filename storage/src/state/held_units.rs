//! The units that the holds of each channel have of each item.

use std::sync::Arc;

use crate::model::{ItemId, OrderLine, Reservation};

/// The lines that a reservation adds to the held units of its channel. An ordinary reservation has
/// none, because no shop subtracts it from a stock of its own.
pub(super) fn counted_lines(row: &Reservation) -> impl Iterator<Item = &OrderLine> {
    let lines = if row.is_stock_only && row.ended.is_none() { &row.lines[..] } else { &[] };
    lines.iter().filter(|line| !line.is_untracked)
}

/// The sums over some reservations. No sum is 0.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct HeldUnits(imbl::OrdMap<(ItemId, Option<Arc<str>>), u64>);

impl HeldUnits {
    pub(super) fn get(&self, item: ItemId, channel: &Option<Arc<str>>) -> u64 {
        self.0.get(&(item, channel.clone())).copied().unwrap_or(0)
    }

    pub(super) fn add(&mut self, row: &Reservation) {
        for line in counted_lines(row).filter(|line| line.quantity > 0) {
            *self.0.entry((line.item, row.source.channel.clone())).or_default() += line.quantity;
        }
    }

    pub(super) fn remove(&mut self, row: &Reservation) {
        for line in counted_lines(row) {
            let key = (line.item, row.source.channel.clone());
            match self.get(line.item, &key.1).saturating_sub(line.quantity) {
                0 => self.0.remove(&key),
                left => self.0.insert(key, left),
            };
        }
    }
}
