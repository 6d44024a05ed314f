//! Exports traces over OTLP, if the standard `OTEL_*` variables name an endpoint.
//!
//! The context of a request is its `traceparent` header (W3C Trace Context). Each server replaces
//! it with its own span, so a facade passes it on like any other header, also in frames.

use std::{
    sync::OnceLock,
    time::{Duration, Instant, SystemTime},
};

use anyhow::Context as _;
use axum::response::Response;
use http::{HeaderMap, HeaderName};
use opentelemetry::{
    Context, Key, KeyValue,
    propagation::{Extractor, Injector, TextMapPropagator},
    trace::{Span, SpanKind, Status, TraceContextExt, Tracer, TracerProvider},
};
use opentelemetry_otlp::{OTEL_EXPORTER_OTLP_TIMEOUT_DEFAULT, SpanExporter, WithHttpConfig};
use opentelemetry_sdk::{
    Resource,
    error::OTelSdkResult,
    propagation::TraceContextPropagator,
    trace::{SdkTracer, SdkTracerProvider, SpanData},
};
use parking_lot::Mutex;
use pygmy_client::api::header;

/// The shortest time between two log lines about failed exports.
const FAILURE_LOG_INTERVAL: Duration = Duration::from_secs(60);

static TRACER: OnceLock<SdkTracer> = OnceLock::new();

/// Exports the remaining spans when it is dropped.
pub struct Exporter(SdkTracerProvider);

impl Drop for Exporter {
    fn drop(&mut self) {
        if let Err(error) = self.0.shutdown_with_timeout(Duration::from_secs(1)) {
            tracing::warn!(target: "pygmy::traces", %error, "the last traces were not exported");
        }
    }
}

/// Starts the export, if it is configured. A thread sends the spans, and drops new ones while its
/// queue is full: requests never wait for the collector.
pub async fn init(service: &'static str, instance: &str) -> anyhow::Result<Option<Exporter>> {
    let Some(endpoint) = variable("TRACES_ENDPOINT").or_else(|| variable("ENDPOINT")) else {
        return Ok(None);
    };
    let is = |name, value| std::env::var(name).is_ok_and(|set| set.eq_ignore_ascii_case(value));
    if is("OTEL_SDK_DISABLED", "true") || is("OTEL_TRACES_EXPORTER", "none") {
        return Ok(None);
    }
    let protocol = variable("TRACES_PROTOCOL").or_else(|| variable("PROTOCOL"));
    if let Some(protocol) = protocol.filter(|protocol| protocol != "http/protobuf") {
        tracing::warn!(
            target: "pygmy::traces",
            protocol,
            "only the protocol http/protobuf is supported; name the collector's HTTP port"
        );
    }
    let mut exporter = SpanExporter::builder().with_http();
    if endpoint.starts_with("http://") {
        let timeout_ms = variable("TRACES_TIMEOUT").or_else(|| variable("TIMEOUT"));
        let timeout = timeout_ms.and_then(|ms| ms.parse().ok()).map(Duration::from_millis);
        let timeout = timeout.unwrap_or(OTEL_EXPORTER_OTLP_TIMEOUT_DEFAULT);
        // The default client fails on a system without root certificates.
        let client = reqwest::blocking::Client::builder().tls_certs_only([]).timeout(timeout);
        exporter =
            exporter.with_http_client(tokio::task::spawn_blocking(|| client.build()).await??);
    }
    let exporter = exporter.build();
    let exporter = exporter.context("cannot export traces; check OTEL_EXPORTER_OTLP_*")?;
    let instance = KeyValue::new("service.instance.id", instance.to_owned());
    let mut resource = Resource::builder().with_attribute(instance);
    let named = Resource::builder().build().get(&Key::new("service.name"));
    if named.is_none_or(|name| name.as_str().starts_with("unknown_service")) {
        resource = resource.with_service_name(service);
    }
    let provider = SdkTracerProvider::builder().with_resource(resource.build());
    let provider = provider.with_batch_exporter(Logged(exporter, Mutex::default())).build();
    TRACER.get_or_init(|| provider.tracer("pygmy"));
    tracing::info!(target: "pygmy::traces", "exporting traces over OTLP");
    Ok(Some(Exporter(provider)))
}

/// The value of `OTEL_EXPORTER_OTLP_{name}`, unless it is empty.
fn variable(name: &str) -> Option<String> {
    std::env::var(format!("OTEL_EXPORTER_OTLP_{name}")).ok().filter(|value| !value.is_empty())
}

/// An exporter that logs its failures, with the time of the last line.
#[derive(Debug)]
struct Logged(SpanExporter, Mutex<Option<Instant>>);

impl opentelemetry_sdk::trace::SpanExporter for Logged {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        self.0.export(batch).await.inspect_err(|error| {
            let mut logged = self.1.lock();
            if logged.is_none_or(|at| at.elapsed() >= FAILURE_LOG_INTERVAL) {
                *logged = Some(Instant::now());
                tracing::warn!(target: "pygmy::traces", %error, "cannot export traces");
            }
        })
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.0.shutdown_with_timeout(timeout)
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.0.set_resource(resource);
    }
}

/// The span of a request, until the head of its reply.
pub(crate) struct RequestSpan(Context);

impl RequestSpan {
    pub(crate) fn begin(method: &str, route: &str, headers: &mut HeaderMap) -> Option<Self> {
        let tracer = TRACER.get()?;
        let parent = TraceContextPropagator::new().extract(&Headers(&*headers));
        let span = tracer.span_builder(format!("{method} {route}")).with_kind(SpanKind::Server);
        let span = span.with_attributes([
            KeyValue::new("http.request.method", method.to_owned()),
            KeyValue::new("http.route", route.to_owned()),
        ]);
        let context = parent.with_span(span.start_with_context(tracer, &parent));
        TraceContextPropagator::new().inject_context(&context, &mut Headers(headers));
        Some(Self(context))
    }

    pub(crate) fn end(self, response: &Response) {
        let (span, status) = (self.0.span(), response.status());
        span.set_attribute(KeyValue::new("http.response.status_code", i64::from(status.as_u16())));
        if let Some(id) = Headers(response.headers()).get(header::REQUEST_ID.as_str()) {
            span.set_attribute(KeyValue::new("pygmy.request_id", id.to_owned()));
        }
        if status.is_server_error() {
            span.set_status(Status::error(""));
        }
    }
}

/// The span of a write, from its proposal until it is applied.
pub struct CommitSpan(&'static SdkTracer, Context);

impl CommitSpan {
    pub fn begin(headers: &HeaderMap) -> Option<Self> {
        let tracer = TRACER.get()?;
        let parent = TraceContextPropagator::new().extract(&Headers(headers));
        Some(Self(tracer, parent.with_span(tracer.start_with_context("raft commit", &parent))))
    }

    /// `sync` says how long ago the sync of the entry began and ended.
    pub fn end(self, index: u64, sync: Option<[Duration; 2]>) {
        let (Self(tracer, context), now) = (self, SystemTime::now());
        context.span().set_attribute(KeyValue::new("pygmy.log_index", index.cast_signed()));
        if let Some([began, ended]) = sync {
            let span = tracer.span_builder("log sync").with_start_time(now - began);
            span.start_with_context(tracer, &context).end_with_timestamp(now - ended);
        }
    }
}

struct Headers<H>(H);

impl Extractor for Headers<&HeaderMap> {
    fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name)?.to_str().ok()
    }

    fn keys(&self) -> Vec<&str> {
        self.0.keys().map(HeaderName::as_str).collect()
    }
}

impl Injector for Headers<&mut HeaderMap> {
    fn set(&mut self, name: &str, value: String) {
        if let (Ok(name), Ok(value)) = (name.parse::<HeaderName>(), value.parse()) {
            self.0.insert(name, value);
        }
    }
}
