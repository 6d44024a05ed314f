//! The checks that commands of several subjects share.

pub(super) mod commit_default;
pub(super) mod customer_limits;
pub(crate) mod facts;
pub(super) mod fetched;
pub(super) mod line_names;
pub(super) mod lookup;
pub(super) mod metadata;
pub(super) mod refused_lines;
