//! Starts a relay with the listener for its metrics, and shuts it down.

use std::{future::pending, sync::Arc};

use anyhow::Context;
use axum::{Router, routing::get};
use pygmy_http::{
    endpoints::paths,
    metrics::RequestMetrics,
    serve::{Limits, serve},
};

use super::{DRAIN, StopSignals, bind, service_manager};
use crate::{config::relay::RelayConfig, relay::Relay};

/// Few, so that the clients of the listener cannot take the files that deliveries need.
const CONNECTIONS_MAX: usize = 64;

/// Runs a relay until a signal stops it.
pub(crate) async fn run(config: RelayConfig) -> anyhow::Result<()> {
    let mut signals = StopSignals::catch()?;
    let (listen, receivers) = (config.listen, config.receivers.len());
    let relay = Arc::new(Relay::open(config)?);
    let listener = bind(listen, "relay.listen").await?;
    tracing::info!(version = env!("CARGO_PKG_VERSION"), %listen, receivers, "starting");
    let (metrics, measured) = (Arc::new(RequestMetrics::start()), relay.clone());
    let scrape = move || async move { metrics.scrape(move |all| measured.collect(all)).await };
    let app: Router =
        Router::new().route(paths::METRICS, get(scrape)).route(paths::LIVEZ, get(async || "ok\n"));
    let limits = Limits {
        max_connections: CONNECTIONS_MAX,
        max_refusals: CONNECTIONS_MAX,
        ..Limits::default()
    };
    let stop = async {
        let signal = signals.next().await;
        tracing::info!(signal, "stopping");
    };
    let serving = serve(listener, None, app, limits, pending(), DRAIN);
    service_manager::report_started("running");
    tokio::select! {
        ended = relay.run(stop) => ended,
        ended = serving => ended.context("the listener failed"),
    }
}
