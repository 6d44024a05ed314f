//! An immutable part of the search index: some items with their words and topics.

use std::ops::{Range, RangeInclusive};

use super::{
    bits::Bits,
    dictionary::{Dictionary, Numbering, Rows, to_u32, to_usize},
    fold::{QueryWord, each_word, stem},
    listing::searched_texts,
};
use crate::model::{Item, ItemId};

/// The topic of a deleted item.
const DELETED: u32 = u32::MAX;
/// Items that are checked one by one before a binary search.
const LINEAR_SEARCH_MAX: usize = 32;

/// The words of a segment that begin with a word of a query, and those that begin with the compound
/// to which it belongs. Either kind will do.
pub(super) type WordRanges = [Range<u32>; 2];

/// The ordinals of items with certain words: unsorted and with duplicates.
#[derive(Debug, Clone, Copy)]
pub(super) struct Ordinals<'a>([&'a [u32]; 2]);

impl<'a> Ordinals<'a> {
    pub(super) fn len(self) -> usize {
        self.0.iter().map(|list| list.len()).sum()
    }

    pub(super) fn iter(self) -> impl Iterator<Item = usize> {
        self.0.into_iter().flatten().map(|ordinal| to_usize(*ordinal))
    }
}

/// The words and topics of some items at the time of the build.
///
/// Stored in a few flat vectors: 16 bytes for each item, 8 for each of its words, and 8 plus its
/// letters for each distinct word.
#[derive(Debug, Default)]
pub(super) struct Segment {
    /// Sorted. The position of an item is its ordinal.
    ids: Vec<ItemId>,
    words: Dictionary,
    /// The numbers of each item's words, sorted.
    by_item: Rows,
    /// The ordinals of the items with each word, sorted.
    by_word: Rows,
    topics: Dictionary,
    /// The topic of each item, or [`DELETED`].
    topic_of: Vec<u32>,
}

impl Segment {
    /// The segment of these items, sorted by number; `None` for a deleted one.
    pub(super) fn of<'a>(items: impl Iterator<Item = (ItemId, Option<&'a Item>)>) -> Self {
        let (mut words, mut topics) = (Numbering::default(), Numbering::default());
        let (mut ids, mut by_item, mut topic_of) = (Vec::new(), Rows::default(), Vec::new());
        for (id, item) in items {
            ids.push(id);
            for text in item.into_iter().flat_map(searched_texts) {
                each_word(text, |word| by_item.values.push(words.number(stem(word))));
            }
            by_item.end_row();
            topic_of.push(item.map_or(DELETED, |item| topics.number(&item.topic)));
        }
        // Renumbers words and topics in alphabetical order.
        let ((words, word_map), (topics, topic_map)) = (words.sorted(), topics.sorted());
        let by_item = by_item.mapped(&word_map);
        let topic_of = topic_of.into_iter().map(|topic| map_topic(topic, &topic_map)).collect();
        Self { by_word: by_item.inverted(words.len()), ids, words, by_item, topics, topic_of }
    }

    /// Merges two segments. The newer one has priority for items that are in both. `all` means that
    /// there is no older segment, so deleted items need not be kept to hide older versions.
    pub(super) fn merge(older: &Self, newer: &Self, all: bool) -> Self {
        let mut items: Vec<(ItemId, usize, u32)> = Vec::with_capacity(older.len() + newer.len());
        let both = [older, newer];
        let (mut o, mut n) = (0, 0);
        loop {
            let (which, at) = match (older.ids.get(o), newer.ids.get(n)) {
                (None, None) => break,
                (Some(_), None) => (0, o),
                (None, Some(_)) => (1, n),
                (Some(old), Some(new)) if old < new => (0, o),
                (Some(old), Some(new)) => {
                    o += usize::from(old == new);
                    (1, n)
                }
            };
            if !all || !both[which].is_deleted(at) {
                items.push((both[which].ids[at], which, to_u32(at)));
            }
            if which == 0 { o += 1 } else { n += 1 }
        }
        let mut used_words = both.map(|segment| vec![false; segment.words.len()]);
        let mut used_topics = both.map(|segment| vec![false; segment.topics.len()]);
        for (_, which, at) in &items {
            for word in both[*which].by_item.row(to_usize(*at)) {
                used_words[*which][to_usize(*word)] = true;
            }
            if !both[*which].is_deleted(to_usize(*at)) {
                used_topics[*which][to_usize(both[*which].topic_of[to_usize(*at)])] = true;
            }
        }
        let (words, word_maps) = Dictionary::merge(both.map(|segment| &segment.words), &used_words);
        let (topics, topic_maps) =
            Dictionary::merge(both.map(|segment| &segment.topics), &used_topics);
        let (mut by_item, mut topic_of) = (Rows::default(), Vec::with_capacity(items.len()));
        for (_, which, at) in &items {
            let row = both[*which].by_item.row(to_usize(*at));
            by_item.values.extend(row.iter().map(|word| word_maps[*which][to_usize(*word)]));
            by_item.end_row();
            topic_of.push(map_topic(both[*which].topic_of[to_usize(*at)], &topic_maps[*which]));
        }
        by_item.shrink_to_fit();
        // Collected by reference: by value, the vector would reuse the larger allocation.
        let ids = items.iter().map(|(id, _, _)| *id).collect();
        Self { by_word: by_item.inverted(words.len()), ids, words, by_item, topics, topic_of }
    }

    /// The number of items, including deleted ones.
    pub(super) fn len(&self) -> usize {
        self.ids.len()
    }

    /// The number of the item with this ordinal.
    pub(super) fn id(&self, ordinal: usize) -> ItemId {
        self.ids[ordinal]
    }

    /// The ordinal of an item.
    pub(super) fn ordinal(&self, id: ItemId) -> Option<usize> {
        self.ids.binary_search(&id).ok()
    }

    /// The first ordinal, starting at `from`, of an item with this number or a higher one. Fast if
    /// it is near.
    pub(super) fn seek(&self, from: usize, id: ItemId) -> usize {
        let rest = &self.ids[from..];
        let near = rest.iter().take(LINEAR_SEARCH_MAX).position(|other| *other >= id);
        from + near.unwrap_or_else(|| rest.partition_point(|other| *other < id))
    }

    /// The ordinals of the items in a range of numbers.
    pub(super) fn ordinals(&self, range: &RangeInclusive<ItemId>) -> Range<usize> {
        let begin = self.ids.partition_point(|id| id < range.start());
        begin..begin.max(self.ids.partition_point(|id| id <= range.end()))
    }

    /// Whether an item was deleted.
    pub(super) fn is_deleted(&self, ordinal: usize) -> bool {
        self.topic_of[ordinal] == DELETED
    }

    /// The number of a topic, if the segment has it.
    pub(super) fn topic(&self, name: &str) -> Option<u32> {
        self.topics.find(name)
    }

    /// Whether an item has this topic.
    pub(super) fn has_topic(&self, ordinal: usize, topic: u32) -> bool {
        self.topic_of[ordinal] == topic
    }

    /// Keeps only items with this topic.
    pub(super) fn keep_topic(&self, ordinals: &mut Bits, topic: u32) {
        ordinals.retain_where(&self.topic_of, |other| *other == topic);
    }

    /// For each word of a query, the words that begin with it. `None` if one of them has none, so
    /// that no item can match.
    pub(super) fn find_words(&self, query: &[QueryWord]) -> Option<Vec<WordRanges>> {
        let ranges = query.iter().map(|word| {
            let joined = word.joined.as_ref().map_or(0..0, |joined| self.words.prefix(joined));
            [self.words.prefix(&word.prefix), joined]
        });
        ranges
            .map(|either| either.iter().any(|range| !range.is_empty()).then_some(either))
            .collect()
    }

    /// Whether an item has a word from each of these ranges.
    pub(super) fn has_all(&self, ordinal: usize, ranges: &[WordRanges]) -> bool {
        let words = self.by_item.row(ordinal);
        let is_in =
            |word: &u32, either: &WordRanges| either.iter().any(|range| range.contains(word));
        ranges.iter().all(|either| words.iter().any(|word| is_in(word, either)))
    }

    /// The items with a word from these ranges.
    pub(super) fn with_any(&self, words: &WordRanges) -> Ordinals<'_> {
        Ordinals(words.each_ref().map(|range| self.by_word.rows(range)))
    }

    /// Bytes in memory.
    pub(super) fn bytes(&self) -> usize {
        self.ids.capacity() * size_of::<ItemId>()
            + self.words.bytes()
            + self.by_item.bytes()
            + self.by_word.bytes()
            + self.topics.bytes()
            + self.topic_of.capacity() * size_of::<u32>()
    }
}

/// The number of a topic after a merge.
fn map_topic(topic: u32, map: &[u32]) -> u32 {
    if topic == DELETED { DELETED } else { map[to_usize(topic)] }
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;

    /// The worst case: hardly any two titles share a pair of letters.
    #[test]
    fn unspaced_titles_take_linear_space() {
        let mut random = ChaCha8Rng::seed_from_u64(1);
        let mut item = |id| {
            let title: String =
                (0..30).map(|_| random.random_range('\u{4e00}'..'\u{5a00}')).collect();
            Item { id, title: title.into(), ..Item::default() }
        };
        let items: Vec<Item> = (0..1000).map(&mut item).collect();
        let bytes = Segment::of(items.iter().map(|item| (item.id, Some(item)))).bytes();
        assert!(bytes / items.len() < 700, "{bytes} bytes");
    }
}
