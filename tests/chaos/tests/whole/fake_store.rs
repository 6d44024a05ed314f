//! A store in memory that follows the interface, except for one injected bug.
//!
//! All nodes share one state. Each has its own listener, so that it knows its name.

mod cluster;
mod items;
mod orders;
mod reservations;
mod state;

use std::{
    net::SocketAddr,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{
    Router,
    extract::{Request, State},
    middleware::{Next, from_fn_with_state},
    response::Response,
    routing::get,
};
use tokio::net::TcpListener;

use self::state::Store;

/// The injected bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Bug {
    None,
    /// Every 50th confirmed order is lost.
    LosesOrders,
    /// A retry with the same key places another order.
    IgnoresKeys,
    /// Every 20th linearizable read returns the state before the last 50 writes.
    StaleReads,
    /// One unit more than available can be sold.
    Oversells,
    /// Every 5th confirmed cancellation is lost.
    LosesCancellations,
    /// A cancellation returns the units twice.
    ReturnsTwice,
    /// The units of expired reservations stay reserved.
    KeepsReservedUnits,
    /// Every 100th purchase fails with an error without an outcome.
    ErrorsWithoutOutcome,
    /// Every write takes 400 ms.
    SlowWrites,
}

const NODES: usize = 3;
/// All times for which no check exists.
const TIME: &str = "2019-04-01T00:00:00Z";

/// The store. It stops with its runtime.
pub(crate) struct FakeStore {
    addresses: Vec<SocketAddr>,
}

impl FakeStore {
    pub(crate) async fn start(bug: Bug) -> Self {
        let store = Arc::new(Mutex::new(Store::default()));
        let mut addresses = Vec::new();
        for node in 1..=NODES {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            addresses.push(listener.local_addr().unwrap());
            let node = Node { name: format!("node{node}"), bug, store: Arc::clone(&store) };
            tokio::spawn(async { axum::serve(listener, router(node)).await.unwrap() });
        }
        Self { addresses }
    }

    /// The addresses of the nodes, separated by commas.
    pub(crate) fn addresses(&self) -> String {
        self.addresses.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
    }
}

#[derive(Clone)]
struct Node {
    name: String,
    bug: Bug,
    store: Arc<Mutex<Store>>,
}

fn router(node: Node) -> Router {
    Router::new()
        .route("/livez", get(|| async {}))
        .route("/readyz", get(|| async {}))
        .route("/clusterz", get(|| async {}))
        .merge(cluster::router())
        .merge(items::router())
        .merge(orders::router())
        .merge(reservations::router())
        .layer(from_fn_with_state(node.clone(), delay_writes))
        .with_state(node)
}

async fn delay_writes(State(node): State<Node>, request: Request, next: Next) -> Response {
    if node.bug == Bug::SlowWrites && !request.method().is_safe() {
        tokio::time::sleep(Duration::from_millis(400)).await;
    }
    next.run(request).await
}
