//! Exponential back-off for automatic actions that may not help.

use std::time::Duration;

use openraft::type_config::{TypeConfigExt, alias::InstantOf};

use crate::{environment::Environment, types::TypeConfig};

/// The pauses between the attempts of one action. Each is twice as long as the one before, up to a
/// maximum. They begin again with the shortest after a whole maximum without a due attempt.
pub(crate) struct Backoff<E: Environment> {
    first: Duration,
    max: Duration,
    /// The current pause, and its end.
    pause: Option<(Duration, InstantOf<TypeConfig<E>>)>,
}

impl<E: Environment> Backoff<E> {
    pub(crate) const fn new(first: Duration, max: Duration) -> Self {
        Self { first, max, pause: None }
    }

    /// Whether the pause is over.
    pub(crate) fn is_due(&self) -> bool {
        self.pause.is_none_or(|(_, end)| TypeConfig::<E>::now() >= end)
    }

    /// Starts the next pause.
    pub(crate) fn pause(&mut self) {
        let now = TypeConfig::<E>::now();
        let length = match self.pause {
            Some((length, end)) if now < end + self.max => (length * 2).min(self.max),
            Some(_) | None => self.first,
        };
        self.pause = Some((length, now + length));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::environment::Tokio;

    #[tokio::test(start_paused = true)]
    async fn pauses_double_and_begin_again_after_quiet() {
        let second = Duration::from_secs(1);
        let mut backoff = Backoff::<Tokio>::new(second, 4 * second);
        let mut next_pause = async || {
            backoff.pause();
            let mut seconds = 0;
            while !backoff.is_due() {
                tokio::time::advance(second).await;
                seconds += 1;
            }
            seconds
        };
        for expected in [1, 2, 4, 4] {
            assert_eq!(next_pause().await, expected);
        }
        tokio::time::advance(4 * second).await;
        assert_eq!(next_pause().await, 1);
    }
}
