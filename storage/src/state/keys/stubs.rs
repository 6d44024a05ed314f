//! The part of each idempotency record that stays in memory: enough to find it and to prune it
//! without a read of the disk.

use crate::{
    model::{Hashed, KeyHash, KeyRecord, LogIndex, LogTimeMs},
    packed::{CHUNK_ROWS, Sequence},
};

/// The first bytes of a key's hash. Among ten million records, one new key in 100,000 has the tag
/// of another one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Tag(pub(crate) [u8; 5]);

impl Tag {
    pub(crate) fn of(key: &KeyHash) -> Self {
        let [a, b, c, d, e, ..] = key.0;
        Self([a, b, c, d, e])
    }
}

/// When a record was stored.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Date {
    pub(crate) index: LogIndex,
    pub(crate) at_ms: LogTimeMs,
}

/// A stub with its date decoded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Stub {
    /// The record's share of the state hash.
    pub(crate) hash: u128,
    pub(crate) tag: Tag,
    pub(crate) date: Date,
}

impl Stub {
    pub(crate) fn of(record: &KeyRecord) -> Self {
        let date = Date { index: record.index, at_ms: record.at_ms };
        Self { hash: record.hash(), tag: Tag::of(&record.key), date }
    }
}

/// A stub as it is kept. With one more byte, a node of the vector would take a sixth more memory,
/// in the next size class of the allocator.
#[derive(Debug, Clone, Copy)]
struct Row {
    hash: [u8; 16],
    tag: Tag,
    /// The distance from the date of the row before: log entries in the upper bits, milliseconds in
    /// the lower [`MS_BITS`]. Or [`FAR`].
    step: [u8; 2],
}

const _: () = assert!(size_of::<Row>() == 23);

const MS_BITS: u32 = 11;
/// The step to a date that is in [`Stubs::far`].
const FAR: [u8; 2] = [u8::MAX; 2];

impl Date {
    fn step_to(self, next: Self) -> [u8; 2] {
        let entries = next.index.wrapping_sub(self.index);
        let ms = next.at_ms.wrapping_sub(self.at_ms);
        if entries >> (u16::BITS - MS_BITS) != 0 || ms >> MS_BITS != 0 {
            return FAR;
        }
        u16::try_from(entries << MS_BITS | ms).map_or(FAR, u16::to_le_bytes)
    }

    fn after(self, step: [u8; 2], far: impl FnOnce() -> Option<Self>) -> Self {
        if step == FAR {
            return far().expect("each far step has a date");
        }
        let step = u64::from(u16::from_le_bytes(step));
        Self {
            index: self.index.wrapping_add(step >> MS_BITS),
            at_ms: self.at_ms.wrapping_add(step % (1 << MS_BITS)),
        }
    }
}

/// The stubs of a pool: a queue, numbered like the records.
#[derive(Debug, Clone)]
pub(crate) struct Stubs {
    rows: Sequence<Row>,
    /// The dates that are too far from the one before. Only a pool that gets few keys has many.
    far: imbl::Vector<Date>,
    /// The date of the last row of each full chunk.
    chunk_ends: imbl::OrdMap<u64, Date>,
    /// The date of the first row, whose step is not used.
    oldest: Date,
    newest: Date,
}

impl Stubs {
    pub(crate) fn starting_at(base: u64) -> Self {
        let (far, chunk_ends, oldest, newest) = Default::default();
        Self { rows: Sequence::with_rows(base, []), far, chunk_ends, oldest, newest }
    }

    /// The number of the oldest record.
    pub(crate) fn base(&self) -> u64 {
        self.rows.base()
    }

    /// The number of the next record.
    pub(crate) fn next(&self) -> u64 {
        self.rows.next()
    }

    pub(crate) fn count(&self) -> u64 {
        self.next() - self.base()
    }

    /// The date of the oldest record.
    pub(crate) fn oldest(&self) -> Option<Date> {
        (self.count() > 0).then_some(self.oldest)
    }

    /// The date of the newest record in the chunk of a record, if that chunk is full.
    pub(crate) fn end_of_chunk(&self, number: u64) -> Option<Date> {
        self.chunk_ends.get(&(number / CHUNK_ROWS)).copied()
    }

    pub(super) fn push(&mut self, Stub { hash, tag, date }: Stub) {
        if self.count() == 0 {
            (self.oldest, self.newest) = (date, date);
        }
        let step = std::mem::replace(&mut self.newest, date).step_to(date);
        if step == FAR {
            self.far.push_back(date);
        }
        let number = self.rows.push(Row { hash: hash.to_le_bytes(), tag, step });
        if (number + 1).is_multiple_of(CHUNK_ROWS) {
            self.chunk_ends.insert(number / CHUNK_ROWS, date);
        }
    }

    pub(super) fn pop(&mut self) -> Option<Stub> {
        let (number, row) = self.rows.pop()?;
        if (number + 1).is_multiple_of(CHUNK_ROWS) {
            self.chunk_ends.remove(&(number / CHUNK_ROWS));
        }
        let date = self.oldest;
        if let Some(next) = self.rows.get(number + 1) {
            self.oldest = date.after(next.step, || self.far.pop_front());
        }
        Some(Stub { hash: u128::from_le_bytes(row.hash), tag: row.tag, date })
    }

    /// Replaces the hash of a record that is not pruned, and returns the earlier one.
    pub(super) fn replace_hash(&mut self, number: u64, hash: u128) -> u128 {
        let row = self.rows.get_mut(number).expect("the caller has read the record");
        u128::from_le_bytes(std::mem::replace(&mut row.hash, hash.to_le_bytes()))
    }

    /// All stubs with their numbers.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (u64, Stub)> {
        let (mut date, mut far) = (self.oldest, self.far.iter().copied());
        (self.base()..).zip(self.rows.from(0)).map(move |(number, row)| {
            if number > self.base() {
                date = date.after(row.step, || far.next());
            }
            (number, Stub { hash: u128::from_le_bytes(row.hash), tag: row.tag, date })
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use rand::{RngExt, SeedableRng, seq::IndexedRandom};

    use super::*;

    #[test]
    fn dates_are_exact_at_every_distance() {
        let mut random = rand_chacha::ChaCha8Rng::seed_from_u64(1);
        let distances = [0, 1, 30, 31, 32, 2046, 2047, 2048, 1 << 53, u64::MAX];
        let (mut stubs, mut model) = (Stubs::starting_at(7), VecDeque::new());
        let mut date = Date::default();
        for hash in 0..5000 {
            if random.random_bool(0.5) {
                assert_eq!(stubs.pop(), model.pop_front());
            } else {
                let [index, at_ms] = [date.index, date.at_ms]
                    .map(|from| from.wrapping_add(*distances.choose(&mut random).unwrap()));
                date = Date { index, at_ms };
                let stub = Stub { hash, tag: Tag(random.random()), date };
                stubs.push(stub);
                model.push_back(stub);
            }
            assert_eq!(stubs.oldest(), model.front().map(|stub| stub.date));
            assert!(stubs.iter().eq((stubs.base()..).zip(model.iter().copied())));
            assert!(stubs.far.len() <= model.len());
            assert!(stubs.chunk_ends.keys().all(|chunk| *chunk >= stubs.base() / CHUNK_ROWS));
        }
    }
}
