//! `HEAD /livez`: every server replies to it at once, without a token and under any load.

use std::time::Duration;

use reqwest::Url;

use crate::{Client, Failure};

/// The interval and the timeout of the checks during a transfer that makes no progress.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
const CHECK_TIMEOUT: Duration = Duration::from_secs(3);

impl Client {
    /// The URL of the check at the current address.
    pub(super) fn livez(&self) -> Url {
        self.path(&["livez"])
    }

    /// Requests a log index from the first address that is reachable.
    pub(super) async fn request_index(&self) {
        for _ in 0..self.addresses.count() {
            let address = self.addresses.choose(true);
            let request = self.http.head(self.path_at(address, &["livez"]));
            match request.headers(self.credentials()).timeout(self.timeouts.connect).send().await {
                Ok(reply) if !reply.status().is_server_error() => {
                    self.note_index(reply.headers());
                    return;
                }
                Ok(_) | Err(_) => self.addresses.leave(address),
            }
        }
    }

    /// Resolves when the server at [`Client::livez`] is paused or cut off: it does not reply, and
    /// `progress` stays the same. One that refuses connections may be completing its requests.
    pub(super) async fn until_silent(&self, livez: &Url, progress: impl Fn() -> u64) -> Failure {
        loop {
            let before = progress();
            tokio::time::sleep(CHECK_INTERVAL).await;
            if progress() != before {
                continue;
            }
            let reply = self.http.head(livez.clone()).timeout(CHECK_TIMEOUT).send().await;
            if reply.is_err_and(|error| error.is_timeout()) && progress() == before {
                return Failure::Body("the server has stopped replying".to_owned());
            }
        }
    }
}
