//! Pages of listings. Selects the cheapest way to find the items of a page.

use std::{collections::BinaryHeap, ops::RangeInclusive, sync::Arc};

use super::{
    Index, Listing, ListingPage, Position, SortBy, SortKey, listing::Ranked, lookup::Search,
    segment_scan::SegmentScan, sorted::SortedBy,
};
use crate::{
    model::{Item, ItemId},
    query::View,
    state::{State, Watch},
};

/// The most candidates that are sorted for a page, as a number and as a share of all items. With
/// more of them, a scan of the sorted index fills the page sooner.
const SORT_MAX: usize = 16;
const SORT_SHARE: usize = 1024;

impl View {
    /// A page of a listing, after a position.
    ///
    /// `index` must be from before the view. It does not affect the result: without an index, or
    /// with one that does not belong to this state, every item is checked. With an index, the scan
    /// stops at the end of the page if the listing is sorted by number, title or price. When sorted
    /// by the last change, all matching items are read.
    pub fn listing(
        &self,
        index: Option<&Index>,
        listing: &Listing,
        after: Option<&Position>,
        limit: usize,
    ) -> ListingPage {
        let (state, sorted_by) = (&self.state, SortedBy::of(listing.sort.by));
        let index = index.filter(|_| sorted_by.is_some() || listing.words.is_some());
        let search = index.and_then(|index| index.search(state, listing.words.as_ref()));
        let query = PageQuery { state, listing, after, limit, search: search.as_ref() };
        let (source, count) = query.smallest_source();
        match (&search, sorted_by) {
            // The sorted index would have to test every item.
            (_, Some(_)) if matches!(source, Source::Watched(_)) => query.sorted(source),
            (Some(search), Some(sorted_by)) if count > query.sort_max() => {
                query.in_order(search, sorted_by)
            }
            _ if listing.sort.by == SortBy::Id => query.by_number(source),
            _ => query.sorted(source),
        }
    }
}

/// The source of the checked items.
#[derive(Debug, Clone, Copy)]
enum Source {
    All,
    /// The items of the topic.
    Topic,
    /// The item with the SKU.
    Sku,
    /// The items with the words, from the index.
    Words,
    /// The items that are sold out or reserved.
    Unavailable,
    Watched(Watch),
}

/// The parameters of a page.
struct PageQuery<'a> {
    state: &'a State,
    listing: &'a Listing,
    after: Option<&'a Position>,
    limit: usize,
    search: Option<&'a Search<'a>>,
}

type Items<'s> = Box<dyn Iterator<Item = &'s Arc<Item>> + 's>;

impl<'a> PageQuery<'a> {
    fn sort_max(&self) -> usize {
        SORT_MAX.max(self.state.item_count() / SORT_SHARE)
    }

    /// The source with the fewest items, and their maximum number.
    fn smallest_source(&self) -> (Source, usize) {
        let (state, listing) = (self.state, self.listing);
        let of_topic =
            |topic: &String| state.catalog.topics().get(&**topic).map_or(0, |ids| ids.len());
        let of_words = self.search.filter(|_| listing.words.is_some()).map(Search::candidates);
        // Unlike the others, this source must be collected and sorted before it yields the first
        // item.
        let unavailable = Some(state.catalog.sold_out().len() + state.holds.expiries().len())
            .filter(|n| listing.in_stock == Some(false) && *n <= self.sort_max());
        let sources = [
            (Source::Sku, listing.sku.as_ref().map(|_| 1)),
            (Source::Topic, listing.topic.as_ref().map(of_topic)),
            (Source::Words, of_words),
            (Source::Unavailable, unavailable),
        ];
        let counted = sources.into_iter().filter_map(|(source, count)| Some((source, count?)));
        let watched = |watch| (Source::Watched(watch), state.catalog.watched().items(watch).len());
        counted
            .chain(listing.watch.map(watched))
            .min_by_key(|(_, count)| *count)
            .unwrap_or((Source::All, usize::MAX))
    }

    /// The items of a source in a range of numbers, in ascending or descending order.
    fn items(&self, source: Source, range: &RangeInclusive<ItemId>) -> Items<'_> {
        let (state, descending) = (self.state, self.listing.sort.descending);
        let topic =
            self.listing.topic.as_deref().and_then(|topic| state.catalog.topics().get(topic));
        match (source, topic, self.search) {
            (Source::Topic, Some(ids), _) => {
                directed(ids.range(range.clone()).filter_map(|id| state.item(*id)), descending)
            }
            (Source::Sku, _, _) => {
                let id = self.listing.sku.as_deref().and_then(|sku| state.catalog.skus().get(sku));
                let item = id.filter(|id| range.contains(id)).and_then(|id| state.item(*id));
                Box::new(item.into_iter())
            }
            (Source::Words, _, Some(search)) => {
                Box::new(search.ids(range, descending).filter_map(|id| state.item(id)))
            }
            (Source::Unavailable, _, _) => {
                let held = state.holds.held_items().filter(|id| range.contains(id));
                let mut ids: Vec<ItemId> =
                    state.catalog.sold_out().range(range.clone()).copied().chain(held).collect();
                ids.sort_unstable();
                ids.dedup();
                directed(ids.into_iter().filter_map(|id| state.item(id)), descending)
            }
            (Source::Watched(watch), _, _) => {
                let ids = state.catalog.watched().items(watch).range(range.clone());
                directed(ids.filter_map(|id| state.item(*id)), descending)
            }
            (Source::Topic, None, _) => Box::new(std::iter::empty()),
            (Source::All | Source::Words, _, _) => directed(
                state.catalog.items().range(range.clone()).map(|(_, item)| item),
                descending,
            ),
        }
    }

    /// Whether an item of a source belongs to the listing.
    fn matches(&self, source: Source, item: &Item) -> bool {
        self.listing.matches_filters(item)
            && match (source, &self.listing.words, self.search) {
                (Source::Words, _, _) | (_, None, _) => true,
                (_, Some(_), Some(search)) => search.matches(item),
                (_, Some(words), None) => words.are_in(item),
            }
    }

    /// A page sorted by number.
    fn by_number(&self, source: Source) -> ListingPage {
        let range = match self.after.map(|position| position.id) {
            None => Some(0..=ItemId::MAX),
            Some(id) if self.listing.sort.descending => id.checked_sub(1).map(|last| 0..=last),
            Some(id) => id.checked_add(1).map(|first| first..=ItemId::MAX),
        };
        let Some(range) = range else { return ListingPage { rows: Vec::new(), next: None } };
        let wanted = self.items(source, &range).filter(|item| self.matches(source, item));
        let mut rows: Vec<Arc<Item>> = wanted.take(self.limit + 1).cloned().collect();
        let more = rows.len() > self.limit;
        rows.truncate(self.limit);
        let last = rows.last().filter(|_| more);
        let next = last.map(|item| Position { key: SortKey::Number(item.id), id: item.id });
        ListingPage { rows, next }
    }

    /// A page in any order. Checks all items of a source.
    fn sorted(&self, source: Source) -> ListingPage {
        let items = self.items(source, &(0..=ItemId::MAX));
        self.page(self.first_ranked(items, |item| self.matches(source, item)))
    }

    /// A page in an order for which the segments of the index are sorted. Merges the scans of all
    /// segments.
    fn in_order(&self, search: &Search<'_>, sorted_by: SortedBy) -> ListingPage {
        let (listing, sort) = (self.listing, self.listing.sort);
        let mut runs: Vec<Box<dyn Iterator<Item = Ranked> + '_>> = Vec::new();
        for part in &search.parts {
            let scan = SegmentScan::new(search, part, listing, sorted_by, self.after, self.limit);
            runs.push(Box::new(scan.map(move |item| Ranked::new(sort, item))));
        }
        let uncovered =
            self.first_ranked(search.uncovered(), |item| self.matches(Source::All, item));
        runs.push(Box::new(uncovered.into_iter()));
        let mut heads: Vec<Option<Ranked>> = runs.iter_mut().map(Iterator::next).collect();
        let mut ranked = Vec::new();
        while ranked.len() <= self.limit {
            let waiting = heads.iter().enumerate().filter(|(_, head)| head.is_some());
            let Some((run, _)) = waiting.min_by(|(_, a), (_, b)| a.cmp(b)) else { break };
            let next = runs[run].next();
            ranked.extend(std::mem::replace(&mut heads[run], next));
        }
        self.page(ranked)
    }

    /// The first matching items after the position, one more than the page has.
    fn first_ranked<'s>(
        &self,
        items: impl Iterator<Item = &'s Arc<Item>>,
        wanted: impl Fn(&Item) -> bool,
    ) -> Vec<Ranked> {
        let (sort, limit) = (self.listing.sort, self.limit);
        let mut first_items: BinaryHeap<Ranked> = BinaryHeap::with_capacity(limit.min(1024) + 1);
        for item in items {
            let is_after = |position: &Position| sort.compare(item, position).is_gt();
            let last = first_items.peek().filter(|_| first_items.len() > limit);
            let is_before = |last: &Ranked| sort.compare(item, &last.position).is_lt();
            // Comparing titles is cheaper than normalizing them.
            if self.after.is_none_or(is_after) && last.is_none_or(is_before) && wanted(item) {
                if first_items.len() > limit {
                    first_items.pop();
                }
                first_items.push(Ranked::new(sort, item));
            }
        }
        first_items.into_sorted_vec()
    }

    /// The page with these items. An additional item shows that there is a next page.
    fn page(&self, mut ranked: Vec<Ranked>) -> ListingPage {
        let more = ranked.len() > self.limit;
        ranked.truncate(self.limit);
        let next = ranked.last().filter(|_| more).map(|last| last.position.clone());
        ListingPage { rows: ranked.into_iter().map(|ranked| ranked.item).collect(), next }
    }
}

fn directed<'s>(
    items: impl DoubleEndedIterator<Item = &'s Arc<Item>> + 's,
    descending: bool,
) -> Items<'s> {
    if descending { Box::new(items.rev()) } else { Box::new(items) }
}
