//! Arguments of the relay.

use std::path::PathBuf;

use clap::Args;

use super::values::parse_setting;
use crate::relay::Place;

#[derive(Debug, Args)]
pub(in crate::cli) struct Relay {
    /// Configuration file of the relay
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) config: PathBuf,
    /// Override a setting, for example --set log.format=json; can be repeated
    #[arg(long, value_name = "SECTION.KEY=VALUE", value_parser = parse_setting)]
    pub(in crate::cli) set: Vec<(String, String)>,
    /// Check the configuration and exit
    #[arg(long, conflicts_with = "set_position")]
    pub(in crate::cli) check: bool,
    /// Set the position of a receiver of a stopped relay to a log index, `oldest` or `now`, and
    /// exit; can be repeated
    #[arg(long, value_name = "RECEIVER=POSITION", value_parser = parse_position)]
    pub(in crate::cli) set_position: Vec<(String, Place)>,
    /// Let a stopped relay send all items to a receiver of stock at its next start, and exit
    #[arg(long, value_name = "RECEIVER", conflicts_with_all = ["check", "set_position"])]
    pub(in crate::cli) resend: Option<String>,
}

fn parse_position(text: &str) -> Result<(String, Place), &'static str> {
    let advice = "write it like shop=4711, shop=oldest or shop=now";
    let (receiver, place) = text.split_once('=').ok_or(advice)?;
    let place = match place {
        "oldest" => Place::Oldest,
        "now" => Place::Now,
        index => Place::After(index.parse().map_err(|_| advice)?),
    };
    Ok((receiver.to_owned(), place))
}
