//! The facade with mock nodes on real sockets, which inject failures.

mod caching;
mod clusters;
mod feeds;
mod frames;
mod invalidation;
mod isolation;
mod mock;
mod outcomes;
mod rate_limits;
mod reads;
mod writes;
