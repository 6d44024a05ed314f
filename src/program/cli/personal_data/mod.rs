//! Subcommands that erase personal data, and purge it from the files.

pub(super) mod erase;
pub(super) mod purge;
