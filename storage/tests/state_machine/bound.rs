//! Promises that are bound to a location. `storage/tests/stories` tells their rules.

mod random;

pub(super) use super::pickups::{patch_place, put_aside, with};
