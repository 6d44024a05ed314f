//! The search index: a list of segments. The items of a newer segment replace those in older ones.

use std::sync::Arc;

use super::{
    Words,
    fold::{each_word, stem},
    lookup::Search,
    segment::Segment,
    sorted::{Layer, SortedItems},
};
use crate::{
    model::{Item, ItemId},
    state::{Mark, State},
};

/// Items of a segment that is built in one step. Limits the memory that a build needs besides the
/// index.
const SEGMENT_ITEMS: usize = 1 << 16;
/// The most bytes of words that a segment takes from a title. The longest prose stays below it,
/// while a code with a capital at every other place has 16,000.
const TITLE_WORD_BYTES_MAX: usize = 3000;
/// The words of a title up to this length are not counted.
const SHORT_TITLE_BYTES: usize = 200;
/// A new segment is merged with the one before it unless that one is at least this many times
/// larger. So the number of segments, and the number of times that an item is written, are
/// logarithmic.
const GROWTH: usize = 2;

/// The words and the sorted items of a state. A value: a newer index shares the unchanged segments.
#[derive(Debug, Clone)]
pub struct Index {
    /// The position in the state's changed items up to which the index is complete.
    covers: Mark,
    layers: Vec<Layer>,
    /// The items with too many words. The segments take them for deleted, and each search checks
    /// them one by one.
    left_out: imbl::OrdSet<ItemId>,
}

fn has_too_many_words(item: &Item) -> bool {
    let mut bytes = 0;
    if item.title.len() > SHORT_TITLE_BYTES {
        each_word(&item.title, |word| bytes += stem(word).len());
    }
    bytes > TITLE_WORD_BYTES_MAX
}

impl Index {
    /// Updates an index to a state, or builds one. `None` if the existing index is up to date.
    ///
    /// A build takes some seconds for a million items. The cost of an update depends on the number
    /// of changes.
    pub fn advance(before: Option<&Self>, state: &State) -> Option<Self> {
        let behind = before
            .and_then(|index| Some((index, state.catalog.changed_items().since(&index.covers)?)));
        let covers = state.catalog.changed_items().mark();
        let Some((before, changed_items)) = behind else {
            let mut index = Self { covers, layers: Vec::new(), left_out: imbl::OrdSet::new() };
            let mut items =
                state.catalog.items().iter().map(|(id, item)| (*id, Some(&**item))).peekable();
            while items.peek().is_some() {
                index.add(items.by_ref().take(SEGMENT_ITEMS));
            }
            index.merge_while(|_, _| true);
            index.sort(state);
            return Some(index);
        };
        if changed_items.is_empty() {
            return None;
        }
        let mut index = Self { covers, ..before.clone() };
        for ids in changed_items.chunks(SEGMENT_ITEMS) {
            let items = ids.iter().map(|id| (*id, state.item(*id).map(|item| &**item)));
            index.add(items);
        }
        index.sort(state);
        Some(index)
    }

    /// Adds a segment of items that are sorted by number; `None` for a deleted one.
    fn add<'a>(&mut self, items: impl Iterator<Item = (ItemId, Option<&'a Item>)>) {
        let segment = Segment::of(items.map(|(id, item)| {
            if item.is_some_and(has_too_many_words) {
                self.left_out.insert(id);
                return (id, None);
            }
            self.left_out.remove(&id);
            (id, item)
        }));
        for layer in &mut self.layers {
            for ordinal in 0..segment.len() {
                if let Some(hidden) = layer.segment.ordinal(segment.id(ordinal)) {
                    layer.hidden.add(hidden);
                }
            }
        }
        self.layers.push(Layer::new(segment));
        self.merge_while(|older, newer| older < newer * GROWTH);
    }

    fn merge_while(&mut self, should_merge: impl Fn(usize, usize) -> bool) {
        while let [.., older, newer] = &self.layers[..]
            && should_merge(older.segment.len(), newer.segment.len())
        {
            let all = self.layers.len() == 2;
            let merged = Segment::merge(&older.segment, &newer.segment, all);
            self.layers.truncate(self.layers.len() - 2);
            self.layers.push(Layer::new(merged));
        }
    }

    /// Sorts the new segments. All changed items must have been added: only then does the state
    /// have the values of every visible item.
    fn sort(&mut self, state: &State) {
        for layer in self.layers.iter_mut().filter(|layer| layer.sorted.is_none()) {
            layer.sorted = Some(Arc::new(SortedItems::of(&layer.segment, &layer.hidden, state)));
        }
    }

    /// Bytes in memory.
    pub fn bytes(&self) -> usize {
        let layer =
            |layer: &Layer| layer.segment.bytes() + layer.hidden.bytes() + layer.sorted().bytes();
        self.layers.iter().map(layer).sum()
    }

    /// The number of segments.
    pub fn segments(&self) -> usize {
        self.layers.len()
    }

    /// A search in a state, or a scan in sorted order. `None` if the index does not belong to this
    /// state.
    pub(super) fn search<'a>(
        &'a self,
        state: &'a State,
        words: Option<&'a Words>,
    ) -> Option<Search<'a>> {
        let mut uncovered = state.catalog.changed_items().since(&self.covers)?;
        uncovered.extend(&self.left_out);
        uncovered.sort();
        uncovered.dedup();
        Some(Search::new(state, words, &self.layers, uncovered))
    }
}
