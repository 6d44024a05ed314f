//! Layer 7: the state on disk and back, and the check of all that is stored.

mod carry_over;
pub mod checkpoint;
mod correction;
#[cfg(test)]
mod draft_tests;
mod pages;
mod references;
pub mod snapshot;
pub mod store;
pub mod verify;

pub(crate) use self::pages::*;
pub use self::{carry_over::CarryOver, correction::Correction};
