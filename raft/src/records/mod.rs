//! Pygmy's own records for the types of openraft, on disk and between members.
//!
//! openraft is built without its feature `serde`, so its layout cannot become a format. Each of its
//! types that is stored or sent has a record here, and is converted while it is encoded or decoded.
//! A field of such a type has `#[serde(with = "records")]`; a value by itself is wrapped in
//! [`Encode`] or [`Decode`]. `tests/golden` has the bytes.

mod log;
mod messages;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

pub(crate) use self::log::Entries;

/// A type that is encoded as a record.
pub(crate) trait HasRecord: Sized {
    /// The record. It borrows log entries and their data, so that encoding copies none of them.
    type Record<'a>: Serialize + de::DeserializeOwned;

    fn to_record(&self) -> Self::Record<'_>;

    fn from_record(record: Self::Record<'_>) -> Result<Self, InvalidRecord>;
}

/// Why a decoded record is no valid value.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct InvalidRecord(String);

/// Encodes a value as its record.
pub(crate) struct Encode<'a, T>(pub(crate) &'a T);

impl<T: HasRecord> Serialize for Encode<'_, T> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        serialize(self.0, to)
    }
}

/// Decodes a value from its record.
pub(crate) struct Decode<T>(pub(crate) T);

impl<'de, T: HasRecord> Deserialize<'de> for Decode<T> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        deserialize(from).map(Self)
    }
}

/// Writes the record of a value.
pub(crate) fn serialize<T: HasRecord, S: Serializer>(value: &T, to: S) -> Result<S::Ok, S::Error> {
    value.to_record().serialize(to)
}

/// Reads the record of a value.
pub(crate) fn deserialize<'de, T: HasRecord, D: Deserializer<'de>>(from: D) -> Result<T, D::Error> {
    T::from_record(Deserialize::deserialize(from)?).map_err(de::Error::custom)
}

impl<T: HasRecord> HasRecord for Option<T> {
    type Record<'a> = Option<T::Record<'a>>;

    fn to_record(&self) -> Self::Record<'_> {
        self.as_ref().map(T::to_record)
    }

    fn from_record(record: Self::Record<'_>) -> Result<Self, InvalidRecord> {
        record.map(T::from_record).transpose()
    }
}
