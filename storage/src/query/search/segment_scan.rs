//! Scans a sorted segment for the items of a listing.

use std::sync::Arc;

use super::{
    Listing, Position,
    bits::Bits,
    dictionary::to_usize,
    lookup::{Part, Search},
    sorted::{self, SortedBy},
};
use crate::model::Item;

// The scan starts with the method that is fast for frequent matches, and changes to the one with a
// bounded cost after about as much time as that one takes. The ratios were measured with a million
// items.

/// Bits that can be set in the time of looking up one word of an item.
const BITS_PER_WORD: usize = 96;
/// Bits that can be set in the time of looking up all words of an item.
const BITS_PER_ITEM: usize = 64;
/// Sold-out items that can be excluded in the time of reading one item from the state, with a
/// margin.
const SOLD_OUT_PER_ITEM: usize = 256;
/// If more than this share of a segment's items remain, the topics of all items are compared.
const COMMON: usize = 16;

/// Iterates over the matching items of a segment in the order of a listing.
///
/// It first checks the items one by one, which fills a page soon if many match. Otherwise few items
/// match, or all of them are at the other end. Then it computes the set of all matching items from
/// the word lists, as one bit for each item, and likewise excludes the sold-out ones. So the cost
/// of a scan is at most a few times that of reading these lists.
pub(super) struct SegmentScan<'a> {
    search: &'a Search<'a>,
    part: &'a Part<'a>,
    listing: &'a Listing,
    /// The number of the topic in this segment.
    topic: Option<u32>,
    /// The remaining ordinals, in sorted order.
    remaining: &'a [u32],
    /// The items that match words and topic, once this set is computed.
    matching: Option<Bits>,
    /// Items to check one by one before the set is computed.
    tests_left: usize,
    /// The number of items that may still fail the filter for availability one by one, before all
    /// such items are excluded as a set; `None` afterwards.
    misses_left: Option<usize>,
}

impl<'a> SegmentScan<'a> {
    /// A scan for a page of `limit` items after a position.
    pub(super) fn new(
        search: &'a Search<'a>,
        part: &'a Part<'a>,
        listing: &'a Listing,
        sorted_by: SortedBy,
        after: Option<&Position>,
        limit: usize,
    ) -> Self {
        let segment = &part.layer.segment;
        let topic = listing.topic.as_deref().map(|name| segment.topic(name));
        let order = match part.ranges.is_none() || topic == Some(None) {
            true => &[],
            false => part.layer.sorted().by(sorted_by),
        };
        let live = |ordinal| live(search, part, ordinal).map(|item| &**item);
        let remaining = sorted::after_position(order, listing.sort, after, live);
        let mut scan = Self {
            search,
            part,
            listing,
            topic: topic.flatten(),
            remaining,
            matching: None,
            tests_left: 0,
            misses_left: None,
        };
        (scan.tests_left, scan.misses_left) = (scan.tests(limit), scan.misses(limit));
        scan
    }

    /// The number of items to check one by one. 0 if they would probably not fill a page.
    fn tests(&self, limit: usize) -> usize {
        let len = self.part.layer.segment.len();
        let topic = self.listing.topic.as_deref();
        let of_topic = topic.and_then(|topic| self.search.state.catalog.topics().get(topic));
        let candidates = self.part.candidates().min(of_topic.map_or(len, |ids| ids.len()));
        let words = self.part.ranges.as_ref().map_or(0, Vec::len);
        let tests = (self.part.entries() + len) / (BITS_PER_WORD * (1 + words));
        let expected = len.saturating_mul(limit) / candidates.max(1);
        if expected > tests { 0 } else { tests }
    }

    /// The number of items that may fail the filter for availability one by one. 0 if a page would
    /// probably need more.
    fn misses(&self, limit: usize) -> Option<usize> {
        let (state, len) = (self.search.state, self.part.layer.segment.len());
        let (items, sold_out) = (state.item_count(), state.catalog.sold_out().len());
        let (wanted, held) = match self.listing.in_stock? {
            true => (items.saturating_sub(sold_out), 0),
            false => (sold_out, state.holds.expiries().len()),
        };
        let misses = (sold_out + len / COMMON) / SOLD_OUT_PER_ITEM + held;
        let expected = items.saturating_mul(limit) / wanted.max(1);
        Some(if expected > misses { 0 } else { misses })
    }

    /// The next item that matches words and topic.
    fn next_match(&mut self) -> Option<usize> {
        while self.matching.is_none() && self.tests_left > 0 {
            self.tests_left -= 1;
            let ordinal = self.next_where(|_| true)?;
            if self.matches(ordinal) {
                return Some(ordinal);
            }
        }
        let matching = self.take_matching();
        let next = self.next_where(|ordinal| matching.has(ordinal));
        self.matching = Some(matching);
        next
    }

    fn next_where(&mut self, wanted: impl Fn(usize) -> bool) -> Option<usize> {
        let wanted = |ordinal: &u32| wanted(to_usize(*ordinal));
        let remaining = self.remaining;
        match self.listing.sort.descending {
            true => {
                let at = remaining.iter().rposition(wanted);
                self.remaining = &remaining[..at.unwrap_or(0)];
                at.map(|at| to_usize(remaining[at]))
            }
            false => {
                let at = remaining.iter().position(wanted);
                self.remaining = &remaining[at.map_or(remaining.len(), |at| at + 1)..];
                at.map(|at| to_usize(remaining[at]))
            }
        }
    }

    fn matches(&self, ordinal: usize) -> bool {
        let (part, segment) = (self.part, &self.part.layer.segment);
        !part.layer.hidden.has(ordinal)
            && self.topic.is_none_or(|topic| segment.has_topic(ordinal, topic))
            && part.has_all(ordinal)
    }

    fn take_matching(&mut self) -> Bits {
        self.matching.take().unwrap_or_else(|| {
            let matching = self.all_matching();
            if matching.is_empty() {
                self.remaining = &[];
            }
            matching
        })
    }

    fn all_matching(&self) -> Bits {
        let segment = &self.part.layer.segment;
        let mut matching = self.part.layer.hidden.complement(segment.len());
        let mut lists = self.part.lists();
        lists.sort_unstable_by_key(|list| list.len());
        for list in lists {
            if matching.count() < list.len() / BITS_PER_ITEM {
                matching.retain(|ordinal| self.part.has_all(ordinal));
                break;
            }
            let mut with = Bits::empty(segment.len());
            list.iter().for_each(|ordinal| with.add(ordinal));
            matching.intersect(&with);
        }
        match self.topic {
            None => {}
            Some(topic) if matching.count() < segment.len() / COMMON => {
                matching.retain(|ordinal| segment.has_topic(ordinal, topic));
            }
            Some(topic) => segment.keep_topic(&mut matching, topic),
        }
        matching
    }

    /// Excludes items whose availability is certainly not the wanted one.
    fn exclude_by_stock(&mut self) {
        let state = self.search.state;
        let segment = &self.part.layer.segment;
        let (mut sold_out, mut at) = (Bits::empty(segment.len()), 0);
        for id in state.catalog.sold_out() {
            at = segment.seek(at, *id);
            if at == segment.len() {
                break;
            }
            if segment.id(at) == *id {
                sold_out.add(at);
            }
        }
        let wanted = match self.listing.in_stock {
            // The others may be unavailable as well, if all units are reserved.
            Some(true) => sold_out.complement(segment.len()),
            Some(false) => {
                let held = state.holds.held_items().filter_map(|id| segment.ordinal(id));
                held.for_each(|ordinal| sold_out.add(ordinal));
                sold_out
            }
            None => return,
        };
        let mut matching = self.take_matching();
        matching.intersect(&wanted);
        self.matching = Some(matching);
    }
}

impl<'a> Iterator for SegmentScan<'a> {
    type Item = &'a Arc<Item>;

    fn next(&mut self) -> Option<&'a Arc<Item>> {
        loop {
            if self.misses_left == Some(0) {
                self.misses_left = None;
                self.exclude_by_stock();
            }
            let ordinal = self.next_match()?;
            let Some(item) = live(self.search, self.part, ordinal) else { continue };
            if !self.listing.matches_stock(item) {
                self.misses_left = self.misses_left.and_then(|left| left.checked_sub(1));
            } else if self.search.confirms(item.id) {
                return Some(item);
            }
        }
    }
}

/// The item with this ordinal, if the segment has its current values.
fn live<'a>(search: &Search<'a>, part: &Part<'a>, ordinal: usize) -> Option<&'a Arc<Item>> {
    let id = part.layer.segment.id(ordinal);
    let is_live = !part.layer.hidden.has(ordinal) && search.covers(id);
    search.state.item(id).filter(|_| is_live)
}
