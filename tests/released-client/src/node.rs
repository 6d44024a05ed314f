//! The methods of `pygmy::http::node::Node` that have a better name today, and a middleware.
//!
//! `pygmy` exports no function that starts a `Node`, so this code is only compiled.

#![expect(dead_code, reason = "a function that compiles is the test")]

use std::sync::Arc;

use axum::{extract::Request, response::Response};
use futures_util::future::BoxFuture;
use pygmy::http::{
    app::{Answer, App},
    node::Node,
};

/// A new required method of the trait is a compile error here.
struct Middleware(App);

impl Answer for Middleware {
    fn answer(&self, request: Request) -> BoxFuture<'static, Response> {
        self.0.answer(request)
    }
}

/// `spawn` proves that each future is `Send` and borrows nothing.
fn maintain(node: Arc<Node>) {
    tokio::spawn(node.keep_index());
    tokio::spawn(node.clone().hung_up(node.id()));
    tokio::spawn(async move { node.hand_over().await });
}

async fn read(node: &Node) -> bool {
    let published = Arc::clone(node.published());
    let applied: Option<u64> = published.applied();
    let checkpointed: u64 = published.checkpointed();
    let () = published.beyond(checkpointed).await;
    let view = published.at_index(applied.unwrap_or(0)).await;
    Arc::ptr_eq(&view, &published.view()) && published.index().is_some()
}

/// The parameter names the node's type, so that a caller need not.
fn listen(start: impl Fn() -> Box<dyn std::any::Any>) -> Option<axum::Router> {
    use pygmy_raft::network::{http::HttpTransport, listener::router};
    Some(router::<HttpTransport>(*start().downcast().ok()?))
}
