//! The log outside the cluster, for a recovery to a point in time: the format of its segments, and
//! their replay on a backup. The program stores and finds them.

mod replay;
mod segment;

use pygmy_storage::model::{LogIndex, LogTimeMs};
use serde::{Deserialize, Serialize};

pub use self::{
    replay::{Replay, Until},
    segment::{SEGMENT_BYTES_MAX, Segment},
};

/// A place in the log, and the numbers that the store had given there.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Position {
    /// The index of an entry.
    pub index: LogIndex,
    /// Its log time.
    pub log_time_ms: LogTimeMs,
    /// No order up to the entry has a higher number.
    pub last_order: u64,
    /// No reservation up to the entry has a higher number.
    pub last_reservation: u64,
}

impl Position {
    /// The position of a state.
    pub fn of(state: &pygmy_storage::state::State) -> Self {
        Self {
            index: state.applied().unwrap_or(0),
            log_time_ms: state.log_time_ms(),
            last_order: state.next_order_number() - 1,
            last_reservation: state.reservation_count(),
        }
    }
}

/// How far the archive has come. The leader writes it, and the other members learn this from its
/// replies to the survey.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// The index of the first entry that the archive still needs from the log.
    pub next: LogIndex,
    /// The index and the log time of the newest state that can be restored.
    pub restorable: Option<(LogIndex, LogTimeMs)>,
    /// The time since the archive was last known to have all applied entries, in milliseconds.
    pub lag_ms: u64,
}
