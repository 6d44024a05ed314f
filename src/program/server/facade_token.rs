//! Replaces the token of a running facade when its file changes.

use std::{path::PathBuf, sync::Arc, time::Duration};

use pygmy_base::task::spawn_blocking;
use pygmy_facade::Facade;
use pygmy_raft::{environment::Tokio, log_throttle::LogThrottle};

use crate::client::Bearer;

const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Runs until it is dropped. An unreadable file leaves the current token in use.
pub(super) async fn follow(facade: Arc<Facade>, file: PathBuf, mut current: Bearer) {
    let failures = LogThrottle::<Tokio>::default();
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let file = file.clone();
        match spawn_blocking(move || Bearer::read(&file)).await.unwrap_or_else(|e| Err(e.into())) {
            Ok(token) if token != current => {
                facade.replace_token(token.header_value());
                current = token;
                tracing::info!("loaded the changed facade.token_file");
            }
            Err(error) if failures.due("file").is_some() => {
                tracing::error!(%error, "facade.token_file is refused; the old token stays");
            }
            Ok(_) | Err(_) => {}
        }
    }
}
