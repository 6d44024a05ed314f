//! The file of results: JSON lines, first the settings and then the measurements.

use std::{collections::BTreeMap, fs, path::Path};

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::machine::Machine;

/// The settings of a run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Settings {
    /// The number of rounds, each with all phases.
    pub rounds: u32,
    /// Seconds of each measurement.
    pub seconds: u64,
    /// Seconds of load before each measurement.
    pub warm_up_seconds: u64,
    /// The number of items to which the operations are distributed.
    pub items: u32,
    /// The number of channel orders in the old store.
    #[serde(default)]
    pub old_orders: u64,
    /// The versions of the systems, by name.
    pub versions: BTreeMap<String, String>,
    /// The machine of all systems and of the load generator.
    pub machine: Machine,
}

/// One measurement.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Measurement {
    /// The number of the round, from 1.
    pub round: u32,
    /// The name of the phase.
    pub phase: String,
    /// The name of the system.
    pub system: String,
    /// Operations per second. For batches, orders per second.
    pub per_second: f64,
    /// Median latency in microseconds. `None` if no operation succeeded.
    pub p50_us: Option<u64>,
    /// 99th percentile of latency in microseconds.
    pub p99_us: Option<u64>,
    /// The number of failed operations.
    pub errors: u64,
    /// The steal time as a share of the CPU time: other virtual machines of the host used it.
    pub stolen: Option<f64>,
    /// For checkouts: the CPU time of each server for one, in microseconds.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub server_cpu_us: BTreeMap<String, f64>,
    /// All figures in the format of `pygmy bench --json`, and those of a drop or an expiry.
    pub figures: Value,
}

/// A line of a file of results.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Line {
    /// The first line.
    Settings(Settings),
    /// Every other line.
    Measurement(Measurement),
}

/// A file of results.
#[derive(Debug, Clone, PartialEq)]
pub struct Results {
    /// The settings of the run.
    pub settings: Settings,
    /// All measurements in the order in which they were made.
    pub measurements: Vec<Measurement>,
}

/// The results of one phase and system over all rounds.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Summary {
    /// Median of the operations per second.
    pub per_second: f64,
    /// The operations per second of the slowest and the fastest round.
    pub range: (f64, f64),
    /// Median of the median latencies, in microseconds.
    pub p50_us: Option<f64>,
    /// Median of the 99th percentiles of latency, in microseconds.
    pub p99_us: Option<f64>,
    /// Median of the CPU time of all servers for a checkout, in microseconds.
    pub server_cpu_us: Option<f64>,
    /// The number of failed operations in all rounds.
    pub errors: u64,
}

impl Results {
    /// Reads a file of results.
    pub fn read(file: &Path) -> Result<Self> {
        let text =
            fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
        Self::parse(&text).with_context(|| format!("{} is not a file of results", file.display()))
    }

    fn parse(text: &str) -> Result<Self> {
        let (mut settings, mut measurements) = (None, Vec::new());
        for (number, line) in (1..).zip(text.lines()) {
            match serde_json::from_str(line).with_context(|| format!("line {number}"))? {
                Line::Settings(found) => settings = Some(found),
                Line::Measurement(found) => measurements.push(found),
            }
        }
        let settings = settings.context("the line with the settings is missing")?;
        Ok(Self { settings, measurements })
    }

    pub(crate) fn of<'a>(
        &'a self,
        phase: &'a str,
        system: &'a str,
    ) -> impl Iterator<Item = &'a Measurement> + 'a {
        self.measurements.iter().filter(move |one| one.phase == phase && one.system == system)
    }

    /// Summarizes the rounds of a phase and system. `None` if there are no measurements.
    pub fn summary(&self, phase: &str, system: &str) -> Option<Summary> {
        let rates: Vec<_> = self.of(phase, system).map(|one| one.per_second).collect();
        let micros = |of: fn(&Measurement) -> Option<u64>| {
            median(self.of(phase, system).filter_map(of).map(|us| us as f64).collect())
        };
        let cpu =
            self.of(phase, system).map(|one| &one.server_cpu_us).filter(|cpu| !cpu.is_empty());
        Some(Summary {
            range: range(&rates),
            per_second: median(rates)?,
            p50_us: micros(|one| one.p50_us),
            p99_us: micros(|one| one.p99_us),
            server_cpu_us: median(cpu.map(|each| each.values().sum()).collect()),
            errors: self.of(phase, system).map(|one| one.errors).sum(),
        })
    }

    /// The ratio of the operations per second of two systems: the median of the ratios within each
    /// round.
    pub fn ratio(&self, phase: &str, system: &str, other: &str) -> Option<f64> {
        median(self.ratios(phase, system, other))
    }

    /// The ratio within each round.
    pub(crate) fn ratios(&self, phase: &str, system: &str, other: &str) -> Vec<f64> {
        self.ratios_between((phase, system), (phase, other))
    }

    /// The ratio within each round, between two pairs of a phase and a system.
    pub(crate) fn ratios_between(
        &self,
        (phase, system): (&str, &str),
        (other_phase, other): (&str, &str),
    ) -> Vec<f64> {
        let ratios = self.of(phase, system).filter_map(|one| {
            let other = self.of(other_phase, other).find(|other| other.round == one.round)?;
            (other.per_second > 0.0).then(|| one.per_second / other.per_second)
        });
        ratios.collect()
    }

    /// The share of steal time in the median measurement and in the worst one.
    pub fn steal_shares(&self) -> Option<(f64, f64)> {
        let shares: Vec<_> = self.measurements.iter().filter_map(|one| one.stolen).collect();
        let worst = shares.iter().copied().fold(0.0, f64::max);
        Some((median(shares)?, worst))
    }
}

/// The least and the greatest of numbers that are not negative.
pub(crate) fn range(numbers: &[f64]) -> (f64, f64) {
    numbers.iter().fold((f64::INFINITY, 0.0), |(least, most), one| (one.min(least), one.max(most)))
}

/// The middle number, or the mean of the two middle ones.
pub(crate) fn median(mut numbers: Vec<f64>) -> Option<f64> {
    numbers.sort_by(f64::total_cmp);
    let middle = numbers.len() / 2;
    match numbers.len() {
        0 => None,
        odd if odd % 2 == 1 => Some(numbers[middle]),
        _ => Some((numbers[middle - 1] + numbers[middle]) / 2.0),
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use serde_json::json;

    use super::*;

    pub(crate) fn results(rows: &[(u32, &str, &str, f64)]) -> Results {
        let machine = Machine {
            processor: "A processor".into(),
            processors: 2,
            memory_bytes: 8 << 30,
            kernel: "6.1".into(),
            filesystem: "ext4".into(),
            sync_us: 900,
        };
        let versions = [("pygmy", "0.1.0"), ("etcd", "3.4")];
        let versions = versions.map(|(name, version)| (name.into(), version.into())).into();
        let (rounds, seconds, warm_up_seconds, items) = (5, 5, 1, 100);
        let measurements = rows
            .iter()
            .map(|(round, phase, system, per_second)| Measurement {
                round: *round,
                phase: (*phase).into(),
                system: (*system).into(),
                per_second: *per_second,
                p50_us: Some(1_000),
                p99_us: Some(4_000),
                errors: 0,
                stolen: Some(f64::from(*round) / 100.0),
                server_cpu_us: BTreeMap::new(),
                figures: json!({}),
            })
            .collect();
        let settings = Settings {
            rounds,
            seconds,
            warm_up_seconds,
            items,
            old_orders: 1000,
            versions,
            machine,
        };
        Results { settings, measurements }
    }

    #[test]
    fn ratio_compares_systems_within_rounds() {
        let results = results(&[
            (1, "put-64", "pygmy", 100.0),
            (1, "put-64", "etcd", 50.0),
            (2, "put-64", "pygmy", 10.0),
            (2, "put-64", "etcd", 4.0),
            (3, "put-64", "pygmy", 90.0),
            (3, "put-64", "etcd", 30.0),
            (4, "put-64", "pygmy", 90.0),
        ]);
        assert_eq!(results.ratio("put-64", "pygmy", "etcd"), Some(2.5));
        let summary = results.summary("put-64", "pygmy").unwrap();
        assert_eq!((summary.per_second, summary.range), (90.0, (10.0, 100.0)));
        assert_eq!(summary.p99_us, Some(4_000.0));
        assert_eq!(results.summary("put-64", "postgres"), None);
        assert_eq!(results.ratio("put-64", "pygmy", "postgres"), None);
        assert_eq!(results.steal_shares(), Some((0.02, 0.04)));
    }

    #[test]
    fn results_are_read_back() {
        let results = results(&[(1, "put-64", "pygmy", 100.0)]);
        let first = Line::Settings(results.settings.clone());
        let second = Line::Measurement(results.measurements[0].clone());
        let line = |line: &Line| serde_json::to_string(line).unwrap();
        let text = format!("{}\n{}\n", line(&first), line(&second));
        assert!(text.starts_with("{\"type\":\"settings\""), "{text}");
        assert_eq!(Results::parse(&text).unwrap(), results);
        assert!(Results::parse(&line(&second)).is_err());
        assert!(Results::parse("{}").is_err());
    }
}
