//! The units that were written off.

use serde::{Deserialize, Serialize};

/// `GET /v1/losses`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Losses {
    /// By reason, and then by location.
    pub rows: Vec<LossRow>,
}

/// The losses with one reason at one location.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct LossRow {
    /// `damaged`, `stolen`, `sent_back` or `given_away`.
    pub reason: String,
    /// The location.
    pub location: String,
    /// The number of its write-offs, without those that were taken back.
    pub write_offs: u64,
    /// Their units.
    pub units: u64,
}
