//! What surrounds the command of each entry: old records, idempotency keys, batches and expiry.

pub(super) mod apply_state;
pub(super) mod batch;
pub(super) mod cost;
pub(super) mod expiry;
pub(super) mod fetch;
pub(super) mod idempotency;
mod overdue;
pub(super) mod skip_time;
