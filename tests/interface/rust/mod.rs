//! The Rust programs and snippets that the manual of version 0.7.0 shows. They are never edited,
//! and must compile. `examples/` has the present form of the programs.

#![allow(dead_code)]

mod checkout;
mod feed;
mod snippets;
