//! Search and sorted listings of items.
//!
//! The [`Index`] is derived from the state, but not part of it. It consists of immutable segments,
//! and is updated in the background after entries are applied. The state only records which items
//! changed in a way that matters to the index (`ChangedItems`). A [`Listing`] uses the index for
//! the items that it covers and checks the others itself. So a result is always exact for its view,
//! with a stale index or without any.

mod bits;
mod dictionary;
mod fold;
mod index;
mod listing;
mod lookup;
mod narrowed;
mod page;
mod segment;
mod segment_scan;
mod sorted;
#[cfg(test)]
mod tests;

pub use fold::fold;
pub use index::Index;
pub use listing::{
    Listing, ListingPage, Position, QUERY_BYTES_MAX, QueryError, Sort, SortBy, SortKey, Words,
};
