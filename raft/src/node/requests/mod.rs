//! The path of each write and read.
//!
//! Start with [`mod@write`] and [`read`]. A follower passes writes to the leader in [`forward`],
//! and [`read_index`] makes reads linearizable. [`service`] is the other end of each call between
//! members. Only bulk writes and changes of old orders wait in [`pacing`] and [`old_records`].

pub(super) mod forward;
pub(super) mod old_records;
pub(super) mod pacing;
pub(super) mod read;
pub(super) mod read_index;
pub(super) mod service;
pub(super) mod write;
