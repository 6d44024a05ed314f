//! Counts and latencies of operations.

use std::{borrow::Cow, collections::BTreeMap, time::Duration};

use hdrhistogram::Histogram;
use serde_json::{Value, json};

/// The largest recorded latency. Longer ones count as this.
const LATENCY_MAX: Duration = Duration::from_secs(600);
/// The precision of latencies, in significant digits.
const DIGITS: u8 = 3;
/// The reported quantiles of latencies, by name.
const QUANTILES: [(&str, f64); 4] = [("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("p999", 0.999)];

/// The results of measured operations.
#[derive(Debug, Clone)]
pub struct Tally {
    micros: Histogram<u64>,
    finished: u64,
    errors: BTreeMap<Cow<'static, str>, u64>,
    /// The latencies of failed operations, from sending.
    error_micros: Histogram<u64>,
}

impl Default for Tally {
    fn default() -> Self {
        let max = u64::try_from(LATENCY_MAX.as_micros()).expect("ten minutes fit");
        let micros = Histogram::new_with_bounds(1, max, DIGITS).expect("the bounds are valid");
        Self { error_micros: micros.clone(), micros, finished: 0, errors: BTreeMap::new() }
    }
}

impl Tally {
    /// Records the latency of a successful operation.
    pub fn latency(&mut self, latency: Duration) {
        self.micros.saturating_record(micros(latency));
    }

    /// Counts a successful operation that ended within the measured time.
    pub fn finish(&mut self) {
        self.finished += 1;
    }

    /// Counts a failed operation, with the time since it was sent.
    pub fn fail(&mut self, code: Cow<'static, str>, took: Duration) {
        *self.errors.entry(code).or_default() += 1;
        self.error_micros.saturating_record(micros(took));
    }

    /// Adds the results of another tally.
    pub fn add(&mut self, other: &Self) {
        self.micros.add(&other.micros).expect("all have the same bounds");
        self.error_micros.add(&other.error_micros).expect("all have the same bounds");
        self.finished += other.finished;
        for (code, count) in &other.errors {
            *self.errors.entry(code.clone()).or_default() += count;
        }
    }

    /// Resets all results.
    pub fn clear(&mut self) {
        self.micros.reset();
        self.error_micros.reset();
        self.finished = 0;
        self.errors.clear();
    }

    /// Successful operations that ended within the measured time.
    pub fn finished(&self) -> u64 {
        self.finished
    }

    /// Operations with a recorded latency: successful ones that began or ended within the measured
    /// time.
    pub fn latencies(&self) -> u64 {
        self.micros.len()
    }

    /// Failed operations.
    pub fn failed(&self) -> u64 {
        self.errors.values().sum()
    }

    /// Failed operations by code.
    pub fn errors(&self) -> &BTreeMap<Cow<'static, str>, u64> {
        &self.errors
    }

    /// A quantile of the latencies, from 0 to 1.
    pub fn quantile(&self, quantile: f64) -> Duration {
        Duration::from_micros(self.micros.value_at_quantile(quantile))
    }

    /// A quantile of the latencies of failed operations, from 0 to 1.
    pub fn error_quantile(&self, quantile: f64) -> Duration {
        Duration::from_micros(self.error_micros.value_at_quantile(quantile))
    }

    /// The longest latency.
    pub fn longest(&self) -> Duration {
        Duration::from_micros(self.micros.max())
    }

    /// The latencies as JSON, in microseconds; null if there are none.
    pub(crate) fn latency_json(&self) -> Value {
        latencies_json(&self.micros)
    }

    /// The latencies of failed operations as JSON, in microseconds; null if there are none.
    pub(crate) fn error_latency_json(&self) -> Value {
        latencies_json(&self.error_micros)
    }
}

fn micros(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}

fn latencies_json(micros: &Histogram<u64>) -> Value {
    if micros.is_empty() {
        return Value::Null;
    }
    let mut all: serde_json::Map<String, Value> = QUANTILES
        .iter()
        .map(|(name, quantile)| ((*name).to_owned(), micros.value_at_quantile(*quantile).into()))
        .collect();
    all.insert("max".into(), micros.max().into());
    all.insert("mean".into(), json!((micros.mean() * 10.0).round() / 10.0));
    Value::Object(all)
}
