//! Arguments for a cluster on this machine.

use std::path::PathBuf;

use clap::Args;
use pygmy_table::Encoding;

use super::{operate::Restore, values::parse_encoding};

/// The directories below `config/` that describe a cluster.
pub(in crate::cli) const PROFILES: [&str; 2] = ["cluster", "seed"];

#[derive(Debug, Args)]
pub(in crate::cli) struct Local {
    /// Directory of the cluster, with config/ and run/ [default: the current one if it has a
    /// cluster's configuration, else pygmy-cluster; from `up --demo` until the next `up`, that of
    /// the demo]
    #[arg(long)]
    pub(in crate::cli) dir: Option<PathBuf>,
    /// Name the targets of `make` in messages
    #[arg(long, hide = true)]
    pub(in crate::cli) make: bool,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Up {
    /// Start an invented business with two branches, a web shop and two weeks of sales, in a
    /// directory of its own
    #[arg(long, conflicts_with_all = ["example", "catalog", "restore", "profile"])]
    pub(in crate::cli) demo: bool,
    /// Load the built-in sample items, and serve /buy/ and /restock/ of the legacy API
    #[arg(long, conflicts_with = "catalog")]
    pub(in crate::cli) example: bool,
    /// Load this catalog; existing items stay unchanged
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) catalog: Option<PathBuf>,
    /// Encoding of the catalog, for example windows-1252 [default: UTF-8]
    #[arg(long, value_name = "NAME", requires = "catalog", value_parser = parse_encoding)]
    pub(in crate::cli) encoding: Option<&'static Encoding>,
    /// Start with the data of this backup or archive; the cluster must have no data
    #[arg(long, value_name = "FILE", conflicts_with_all = ["example", "catalog"])]
    pub(in crate::cli) restore: Option<PathBuf>,
    /// With --restore, skip exactly this many numbers of orders and of reservations; 0 leaves no
    /// gap [default: all numbers that lost ones may have had]
    #[arg(long, value_name = "N", requires = "restore")]
    #[arg(conflicts_with_all = ["example", "catalog"])]
    #[arg(value_parser = clap::value_parser!(u64).range(..=Restore::SKIPPED_MAX))]
    pub(in crate::cli) skip_orders: Option<u64>,
    /// Port of the store, which later commands remember [default: that in the facade's file, 8080]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    pub(in crate::cli) port: Option<u16>,
    /// Three nodes, or with "seed" the five of the legacy system
    #[arg(long, default_value = PROFILES[0], value_parser = PROFILES)]
    pub(in crate::cli) profile: String,
    #[command(flatten)]
    pub(in crate::cli) local: Local,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Down {
    /// Also delete the data and the logs in run/
    #[arg(long)]
    pub(in crate::cli) delete: bool,
    #[command(flatten)]
    pub(in crate::cli) local: Local,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct LocalProcess {
    /// Name of a node, or "facade"
    pub(in crate::cli) name: String,
    #[command(flatten)]
    pub(in crate::cli) local: Local,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Start {
    #[command(flatten)]
    pub(in crate::cli) process: LocalProcess,
    /// Let a node that has lost its data replace its former member
    #[arg(long)]
    pub(in crate::cli) join: bool,
}
