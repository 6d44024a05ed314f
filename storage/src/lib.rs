//! The state of a Pygmy node, how log entries change it, and how it is stored.
//!
//! Pure and synchronous: no async runtime, no Raft, no HTTP, no clock, no randomness, no
//! environment. The modules are layers, and each uses only those before it: [`disk`], [`model`],
//! [`packed`], [`state`], [`apply`], [`query`], [`persist`].
//!
//! Items that this documentation hides and no release has shown are internal, and may change.

pub mod apply;
pub mod disk;
pub mod model;
pub mod packed;
pub mod persist;
pub mod query;
mod released;
pub mod state;

pub use disk::{Error, Result};
#[doc(hidden)]
pub use released::*;
