//! Arguments that take a new store to production: its settings, and its public name.

use std::path::PathBuf;

use clap::{ArgGroup, Args};
use jiff::tz::TimeZone;
use pygmy_rest::cluster_settings::Recipient;
use rustls::pki_types::DnsName;

use super::tls::parse_name;
use crate::config::backup_schedule::Target;

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("encryption").args(["key", "encrypt_to"]).requires("archive")))]
#[group(conflicts_with = "no_start")]
pub(in crate::cli) struct FirstStore {
    /// Currency of all prices, for example EUR
    #[arg(long, value_name = "CODE", value_parser = parse_currency)]
    pub(in crate::cli) currency: Option<String>,
    /// Zone in which the days of the store begin, for example Europe/Berlin [default: that of this
    /// machine]
    #[arg(long, value_name = "ZONE", value_parser = parse_zone)]
    pub(in crate::cli) time_zone: Option<String>,
    /// Write the archive to this directory, or to s3://BUCKET/FOLDER
    #[arg(long, value_name = "TARGET", requires = "encryption", value_parser = parse_target)]
    pub(in crate::cli) archive: Option<String>,
    /// Encrypt the archive for the private key in this file, which is created if it is missing
    #[arg(long, value_name = "FILE", value_parser = parse_key_file)]
    pub(in crate::cli) key: Option<PathBuf>,
    /// Encrypt the archive for these public keys of age; none declines encryption
    #[arg(long, value_name = "KEY", value_delimiter = ',', value_parser = parse_recipient)]
    pub(in crate::cli) encrypt_to: Vec<String>,
    /// Name of the first shop, whose token is printed
    #[arg(long, value_name = "NAME", default_value = "shop1", value_parser = parse_name)]
    pub(in crate::cli) shop: String,
}

#[derive(Debug, Args)]
#[command(after_help = "Example, as root on a member with Debian's package caddy:
  pygmy cluster publish stock.example.com
The name must lead to this machine, whose ports 80 and 443 must be open. Caddy then gets a public
certificate, and renews it. Earlier names stay.")]
pub(in crate::cli) struct Publish {
    /// Public names of this machine
    #[arg(required = true, value_name = "NAME", value_parser = parse_public_name)]
    pub(in crate::cli) names: Vec<String>,
    /// Stop serving these names
    #[arg(long)]
    pub(in crate::cli) remove: bool,
    /// Time limit for getting the certificate, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 90, value_parser = super::seconds())]
    pub(in crate::cli) timeout: u64,
}

fn parse_currency(text: &str) -> Result<String, &'static str> {
    let is_code = text.len() == 3 && text.bytes().all(|byte| byte.is_ascii_alphabetic());
    is_code.then(|| text.to_ascii_uppercase()).ok_or("write a code of three letters, like EUR")
}

fn parse_zone(text: &str) -> Result<String, &'static str> {
    let name = TimeZone::get(text).ok().and_then(|zone| zone.iana_name().map(str::to_owned));
    name.ok_or("write a zone like Europe/Berlin; `timedatectl list-timezones` lists them")
}

fn parse_target(text: &str) -> Result<String, &'static str> {
    let rule = "write an absolute directory, or s3://BUCKET/FOLDER";
    Target::parse(text).map(|_| text.to_owned()).ok_or(rule)
}

/// A key in place of the name would become the name of a file with another key.
fn parse_key_file(text: &str) -> Result<PathBuf, &'static str> {
    match Recipient::parse(text).is_some() || text.contains("AGE-SECRET-KEY") {
        true => Err("name a file; --encrypt-to takes a public key"),
        false => Ok(text.into()),
    }
}

fn parse_recipient(text: &str) -> Result<String, &'static str> {
    let is_valid = text == "none" || Recipient::parse(text).is_some();
    is_valid.then(|| text.to_owned()).ok_or("write a public key like age1..., or none")
}

fn parse_public_name(text: &str) -> Result<String, &'static str> {
    let name = text.trim_end_matches('.').to_ascii_lowercase();
    let is_valid = name.contains('.') && DnsName::try_from(name.as_str()).is_ok();
    is_valid.then_some(name).ok_or("write a DNS name like stock.example.com, without https://")
}
