//! Work that no sale waits for: checkpoints, snapshots, backups, scrubbing and purges.

pub(super) mod archive;
pub(super) mod background;
pub(super) mod backup;
pub(super) mod log_scrub;
pub(super) mod purge;
pub(super) mod purge_status;
pub(super) mod scrub;
pub(super) mod search_index;
