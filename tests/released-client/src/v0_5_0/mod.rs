//! What version 0.5.0 adds to the interface. Written by `scripts/released-api.sh`.

mod client;
mod raft;
mod storage;
