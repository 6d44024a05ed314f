//! Every public item of commit 993a832. Written by `scripts/released-api.sh`.

mod bench;
mod client;
mod program;
mod raft;
mod storage;
