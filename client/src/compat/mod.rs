//! The functions of [`Client`](crate::Client) that take or return a closed twin.

mod changes;
pub(crate) mod cluster;
mod files;
mod items;
pub(crate) mod legacy;
mod orders;
mod reservations;
mod tokens;
