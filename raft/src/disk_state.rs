//! How much free space a member's disk has, as a state with hysteresis.

use serde::{Deserialize, Serialize};

/// With less free space than this, a leader refuses writes of clients.
pub(crate) const FULL_BYTES: u64 = 32 << 20;

/// With less free space than this, a leader transfers leadership to a member with more.
pub(crate) const LOW_BYTES: u64 = 64 << 20;

/// Hysteresis: this much more must be free before the state improves, so that it does not flap.
const MARGIN_BYTES: u64 = 8 << 20;

/// How much free space a member's disk has.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Hash, Serialize, Deserialize,
)]
pub enum DiskState {
    /// Enough, as far as is known.
    #[default]
    Enough,
    /// Little: another member should lead.
    Low,
    /// None for writes of clients.
    Full,
}

impl DiskState {
    pub(crate) const ALL: [Self; 3] = [Self::Enough, Self::Low, Self::Full];

    /// The name in status replies.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Enough => "ok",
            Self::Low => "low",
            Self::Full => "full",
        }
    }

    /// The next state, from the free space and from whether the log has space preallocated.
    pub(crate) fn next(self, free_bytes: u64, log_has_space: bool) -> Self {
        let below = |limit: u64, state: Self| {
            free_bytes < limit + if self >= state { MARGIN_BYTES } else { 0 }
        };
        if !log_has_space || below(FULL_BYTES, Self::Full) {
            Self::Full
        } else if below(LOW_BYTES, Self::Low) {
            Self::Low
        } else {
            Self::Enough
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disk_state_improves_with_hysteresis() {
        use DiskState::{Enough, Full, Low};
        const MB: u64 = 1 << 20;
        let mut state = Enough;
        for (free_mb, log_has_space, expected) in [
            (64, true, Enough),
            (63, true, Low),
            (71, true, Low),
            (72, true, Enough),
            (31, true, Full),
            (39, true, Full),
            (40, true, Low),
            (500, false, Full),
            (500, true, Enough),
        ] {
            state = state.next(free_mb * MB, log_has_space);
            assert_eq!(state, expected, "{free_mb} MB");
        }
    }
}
