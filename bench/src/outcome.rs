//! The results of a run.

use std::{collections::BTreeMap, time::Duration};

use serde_json::{Value, json};

use crate::{mix::Kind, tally::Tally, target::Fault};

/// An open loop has kept its rate if it reached this share of it,
const RATE_KEPT: f64 = 0.98;
/// or if its backlog at the end is at most the operations of one second divided by this.
const BACKLOG_DIVISOR: u64 = 20;

/// How a run ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum End {
    /// After its planned length.
    Complete,
    /// Interrupted by the caller. The figures cover the time before.
    Interrupted,
    /// The target became unreachable or unavailable. The figures cover the time until this was
    /// detected.
    Gone {
        /// The time since its last successful reply or refusal.
        silent: Duration,
        /// The last failure, if there was one.
        last: Option<Fault>,
    },
}

/// The additional results of an open loop.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct OpenLoop {
    /// The requested rate, in operations per second.
    pub asked: u32,
    /// Operations that were due within the measured time.
    pub due: u64,
    /// Operations that were sent more than 1 ms after they were due, because all clients were busy.
    pub late: u64,
    /// Operations that were never sent, because all clients were busy until the end.
    pub unsent: u64,
    /// The largest number of due operations that waited for a client.
    pub backlog_max: u64,
}

/// The results of a run.
#[derive(Debug, Clone)]
pub struct Outcome {
    /// How it ended.
    pub end: End,
    /// The measured time.
    pub measured: Duration,
    /// The results of each kind of operation.
    pub kinds: BTreeMap<Kind, Tally>,
    /// The additional results of an open loop.
    pub open: Option<OpenLoop>,
    /// Orders in one operation of [`Kind::Batch`].
    pub batch: usize,
    /// The CPU time of the load generator itself in the measured time.
    pub processor: Duration,
}

impl Outcome {
    /// The results of all kinds together.
    pub fn total(&self) -> Tally {
        let mut total = Tally::default();
        self.kinds.values().for_each(|tally| total.add(tally));
        total
    }

    /// Successful operations per second.
    pub fn per_second(&self) -> f64 {
        self.rate(self.kinds.values().map(Tally::finished).sum())
    }

    /// Placed orders per second, if the run has operations that place orders.
    pub fn orders_per_second(&self) -> Option<f64> {
        let of = |kind| self.kinds.get(&kind).map(Tally::finished);
        let (single, batches) = (of(Kind::Buy), of(Kind::Batch));
        (single.is_some() || batches.is_some())
            .then(|| self.rate(single.unwrap_or(0) + batches.unwrap_or(0) * self.batch as u64))
    }

    /// The CPU time of the load generator per operation.
    pub fn processor_per_operation(&self) -> Option<Duration> {
        let done: u64 = self.kinds.values().map(|tally| tally.finished() + tally.failed()).sum();
        (done > 0).then(|| self.processor.div_f64(done as f64))
    }

    /// The CPU time of the load generator as a share of one CPU.
    pub fn processor_share(&self) -> f64 {
        self.processor.as_secs_f64() / self.measured.as_secs_f64().max(f64::MIN_POSITIVE)
    }

    /// Whether the target did not keep the rate of an open loop.
    pub fn is_behind(&self) -> bool {
        self.open.is_some_and(|open| {
            let is_short = self.per_second() < f64::from(open.asked) * RATE_KEPT;
            is_short && open.unsent > u64::from(open.asked) / BACKLOG_DIVISOR
        })
    }

    /// The results as a JSON object.
    pub fn json(&self) -> Value {
        let total = self.total();
        let figures = |tally: &Tally| {
            json!({
                "operations": tally.finished(),
                "operations_per_second": rounded(self.rate(tally.finished())),
                "errors": tally.failed(),
                "errors_by": tally.errors(),
                "error_latency_us": tally.error_latency_json(),
                "latency_us": tally.latency_json(),
            })
        };
        let mut all = figures(&total);
        let (end, silent, last) = match &self.end {
            End::Complete => ("complete", None, None),
            End::Interrupted => ("interrupted", None, None),
            End::Gone { silent, last } => ("gone", Some(silent), last.as_ref()),
        };
        let more = json!({
            "end": end,
            "silent_seconds": silent.map(|silent| rounded(silent.as_secs_f64())),
            "last_error": last.map(|fault| &fault.detail),
            "measured_seconds": (self.measured.as_secs_f64() * 1e3).round() / 1e3,
            "orders_per_second": self.orders_per_second().map(rounded),
            "by_kind": self
                .kinds
                .iter()
                .map(|(kind, tally)| (kind.name().to_owned(), figures(tally)))
                .collect::<serde_json::Map<_, _>>(),
            "open_loop": self.open.map(|open| json!({
                "asked_per_second": open.asked,
                "achieved_per_second": rounded(self.per_second()),
                "kept": !self.is_behind(),
                "due": open.due,
                "late": open.late,
                "unsent": open.unsent,
                "backlog_max": open.backlog_max,
            })),
            "generator": {
                "processor_us_per_operation": self
                    .processor_per_operation()
                    .map(|time| rounded(time.as_secs_f64() * 1e6)),
                "processor_share": (self.processor_share() * 1e3).round() / 1e3,
            },
        });
        if let (Value::Object(all), Value::Object(more)) = (&mut all, more) {
            all.extend(more);
        }
        all
    }

    fn rate(&self, count: u64) -> f64 {
        count as f64 / self.measured.as_secs_f64().max(f64::MIN_POSITIVE)
    }
}

/// Rounds to one decimal place.
fn rounded(number: f64) -> f64 {
    (number * 10.0).round() / 10.0
}

/// The results of one second of a run.
#[derive(Debug)]
pub struct Second<'a> {
    /// Its number, from 1.
    pub number: u64,
    /// The operations that ended in it, whenever they began.
    pub tally: &'a Tally,
    /// Due operations that wait for a client; only in an open loop.
    pub backlog: Option<u64>,
}

impl Second<'_> {
    /// The results as a JSON object.
    pub fn json(&self) -> Value {
        json!({
            "type": "second",
            "second": self.number,
            "operations": self.tally.finished(),
            "errors": self.tally.failed(),
            "latency_us": self.tally.latency_json(),
            "backlog": self.backlog,
        })
    }
}
