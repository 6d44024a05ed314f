//! Clusters of real processes on free loopback ports, each in its own directory, for the tests that
//! run the program. All processes of a test end with it.

// Each test target uses some of these items.
#![allow(dead_code, clippy::unwrap_used)]

pub(crate) mod clock;
pub(crate) mod cluster;
pub(crate) mod http;
pub(crate) mod load;
pub(crate) mod ports;
pub(crate) mod preload;
pub(crate) mod process;
pub(crate) mod skipped;

use std::time::Duration;

/// For one condition or command. Far longer than any of them takes on a slow machine.
pub(crate) const DEADLINE: Duration = Duration::from_secs(60);
/// Between two checks of a condition.
const POLL_INTERVAL: Duration = Duration::from_millis(25);

/// Polls until `check` returns a value, and returns it. Panics with the condition after `DEADLINE`.
pub(crate) async fn until<T>(condition: &str, mut check: impl AsyncFnMut() -> Option<T>) -> T {
    let polling = async {
        loop {
            if let Some(value) = check().await {
                return value;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let value = tokio::time::timeout(DEADLINE, polling).await;
    value.unwrap_or_else(|_| panic!("not reached within {DEADLINE:?}: {condition}"))
}
