//! Internal to Pygmy: the state of a node, how log entries change it, and how it is stored.
//!
//! Pure and synchronous: no async runtime, no Raft, no HTTP, no clock, no randomness, no
//! environment. The modules are layers, and each uses only those before it: [`disk`], [`model`],
//! [`packed`], [`state`], [`apply`], [`query`], [`persist`].

// Most items are public for the other crates of Pygmy only.
#![allow(missing_docs)]

pub mod apply;
pub mod disk;
pub mod model;
pub mod packed;
pub mod persist;
pub mod query;
pub mod state;

pub use disk::{Error, Result};
