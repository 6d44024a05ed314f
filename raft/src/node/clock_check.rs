//! Warns about wrong clocks of the members, and about log time in the future.

use std::time::Duration;

use openraft::type_config::TypeConfigExt;

use super::Node;
use crate::{
    environment::Environment, member::NodeId, network::Transport, restore::AHEAD_MS,
    types::TypeConfig,
};

/// A clock is wrong if it differs from the agreed time by more than this many milliseconds.
const CLOCK_OFF_MS: u64 = 10_000;

/// The interval of log messages about this node's clock.
const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// The text is the same on every member, so that the status shows it once.
const LOG_TIME_AHEAD: &str = "log time is more than a minute ahead of the members' clocks, and new \
    dates with it. Check the clocks. If they are right, take a backup with `pygmy backup` and \
    restore it with `pygmy restore --correct-times`";

impl<E: Environment, T: Transport> Node<E, T> {
    /// Warns while log time is far ahead of the agreed time of the members' clocks.
    pub(super) fn check_log_time(&self, agreed_ms: u64) {
        let ahead_ms = self.read_views.log_time_ms().saturating_sub(agreed_ms);
        if ahead_ms <= AHEAD_MS {
            return;
        }
        if !std::mem::replace(&mut self.versions().log_time_logged, true) {
            tracing::warn!(ahead_s = ahead_ms / 1000, "{LOG_TIME_AHEAD}");
        }
        self.warnings.show(LOG_TIME_AHEAD.to_owned());
    }

    /// Warns about members with wrong clocks. If this node leads and its own clock is wrong,
    /// transfers leadership to a member whose clock is right.
    pub(super) async fn check_clock(&self) {
        let members = self.members();
        let (offset_ms, targets) = {
            let versions = self.versions();
            let offset =
                |id: &NodeId| versions.known.get(id).and_then(|build| build.clock_offset_ms);
            let is_off = |ms: i64| ms.unsigned_abs() > CLOCK_OFF_MS;
            for (_, member, _) in members.iter().filter(|(id, ..)| offset(id).is_some_and(is_off)) {
                self.warnings.show(format!(
                    "the clock of {} is off; check its time synchronization",
                    member.name
                ));
            }
            let right = |id: &NodeId| offset(id).is_some_and(|ms| !is_off(ms));
            let others = members
                .iter()
                .filter(|(id, _, voter)| *voter && right(id) && !self.has_less_disk_space(*id));
            (offset(&self.id()), others.map(|(id, ..)| *id).collect::<Vec<_>>())
        };
        let Some(offset_ms) = offset_ms.filter(|ms| ms.unsigned_abs() > CLOCK_OFF_MS) else {
            return;
        };
        let now = TypeConfig::<E>::now();
        let is_logged = self.versions().clock_logged.is_some_and(|at| now - at < LOG_INTERVAL);
        if !is_logged {
            tracing::warn!(offset_ms, "this node's clock is off; check its time synchronization");
            self.versions().clock_logged = Some(now);
        }
        if self.is_leader() {
            self.transfer_leadership_to(&targets).await;
        }
    }
}
