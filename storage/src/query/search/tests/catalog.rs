//! Random catalogs, and a simple implementation of listings that reads every item.

use std::sync::Arc;

use rand::{RngExt, SeedableRng, seq::IndexedRandom};
use rand_chacha::ChaCha8Rng;

use crate::{
    disk::{Level, MemoryEngine},
    model::{Item, ItemId, Metadata, OrderLine, Reservation, ReservationStatus},
    packed::History,
    query::{
        View,
        search::{Index, Listing, Position, Sort, SortBy, SortKey, Words, fold},
    },
    state::State,
};

const WORDS: [&str; 26] = [
    "Straße",
    "strasse",
    "STRAND",
    "Oberhausen",
    "über",
    "Uber",
    "the",
    "The",
    "théâtre",
    "of",
    "Ol",
    "Łódź",
    "lodge",
    "Crème",
    "Cre\u{300}me",
    "ﬁnal",
    "finale",
    "C++",
    "O'Reilly",
    "42",
    "4²",
    "東京大学",
    "大学院",
    "京大",
    "東京'大学",
    "-",
];
/// The last one has no word.
const TOPICS: [&str; 5] = ["Misc", "Reisen über Land", "東京", "Études", "-"];
const QUERIES: [&str; 30] = [
    "sku 1",
    "s",
    "str",
    "ober stra",
    "STRASSE",
    "uber",
    "the of",
    "t",
    "theatre the",
    "o",
    "o o",
    "lod",
    "łódź misc",
    "creme",
    "fina 4",
    "c",
    "reilly",
    "42",
    "大学",
    "東京大",
    "京大学院",
    "東京大学院",
    "東京'大学",
    "学",
    "東京 s",
    "e e e",
    "zz",
    "oreilly",
    "o'reilly",
    "rei ore",
];

pub(super) struct Store {
    pub(super) state: State,
    pub(super) random: ChaCha8Rng,
    pub(super) index: Option<Index>,
}

impl Store {
    pub(super) fn new(seed: u64) -> Self {
        let random = ChaCha8Rng::seed_from_u64(seed);
        Self { state: State::default(), random, index: None }
    }

    pub(super) fn pick<T: Copy>(&mut self, from: &[T]) -> T {
        *from.choose(&mut self.random).unwrap()
    }

    pub(super) fn view(&self) -> View {
        let history = History::new(Arc::new(MemoryEngine::new()));
        View { state: self.state.clone(), history: Arc::new(history) }
    }

    pub(super) fn put(&mut self, id: ItemId) {
        let title: Vec<&str> =
            (0..self.random.random_range(1..5)).map(|_| self.pick(&WORDS)).collect();
        let stock = self.random.random_range(0..3);
        let mut item = Item {
            id,
            title: title.join(" ").into(),
            topic: self.pick(&TOPICS).into(),
            price_cents: self.random.random_range(0..5),
            stock,
            reserved: self.random.random_range(0..=stock),
            received: stock,
            sold: 0,
            written_off: 0,
            version: 1,
            created_index: 1,
            created_ms: 0,
            updated_ms: self.random.random_range(0..5),
            sku: self.random.random_bool(0.8).then(|| format!("SKU-{id}").into()),
            ..Item::default()
        };
        if let Some(before) = self.state.item(id)
            && self.random.random_bool(0.3)
        {
            // Keeps the words.
            (item.title, item.topic) = (before.title.clone(), before.topic.clone());
        }
        self.place(item);
    }

    /// Stores an item, and a reservation for its reserved units.
    fn place(&mut self, item: Item) {
        self.state.holds.remove(item.id);
        if item.reserved > 0 {
            let line = OrderLine {
                item: item.id,
                title: item.title.clone(),
                quantity: item.reserved,
                unit_price_cents: item.price_cents,
                is_untracked: false,
                sku: None,
                requires_shipping: None,
            };
            self.state.holds.put(&Arc::new(Reservation {
                id: item.id,
                lines: vec![line],
                total_cents: 0,
                status: ReservationStatus::Held,
                customer: None,
                reference: None,
                index: 1,
                created_ms: 0,
                expires_ms: item.id % 7,
                ended: None,
                currency: None,
                metadata: Metadata::default(),
                changed: None,
                missing: Vec::new(),
                is_stock_only: false,
                order_created_ms: None,
                order_revision: None,
                pickup: None,
                source: Default::default(),
            }));
        }
        self.state.catalog.update(&Arc::new(item), 1);
    }

    /// Changes only the unit counters and the time, which do not matter to an index.
    pub(super) fn sell(&mut self, id: ItemId) {
        if let Some(item) = self.state.item(id) {
            let mut item = Item::clone(item);
            item.stock = self.random.random_range(0..3);
            item.reserved = self.random.random_range(0..=item.stock);
            item.updated_ms = self.random.random_range(0..5);
            self.place(item);
        }
    }

    pub(super) fn remove(&mut self, id: ItemId) {
        self.state.holds.remove(id);
        self.state.catalog.remove(id, Level::FIRST);
    }

    pub(super) fn change(&mut self, id: ItemId) {
        match self.random.random_range(0..10) {
            0..2 => self.remove(id),
            2..4 => self.sell(id),
            _ => self.put(id),
        }
    }

    pub(super) fn advance(&mut self) {
        if let Some(index) = Index::advance(self.index.as_ref(), &self.state) {
            self.index = Some(index);
        }
    }

    pub(super) fn listing(&mut self) -> (Listing, Option<&'static str>) {
        self.listing_by(&[
            SortBy::Id,
            SortBy::Title,
            SortBy::Price,
            SortBy::Updated,
            SortBy::Available,
        ])
    }

    /// A listing in an order for which the index is sorted.
    pub(super) fn listing_in_indexed_order(&mut self) -> (Listing, Option<&'static str>) {
        self.listing_by(&[SortBy::Title, SortBy::Price])
    }

    fn listing_by(&mut self, by: &[SortBy]) -> (Listing, Option<&'static str>) {
        let by = self.pick(by);
        let sort = Sort { by, descending: self.random.random() };
        let query = self.random.random_bool(0.8).then(|| self.pick(&QUERIES));
        let listing = Listing {
            topic: self.random.random_bool(0.3).then(|| self.pick(&TOPICS).to_owned()),
            words: query.map(|text| Words::parse(text).unwrap()),
            in_stock: self.random.random_bool(0.3).then(|| self.random.random()),
            available_below: self.random.random_bool(0.2).then(|| self.random.random_range(0..4)),
            sku: self
                .random
                .random_bool(0.1)
                .then(|| format!("SKU-{}", self.pick(&[0, 3, 9, 200]))),
            watch: None,
            sort,
        };
        (listing, query)
    }
}

/// The positions of the expected items, by reading every item.
pub(super) fn places(state: &State, listing: &Listing, query: Option<&str>) -> Vec<Position> {
    let matches = |item: &Item| {
        let sku = item.sku.as_deref().unwrap_or_default();
        let text = fold(&format!("{} {} {sku}", item.title, item.topic));
        // The words, and once more without apostrophes.
        let text = format!("{text} {}", text.replace('\'', ""));
        let runs: Vec<&str> = text.split(|c: char| !c.is_alphanumeric()).collect();
        let query = fold(query.unwrap_or_default());
        let has = |word: &str| {
            runs.iter().any(|run| run.starts_with(word) || (!word.is_ascii() && run.contains(word)))
        };
        let mut words = query.split(' ').filter(|word| !word.is_empty());
        words.all(|word| has(&word.replace('\'', "")) || word.split('\'').all(has))
    };
    let wanted = |item: &Item| {
        listing.topic.as_deref().is_none_or(|topic| topic == &*item.topic)
            && listing.in_stock.is_none_or(|wanted| wanted == (item.stock > item.reserved))
            && listing.available_below.is_none_or(|units| item.stock - item.reserved < units)
            && listing.sku.as_deref().is_none_or(|sku| item.sku.as_deref() == Some(sku))
            && matches(item)
    };
    let key = |item: &Item| match listing.sort.by {
        SortBy::Id => SortKey::Number(item.id),
        SortBy::Title => SortKey::Text(fold(&item.title)),
        SortBy::Price => SortKey::Number(item.price_cents),
        SortBy::Updated => SortKey::Number(item.updated_ms),
        SortBy::Available => SortKey::Number(item.available()),
    };
    let items = state.catalog.items().values().filter(|item| wanted(item));
    let mut places: Vec<Position> =
        items.map(|item| Position { key: key(item), id: item.id }).collect();
    places.sort();
    if listing.sort.descending {
        places.reverse();
    }
    places
}

/// The expected items of a listing.
pub(super) fn expected(state: &State, listing: &Listing, query: Option<&str>) -> Vec<ItemId> {
    places(state, listing, query).into_iter().map(|place| place.id).collect()
}
