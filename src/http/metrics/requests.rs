//! `GET /v1/metrics/requests`: rates and latency percentiles from the histogram of durations.

use prometheus::{HistogramVec, core::Collector};
use serde::Serialize;
use utoipa::ToSchema;

use super::{
    BUCKETS,
    history::{History, rounded},
};
use crate::endpoints::{Mark, route_of};

/// The cumulative count of each bucket, and then that of all requests.
pub(super) const COUNTERS: usize = BUCKETS.len() + 1;

/// The requests to one node or facade in the last hour.
#[derive(Serialize, ToSchema)]
pub struct RequestHistory {
    /// One sample for each 5 seconds, oldest first.
    samples: Vec<RequestSample>,
}

/// The requests of one interval. Percentiles are estimated from a histogram, and null without
/// requests.
#[derive(Serialize, ToSchema)]
struct RequestSample {
    /// The end of the interval, RFC 3339 UTC.
    at: String,
    /// Answered requests a second.
    per_second: f64,
    /// The median latency in milliseconds.
    p50_ms: Option<f64>,
    /// The 90th percentile.
    p90_ms: Option<f64>,
    /// The 99th percentile.
    p99_ms: Option<f64>,
}

impl RequestHistory {
    pub(super) fn new(history: &History<COUNTERS>) -> Self {
        let samples = history.samples().into_iter().map(|sample| RequestSample {
            at: sample.at(),
            per_second: sample.per_second(sample.counts[BUCKETS.len()]),
            p50_ms: quantile_ms(&sample.counts, 0.5),
            p90_ms: quantile_ms(&sample.counts, 0.9),
            p99_ms: quantile_ms(&sample.counts, 0.99),
        });
        Self { samples: samples.collect() }
    }
}

/// Adds up the histograms of all routes that count.
pub(super) fn counts(durations: &HistogramVec) -> [u64; COUNTERS] {
    let observes = |label: &str| route_of(label).is_some_and(|route| route.is(Mark::Observes));
    let mut counts = [0; COUNTERS];
    for metric in durations.collect().iter().flat_map(|family| family.get_metric()) {
        if metric.get_label().iter().any(|label| observes(label.value())) {
            continue;
        }
        let histogram = metric.get_histogram();
        for (count, bucket) in counts.iter_mut().zip(histogram.get_bucket()) {
            *count += bucket.cumulative_count();
        }
        counts[BUCKETS.len()] += histogram.get_sample_count();
    }
    counts
}

/// Interpolates within a bucket, as `histogram_quantile` of Prometheus does.
fn quantile_ms(counts: &[u64; COUNTERS], quantile: f64) -> Option<f64> {
    let total = counts[BUCKETS.len()];
    if total == 0 {
        return None;
    }
    let rank = quantile * total as f64;
    let (mut lower, mut below) = (0.0, 0.0);
    for (upper, count) in BUCKETS.into_iter().zip(counts.map(|count| count as f64)) {
        if count >= rank {
            let seconds = lower + (upper - lower) * (rank - below) / (count - below);
            return Some(rounded(seconds * 1000.0));
        }
        (lower, below) = (upper, count);
    }
    Some(lower * 1000.0)
}

#[cfg(test)]
mod tests {
    use super::{super::RequestMetrics, *};

    #[tokio::test]
    async fn percentiles_cover_the_routes_that_count() {
        let durations = RequestMetrics::start().durations;
        let observe = |route, seconds, times| {
            (0..times).for_each(|_| durations.with_label_values(&["GET", route]).observe(seconds));
        };
        observe("/v1/changes", 9.0, 50);
        observe("/livez", 0.0, 50);
        assert_eq!(quantile_ms(&counts(&durations), 0.5), None);
        observe("/v1/items", 0.007, 80);
        observe("/v1/orders", 60.0, 20);
        assert_eq!(quantile_ms(&counts(&durations), 0.4), Some(7.5));
        assert_eq!(quantile_ms(&counts(&durations), 0.99), Some(10_000.0));
    }
}
