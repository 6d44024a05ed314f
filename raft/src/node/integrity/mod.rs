//! Whether the data of this node can be trusted: it is no old copy, and equals that of the others.

pub(super) mod admission;
pub(super) mod divergence;
pub(super) mod exclusion;
pub(super) mod old_copy;
pub(super) mod recovery;
pub(super) mod snapshot_receiver;
