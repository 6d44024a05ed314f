//! The tests on tokio. They are one program, to generate the code of the Raft core once.

#![allow(clippy::unwrap_used)]

mod cluster;
mod conformance;
mod golden;
