//! Whole clusters in one process: real HTTP between the peers, cut links, crashes, lost disks.

mod damaged_disks;
mod fast_failover;
mod foreign_nodes;
mod full_disks;
mod hanging_disks;
mod harness;
mod latency;
mod levels;
mod membership;
mod old_records;
mod older_data;
mod partitions;
mod purge;
mod reads_and_writes;
mod restarts;
mod restore;
mod snapshot_transfer;
mod status;
