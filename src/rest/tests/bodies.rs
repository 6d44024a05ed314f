//! The budget for request bodies.

use std::io;

use axum::body::Body;
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use pygmy_client::api::WriteOutcome;
use pygmy_http::{gzip, problem::Code};
use tokio::sync::oneshot;

use crate::{
    Settings,
    fixtures::store::{Store, TestRequest, buy, request, settings},
};

/// The number of bodies of 256 KiB that fit into the budget, without their free 8 KiB.
const BODIES: usize = (32 << 10) / (256 - 8);

fn order(body: impl Into<Body>) -> TestRequest {
    request("POST", "/v1/orders").header("content-type", "application/json").body(body)
}

/// A body that never ends, and a signal that its chunk was accepted.
fn unfinished(chunk: Bytes) -> (Body, oneshot::Receiver<()>) {
    let (accept, accepted) = oneshot::channel();
    let rest = stream::once(async move {
        accept.send(()).unwrap();
        std::future::pending().await
    });
    (Body::from_stream(stream::iter([io::Result::Ok(chunk)]).chain(rest)), accepted)
}

#[tokio::test]
async fn unfinished_bodies_share_one_budget() {
    let store = Store::start_with(Settings { max_in_flight: 2 * BODIES, ..settings() }).await;
    let long = Bytes::from(vec![b' '; 256 << 10]);
    let mut open = Vec::new();
    for _ in 0..BODIES {
        let (body, accepted) = unfinished(long.clone());
        let mut reply = Box::pin(store.send(order(body)));
        tokio::select! {
            reply = &mut reply => panic!("{reply:?}"),
            Ok(()) = accepted => open.push(reply),
        }
    }
    let packed = || order(gzip::pack(&long)).header("content-encoding", "gzip");
    for request in [order(long.clone()), packed()] {
        store.send(request).await.problem(Code::Overloaded, Some(WriteOutcome::NotApplied));
    }
    assert_eq!(store.send(buy(1, 1)).await.status, 201, "a short body needs no budget");

    drop(open);
    store.send(packed()).await.problem(Code::Malformed, Some(WriteOutcome::NotApplied));
}
