//! Limits repeated log lines, by the clock of an environment.

use openraft::type_config::{TypeConfigExt, alias::InstantOf};
use pygmy_base::log_throttle;

use crate::{environment::Environment, types::TypeConfig};

/// When each cause was last logged.
pub struct LogThrottle<E: Environment>(log_throttle::LogThrottle<InstantOf<TypeConfig<E>>>);

impl<E: Environment> Default for LogThrottle<E> {
    fn default() -> Self {
        Self(Default::default())
    }
}

impl<E: Environment> LogThrottle<E> {
    /// Whether a line is due for a cause, and if so, how many were suppressed before it.
    pub fn due(&self, cause: &str) -> Option<u64> {
        self.0.due_at(cause, TypeConfig::<E>::now())
    }
}
