//! A line of an expected delivery.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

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

    /// Whether a delivery with this reference belongs to it.
    pub fn is_served_by(&self, reference: &str) -> bool {
        let rest = reference.strip_prefix(&*self.reference);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }
}
