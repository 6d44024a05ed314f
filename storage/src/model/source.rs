//! Who has written a record, in which channel, and when and where its fact has happened.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{LogTimeMs, MAIN, actor_key, channel_key, location_key};
use crate::disk::Since;

/// How far the clock of a client may differ from log time.
pub(crate) const CLOCK_SKEW_MS: u64 = 5 * 60_000;
/// The greatest age of a fact. An older time is from a clock that was reset.
pub(crate) const FACT_AGE_DAYS: u64 = 366;
/// The greatest age of a count, because all later movements are read for it.
pub(crate) const COUNT_AGE_DAYS: u64 = 31;
pub(crate) const DAY_MS: u64 = 86_400_000;

/// The token that has sent a write.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Author {
    /// The token's name.
    pub actor: Option<Arc<str>>,
    /// The channel of the reservations and orders that name none.
    pub channel: Option<Arc<str>>,
    /// Whether reservations and orders outside that channel are unknown to it.
    pub is_confined: bool,
    /// The location of its facts that name none.
    pub location: Option<Arc<str>>,
    /// Whether it is confined to that location, and sees no promise of another channel even there.
    /// Only the interface reads this, so the log leaves it out.
    #[serde(skip)]
    pub is_clerk: bool,
    /// Whether it also has the reservations and orders whose references have its channel's name.
    #[serde(with = "Since::<16>")]
    pub is_shop: bool,
    /// Whether it is a clerk who also has the orders and the reservations of that location.
    #[serde(with = "Since::<17>")]
    pub is_branch: bool,
}

impl Author {
    /// Whether it may see and change a reservation or an order of a channel.
    pub fn sees(&self, channel: Option<&str>) -> bool {
        !self.is_confined || self.channel.as_deref() == channel
    }

    /// Whether it is the shop that a reference names. A shop's earlier token may have had no
    /// channel or another one, so the reference decides.
    pub fn owns(&self, reference: Option<&str>) -> bool {
        self.is_shop && names_channel(reference, self.channel.as_deref())
    }

    /// Whether it may see and change the order with this source and this present reference. For a
    /// shop, a reference with a prefix decides alone, so no order belongs to two shops.
    pub fn has_order(&self, source: &Source, reference: Option<&str>) -> bool {
        match self.is_shop && reference.is_some_and(|reference| reference.contains(':')) {
            true => self.owns(reference),
            false => self.sees(source.channel.as_deref()),
        }
    }

    /// Whether it may see and change the reservation with this source and reference.
    pub fn has(&self, source: &Source, reference: Option<&str>) -> bool {
        self.sees(source.channel.as_deref()) || self.owns(reference)
    }

    /// Whether it hands over the goods of a promise that is open at a location. It then sees that
    /// promise, whatever its channel.
    pub fn serves(&self, pickup_location: Option<&Arc<str>>) -> bool {
        pickup_location.is_some()
            && self.location.as_ref() == pickup_location
            && (self.is_branch || !(self.is_clerk || self.is_shop))
    }

    /// The location to which the token of a branch is confined.
    pub fn branch(&self) -> Option<&Arc<str>> {
        self.location.as_ref().filter(|_| self.is_branch)
    }
}

/// Whether a reference begins with the name of a channel and a colon. A shop's name can have dots,
/// for which its channel has hyphens.
pub(crate) fn names_channel(reference: Option<&str>, channel: Option<&str>) -> bool {
    let name = reference.and_then(|reference| Some(reference.split_once(':')?.0));
    name.zip(channel).is_some_and(|(name, channel)| {
        name.bytes().map(|byte| if byte == b'.' { b'-' } else { byte }).eq(channel.bytes())
    })
}

/// The origin of a record.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Source {
    /// The name of the token that has written it.
    pub actor: Option<Arc<str>>,
    /// The channel of its reservation or order, or else that of the token.
    pub channel: Option<Arc<str>>,
    /// The time of the fact, if the client has given one. Never after the log time of the record.
    pub happened_ms: Option<LogTimeMs>,
    /// The location of the fact, if the client or its token has given one.
    pub location: Option<Arc<str>>,
}

/// Where and when units move.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Spot {
    /// `None` for now.
    pub(crate) happened_ms: Option<LogTimeMs>,
    /// `None` for `main`, and for sold goods also the rest of the pool.
    pub(crate) location: Option<Arc<str>>,
}

impl Spot {
    pub(crate) fn shelf(&self) -> &Arc<str> {
        self.location.as_ref().unwrap_or(&MAIN)
    }

    pub(crate) fn time(&self, now_ms: LogTimeMs) -> LogTimeMs {
        self.happened_ms.unwrap_or(now_ms)
    }

    /// Takes what it leaves open from another one.
    pub(crate) fn or(&self, other: &Self) -> Self {
        Self {
            happened_ms: self.happened_ms.or(other.happened_ms),
            ..other.at(self.location.as_ref())
        }
    }

    /// The same time at another location, if one is given.
    pub(crate) fn at(&self, location: Option<&Arc<str>>) -> Self {
        Self { location: location.or(self.location.as_ref()).cloned(), ..*self }
    }
}

impl Source {
    pub(crate) fn spot(&self) -> Spot {
        Spot { happened_ms: self.happened_ms, location: self.location.clone() }
    }

    /// The location of the shelf that its record has moved.
    pub fn shelf(&self) -> &Arc<str> {
        self.location.as_ref().unwrap_or(&MAIN)
    }

    /// The time of the fact, for a record with this log time.
    pub fn time(&self, at_ms: LogTimeMs) -> LogTimeMs {
        self.happened_ms.unwrap_or(at_ms)
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = u64> + use<> {
        keys([&self.actor, &self.channel, &self.location].map(Option::as_deref))
    }
}

/// Selects records by their [`Source`]. The default selects all.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct SourceFilter {
    pub actor: Option<Arc<str>>,
    pub channel: Option<Arc<str>>,
    pub location: Option<Arc<str>>,
}

impl SourceFilter {
    /// Whether it selects a record.
    pub fn matches(&self, source: &Source) -> bool {
        (self.actor.is_none() || self.actor == source.actor)
            && (self.channel.is_none() || self.channel == source.channel)
            && (self.location.is_none() || self.location == source.location)
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = u64> + use<> {
        keys([&self.actor, &self.channel, &self.location].map(Option::as_deref))
    }
}

fn keys([actor, channel, location]: [Option<&str>; 3]) -> impl Iterator<Item = u64> + use<> {
    actor
        .map(actor_key)
        .into_iter()
        .chain(channel.map(channel_key))
        .chain(location.map(location_key))
}
