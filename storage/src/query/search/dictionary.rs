//! Compact storage of sorted, numbered words and of lists of their numbers.

use std::{collections::BTreeMap, ops::Range};

/// Numbers words in the order in which they are added.
#[derive(Default)]
pub(super) struct Numbering(BTreeMap<Box<str>, u32>);

impl Numbering {
    pub(super) fn number(&mut self, word: &str) -> u32 {
        if let Some(number) = self.0.get(word) {
            return *number;
        }
        let number = to_u32(self.0.len());
        self.0.insert(word.into(), number);
        number
    }

    /// The words in alphabetical order, and the new number of each old one.
    pub(super) fn sorted(self) -> (Dictionary, Vec<u32>) {
        let (mut words, mut sorted) = (Dictionary::default(), vec![0; self.0.len()]);
        for (word, number) in self.0 {
            sorted[to_usize(number)] = words.push(&word);
        }
        words.text.shrink_to_fit();
        words.ends.shrink_to_fit();
        (words, sorted)
    }
}

/// Sorted words in one string.
#[derive(Debug, Default)]
pub(super) struct Dictionary {
    text: String,
    ends: Vec<u32>,
}

impl Dictionary {
    pub(super) fn len(&self) -> usize {
        self.ends.len()
    }

    pub(super) fn word(&self, number: usize) -> &str {
        let begin = number.checked_sub(1).map_or(0, |before| to_usize(self.ends[before]));
        &self.text[begin..to_usize(self.ends[number])]
    }

    fn push(&mut self, word: &str) -> u32 {
        self.text.push_str(word);
        self.ends.push(to_u32(self.text.len()));
        to_u32(self.ends.len() - 1)
    }

    /// The number of the first word for which `holds` is true. It must be true for all words after
    /// that one.
    fn first(&self, holds: impl Fn(&str) -> bool) -> u32 {
        let (mut low, mut high) = (0, self.len());
        while low < high {
            let middle = low.midpoint(high);
            if holds(self.word(middle)) { high = middle } else { low = middle + 1 }
        }
        to_u32(low)
    }

    /// The words with this prefix.
    pub(super) fn prefix(&self, prefix: &str) -> Range<u32> {
        let begin = self.first(|word| word >= prefix);
        begin..self.first(|word| word >= prefix && !word.starts_with(prefix))
    }

    /// The number of this word.
    pub(super) fn find(&self, word: &str) -> Option<u32> {
        let number = self.first(|other| other >= word);
        (to_usize(number) < self.len() && self.word(to_usize(number)) == word).then_some(number)
    }

    /// The used words of two dictionaries, and for each of the two the new number of every old one.
    pub(super) fn merge(both: [&Self; 2], used: &[Vec<bool>; 2]) -> (Self, [Vec<u32>; 2]) {
        let mut merged = Self::default();
        let mut maps = [vec![0; both[0].len()], vec![0; both[1].len()]];
        let next = |which: usize, from: usize| (from..both[which].len()).find(|n| used[which][*n]);
        let mut heads = [next(0, 0), next(1, 0)];
        loop {
            let words = [0, 1].map(|which| heads[which].map(|n| both[which].word(n)));
            let Some(word) = words.into_iter().flatten().min() else { break };
            let number = merged.push(word);
            for which in [0, 1] {
                if let (Some(n), true) = (heads[which], words[which] == Some(word)) {
                    maps[which][n] = number;
                    heads[which] = next(which, n + 1);
                }
            }
        }
        merged.text.shrink_to_fit();
        merged.ends.shrink_to_fit();
        (merged, maps)
    }

    /// Bytes in memory.
    pub(super) fn bytes(&self) -> usize {
        self.text.capacity() + self.ends.capacity() * size_of::<u32>()
    }
}

/// Lists of numbers in one vector.
#[derive(Debug, Default)]
pub(super) struct Rows {
    pub(super) values: Vec<u32>,
    ends: Vec<u32>,
}

impl Rows {
    pub(super) fn end_row(&mut self) {
        self.ends.push(to_u32(self.values.len()));
    }

    fn begin(&self, row: usize) -> usize {
        row.checked_sub(1).map_or(0, |before| to_usize(self.ends[before]))
    }

    pub(super) fn row(&self, row: usize) -> &[u32] {
        &self.values[self.begin(row)..to_usize(self.ends[row])]
    }

    pub(super) fn rows(&self, rows: &Range<u32>) -> &[u32] {
        &self.values[self.begin(to_usize(rows.start))..self.begin(to_usize(rows.end))]
    }

    /// The same lists with mapped values, sorted and without duplicates.
    pub(super) fn mapped(&self, map: &[u32]) -> Self {
        let (mut mapped, mut row) = (Self::default(), Vec::new());
        for number in 0..self.ends.len() {
            row.clear();
            row.extend(self.row(number).iter().map(|value| map[to_usize(*value)]));
            row.sort_unstable();
            row.dedup();
            mapped.values.extend_from_slice(&row);
            mapped.end_row();
        }
        mapped.shrink_to_fit();
        mapped
    }

    /// For each value below `values` the rows that contain it, ascending.
    pub(super) fn inverted(&self, values: usize) -> Self {
        let mut ends = vec![0_u32; values];
        for value in &self.values {
            ends[to_usize(*value)] += 1;
        }
        let mut total = 0;
        for end in &mut ends {
            // Each entry is first the start of a row. Filling the row moves it to the end.
            total += std::mem::replace(end, total);
        }
        let mut inverted = Self { values: vec![0; self.values.len()], ends };
        for row in 0..self.ends.len() {
            for value in self.row(row) {
                let place = &mut inverted.ends[to_usize(*value)];
                inverted.values[to_usize(*place)] = to_u32(row);
                *place += 1;
            }
        }
        inverted
    }

    pub(super) fn shrink_to_fit(&mut self) {
        self.values.shrink_to_fit();
        self.ends.shrink_to_fit();
    }

    /// Bytes in memory.
    pub(super) fn bytes(&self) -> usize {
        (self.values.capacity() + self.ends.capacity()) * size_of::<u32>()
    }
}

pub(super) fn to_u32(number: usize) -> u32 {
    u32::try_from(number).expect("a catalog in memory has fewer than 2^32 items and words")
}

pub(super) fn to_usize(number: u32) -> usize {
    usize::try_from(number).expect("an address has at least 32 bits")
}
