//! The record with the time zone of the store.

use jiff::tz::TimeZone;
pub use pygmy_client::api::StoreTimeZone;
use pygmy_storage::model::Registry;

use crate::registry::{self, Record};

impl Record for StoreTimeZone {
    const NAME: &'static str = "time_zone";
}

/// The zone in which the days of the store begin: its own, or UTC while it has none.
pub(crate) fn of_store(records: &Registry) -> TimeZone {
    let name = registry::get::<StoreTimeZone>(records).ok().and_then(|(it, _)| it.time_zone);
    name.and_then(|name| TimeZone::get(&name).ok()).unwrap_or(TimeZone::UTC)
}
