//! What commit 993a832 adds to the interface. Written by `scripts/released-api.sh`.

mod bench;
mod client;
mod program;
mod raft;
mod storage;
