//! Real processes of Pygmy on free loopback ports, for the tests that run the program.
//!
//! [`ports`], [`config`], [`launch`] and [`preload`] also serve the chaos test, and take the path
//! of any build. [`cluster`], [`single`] and [`process`] run the program that cargo has built, and
//! panic on an error. All processes of a test end with it.

#![allow(missing_docs, clippy::new_without_default, clippy::unwrap_used)]

pub mod clock;
pub mod cluster;
pub mod config;
pub mod http;
pub mod launch;
pub mod load;
pub mod ports;
pub mod preload;
pub mod process;
pub mod single;
pub mod skipped;

use std::time::Duration;

/// For one condition or command. Far longer than any of them takes on a slow machine.
pub const DEADLINE: Duration = Duration::from_secs(180);
/// Between two checks of a condition.
const POLL_INTERVAL: Duration = Duration::from_millis(25);

/// Polls until `check` returns a value, and returns it. Panics with the condition after `DEADLINE`.
pub async fn until<T>(condition: &str, mut check: impl AsyncFnMut() -> Option<T>) -> T {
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

/// The size of a long sweep. `make test` runs the sample, and `.ci/run` the whole.
pub fn sweep<T>(sample: T, whole: T) -> T {
    if std::env::var_os("PYGMY_SAMPLE").is_some() { sample } else { whole }
}
