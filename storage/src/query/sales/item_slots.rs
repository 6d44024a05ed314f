//! The quick path of a report by item: a table that the number of an item indexes.
//!
//! A hash map and the sums behind it cost a line three misses of the CPU's cache, and a slot costs
//! one. The first sale that reaches a slot owns it. All that a slot cannot take is left to the
//! caller, so the result does not depend on how items are numbered.

use super::{
    groups::SalesSums,
    item_tally::{Key, Subject, Tally},
    piece::Line,
};
use crate::model::{ItemId, LogIndex, OrderId};

/// 18 MB.
const SLOTS_MAX: usize = 1 << 18;
/// Odd, so that the cells of one item get different slots.
const CELL_STEP: u64 = 0x9e37_79b1;

/// The sales of one key. It fills one line of the CPU's cache.
#[derive(Clone, Copy, Default)]
#[repr(align(64))]
struct Slot {
    item: ItemId,
    cell: u32,
    title_hash: u32,
    /// The log indexes of the oldest and the newest sale.
    oldest: LogIndex,
    newest: LogIndex,
    /// 0 in a free slot.
    sold: u64,
    unpriced: u64,
    cents: u64,
    tax_cents: u64,
}

/// A line of a sale.
pub(super) struct SoldLine<'a> {
    pub(super) key: Key,
    pub(super) line: &'a Line,
    pub(super) index: LogIndex,
    pub(super) order: OrderId,
    pub(super) is_unpriced: bool,
}

#[derive(Default)]
pub(super) struct ItemSlots {
    slots: Vec<Slot>,
    /// The first order of each slot.
    orders: Vec<OrderId>,
    owned: usize,
}

impl ItemSlots {
    /// The number of slots for a catalog.
    pub(super) fn count_for(items: usize) -> usize {
        items.next_power_of_two().min(SLOTS_MAX)
    }

    /// `count` is a power of two.
    pub(super) fn new(count: usize) -> Self {
        Self { slots: vec![Slot::default(); count], orders: vec![0; count], owned: 0 }
    }

    pub(super) fn is_allocated(&self) -> bool {
        !self.slots.is_empty()
    }

    pub(super) fn owned(&self) -> usize {
        self.owned
    }

    #[inline]
    fn position(&self, item: ItemId, cell: u64) -> usize {
        let number = item.wrapping_add(cell.wrapping_mul(CELL_STEP));
        let position = number & (self.slots.len() as u64).saturating_sub(1);
        usize::try_from(position).expect("it is below the number of slots")
    }

    /// Brings the slots of some items and cells into the CPU's cache. In a loop as short as this,
    /// the CPU waits for many at once.
    pub(super) fn fetch(&self, wanted: impl Iterator<Item = (ItemId, u64)>) {
        let slots = wanted.filter_map(|(item, cell)| self.slots.get(self.position(item, cell)));
        std::hint::black_box(slots.fold(0, |bits, slot| bits | slot.sold));
    }

    /// Returns whether a slot has taken the line.
    #[inline]
    pub(super) fn add(&mut self, sold: &SoldLine<'_>) -> bool {
        let SoldLine { key: Key { item, cell, title_hash, subject }, line, index, .. } = *sold;
        if subject != Subject::Item || line.units == 0 || self.slots.is_empty() {
            return false;
        }
        let position = self.position(item, cell.into());
        let slot = &mut self.slots[position];
        if slot.sold == 0 {
            *slot = Slot { item, cell, title_hash, oldest: index, ..Slot::default() };
            self.orders[position] = sold.order;
            self.owned += 1;
        } else if (slot.item, slot.cell, slot.title_hash) != (item, cell, title_hash) {
            return false;
        }
        let (Some(cents), Some(tax_cents)) =
            (slot.cents.checked_add(line.cents), slot.tax_cents.checked_add(line.tax_cents))
        else {
            return false;
        };
        (slot.cents, slot.tax_cents) = (cents, tax_cents);
        (slot.oldest, slot.newest) = (slot.oldest.min(index), slot.newest.max(index));
        slot.sold = slot.sold.saturating_add(line.units);
        slot.unpriced = slot.unpriced.saturating_add(if sold.is_unpriced { line.units } else { 0 });
        true
    }

    /// The key and the position of each slot that has an owner.
    pub(super) fn keys(&self) -> impl Iterator<Item = (Key, usize)> {
        let owned = self.slots.iter().enumerate().filter(|(_, slot)| slot.sold > 0);
        owned.map(|(position, &Slot { item, cell, title_hash, .. })| {
            (Key { item, cell, title_hash, subject: Subject::Item }, position)
        })
    }

    pub(super) fn tally(&self, position: usize) -> Tally {
        let Slot { oldest, newest, sold, unpriced, cents, tax_cents, .. } = self.slots[position];
        let sums = SalesSums {
            sold,
            unpriced: [unpriced, 0],
            sales_cents: cents.into(),
            tax_cents: tax_cents.into(),
            ..SalesSums::default()
        };
        Tally { sums, oldest, newest, order: self.orders[position] }
    }
}
