//! The draft forms of feature levels 9 and 10.
//!
//! The first builds of these two levels wrote records without some fields that the level has now.
//! Both forms have the same number in front. So a record that cannot be decoded is decoded once
//! more, without the fields that are marked [`Late`]. Its checksum has ruled out damage before.
//!
//! Serde's derives pass no context, so the current draft belongs to the thread.

use std::cell::Cell;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{Level, Since};
use crate::Result;

/// The levels that have a draft. No other one may get one.
const LEVELS: [u8; 2] = [9, 10];

thread_local! {
    static DRAFT: Cell<Option<u8>> = const { Cell::new(None) };
}

/// Encodes or decodes in the draft form of a level.
pub(crate) fn with<T>(level: u8, work: impl FnOnce() -> T) -> T {
    let before = DRAFT.replace(Some(level));
    let value = work();
    DRAFT.set(before);
    value
}

/// Whether the current encoding or decoding has the draft form of a level.
pub(crate) fn is_current<const LEVEL: u8>() -> bool {
    DRAFT.get() == Some(LEVEL)
}

/// Decodes a record in the form of its level, or else in the draft of that form.
pub(crate) fn read<T>(level: Level, decode: impl Fn() -> Result<T>) -> Result<T> {
    if !LEVELS.contains(&level.number()) {
        return decode();
    }
    decode().or_else(|error| with(level.number(), decode).or(Err(error)))
}

/// Like [`Since`], for a field that the draft of its level lacks.
pub(crate) struct Late<const LEVEL: u8>;

impl<const LEVEL: u8> Late<LEVEL> {
    pub(crate) fn serialize<T, S>(value: &T, to: S) -> Result<S::Ok, S::Error>
    where
        T: Serialize + Default + PartialEq,
        S: Serializer,
    {
        match is_current::<LEVEL>() {
            true => to.serialize_unit(),
            false => Since::<LEVEL>::serialize(value, to),
        }
    }

    pub(crate) fn deserialize<'de, T, D>(from: D) -> Result<T, D::Error>
    where
        T: Deserialize<'de> + Default,
        D: Deserializer<'de>,
    {
        match is_current::<LEVEL>() {
            true => Ok(T::default()),
            false => Since::<LEVEL>::deserialize(from),
        }
    }
}
