//! Known bugs that a sabotage build puts back, to prove that the tests detect them.
//!
//! Without the cargo feature `sabotage` every switch is constantly off, and the code behind it is
//! compiled away.

pub use pygmy_base::sabotage::{FORGET_LOST_ANSWER, IGNORE_FILE_LIMIT, active};

/// Appends are acknowledged long before they are written.
pub(crate) const ACK_BEFORE_SYNC: &str = "ack_before_sync";
/// A linearizable read is answered from the state that the replica has, without a read index.
pub(crate) const NO_READ_INDEX: &str = "no_read_index";
/// The idempotency key of a proposal is ignored.
pub(crate) const IGNORE_KEYS: &str = "ignore_keys";

/// Entries are stamped with the leader's wall clock; the other members' clocks are ignored.
pub(crate) const LEADER_CLOCK: &str = "leader_clock";

/// Appends are acknowledged although their write or sync failed. Failed checkpoints and snapshots
/// are retried, so the node continues.
pub(crate) const IGNORE_FAILED_SYNC: &str = "ignore_failed_sync";

/// The leader accepts writes while the disk is full. A checkpoint or snapshot without disk space
/// stops the node.
pub(crate) const STOP_WHEN_FULL: &str = "stop_when_full";

/// The leader does not detect that a member has lost acknowledged entries, and sends them again.
pub(crate) const IGNORE_LOST_ENTRIES: &str = "ignore_lost_entries";

/// A node that joins replaces a running member with the same name.
pub(crate) const REPLACE_RUNNING_MEMBER: &str = "replace_running_member";

/// A node votes and acknowledges from its start, checks its directory a second later, and stores no
/// exclusion.
pub(crate) const VOTE_BEFORE_CHECK: &str = "vote_before_check";

/// The median of the clocks that answer moves log time, and a follower's estimate never falls.
pub(crate) const MINORITY_CLOCKS: &str = "minority_clocks";

/// A change of a member counts on each voter that answers, even if it cannot commit.
pub(crate) const COUNT_UNABLE_VOTERS: &str = "count_unable_voters";

/// Leadership is transferred to a voter with any lag, without back-off.
pub(crate) const TRANSFER_TO_LAGGARD: &str = "transfer_to_laggard";

/// The start check asks only the members in the node's own log, and no member tells it more.
pub(crate) const TRUST_OWN_MEMBERSHIP: &str = "trust_own_membership";

/// A replica that has copied its state from another one counts as a witness for that state.
pub(crate) const COUNT_COPIED_STATE: &str = "count_copied_state";

/// Log time keeps what the node's monotonic clock has gained on the members' clocks.
pub(crate) const TRUST_MONOTONIC_CLOCK: &str = "trust_monotonic_clock";

/// A jump of the wall clock is followed at once.
pub(crate) const FOLLOW_CLOCK_JUMPS: &str = "follow_clock_jumps";

/// A reply to an append counts from its arrival, however late, and confirms read indexes.
pub(crate) const TRUST_LATE_REPLIES: &str = "trust_late_replies";

/// All switches.
pub const ALL: [&str; 19] = [
    ACK_BEFORE_SYNC,
    NO_READ_INDEX,
    IGNORE_KEYS,
    LEADER_CLOCK,
    IGNORE_FAILED_SYNC,
    STOP_WHEN_FULL,
    IGNORE_FILE_LIMIT,
    IGNORE_LOST_ENTRIES,
    REPLACE_RUNNING_MEMBER,
    VOTE_BEFORE_CHECK,
    MINORITY_CLOCKS,
    COUNT_UNABLE_VOTERS,
    TRANSFER_TO_LAGGARD,
    FORGET_LOST_ANSWER,
    TRUST_OWN_MEMBERSHIP,
    COUNT_COPIED_STATE,
    TRUST_MONOTONIC_CLOCK,
    FOLLOW_CLOCK_JUMPS,
    TRUST_LATE_REPLIES,
];
