//! The lookup of words in an index.

use std::{ops::RangeInclusive, sync::Arc};

use super::{
    Words,
    fold::QueryWord,
    segment::{Ordinals, WordRanges},
    sorted::Layer,
};
use crate::{
    model::{Item, ItemId},
    state::State,
};

/// If more than this share of a segment's items have a word, all items are checked in order: the
/// first ones fill a page.
const COMMON: usize = 32;

/// The items of a state that match the words of a query (or all items), from an index and from the
/// items that it does not cover.
pub(super) struct Search<'a> {
    pub(super) state: &'a State,
    words: Option<&'a Words>,
    /// The query, if it is longer than the stems in the segments. They then find too many items.
    recheck: Option<&'a Words>,
    pub(super) parts: Vec<Part<'a>>,
    /// Items that the index does not cover, sorted.
    uncovered: Vec<ItemId>,
}

/// The matches in one segment.
pub(super) struct Part<'a> {
    pub(super) layer: &'a Layer,
    /// For each word of the query, the words that begin with it. `None` if no item can match.
    pub(super) ranges: Option<Vec<WordRanges>>,
}

impl<'a> Search<'a> {
    pub(super) fn new(
        state: &'a State,
        words: Option<&'a Words>,
        layers: &'a [Layer],
        uncovered: Vec<ItemId>,
    ) -> Self {
        let query = words.map_or(&[][..], Words::as_slice);
        let recheck = words.filter(|_| !query.iter().all(QueryWord::is_stem));
        let stems: Vec<QueryWord> = query.iter().flat_map(QueryWord::stems).collect();
        let parts = layers.iter();
        let parts = parts.map(|layer| Part { layer, ranges: layer.segment.find_words(&stems) });
        Self { state, words, recheck, parts: parts.collect(), uncovered }
    }

    /// The most items of the segments that can match.
    pub(super) fn candidates(&self) -> usize {
        self.parts.iter().map(Part::candidates).sum()
    }

    /// Whether an item of the state matches.
    pub(super) fn matches(&self, item: &Item) -> bool {
        if !self.covers(item.id) {
            return self.words.is_none_or(|words| words.are_in(item));
        }
        let found = self.parts.iter().rev().find_map(|part| {
            let ordinal = part.layer.segment.ordinal(item.id)?;
            Some(part.has_all(ordinal))
        });
        found.unwrap_or(false) && self.confirms(item.id)
    }

    /// Whether an item that the segments have found has the whole words of the query.
    pub(super) fn confirms(&self, id: ItemId) -> bool {
        let has = |words: &Words| self.state.item(id).is_some_and(|item| words.are_in(item));
        self.recheck.is_none_or(has)
    }

    /// Whether the segments have the current values of an item.
    pub(super) fn covers(&self, id: ItemId) -> bool {
        self.uncovered.binary_search(&id).is_err()
    }

    /// The items whose current values are not in the segments, matching or not.
    pub(super) fn uncovered(&self) -> impl Iterator<Item = &'a Arc<Item>> {
        self.uncovered.iter().filter_map(|id| self.state.item(*id))
    }

    /// The numbers of the matching items in a range, in ascending or descending order. The query
    /// must have at least one word.
    pub(super) fn ids<'s>(
        &'s self,
        range: &RangeInclusive<ItemId>,
        descending: bool,
    ) -> impl Iterator<Item = ItemId> + use<'s, 'a> {
        let mut runs: Vec<Run<'s>> = self
            .parts
            .iter()
            .map(|part| {
                let ids = part.ordinals(range).map(|ordinal| part.layer.segment.id(ordinal));
                directed(ids.filter(|id| self.covers(*id) && self.confirms(*id)), descending)
            })
            .collect();
        let begin = self.uncovered.partition_point(|id| id < range.start());
        let end = self.uncovered.partition_point(|id| id <= range.end());
        let uncovered = self.uncovered[begin..begin.max(end)]
            .iter()
            .copied()
            .filter(|id| self.state.item(*id).is_some_and(|item| self.matches(item)));
        runs.push(directed(uncovered, descending));
        merged(runs, descending)
    }
}

impl<'a> Part<'a> {
    /// The most items of the segment that can match.
    pub(super) fn candidates(&self) -> usize {
        let len = self.layer.segment.len();
        match &self.ranges {
            None => 0,
            Some(_) => self.rarest().map_or(len, |rarest| rarest.len().min(len)),
        }
    }

    /// For each word of the query, the items with it.
    pub(super) fn lists(&self) -> Vec<Ordinals<'a>> {
        let with_any = |range| self.layer.segment.with_any(range);
        self.ranges.iter().flatten().map(with_any).collect()
    }

    /// The total length of these lists.
    pub(super) fn entries(&self) -> usize {
        self.lists().iter().map(|list| list.len()).sum()
    }

    /// The shortest of these lists, if the query has words.
    fn rarest(&self) -> Option<Ordinals<'a>> {
        self.lists().into_iter().min_by_key(|list| list.len())
    }

    /// Whether an item has all words of the query.
    pub(super) fn has_all(&self, ordinal: usize) -> bool {
        self.ranges.as_ref().is_some_and(|ranges| self.layer.segment.has_all(ordinal, ranges))
    }

    fn ordinals<'s>(
        &'s self,
        range: &RangeInclusive<ItemId>,
    ) -> Box<dyn DoubleEndedIterator<Item = usize> + 's> {
        let within = self.layer.segment.ordinals(range);
        let Some(rarest) = self.rarest() else { return Box::new(std::iter::empty()) };
        let wanted = |ordinal: &usize| !self.layer.hidden.has(*ordinal) && self.has_all(*ordinal);
        if rarest.len() > self.layer.segment.len() / COMMON {
            return Box::new(within.filter(wanted));
        }
        let mut ordinals: Vec<usize> =
            rarest.iter().filter(|ordinal| within.contains(ordinal)).collect();
        ordinals.sort_unstable();
        ordinals.dedup();
        Box::new(ordinals.into_iter().filter(wanted))
    }
}

type Run<'a> = Box<dyn Iterator<Item = ItemId> + 'a>;

fn directed<'a>(ids: impl DoubleEndedIterator<Item = ItemId> + 'a, descending: bool) -> Run<'a> {
    if descending { Box::new(ids.rev()) } else { Box::new(ids) }
}

/// Merges sorted lists without common numbers. There are only a few lists, so each step checks all
/// of them.
fn merged(mut runs: Vec<Run<'_>>, descending: bool) -> impl Iterator<Item = ItemId> {
    let mut heads: Vec<Option<ItemId>> = runs.iter_mut().map(Iterator::next).collect();
    std::iter::from_fn(move || {
        let waiting = heads.iter().enumerate().filter_map(|(run, head)| Some(((*head)?, run)));
        let (id, run) = if descending { waiting.max() } else { waiting.min() }?;
        heads[run] = runs[run].next();
        Some(id)
    })
}
