//! Arguments of the commands that start a new, a replacing or a moved member.

use std::path::PathBuf;

use clap::{ArgGroup, Args, Subcommand};

use super::{operate::parse_setting, tls::parse_name};

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum JoinCommand {
    /// Print the token with which a node joins; it contains the cluster secret
    #[command(after_help = "Example, on a member:
  (umask 077; pygmy cluster join-token --config node1.toml > token)
The token is valid until the secret is rotated.")]
    JoinToken {
        /// Configuration file of a member
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Write the configuration of a new member, and run it
    #[command(
        mut_arg("api", |arg| arg.required(true)),
        mut_arg("peer", |arg| arg.required(true)),
        after_help = "Example:
  pygmy cluster join 127.0.0.1:9101 --name node4 --token-file token \\
      --api 127.0.0.1:8104 --peer 127.0.0.1:9104
The node joins as a learner, and votes once it has caught up. `pygmy serve --config node4.toml`
starts it again later. Exits with 1 if the cluster refuses it, and with 3 if it is unreachable."
    )]
    Join(Join),
    /// Run a new member in place of a lost one of the same name
    #[command(after_help = "Example:
  pygmy cluster replace 127.0.0.1:9101 --name node2 --token-file token
As `join`, but addresses, roles and vote are by default those of the lost member. Exits with 1 if
that member is up.")]
    Replace(NewMember),
    /// Write new addresses into the configuration of a stopped member, and run it
    #[command(after_help = "Example:
  pygmy cluster update --config node2.toml --api 127.0.0.1:8202 --peer 127.0.0.1:9202
The member keeps its data, and announces the addresses to the others.")]
    Update(UpdateMember),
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
    /// Peer address of any running member, as `pygmy cluster status` shows it
    #[arg(value_name = "HOST:PORT", value_parser = parse_address)]
    pub(in crate::cli) seed: String,
    /// Name of this node
    #[arg(long, value_parser = parse_name)]
    pub(in crate::cli) name: String,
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
    /// Configuration file to write [default: NAME.toml]
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) config: Option<PathBuf>,
    /// Empty data directory [default: NAME-data beside the configuration file]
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

fn parse_address(text: &str) -> Result<String, &'static str> {
    let is_any = text.parse().is_ok_and(|a: std::net::SocketAddr| a.ip().is_unspecified());
    match crate::config::is_address(text) && !is_any {
        true => Ok(text.to_owned()),
        false => Err("write the host and the port that others connect to, like 10.0.0.4:9101"),
    }
}
