//! Traces over OTLP.

use axum::{Router, body::Bytes, routing::post};
use opentelemetry_proto::tonic::collector::trace::v1::ExportTraceServiceRequest;
use prost::Message;
use pygmy_harness::{
    cluster::{CATALOG, Cluster, Spec},
    process::pygmy_ok,
    until,
};
use reqwest::{Method, StatusCode};
use tokio::{net::TcpListener, sync::mpsc};

#[tokio::test]
async fn purchase_is_traced_from_facade_to_sync() {
    let (sender, mut received) = mpsc::unbounded_channel();
    let collect = post(async move |body: Bytes| drop(sender.send(body)));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, Router::new().route("/v1/traces", collect)).into_future());
    let mut cluster = Cluster::prepare(Spec::one());
    cluster.set_variable("OTEL_EXPORTER_OTLP_ENDPOINT", &endpoint);
    cluster.set_variable("OTEL_BSP_SCHEDULE_DELAY", "50");
    cluster.set_variable("NO_PROXY", "127.0.0.1");
    cluster.start_all();
    cluster.await_serving().await;
    pygmy_ok(&["load", CATALOG, "--url", &cluster.facade("")]).await;

    let parent = format!("00-{}-{}-01", "11".repeat(16), "22".repeat(8));
    let buy = cluster.http.request(Method::GET, &cluster.facade("/buy/1/"));
    assert_eq!(buy.header("traceparent", parent).send().await.unwrap().status(), 200);
    let (mut spans, mut parent) = (Vec::new(), vec![0x22; 8]);
    for name in ["GET /buy/{n}/", "GET /buy/{n}/", "raft commit", "log sync"] {
        let span = until(name, async || {
            while let Ok(body) = received.try_recv() {
                let resources = ExportTraceServiceRequest::decode(body).unwrap().resource_spans;
                let scopes = resources.into_iter().flat_map(|resource| resource.scope_spans);
                spans.extend(scopes.flat_map(|scope| scope.spans));
            }
            spans.iter().find(|span| span.parent_span_id == parent).cloned()
        })
        .await;
        assert_eq!((span.name.as_str(), span.trace_id), (name, vec![0x11; 16]));
        assert!(span.start_time_unix_nano < span.end_time_unix_nano);
        parent = span.span_id;
    }
    cluster.stop_all().await;
}

#[tokio::test]
async fn standard_variables_apply_and_refusals_are_logged() {
    let (sender, mut received) = mpsc::unbounded_channel();
    let refuse = post(async move |body: Bytes| {
        drop(sender.send(body));
        StatusCode::UNAUTHORIZED
    });
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, Router::new().route("/v1/traces", refuse)).into_future());
    let mut cluster = Cluster::prepare(Spec::one());
    cluster.set_variable("OTEL_EXPORTER_OTLP_ENDPOINT", &endpoint);
    cluster.set_variable("OTEL_BSP_SCHEDULE_DELAY", "50");
    cluster.set_variable("NO_PROXY", "127.0.0.1");
    cluster.set_variable("PYGMY_LOG_FILTER", "info");
    cluster.set_variable("OTEL_RESOURCE_ATTRIBUTES", "service.name=books-of-ada");
    cluster.set_variable("OTEL_EXPORTER_OTLP_PROTOCOL", "grpc");
    cluster.start_node("node1");
    cluster.set_variable("OTEL_SDK_DISABLED", "true");
    cluster.start_facade();
    cluster.await_serving().await;
    cluster.http.get(&cluster.facade("/v1/items")).await;
    cluster.await_log("node1", 0, "cannot export traces").await;
    assert!(String::from_utf8_lossy(&received.recv().await.unwrap()).contains("books-of-ada"));
    assert!(cluster.log("node1").contains("only the protocol http/protobuf"));
    assert!(!cluster.log("facade").contains("exporting traces"));
}
