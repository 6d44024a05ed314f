//! The switch of known bugs, and those outside the replication. `pygmy_raft::sabotage` lists all.

/// The limit on open files does not limit the connections. When a connection finds no free file
/// descriptor, the listener ends, and with it the node.
pub const IGNORE_FILE_LIMIT: &str = "ignore_file_limit";

/// A facade takes an attempt whose connection has failed for one that was not sent.
pub const FORGET_LOST_ANSWER: &str = "forget_lost_answer";

/// Whether a known bug is active: the environment variable `PYGMY_SABOTAGE` names it.
#[cfg(feature = "sabotage")]
pub fn active(name: &str) -> bool {
    use std::sync::OnceLock;
    static CHOSEN: OnceLock<Option<String>> = OnceLock::new();
    let chosen = CHOSEN.get_or_init(|| {
        let chosen = std::env::var("PYGMY_SABOTAGE").ok()?;
        tracing::warn!(bug = chosen, "SABOTAGED BUILD: a known bug is active");
        Some(chosen)
    });
    chosen.as_deref() == Some(name)
}

/// Whether a known bug is active: never, in this build.
#[cfg(not(feature = "sabotage"))]
#[inline]
pub const fn active(_name: &str) -> bool {
    false
}
