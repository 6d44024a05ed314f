//! The functions of [`Client`](crate::Client) that take or return a closed twin.

mod cluster;
mod files;
mod items;
mod orders;
mod reservations;
