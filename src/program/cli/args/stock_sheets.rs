//! The arguments of `pygmy receive` and `pygmy count`.

use std::path::PathBuf;

use clap::Args;

use super::{FileForm, Reading, facts::FactTime};

#[derive(Debug, Args)]
pub(in crate::cli) struct Receive {
    /// Number of the delivery note; each item is booked once for it
    #[arg(long, value_name = "NOTE", required_unless_present = "dry_run")]
    pub(in crate::cli) reference: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) sheet: Sheet,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Count {
    /// Name of the count; each item is booked once for it [default: derived from the rows and from
    /// --happened-at, or else from the time at which the file was saved]
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) reference: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) sheet: Sheet,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Sheet {
    /// The file; - for standard input
    pub(in crate::cli) file: PathBuf,
    #[command(flatten)]
    pub(in crate::cli) time: FactTime,
    /// Check the file and show what would change, without changing anything
    #[arg(long)]
    pub(in crate::cli) dry_run: bool,
    #[command(flatten)]
    pub(in crate::cli) form: FileForm,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}
