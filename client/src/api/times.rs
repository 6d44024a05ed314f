//! The times of a program, as requests have them.

use std::time::{SystemTime, UNIX_EPOCH};

/// A time as the revision of a channel order: its microseconds since 1970. Unlike a counter, it
/// does not fall back when the shop's database is restored.
pub fn revision_at(time: impl Into<SystemTime>) -> u64 {
    let since = time.into().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_micros()).unwrap_or(u64::MAX)
}

/// A time in RFC 3339. One beyond the year 9999 becomes a text that the store refuses.
pub(super) fn rfc_3339(time: SystemTime) -> String {
    jiff::Timestamp::try_from(time).map_or_else(|error| error.to_string(), |time| time.to_string())
}
