//! The arguments of `pygmy receive`, `count`, `transfer`, `safety-stock` and `minimum`.

use std::path::PathBuf;

use clap::{ArgGroup, Args};

use super::{
    FileForm, Reading,
    facts::{FactPlace, FactTime},
};
use crate::api::StockSheetLine;

#[derive(Debug, Args)]
#[command(group = input(&["list", "undo"]))]
pub(in crate::cli) struct Receive {
    /// Number of the delivery note; each item is booked once for it
    #[arg(long, value_name = "NOTE", required_unless_present_any = ["dry_run", "list"])]
    pub(in crate::cli) reference: Option<String>,
    /// The goods are on order, and have not arrived
    #[arg(long)]
    pub(in crate::cli) expected: bool,
    /// The order that these goods fulfil; also attaches a delivery that is booked already
    #[arg(long, value_name = "ORDER", requires = "reference")]
    #[arg(conflicts_with_all = ["expected", "list", "undo"])]
    pub(in crate::cli) order: Option<String>,
    /// These are further goods or a share, so book them although the books seem to have them
    #[arg(long, conflicts_with_all = ["list", "undo"])]
    pub(in crate::cli) new_goods: bool,
    #[command(flatten)]
    pub(in crate::cli) correction: Correction,
    #[command(flatten)]
    pub(in crate::cli) listing: Listing,
    #[command(flatten)]
    pub(in crate::cli) time: FactTime,
    #[command(flatten)]
    pub(in crate::cli) place: FactPlace,
    #[command(flatten)]
    pub(in crate::cli) sheet: Sheet,
}

#[derive(Debug, Args)]
#[command(group = input(&["list", "undo", "finish"]))]
pub(in crate::cli) struct Count {
    /// Name of the count; each item is booked once for it [default: derived from the rows and from
    /// --happened-at, or else from the time at which the file was saved]
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) reference: Option<String>,
    /// Also set the items of the location to 0 that were not counted
    #[arg(long, conflicts_with_all = ["part", "list", "undo"])]
    pub(in crate::cli) full: bool,
    /// Keep these units as a part of the count, until --finish; it replaces a part of this name
    #[arg(long, value_name = "NAME", requires = "reference")]
    #[arg(conflicts_with_all = ["finish", "list"])]
    pub(in crate::cli) part: Option<String>,
    /// Add up the parts of the count, and book them
    #[arg(long, requires = "reference", conflicts_with = "happened_at")]
    pub(in crate::cli) finish: bool,
    /// No other location has the found units in its books, as in an opening count, so offer them;
    /// also if this count is booked already
    #[arg(long, conflicts_with_all = ["part", "list", "undo"])]
    pub(in crate::cli) new_goods: bool,
    /// Discard the parts of an open count, or its one --part
    #[arg(long, requires = "reference")]
    pub(in crate::cli) undo: bool,
    /// Do not ask before --full or --undo
    #[arg(long)]
    pub(in crate::cli) yes: bool,
    #[command(flatten)]
    pub(in crate::cli) listing: Listing,
    #[command(flatten)]
    pub(in crate::cli) time: FactTime,
    #[command(flatten)]
    pub(in crate::cli) place: FactPlace,
    #[command(flatten)]
    pub(in crate::cli) sheet: Sheet,
}

#[derive(Debug, Args)]
#[command(group = input(&["list", "undo"]))]
pub(in crate::cli) struct Transfer {
    /// Location that gives the units, unless a column From names it
    #[arg(long, value_name = "NAME", required_unless_present_any = ["file", "list", "undo"])]
    #[arg(conflicts_with = "list")]
    pub(in crate::cli) from: Option<String>,
    /// Location that gets them, unless a column To names it
    #[arg(long, value_name = "NAME", required_unless_present_any = ["file", "list", "undo"])]
    #[arg(conflicts_with = "list")]
    pub(in crate::cli) to: Option<String>,
    /// Number of the transfer; each item moves once for it
    #[arg(long, value_name = "NOTE", required_unless_present_any = ["dry_run", "list"])]
    pub(in crate::cli) reference: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) correction: Correction,
    #[command(flatten)]
    pub(in crate::cli) listing: Listing,
    /// The goods have moved, so no lack of stock refuses it; --happened-at says so, too
    #[arg(long)]
    pub(in crate::cli) already_moved: bool,
    #[command(flatten)]
    pub(in crate::cli) time: FactTime,
    #[command(flatten)]
    pub(in crate::cli) sheet: Sheet,
}

#[derive(Debug, Args)]
#[command(group = input(&[]))]
pub(in crate::cli) struct ShelfSetting {
    #[command(flatten)]
    pub(in crate::cli) place: FactPlace,
    #[command(flatten)]
    pub(in crate::cli) sheet: Sheet,
}

/// A command needs a file, units, or one of the flags that need neither.
fn input(flags: &[&'static str]) -> ArgGroup {
    ArgGroup::new("input").args(["file", "sku"]).args(flags).required(true)
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Correction {
    /// Let these units replace all that the reference has, at the time of the original
    #[arg(long, requires = "reference", conflicts_with_all = ["undo", "list"])]
    pub(in crate::cli) replace: bool,
    /// Take back all that the reference has
    #[arg(long, requires = "reference")]
    pub(in crate::cli) undo: bool,
    /// Do not ask before --replace or --undo
    #[arg(long)]
    pub(in crate::cli) yes: bool,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Listing {
    /// List the open and the newest ones; with --reference, show that one
    #[arg(long)]
    pub(in crate::cli) list: bool,
    /// Continue a list from the cursor in its note
    #[arg(long, requires = "list")]
    pub(in crate::cli) cursor: Option<String>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Sheet {
    /// The file; - for standard input. The units of several files add up
    pub(in crate::cli) file: Vec<PathBuf>,
    /// Units of an item by its SKU or code, in place of a file: RR-1:3. Can be repeated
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
