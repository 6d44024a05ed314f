//! Retries of requests without a reply, and the timeout of each attempt.

use std::{fmt::Display, rc::Rc, time::Duration};

use pygmy_client::Timeouts;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::Shared;
use crate::history::Moment;

/// The most attempts of a write with [`Retry::Few`].
const ATTEMPTS_MAX: u32 = 3;
/// The first pause with [`Retry::UntilAnswered`]. It doubles up to [`PAUSE_MAX_MS`].
const PAUSE_FIRST_MS: u64 = 50;
const PAUSE_MAX_MS: u64 = 1_000;
/// The timeout of all attempts together with [`Retry::UntilAnswered`]. It is longer than that of
/// the product's client, because a compiler on the same machine can stop a cluster of debug builds
/// for seconds.
pub const OPERATION_TIMEOUT: Duration = Duration::from_secs(60);

/// The treatment of requests without a reply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Retry {
    /// A write has up to three attempts and a read one. Some attempts have a short timeout, so that
    /// some outcomes stay unknown.
    Few,
    /// As in the product's client: the same request with the same key, with exponential back-off,
    /// until there is a reply. The operation fails after [`OPERATION_TIMEOUT`].
    UntilAnswered,
}

/// The attempts of one operation.
pub(super) struct Retries {
    shared: Rc<Shared>,
    begun: Moment,
    attempts: u32,
    attempts_max: u32,
    pause_ms: u64,
}

impl Retries {
    pub(super) fn of_write(shared: &Rc<Shared>) -> Self {
        Self::new(shared, ATTEMPTS_MAX)
    }

    pub(super) fn of_read(shared: &Rc<Shared>) -> Self {
        Self::new(shared, 1)
    }

    /// Retries until the load ends, also with [`Retry::Few`].
    pub(super) fn without_limit(shared: &Rc<Shared>) -> Self {
        Self::new(shared, u32::MAX)
    }

    fn new(shared: &Rc<Shared>, attempts_max: u32) -> Self {
        let (shared, begun) = (Rc::clone(shared), shared.clock.now());
        Self { shared, begun, attempts: 0, attempts_max, pause_ms: PAUSE_FIRST_MS }
    }

    /// Decides after an attempt without a reply whether there is another one, and pauses before it.
    /// `operation` names the operation in messages.
    pub(super) async fn again(&mut self, rng: &mut ChaCha8Rng, operation: &dyn Display) -> bool {
        self.attempts += 1;
        let pause_ms = match self.shared.retry {
            Retry::Few if self.attempts >= self.attempts_max || self.shared.has_ended() => {
                return false;
            }
            Retry::Few => rng.random_range(5..60),
            Retry::UntilAnswered => {
                let elapsed_ms = self.shared.clock.now().millis_since(self.begun);
                if elapsed_ms >= OPERATION_TIMEOUT.as_secs_f64() * 1e3 {
                    let attempts = self.attempts;
                    self.shared.failed.borrow_mut().push(format!(
                        "{operation}: no reply to {attempts} attempts in {elapsed_ms:.0} ms"
                    ));
                    return false;
                }
                let pause_ms = rng.random_range(self.pause_ms / 2..=self.pause_ms);
                self.pause_ms = (self.pause_ms * 2).min(PAUSE_MAX_MS);
                pause_ms
            }
        };
        tokio::time::sleep(Duration::from_millis(pause_ms)).await;
        true
    }
}

impl Shared {
    /// The timeout of one attempt.
    pub(super) fn attempt_timeout(&self, rng: &mut ChaCha8Rng) -> Duration {
        match self.retry {
            Retry::Few => {
                // Most attempts outlast an election. The others disconnect early, which makes
                // outcomes unknown.
                let is_long = rng.random_bool(0.8);
                let range_ms = if is_long { 1_500..3_000 } else { 150..600 };
                Duration::from_millis(rng.random_range(range_ms))
            }
            Retry::UntilAnswered => Timeouts::default().attempt,
        }
    }
}
