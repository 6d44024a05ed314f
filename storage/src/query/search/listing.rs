//! The filters and the sort order of a listing.

use std::{cmp::Ordering, sync::Arc};

use super::fold::{QueryWord, compare_title, each_word, query_words, title_key};
use crate::{
    disk::codec,
    model::{Item, ItemId},
    state::Watch,
};

/// The longest text of a query, in bytes of UTF-8.
pub const QUERY_BYTES_MAX: usize = 200;
/// The most words of a query.
const QUERY_WORDS_MAX: usize = 10;
/// The beginning of no word, because words consist of letters and digits.
const IN_NO_WORD: &str = " ";
/// The tag for the hashes that identify listings.
const LISTING_TAG: u8 = 100;

/// An error in the text of a query.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum QueryError {
    /// It is too long.
    #[error("is longer than {QUERY_BYTES_MAX} bytes")]
    TooLong,
    /// It has too many words.
    #[error("has more than {QUERY_WORDS_MAX} words")]
    TooManyWords,
}

/// The normalized words of a query. An item matches if its title, topic or SKU has, for each of
/// them, a word that begins with it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Words(Vec<QueryWord>);

impl Words {
    /// Parses the text of a query. One without letters and digits matches no item.
    pub fn parse(text: &str) -> Result<Self, QueryError> {
        if text.len() > QUERY_BYTES_MAX {
            return Err(QueryError::TooLong);
        }
        let mut words = query_words(text);
        match words.len() {
            0 => words.push(QueryWord { prefix: IN_NO_WORD.to_owned(), joined: None }),
            1..=QUERY_WORDS_MAX => {}
            _ => return Err(QueryError::TooManyWords),
        }
        words.sort_unstable();
        // A word is redundant if another one has it as a prefix.
        words.dedup_by(|next, word| {
            let implied = next.beginnings().all(|beginning| word.begins(beginning));
            if implied {
                std::mem::swap(next, word);
            }
            implied
        });
        Ok(Self(words))
    }

    pub(super) fn as_slice(&self) -> &[QueryWord] {
        &self.0
    }

    pub(super) fn are_in(&self, item: &Item) -> bool {
        if !self.may_be_in(item) {
            return false;
        }
        let mut missing: Vec<&QueryWord> = self.0.iter().collect();
        for text in searched_texts(item) {
            each_word(text, |word| missing.retain(|wanted| !wanted.begins(word)));
        }
        missing.is_empty()
    }

    /// A quick test that splits no words: each word of an ASCII text is a part of its letters.
    fn may_be_in(&self, item: &Item) -> bool {
        let mut letters = searched_texts(item).map(str::as_bytes).concat();
        if !letters.is_ascii() {
            return true;
        }
        letters.make_ascii_lowercase();
        letters.retain(u8::is_ascii_alphanumeric);
        let letters = String::from_utf8(letters).expect("it is ASCII");
        self.0.iter().all(|word| word.beginnings().any(|beginning| letters.contains(beginning)))
    }
}

/// The texts in which a query finds its words.
pub(super) fn searched_texts(item: &Item) -> [&str; 3] {
    [&item.title, &item.topic, item.sku.as_deref().unwrap_or_default()]
}

/// The sort criterion. Items with equal values are sorted by number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum SortBy {
    /// The number.
    #[default]
    Id,
    /// The title, normalized as for a search.
    Title,
    /// The price.
    Price,
    /// The log time of the last change.
    Updated,
    /// The available units.
    Available,
}

/// A sort order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Sort {
    /// The criterion.
    pub by: SortBy,
    /// Reverses the order, also of items with equal values.
    pub descending: bool,
}

impl Sort {
    /// The names of all criteria in the API. The prefix `-` reverses the order.
    pub const NAMES: [&'static str; 5] = ["id", "title", "price", "updated", "available"];

    /// The sort order with this name.
    pub fn parse(name: &str) -> Option<Self> {
        let (name, descending) = match name.strip_prefix('-') {
            Some(name) => (name, true),
            None => (name, false),
        };
        let by = match name {
            "id" => SortBy::Id,
            "title" => SortBy::Title,
            "price" => SortBy::Price,
            "updated" => SortBy::Updated,
            "available" => SortBy::Available,
            _ => return None,
        };
        Some(Self { by, descending })
    }

    fn key(self, item: &Item) -> SortKey {
        match self.by {
            SortBy::Id => SortKey::Number(item.id),
            SortBy::Title => SortKey::Text(title_key(&item.title)),
            SortBy::Price => SortKey::Number(item.price_cents),
            SortBy::Updated => SortKey::Number(item.updated_ms),
            SortBy::Available => SortKey::Number(item.available()),
        }
    }

    /// Compares an item with a position in this order.
    pub(super) fn compare(self, item: &Item, position: &Position) -> Ordering {
        let by_key = match (&position.key, self.by) {
            (SortKey::Text(key), SortBy::Title) => compare_title(&item.title, key),
            (key, _) => self.key(item).cmp(key),
        };
        self.directed(by_key.then(item.id.cmp(&position.id)))
    }

    fn directed(self, ordering: Ordering) -> Ordering {
        if self.descending { ordering.reverse() } else { ordering }
    }
}

/// The value that an item is sorted by.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum SortKey {
    /// A number, price or time.
    Number(u64),
    /// A normalized title.
    Text(String),
}

/// A position in a listing: that of an item with the values that it had when it was listed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    /// The value that the item was sorted by.
    pub key: SortKey,
    /// The item's number.
    pub id: ItemId,
}

/// The filters and the sort order of a listing.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Listing {
    /// Items with this topic.
    pub topic: Option<String>,
    /// Items with all these words.
    pub words: Option<Words>,
    /// Items that are available, or that are not.
    pub in_stock: Option<bool>,
    /// Items with fewer available units.
    pub available_below: Option<u64>,
    /// The item with this SKU.
    pub sku: Option<String>,
    /// Items that need a clerk for this reason. It is no part of the fingerprint.
    pub watch: Option<Watch>,
    /// The sort order.
    pub sort: Sort,
}

/// A page of items.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListingPage {
    /// The items.
    pub rows: Vec<Arc<Item>>,
    /// The next page starts after this position; `None` on the last one.
    pub next: Option<Position>,
}

impl Listing {
    /// Identifies the listing: equal for listings with the same items in the same order.
    pub fn fingerprint(&self) -> u128 {
        // Without `joined`, which earlier versions do not have, so that their cursors stay valid.
        let prefixes = |words: &Words| words.0.iter().map(|word| word.prefix.clone()).collect();
        let words: Option<Vec<String>> = self.words.as_ref().map(prefixes);
        let sort = (self.sort.by as u8, self.sort.descending);
        let mut bytes = codec::encode(&(&self.topic, words, self.in_stock, sort));
        // A listing without these filters keeps its fingerprint, so that cursors from earlier
        // versions stay valid.
        if let Some(sku) = &self.sku {
            bytes.extend(codec::encode(sku));
        }
        if let Some(units) = self.available_below {
            bytes.extend(codec::encode(&("available_below", units)));
        }
        codec::hash128(LISTING_TAG, &bytes)
    }

    /// Whether a position can belong to this listing.
    pub fn accepts(&self, position: &Position) -> bool {
        match (&position.key, self.sort.by) {
            (SortKey::Number(number), SortBy::Id) => *number == position.id,
            (SortKey::Number(_), SortBy::Price | SortBy::Updated | SortBy::Available) => true,
            (SortKey::Text(_), SortBy::Title) => true,
            (SortKey::Number(_), SortBy::Title) | (SortKey::Text(_), _) => false,
        }
    }

    /// Whether the page may take long: some milliseconds usually, and some tenths of a second for a
    /// million items if every item must be checked. That is the case without an index, and always
    /// when sorting by the last change. Such pages must not block a thread that serves other
    /// requests.
    pub fn may_be_slow(&self) -> bool {
        self.sort.by != SortBy::Id
            || self.words.is_some()
            || self.in_stock.is_some()
            || self.available_below.is_some()
            || self.watch.is_some()
    }

    /// Whether an item matches all filters except the words.
    pub(super) fn matches_filters(&self, item: &Item) -> bool {
        self.topic.as_deref().is_none_or(|topic| *item.topic == *topic)
            && self.sku.as_deref().is_none_or(|sku| item.sku.as_deref() == Some(sku))
            && self.matches_stock(item)
    }

    /// Whether an item matches the filters for availability.
    pub(super) fn matches_stock(&self, item: &Item) -> bool {
        let available = if item.is_untracked { u64::MAX } else { item.available() };
        self.in_stock.is_none_or(|wanted| (available > 0) == wanted)
            && self.available_below.is_none_or(|units| available < units)
            && self.watch.is_none_or(|watch| watch.has(item))
    }
}

/// An item with its position in the listing.
pub(super) struct Ranked {
    sort: Sort,
    pub(super) position: Position,
    pub(super) item: Arc<Item>,
}

impl Ranked {
    pub(super) fn new(sort: Sort, item: &Arc<Item>) -> Self {
        let position = Position { key: sort.key(item), id: item.id };
        Self { sort, position, item: item.clone() }
    }
}

impl Ord for Ranked {
    fn cmp(&self, other: &Self) -> Ordering {
        self.sort.directed(self.position.cmp(&other.position))
    }
}

impl PartialOrd for Ranked {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Ranked {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Ranked {}
