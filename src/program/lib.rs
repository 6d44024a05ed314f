//! Pygmy: a replicated catalog and order store with an HTTP facade.
//!
//! The interface for Rust programs is [`client`], which is also the crate `pygmy-client`. A program
//! that depends on that crate alone builds no server.

pub use pygmy_client as client;
use pygmy_client::api;

mod backup;
// Public only for the program and its tests.
#[doc(hidden)]
pub mod cli;
#[doc(hidden)]
pub mod config;
mod logging;
mod machine;
mod ownership;
mod partial_file;
mod permissions;
mod private_output;
mod relay;
mod secret;
mod server;
