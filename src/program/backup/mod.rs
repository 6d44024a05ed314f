//! Backups and archives outside a node: where they are, their names, and their encryption. Servers
//! write them, and the command line reads them.

pub(crate) mod archive;
pub(crate) mod encoding;
pub(crate) mod names;
pub(crate) mod repository;
pub(crate) mod stream;
