//! The metrics of the last hour, in memory: the increase of counters in each [`INTERVAL`].
//!
//! A background task reads the counters that exist for Prometheus, so requests pay nothing for it.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use parking_lot::Mutex;
use tokio::time::{Instant, MissedTickBehavior, interval};

const INTERVAL: Duration = Duration::from_secs(5);
/// One hour of samples.
const SAMPLES_MAX: usize = 720;

/// The increase of `N` counters in one interval.
#[derive(Clone)]
pub struct Sample<const N: usize> {
    end: jiff::Timestamp,
    duration: Duration,
    pub counts: [u64; N],
}

impl<const N: usize> Sample<N> {
    /// The end of the interval, RFC 3339 UTC.
    pub fn at(&self) -> String {
        format!("{:.3}", self.end)
    }

    pub fn per_second(&self, count: u64) -> f64 {
        rounded(count as f64 / self.duration.as_secs_f64())
    }
}

/// Rounds to three decimals, which keeps replies short.
pub(super) fn rounded(value: f64) -> f64 {
    (value * 1000.0).round() / 1000.0
}

/// The newest samples of `N` counters. Sampling ends when it is dropped.
pub struct History<const N: usize>(Arc<Mutex<VecDeque<Sample<N>>>>);

impl<const N: usize> History<N> {
    /// Starts sampling. The intervals before and after a `None` of `read` get no sample. Must be
    /// called within a tokio runtime.
    pub fn start(mut read: impl FnMut() -> Option<[u64; N]> + Send + 'static) -> Self {
        let history = Self(Arc::default());
        let samples = Arc::downgrade(&history.0);
        tokio::spawn(async move {
            let mut ticks = interval(INTERVAL);
            ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
            let mut previous: Option<(Instant, [u64; N])> = None;
            loop {
                ticks.tick().await;
                let Some(samples) = samples.upgrade() else { return };
                let current = read().map(|counts| (Instant::now(), counts));
                if let Some(((began, before), (now, after))) = previous.zip(current) {
                    let counts = std::array::from_fn(|i| after[i].saturating_sub(before[i]));
                    let mut samples = samples.lock();
                    if samples.len() == SAMPLES_MAX {
                        samples.pop_front();
                    }
                    let end = jiff::Timestamp::now();
                    samples.push_back(Sample { end, duration: now - began, counts });
                }
                previous = current;
            }
        });
        history
    }

    /// The samples, oldest first.
    pub fn samples(&self) -> Vec<Sample<N>> {
        self.0.lock().iter().cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn history_keeps_one_hour_of_rates() {
        let mut counter = (0..).step_by(10);
        let history = History::start(move || Some([counter.next()?]));
        tokio::time::sleep(Duration::from_secs(4000)).await;
        let samples = history.samples();
        assert_eq!(samples.iter().map(|sample| sample.duration.as_secs()).sum::<u64>(), 3600);
        assert!(samples.iter().all(|sample| sample.per_second(sample.counts[0]) == 2.0));
    }

    #[tokio::test(start_paused = true)]
    async fn increase_during_a_gap_is_left_out() {
        let mut readings = [Some([0]), Some([1]), None, Some([900]), Some([902])].into_iter();
        let history = History::start(move || readings.next()?);
        tokio::time::sleep(INTERVAL * 10).await;
        let counts: Vec<_> = history.samples().iter().map(|sample| sample.counts).collect();
        assert_eq!(counts, [[1], [2]]);
    }
}
