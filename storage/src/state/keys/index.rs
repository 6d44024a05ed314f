//! The index that leads from a key to the numbers of the records that may have it.

use hashbrown::HashTable;

use crate::{
    model::Pool,
    state::{KeyRecords, Tag},
};

/// Number of parts of the index: one for each value of a tag's first byte.
const PARTS: usize = 256;

/// The bits of a record's number that a slot has. No pool has as many records.
const NUMBER_MASK: u32 = u32::MAX >> 1;

#[derive(Debug, Clone, Copy)]
struct Slot {
    /// The tag without its first byte.
    rest: u32,
    /// The pool in the highest bit, then the lower bits of the number.
    place: u32,
}

impl Slot {
    fn hash(&self) -> u64 {
        hash_of(self.rest)
    }

    /// The number of its record; `None` if that was pruned.
    fn number(self, records: &KeyRecords) -> Option<u64> {
        let stubs = &records[Pool::ALL[usize::from(self.place > NUMBER_MASK)]];
        let offset = u64::from(self.place).wrapping_sub(stubs.base()) & u64::from(NUMBER_MASK);
        (offset < stubs.count()).then(|| stubs.base() + offset)
    }
}

/// The table uses the lowest and the highest bits.
fn hash_of(rest: u32) -> u64 {
    u64::from(rest) << 32 | u64::from(rest)
}

fn split(Tag([part, rest @ ..]): Tag) -> (usize, u32) {
    (usize::from(part), u32::from_le_bytes(rest))
}

/// The numbers of the records of each [`Tag`].
///
/// A slot stays when its record is pruned, because removing it would cost one more cache miss in
/// each sale. Stale slots are removed together when their part is full.
///
/// The index has many parts, because a table that grows moves all its slots at once: for a million
/// keys that would take as long as thousands of sales, on every node at the same log entry.
#[derive(Debug)]
pub(crate) struct KeyIndex(Box<[HashTable<Slot>]>);

impl KeyIndex {
    /// The index of these records.
    pub(crate) fn of(records: &KeyRecords) -> Self {
        let count = usize::try_from(records.count()).expect("their stubs are in memory");
        let parts = std::iter::repeat_with(|| HashTable::with_capacity(count / PARTS));
        let mut index = Self(parts.take(PARTS).collect());
        for (number, stub) in records.stubs() {
            index.insert(stub.tag, number, records);
        }
        index
    }

    /// Adds a record.
    pub(crate) fn insert(&mut self, tag: Tag, number: u64, records: &KeyRecords) {
        let (part, rest) = split(tag);
        let part = &mut self.0[part];
        if part.len() == part.capacity() {
            let current = part.iter().filter(|slot| slot.number(records).is_some());
            // A quarter more, so that most inserts need no copy.
            let mut next = HashTable::with_capacity(current.clone().count() * 5 / 4 + 1);
            for slot in current {
                next.insert_unique(slot.hash(), *slot, Slot::hash);
            }
            *part = next;
        }
        let low = u32::try_from(number & u64::from(NUMBER_MASK)).expect("it is masked");
        let pool = if Pool::of(number) == Pool::Generated { !NUMBER_MASK } else { 0 };
        part.insert_unique(hash_of(rest), Slot { rest, place: pool | low }, Slot::hash);
    }

    /// The numbers of all records with a tag, in any order. The caller compares their keys.
    pub(crate) fn find(&self, tag: Tag, records: &KeyRecords) -> impl Iterator<Item = u64> {
        let (part, rest) = split(tag);
        let slots = self.0[part].iter_hash(hash_of(rest)).filter(move |slot| slot.rest == rest);
        slots.filter_map(|slot| slot.number(records))
    }

    /// Whether the index finds exactly these records.
    pub(crate) fn is_consistent_with(&self, records: &KeyRecords) -> bool {
        let current = self.0.iter().flatten().filter_map(|slot| slot.number(records));
        let is_found = |tag, number| self.find(tag, records).any(|found| found == number);
        current.count() as u64 == records.count()
            && records.stubs().all(|(number, stub)| is_found(stub.tag, number))
    }
}

impl Default for KeyIndex {
    fn default() -> Self {
        Self::of(&KeyRecords::default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        disk::Level,
        model::{KeyCounters, KeyHash, KeyRecord, Outcome},
    };

    #[test]
    fn numbers_are_found_across_wrap_of_slots() {
        let base = (3 << 31) - 2;
        let counters = KeyCounters { generated_pruned: base, ..KeyCounters::default() };
        let mut records = KeyRecords::starting_at(base, counters);
        let (key, outcome) = (KeyHash([1; 16]), Outcome::Ticked);
        let record = KeyRecord { key, fingerprint: [0; 16], outcome, index: 1, at_ms: 1 };
        let mut index = KeyIndex::default();
        for pool in Pool::ALL.into_iter().cycle().take(8) {
            let number = records.push(pool, record.clone());
            index.insert(Tag::of(&key), number, &records);
        }
        records.pop(Pool::Client, Level::FIRST);
        let mut found: Vec<u64> = index.find(Tag::of(&key), &records).collect();
        found.sort_unstable();
        let generated = Pool::Generated.first() + base;
        assert!(found.into_iter().eq((base + 1..base + 4).chain(generated..generated + 4)));
        assert!(index.is_consistent_with(&records));
    }
}
