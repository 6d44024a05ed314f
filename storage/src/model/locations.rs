//! The places at which a store keeps goods.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, LazyLock},
};

use serde::{Deserialize, Serialize};

use super::{ItemId, LogIndex, LogTimeMs};
use crate::disk::{Added, Since};

/// The location that every store has. It is always pooled.
pub static MAIN: LazyLock<Arc<str>> = LazyLock::new(|| "main".into());

/// With `main`. It bounds the record of an item, and is part of the effect of commands.
const LOCATIONS_MAX: usize = 500;

/// The settings of a location.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Location {
    pub is_pooled: bool,
    pub title: Option<Arc<str>>,
    /// Whether some items may still have its former `is_pooled`. A command's value is ignored.
    pub is_pending: bool,
    /// Whether it [doubts](Locations::doubts) further units; without it, as `main` does. A command
    /// without it keeps the setting, because clients that replace a location may not know it.
    #[serde(with = "Since::<16>")]
    pub withholds_found: Option<bool>,
}

/// All locations of a store.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Locations {
    main_title: Option<Arc<str>>,
    further: BTreeMap<Arc<str>, Location>,
    /// The first item that the last change has not reached yet.
    sweep_from: Option<ItemId>,
    /// The first [`LOCATIONS_MAX`] removed ones, which the history may name.
    removed: BTreeSet<Arc<str>>,
    #[serde(with = "Since::<16>")]
    main_withholds_found: Option<bool>,
    /// The last full count of each location that has had one.
    #[serde(with = "Since::<17>")]
    full_counts: BTreeMap<Arc<str>, FullCount>,
}

/// A count that has looked for every item at its location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FullCount {
    pub(crate) reference: Arc<str>,
    /// When the counting has begun, and when it has ended.
    pub(crate) at_ms: LogTimeMs,
    pub(crate) until_ms: LogTimeMs,
    /// The entry that has booked it. It cannot have named an item that is newer.
    pub(crate) index: LogIndex,
}

impl Locations {
    pub const MAX: usize = LOCATIONS_MAX;

    pub fn are_several(&self) -> bool {
        !self.further.is_empty()
    }

    /// Whether records may name another location than `main`.
    pub fn were_several(&self) -> bool {
        self.are_several() || !self.removed.is_empty()
    }

    /// Whether records may name this location.
    pub fn may_have_had(&self, name: &str) -> bool {
        self.find(name).is_ok()
            || self.removed.contains(name)
            || self.removed.len() == LOCATIONS_MAX
    }

    /// `main`, and then the others by name.
    pub fn list(&self) -> impl Iterator<Item = (&Arc<str>, Location)> {
        let (title, withholds_found) = (self.main_title.clone(), self.main_withholds_found);
        let main = Location { is_pooled: true, title, is_pending: false, withholds_found };
        let further = self.further.iter().map(move |(name, one)| {
            let withholds_found = one.withholds_found.or(withholds_found);
            (name, Location { withholds_found, ..one.clone() })
        });
        [(&*MAIN, main)].into_iter().chain(further)
    }

    /// The stored name of a location, whose memory all records share.
    pub fn find(&self, name: &str) -> Result<&Arc<str>, LocationRefusal> {
        let found = self.further.get_key_value(name).map(|(name, _)| name);
        let found = found.or((name == &**MAIN).then_some(&*MAIN));
        found.ok_or_else(|| LocationRefusal::Unknown(name.into()))
    }

    /// The same for the optional name in a command.
    pub(crate) fn find_any(
        &self,
        name: Option<&str>,
    ) -> Result<Option<&Arc<str>>, LocationRefusal> {
        name.map(|name| self.find(name)).transpose()
    }

    /// The name of each location, by its name and its title in lower case.
    pub fn by_label(&self) -> BTreeMap<String, &Arc<str>> {
        let each = self.list().flat_map(|(name, one)| labels(name, &one).map(|it| (it, name)));
        each.collect()
    }

    /// Goods that go back to a removed location arrive at `main`.
    pub(crate) fn or_main(&self, name: &str) -> &Arc<str> {
        self.find(name).unwrap_or(&MAIN)
    }

    /// `None` for an unknown location.
    pub(crate) fn is_pooled(&self, name: &str) -> Option<bool> {
        self.further.get(name).map(|one| one.is_pooled).or((name == &**MAIN).then_some(true))
    }

    pub fn withholds_found(&self, name: &str) -> bool {
        let own = self.further.get(name).and_then(|one| one.withholds_found);
        own.or(self.main_withholds_found) == Some(true)
    }

    /// Whether another location may have the further units of a count in its books. Then they are
    /// withheld.
    pub fn doubts(&self, name: &str, new_goods: Option<bool>) -> bool {
        self.are_several() && self.doubts_delivery(name, new_goods)
    }

    /// Whether a delivery is refused if the books seem to have it already.
    pub fn doubts_delivery(&self, name: &str, new_goods: Option<bool>) -> bool {
        new_goods.map_or_else(|| self.withholds_found(name), |is_new| !is_new)
    }

    /// Lets all locations withhold found units, except those that have switched this off.
    pub(crate) fn withhold_by_default(&mut self) {
        self.main_withholds_found.get_or_insert(true);
    }

    pub(crate) fn full_count(&self, name: &str) -> Option<&FullCount> {
        self.full_counts.get(name)
    }

    /// Whether the last full count of a location has this reference.
    pub fn is_last_full_count(&self, name: &str, reference: &str) -> bool {
        self.full_count(name).is_some_and(|count| *count.reference == *reference)
    }

    /// Keeps a full count, unless the location has had a later one.
    pub(crate) fn add_full_count(&mut self, name: &Arc<str>, count: FullCount) {
        if self.full_count(name).is_none_or(|last| last.at_ms < count.at_ms) {
            self.full_counts.insert(Arc::clone(name), count);
        }
    }

    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut LogTimeMs> {
        self.full_counts.values_mut().flat_map(|count| [&mut count.at_ms, &mut count.until_ms])
    }

    pub(crate) fn put(&mut self, name: &str, new: &Location) -> Result<(), LocationRefusal> {
        let known = self.by_label();
        let mut owners = labels(name, new).into_iter().filter_map(|label| known.get(&label));
        if let Some(&other) = owners.find(|other| ****other != *name) {
            return Err(LocationRefusal::Taken(Arc::clone(other)));
        }
        if name == &**MAIN {
            if !new.is_pooled {
                return Err(LocationRefusal::Main);
            }
            self.main_title.clone_from(&new.title);
            self.main_withholds_found = new.withholds_found.or(self.main_withholds_found);
            return Ok(());
        }
        let is_pending = match self.further.get(name) {
            None if self.further.len() + 1 >= LOCATIONS_MAX => {
                return Err(LocationRefusal::TooMany);
            }
            // Items may still have the shelves of a removed namesake.
            None => self.sweep_from.is_some(),
            Some(old) if old.is_pooled == new.is_pooled => old.is_pending,
            Some(_) => {
                self.sweep_from = Some(0);
                true
            }
        };
        let withholds_found =
            new.withholds_found.or_else(|| self.further.get(name)?.withholds_found);
        self.further.insert(name.into(), Location { is_pending, withholds_found, ..new.clone() });
        Ok(())
    }

    pub(crate) fn remove(&mut self, name: &str) {
        self.further.remove(name);
        self.full_counts.remove(name);
        if self.removed.len() < LOCATIONS_MAX {
            self.removed.insert(name.into());
        }
        self.sweep_from = Some(0);
    }

    pub(crate) fn sweep_from(&self) -> Option<ItemId> {
        self.sweep_from
    }

    pub(crate) fn set_sweep_from(&mut self, item: Option<ItemId>) {
        self.sweep_from = item;
        self.further.values_mut().for_each(|one| one.is_pending &= item.is_some());
    }
}

/// Only ASCII is folded, because the tables of Unicode differ between versions of Rust.
fn labels(name: &str, location: &Location) -> [String; 2] {
    [name, location.title.as_deref().unwrap_or(name)].map(|text| text.trim().to_ascii_lowercase())
}

/// A refusal that is about a location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum LocationRefusal {
    #[error("no location is named {0:?}")]
    Unknown(Arc<str>),
    #[error("the location {0} has this name or title")]
    Taken(Arc<str>),
    #[error("the location main is always pooled, and cannot be removed")]
    Main,
    #[error("the limit of {LOCATIONS_MAX} locations is reached")]
    TooMany,
    #[error("with several locations, only a shipment says where sold goods leave")]
    NeedsShipments,
    #[error("the location {location} has goods or unbooked units of {items} of the items")]
    HoldsGoods { location: Arc<str>, items: u64 },
    #[error("the token {token} books its facts at {location}")]
    OfToken { location: Arc<str>, token: String },
    #[error("not all units of {name} lie at main, so each place needs its own count")]
    Unnamed { item: ItemId, name: String },
    #[error("the location {location} has {on_hand} of {name}, not {requested}")]
    Lacks { item: ItemId, name: String, location: Arc<str>, requested: u64, on_hand: u64 },
    #[error(
        "the pool can spare {free} of {name}, not {requested}, because the rest is reserved or sold"
    )]
    Claimed { item: ItemId, name: String, requested: u64, free: u64 },
    #[error(
        "the location {location} can spare {spare} of {name}, not {requested}, because the rest is \
         put aside or waits to be collected"
    )]
    Bound {
        #[serde(with = "Added::<16>")]
        item: ItemId,
        name: String,
        location: Arc<str>,
        requested: u64,
        spare: u64,
    },
    #[error("promises are bound to {location} (reservations: {reservations}, orders: {orders})")]
    HasPromises {
        #[serde(with = "Added::<16>")]
        location: Arc<str>,
        reservations: u64,
        orders: u64,
    },
    #[error("the order is to be collected at {0}")]
    CollectedAt(#[serde(with = "Added::<16>")] Arc<str>),
    #[error("the order takes its units from the pool")]
    InPool(#[serde(with = "Added::<16>")] ()),
    #[error(
        "a till is selling the goods of reservation {reservation}, for at most {seconds} s more"
    )]
    BeingSold {
        #[serde(with = "Added::<16>")]
        reservation: u64,
        seconds: u64,
    },
    #[error(
        "the delivery {reference:?} {} brought {units} of {name} to {location} already",
        if *has_others { "and others have" } else { "has" }
    )]
    Delivered {
        #[serde(with = "Added::<16>")]
        item: ItemId,
        name: String,
        location: Arc<str>,
        units: u64,
        reference: Arc<str>,
        has_others: bool,
        /// The time of the newest of these deliveries.
        #[serde(with = "Since::<17>")]
        at_ms: Option<LogTimeMs>,
    },
    #[error("all units of {name} that {order:?} expects have arrived already")]
    Arrived {
        #[serde(with = "Added::<16>")]
        item: ItemId,
        name: String,
        order: Arc<str>,
    },
    #[error(
        "{} that withholds units of {name} fits this request",
        if *is_ambiguous { "more than one count" } else { "no count" }
    )]
    WhichCount {
        #[serde(with = "Added::<16>")]
        item: ItemId,
        name: String,
        is_ambiguous: bool,
    },
    #[error("{name} is kept by location, and this change of its stock names none")]
    Unplaced {
        #[serde(with = "Added::<17>")]
        item: ItemId,
        name: String,
    },
}
