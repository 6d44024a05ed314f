//! Internal to Pygmy: what members and facades share, without consensus and without a store.

pub mod coalesce;
pub mod link;
pub mod log_throttle;
pub mod resolver;
pub mod role;
pub mod sabotage;
pub mod task;
pub mod tls;
