//! Every public item of version 0.5.0. Written by `scripts/released-api.sh`.

mod bench;
mod client;
mod program;
mod raft;
mod storage;
