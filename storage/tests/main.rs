//! The tests of the public interface. They are one program, to link it once.

#![allow(clippy::unwrap_used)]

mod golden;
mod history;
mod state_machine;
