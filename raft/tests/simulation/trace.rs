//! The trace of a simulation: its events in order, and the violations of invariants.

use std::{
    collections::BTreeMap,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use crate::clock;

/// The most reported violations of one run. Later ones usually follow from the first.
const VIOLATIONS_MAX: usize = 10;

/// The result of a run.
pub(crate) struct Run {
    /// The events, in order.
    pub(crate) events: Vec<String>,
    pub(crate) violations: Vec<String>,
    /// The number of events of each counted kind.
    pub(crate) counts: BTreeMap<&'static str, u64>,
}

/// The record of a run in progress. Two runs with the same seed have the same trace.
#[derive(Debug)]
pub(crate) struct Trace {
    events: Mutex<Vec<String>>,
    violations: Mutex<Vec<String>>,
    counts: Mutex<BTreeMap<&'static str, u64>>,
}

impl Trace {
    pub(crate) fn new() -> Self {
        Self { events: Mutex::default(), violations: Mutex::default(), counts: Mutex::default() }
    }

    /// The virtual time since the start of the run.
    pub(crate) fn now(&self) -> Duration {
        clock::now()
    }

    /// Whether the time is before `until`. Also `false` after a violation, which ends the run.
    pub(crate) fn is_before(&self, until: Duration) -> bool {
        self.now() < until && !self.is_violated()
    }

    pub(crate) fn event(&self, text: impl AsRef<str>) {
        let event = format!("{:>10.6} {}", self.now().as_secs_f64(), text.as_ref());
        lock(&self.events).push(event);
    }

    /// Records the violation of an invariant.
    pub(crate) fn violation(&self, text: impl AsRef<str>) {
        self.event(format!("VIOLATION {}", text.as_ref()));
        let mut violations = lock(&self.violations);
        if violations.len() < VIOLATIONS_MAX {
            violations.push(format!("{:.3} s: {}", self.now().as_secs_f64(), text.as_ref()));
        }
    }

    pub(crate) fn expect(&self, holds: bool, text: impl FnOnce() -> String) {
        if !holds {
            self.violation(text());
        }
    }

    pub(crate) fn count(&self, what: &'static str) {
        *lock(&self.counts).entry(what).or_default() += 1;
    }

    pub(crate) fn is_violated(&self) -> bool {
        !lock(&self.violations).is_empty()
    }

    /// The result of the run.
    pub(crate) fn to_run(&self) -> Run {
        Run {
            events: lock(&self.events).clone(),
            violations: lock(&self.violations).clone(),
            counts: lock(&self.counts).clone(),
        }
    }
}

/// Locks a mutex. A panic in simulated code is a violation anyway, so poisoning is ignored.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
