//! The reported sales of SKUs that no item has, with their places and times. They are kept so that
//! the store can book them when an item gets the SKU, without another report.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{DatedLines, GoneUnits, LogIndex, LogTimeMs, OrderId, ReportedUnits, Source};
use crate::disk::Added;

/// The most reports of one order that are kept.
const STEPS_MAX: usize = 8;

/// The unknown SKUs of one channel order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnknownSale {
    #[serde(with = "Added::<16>")]
    pub order: OrderId,
    /// The reports that have changed them, oldest first. A line without a time is dated by the
    /// report that has changed it, so the last report alone would not do.
    pub(crate) steps: Vec<UnknownStep>,
}

/// What one report has said about the unknown SKUs.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UnknownStep {
    pub(crate) index: LogIndex,
    /// It always has a time.
    pub(crate) source: Source,
    pub(crate) lines: BTreeMap<Arc<str>, UnknownLine>,
}

/// All lines of one SKU in a report.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UnknownLine {
    pub(crate) units: ReportedUnits,
    pub(crate) gone: GoneUnits,
    pub(crate) dated: DatedLines,
}

/// See [`Command::DismissUnknownSkus`](super::Command::DismissUnknownSkus).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DismissedSkus {
    /// A SKU, or the beginning of SKUs and a `*`.
    pub sku: String,
    /// Only the sales that this token has reported.
    pub token: Option<String>,
}

impl UnknownSale {
    /// Whose room it takes: that of its channel, or else that of its token.
    pub(crate) fn owner(&self) -> Option<Arc<str>> {
        let source = self.source()?;
        source.channel.clone().or_else(|| source.actor.clone())
    }

    /// Each SKU with its sold units.
    pub fn skus(&self) -> impl Iterator<Item = (&Arc<str>, u64)> {
        let lines = self.steps.last().into_iter().flat_map(|step| &step.lines);
        lines.map(|(sku, line)| (sku, line.units.quantity))
    }

    /// The source of the newest report that has changed them.
    pub fn source(&self) -> Option<&Source> {
        Some(&self.steps.last()?.source)
    }

    /// The time of the first report.
    pub fn first_ms(&self) -> Option<LogTimeMs> {
        self.steps.first()?.source.happened_ms
    }

    /// Adds a report, and forgets the SKUs that it lacks. At the limit, the changes of the second
    /// report become those of the third.
    pub(crate) fn push(&mut self, step: UnknownStep) {
        self.retain(|sku| step.lines.contains_key(sku));
        if self.steps.last().is_none_or(|last| last.lines != step.lines) && !step.lines.is_empty() {
            self.steps.push(step);
        }
        if self.steps.len() > STEPS_MAX {
            self.steps.remove(1);
        }
    }

    /// Keeps some of the SKUs. So each step has at least the SKUs of the one before it.
    pub(crate) fn retain(&mut self, keeps: impl Fn(&str) -> bool) {
        self.steps.iter_mut().for_each(|step| step.lines.retain(|sku, _| keeps(sku)));
        self.steps.retain(|step| !step.lines.is_empty());
    }
}
