//! Listings that also find an item by its SKU, or have a further condition.

use std::sync::Arc;

use super::{Index, Listing, ListingPage, Position, listing::Ranked};
use crate::{model::Item, query::View};

/// The items that one step reads, if some may be left out.
const STEP_ITEMS: usize = 1024;

impl View {
    /// Like [`View::listing`]. The item with the SKU or code `text` counts as having the words.
    /// It lists only the items that meet `condition`.
    pub fn listing_where(
        &self,
        index: Option<&Index>,
        (listing, text): (&Listing, Option<&str>),
        condition: Option<&dyn Fn(&Item) -> bool>,
        after: Option<&Position>,
        limit: usize,
    ) -> ListingPage {
        let sort = listing.sort;
        let named = text.and_then(|sku| self.state.item_with_code(sku)).filter(|item| {
            listing.matches_filters(item) && after.is_none_or(|at| sort.compare(item, at).is_gt())
        });
        if named.is_none() && condition.is_none() {
            return self.listing(index, listing, after, limit);
        }
        let mut rows: Vec<Ranked> = Vec::new();
        let add = |rows: &mut Vec<Ranked>, item: &Arc<Item>| {
            if condition.is_none_or(|holds| holds(item)) {
                rows.push(Ranked::new(sort, item));
            }
        };
        let (mut position, mut step) = (after.cloned(), limit.saturating_add(1));
        while rows.len() <= limit {
            let page = self.listing(index, listing, position.as_ref(), step);
            page.rows.iter().for_each(|item| add(&mut rows, item));
            let Some(next) = page.next else { break };
            // Some sort orders read all items for a page, so the steps grow.
            (position, step) = (Some(next), step.saturating_mul(4).max(STEP_ITEMS));
        }
        named.into_iter().for_each(|item| add(&mut rows, item));
        rows.sort();
        rows.dedup();
        let next = rows.get(limit).and(rows[..limit.min(rows.len())].last());
        let next = next.map(|last| last.position.clone());
        ListingPage { rows: rows.into_iter().take(limit).map(|row| row.item).collect(), next }
    }
}
