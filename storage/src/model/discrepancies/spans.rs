//! A count takes a while, and a movement during it may be reported only after its booking.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Discrepancies;
use crate::model::LogTimeMs;

/// The rest of the last count of a shelf. That count is booked as of its beginning.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CountSpan {
    pub(crate) until_ms: LogTimeMs,
    /// The reference of a count that has the item in several parts. `None` if a full count has seen
    /// none of the item.
    pub(crate) in_parts_of: Option<Arc<str>>,
}

impl Discrepancies {
    pub(crate) fn span(&self, location: &str) -> Option<&CountSpan> {
        self.spans.get(location)
    }

    pub(crate) fn set_span(&mut self, location: &Arc<str>, span: Option<CountSpan>) {
        match span {
            Some(span) => self.spans.insert(Arc::clone(location), span),
            None => self.spans.remove(location),
        };
    }

    /// Gives the last count of a shelf a later time.
    pub(crate) fn postpone_count(&mut self, location: &str, from_ms: LogTimeMs, to_ms: LogTimeMs) {
        let own = self.counts.iter_mut().filter(|count| *count.location == *location);
        own.filter(|count| count.at_ms == from_ms).for_each(|count| count.at_ms = to_ms);
    }
}
