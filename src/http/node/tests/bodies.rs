//! The budget for request bodies.

use std::{io, pin::pin};

use axum::body::Body;
use bytes::Bytes;
use futures_util::{FutureExt, StreamExt, stream};

use super::{
    super::Settings,
    store::{Store, buy, request, settings},
};
use crate::{
    api::WriteOutcome,
    http::{gzip, problem::Code},
};

#[tokio::test]
async fn unfinished_bodies_share_one_budget() {
    let store = Store::start_with(Settings { max_in_flight: 1000, ..settings() }).await;
    let long = Bytes::from(vec![b' '; 256 << 10]);
    let order =
        |body| request("POST", "/v1/orders").header("content-type", "application/json").body(body);
    let unfinished =
        |chunk| Body::from_stream(stream::iter([io::Result::Ok(chunk)]).chain(stream::pending()));
    let mut open = Vec::new();
    let refusal = loop {
        let mut reply = Box::pin(store.send(order(unfinished(long.clone()))));
        match reply.as_mut().now_or_never() {
            Some(refusal) => break refusal,
            None => open.push(reply),
        }
    };
    refusal.problem(Code::Overloaded, Some(WriteOutcome::NotApplied));
    assert_eq!(open.len(), (32 << 10) / (256 - 8));
    let packed = || order(gzip::pack(&long).into()).header("content-encoding", "gzip");
    store.send(packed()).await.problem(Code::Overloaded, Some(WriteOutcome::NotApplied));
    assert_eq!(store.send(buy(1, 1)).await.status, 201, "a short body needs no budget");

    drop(open);
    assert!(pin!(store.send(order(unfinished(long.clone())))).now_or_never().is_none());
    store.send(packed()).await.problem(Code::Malformed, Some(WriteOutcome::NotApplied));
}
