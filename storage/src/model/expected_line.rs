//! A line of an expected delivery.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{LogTimeMs, spelling::spelling};
use crate::disk::Since;

/// The units of one item that are on order for one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExpectedLine {
    #[serde(deserialize_with = "crate::disk::texts::shared")]
    pub reference: Arc<str>,
    #[serde(deserialize_with = "crate::disk::texts::shared")]
    pub location: Arc<str>,
    pub units: u64,
    /// It can exceed `units`.
    pub arrived: u64,
    /// The log time at which units have last arrived; 0 if that is unknown.
    #[serde(with = "Since::<17>")]
    pub arrived_ms: LogTimeMs,
    /// The references of the deliveries that have named this order.
    #[serde(with = "Since::<17>")]
    pub deliveries: Vec<Arc<str>>,
}

impl ExpectedLine {
    pub fn incoming(&self) -> u64 {
        self.units.saturating_sub(self.arrived)
    }

    pub(super) fn is_named_by(&self, delivery: &str) -> bool {
        self.deliveries.iter().any(|own| **own == *delivery)
    }

    /// Whether a delivery with this reference belongs to it: one that has named the order, or one
    /// with the order's reference in any spelling, or with that of a part such as `PO-7/2`.
    pub fn is_served_by(&self, reference: &str) -> bool {
        let (own, ends) = (spelling(&self.reference), reference.match_indices('/'));
        let mut ends = ends.map(|(at, _)| at).chain([reference.len()]);
        self.is_named_by(reference) || ends.any(|end| spelling(&reference[..end]) == own)
    }
}
