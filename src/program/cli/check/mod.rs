//! Subcommands that check a store, back it up and restore it.

pub(super) mod backup;
mod backup_source;
pub(super) mod bench;
mod new_backup;
pub(super) mod restore;
mod source_reads;
pub(super) mod verify;
pub(super) mod wait;
