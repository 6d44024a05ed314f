//! The interface between a listener and its application: one call for each request.
//!
//! Middleware implements [`Answer`] and is no layer of a router, because each layer costs every
//! request a few allocations.

use std::sync::Arc;

use axum::{Router, extract::Request, response::Response};
use futures_util::{FutureExt, future::BoxFuture};
use tower::Service;

/// Answers requests.
pub trait Answer: Send + Sync + 'static {
    /// Answers one request. Errors are replies, too.
    fn answer(&self, request: Request) -> BoxFuture<'static, Response>;
}

/// An application that several listeners can share. Cheap to clone.
#[derive(Clone)]
pub struct App(Arc<dyn Answer>);

impl App {
    /// Wraps an implementation of [`Answer`].
    pub fn new(answer: impl Answer) -> Self {
        Self(Arc::new(answer))
    }

    /// Answers a request.
    pub fn answer(&self, request: Request) -> BoxFuture<'static, Response> {
        self.0.answer(request)
    }
}

impl From<Router> for App {
    fn from(router: Router) -> Self {
        Self::new(router)
    }
}

impl Answer for Router {
    fn answer(&self, request: Request) -> BoxFuture<'static, Response> {
        // A router is always ready, so `poll_ready` is not needed.
        let answered = self.clone().call(request);
        answered.map(|answered| answered.unwrap_or_else(|never| match never {})).boxed()
    }
}
