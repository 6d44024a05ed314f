//! What version 0.6.0 adds to the interface. Written by `scripts/released-api.sh`.

mod bench;
mod client;
mod storage;
