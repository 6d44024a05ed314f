//! Feature levels: the fields, commands and messages that a cluster may use, so that members of
//! different versions can work together.
//!
//! Every encoded record has the *form* of a level. It is written in the oldest form that can hold
//! it: a field that a later level added is left out if it has its default value. New content enters
//! the state through commands alone, and the leader accepts a command of a later level only after
//! the cluster was raised to it. So earlier versions can read everything that is written below that
//! level: log entries, checkpoints, snapshots and messages.
//!
//! The form does not depend on the version that writes it. So hashes over encoded records (the
//! state hash, the fingerprint of a request) are equal on members of all versions.

use std::{cell::Cell, fmt};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{Error, Result};

/// A feature level. Level 1 is that of the first release.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Level(u8);

// Each rule holds from its level on. Below it, a member must do what earlier versions do, because
// all members must reach the same outcome.

/// An outcome lists all refused lines, not only the first.
pub(crate) const ALL_REFUSED_LINES: Level = Level(4);
/// A count can find fewer units than are reserved.
pub(crate) const SHORT_COUNTS: Level = Level(4);
/// The summaries of orders have their references.
pub(crate) const INDEXED_REFERENCES: Level = Level(4);
/// A packed record has each title once, and then its number.
pub(crate) const NUMBERED: Level = Level(6);
/// The claim of an idempotency key has a date, and says whether a server has generated the key.
pub const DATED_CLAIMS: Level = Level(7);
/// Stock can be committed, back-orders wait in line, and orders have versions.
pub const STOCK_AND_MONEY: Level = Level(8);
/// Returns and cancellations record their amounts for the journal.
pub(crate) const JOURNAL: Level = Level(8);
/// Old amendments leave memory, and `apply` itself reads the order that a command changes.
pub(crate) const COLD_AMENDMENTS: Level = Level(8);
/// A count delivers no owed units, and that of an import can find fewer than are reserved.
pub(crate) const TRUE_COUNTS: Level = Level(8);
/// The number of a deleted item is not assigned again.
pub(crate) const RETIRED_ITEM_IDS: Level = Level(8);
/// The lines of orders have SKUs, and their texts have a limit.
pub(crate) const LINE_SKUS: Level = Level(8);
/// A tax above its amount is refused.
pub(crate) const CHECKED_TAX: Level = Level(8);
/// The rows of the change history have events.
pub(crate) const CHANGE_EVENTS: Level = Level(8);
/// An erasure also removes data that was added since its plan, or since an earlier erasure.
pub(crate) const REPEATED_ERASURE: Level = Level(8);
/// The state has a registry of settings and machines.
pub const REGISTRY: Level = Level(10);
/// The commands of a checkout leave a backlog of overdue reservations to the leader's ticks.
pub(crate) const PACED_EXPIRY: Level = Level(11);
/// All other commands do so, too.
pub(crate) const PACED_FOR_ALL: Level = Level(12);
/// An order keeps its counts against the limits for each customer while it has no customer.
pub(crate) const COUNTS_WITHOUT_CUSTOMER: Level = Level(12);
/// An import of orders carries the result of its proposer's search.
pub(crate) const SEARCHED_IMPORTS: Level = Level(12);
/// An import of orders adds only the sales and refunds that are missing, and reports its sums.
pub(crate) const OVERLAPPING_IMPORTS: Level = Level(13);
/// A row of an import whose topic is absent can have one for a new item.
pub(crate) const DEFAULT_TOPICS: Level = Level(13);
/// Each reservation knows which of its units are not on the shelf.
pub(crate) const WAITING_HOLDS: Level = Level(14);
/// New lines of a reservation may keep its units of an inactive item.
pub(crate) const KEPT_INACTIVE: Level = Level(14);

/// Writes have an author, facts have their own time, and items have that of their last count.
pub const FACTS: Level = Level(15);
/// Units that a reservation frees, or that are unshipped, serve the oldest waiting order first.
pub(crate) const ONE_QUEUE: Level = Level(15);
/// A cancellation takes back no earlier reduction or fee.
pub(crate) const KEPT_REFUNDS: Level = Level(15);
/// The present SKU of an item names the lines that were sold with an earlier one.
pub(crate) const RENAMED_SKUS: Level = Level(15);
/// The change that deletes an item, or replaces its SKU, has the former SKU.
pub(crate) const FORMER_SKUS: Level = Level(15);
/// A sale hashes only the counters of its items.
pub(crate) const SPLIT_HASHES: Level = Level(15);
/// A chunk of the change history has each pattern of a row once, and is not compressed.
pub(crate) const CHANGE_PATTERNS: Level = Level(15);

/// A shelf below zero lowers the offer, and so do the units that its count leaves unexplained.
pub(crate) const SHELF_DEBTS: Level = Level(16);
/// A parcel that has left is booked although its units were cancelled.
pub(crate) const LATE_PARCELS: Level = Level(16);
/// An item with shelves books an import, and a dated sale without a shipment, like any other.
pub(crate) const EQUAL_BOOKS: Level = Level(16);
/// A dated line of a report, or a baseline, may name a removed location.
pub(crate) const OLD_LINES: Level = Level(16);
/// An item remembers its last SKUs, so that a late fact finds it.
pub(crate) const REMEMBERED_SKUS: Level = Level(16);
/// A unique reference is a repetition only if its fact has the same units.
pub(crate) const COMPARED_REPETITIONS: Level = Level(16);
/// A booked line of a delivery or a count is recognized, even if its location was removed.
pub(crate) const REPEATED_LINES: Level = Level(16);
/// A packed record of channel orders has parts, each of which can be read alone.
pub(crate) const DIVIDED: Level = Level(16);
/// The index of references is stored, and `apply` itself finds corrected references, too.
pub(crate) const REFERENCE_INDEX: Level = Level(16);
/// Units in stock that are added to an order change only the counters of their item.
pub(crate) const ADDED_IN_PLACE: Level = Level(16);
/// A summary has the rare kinds of rows, the span of the items, and the references of deliveries.
pub(crate) const SUMMARIZED_KINDS: Level = Level(16);
/// Items have codes, deliveries can be expected and corrected, and counts can have parts.
pub const STOCKROOM: Level = Level(16);
/// The store remembers revoked tokens, the reports and refusals of each token, and the sales of
/// unknown SKUs.
pub(crate) const SENDERS: Level = Level(16);
/// A token can have the scope `shop`, and with it the orders whose references name its channel.
pub const SHOPS: Level = Level(16);
/// The back-orders of a hold take no units of other reservations when they are reported.
pub(crate) const KEPT_BACKORDERS: Level = Level(16);

/// The refund for goods has no share of the tax on the shipping.
pub(crate) const SHIPPING_TAX: Level = Level(17);
/// A later return of an imported order puts its units into the stock, and takes back nothing that
/// its credit notes have.
pub(crate) const IMPORTED_RETURNS: Level = Level(17);
/// An item that is created without a stock loses the units that were sold of its SKU before.
pub const OMITTED_STOCK: Level = Level(17);
/// Each channel has idempotency keys of its own, whatever the scope of its token.
pub(crate) const CHANNEL_KEYS: Level = Level(17);
/// A channel order without `created_ms` is told from another one by its goods, and a report that
/// is ignored says so.
pub(crate) const REUSED_REFERENCES: Level = Level(17);
/// A return or a refund with another amount, or with damaged in place of restocked units, is no
/// repetition.
pub(crate) const COMPARED_REFUNDS: Level = Level(17);
/// Sold units stay on hand until they are shipped, unless the office has decided otherwise.
pub(crate) const COMMITS_BY_DEFAULT: Level = Level(17);
/// A full count is the last count of every item at its location, and the ledger has the items that
/// a count has left out or could not judge.
pub const FULL_COUNTS: Level = Level(17);
/// A report corrects the place of a line that the same entry has booked for a SKU that was unknown.
pub(crate) const CORRECTED_UNKNOWN_SKUS: Level = Level(17);
/// Goods in a customer's hand are refused only for the sake of another customer's promise.
pub(crate) const GOODS_IN_HAND: Level = Level(17);
/// A recount corrects older counts of its shelf, and a count vouches for its shelf for a day.
pub(crate) const SETTLED_COUNTS: Level = Level(17);
/// A delivery is compared only with recent ones, and a correction leaves other deliveries with its
/// reference alone.
pub const RECENT_DELIVERIES: Level = Level(17);
/// Only the request and its location say whether found units are withheld, and by default they are.
/// A count that is sent again with new goods releases its units.
pub const WITHHOLDS_BY_DEFAULT: Level = Level(17);
/// A past transfer that a count may have seen needs its time.
pub(crate) const DATED_TRANSFERS: Level = Level(17);
/// A delivery can name the order that it fulfils.
pub const NAMED_ORDERS: Level = Level(17);
/// A token with a location hands over no order that is collected at another one.
pub(crate) const OWN_COLLECTIONS: Level = Level(17);
/// The present reference of an order says which shop has it, and not the first one.
pub(crate) const PRESENT_REFERENCE: Level = Level(17);
/// An erased reference leaves a hash that still protects its fact, and a purge follows.
pub(crate) const WHOLE_ERASURES: Level = Level(17);
/// All forms of a text mean one item, and another item gets such a text only on purpose.
pub const ONE_MEANING: Level = Level(17);
/// Each channel or location has a part of a shared limit, and outdated counts end.
pub(crate) const OWN_ROOM: Level = Level(17);
/// The locations of a line are checked although its SKU is unknown.
pub(crate) const PLACED_UNKNOWN_SKUS: Level = Level(17);
/// The change that deletes an item has its codes.
pub(crate) const FORMER_CODES: Level = Level(17);
/// The settings of the cluster say who should lead, and what needs no operator.
pub const PRODUCTION_SETTINGS: Level = Level(17);
/// The transfer that corrects a report names its order, and is no paper.
pub(crate) const CORRECTIONS_OF_ORDERS: Level = Level(17);
/// A line of a channel order keeps the units that it had shipped before its item was created, and
/// for an item without stock those of its baseline.
pub(crate) const EARLY_SALES: Level = Level(17);
/// A channel order keeps the line of a deleted item for the report of sales.
pub(crate) const FORMER_LINES: Level = Level(17);
/// The state database has the sums of sales.
pub const STORED_SALES: Level = Level(17);
/// The summaries of the ledger have its shelves, its losses, and its papers by kind and location.
/// Those of the orders have the numbers that their shops have given them.
pub(crate) const SUMMARIZED_DETAILS: Level = Level(17);
/// A token can have the scope `branch`, and with it the orders of its location.
pub const BRANCHES: Level = Level(17);
/// The report of an open channel order has the location of that order.
pub(crate) const OPEN_SHELVES: Level = Level(17);
/// A loss can have another reason than damage, and can be taken back. A damaged return without a
/// receipt is a loss, too.
pub const LOSS_REASONS: Level = Level(17);
/// A write-off, or the difference of a count, must name its location if the item has shelves.
pub(crate) const PLACED_LOSSES: Level = Level(17);

impl Level {
    /// The level of the first release, and of records without a level.
    pub const FIRST: Self = Self(1);
    /// The lowest level at which a cluster serves: that of version 0.7.0. The leader raises older
    /// data to it, and members that do not support it are refused.
    pub const SERVED: Self = Self(16);
    /// The newest level that this build supports.
    pub const LATEST: Self = Self(17);

    /// The level with this number.
    pub const fn new(number: u8) -> Self {
        Self(number)
    }

    /// The level of a record by the number in front of it, for a reader that supports levels up to
    /// this one.
    ///
    /// Errors: [`Error::UnknownFormat`] if a later version wrote the record.
    pub fn allow(self, number: u8, what: &str) -> Result<Self> {
        match (Self::FIRST..=self).contains(&Self(number)) {
            true => Ok(Self(number)),
            false => Err(Error::UnknownFormat { what: what.to_owned(), version: number }),
        }
    }

    /// The level's number.
    pub const fn number(self) -> u8 {
        self.0
    }
}

impl Default for Level {
    fn default() -> Self {
        Self::FIRST
    }
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Debug for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Level({})", self.0)
    }
}

/// A record that contains a level has at least the form of that level, so that versions without
/// support for the level refuse the record.
impl Serialize for Level {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        require(*self);
        self.0.serialize(to)
    }
}

impl<'de> Deserialize<'de> for Level {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        u8::deserialize(from).map(Self)
    }
}

/// The state of the current encoding or decoding. Serde's derives pass no context, so it is stored
/// here while [`write_form`] or [`read_form`] runs.
#[derive(Clone, Copy)]
struct Form {
    level: Level,
    /// The lowest level whose form loses no data, according to the fields encoded so far.
    complete: Level,
    /// The lowest level whose form can be decoded, possibly without optional fields.
    readable: Level,
}

impl Form {
    const fn of(level: Level) -> Self {
        Self { level, complete: Level::FIRST, readable: Level::FIRST }
    }
}

thread_local! {
    /// Outside of the codec, for example in the output of a test, nothing is left out.
    static FORM: Cell<Form> = const { Cell::new(Form::of(Level(u8::MAX))) };
}

/// The levels that an encoded value needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Written {
    /// A form of this level loses no data. If it is above the written level, fields were left out,
    /// and their content may need an even higher one.
    pub(crate) complete: Level,
    /// A form of this level can be decoded.
    pub(crate) readable: Level,
}

/// Serializes in the form of a level.
pub(crate) fn write_form<T>(level: Level, write: impl FnOnce() -> T) -> (T, Written) {
    let before = FORM.replace(Form::of(level));
    let value = write();
    let Form { complete, readable, .. } = FORM.replace(before);
    (value, Written { complete: complete.max(readable), readable })
}

/// Deserializes the form of a level.
pub(crate) fn read_form<T>(level: Level, read: impl FnOnce() -> T) -> T {
    write_form(level, read).0
}

fn require(level: Level) {
    let form = FORM.get();
    if level > form.readable {
        FORM.set(Form { readable: level, ..form });
    }
}

/// For a field that a later level added: `#[serde(with = "Since::<2>")]`.
///
/// Forms of earlier levels do not have the field, and decoding them yields its default. The default
/// must mean the behaviour of the store before the field existed. It must have no content of a
/// later level, because the codec finds the oldest form of a value from its newest one.
pub struct Since<const LEVEL: u8>;

impl<const LEVEL: u8> Since<LEVEL> {
    /// Writes the field, or nothing in the form of an earlier level.
    #[inline(always)]
    pub fn serialize<T, S>(value: &T, to: S) -> Result<S::Ok, S::Error>
    where
        T: Serialize + Default + PartialEq,
        S: Serializer,
    {
        let (form, added) = (FORM.get(), Level(LEVEL));
        if added > form.complete && *value != T::default() {
            FORM.set(Form { complete: added, ..form });
        }
        match form.level >= added {
            true => value.serialize(to),
            // This writes no bytes.
            false => to.serialize_unit(),
        }
    }

    /// Reads the field, or returns its default for the form of an earlier level.
    pub fn deserialize<'de, T, D>(from: D) -> Result<T, D::Error>
    where
        T: Deserialize<'de> + Default,
        D: Deserializer<'de>,
    {
        match FORM.get().level >= Level(LEVEL) {
            true => T::deserialize(from),
            false => Ok(T::default()),
        }
    }
}

/// For the content of an enum variant that a later level added: `#[serde(with = "Added::<2>")]`.
/// Earlier versions refuse a record with this variant.
pub struct Added<const LEVEL: u8>;

impl<const LEVEL: u8> Added<LEVEL> {
    /// Writes the content.
    pub fn serialize<T: Serialize, S: Serializer>(value: &T, to: S) -> Result<S::Ok, S::Error> {
        require(Level(LEVEL));
        value.serialize(to)
    }

    /// Reads the content.
    pub fn deserialize<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
        from: D,
    ) -> Result<T, D::Error> {
        T::deserialize(from)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::{Record, codec};

    /// A record of the first release.
    #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
    struct First {
        id: u64,
        rows: Vec<(u8, String)>,
    }

    /// The same record with fields that later levels added, directly and in a nested type.
    #[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
    struct Today {
        id: u64,
        rows: Vec<Row>,
        #[serde(with = "Since::<2>")]
        label: Option<String>,
    }

    #[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
    struct Row {
        kind: u8,
        title: String,
        #[serde(with = "Since::<2>")]
        detail: Option<Detail>,
    }

    #[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
    struct Detail {
        note: String,
        #[serde(with = "Since::<3>")]
        weight: u64,
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum Message {
        Old(u8),
        New(#[serde(with = "Added::<2>")] u8),
    }

    fn first() -> First {
        First { id: 7, rows: vec![(1, "one".to_owned()), (2, "two".to_owned())] }
    }

    fn today(detail: Option<Detail>) -> Today {
        let row = |kind, title: &str, detail| Row { kind, title: title.to_owned(), detail };
        Today { id: 7, rows: vec![row(1, "one", detail), row(2, "two", None)], label: None }
    }

    fn detail(weight: u64) -> Option<Detail> {
        Some(Detail { note: "n".to_owned(), weight })
    }

    #[test]
    fn unused_field_keeps_form() {
        let record = Record::of(&today(None));
        assert_eq!(record, Record::of(&first()));
        assert_eq!(record.level, Level::FIRST);
        assert_eq!(record.decode::<Today>("it").unwrap(), today(None));
        assert_eq!(codec::hash_of(1, &today(None)), codec::hash_of(1, &first()));
    }

    #[test]
    fn record_has_oldest_lossless_form() {
        let labelled = Today { label: Some("l".to_owned()), ..today(None) };
        for (value, level) in [(labelled, 2), (today(detail(0)), 2), (today(detail(9)), 3)] {
            let record = Record::of(&value);
            assert_eq!(record.level, Level::new(level), "{value:?}");
            assert_eq!(record.decode::<Today>("it").unwrap(), value);
            assert_ne!(codec::hash_of(1, &value), codec::hash_of(1, &today(None)));
            assert_eq!(codec::hash_of(1, &value), codec::hash128(1, &codec::encode(&value)));
        }
    }

    #[test]
    fn hash_is_that_of_encoding_at_any_length() {
        for length in 990..1040 {
            let mut value = today(None);
            value.rows[1].title = "x".repeat(length);
            for detail in [None, detail(9), detail(0)] {
                value.rows[0].detail = detail;
                assert_eq!(codec::hash_of(1, &value), codec::hash128(1, &codec::encode(&value)));
            }
        }
    }

    #[test]
    fn earlier_reader_misses_only_optional_fields() {
        let value = today(detail(9));
        let read = |level| {
            let sealed = codec::seal_for(Level::new(level), &value).unwrap();
            assert_eq!(sealed[0], level);
            codec::unseal_body(&sealed, "it")
                .map(|(level, body)| codec::decode_form::<Today>(level, body, "it").unwrap())
        };
        assert_eq!(read(1).unwrap(), today(None));
        assert_eq!(read(2).unwrap(), today(detail(0)));
        let sealed = codec::seal_for(Level::FIRST, &today(None)).unwrap();
        assert_eq!(codec::unseal::<First>(&sealed, "it").unwrap(), first());
    }

    #[test]
    fn added_variant_requires_its_level() {
        assert!(codec::seal_for(Level::FIRST, &Message::Old(1)).is_some());
        assert_eq!(codec::seal_for(Level::FIRST, &Message::New(1)), None);
        assert!(codec::seal_for(Level::new(2), &Message::New(1)).is_some());
        assert_eq!(Record::of(&Message::New(1)).level, Level::new(2));
        assert_eq!(Record::of(&Level::new(5)).level, Level::new(5));
        assert_eq!(Record::of(&Level::FIRST).level, Level::FIRST);
    }

    #[test]
    fn no_field_is_left_out_outside_codec() {
        assert_eq!(Record::of(&today(None)).level, Level::FIRST);
        assert_eq!(FORM.get().level, Level::new(u8::MAX));
    }
}
