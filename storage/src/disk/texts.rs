//! Texts that many records repeat: each line of an order or a reservation has the title of its
//! item. In memory they share it. An encoding that repeats it can be 25 times as long.
//!
//! - A packed record from the form [`NUMBERED`] on has each title once, and then its number.
//! - Records that are decoded during [`sharing`] share their equal texts again.
//!
//! Serde's derives pass no context, so the tables belong to the thread.

use std::{
    cell::{Cell, RefCell},
    hash::{BuildHasher, Hash, RandomState},
    sync::Arc,
    thread::LocalKey,
};

use hashbrown::HashTable;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::{Level, level::NUMBERED};

/// The texts that a table has room for at first: the titles and SKUs of a usual page.
const NUMBERS_CAPACITY: usize = 200;

/// The texts of a packed record, each with its hash and its number.
struct Numbers {
    table: HashTable<(u64, Arc<str>, usize)>,
    /// Random, because clients choose the texts. The numbers do not depend on it.
    seed: u64,
}

impl Default for Numbers {
    fn default() -> Self {
        let seed = RandomState::new().hash_one(());
        Self { table: HashTable::with_capacity(NUMBERS_CAPACITY), seed }
    }
}

impl Numbers {
    /// The number of a text that has occurred before. A new one gets the next number.
    fn find_or_add(&mut self, text: &Arc<str>) -> Option<usize> {
        let (hash, next) = (xxh3_64_with_seed(text.as_bytes(), self.seed), self.table.len());
        let found = self.table.find(hash, |(_, known, _)| known == text).map(|entry| entry.2);
        if found.is_none() {
            self.table.insert_unique(hash, (hash, Arc::clone(text), next), |entry| entry.0);
        }
        found
    }
}

// It is never iterated, so its random order has no effect.
#[allow(clippy::disallowed_types)]
type Set<T> = std::collections::HashSet<Arc<T>>;

/// An entry of metadata.
type Pair = (Box<str>, Box<str>);

#[derive(Default)]
struct Shared {
    texts: Set<str>,
    metadata: Set<[Pair]>,
}

thread_local! {
    static WRITTEN: RefCell<Option<Numbers>> = const { RefCell::new(None) };
    /// Whether a packed record is written in a form with numbered texts.
    static IS_PACKING: Cell<bool> = const { Cell::new(false) };
    static READ: RefCell<Option<Vec<Arc<str>>>> = const { RefCell::new(None) };
    static SHARED: RefCell<Option<Shared>> = const { RefCell::new(None) };
}

type Table<T> = &'static LocalKey<RefCell<Option<T>>>;

/// Runs work with a table, if it is needed. An enclosing call keeps its table.
fn with_table<T: Default, R>(table: Table<T>, is_needed: bool, work: impl FnOnce() -> R) -> R {
    /// Removes the table, also after a panic.
    struct Scope<T: 'static>(Table<T>);
    impl<T> Drop for Scope<T> {
        fn drop(&mut self) {
            self.0.set(None);
        }
    }
    let _scope = (is_needed && table.with_borrow(Option::is_none)).then(|| {
        table.set(Some(T::default()));
        Scope(table)
    });
    work()
}

/// Encodes one packed record in the form of a level.
pub(crate) fn packing<R>(form: Level, encode: impl FnOnce() -> R) -> R {
    let before = IS_PACKING.replace(form >= NUMBERED);
    let encoded = with_table(&WRITTEN, form >= NUMBERED, encode);
    IS_PACKING.set(before);
    encoded
}

/// Encodes in a form from [`NUMBERED`] on, but repeats each text, so that no row needs another.
pub(crate) fn spelling_out<R>(encode: impl FnOnce() -> R) -> R {
    let before = IS_PACKING.replace(true);
    let encoded = encode();
    IS_PACKING.set(before);
    encoded
}

/// Decodes one packed record in the form of a level.
pub(crate) fn unpacking<R>(form: Level, decode: impl FnOnce() -> R) -> R {
    with_table(&READ, form >= NUMBERED, decode)
}

/// Decodes any number of records, whose equal texts share memory.
pub(crate) fn sharing<R>(decode: impl FnOnce() -> R) -> R {
    with_table(&SHARED, true, decode)
}

/// Decodes records that are dropped soon. During [`sharing`], its table would keep their texts.
pub(crate) fn unshared<R>(decode: impl FnOnce() -> R) -> R {
    let shared = SHARED.take();
    let decoded = decode();
    SHARED.set(shared);
    decoded
}

fn share<T: Eq + Hash + ?Sized>(value: Arc<T>, set: fn(&mut Shared) -> &mut Set<T>) -> Arc<T> {
    SHARED.with_borrow_mut(|shared| {
        let Some(set) = shared.as_mut().map(set) else { return value };
        set.get(&value).cloned().unwrap_or_else(|| {
            set.insert(Arc::clone(&value));
            value
        })
    })
}

fn share_text(text: Arc<str>) -> Arc<str> {
    share(text, |shared| &mut shared.texts)
}

/// For `#[serde(deserialize_with)]`: a text that takes part in [`sharing`].
pub(crate) fn shared<'de, D: Deserializer<'de>>(from: D) -> Result<Arc<str>, D::Error> {
    Arc::deserialize(from).map(share_text)
}

/// The same for metadata: each idempotency record of a changed item has that of the item.
pub(crate) fn shared_metadata<'de, D: Deserializer<'de>>(
    from: D,
) -> Result<Option<Arc<[Pair]>>, D::Error> {
    let entries = Option::deserialize(from)?;
    Ok(entries.map(|entries| share(entries, |shared| &mut shared.metadata)))
}

/// For `#[serde(with)]`: a [`shared`] text that packed records number.
pub(crate) mod numbered {
    use super::*;

    #[derive(Serialize, Deserialize)]
    enum Text<T> {
        New(T),
        /// The position of a text among the new ones of the record, from 0.
        Repeated(usize),
    }

    #[inline]
    pub(crate) fn serialize<S: Serializer>(text: &Arc<str>, to: S) -> Result<S::Ok, S::Error> {
        if IS_PACKING.get() { number(text, to) } else { to.serialize_str(text) }
    }

    #[inline(never)]
    fn number<S: Serializer>(text: &Arc<str>, to: S) -> Result<S::Ok, S::Error> {
        let number = WRITTEN.with_borrow_mut(|numbers| numbers.as_mut()?.find_or_add(text));
        number.map_or(Text::New(&**text), Text::Repeated).serialize(to)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Arc<str>, D::Error> {
        READ.with_borrow_mut(|texts| {
            let Some(texts) = texts else { return shared(from) };
            let number = match Text::deserialize(from)? {
                Text::Repeated(number) => number,
                Text::New(text) => {
                    texts.push(share_text(text));
                    texts.len() - 1
                }
            };
            texts.get(number).cloned().ok_or_else(|| D::Error::custom("a title is missing"))
        })
    }
}
