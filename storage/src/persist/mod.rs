//! Layer 7: the state on disk and back, and the check of all that is stored.

mod carry_over;
pub mod checkpoint;
mod correction;
#[cfg(test)]
mod draft_tests;
mod pages;
pub mod snapshot;
pub mod store;
pub mod verify;

pub use self::{carry_over::*, correction::*, pages::*};
