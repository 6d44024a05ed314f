//! Conditions that need an operator: logged, and shown in the status while they last.

use std::{
    collections::BTreeMap,
    sync::{Mutex, PoisonError},
    time::Duration,
};

use openraft::type_config::{TypeConfigExt, alias::InstantOf};

use crate::{environment::Environment, log_throttle::LogThrottle, types::TypeConfig};

/// A warning is shown for this time after its cause was last observed.
const SHOWN_FOR: Duration = Duration::from_secs(10);
/// The most warnings that are shown at the same time. Peers can influence their text, so the number
/// needs a bound.
const SHOWN_MAX: usize = 64;

/// The warnings of one node.
pub(super) struct Warnings<E: Environment> {
    log: LogThrottle<E>,
    /// When the cause of each was last observed.
    seen: Mutex<BTreeMap<String, InstantOf<TypeConfig<E>>>>,
}

impl<E: Environment> Default for Warnings<E> {
    fn default() -> Self {
        Self { log: LogThrottle::default(), seen: Mutex::default() }
    }
}

impl<E: Environment> Warnings<E> {
    /// Logs and shows a warning whose cause was just observed. Its text must not change while the
    /// cause lasts.
    pub(super) fn note(&self, warning: String) {
        if let Some(suppressed) = self.log.due(&warning) {
            tracing::warn!(suppressed, "{warning}");
        }
        self.show(warning);
    }

    /// Shows a warning in the status without logging it.
    pub(super) fn show(&self, warning: String) {
        let now = TypeConfig::<E>::now();
        let mut seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        seen.retain(|_, at| now - (*at).min(now) < SHOWN_FOR);
        if seen.len() < SHOWN_MAX || seen.contains_key(&warning) {
            seen.insert(warning, now);
        }
    }

    /// The warnings whose causes were observed within [`SHOWN_FOR`].
    pub(super) fn current(&self) -> Vec<String> {
        let now = TypeConfig::<E>::now();
        let seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        let current = seen.iter().filter(|(_, at)| now - (**at).min(now) < SHOWN_FOR);
        current.map(|(warning, _)| warning.clone()).collect()
    }
}
