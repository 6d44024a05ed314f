//! Adds up the lines of a report by item.
//!
//! Most sales go into [`ItemSlots`], and all other lines into a map. The sums of a large catalog do
//! not fit into the CPU's cache. So the lines of a piece pass through short loops whose steps do
//! not depend on each other, and the CPU waits for many at once. For the same reason, the catalog
//! is asked only at the end, in the order of the item numbers.

use super::{
    HashMap,
    groups::{Amounts, GoneItem, SalesGroup, SalesSums},
    item_slots::{ItemSlots, SoldLine},
    item_tally::{Key, Subject, Tally},
    piece::{Label, Line},
};
use crate::{
    model::{ItemId, LogIndex, OrderId},
    query::View,
};

/// The slots are made once the map has this fraction of their number, so a short report has none.
const SLOTS_PER_KEY: usize = 32;

/// A line that the report has, with the position of its cell.
pub(super) struct PendingLine<'a> {
    pub(super) line: &'a Line,
    pub(super) label: &'a Label,
    pub(super) cell: usize,
    pub(super) order: OrderId,
}

/// Where a key has sums. It can have some in both.
#[derive(Clone, Copy)]
enum Position {
    Slot(usize),
    Map(usize),
}

pub(super) struct ItemSums {
    slot_count: usize,
    slots: ItemSlots,
    positions: HashMap<Key, u32>,
    tallies: Vec<Tally>,
    /// The log index at which some items were created that have the title of a former one.
    reused: HashMap<ItemId, LogIndex>,
}

impl ItemSums {
    pub(super) fn new(view: &View) -> Self {
        let (slots, positions, tallies, reused) = Default::default();
        let slot_count = ItemSlots::count_for(view.state.item_count());
        Self { slot_count, slots, positions, tallies, reused }
    }

    /// There are at least this many keys.
    pub(super) fn len(&self) -> usize {
        self.tallies.len().max(self.slots.owned())
    }

    /// Adds lines of a piece that begins at a log index.
    pub(super) fn add(&mut self, mut lines: Vec<PendingLine<'_>>, first_index: LogIndex) {
        if !self.slots.is_allocated() && self.tallies.len() >= self.slot_count / SLOTS_PER_KEY {
            self.slots = ItemSlots::new(self.slot_count);
        }
        let index_of = |line: &Line| line.item.map_or(0, |it| first_index.wrapping_add(it.index));
        let items = lines.iter().filter_map(|one| Some((one.line.item?.id, one.cell as u64)));
        self.slots.fetch(items);
        lines.retain(|one| one.label.is_refund || !self.add_to_slot(one, index_of(one.line)));
        let keys = Vec::from_iter(lines.iter().map(|one| self.key(one, index_of(one.line))));
        let known = Vec::from_iter(keys.iter().map(|key| self.positions.get(key).copied()));
        let positions = lines.iter().zip(keys).zip(known);
        let positions = positions
            .map(|((one, key), known)| known.unwrap_or_else(|| self.insert(key, one.order)));
        let positions = Vec::from_iter(positions);
        for (one, position) in lines.iter().zip(&positions) {
            let (tally, index) = (&mut self.tallies[*position as usize], index_of(one.line));
            (tally.oldest, tally.newest) = (tally.oldest.min(index), tally.newest.max(index));
        }
        for (PendingLine { line, label, .. }, position) in lines.iter().zip(positions) {
            let (cents, tax_cents) = (line.cents.into(), line.tax_cents.into());
            let sums = &mut self.tallies[position as usize].sums;
            sums.add(label, Amounts { units: line.units, cents, tax_cents });
        }
    }

    #[inline]
    fn add_to_slot(&mut self, one: &PendingLine<'_>, index: LogIndex) -> bool {
        let (key, is_unpriced) = (self.key(one, index), one.label.is_channel_order);
        self.slots.add(&SoldLine { key, line: one.line, index, order: one.order, is_unpriced })
    }

    #[inline]
    fn key(&self, one: &PendingLine<'_>, index: LogIndex) -> Key {
        let cell = u32::try_from(one.cell).expect("the cells fit into memory");
        let Some(item) = one.line.item else {
            return Key { item: 0, cell, title_hash: 0, subject: Subject::NoItem };
        };
        let is_former = self.reused.get(&item.id).is_some_and(|created| index < *created);
        let subject = if is_former { Subject::FormerItem } else { Subject::Item };
        Key { item: item.id, cell, title_hash: item.title_hash, subject }
    }

    fn insert(&mut self, key: Key, order: OrderId) -> u32 {
        *self.positions.entry(key).or_insert_with(|| {
            self.tallies.push(Tally::new(order));
            u32::try_from(self.tallies.len() - 1).expect("the sums fit into memory")
        })
    }

    /// The sums of equal keys.
    fn tally(&self, keys: &[(Key, Position)]) -> Tally {
        let tally_at = |position| match position {
            Position::Slot(at) => self.slots.tally(at),
            Position::Map(at) => self.tallies[at],
        };
        let mut tally = tally_at(keys[0].1);
        keys[1..].iter().for_each(|(_, position)| tally.join(&tally_at(*position)));
        tally
    }

    /// The rows, each made from the group of its cell.
    ///
    /// Errors: a number has had two items with one title, whose lines were joined. The returned
    /// sums are empty, and keep them apart.
    pub(super) fn finish(
        mut self,
        view: &View,
        group_of: impl Fn(usize) -> SalesGroup,
    ) -> Result<Vec<SalesGroup>, Box<Self>> {
        let mut reused = std::mem::take(&mut self.reused);
        let known_count = reused.len();
        let in_slots = self.slots.keys().map(|(key, at)| (key, Position::Slot(at)));
        let in_map = std::mem::take(&mut self.positions).into_iter();
        let in_map = in_map.map(|(key, at)| (key, Position::Map(at as usize)));
        let mut keys = Vec::from_iter(in_slots.chain(in_map));
        // The stable sort is quick for the keys of the slots, which are in long runs.
        keys.sort_by_key(|(key, _)| *key);
        let mut groups = Vec::with_capacity(keys.len());
        for keys in
            keys.chunk_by(|(one, _), (next, _)| (one.item, one.cell) == (next.item, next.cell))
        {
            let Key { item, cell, .. } = keys[0].0;
            let created = view.item(item).map_or(LogIndex::MAX, |item| item.created_index);
            let group =
                |item, gone, sums| SalesGroup { item, gone, sums, ..group_of(cell as usize) };
            // The present item has one row, whatever titles it has had.
            let mut present: Option<SalesSums> = None;
            for equal in keys.chunk_by(|(one, _), (next, _)| one == next) {
                let Key { title_hash, subject, .. } = equal[0].0;
                let Tally { sums, oldest, newest, order } = self.tally(equal);
                if subject == Subject::NoItem {
                    groups.push(group(None, None, sums));
                } else if newest < created {
                    groups.push(group(Some(item), Some(GoneItem { title_hash, order }), sums));
                } else if oldest < created {
                    reused.insert(item, created);
                } else {
                    present.get_or_insert_default().join(&sums);
                }
            }
            groups.extend(present.map(|sums| group(Some(item), None, sums)));
        }
        match reused.len() == known_count {
            true => Ok(groups),
            false => Err(Box::new(Self { reused, ..Self::new(view) })),
        }
    }
}
