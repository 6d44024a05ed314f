//! The counts of one sale: their file, their table, and their comparison.

use std::{collections::BTreeMap, fs, path::Path};

use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};

use crate::figures::grouped;

/// The sum over all processes.
const ALL: &str = "all";
/// How much a sum may exceed the recorded one.
const ALLOWED_PERCENT: f64 = 10.0;
/// Other load on the machine changes this count, so it has a limit of its own.
pub(super) const WAKE_UPS: &str = "wake-ups";
const WAKE_UPS_ALLOWED_PERCENT: f64 = 35.0;

/// The counts of one sale, by their name and then by process.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Counts(BTreeMap<String, BTreeMap<String, f64>>);

impl Counts {
    pub(super) fn add(&mut self, name: &str, process: &str, count: f64) {
        let row = self.0.entry(name.to_owned()).or_default();
        for column in [process, ALL] {
            let sum = row.entry(column.to_owned()).or_default();
            *sum = ((*sum + count) * 1e3).round() / 1e3;
        }
    }

    pub(super) fn read(file: &Path) -> Result<Self> {
        let read = || anyhow::Ok(serde_json::from_slice(&fs::read(file)?)?);
        read().with_context(|| format!("cannot read {}; run `make cost-record`", file.display()))
    }

    pub(super) fn write(&self, file: &Path) -> Result<()> {
        let text = serde_json::to_string_pretty(self)? + "\n";
        fs::write(file, text).with_context(|| format!("cannot write {}", file.display()))
    }

    /// A line for each count, with its change since `recorded`.
    pub(super) fn table(&self, recorded: &Self) -> String {
        let mut text = String::new();
        for (name, row) in &self.0 {
            for (process, &count) in row {
                let shown = if count < 100.0 { format!("{count:.2}") } else { grouped(count) };
                text += &format!("{name:16} {process:10} {shown:>10}");
                let change = self.change_percent(recorded, name, process);
                text += &change.map_or("\n".into(), |percent| format!(" {percent:+6.1} %\n"));
            }
        }
        text
    }

    fn change_percent(&self, recorded: &Self, name: &str, process: &str) -> Option<f64> {
        let of = |counts: &Self| counts.0.get(name)?.get(process).copied();
        Some((of(self)? / of(recorded)? - 1.0) * 100.0)
    }

    /// Fails if a sum is too far above the recorded one, or is not recorded.
    pub(super) fn check(&self, recorded: &Self) -> Result<()> {
        for name in self.0.keys() {
            let percent = self.change_percent(recorded, name, ALL);
            let percent = percent.with_context(|| format!("the {name} are not recorded"))?;
            let allowed = if name == WAKE_UPS { WAKE_UPS_ALLOWED_PERCENT } else { ALLOWED_PERCENT };
            ensure!(
                percent <= allowed,
                "a sale needs {percent:.1} % more {name} than recorded, and {allowed} \
                 % are allowed. Find the cause in the profiles. If it is justified, run `make \
                 cost-record`, and give the reason in the commit message"
            );
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn allocations(facade: f64, leader: f64) -> Counts {
        let mut counts = Counts::default();
        counts.add("allocations", "facade", facade);
        counts.add("allocations", "leader", leader);
        counts
    }

    #[test]
    fn check_limits_the_sum_of_all_processes() {
        let recorded = allocations(100.0, 100.0);
        allocations(150.0, 69.0).check(&recorded).unwrap();
        let error = allocations(100.0, 122.0).check(&recorded).unwrap_err().to_string();
        assert!(error.contains("11.0 % more allocations"), "{error}");
        assert!(recorded.check(&Counts::default()).is_err());
    }
}
