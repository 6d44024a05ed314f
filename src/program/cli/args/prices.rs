//! Arguments for the price history.

use clap::Args;
use jiff::Timestamp;

use super::{Reading, values::parse_timestamp};

#[derive(Debug, Args)]
pub(in crate::cli) struct RestorePrices {
    /// Time whose prices are restored, for example 2025-01-31T09:30:00Z
    #[arg(long, value_name = "TIME", value_parser = parse_timestamp)]
    pub(in crate::cli) at: Timestamp,
    /// Leave the prices that were changed after this time [default: after they are read]
    #[arg(long, value_name = "TIME", value_parser = parse_timestamp)]
    pub(in crate::cli) until: Option<Timestamp>,
    /// Show what would change, without changing anything
    #[arg(long)]
    pub(in crate::cli) dry_run: bool,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}
