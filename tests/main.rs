//! The tests of the whole program and of the repository. They are one program, to link it once.

#![allow(clippy::unwrap_used)]

mod cli;
mod docs;
mod e2e;
mod interface;
mod released;
mod tidy;
