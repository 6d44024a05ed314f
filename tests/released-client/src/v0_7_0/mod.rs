//! What version 0.7.0 adds to the interface. Written by `scripts/released-api.sh`.

mod client;
