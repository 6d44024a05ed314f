//! A node with an interface for each refusal that does not come from the record of a key.

use std::{num::NonZeroU32, sync::Arc, time::Duration};

use axum::{Router, extract::Request, response::IntoResponse};
use http::HeaderValue;
use pygmy_raft::proposal::{DiskFull, LevelTooLow, WriteError};
use pygmy_storage::command::Rejection;

use super::{
    super::{
        Node, Settings,
        errors::{rejection, write_error},
    },
    store::{Store, settings},
};
use crate::{
    api::header,
    http::{
        app::App,
        problem::ApiError,
        rate_limit::{self, RateLimit},
    },
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Refusal {
    Token,
    RateLimit,
    Overload,
    OtherCluster,
    FeatureLevel,
    Maintenance,
    FullDisk,
}

impl Refusal {
    pub(crate) const ALL: [Self; 7] = [
        Self::Token,
        Self::RateLimit,
        Self::Overload,
        Self::OtherCluster,
        Self::FeatureLevel,
        Self::Maintenance,
        Self::FullDisk,
    ];
}

pub(crate) struct RefusingNode {
    store: Store,
    /// In the order of [`Refusal::ALL`].
    refusing: [App; 7],
}

impl RefusingNode {
    pub(crate) async fn start() -> Self {
        let store = Store::start().await;
        let (per_second, burst) = (NonZeroU32::MIN, NonZeroU32::MIN);
        let limit = rate_limit::Settings { per_second, burst, trusted_proxies: Vec::new() };
        // The clock does not advance, so only the first request is accepted.
        let rate_limit = Some(RateLimit::with_clock(limit, || Duration::ZERO));
        let limited = store.with_settings(Settings { rate_limit, ..settings() });
        limited.get("/v1/topics").await;
        let app = store.app.clone();
        let foreign = Router::new().fallback(move |mut request: Request| {
            request.headers_mut().insert(header::CLUSTER_ID, HeaderValue::from_static("other"));
            app.answer(request)
        });
        // These ignore that a request is a retry, as nodes of earlier versions do.
        let always = |error: ApiError| {
            App::from(Router::new().fallback(async move || error.clone().into_response()))
        };
        let refusing = [
            store.with_settings(Settings { require_token: true, ..settings() }).app,
            limited.app,
            store.with_settings(Settings { max_in_flight: 0, ..settings() }).app,
            foreign.into(),
            always(write_error(&WriteError::LevelTooLow(LevelTooLow { needed: 4, cluster: 3 }))),
            always(rejection(&Rejection::Maintenance).index(1)),
            always(write_error(&WriteError::DiskFull(DiskFull { members: "alone".to_owned() }))),
        ];
        Self { store, refusing }
    }

    pub(crate) fn node(&self) -> &Arc<Node> {
        &self.store.node
    }

    /// The interface that gives this refusal, or none.
    pub(crate) fn app(&self, refusal: Option<Refusal>) -> &App {
        refusal.map_or(&self.store.app, |refusal| &self.refusing[refusal as usize])
    }
}
