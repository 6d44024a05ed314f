//! Arguments for servers, cluster administration, benchmarks and shell completion.

use std::path::PathBuf;

use clap::{Args, Subcommand, value_parser};
use clap_complete::Shell;
use serde_json::Value;

use super::{
    CaFile, Given, MemberScheme, Reading, TokenSource, Writing, seconds,
    values::{parse_setting, parse_timestamp},
};
use pygmy_bench::Mix;

/// The configuration of a node on this machine.
#[derive(Debug, Default, Args)]
pub(in crate::cli) struct Own {
    /// Configuration file of the node
    #[arg(long, value_name = "FILE", required_unless_present = "single")]
    pub(in crate::cli) config: Option<PathBuf>,
    /// Run a single node without a configuration file
    #[arg(long, conflicts_with = "config")]
    pub(in crate::cli) single: bool,
    /// Data directory [default with --single: pygmy-data]
    #[arg(long, value_name = "DIR")]
    pub(in crate::cli) data: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Serve {
    #[command(flatten)]
    pub(in crate::cli) own: Own,
    /// Join an existing cluster with an empty data directory, as a new member or as a replacement
    /// of the one with this name
    #[arg(long, conflicts_with = "single")]
    pub(in crate::cli) join: bool,
    /// With --join: stay a learner, which serves reads and does not vote
    #[arg(long, requires = "join")]
    pub(in crate::cli) learner: bool,
    #[command(flatten)]
    pub(in crate::cli) overrides: Overrides,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Facade {
    /// Configuration file of the facade
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) config: PathBuf,
    #[command(flatten)]
    pub(in crate::cli) overrides: Overrides,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Overrides {
    /// Address and port of the REST interface
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub(in crate::cli) listen: Option<String>,
    /// Override a setting, for example --set log.format=json; can be repeated
    #[arg(long, value_name = "SECTION.KEY=VALUE", value_parser = parse_setting)]
    pub(in crate::cli) set: Vec<(String, String)>,
    /// Check the configuration and exit
    #[arg(long)]
    pub(in crate::cli) check: bool,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Policy {
    #[command(subcommand)]
    pub(in crate::cli) command: PolicyCommand,
}

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum PolicyCommand {
    /// Show the policy
    #[command(after_help = "Example:
  pygmy policy show --json")]
    Show(Reading),
    /// Change settings of the policy; the others stay unchanged
    #[command(after_help = "Examples:
  pygmy policy set price_history=50
  pygmy policy set restock_interval_s=30 restock_quantity=20
  pygmy policy set restock_interval_s=never
  pygmy policy set currency=EUR time_zone=Europe/Berlin
  pygmy policy set currency=JPY currency_decimals=0
  pygmy policy set commit_until_shipped=false
Exits with 1 if the policy was changed at the same time; then this command changed nothing.")]
    Set(SetPolicy),
}

#[derive(Debug, Args)]
pub(in crate::cli) struct SetPolicy {
    /// Settings, with the names that `pygmy policy show` prints
    #[arg(value_name = "NAME=VALUE", required = true, value_parser = parse_policy)]
    pub(in crate::cli) settings: Vec<(String, Value)>,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

/// Parses a setting of the policy: a number, `never`, a switch, a currency, a zone or `none`.
fn parse_policy(text: &str) -> Result<(String, Value), String> {
    let (name, value) = text.split_once('=').ok_or("write it like price_history=50")?;
    let value = match (name, value) {
        ("currency" | "time_zone", "none") | (_, "never") => Value::Null,
        ("currency" | "time_zone", text) => text.into(),
        ("commit_until_shipped", word) => {
            word.parse::<bool>().map_err(|_| format!("{word:?} is not true or false"))?.into()
        }
        (_, number) => {
            let number: u64 = number.parse().map_err(|_| format!("{number:?} is not a number"))?;
            number.into()
        }
    };
    Ok((name.into(), value))
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Maintenance {
    #[command(subcommand)]
    pub(in crate::cli) command: MaintenanceCommand,
}

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum MaintenanceCommand {
    /// Refuse writes
    #[command(after_help = "Example:
  pygmy maintenance on")]
    On(Writing),
    /// Accept writes again
    #[command(after_help = "Example:
  pygmy maintenance off")]
    Off(Writing),
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Cluster {
    #[command(subcommand)]
    pub(in crate::cli) command: ClusterCommand,
}

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum ClusterCommand {
    /// Show the members: the leader, which are up, and how far each lags behind
    #[command(after_help = "Examples:
  pygmy cluster status
  pygmy cluster status --watch
Exits with 3 if the cluster has no leader.")]
    Status(ClusterStatus),
    /// Show or change the settings of the cluster: tokens, backups and archive
    Settings(super::Settings),
    /// Finish an upgrade: enable the features of the new version
    ///
    /// Every member must run the new version. Afterwards, earlier versions cannot join the cluster.
    /// Without this command, the leader raises the feature level after a configured time.
    #[command(after_help = "Example:
  pygmy cluster raise-level
Exits with 1 if a member does not support the level; then nothing was changed.")]
    RaiseLevel(RaiseLevel),
    #[command(flatten)]
    Join(Box<super::JoinCommand>),
    /// Serve this member under a public name, with a certificate that Caddy gets
    Publish(super::Publish),
    /// List the machines and the join tokens of a cluster that `pygmy cluster init` has set up
    #[command(after_help = "Example:
  pygmy cluster machines")]
    Machines(Reading),
    /// Replace the secret of such a cluster on all members, while it serves
    #[command(after_help = "Example:
  pygmy cluster rotate-secret
A member that is down gets the new secret when it is back. A removal also rotates the secret.")]
    RotateSecret(Reading),
    /// Remove a member for good; its process ends
    #[command(after_help = "Example, from five members to three:
  pygmy cluster remove node5 --force
  pygmy cluster remove node4
Exits with 1 if the change is refused. `pygmy cluster join` adds a member.")]
    Remove(ChangeMember),
    /// Make a learner a voter
    #[command(after_help = "Example:
  pygmy cluster promote node4
Exits with 1 if the change is refused.")]
    Promote(ChangeMember),
    /// Make a voter a learner, which serves reads and does not vote
    #[command(after_help = "Example:
  pygmy cluster demote node4
Exits with 1 if the change is refused.")]
    Demote(ChangeMember),
    /// Move leadership and requests away from a member, before work on its machine
    #[command(after_help = "Example:
  pygmy cluster drain node2
It still votes. The drain ends with `pygmy cluster resume`, or when the member restarts.")]
    Drain(ChangeMember),
    /// End the drain of a member
    #[command(after_help = "Example:
  pygmy cluster resume node2")]
    Resume(ChangeMember),
    /// Restart the members one at a time, with the installed program and the current configuration
    #[command(after_help = "Examples:
  pygmy cluster restart
  pygmy cluster restart node3
For a rolling upgrade, install the new version on each machine first. Stops with exit code 1 at the
first member that would not start again, or that does not return.")]
    Restart(Restart),
    /// Transfer leadership to a voter
    #[command(after_help = "Example:
  pygmy cluster transfer node2
Exits with 1 if the member is down or a learner.")]
    Transfer(ChangeMember),
}

#[derive(Debug, Args)]
pub(in crate::cli) struct ClusterStatus {
    /// Show it twice a second until Ctrl-C, with round trips, clocks and disks
    #[arg(long)]
    pub(in crate::cli) watch: bool,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct ChangeMember {
    /// Name or id of the member
    pub(in crate::cli) member: String,
    /// Accept an even number of voters, a member that lags behind, or a role without a member. A
    /// membership without a quorum is always refused
    #[arg(long)]
    pub(in crate::cli) force: bool,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Restart {
    /// Names of the members [default: all]
    pub(in crate::cli) members: Vec<String>,
    /// Restart a member even if the others are no quorum meanwhile
    #[arg(long)]
    pub(in crate::cli) force: bool,
    /// Time limit for one member to return and catch up, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 300, value_parser = seconds())]
    pub(in crate::cli) member_timeout: u64,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct RaiseLevel {
    /// The feature level [default: the highest level that the node supports]
    #[arg(long, value_name = "LEVEL", value_parser = clap::value_parser!(u8).range(1..))]
    pub(in crate::cli) to: Option<u8>,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Verify {
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
    /// Time limit for the check of one member, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 120, value_parser = seconds())]
    pub(in crate::cli) member_timeout: u64,
    #[command(flatten)]
    pub(in crate::cli) scheme: MemberScheme,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Backup {
    /// The backup file, or - for standard output
    pub(in crate::cli) file: PathBuf,
    /// Read the data directory of a stopped node; needs no store. Like a start, this replaces a
    /// damaged state database, so copy a damaged directory first
    #[arg(long, value_name = "DIR", conflicts_with_all = ["check", "stale"])]
    pub(in crate::cli) data: Option<PathBuf>,
    /// Take the state of one running node; needs no quorum, and may lack the newest writes
    #[arg(long, conflicts_with = "check")]
    pub(in crate::cli) stale: bool,
    /// Check an existing file, standard input or an s3:// address, without a store
    #[arg(long, conflicts_with = "force")]
    pub(in crate::cli) check: bool,
    /// With --check: file with a private key of age; can be repeated
    #[arg(long, value_name = "FILE", requires = "check")]
    pub(in crate::cli) identity: Vec<PathBuf>,
    /// Replace an existing file
    #[arg(long)]
    pub(in crate::cli) force: bool,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Default, Args)]
pub(in crate::cli) struct Restore {
    /// A backup file, - for standard input, the directory of an archive, or the s3:// address of
    /// either
    #[arg(value_name = "BACKUP")]
    pub(in crate::cli) file: PathBuf,
    #[command(flatten)]
    pub(in crate::cli) own: Own,
    /// Restore an archive up to this time, for example 2025-01-31T14:02:00Z [default: its end]
    #[arg(long, value_name = "TIME", value_parser = parse_timestamp)]
    pub(in crate::cli) time: Option<jiff::Timestamp>,
    /// Restore an archive up to this log index
    #[arg(long, value_name = "N", conflicts_with = "time")]
    pub(in crate::cli) index: Option<u64>,
    /// File with a private key of age, for an encrypted backup or archive; can be repeated
    #[arg(long, value_name = "FILE")]
    pub(in crate::cli) identity: Vec<PathBuf>,
    /// Restore an archive although no --identity decrypts its later parts, whose erasures are then
    /// missing
    #[arg(long)]
    pub(in crate::cli) lost_key: bool,
    /// Time for which a read from S3 is retried, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = Restore::TIMEOUT_S)]
    #[arg(value_parser = seconds())]
    pub(in crate::cli) timeout: u64,
    /// Skip exactly this many numbers of orders and of reservations; 0 leaves no gap [default: all
    /// numbers that lost ones may have had]
    #[arg(long, value_name = "N")]
    #[arg(value_parser = clap::value_parser!(u64).range(..=Restore::SKIPPED_MAX))]
    pub(in crate::cli) skip_orders: Option<u64>,
    /// Do all of the work in a temporary folder, and leave the data directory as it is
    #[arg(long)]
    pub(in crate::cli) dry_run: bool,
    /// Correct a store whose log time is in the future: replace times later than the clock of this
    /// machine by its time, so check this clock first. Idempotency keys and reservations expire
    /// counted from that time
    #[arg(long)]
    pub(in crate::cli) correct_times: bool,
    /// Override a setting, for example --set log.format=json; can be repeated
    #[arg(long, value_name = "SECTION.KEY=VALUE", value_parser = parse_setting)]
    pub(in crate::cli) set: Vec<(String, String)>,
    /// Print a JSON document on one line
    #[arg(long)]
    pub(in crate::cli) json: bool,
}

impl Restore {
    pub(in crate::cli) const TIMEOUT_S: u64 = 300;
    pub(super) const SKIPPED_MAX: u64 = 1_000_000_000;
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Purge {
    /// Show the progress of the newest purge, and start none
    #[arg(long)]
    pub(in crate::cli) status: bool,
    /// Time limit for the members to finish, in seconds; the purge continues after it
    #[arg(long, value_name = "SECONDS", default_value_t = 3600, value_parser = seconds())]
    #[arg(conflicts_with = "status")]
    pub(in crate::cli) member_timeout: u64,
    #[command(flatten)]
    pub(in crate::cli) reading: Reading,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Wait {
    #[command(flatten)]
    pub(in crate::cli) given: Given,
    /// URL of the store: a facade or a node
    #[arg(long, env = "PYGMY_URL", default_value = "http://127.0.0.1:8080")]
    #[arg(help_heading = super::CONNECTION)]
    pub(in crate::cli) url: String,
    #[command(flatten)]
    pub(in crate::cli) ca: CaFile,
    /// Time limit, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 30, value_parser = seconds())]
    pub(in crate::cli) timeout: u64,
    /// Wait only for this process, even if the cluster has no leader
    #[arg(long)]
    pub(in crate::cli) ready: bool,
    /// Print nothing while waiting
    #[arg(long)]
    pub(in crate::cli) quiet: bool,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Completions {
    /// The shell
    pub(in crate::cli) shell: Shell,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Manual {
    /// The directory for the pages
    pub(in crate::cli) directory: PathBuf,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Bench {
    #[command(flatten)]
    pub(in crate::cli) given: Given,
    /// URL of the store: a facade or a node; with --direct any node
    #[arg(long, env = "PYGMY_URL", default_value = "http://127.0.0.1:8080")]
    #[arg(help_heading = super::CONNECTION)]
    pub(in crate::cli) url: String,
    #[command(flatten)]
    pub(in crate::cli) ca: CaFile,
    #[command(flatten)]
    pub(in crate::cli) token: TokenSource,
    /// Send requests directly to the nodes: writes to the leader, reads to all nodes
    #[arg(long)]
    pub(in crate::cli) direct: bool,
    /// With --direct: send writes to all nodes; followers forward them to the leader
    #[arg(long, requires = "direct")]
    pub(in crate::cli) spread_writes: bool,
    #[command(flatten)]
    pub(in crate::cli) scheme: MemberScheme,
    /// The mix of operations
    #[arg(long, value_enum, default_value = "buy")]
    pub(in crate::cli) mix: Mix,
    /// Make each order of --mix buy or hot a whole checkout: read a cart of three items, reserve,
    /// confirm and ship it
    #[arg(long)]
    pub(in crate::cli) checkout: bool,
    /// Number of clients; each has its own connections and sends one operation at a time
    #[arg(long, default_value_t = 64, value_parser = value_parser!(u32).range(1..=10_000))]
    pub(in crate::cli) clients: u32,
    /// Operations per second of an open loop [default: closed loop]
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..=1_000_000))]
    pub(in crate::cli) rate: Option<u32>,
    /// Duration of the measurement, in seconds
    #[arg(long, default_value_t = 10, value_parser = seconds())]
    pub(in crate::cli) seconds: u64,
    /// Duration of the warm-up before the measurement, in seconds
    #[arg(
        long,
        value_name = "SECONDS",
        default_value_t = 1,
        value_parser = value_parser!(u64).range(0..=3600)
    )]
    pub(in crate::cli) warmup: u64,
    /// Number of items
    #[arg(long, default_value_t = 10_000, value_parser = value_parser!(u32).range(1..=1_000_000))]
    pub(in crate::cli) items: u32,
    /// Number of orders in a batch
    #[arg(long, default_value_t = 50, value_parser = value_parser!(u16).range(1..=1000))]
    pub(in crate::cli) batch: u16,
    /// Use the items of an earlier run, without creating them
    #[arg(long)]
    pub(in crate::cli) no_prepare: bool,
    /// Time limit for one operation, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 10, value_parser = seconds())]
    pub(in crate::cli) timeout: u64,
    /// Random seed; the same seed selects the same items
    #[arg(long, default_value_t = 1)]
    pub(in crate::cli) seed: u64,
    /// Print a JSON line for each second, and one with the result
    #[arg(long)]
    pub(in crate::cli) json: bool,
}
