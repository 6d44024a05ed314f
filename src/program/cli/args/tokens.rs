//! Arguments of `pygmy token`, and the token of other commands.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::Reading;
use crate::{
    api::{CreateToken, Scope},
    cli::CommandError,
    client::Bearer,
};

/// No flag takes the token itself, because process lists show flags.
#[derive(Debug, Default, Args)]
pub(in crate::cli) struct TokenSource {
    /// File with an access token [default: the token in PYGMY_TOKEN]
    #[arg(long, value_name = "FILE", env = "PYGMY_TOKEN_FILE")]
    #[arg(help_heading = super::CONNECTION)]
    token_file: Option<PathBuf>,
}

impl TokenSource {
    pub(in crate::cli) fn read(&self) -> Result<Option<Bearer>, CommandError> {
        let variable = std::env::var("PYGMY_TOKEN").unwrap_or_default();
        let token = match &self.token_file {
            Some(file) => Bearer::read(file).map_err(|error| error.to_string()),
            None if variable.is_empty() => return Ok(None),
            None => Bearer::new(&variable).ok_or_else(|| {
                "PYGMY_TOKEN must have only the output of `pygmy token create`".to_owned()
            }),
        };
        token.map(Some).map_err(CommandError::usage)
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Token {
    #[command(subcommand)]
    pub(in crate::cli) command: TokenCommand,
}

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum TokenCommand {
    /// Create a token, and print its secret
    #[command(after_help = "Examples:
  pygmy token create ops --scope admin --config node1.toml > ops.token
  pygmy token create webshop --scope shop --location any --token-file ops.token
  pygmy token create till-1 --scope channel --channel town --token-file ops.token
  pygmy token create town-floor --scope clerk --location town --token-file ops.token
  pygmy token create town-phone --scope branch --location town --link https://stock.example
  pygmy token create agency --scope catalog --expires-in 30d --token-file ops.token
The secret is shown only once.")]
    Create {
        /// A unique name, for the audit log
        name: String,
        /// Permissions, separated by commas: read, order, stock, admin; or the narrow ones catalog,
        /// checkout, monitoring, backup, channel, clerk, shop, branch
        #[arg(long, required = true, value_delimiter = ',', value_parser = parse_scope)]
        scope: Vec<Scope>,
        /// Sales channel of its orders and reservations. With the scope channel or shop, it sees
        /// and changes no others; with other scopes, this is only a label [default for the scope
        /// shop: the token's name]
        #[arg(long, value_name = "NAME", required_if_eq("scope", "channel"))]
        channel: Option<String>,
        /// Location of its sales, counts and other facts that name none. With the scope clerk or
        /// branch, it moves the goods of no other. With several locations, the scopes order,
        /// channel and shop need one, or "any"
        #[arg(long, value_name = "NAME")]
        #[arg(required_if_eq_any([("scope", "clerk"), ("scope", "branch")]))]
        location: Option<String>,
        /// Print a link and a QR code that sign one device in, in place of the secret. URL is the
        /// address under which that device reaches the store
        #[arg(long, value_name = "URL")]
        link: Option<String>,
        /// Let it expire after this time, such as 90s, 15m, 12h or 30d [default: never]
        #[arg(long, value_name = "DURATION", value_parser = parse_lifetime)]
        expires_in: Option<u64>,
        #[command(flatten)]
        admin: Admin,
    },
    /// List the tokens
    #[command(after_help = "Example:
  pygmy token list")]
    List(Admin),
    /// Revoke a token
    #[command(after_help = "Example:
  pygmy token revoke web")]
    Revoke {
        /// The name of the token
        name: String,
        #[command(flatten)]
        admin: Admin,
    },
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Admin {
    /// Ask the node of this configuration file, with its cluster secret in place of a token
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) config: Option<PathBuf>,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

fn parse_scope(text: &str) -> Result<Scope, &'static str> {
    Scope::parse(text).ok_or(
        "the scopes are read, order, stock, admin, catalog, checkout, monitoring, backup, \
         channel, clerk, shop and branch",
    )
}

/// Parses a number with a unit into seconds.
fn parse_lifetime(text: &str) -> Result<u64, &'static str> {
    let seconds =
        super::parse_duration(text, 1..=CreateToken::TTL_SECONDS_MAX).map(|d| d.as_secs());
    seconds.ok_or("write a time from 1s to 3650d, with one of the units s, m, h and d")
}
