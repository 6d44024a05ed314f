//! Compressed replies and request bodies.

use std::io::Read;

use axum::body::Body;
use flate2::read::GzDecoder;
use pygmy_client::api::WriteOutcome;
use pygmy_http::{gzip, problem::Code};
use serde_json::json;

use crate::fixtures::store::{Store, TestRequest, get, put, request, settings};

#[tokio::test]
async fn long_page_is_compressed_if_accepted() {
    let store = Store::start().await;
    for id in 10..15 {
        let item = json!({ "title": "x".repeat(1000), "topic": "A", "price_cents": id });
        assert_eq!(store.send(put(&format!("/v1/items/{id}"), &item)).await.status, 201);
    }
    let plain = store.get("/v1/items").await;
    assert_eq!((plain.header("content-encoding"), plain.header("vary")), ("", "accept-encoding"));
    let packed = store.send(get("/v1/items").header("accept-encoding", "gzip")).await;
    assert_eq!(
        (packed.header("content-encoding"), packed.header("vary")),
        ("gzip", "accept-encoding")
    );
    let mut text = String::new();
    GzDecoder::new(&packed.body[..]).read_to_string(&mut text).unwrap();
    assert_eq!(text, plain.text());

    let short = store.send(get("/v1/items/1").header("accept-encoding", "gzip")).await;
    assert_eq!((short.header("content-encoding"), short.header("vary")), ("", ""));
    assert!(short.header("etag").starts_with('"'), "{short:?}");
}

fn order(encoding: &str, body: impl Into<Body>) -> TestRequest {
    request("POST", "/v1/orders").json("").header("content-encoding", encoding).body(body)
}

#[tokio::test]
async fn compressed_order_is_placed() {
    let store = Store::start().await;
    let body = json!({ "lines": [{ "item": 1, "quantity": 2 }] }).to_string();
    let placed = store.send(order("gzip", gzip::pack(body.as_bytes()))).await;
    assert_eq!((placed.status.as_u16(), &placed.json()["lines"][0]["quantity"]), (201, &json!(2)));

    let before = store.position();
    // It is short, but exceeds the limit when it is unpacked.
    let long = " ".repeat(settings().body_limit_bytes + 1) + &body;
    for (encoding, sent, code) in [
        ("gzip", Body::from(gzip::pack(long.as_bytes())), Code::TooLarge),
        ("gzip", Body::from(body.clone()), Code::Malformed),
        ("br", Body::from(body), Code::UnsupportedMediaType),
    ] {
        let reply = store.send(order(encoding, sent)).await;
        reply.problem(code, Some(WriteOutcome::NotApplied));
    }
    assert_eq!(store.position(), before);
}

/// Files are often packed without a header that says so.
#[tokio::test]
async fn compressed_file_is_imported() {
    let store = Store::start().await;
    let file = gzip::pack(b"id,title,topic,price_cents\n9,Tea,Drinks,950\n");
    let import = |encoding: &str| {
        let request = request("POST", "/v1/import").header("content-type", "text/csv");
        request.header("content-encoding", encoding).body(file.clone())
    };
    for encoding in ["gzip", "identity"] {
        let reply = store.send(import(encoding)).await;
        assert_eq!((reply.status.as_u16(), &reply.json()["rows"]), (200, &json!(1)), "{encoding}");
    }
    let before = store.position();
    let refused = store.send(import("br")).await;
    refused.problem(Code::UnsupportedMediaType, Some(WriteOutcome::NotApplied));
    assert_eq!(store.position(), before);
}
