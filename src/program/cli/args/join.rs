//! Arguments of the commands that start a new, a replacing or a moved member.

use std::{ffi::OsString, path::PathBuf, time::Duration};

use clap::{ArgGroup, Args, Subcommand, value_parser};

use super::{
    Reading, parse_duration,
    tls::{parse_host, parse_name},
    values::parse_setting,
};
use crate::{api::NewJoinToken, machine};

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum JoinCommand {
    /// Create a cluster with TLS and tokens, and run its first member
    #[command(after_help = "Examples:
  pygmy cluster init
  pygmy cluster init --address 10.0.0.1
  pygmy cluster init --currency EUR --time-zone Europe/Berlin --archive /mnt/archive --key key.txt
Prints the token of a shop, and the lines with which two more members and a facade join. As root
with the Debian package, it starts the service; otherwise the node runs in the foreground. Other
commands on this machine then need no --url, --ca-file or token. Repeated, it finishes a failed
attempt, or starts the member and adds the settings that the store lacks.")]
    Init(Init),
    /// Print the line with which a member or a facade joins
    #[command(after_help = "Examples:
  pygmy cluster join-token
  pygmy cluster join-token --facade --uses 5 --expires-in 24h
  pygmy cluster join-token --revoke 3fa9c1d2
  pygmy cluster join-token --config node1.toml > token
The last form is for a cluster with certificates of your own. That token contains the cluster
secret, and is valid until the secret is rotated.")]
    JoinToken {
        #[command(flatten)]
        invitation: Invitation,
        /// Revoke the token with this id; `pygmy cluster machines` lists them
        #[arg(long, value_name = "ID", conflicts_with_all = ["facade", "uses", "expires_in"])]
        revoke: Option<String>,
        /// Configuration file of a member, in a cluster that `pygmy cluster init` has not set up
        #[arg(long, value_name = "FILE")]
        #[arg(conflicts_with_all = ["facade", "uses", "expires_in", "revoke"])]
        config: Option<PathBuf>,
        #[command(flatten)]
        reading: Reading,
    },
    /// Set this machine up as a new member or a facade, and run it
    #[command(after_help = "Examples, with the token in PYGMY_JOIN_TOKEN or a file:
  pygmy cluster join
  pygmy cluster join --address 10.0.0.4 --learner
  pygmy cluster join 127.0.0.1:9101 --name node4 --token-file token \\
      --api 127.0.0.1:8104 --peer 127.0.0.1:9104
The last form is for a token of `join-token --config`. A member joins as a learner, and votes once
it has caught up. An interrupted join can be repeated. Exits with 1 if the cluster refuses it, and
with 3 if it is unreachable.")]
    Join(Join),
    /// Run a new member in place of a lost one of the same name
    #[command(after_help = "Examples:
  pygmy cluster replace --name node2
  pygmy cluster replace 127.0.0.1:9101 --name node2 --token-file token
As `join`, but roles and vote are by default those of the lost member; in the second form also its
addresses. Exits with 1 if that member is up.")]
    Replace(NewMember),
    /// Write new addresses into the configuration of a stopped member, and run it
    #[command(after_help = "Example:
  pygmy cluster update --config node2.toml --api 127.0.0.1:8202 --peer 127.0.0.1:9202
The member keeps its data, and announces the addresses to the others.")]
    Update(UpdateMember),
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Init {
    #[command(flatten)]
    pub(in crate::cli) machine: MachineFlags,
    #[command(flatten)]
    pub(in crate::cli) store: super::FirstStore,
    /// Name of this member
    #[arg(long, default_value = "node1", value_parser = parse_machine)]
    pub(in crate::cli) name: String,
    /// Name of the cluster
    #[arg(long, value_name = "NAME", default_value = "pygmy", value_parser = parse_name)]
    pub(in crate::cli) cluster: String,
    /// Address at which clients and facades reach this member [default: ADDRESS:8101]
    #[arg(long, value_name = "HOST:PORT", value_parser = parse_address)]
    pub(in crate::cli) api: Option<String>,
    /// Address at which the other members reach this member [default: ADDRESS:9101]
    #[arg(long, value_name = "HOST:PORT", value_parser = parse_address)]
    pub(in crate::cli) peer: Option<String>,
    /// Life of each certificate of the cluster; it is renewed after a third of it
    #[arg(long, value_name = "DURATION", default_value = "90d", value_parser = parse_lifetime)]
    pub(in crate::cli) certificate_lifetime: Duration,
    /// Write a further setting into the file, for example --set log.format=json; can be repeated
    #[arg(long, value_name = "SECTION.KEY=VALUE", value_parser = parse_setting)]
    pub(in crate::cli) set: Vec<(String, String)>,
    /// Only write the files, as before a restore
    #[arg(long)]
    pub(in crate::cli) no_start: bool,
}

/// The flags for a machine that has its credentials from its cluster.
#[derive(Debug, Args)]
pub(in crate::cli) struct MachineFlags {
    /// Name or IP address at which the others reach this machine [default: by its routes]
    #[arg(long, value_name = "HOST", value_parser = parse_exact_host)]
    pub(in crate::cli) address: Option<String>,
    /// Further names for its certificate, separated by commas
    #[arg(long, value_delimiter = ',', value_parser = parse_exact_host)]
    pub(in crate::cli) host: Vec<String>,
    /// Directory of its files [default: those of the package, or ~/.local/state/pygmy]
    #[arg(long, env = machine::places::VARIABLE, value_name = "DIR")]
    pub(in crate::cli) dir: Option<OsString>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Invitation {
    /// For a facade, not for a member
    #[arg(long)]
    pub(in crate::cli) facade: bool,
    /// Number of machines that can join with it
    #[arg(long, default_value_t = 1)]
    #[arg(value_parser = value_parser!(u32).range(1..=i64::from(NewJoinToken::USES_MAX)))]
    pub(in crate::cli) uses: u32,
    /// Time until it expires, at most 30d
    #[arg(long, value_name = "DURATION", default_value = "3h", value_parser = parse_ttl)]
    pub(in crate::cli) expires_in: Duration,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Join {
    #[command(flatten)]
    pub(in crate::cli) member: NewMember,
    /// Stay a learner, which serves reads and does not vote
    #[arg(long)]
    pub(in crate::cli) learner: bool,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct NewMember {
    /// API address of a running member [default: those in the token]; with a token of `join-token
    /// --config`, its peer address
    #[arg(value_name = "HOST:PORT", value_parser = parse_address)]
    pub(in crate::cli) seed: Option<String>,
    #[command(flatten)]
    pub(in crate::cli) machine: MachineFlags,
    /// Name of this machine [default: the next free one of node2, node3, ... or facade1, ...]
    #[arg(long, value_parser = parse_name)]
    pub(in crate::cli) name: Option<String>,
    /// File with the join token, or - for standard input [default: the variable PYGMY_JOIN_TOKEN]
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) token_file: Option<PathBuf>,
    #[command(flatten)]
    pub(in crate::cli) start: StartMember,
    /// Use TLS, with ca.pem, NAME.pem and NAME.key in this directory
    #[arg(long, value_name = "DIR")]
    pub(in crate::cli) certs: Option<PathBuf>,
    /// Allow addresses that other machines can reach without TLS
    #[arg(long)]
    pub(in crate::cli) insecure: bool,
    /// Serve only the reads of one role
    #[arg(long, value_parser = ["catalog", "order"])]
    pub(in crate::cli) role: Option<String>,
    /// Configuration file to write [default: in --dir; NAME.toml with a token of `--config`]
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) config: Option<PathBuf>,
    /// Empty data directory [default: in --dir; or NAME-data beside the configuration file]
    #[arg(long, value_name = "DIR")]
    pub(in crate::cli) data: Option<PathBuf>,
    /// Write a further setting into the file, for example --set log.format=json; can be repeated
    #[arg(long, value_name = "SECTION.KEY=VALUE", value_parser = parse_setting)]
    pub(in crate::cli) set: Vec<(String, String)>,
    /// Time limit for reaching the leader, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 15, value_parser = super::seconds())]
    pub(in crate::cli) timeout: u64,
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("address").args(["api", "peer"]).required(true).multiple(true)))]
pub(in crate::cli) struct UpdateMember {
    /// Configuration file of the member
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) config: PathBuf,
    #[command(flatten)]
    pub(in crate::cli) start: StartMember,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct StartMember {
    /// Address at which clients and facades reach this node
    #[arg(long, value_name = "HOST:PORT", value_parser = parse_address)]
    pub(in crate::cli) api: Option<String>,
    /// Address at which the other members reach this node
    #[arg(long, value_name = "HOST:PORT", value_parser = parse_address)]
    pub(in crate::cli) peer: Option<String>,
    /// Only write the configuration file, for a service that starts the node
    #[arg(long)]
    pub(in crate::cli) no_start: bool,
}

fn parse_machine(text: &str) -> Result<String, &'static str> {
    machine::is_name(text).then(|| text.to_owned()).ok_or(machine::NAME_RULE)
}

fn parse_exact_host(text: &str) -> Result<String, &'static str> {
    let is_any =
        text.starts_with('*') || text.parse().is_ok_and(|a: std::net::IpAddr| a.is_unspecified());
    if is_any {
        Err("write the name or the address that others connect to")
    } else {
        parse_host(text)
    }
}

fn parse_lifetime(text: &str) -> Result<Duration, &'static str> {
    // A server loads a new certificate within 3 s. Some clients refuse a life above 825 days.
    parse_duration(text, 10..=825 * 86_400).ok_or("write a time from 10s to 825d, like 90d")
}

fn parse_ttl(text: &str) -> Result<Duration, &'static str> {
    parse_duration(text, 1..=NewJoinToken::TTL_SECONDS_MAX)
        .ok_or("write a time from 1s to 30d, like 3h")
}

fn parse_address(text: &str) -> Result<String, &'static str> {
    let is_any = text.parse().is_ok_and(|a: std::net::SocketAddr| a.ip().is_unspecified());
    match crate::config::is_address(text) && !is_any {
        true => Ok(text.to_owned()),
        false => Err("write the host and the port that others connect to, like 10.0.0.4:9101"),
    }
}
