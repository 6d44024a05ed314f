//! Internal to Pygmy: the replication, and the only crate that names openraft.
//!
//! Generic over the [`environment::Environment`], so that the same log store, state machine and
//! node run on tokio and in a deterministic simulation. From the bottom up: [`log_store`] and
//! [`state_machine`] adapt `pygmy-storage` to openraft, `peer` carries calls between members,
//! [`node`] is one member, and [`network`] passes the calls of the others to it.

// Most items are public for the other crates of Pygmy only.
#![allow(missing_docs)]

pub mod archive;
mod backoff;
pub mod credentials;
pub mod disk_state;
pub mod environment;
mod hash_samples;
pub mod identity;
pub mod inline;
pub mod log_store;
pub mod log_throttle;
pub mod member;
pub mod member_change;
pub mod network;
pub mod node;
pub mod offline_backup;
mod peer;
pub mod production;
pub mod proposal;
pub mod read_view;
mod records;
pub mod restore;
pub mod sabotage;
pub mod snapshot_file;
pub mod state_machine;
pub mod types;
mod watermark;
