//! Warns about wrong clocks of the members, and about log time in the future.

use std::time::Duration;

use openraft::type_config::TypeConfigExt;

use super::clock::CLOCK_OFF_MS;
use crate::{
    environment::Environment, node::Node, peer::Transport, restore::AHEAD_MS, types::TypeConfig,
};

/// The interval of log messages about this node's clock.
const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// The text is the same on every member, so that the status shows it once.
const LOG_TIME_AHEAD: &str = "log time is more than a minute ahead of the members' clocks, and new \
    dates with it. Check the clocks. If they are right, take a backup with `pygmy backup` and \
    restore it with `pygmy restore --correct-times`";

/// Shown in place of a member's name, while no majority says whose clock is wrong.
pub(super) const CLOCKS_DISAGREE: &str = "the clocks of the voters disagree, and no majority says \
    which is right, so new dates may be too early; check the time on each member";

/// Whether a clock with this offset from the agreed time is wrong.
pub(in crate::node) fn is_off(offset_ms: i64) -> bool {
    offset_ms.unsigned_abs() > CLOCK_OFF_MS
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// The current log time, which no single clock moves. `None` after the start, until the
    /// members' clocks were compared.
    pub fn now_ms(&self) -> Option<u64> {
        self.log_time_ms()
    }

    /// Warns while log time is far ahead of the agreed time of the members' clocks.
    pub(super) fn check_log_time(&self, agreed_ms: u64) {
        let ahead_ms = self.read_views.log_time_ms().saturating_sub(agreed_ms);
        if ahead_ms <= AHEAD_MS {
            return;
        }
        if !std::mem::replace(&mut self.health.versions.lock().log_time_logged, true) {
            tracing::warn!(ahead_s = ahead_ms / 1000, "{LOG_TIME_AHEAD}");
        }
        self.warnings.show(LOG_TIME_AHEAD.to_owned());
    }

    /// Warns about members with wrong clocks.
    pub(in crate::node) fn check_clocks(&self) {
        for (id, member, _) in self.members() {
            let mut versions = self.health.versions.lock();
            let offset_ms = versions.known.get(&id).and_then(|known| known.clock_offset_ms);
            let Some(offset_ms) = offset_ms.filter(|ms| is_off(*ms)) else { continue };
            self.warnings.show(format!(
                "the clock of {} is off; check its time synchronization. If it is right, \
                 restart nothing: a jump counts after five minutes",
                member.name
            ));
            let now = TypeConfig::<E>::now();
            if id == self.id() && versions.clock_logged.is_none_or(|at| now - at >= LOG_INTERVAL) {
                tracing::warn!(
                    offset_ms,
                    "this node's clock is off; check its time synchronization"
                );
                versions.clock_logged = Some(now);
            }
        }
    }
}
