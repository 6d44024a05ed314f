//! The configuration file of a new member.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::Write,
    net::{SocketAddr, TcpListener},
    path::{self, Path},
};

use pygmy_raft::{
    member::{Member, NodeId},
    network::wire::LeaderStatus,
};
use toml::{Table, Value};

use super::{sources, token::Token};
use crate::{
    cli::{CommandError, args::NewMember, cluster::certs, no},
    config::{ConfigError, MEMBERS_MAX, Sources, TlsFiles},
    machine::places::Place,
    partial_file::{Partial, cannot},
};

const HEADER: &str =
    "# This file contains the cluster secret. `pygmy serve --config` starts its node.";

/// The sections, before the members are known.
pub(super) struct Draft(BTreeMap<String, Table>);

impl Draft {
    /// A file with the values of `--set`, which win over all that are added.
    pub(super) fn with(set: &[(String, String)]) -> Self {
        let mut draft = Self(BTreeMap::new());
        for (key, text) in set.iter().rev() {
            let (section, key) = key.split_once('.').unwrap_or_default();
            draft.add(section, key, text.parse().unwrap_or_else(|_| Value::from(text.as_str())));
        }
        draft
    }

    /// The file of a member with credentials.
    pub(super) fn of_member(
        mut self,
        cluster: &str,
        own: &Member,
        place: &Place,
    ) -> Result<Self, CommandError> {
        self.add("credentials", "dir", absolute(place.credentials.directory())?);
        self.add("node", "name", own.name.as_str());
        self.add("node", "data_dir", absolute(&place.data)?);
        self.add("api", "listen", listen_address(&own.api));
        self.add("peer", "listen", listen_address(&own.peer));
        self.add("cluster", "name", cluster);
        // The leader assigns the real id to a member that joins.
        self.add("cluster", "members", vec![entry((1, own))]);
        Ok(self)
    }

    /// The file of a facade with credentials.
    pub(super) fn of_facade(mut self, own: &Member, place: &Place) -> Result<Self, CommandError> {
        self.add("credentials", "dir", absolute(place.credentials.directory())?);
        self.add("facade", "name", own.name.as_str());
        self.add("facade", "listen", listen_address(&own.api));
        Ok(self)
    }

    /// Checks that the server could listen, before a join token is used.
    pub(super) fn check_ports(&self) -> Result<(), CommandError> {
        let addresses = self.0.values().filter_map(|section| section.get("listen")?.as_str());
        let bind = |address| {
            TcpListener::bind(address).map_err(|error| {
                no(format!(
                    "cannot listen on {address}: {error}; name another --address, --api or --peer"
                ))
            })
        };
        addresses.map(bind).collect::<Result<Vec<_>, _>>().map(drop)
    }

    pub(super) fn text(&self, header: &str) -> String {
        let sections = self.0.iter().map(|(name, keys)| (name.clone(), keys.clone().into()));
        format!("{header}\n\n{}", sections.collect::<Table>())
    }

    /// The file of a member with the secret in its token.
    pub(super) fn new(
        args: &NewMember,
        name: &str,
        token: &Token,
        data: &Path,
    ) -> Result<Self, CommandError> {
        let mut draft = Self::with(&args.set);
        draft.add("node", "name", name);
        draft.add("node", "data_dir", absolute(data)?);
        draft.add("cluster", "name", token.cluster.as_str());
        draft.add("api", "require_token", token.require_token);
        if !draft.0["cluster"].contains_key("secret_file") {
            draft.add("cluster", "secret", token.secret.expose());
        }
        // So `pygmy serve` continues a join that was interrupted, or never started.
        draft.add("cluster", "join", true);
        for section in ["api", "peer"] {
            if args.insecure {
                draft.add(section, "insecure", true);
            }
            if let Some(dir) = &args.certs {
                let [cert, key] = certs::paths(dir, name);
                draft.add(section, "tls_cert_file", absolute(&cert)?);
                draft.add(section, "tls_key_file", absolute(&key)?);
            }
        }
        if let Some(dir) = &args.certs {
            draft.add("peer", "tls_ca_file", absolute(&certs::paths(dir, certs::AUTHORITY)[0])?);
        }
        Ok(draft)
    }

    /// Sets a key unless it has a value.
    pub(super) fn add(&mut self, section: &str, key: &str, value: impl Into<Value>) {
        self.0.entry(section.to_owned()).or_default().entry(key).or_insert(value.into());
    }

    pub(super) fn peer_tls(&self) -> Option<TlsFiles> {
        let file = |key: &str| self.0.get("peer")?.get(key)?.as_str().map(Path::new);
        Some(TlsFiles::member(file("tls_cert_file")?, file("tls_key_file")?, file("tls_ca_file")?))
    }

    /// The text of the file. `id` only fills the entry: the leader assigns the real one.
    pub(super) fn finish(
        mut self,
        id: NodeId,
        own: &Member,
        learner: bool,
        status: &LeaderStatus,
    ) -> String {
        self.add("api", "listen", listen_address(&own.api));
        self.add("peer", "listen", listen_address(&own.peer));
        self.add("cluster", "learner", learner);
        // The list is limited, and a name occurs twice while its member is replaced.
        let mut others: Vec<_> = status.members.iter().collect();
        others.sort_by_key(|other| (other.id != status.leader, !other.voter));
        let all = [(id, own)].into_iter().chain(others.iter().map(|m| (m.id, &m.member)));
        let mut names = BTreeSet::new();
        let unique = all.filter(|(_, member)| names.insert(member.name.clone()));
        self.add("cluster", "members", unique.take(MEMBERS_MAX).map(entry).collect::<Vec<_>>());
        self.text(HEADER)
    }
}

fn entry((id, member): (NodeId, &Member)) -> Table {
    let roles: Vec<_> = member.roles.iter().map(|role| role.as_str()).collect();
    Table::from_iter([
        ("name".to_owned(), member.name.as_str().into()),
        ("id".to_owned(), id.cast_signed().into()),
        ("api".to_owned(), member.api.as_str().into()),
        ("peer".to_owned(), member.peer.as_str().into()),
        ("roles".to_owned(), roles.into()),
    ])
}

/// A service starts in another working directory.
fn absolute(file: &Path) -> Result<String, CommandError> {
    let path = path::absolute(file).map_err(|error| cannot("resolve", file, &error))?;
    let invalid = |_| CommandError::usage(format!("{} must be valid UTF-8", file.display()));
    path.into_os_string().into_string().map_err(invalid)
}

/// The address to listen on, so that others reach the node at `address`.
pub(super) fn listen_address(address: &str) -> String {
    match (address.parse::<SocketAddr>(), address.rsplit_once(':')) {
        (Ok(_), _) | (_, None) => address.to_owned(),
        (_, Some(("localhost", port))) => format!("127.0.0.1:{port}"),
        // The IP address of a name may change.
        (_, Some((_, port))) => format!("0.0.0.0:{port}"),
    }
}

/// Writes and checks a configuration. It gets the name `file` when it is committed.
pub(super) fn prepare<C>(
    file: &Path,
    text: &str,
    load: fn(&Sources) -> Result<C, ConfigError>,
) -> Result<(Partial, C), CommandError> {
    let mut partial = Partial::create_private(file, "configuration")?;
    partial.out.write_all(text.as_bytes()).map_err(|error| cannot("write", file, &error))?;
    let config = load(&sources(&partial.path)).map_err(|error| {
        let [temporary, file] = [&partial.path, file].map(|path| path.display().to_string());
        let problems = error.to_string().replace(&temporary, &file);
        CommandError::usage(format!(
            "{file} is not written, because it would be invalid:\n{problems}"
        ))
    })?;
    Ok((partial, config))
}
