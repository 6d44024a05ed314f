//! The two commands for an order that another system keeps.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::ReferenceSearch;
use crate::{
    disk::Since,
    model::{DatedLines, GoneUnits, LogTimeMs, ReportedUnits, ReservationId, Spot},
};

/// See [`Command::ChannelOrder`](super::Command::ChannelOrder).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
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
    /// When its own system first used the reference. Another time means another order.
    #[serde(with = "Since::<16>")]
    pub created_ms: Option<u64>,
    /// By SKU. The sums of the report, and `gone`, include these units.
    #[serde(with = "Since::<16>")]
    pub(crate) dated: BTreeMap<String, DatedLines>,
    /// The location to which it is bound, or `Some(None)` for the pool. `None` keeps the order's.
    #[serde(with = "Since::<16>")]
    pub pickup_location: Option<Option<String>>,
    /// For a hold: whether the customer has the goods, by default at the author's location.
    #[serde(with = "Since::<16>")]
    pub is_in_hand: bool,
    /// A bound reservation that has put units aside for this order.
    #[serde(with = "Since::<16>")]
    pub reservation: Option<ReservationId>,
    /// For a hold: whether the lines with these SKUs accept a back-order.
    #[serde(with = "Since::<16>")]
    pub backorders: BTreeMap<String, bool>,
    /// For a hold: its place among the revisions of the order's reports.
    #[serde(with = "Since::<17>")]
    pub hold_revision: Option<u64>,
    /// For a report: whether it frees the rest of a hold that has a lower revision.
    #[serde(with = "Since::<17>")]
    pub ends_hold: bool,
}

/// A promise or a fact.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChannelCall {
    /// Reserves what the order lacks of these units of each SKU.
    Hold { lines: Vec<(String, u64)>, ttl_ms: u64 },
    /// Books the difference between these numbers and those of the last report.
    Report { revision: u64, lines: BTreeMap<String, ReportedUnits>, is_baseline: bool },
}

impl ChannelCall {
    /// Its SKUs; those of a hold in the order of its lines.
    pub fn skus(&self) -> Vec<String> {
        match self {
            Self::Hold { lines, .. } => lines.iter().map(|(sku, _)| sku.clone()).collect(),
            Self::Report { lines, .. } => lines.keys().cloned().collect(),
        }
    }
}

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
            created_ms: None,
            dated: BTreeMap::new(),
            pickup_location: None,
            is_in_hand: false,
            reservation: None,
            backorders: BTreeMap::new(),
            hold_revision: None,
            ends_hold: false,
        }
    }

    /// Gives some shipped and restocked units of the report their own time.
    pub fn add_dated(
        &mut self,
        sku: &str,
        location: Option<&str>,
        at_ms: LogTimeMs,
        units: ReportedUnits,
    ) {
        let units = [units.shipped, units.restocked].map(|it| it.try_into().unwrap_or(u32::MAX));
        if units != [0; 2] {
            let at = Spot { happened_ms: Some(at_ms), location: location.map(Into::into) };
            self.dated.entry(sku.to_owned()).or_default().entry(at).or_default().add(units);
        }
    }
}
