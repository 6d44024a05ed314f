//! The chaos test: starts a cluster, loads it, injects faults, and checks the recorded history.
//!
//! - [`cluster`]: real processes of the real program, started, killed, paused and healed.
//! - [`client`]: keep-alive HTTP connections to the nodes; [`protocol`]: interprets the replies.
//! - [`load`]: clients that buy, reserve, cancel, change stock and read. They record all replies in
//!   [`history`].
//! - [`faults`]: planned from a seed, and injected.
//! - [`check`]: finds violations in a history. It starts no process and sends no request.
//! - [`run`], [`failover`], [`mod@bench`], [`upgrade`], [`fill`]: the subcommands; [`report`]:
//!   their output.
//! - [`collect`]: reads the data of the replicas; [`gaps`]: the times without a confirmed write.
//!
//! The checks use the REST API alone: no check reads a node's files.

pub mod bench;
pub mod check;
pub mod client;
pub mod cluster;
pub mod collect;
pub mod failover;
pub mod faults;
pub mod fill;
pub mod gaps;
pub mod history;
pub mod load;
pub mod mount_namespace;
pub mod protocol;
pub mod report;
pub mod run;
pub mod upgrade;
