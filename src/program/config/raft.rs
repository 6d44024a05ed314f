//! `[raft]`: heartbeats and election timeouts.

use std::time::Duration;

use pygmy_raft::node::{Settings, Timing};

use super::reader::{Reader, Setting};

/// Reads `[raft]` of a node. Also returns the heartbeat with its origin, for other keys.
pub(super) fn read(mut reader: Reader<'_>) -> (Timing, Setting<u64>) {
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
    let timing = Timing {
        heartbeat: Duration::from_millis(heartbeat.value),
        election_min: Duration::from_millis(min.value),
        election_max: Duration::from_millis(max.value),
    };
    (timing, heartbeat)
}
