//! The items of a segment, sorted by price and by title.

use std::sync::Arc;

use super::{
    Position, Sort, SortBy,
    bits::Bits,
    dictionary::{to_u32, to_usize},
    fold::title_key,
    segment::Segment,
};
use crate::{model::Item, state::State};

/// The sort criteria for which segments are sorted. Not the last change, because every sale is one.
#[derive(Debug, Clone, Copy)]
pub(super) enum SortedBy {
    Price,
    Title,
}

impl SortedBy {
    /// `None` if segments are not sorted by this criterion.
    pub(super) fn of(by: SortBy) -> Option<Self> {
        match by {
            SortBy::Price => Some(Self::Price),
            SortBy::Title => Some(Self::Title),
            SortBy::Id | SortBy::Updated | SortBy::Available => None,
        }
    }
}

/// The ordinals of a segment's items in each sort order. Items with equal values are sorted by
/// number.
///
/// The sort keys are not stored. The state still has them for the items that have not changed, and
/// the others are ignored anyway. So each order takes 4 bytes for each item, where copies of the
/// titles would take 40.
#[derive(Debug)]
pub(super) struct SortedItems {
    by_price: Vec<u32>,
    by_title: Vec<u32>,
}

/// The position of a title in the text of all titles, with its first letters, which usually decide
/// the comparison.
struct TitleKey {
    first: u64,
    begin: usize,
    end: usize,
    ordinal: u32,
}

impl SortedItems {
    /// Sorts the items of a segment by their values in a state, without deleted and hidden ones.
    pub(super) fn of(segment: &Segment, hidden: &Bits, state: &State) -> Self {
        let ordinals = (0..segment.len()).filter(|at| !segment.is_deleted(*at) && !hidden.has(*at));
        let items: Vec<(u32, &Item)> = ordinals
            .filter_map(|at| Some((to_u32(at), &**state.catalog.items().get(&segment.id(at))?)))
            .collect();
        Self { by_price: by_price(&items), by_title: by_title(&items) }
    }

    pub(super) fn by(&self, criterion: SortedBy) -> &[u32] {
        match criterion {
            SortedBy::Price => &self.by_price,
            SortedBy::Title => &self.by_title,
        }
    }

    /// Bytes in memory.
    pub(super) fn bytes(&self) -> usize {
        (self.by_price.capacity() + self.by_title.capacity()) * size_of::<u32>()
    }
}

fn by_price(items: &[(u32, &Item)]) -> Vec<u32> {
    let mut keys: Vec<(u64, u32)> =
        items.iter().map(|(ordinal, item)| (item.price_cents, *ordinal)).collect();
    keys.sort_unstable();
    // Collected by reference: by value, the vector would reuse the larger allocation.
    keys.iter().map(|(_, ordinal)| *ordinal).collect()
}

fn by_title(items: &[(u32, &Item)]) -> Vec<u32> {
    let (mut text, mut keys) = (String::new(), Vec::with_capacity(items.len()));
    for (ordinal, item) in items {
        let begin = text.len();
        text.push_str(&title_key(&item.title));
        let mut first = [0; 8];
        let letters = text.as_bytes()[begin..].iter().zip(&mut first);
        letters.for_each(|(letter, place)| *place = *letter);
        let first = u64::from_be_bytes(first);
        keys.push(TitleKey { first, begin, end: text.len(), ordinal: *ordinal });
    }
    keys.sort_unstable_by(|a, b| {
        let in_full = || text[a.begin..a.end].cmp(&text[b.begin..b.end]);
        a.first.cmp(&b.first).then_with(in_full).then(a.ordinal.cmp(&b.ordinal))
    });
    keys.iter().map(|key| key.ordinal).collect()
}

/// The part of a sorted list after a position. `live` returns the current item for an ordinal, or
/// `None` if the item has changed, so that its place in the list is wrong.
pub(super) fn after_position<'o, 'a>(
    order: &'o [u32],
    sort: Sort,
    after: Option<&Position>,
    live: impl Fn(usize) -> Option<&'a Item>,
) -> &'o [u32] {
    let Some(position) = after else { return order };
    let (mut low, mut high) = (0, order.len());
    while low < high {
        let middle = low.midpoint(high);
        let mut from_there = order[middle..high].iter().zip(middle..);
        match from_there.find_map(|(ordinal, at)| Some((at, live(to_usize(*ordinal))?))) {
            Some((at, item)) if sort.compare(item, position).is_gt() == sort.descending => {
                low = at + 1;
            }
            Some(_) | None => high = middle,
        }
    }
    if sort.descending { &order[..low] } else { &order[low..] }
}

#[derive(Debug, Clone)]
pub(super) struct Layer {
    pub(super) segment: Arc<Segment>,
    /// The items that a newer segment contains as well.
    pub(super) hidden: Bits,
    /// `None` only during a build, because segments that are merged again are not sorted.
    pub(super) sorted: Option<Arc<SortedItems>>,
}

impl Layer {
    pub(super) fn new(segment: Segment) -> Self {
        let hidden = Bits::empty(segment.len());
        Self { segment: Arc::new(segment), hidden, sorted: None }
    }

    pub(super) fn sorted(&self) -> &SortedItems {
        self.sorted.as_deref().expect("a finished index is sorted")
    }
}
