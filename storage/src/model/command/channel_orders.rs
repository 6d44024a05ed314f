//! The two commands for an order that another system keeps.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::ReferenceSearch;
use crate::model::{GoneUnits, LogTimeMs, ReportedUnits};

/// See [`Command::ChannelOrder`](super::Command::ChannelOrder).
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ChannelOrder {
    pub reference: String,
    pub customer: Option<String>,
    /// When its units have moved; `None` for now.
    pub happened_ms: Option<LogTimeMs>,
    pub call: ChannelCall,
    pub(crate) search: ReferenceSearch,
    /// Where the units move that name no location in `gone`.
    pub location: Option<String>,
    /// By SKU.
    pub gone: BTreeMap<String, GoneUnits>,
}

/// A promise or a fact.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ChannelCall {
    /// Reserves what the order lacks of these units of each SKU.
    Hold { lines: Vec<(String, u64)>, ttl_ms: u64 },
    /// Books the difference between these numbers and those of the last report.
    Report { revision: u64, lines: BTreeMap<String, ReportedUnits>, is_baseline: bool },
}

#[doc(hidden)]
impl ChannelOrder {
    pub fn new(reference: String, call: ChannelCall) -> Self {
        let search = ReferenceSearch::default();
        Self {
            reference,
            customer: None,
            happened_ms: None,
            call,
            search,
            location: None,
            gone: BTreeMap::new(),
        }
    }
}
