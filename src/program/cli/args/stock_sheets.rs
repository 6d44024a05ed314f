//! The arguments of `pygmy receive`, `count`, `transfer` and `safety-stock`.

use std::path::PathBuf;

use clap::Args;

use super::{
    FileForm, Reading,
    facts::{FactPlace, FactTime},
};
use crate::api::StockSheetLine;

#[derive(Debug, Args)]
pub(in crate::cli) struct Receive {
    /// Number of the delivery note; each item is booked once for it
    #[arg(long, value_name = "NOTE", required_unless_present = "dry_run")]
    pub(in crate::cli) reference: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) time: FactTime,
    #[command(flatten)]
    pub(in crate::cli) place: FactPlace,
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
    pub(in crate::cli) time: FactTime,
    #[command(flatten)]
    pub(in crate::cli) place: FactPlace,
    #[command(flatten)]
    pub(in crate::cli) sheet: Sheet,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Transfer {
    /// Location that gives the units
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) from: String,
    /// Location that gets them
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) to: String,
    /// Number of the transfer; each item moves once for it
    #[arg(long, value_name = "NOTE", required_unless_present = "dry_run")]
    pub(in crate::cli) reference: Option<String>,
    /// The goods have moved, so no lack of stock refuses it; --happened-at says so, too
    #[arg(long)]
    pub(in crate::cli) already_moved: bool,
    #[command(flatten)]
    pub(in crate::cli) time: FactTime,
    #[command(flatten)]
    pub(in crate::cli) sheet: Sheet,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct SafetyStock {
    #[command(flatten)]
    pub(in crate::cli) place: FactPlace,
    #[command(flatten)]
    pub(in crate::cli) sheet: Sheet,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Sheet {
    /// The file; - for standard input
    #[arg(required_unless_present = "sku", conflicts_with = "sku")]
    pub(in crate::cli) file: Option<PathBuf>,
    /// Units of an item, in place of a file: RR-1:3. Can be repeated
    #[arg(long, value_name = "SKU:QUANTITY", value_parser = parse_line)]
    pub(in crate::cli) sku: Vec<StockSheetLine>,
    /// Check the file and show what would change, without changing anything
    #[arg(long)]
    pub(in crate::cli) dry_run: bool,
    #[command(flatten)]
    pub(in crate::cli) form: FileForm,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

fn parse_line(text: &str) -> Result<StockSheetLine, &'static str> {
    let wrong = "write a SKU and its units, like RR-1:3";
    let (sku, units) = text.rsplit_once(':').ok_or(wrong)?;
    Ok(StockSheetLine::of_sku(sku, units.parse().map_err(|_| wrong)?))
}
