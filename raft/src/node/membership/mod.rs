//! Who belongs to the cluster: its bootstrap, joins, moves, and the changes of an operator.

pub(super) mod address_change;
pub(super) mod bootstrap;
pub(super) mod control;
pub(super) mod demotion;
pub(super) mod joins;
pub(super) mod reconfiguration;
