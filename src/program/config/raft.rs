//! `[raft]`: heartbeats and election timeouts.

use std::time::Duration;

use pygmy_raft::node::{Settings, Timing};

use super::reader::{Reader, Setting};

/// `[raft]` of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RaftSection {
    /// Interval of heartbeats of an idle leader.
    pub heartbeat_ms: u64,
    /// Minimum election timeout: the time without a heartbeat after which a follower starts an
    /// election. The actual one is random.
    pub election_min_ms: u64,
    /// Maximum election timeout.
    pub election_max_ms: u64,
}

impl RaftSection {
    pub(super) fn read(mut reader: Reader<'_>) -> (Self, Setting<u64>) {
        let default = Settings::default().timing;
        let heartbeat = reader.millis("heartbeat_ms", default.heartbeat, 1..=60_000);
        let min = reader.millis("election_min_ms", default.election_min, 1..=600_000);
        let max = reader.millis("election_max_ms", default.election_max, 1..=600_000);
        if min.value <= 2 * heartbeat.value {
            let what = format!(
                "{} must be more than twice raft.heartbeat_ms ({}), or one late heartbeat starts \
                 an election",
                min.value, heartbeat.value
            );
            reader.refuse(min.blame(&heartbeat), "election_min_ms", what);
        }
        if max.value <= min.value {
            let what = format!(
                "{} must be more than raft.election_min_ms ({}), or two nodes start elections at \
                 the same time",
                max.value, min.value
            );
            reader.refuse(max.blame(&min), "election_max_ms", what);
        }
        reader.finish();
        let section = Self {
            heartbeat_ms: heartbeat.value,
            election_min_ms: min.value,
            election_max_ms: max.value,
        };
        (section, heartbeat)
    }

    /// Sets what this section configures.
    pub(super) fn apply(&self, settings: &mut Settings) {
        settings.timing = Timing {
            heartbeat: Duration::from_millis(self.heartbeat_ms),
            election_min: Duration::from_millis(self.election_min_ms),
            election_max: Duration::from_millis(self.election_max_ms),
        };
    }
}
