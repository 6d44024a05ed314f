//! Replies of a server that is starting or shutting down, in front of its app.
//!
//! - During the start, `/livez` succeeds, `/readyz` fails, and other requests wait for the app.
//! - During the shutdown delay, `/readyz` fails and all other requests are served, so that load
//!   balancers choose other servers before the port closes.

use std::{
    collections::VecDeque,
    sync::{Arc, OnceLock},
    time::Duration,
};

use axum::{
    extract::Request,
    response::{IntoResponse, Response},
};
use futures_util::{FutureExt, future::BoxFuture};
use http::{HeaderValue, StatusCode, header::VIA};
use parking_lot::Mutex;
use pygmy_client::api::header;
use serde_json::json;
use tokio::{sync::watch, time::Instant};

use crate::{
    app::{Answer, App},
    endpoints::{
        HEALTH,
        paths::{LIVEZ, READYZ},
    },
    problem::{ApiError, Code},
    refuse, request_id,
};

/// A load balancer is detected by this many successful polls of `/readyz`, each at least
/// [`POLL_SPACING`] after the one before. A script that waits for the start polls faster, and
/// stops.
const POLLS_MIN: usize = 3;
const POLL_SPACING: Duration = Duration::from_secs(1);
const POLLED_WITHIN: Duration = Duration::from_secs(120);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Starting,
    Serving,
    Stopping,
}

/// The phase of a server, and its replies in that phase. Clones share their state.
#[derive(Clone)]
pub struct Lifecycle(Arc<Shared>);

struct Shared {
    app: OnceLock<App>,
    phase: watch::Sender<Phase>,
    polls: Mutex<VecDeque<Instant>>,
    name: HeaderValue,
    /// The longest time that a request waits for the end of the start.
    start_timeout: Duration,
}

impl Lifecycle {
    /// A server that is starting.
    pub fn new(name: &str, start_timeout: Duration) -> Self {
        let name =
            HeaderValue::from_str(name).unwrap_or_else(|_| HeaderValue::from_static("unnamed"));
        let (phase, polls) = (watch::Sender::new(Phase::Starting), Mutex::default());
        Self(Arc::new(Shared { app: OnceLock::new(), phase, polls, name, start_timeout }))
    }

    /// Ends the start: from now on `app` answers requests.
    pub fn serve(&self, app: App) {
        // There is one start. A stop before its end is not undone.
        let _ = self.0.app.set(app);
        self.0.phase.send_if_modified(|phase| {
            let starting = *phase == Phase::Starting;
            if starting {
                *phase = Phase::Serving;
            }
            starting
        });
    }

    /// Starts the shutdown: fails `/readyz`, and all requests that wait for the end of the start.
    pub fn stop(&self) {
        self.0.phase.send_replace(Phase::Stopping);
    }

    /// Whether a load balancer polls `/readyz`, and needs time to detect that it fails.
    pub fn is_polled(&self) -> bool {
        let polls = self.0.polls.lock();
        polls.len() >= POLLS_MIN && polls.iter().all(|at| at.elapsed() < POLLED_WITHIN)
    }
}

impl Answer for Lifecycle {
    fn answer(&self, request: Request) -> BoxFuture<'static, Response> {
        match self.0.app.get() {
            Some(app) if request.uri().path() != READYZ => app.answer(request),
            _ => answer(Arc::clone(&self.0), request).boxed(),
        }
    }
}

impl Shared {
    /// The app, unless `/readyz` fails because of the phase.
    fn ready(&self, request: &Request) -> Result<&App, ApiError> {
        // Clients can exclude this check, as documented. The app has the other checks.
        let excluded = request.uri().query().is_some_and(|query| query.contains("not_draining"));
        match (*self.phase.borrow(), self.app.get()) {
            (Phase::Stopping, _) if !excluded => Err(stopping()),
            (Phase::Serving | Phase::Stopping, Some(app)) => Ok(app),
            (Phase::Starting | Phase::Serving | Phase::Stopping, _) => Err(starting()),
        }
    }

    fn note_poll(&self, response: &Response) {
        let mut polls = self.polls.lock();
        let spaced = polls.back().is_none_or(|last| last.elapsed() >= POLL_SPACING);
        if spaced && response.status() == StatusCode::OK {
            polls.push_back(Instant::now());
            if polls.len() > POLLS_MIN {
                polls.pop_front();
            }
        }
    }

    /// The app, once the start has ended.
    async fn started(&self) -> Result<&App, ApiError> {
        let mut phase = self.phase.subscribe();
        let ended = phase.wait_for(|phase| *phase != Phase::Starting);
        let ended = tokio::time::timeout(self.start_timeout, ended).await.is_ok();
        self.app.get().ok_or_else(|| if ended { stopping() } else { starting() })
    }
}

async fn answer(shared: Arc<Shared>, request: Request) -> Response {
    let error = match request.uri().path() {
        LIVEZ => None,
        READYZ => match shared.ready(&request) {
            Ok(app) => {
                // A facade learns about the shutdown on its connection for frames.
                let is_facade = request.headers().contains_key(VIA);
                let response = app.answer(request).await;
                if !is_facade {
                    shared.note_poll(&response);
                }
                return response;
            }
            Err(error) => Some(error),
        },
        path if HEALTH.contains(&path) => Some(starting()),
        _ => match shared.started().await {
            Ok(app) => return app.answer(request).await,
            Err(error) => Some(error),
        },
    };
    let answered = request_id::around(request, async move |request| match error {
        Some(error) => refuse(error, &request),
        None => axum::Json(json!({ "status": "ok" })).into_response(),
    });
    let mut response = answered.await;
    response.headers_mut().insert(header::NODE, shared.name.clone());
    response
}

fn starting() -> ApiError {
    ApiError::new(Code::Recovering, "This server is starting. Try again shortly.")
}

fn stopping() -> ApiError {
    ApiError::new(Code::ShuttingDown, "This server is shutting down. Use another one.")
}

#[cfg(test)]
mod tests {
    use axum::{Router, body::Body, routing::get};

    use super::*;

    fn app() -> App {
        let ok = || async { "served" };
        Router::new().route("/readyz", get(ok)).route("/livez", get(ok)).route("/x", get(ok)).into()
    }

    async fn status(lifecycle: &Lifecycle, path: &str) -> u16 {
        let request = Request::get(path).body(Body::empty()).unwrap();
        lifecycle.answer(request).await.status().as_u16()
    }

    #[tokio::test(start_paused = true)]
    async fn health_is_answered_during_start() {
        let lifecycle = Lifecycle::new("n", Duration::from_secs(5));
        let mut seen = Vec::new();
        for path in ["/livez", "/readyz", "/clusterz", "/x"] {
            seen.push(status(&lifecycle, path).await);
        }
        assert_eq!(seen, [200, 503, 503, 503]);
    }

    #[tokio::test(start_paused = true)]
    async fn request_waits_for_end_of_start() {
        let lifecycle = Lifecycle::new("n", Duration::from_secs(5));
        let waiting = status(&lifecycle, "/x");
        let start = async {
            tokio::time::sleep(Duration::from_secs(1)).await;
            lifecycle.serve(app());
        };
        assert_eq!(tokio::join!(waiting, start).0, 200);
    }

    #[tokio::test(start_paused = true)]
    async fn stop_during_start_fails_waiting_requests() {
        let lifecycle = Lifecycle::new("n", Duration::from_secs(5));
        let begun = Instant::now();
        let waiting = status(&lifecycle, "/x");
        let stop = async { lifecycle.stop() };
        assert_eq!(tokio::join!(waiting, stop).0, 503);
        assert_eq!(begun.elapsed(), Duration::ZERO);
    }

    #[tokio::test(start_paused = true)]
    async fn readiness_fails_first_at_stop() {
        let lifecycle = Lifecycle::new("n", Duration::from_secs(5));
        lifecycle.serve(app());
        assert_eq!(status(&lifecycle, "/readyz").await, 200);
        lifecycle.stop();
        assert_eq!(status(&lifecycle, "/readyz").await, 503);
        assert_eq!(status(&lifecycle, "/readyz?exclude=not_draining").await, 200);
        assert_eq!(status(&lifecycle, "/x").await, 200);
    }

    #[tokio::test(start_paused = true)]
    async fn regular_polls_are_recognized() {
        let lifecycle = Lifecycle::new("n", Duration::from_secs(5));
        let poll = async |count: usize, pause: Duration| {
            for _ in 0..count {
                tokio::time::advance(pause).await;
                status(&lifecycle, "/readyz").await;
            }
        };
        poll(5, POLL_SPACING).await;
        assert!(!lifecycle.is_polled(), "failed replies do not count");
        lifecycle.serve(app());
        poll(100, Duration::from_millis(10)).await;
        assert!(!lifecycle.is_polled(), "a script that waits for the start");
        poll(POLLS_MIN, POLL_SPACING).await;
        assert!(lifecycle.is_polled());
        tokio::time::advance(POLLED_WITHIN).await;
        assert!(!lifecycle.is_polled(), "the load balancer is gone");
    }
}
