//! Compares Pygmy with baselines on the same machine: etcd, PostgreSQL and Valkey, with the load
//! generator of `pygmy bench`.
//!
//! Each store has three processes, and confirms a write after a majority has synced it to disk. A
//! bare HTTP server shows the limit of the load generator itself.
//! Checkouts and channel orders go to further instances of the stores, with TLS everywhere.
//!
//! Only one system is under load at a time. The measurements of all systems are interleaved within
//! each round, so that other load on the machine affects all of them. Ratios are computed within
//! one round.

mod channel;
pub mod chart;
mod checkout;
pub mod cost;
mod cpu_time;
#[cfg(feature = "baselines")]
mod credentials;
pub mod document;
mod drop_sale;
mod earlier_build;
#[cfg(feature = "baselines")]
mod etcd;
mod expiry;
mod figures;
mod headline;
mod hello;
pub mod machine;
mod measured;
mod peers;
mod phase;
#[cfg(feature = "baselines")]
mod postgres;
mod process;
mod pygmy_cluster;
pub mod results;
pub mod run;
mod secured_cluster;
mod system;
#[cfg(feature = "baselines")]
mod valkey;

pub use channel::chain_store;
pub use drop_sale::UNITS as DROP_UNITS;
pub use phase::{ChannelWork, PHASES, Phase, Route, SystemName, Work};
