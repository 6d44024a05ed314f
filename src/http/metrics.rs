//! Prometheus metrics that nodes and facades share: those of requests and of the process.
//!
//! Requests are counted as they happen. All other values are read for each [`Scrape`].

mod history;
mod requests;

use std::{
    fs,
    sync::{OnceLock, atomic::Ordering},
    time::Instant,
};

use axum::response::{IntoResponse, Response};
use http::{Method, header::CONTENT_TYPE};
use jiff::Timestamp;
use prometheus::{
    Counter, GaugeVec, Histogram, HistogramOpts, HistogramVec, IntCounter, IntCounterVec, Opts,
    Registry, TEXT_FORMAT, TextEncoder, core::Collector,
};
use rustix::process::{Resource, getrlimit};

pub use self::{history::History, requests::RequestHistory};
use crate::{
    endpoints::{Route, routes},
    problem::{ApiError, Code},
    tls::{self, Validity},
};

const VALID: &str = "the names of metrics and labels are distinct, valid constants";
/// The upper bounds of the buckets of request durations, in seconds.
const BUCKETS: [f64; 14] =
    [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0];
/// The label of unknown paths and methods, so that clients cannot create time series.
const OTHER: &str = "other";
static METHODS: [Method; 6] =
    [Method::GET, Method::POST, Method::PUT, Method::PATCH, Method::DELETE, Method::HEAD];

/// The metrics of the requests to one server.
pub struct RequestMetrics {
    requests: IntCounterVec,
    errors: IntCounterVec,
    durations: HistogramVec,
    history: History<{ requests::COUNTERS }>,
    /// For each route and then for unknown paths: those of each method, and then of the others.
    series: Vec<[Series; METHODS.len() + 1]>,
}

/// The time series of one route and method, from their first use on. Finding one by its labels
/// costs more than counting.
#[derive(Default)]
struct Series {
    duration: OnceLock<Histogram>,
    /// For the statuses from 200 on.
    successes: [OnceLock<IntCounter>; 5],
}

/// A request that is being measured.
pub struct Measurement<'a> {
    metrics: &'a RequestMetrics,
    series: &'a Series,
    pub(super) method: &'static str,
    pub(super) route: Option<&'static Route>,
    began: Instant,
}

impl RequestMetrics {
    /// Must be called within a tokio runtime.
    pub fn start() -> Self {
        let requests = Opts::new("pygmy_http_requests_total", "Answered requests.");
        let errors = Opts::new("pygmy_http_errors_total", "Errors that this process has issued.");
        let help = "Time until the head of the reply.";
        let durations = HistogramOpts::new("pygmy_http_request_duration_seconds", help);
        let durations = HistogramVec::new(durations.buckets(BUCKETS.into()), &["method", "route"])
            .expect(VALID);
        let sampled = durations.clone();
        Self {
            requests: IntCounterVec::new(requests, &["method", "route", "status"]).expect(VALID),
            errors: IntCounterVec::new(errors, &["code"]).expect(VALID),
            durations,
            series: (0..=routes().len()).map(|_| Default::default()).collect(),
            history: History::start(move || Some(requests::counts(&sampled))),
        }
    }

    /// The reply to `GET /v1/metrics/requests`.
    pub fn history(&self) -> Response {
        axum::Json(RequestHistory::new(&self.history)).into_response()
    }

    pub(crate) fn begin(&self, method: &Method, route: Option<&'static Route>) -> Measurement<'_> {
        let position = METHODS.iter().take_while(|known| *known != method).count();
        let series = &self.series[route.map_or(routes().len(), |route| route.position)][position];
        let method = METHODS.get(position).map_or(OTHER, Method::as_str);
        Measurement { metrics: self, series, method, route, began: Instant::now() }
    }

    /// The reply to `GET /metrics`. `collect` adds the metrics of the node or the facade, on a
    /// thread that may block.
    pub async fn scrape(&self, collect: impl FnOnce(&Scrape) + Send + 'static) -> Response {
        let scrape = Scrape(Registry::new());
        // A rate needs the zero before the first error.
        for code in Code::ALL {
            self.errors.with_label_values(&[code.as_str()]);
        }
        scrape.add(self.requests.clone());
        scrape.add(self.errors.clone());
        scrape.add(self.durations.clone());
        let encoded = tokio::task::spawn_blocking(move || {
            collect_process(&scrape);
            collect_tls(&scrape);
            collect(&scrape);
            TextEncoder::new().encode_to_string(&scrape.0.gather())
        });
        match encoded.await {
            Ok(Ok(text)) => ([(CONTENT_TYPE, TEXT_FORMAT)], text).into_response(),
            failed => {
                tracing::error!(?failed, "collecting the metrics failed");
                ApiError::new(Code::Internal, "Collecting the metrics failed.").into_response()
            }
        }
    }
}

impl Measurement<'_> {
    /// The path of the route, with placeholders.
    pub(super) fn label(&self) -> &'static str {
        self.route.map_or(OTHER, |route| route.path)
    }

    pub(crate) fn end(self, response: &Response) {
        let (route, Self { metrics, series, method, began, .. }) = (self.label(), self);
        let status = response.status();
        let counter = || metrics.requests.with_label_values(&[method, route, status.as_str()]);
        match series.successes.get(usize::from(status.as_u16().wrapping_sub(200))) {
            Some(kept) => kept.get_or_init(counter).inc(),
            None => counter().inc(),
        }
        let duration = || metrics.durations.with_label_values(&[method, route]);
        series.duration.get_or_init(duration).observe(began.elapsed().as_secs_f64());
        if let Some(code) = response.extensions().get::<Code>() {
            metrics.errors.with_label_values(&[code.as_str()]).inc();
        }
    }
}

/// The metrics of one reply.
pub struct Scrape(Registry);

impl Scrape {
    fn add(&self, metric: impl Collector + 'static) {
        self.0.register(Box::new(metric)).expect(VALID);
    }

    pub fn counter(&self, name: &str, help: &str, value: f64) {
        let counter = Counter::new(name, help).expect(VALID);
        counter.inc_by(value);
        self.add(counter);
    }

    /// A counter with a value for each combination of labels.
    pub fn counters<'a, const N: usize>(
        &self,
        name: &str,
        help: &str,
        labels: [&str; N],
        values: impl IntoIterator<Item = ([&'a str; N], f64)>,
    ) {
        let counters = prometheus::CounterVec::new(Opts::new(name, help), &labels).expect(VALID);
        for (labels, value) in values {
            counters.with_label_values(&labels).inc_by(value);
        }
        self.add(counters);
    }

    pub fn gauge(&self, name: &str, help: &str, value: f64) {
        self.gauges(name, help, [], [([], value)]);
    }

    /// A gauge with a value for each combination of labels.
    pub fn gauges<'a, const N: usize>(
        &self,
        name: &str,
        help: &str,
        labels: [&str; N],
        values: impl IntoIterator<Item = ([&'a str; N], f64)>,
    ) {
        let gauges = GaugeVec::new(Opts::new(name, help), &labels).expect(VALID);
        for (labels, value) in values {
            gauges.with_label_values(&labels).set(value);
        }
        self.add(gauges);
    }
}

/// A value that cannot be read is left out.
fn collect_process(scrape: &Scrape) {
    let version = [([env!("CARGO_PKG_VERSION")], 1.0)];
    scrape.gauges("pygmy_build_info", "The version of the program.", ["version"], version);
    if let Ok(files) = fs::read_dir("/proc/self/fd") {
        scrape.gauge("process_open_fds", "Open file descriptors.", files.count() as f64);
    }
    if let Some(limit) = getrlimit(Resource::Nofile).current {
        scrape.gauge("process_max_fds", "The limit of open file descriptors.", limit as f64);
    }
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let resident = status.lines().find_map(|line| line.strip_prefix("VmRSS:")?.strip_suffix("kB"));
    if let Some(Ok(kib)) = resident.map(|kib| kib.trim().parse::<f64>()) {
        scrape.gauge("process_resident_memory_bytes", "Resident memory.", kib * 1024.0);
    }
    let cpu = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
    let seconds = cpu.tv_sec as f64 + cpu.tv_nsec as f64 / 1e9;
    scrape.counter("process_cpu_seconds_total", "CPU time.", seconds);
}

/// Adds the metrics of the certificates and handshakes of this process.
fn collect_tls(scrape: &Scrape) {
    let loaded = tls::in_use();
    let times = |time: fn(&Validity) -> Timestamp| {
        let all = loaded.iter().flat_map(|loaded| loaded.validities());
        all.map(move |(setting, validity)| ([setting], time(validity).as_second() as f64))
    };
    let (name, help) = ("pygmy_certificate_start_timestamp_seconds", "The start of its validity.");
    scrape.gauges(name, help, ["setting"], times(|validity| validity.from));
    let (name, help) = ("pygmy_certificate_expiry_timestamp_seconds", "The end of its validity.");
    scrape.gauges(name, help, ["setting"], times(|validity| validity.until));
    let failed = tls::FAILED_HANDSHAKES.load(Ordering::Relaxed) as f64;
    scrape.counter("pygmy_tls_handshake_failures_total", "Handshakes that TLS refused.", failed);
}
