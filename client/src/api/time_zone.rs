//! The time zone of a store.

use serde::{Deserialize, Serialize};

/// `GET` and `PUT /v1/policy/time-zone`: the zone in which the days of the store begin.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct StoreTimeZone {
    /// A name such as `Europe/Berlin`; null if the store has none, and its days begin in UTC.
    #[serde(deserialize_with = "Option::deserialize")]
    #[cfg_attr(feature = "openapi", schema(required = true))]
    pub time_zone: Option<String>,
}

impl StoreTimeZone {
    /// The zone with a name, or none.
    pub fn new(time_zone: Option<String>) -> Self {
        Self { time_zone }
    }
}
