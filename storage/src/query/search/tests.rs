//! Compares listings of random catalogs with a simple implementation that reads every item. Some
//! indexes are stale.

mod catalog;

use std::{collections::BTreeSet, sync::Arc};

use rand::RngExt;

use self::catalog::{Store, expected, places};
use super::{Index, Listing, Position, QueryError, Sort, SortKey, Words};
use crate::model::{Item, ItemId};

/// Reads all pages, and calls `between` after each one.
fn read_pages(
    store: &mut Store,
    listing: &Listing,
    limit: usize,
    mut between: impl FnMut(&mut Store),
) -> Vec<ItemId> {
    let (mut seen, mut after): (Vec<ItemId>, Option<Position>) = (Vec::new(), None);
    loop {
        let index = store.index.clone();
        if store.random.random_bool(0.3) {
            // The view may be newer than the index.
            between(store);
        }
        let page = store.view().listing(index.as_ref(), listing, after.as_ref(), limit);
        assert!(page.rows.len() == limit || page.next.is_none(), "only the last page may be short");
        seen.extend(page.rows.iter().map(|item| item.id));
        match page.next {
            None => return seen,
            Some(next) => {
                assert!(listing.accepts(&next));
                after = Some(next);
            }
        }
        between(store);
    }
}

#[test]
fn listing_equals_simple_implementation() {
    for seed in 0..30 {
        let mut store = Store::new(seed);
        let many = store.pick(&[0, 10, 150]);
        for id in 0..many {
            store.put(id * 3);
        }
        for _ in 0..30 {
            for _ in 0..store.pick(&[0, 1, 5, 40]) {
                let id = store.random.random_range(0..=many * 4);
                store.change(id);
            }
            if store.random.random_bool(0.5) {
                store.advance();
            }
            if store.random.random_bool(0.02) {
                // Like the installation of a snapshot: a state that the index does not belong to.
                store.state.catalog.reset_changed_items();
            }
            let (listing, query) = store.listing();
            let limit = store.pick(&[1, 7, 50, 1000]);
            let seen = read_pages(&mut store, &listing, limit, |_| {});
            let expected = expected(&store.state, &listing, query);
            assert_eq!(seen, expected, "seed {seed}, {query:?}, {listing:?}, limit {limit}");
        }
    }
}

#[test]
fn unchanged_items_are_listed_once_despite_changes() {
    for seed in 0..30 {
        let mut store = Store::new(1000 + seed);
        for id in 0..200 {
            store.put(id);
        }
        let (listing, query) = store.listing();
        let steady = |id: &ItemId| id.is_multiple_of(2);
        let mut before = expected(&store.state, &listing, query);
        before.retain(steady);
        let limit = store.pick(&[2, 5, 20]);
        let mut seen = read_pages(&mut store, &listing, limit, |store| {
            for _ in 0..store.pick(&[0, 3, 30]) {
                let id = store.random.random_range(0..120) * 2 + 1;
                store.change(id);
            }
            if store.random.random_bool(0.5) {
                store.advance();
            }
        });
        seen.retain(steady);
        assert_eq!(seen, before, "seed {seed}, {query:?}, {listing:?}");
    }
}

#[test]
fn page_after_any_position_continues_there() {
    for seed in 0..10 {
        let mut store = Store::new(2000 + seed);
        // Enough items for each method of a scan.
        let many = store.pick(&[300, 1500]);
        (0..many).for_each(|id| store.put(id));
        store.advance();
        // Positions of items at an earlier time. Since then some items were changed, deleted or
        // created again.
        let mut earlier_positions: Vec<(Listing, Option<&'static str>, Position)> = Vec::new();
        for round in 0..40 {
            let (listing, query) = match round % 4 {
                0 => store.listing(),
                _ => store.listing_in_indexed_order(),
            };
            let found = places(&store.state, &listing, query);
            if !found.is_empty() {
                let place = found[store.random.random_range(0..found.len())].clone();
                earlier_positions.push((listing, query, place));
            }
            for _ in 0..store.pick(&[0, 1, 30]) {
                let id = store.random.random_range(0..many + 10);
                store.change(id);
            }
            if store.random.random_bool(0.5) {
                store.advance();
            }
            let index = store.index.clone().filter(|_| store.random.random_bool(0.9));
            let at = store.random.random_range(0..earlier_positions.len().max(1));
            let Some((listing, query, after)) = earlier_positions.get(at).cloned() else {
                continue;
            };
            let limit = store.pick(&[1, 20]);
            let page = store.view().listing(index.as_ref(), &listing, Some(&after), limit);
            let mut expected = places(&store.state, &listing, query);
            expected.retain(
                |place| if listing.sort.descending { *place < after } else { *place > after },
            );
            let more = expected.len() > limit;
            expected.truncate(limit);
            let next = expected.last().filter(|_| more);
            assert_eq!(page.next.as_ref(), next, "seed {seed}, {query:?}, {listing:?}");
            let seen: Vec<ItemId> = page.rows.iter().map(|item| item.id).collect();
            let expected: Vec<ItemId> = expected.iter().map(|place| place.id).collect();
            assert_eq!(seen, expected, "seed {seed}, {query:?}, {listing:?}, after {after:?}");
        }
    }
}

#[test]
fn sale_keeps_index_fresh() {
    let mut store = Store::new(3);
    (0..50).for_each(|id| store.put(id));
    store.advance();
    for id in 0..50 {
        store.sell(id);
    }
    assert!(Index::advance(store.index.as_ref(), &store.state).is_none());
    let mut dearer = Item::clone(store.state.item(7).unwrap());
    dearer.price_cents += 1;
    store.state.catalog.update(&Arc::new(dearer), 1);
    assert!(Index::advance(store.index.as_ref(), &store.state).is_some());
}

#[test]
fn index_merges_segments_and_drops_deleted_items() {
    let mut store = Store::new(1);
    for id in 0..1000 {
        store.put(id);
    }
    store.advance();
    let whole = store.index.clone().unwrap();
    assert_eq!(whole.segments(), 1);
    assert!(Index::advance(Some(&whole), &store.state).is_none(), "the index is up to date");
    let mut most = 0;
    for round in 0..600 {
        store.change(round % 1000);
        store.change(2000 + round);
        store.advance();
        most = most.max(store.index.as_ref().unwrap().segments());
    }
    assert!((2..=10).contains(&most), "{most} segments");
    let ids: Vec<ItemId> = store.state.catalog.items().keys().copied().collect();
    for id in ids {
        store.remove(id);
    }
    store.advance();
    let index = store.index.as_ref().unwrap();
    assert_eq!(index.segments(), 1);
    assert!(index.bytes() < 100, "{} bytes for an empty catalog", index.bytes());
}

#[test]
fn long_codes_are_found_outside_index() {
    let mut store = Store::new(5);
    (0..100).for_each(|id| store.put(id));
    store.advance();
    let before = store.index.as_ref().unwrap().bytes();
    for round in 0..60 {
        let mut letter = |range| store.random.random_range::<char, _>(range);
        let code: String = (0..400).flat_map(|_| [letter('a'..='z'), letter('A'..='Z')]).collect();
        let id = store.random.random_range(0..100);
        store.put(id);
        let item = store.state.item(id).unwrap();
        let title = format!("{} {code}", item.title).into();
        store.state.catalog.update(&Arc::new(Item { title, ..Item::clone(item) }), 1);
        store.change(round);
        if store.random.random_bool(0.7) {
            store.advance();
        }
        let (listing, _) = store.listing();
        let unindexed = store.view().listing(None, &listing, None, 1000).rows;
        let seen = read_pages(&mut store, &listing, 7, |_| {});
        assert!(unindexed.iter().map(|item| item.id).eq(seen), "{listing:?}");
    }
    let after = store.index.unwrap().bytes();
    assert!(after < 4 * before, "{before} bytes, and then {after}");
}

#[test]
fn page_after_last_number_is_empty() {
    let mut store = Store::new(2);
    for id in [0, 7, ItemId::MAX] {
        store.put(id);
    }
    for (name, end, first) in [("id", ItemId::MAX, 0), ("-id", 0, ItemId::MAX)] {
        let listing = Listing { sort: Sort::parse(name).unwrap(), ..Listing::default() };
        let page = |id| {
            let after = Position { key: SortKey::Number(id), id };
            store.view().listing(None, &listing, Some(&after), 9)
        };
        assert!(page(end).rows.is_empty() && page(end).next.is_none(), "{name}");
        assert_eq!(page(first).rows.len(), 2, "{name}");
    }
}

#[test]
fn query_limits_are_enforced() {
    assert!(Words::parse(&"a ".repeat(10)).is_ok());
    assert_eq!(Words::parse(&"a ".repeat(11)), Err(QueryError::TooManyWords));
    assert!(Words::parse(&"a".repeat(200)).is_ok());
    assert_eq!(Words::parse(&"a".repeat(201)), Err(QueryError::TooLong));
    let same =
        ["ober stra", "Stra  OBER", "o straße ober stra"].map(|text| Words::parse(text).unwrap());
    assert_eq!(same[0], same[1], "neither case nor order matters");
    assert_eq!(same[2], Words::parse("ober strasse").unwrap(), "redundant words are removed");
}

#[test]
fn query_without_word_matches_nothing() {
    let mut store = Store::new(4);
    (0..50).for_each(|id| store.put(id));
    store.advance();
    for query in ["", "%", " -+/ \u{301}", "📚"] {
        let listing = Listing { words: Some(Words::parse(query).unwrap()), ..Listing::default() };
        for index in [None, store.index.as_ref()] {
            let page = store.view().listing(index, &listing, None, 9);
            assert!(page.rows.is_empty() && page.next.is_none(), "{query:?}");
        }
    }
}

#[test]
fn fingerprints_distinguish_listings() {
    let words = |text| Some(Words::parse(text).unwrap());
    let by = |name: &str| Sort::parse(name).unwrap();
    let listings = [
        Listing::default(),
        Listing { sort: by("-id"), ..Listing::default() },
        Listing { sort: by("title"), ..Listing::default() },
        Listing { topic: Some("a".to_owned()), ..Listing::default() },
        Listing { words: words("a"), ..Listing::default() },
        Listing { words: words("b"), ..Listing::default() },
        Listing { in_stock: Some(true), ..Listing::default() },
        Listing { in_stock: Some(false), ..Listing::default() },
        Listing { available_below: Some(5), ..Listing::default() },
        Listing { sku: Some("A-1".to_owned()), ..Listing::default() },
    ];
    let different: BTreeSet<u128> = listings.iter().map(Listing::fingerprint).collect();
    assert_eq!(different.len(), listings.len());
    assert_eq!(
        listings[4].fingerprint(),
        Listing { words: words("A"), ..Listing::default() }.fingerprint()
    );
    for name in Sort::NAMES {
        let (up, down) = (by(name), by(&format!("-{name}")));
        assert_eq!((up.by, up.descending, down.descending), (down.by, false, true));
    }
    assert_eq!([Sort::parse("--id"), Sort::parse("stock"), Sort::parse("")], [None; 3]);
}
