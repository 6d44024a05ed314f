//! Pygmy: a replicated catalog and order store with an HTTP facade.
//!
//! The client and the load generator are crates of their own, which this one re-exports. A program
//! that only talks to a store can depend on `pygmy-client` alone.

pub use pygmy_bench as bench;
pub use pygmy_client as client;
pub use pygmy_client::api;

pub use self::exports::{facade, http, shop};

mod backup;
pub mod cli;
pub mod config;
mod exports;
pub mod logging;
mod machine;
mod ownership;
mod partial_file;
mod permissions;
mod private_output;
mod relay;
mod secret;
pub mod server;
