//! The arguments of `pygmy location`.

use clap::{Args, Subcommand, builder::BoolishValueParser};

use super::Reading;

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum LocationCommand {
    /// List the locations
    #[command(after_help = "Example:
  pygmy location list")]
    List(Reading),
    /// Add or change a location
    #[command(after_help = "Examples:
  pygmy location set town --title 'High Street'
  pygmy location set van --pooled false
All stock begins at main, so give a new location its goods with `pygmy transfer`. Waits until a
change has reached all items.")]
    Set(SetLocation),
    /// Remove a location
    #[command(after_help = "Example:
  pygmy location remove van
Exits with 1 if it holds goods, or if a token has it.")]
    Remove {
        /// The name of the location
        name: String,
        #[command(flatten)]
        reading: Reading,
    },
}

#[derive(Debug, Args)]
pub(in crate::cli) struct SetLocation {
    /// The name of the location: letters, digits, - or _
    pub(in crate::cli) name: String,
    /// Whether orders may take its goods [default: unchanged; true for a new location]
    #[arg(long, value_name = "BOOL", value_parser = BoolishValueParser::new())]
    #[arg(hide_possible_values = true)]
    pub(in crate::cli) pooled: Option<bool>,
    /// Whether it withholds the units that a count finds, and refuses a delivery that another
    /// location has, unless they are --new-goods [default: unchanged; at first as for main, true]
    #[arg(long, value_name = "BOOL", value_parser = BoolishValueParser::new())]
    #[arg(hide_possible_values = true)]
    pub(in crate::cli) withhold_found: Option<bool>,
    /// Its name for people and in files; an empty string removes it [default: unchanged]
    #[arg(long)]
    pub(in crate::cli) title: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}
