//! The fields that an erasure can remove.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Metadata;
use crate::disk::Since;

/// The fields of orders and reservations that can have personal data.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PersonalFields {
    /// The customer.
    pub customer: bool,
    /// The client's own reference, also those of shipments and refunds.
    pub reference: bool,
    /// The shop's own strings.
    pub metadata: bool,
    /// The reasons of cancellation and returns.
    #[serde(with = "Since::<8>")]
    pub reasons: bool,
}

impl PersonalFields {
    /// The fields of both sets.
    #[must_use]
    pub fn with(self, other: Self) -> Self {
        Self {
            customer: self.customer || other.customer,
            reference: self.reference || other.reference,
            metadata: self.metadata || other.metadata,
            reasons: self.reasons || other.reasons,
        }
    }

    /// The fields that are erased from an order. A `former` customer leaves only the name.
    pub(crate) fn for_order(self, is_former: bool) -> Self {
        if is_former { Self { customer: true, ..Self::default() } } else { self }
    }

    /// Whether there is a field in the set.
    pub fn any(self) -> bool {
        self != Self::default()
    }

    /// Clears these fields of a record. Returns whether one of them had data.
    pub(super) fn clear(
        self,
        customer: &mut Option<Arc<str>>,
        reference: &mut Option<Arc<str>>,
        metadata: &mut Metadata,
    ) -> bool {
        let had_customer = self.customer && customer.take().is_some();
        let had_reference = self.reference && reference.take().is_some();
        let had_metadata = self.metadata && !std::mem::take(metadata).is_empty();
        had_customer || had_reference || had_metadata
    }
}
