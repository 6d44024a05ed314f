//! Tests with real processes and files: clusters behind a facade, and single nodes.

#![allow(clippy::unwrap_used)]

mod backups;
mod batches;
mod bench;
mod change_feed;
mod clocks;
mod damage;
mod foreign_nodes;
mod full_restart;
mod graceful_shutdown;
mod imports;
mod join;
mod lagging_follower;
mod legacy_scenarios;
mod linearizable_reads;
mod local_cluster;
mod long_replies;
mod lost_quorum;
mod member_changes;
mod membership;
mod memory_limit;
mod monitoring;
mod moved_members;
mod open_files;
mod paused_members;
mod policies;
mod reload;
mod reservations;
mod rolling_restart;
mod scheduled_backups;
mod several_addresses;
mod shop_month;
mod signals;
mod single_node;
mod slow_dns;
mod tls;
mod tokens;
mod traces;

use pygmy_harness as harness;
