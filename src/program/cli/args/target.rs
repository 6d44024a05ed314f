//! The store of a command: the one that it names, or the cluster of this machine.

use std::time::Duration;

use clap::{ArgMatches, Args, FromArgMatches, parser::ValueSource};

use super::{CaFile, MemberScheme, TokenSource, seconds};
use crate::{
    api::MachineRole,
    cli::CommandError,
    client::{Bearer, Client, Timeouts, Trust},
    machine::{self, Facts, places::Place},
};

/// The address of a facade with its default configuration.
pub(in crate::cli) const URL_DEFAULT: &str = "http://127.0.0.1:8080";
/// A little longer than a facade waits for a long read.
const LONG_READ_TIMEOUT: Duration = Duration::from_secs(65);

/// Address and time limit of requests to a store.
#[derive(Debug, Args)]
pub(in crate::cli) struct Remote {
    // Before the others, because parsing them removes them from the matches.
    #[command(flatten)]
    pub(in crate::cli) given: Given,
    #[command(flatten)]
    pub(in crate::cli) token: TokenSource,
    /// URL of the store: a facade, a node, or several nodes separated by commas. A machine that has
    /// joined a cluster uses that one in place of the default
    #[arg(long, env = "PYGMY_URL", default_value = URL_DEFAULT)]
    #[arg(help_heading = super::CONNECTION)]
    pub(in crate::cli) url: String,
    #[command(flatten)]
    pub(in crate::cli) ca: CaFile,
    /// Time limit for all attempts, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 15, value_parser = seconds())]
    #[arg(help_heading = super::CONNECTION)]
    pub(in crate::cli) timeout: u64,
}

impl Remote {
    pub(in crate::cli) fn client(&self) -> Result<Client, CommandError> {
        self.client_with(&MemberScheme::default())
    }

    /// The client of a command that also sends requests directly to members.
    pub(in crate::cli) fn client_with(
        &self,
        members: &MemberScheme,
    ) -> Result<Client, CommandError> {
        self.connect(members, self.timeouts())
    }

    /// The client of a read that can take long. It waits as long as a facade does, because a second
    /// attempt would only make another node do the same work.
    pub(in crate::cli) fn client_for_long_read(&self) -> Result<Client, CommandError> {
        let mut timeouts = self.timeouts();
        if !self.given.timeout {
            timeouts.total = LONG_READ_TIMEOUT;
        }
        timeouts.attempt = timeouts.total;
        self.connect(&MemberScheme::default(), timeouts)
    }

    fn timeouts(&self) -> Timeouts {
        let mut timeouts = Timeouts::within(Duration::from_secs(self.timeout));
        if self.given.timeout {
            timeouts.nobody_there = timeouts.total;
        }
        timeouts
    }

    fn connect(&self, members: &MemberScheme, timeouts: Timeouts) -> Result<Client, CommandError> {
        Target::find(&self.url, &self.given, &self.ca)?
            .with_members(members)
            .client(timeouts, self.token.read()?)
    }
}

/// A store, and how to reach it.
pub(in crate::cli) struct Target {
    pub(in crate::cli) url: String,
    trust: Trust,
    /// The token of this machine, if the store is its cluster.
    token: Option<Bearer>,
    /// Whether the authorities are for the members only.
    is_plain: bool,
}

impl Target {
    pub(in crate::cli) fn find(
        url: &str,
        given: &Given,
        ca: &CaFile,
    ) -> Result<Self, CommandError> {
        // An empty variable counts as not set, as for the settings of servers.
        let named = Some(url).filter(|url| given.url || given.is_url_set && !url.is_empty());
        // The token of this machine goes to no other address.
        let own = Place::find().filter(|(_, facts)| {
            named.is_none_or(|url| url.split(',').all(|url| is_of_cluster(url, facts)))
        });
        let Some((credentials, facts)) = own else {
            // Without a scheme, the client chooses TLS for a CA file.
            let bare = URL_DEFAULT.strip_prefix("http://").filter(|_| ca.is_given());
            let url = named.or(bare).unwrap_or(URL_DEFAULT).to_owned();
            return Ok(Self { url, trust: ca.trust()?, token: None, is_plain: false });
        };
        let unusable = |error: anyhow::Error| CommandError::usage(format!("{error:#}"));
        let url = named.map_or_else(|| own_url(&facts), str::to_owned);
        let token = Bearer::new(&credentials.read(machine::TOKEN).map_err(unusable)?);
        let own_trust = || Ok(Trust::from_pem(credentials.read(machine::AUTHORITY)?.as_bytes())?);
        let trust = if ca.is_given() { ca.trust()? } else { own_trust().map_err(unusable)? };
        Ok(Self { url, trust, token, is_plain: false })
    }

    /// `--member-scheme https` beside `http://` says that only the members have TLS.
    pub(in crate::cli) fn with_members(self, members: &MemberScheme) -> Self {
        let is_plain = members.or("http") == "https" && self.url.starts_with("http://");
        Self { is_plain, ..self }
    }

    /// Whether the store is the cluster of this machine, which has a token for it.
    pub(in crate::cli) fn has_token(&self) -> bool {
        self.token.is_some()
    }

    /// A client with the named token, or else with that of this machine.
    pub(in crate::cli) fn client(
        self,
        timeouts: Timeouts,
        token: Option<Bearer>,
    ) -> Result<Client, CommandError> {
        let client = match self.is_plain {
            true => Client::with_timeouts(&self.url, timeouts)?.with_member_trust(self.trust),
            false => Client::with_trust(&self.url, timeouts, self.trust)?,
        };
        Ok(client.with_token(token.or(self.token)))
    }
}

/// A member first, and then the others. A facade may have a certificate of another authority, so
/// its machine uses the members.
fn own_url(facts: &Facts) -> String {
    let own = (facts.role == MachineRole::Member).then(|| facts.api.clone());
    let all = own.into_iter().chain(facts.others()).map(|address| format!("https://{address}"));
    all.collect::<Vec<_>>().join(",")
}

fn is_of_cluster(url: &str, facts: &Facts) -> bool {
    let address = url.trim().trim_end_matches('/').strip_prefix("https://");
    address.is_some_and(|to| to == facts.api || facts.members.iter().any(|member| member.api == to))
}

/// The flags of [`Remote`] that the command line has.
#[derive(Debug)]
pub(in crate::cli) struct Given {
    pub(in crate::cli) url: bool,
    /// Whether the URL is more than the default: the environment counts, too.
    pub(in crate::cli) is_url_set: bool,
    /// With `--timeout` a refused connection is retried for as long. Without it the address is
    /// probably wrong, and the command fails soon.
    pub(in crate::cli) timeout: bool,
}

impl Given {
    /// For a URL that the program has chosen.
    pub(in crate::cli) const URL: Self = Self { url: true, is_url_set: true, timeout: false };
}

impl FromArgMatches for Given {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let has = |flag| matches.value_source(flag) == Some(ValueSource::CommandLine);
        let is_url_set = matches.value_source("url") != Some(ValueSource::DefaultValue);
        Ok(Self { url: has("url"), is_url_set, timeout: has("timeout") })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

/// It has no arguments of its own.
impl Args for Given {
    fn augment_args(command: clap::Command) -> clap::Command {
        command
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        command
    }
}
