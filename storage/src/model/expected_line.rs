//! A line of an expected delivery.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::spelling::spelling;

/// The units of one item that are on order for one location.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExpectedLine {
    #[serde(deserialize_with = "crate::disk::texts::shared")]
    pub reference: Arc<str>,
    #[serde(deserialize_with = "crate::disk::texts::shared")]
    pub location: Arc<str>,
    pub units: u64,
    /// It can exceed `units`.
    pub arrived: u64,
}

#[doc(hidden)]
impl ExpectedLine {
    pub fn incoming(&self) -> u64 {
        self.units.saturating_sub(self.arrived)
    }

    /// Whether a delivery with this reference belongs to it, in any spelling.
    pub fn is_served_by(&self, reference: &str) -> bool {
        let (own, ends) = (spelling(&self.reference), reference.match_indices('/'));
        let mut ends = ends.map(|(at, _)| at).chain([reference.len()]);
        ends.any(|end| spelling(&reference[..end]) == own)
    }
}
