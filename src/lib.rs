//! Pygmy: a replicated catalog and order store with an HTTP facade.
//!
//! The client and the load generator are crates of their own, which this one re-exports. A program
//! that only talks to a store can depend on `pygmy-client` alone.

pub use pygmy_bench as bench;
pub use pygmy_client as client;
pub use pygmy_client::api;

mod amount;
mod backup_schedule;
pub mod cli;
pub mod config;
pub mod facade;
pub mod http;
pub mod logging;
mod open_files;
mod partial_file;
mod printable;
mod reload;
mod restart;
pub mod server;
pub mod shop;
mod table;
mod timestamp;
mod tls;
mod traces;
