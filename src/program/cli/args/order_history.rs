//! The arguments of `pygmy import-orders`.

use std::path::PathBuf;

use clap::Args;
use jiff::tz::TimeZone;
use pygmy_table::orders::DateOrder;

use super::{FileForm, Reading};

#[derive(Debug, Args)]
pub(in crate::cli) struct ImportOrders {
    /// The file; - for standard input
    pub(in crate::cli) file: PathBuf,
    /// Show how the file is read and what would be imported, and change nothing
    #[arg(long)]
    pub(in crate::cli) dry_run: bool,
    #[command(flatten)]
    pub(in crate::cli) form: FileForm,
    /// Order of day and month in dates such as 1/12/2010 [default: as the dates of the file show]
    #[arg(long, value_parser = DateOrder::NAMES)]
    pub(in crate::cli) dates: Option<String>,
    /// Zone of times without an offset, for example Europe/Berlin [default: that of the store]
    #[arg(long, value_name = "ZONE", value_parser = parse_zone)]
    pub(in crate::cli) time_zone: Option<TimeZone>,
    /// Import an order although a similar one has its number at another time, as at a till that
    /// counts from 1 each day
    #[arg(long)]
    pub(in crate::cli) numbers_repeat: bool,
    /// Sales channel of the orders that have none [default: that of the token]
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) channel: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

fn parse_zone(name: &str) -> Result<TimeZone, String> {
    TimeZone::get(name).map_err(|_| "write a time zone like Europe/Berlin".to_owned())
}
