//! Arguments for TLS: the authority that a client trusts, and `pygmy certs`.

use std::{ffi::OsString, path::PathBuf};

use clap::{Args, Subcommand, ValueHint, value_parser};
use rustls::pki_types::ServerName;

use crate::{cli::CommandError, client::Trust};

#[derive(Debug, Default, Args)]
pub(in crate::cli) struct CaFile {
    /// Certificate authorities to trust, as PEM; requires TLS [default: those of the system]
    #[arg(long, env = "PYGMY_CA_FILE", value_name = "FILE", value_hint = ValueHint::FilePath)]
    #[arg(help_heading = super::CONNECTION)]
    ca_file: Option<OsString>,
}

impl CaFile {
    pub(super) fn is_given(&self) -> bool {
        self.ca_file.as_ref().is_some_and(|path| !path.is_empty())
    }

    pub(in crate::cli) fn trust(&self) -> Result<Trust, CommandError> {
        // An empty variable counts as not set.
        let Some(path) = self.ca_file.as_ref().filter(|path| !path.is_empty()) else {
            return Ok(Trust::default());
        };
        Trust::from_file(path).map_err(|error| {
            let path = path.display();
            CommandError::usage(format!("--ca-file or PYGMY_CA_FILE: cannot use {path}: {error}"))
        })
    }
}

#[derive(Debug, Default, Args)]
pub(in crate::cli) struct MemberScheme {
    /// Scheme of requests that go directly to members [default: that of --url]
    #[arg(long, value_name = "SCHEME", value_parser = ["http", "https"])]
    #[arg(help_heading = super::CONNECTION)]
    member_scheme: Option<String>,
}

impl MemberScheme {
    pub(in crate::cli) fn or<'a>(&'a self, default: &'a str) -> &'a str {
        self.member_scheme.as_deref().unwrap_or(default)
    }
}

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum CertsCommand {
    /// Create a private certificate authority: ca.pem and ca.key
    #[command(after_help = "Example:
  pygmy certs init --dir certs
Exits with 1 if the directory has an authority; it is never overwritten.")]
    Init(InitCerts),
    /// Issue the certificate of a node or a facade: NAME.pem and NAME.key
    #[command(after_help = "Examples:
  pygmy certs issue node1 --host node1.internal,10.0.0.1
  pygmy certs issue shop --facade --host shop.internal
  pygmy certs issue node1 --host node1.internal,10.0.0.1 --force
Exits with 1 if the files exist, unless --force renews them.")]
    Issue(IssueCert),
}

#[derive(Debug, Args)]
pub(in crate::cli) struct InitCerts {
    /// Directory of the authority
    #[arg(long, default_value = "certs")]
    pub(in crate::cli) dir: PathBuf,
    /// Days until the authority expires
    #[arg(long, default_value_t = 3650, value_parser = value_parser!(u16).range(1..))]
    pub(in crate::cli) days: u16,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct IssueCert {
    /// Name of the node or the facade, and of the files
    #[arg(value_parser = parse_name)]
    pub(in crate::cli) name: String,
    /// DNS names and IP addresses at which it is reached, separated by commas
    #[arg(long, required = true, value_delimiter = ',', value_parser = parse_host)]
    pub(in crate::cli) host: Vec<String>,
    /// Issue it for a facade: members do not accept it as that of a member
    #[arg(long)]
    pub(in crate::cli) facade: bool,
    /// Directory of the authority, and of the new files
    #[arg(long, default_value = "certs")]
    pub(in crate::cli) dir: PathBuf,
    /// Days until the certificate expires, at the latest with its authority
    #[arg(long, default_value_t = 365, value_parser = value_parser!(u16).range(1..))]
    pub(in crate::cli) days: u16,
    /// Replace an existing certificate and its key
    #[arg(long)]
    pub(in crate::cli) force: bool,
}

/// Parses the name of a node, which also names files.
pub(super) fn parse_name(text: &str) -> Result<String, &'static str> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    match is_plain && (1..=64).contains(&text.len()) {
        true => Ok(text.to_owned()),
        false => Err("use 1 to 64 of the characters a-z, A-Z, 0-9, '-', '_' and '.'"),
    }
}

pub(super) fn parse_host(text: &str) -> Result<String, &'static str> {
    let host = text.trim().trim_matches(['[', ']']);
    if host.strip_prefix("*.").is_some_and(|domain| !domain.trim_end_matches('.').contains('.')) {
        return Err("a wildcard needs two labels after it, as in *.pygmy-nodes.default.svc");
    }
    match ServerName::try_from(host.strip_prefix("*.").unwrap_or(host)) {
        Ok(_) => Ok(host.to_owned()),
        Err(_) => Err("write a DNS name or an IP address, without scheme and port"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wildcard_needs_two_labels() {
        assert!(parse_host("*.pygmy-nodes").is_err() && parse_host("*.pygmy-nodes.shop").is_ok());
    }
}
