//! Adds up the lines of a report by item.
//!
//! The sums of a large catalog do not fit into the CPU's cache. So the lines of a piece pass
//! through short loops whose steps do not depend on each other, and the CPU waits for many at once.
//! For the same reason, the catalog is asked only at the end, in the order of the item numbers.

use super::{
    HashMap,
    groups::{Amounts, GoneItem, SalesGroup, SalesSums},
    piece::{Label, Line},
};
use crate::{
    model::{ItemId, LogIndex, OrderId},
    query::View,
};

/// A line that the report has, with the position of its cell.
pub(super) struct PendingLine<'a> {
    pub(super) line: &'a Line,
    pub(super) label: &'a Label,
    pub(super) cell: usize,
    pub(super) order: OrderId,
}

/// Its fields are sorted like the rows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Key {
    item: ItemId,
    cell: u32,
    title_hash: u32,
    subject: Subject,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Subject {
    /// Shipping, and refunds that name no units.
    NoItem,
    Item,
    /// One that had the number before the present item, with the same title.
    FormerItem,
}

struct Tally {
    sums: SalesSums,
    /// The log indexes of the oldest and the newest sale.
    oldest: LogIndex,
    newest: LogIndex,
    /// The first order with a line.
    order: OrderId,
}

#[derive(Default)]
pub(super) struct ItemSums {
    positions: HashMap<Key, u32>,
    tallies: Vec<Tally>,
    /// The log index at which some items were created that have the title of a former one.
    reused: HashMap<ItemId, LogIndex>,
}

impl ItemSums {
    pub(super) fn len(&self) -> usize {
        self.tallies.len()
    }

    /// Adds lines of a piece that begins at a log index.
    pub(super) fn add(&mut self, lines: &[PendingLine<'_>], first_index: LogIndex) {
        let index_of = |line: &Line| line.item.map_or(0, |it| first_index.wrapping_add(it.index));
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
            let sums = SalesSums::default();
            self.tallies.push(Tally { sums, oldest: LogIndex::MAX, newest: 0, order });
            u32::try_from(self.tallies.len() - 1).expect("the sums fit into memory")
        })
    }

    /// The rows, each made from the group of its cell.
    ///
    /// Errors: a number has had two items with one title, whose lines were joined. The returned
    /// sums are empty, and keep them apart.
    pub(super) fn finish(
        self,
        view: &View,
        group_of: impl Fn(usize) -> SalesGroup,
    ) -> Result<Vec<SalesGroup>, Self> {
        let Self { positions, tallies, mut reused } = self;
        let (mut keys, known_count) = (Vec::from_iter(positions), reused.len());
        keys.sort_unstable();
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
            for &(Key { title_hash, subject, .. }, position) in keys {
                let Tally { sums, oldest, newest, order } = tallies[position as usize];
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
            false => Err(Self { reused, ..Self::default() }),
        }
    }
}
