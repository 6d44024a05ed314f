//! A load generator: it runs a mix of operations against any [`Target`].
//!
//! In a *closed* loop each client sends its next operation when it has the reply to the previous
//! one. This measures the throughput. In an *open* loop operations are due at fixed times, whether
//! or not the target keeps up, and the latency of an operation counts from the time at which it was
//! due. So a target that pauses for a second shows this second in every operation that was due in
//! it (no coordinated omission).
//!
//! The generator shares the machine with its target, so it measures its own CPU time, too. It runs
//! on one thread, in a [`tokio::task::LocalSet`].
//!
//! Failed operations are counted and reported. The generator does not judge the results.

mod cart;
mod connection;
mod mix;
mod outcome;
mod prepare;
mod run;
mod schedule;
mod store;
mod tally;
mod target;
mod timer;

pub use cart::{CART_ITEMS, Carts};
pub use mix::{Items, Kind, Mix, Operation, Picker};
pub use outcome::{End, OpenLoop, Outcome, Second};
pub use prepare::{STOCK, prepare};
pub use run::{Plan, run};
pub use store::Store;
pub use tally::Tally;
pub use target::{Fault, Session, Target};

#[cfg(test)]
mod tests;
