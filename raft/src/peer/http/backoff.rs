//! Exponential back-off between the attempts to connect to a peer.
//!
//! The first attempt after a connection has ended is never delayed, nor are the probes that detect
//! the exit of a leader.

use std::time::Duration;

use tokio::time::Instant;

use crate::{credentials::CallHeader, peer::CallError};

const PAUSE_MIN: Duration = Duration::from_millis(5);
/// The longest pause for an unreachable peer. It is far below the election timeout, so that a
/// member that has restarted hears from the leader in time, and can vote in a fail-over.
const UNREACHABLE_PAUSE_MAX: Duration = Duration::from_millis(100);
/// The longest pause for a peer that refuses the secret, which only the operator can change.
const REFUSED_PAUSE_MAX: Duration = Duration::from_secs(1);

/// The last of a series of failed attempts.
#[derive(Debug)]
pub(super) struct Failure {
    header: CallHeader,
    error: CallError,
    at: Instant,
    pause: Duration,
}

impl Failure {
    /// `before`: the failure of the attempt before this one.
    pub(super) fn new(header: CallHeader, error: CallError, before: Option<&Self>) -> Self {
        let is_refused = matches!(error, CallError::Refused { .. });
        let pause_max = if is_refused { REFUSED_PAUSE_MAX } else { UNREACHABLE_PAUSE_MAX };
        let before = before.filter(|before| before.header == header);
        let pause = before.map_or(PAUSE_MIN, |before| (2 * before.pause).min(pause_max));
        Self { header, error, at: Instant::now(), pause }
    }

    /// The error for a call during the pause. Another header may be accepted, so it has none.
    pub(super) fn repeat(&self, header: &CallHeader) -> Option<CallError> {
        (self.header == *header && self.at.elapsed() < self.pause).then(|| self.error.clone())
    }

    /// Whether the series has ended, because no attempt has followed.
    pub(super) fn is_expired(&self) -> bool {
        self.at.elapsed() > 2 * REFUSED_PAUSE_MAX
    }
}
