//! `GET /metrics` of a facade.

use std::sync::{Arc, atomic::Ordering};

use axum::response::Response;
use pygmy_http::metrics::Scrape;

use crate::Core;

pub(super) async fn answer(core: &Arc<Core>) -> Response {
    let shared = Arc::clone(core);
    core.metrics.scrape(move |scrape| collect(&shared, scrape)).await
}

fn collect(core: &Core, scrape: &Scrape) {
    let in_flight = core.settings.max_in_flight.saturating_sub(core.requests.available_permits());
    scrape.gauge("pygmy_http_requests_in_flight", "Admitted requests.", in_flight as f64);
    let hits = core.cache_hits.load(Ordering::Relaxed) as f64;
    scrape.counter("pygmy_facade_cache_hits_total", "Reads answered from the cache.", hits);
    let help = "1 if a member refuses the token of this facade, or the lack of one.";
    scrape.gauge("pygmy_facade_token_refused", help, core.own_token_is_refused().into());
    let view = core.members.view();
    let healthy = view.members.iter().map(|m| ([&*m.replica.address], m.is_healthy().into()));
    let help = "1 if this facade sends requests to a replica.";
    scrape.gauges("pygmy_facade_replica_healthy", help, ["address"], healthy);
}
