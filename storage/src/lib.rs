//! The state of a Pygmy node, how log entries change it, and how it is stored.
//!
//! Pure and synchronous: no async runtime, no Raft, no HTTP, no clock, no randomness, no
//! environment. From the bottom up:
//!
//! - [`engine`], [`volume`]: bytes on disk, real or simulated.
//! - [`codec`], [`key`], [`blob`]: records and their keys. [`level`]: how records evolve between
//!   versions.
//! - [`ids`], [`metadata`], [`catalog`], [`orders`], [`amendments`], [`reservations`], [`prices`],
//!   [`changes`], [`idempotency`]: the stored types. [`charges`], [`refunds`], [`currency`]:
//!   amounts of money. [`command`]: the log format. [`erasure`]: how personal data is erased.
//!   [`fulfillment`]: unshipped units. [`tokens`]: the access tokens of clients.
//!   [`registry`]: the settings and the machines of the cluster.
//! - [`state`]: the working state as one value. [`state_hash`]: its hash. [`apply`]: the effect of
//!   a log entry. [`apply_state`]: what `apply` needs besides the state.
//! - [`sequence`], [`history`], [`chunk_index`], [`filter`], [`history_scan`]: orders, stock
//!   movements and changes that left memory.
//! - [`checkpoint`], [`snapshot`], [`store`]: the state on disk. [`correction`]: a snapshot with
//!   log times in the future. [`verify`]: derives everything a second time.
//! - [`carry_over`], [`order_numbers`]: erasures, revocations and numbers that outlast a restore.
//! - [`query`], [`full_order`], [`order_listing`], [`journal`], [`ledger`], [`search`]: reads.

pub mod blob;
pub mod codec;
mod disk_space;
mod draft;
pub mod engine;
pub mod error;
pub mod key;
pub mod level;
pub mod volume;

pub use error::{Error, Result};

mod amendment_set;
pub mod amendments;
pub mod apply;
pub mod apply_state;
mod archive;
pub mod carry_over;
pub mod catalog;
mod changed_items;
pub mod changes;
pub mod charges;
pub mod checkpoint;
pub mod chunk_index;
pub mod command;
pub mod correction;
pub mod currency;
mod customer_counts;
mod damage;
pub mod erasure;
pub mod filter;
pub mod fulfillment;
pub mod full_order;
pub mod history;
pub mod history_scan;
mod id_runs;
pub mod idempotency;
pub mod ids;
pub mod imported;
pub mod journal;
pub mod ledger;
pub mod metadata;
pub mod order_listing;
pub mod order_numbers;
pub mod orders;
mod overdue;
pub mod prices;
pub mod query;
pub mod refunds;
pub mod registry;
mod reservation_page;
pub mod reservations;
pub mod search;
pub mod sequence;
pub mod snapshot;
pub mod state;
pub mod state_hash;
pub mod store;
mod texts;
mod throttle;
pub mod tokens;
mod undo_log;
pub mod verify;
