//! Conditions that need an operator: logged, and shown in the status while they last.

use std::{collections::BTreeMap, time::Duration};

use openraft::type_config::{TypeConfigExt, alias::InstantOf};
use parking_lot::Mutex;

use crate::{environment::Environment, log_throttle::LogThrottle, types::TypeConfig};

/// A warning is shown for this time after its cause was last observed.
const SHOWN_FOR: Duration = Duration::from_secs(10);
/// The most warnings that are shown at the same time. Peers can influence their text, so the number
/// needs a bound.
const SHOWN_MAX: usize = 64;

/// The warnings of one node.
pub(super) struct Warnings<E: Environment> {
    /// The name of its member.
    name: String,
    log: LogThrottle<E>,
    /// When the cause of each was last observed.
    seen: Mutex<BTreeMap<String, InstantOf<TypeConfig<E>>>>,
}

impl<E: Environment> Warnings<E> {
    pub(super) fn new(name: &str) -> Self {
        Self { name: name.to_owned(), log: LogThrottle::default(), seen: Mutex::default() }
    }

    /// Logs and shows a warning about this node whose cause was just observed. Its text must not
    /// change while the cause lasts. Other members show it, too, so it gets the name of this one.
    pub(super) fn note(&self, warning: String) {
        if let Some(suppressed) = self.log.due(&warning) {
            tracing::warn!(suppressed, "{warning}");
        }
        match warning.contains(&self.name) {
            true => self.show(warning),
            false => self.show(format!("{}: {warning}", self.name)),
        }
    }

    /// Shows a warning in the status as it is, without logging it.
    pub(super) fn show(&self, warning: String) {
        let now = TypeConfig::<E>::now();
        let mut seen = self.seen.lock();
        seen.retain(|_, at| now - (*at).min(now) < SHOWN_FOR);
        if seen.len() < SHOWN_MAX || seen.contains_key(&warning) {
            seen.insert(warning, now);
        }
    }

    /// The warnings whose causes were observed within [`SHOWN_FOR`].
    pub(super) fn current(&self) -> Vec<String> {
        let now = TypeConfig::<E>::now();
        let seen = self.seen.lock();
        let current = seen.iter().filter(|(_, at)| now - (**at).min(now) < SHOWN_FOR);
        current.map(|(warning, _)| warning.clone()).collect()
    }
}
