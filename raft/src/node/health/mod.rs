//! What members know of each other outside the log: clocks, disks and versions.
//!
//! The [`survey`] collects it, and [`status`] and [`metrics`] show it.

pub(super) mod clock;
pub(super) mod clock_check;
pub(super) mod disk;
pub(super) mod level;
pub(super) mod log_time;
pub(super) mod metrics;
pub(super) mod status;
pub(super) mod survey;
