//! The rule by which channels or locations share a limit.

use crate::disk::{Level, level::OWN_ROOM};

/// A limit that several owners share. One of them can use all of it, but each of the others then
/// still has its own part.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Room {
    pub(crate) shared: u64,
    pub(crate) own: u64,
}

impl Room {
    /// Whether all owners together may have the `total`, of which the one that asks has `own`.
    pub(crate) fn admits(self, level: Level, total: u64, own: impl FnOnce() -> u64) -> bool {
        total <= self.shared || level >= OWN_ROOM && own() <= self.own
    }

    /// The same for a limit of the policy. Each channel owns a hundredth of it. A request can name
    /// any channel, so all of them together never get more than twice the limit.
    pub(crate) fn admits_channel(
        limit: u64,
        level: Level,
        total: u64,
        own: impl FnOnce() -> u64,
    ) -> bool {
        let room = Self { shared: limit, own: limit / 100 };
        total <= limit.saturating_mul(2) && room.admits(level, total, own)
    }
}
