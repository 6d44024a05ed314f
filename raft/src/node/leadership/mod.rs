//! Who leads: heartbeats, elections, transfers, and the age of the contact with the leader.

pub(super) mod cluster_events;
pub(super) mod commit_probe;
pub(super) mod election_timeout;
pub(super) mod fast_failover;
pub(super) mod heartbeat;
pub(super) mod leader_search;
pub(super) mod leadership_transfer;
pub(super) mod staleness;
