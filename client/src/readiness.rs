//! Readiness probes, which are not retried.

use crate::{Client, ClientError, Failure, api::ProblemDetails};

/// The result of a readiness probe.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Readiness {
    /// Whether the node, or the cluster, is ready.
    pub ready: bool,
    /// The reason if it is not; else the body of the reply.
    pub detail: String,
}

impl Client {
    /// Whether the node is ready for requests. Not retried.
    pub async fn ready(&self) -> Result<Readiness, ClientError> {
        self.probe("readyz").await
    }

    /// Whether the cluster has a leader and serves linearizable reads. Not retried.
    pub async fn cluster_ready(&self) -> Result<Readiness, ClientError> {
        self.probe("clusterz").await
    }

    async fn probe(&self, name: &str) -> Result<Readiness, ClientError> {
        self.await_lookup().await?;
        let url = self.path(&[name]);
        let transport = |error: reqwest::Error| ClientError::Unavailable {
            url: self.url().to_owned(),
            attempts: 1,
            waited_ms: 0,
            last: Failure::Transport(error),
        };
        let limit = self.timeouts.attempt.min(self.timeouts.total);
        let response = self.http.get(url.clone()).timeout(limit).send().await.map_err(transport)?;
        let status = response.status();
        self.update_session(response.headers());
        let text = response.text().await.map_err(transport)?;
        let detail = match serde_json::from_str::<ProblemDetails>(&text) {
            Ok(problem) => problem.detail,
            Err(_) => text.chars().take(500).collect::<String>().trim().to_owned(),
        };
        match status.as_u16() {
            200 => Ok(Readiness { ready: true, detail }),
            503 => Ok(Readiness { ready: false, detail }),
            status => Err(ClientError::Unexpected {
                url: url.into(),
                last: Failure::Status { status, body: detail },
            }),
        }
    }
}
