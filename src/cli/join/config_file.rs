//! The configuration file of a new member.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::Write,
    net::SocketAddr,
    path::{self, Path},
};

use pygmy_http::tls;
use pygmy_raft::{
    member::{Member, NodeId},
    network::wire::LeaderStatus,
};
use toml::{Table, Value};

use super::{sources, token::Token};
use crate::{
    cli::{CommandError, args::NewMember, certs},
    config::{MEMBERS_MAX, NodeConfig, TlsFiles},
    partial_file::{Partial, cannot},
};

const HEADER: &str =
    "# This file contains the cluster secret. `pygmy serve --config` starts its node.";

/// The sections, before the members are known.
pub(super) struct Draft(BTreeMap<String, Table>);

impl Draft {
    pub(super) fn new(args: &NewMember, token: &Token, data: &Path) -> Result<Self, CommandError> {
        let mut draft = Self(BTreeMap::new());
        for (key, text) in args.set.iter().rev() {
            let (section, key) = key.split_once('.').unwrap_or_default();
            draft.add(section, key, text.parse().unwrap_or_else(|_| Value::from(text.as_str())));
        }
        draft.add("node", "name", args.name.as_str());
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
                let [cert, key] = certs::paths(dir, &args.name);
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
    fn add(&mut self, section: &str, key: &str, value: impl Into<Value>) {
        self.0.entry(section.to_owned()).or_default().entry(key).or_insert(value.into());
    }

    pub(super) fn peer_tls(&self) -> Option<TlsFiles> {
        let file = |key: &str| self.0.get("peer")?.get(key)?.as_str().map(Path::new);
        Some(tls::files::member(
            file("tls_cert_file")?,
            file("tls_key_file")?,
            file("tls_ca_file")?,
        ))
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
        let sections: Table = self.0.into_iter().map(|(name, keys)| (name, keys.into())).collect();
        format!("{HEADER}\n\n{sections}")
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
pub(super) fn prepare(file: &Path, text: &str) -> Result<(Partial, NodeConfig), CommandError> {
    let mut partial = Partial::create_private(file, "configuration")?;
    partial.out.write_all(text.as_bytes()).map_err(|error| cannot("write", file, &error))?;
    let config = NodeConfig::load(&sources(&partial.path)).map_err(|error| {
        let [temporary, file] = [&partial.path, file].map(|path| path.display().to_string());
        let problems = error.to_string().replace(&temporary, &file);
        CommandError::usage(format!(
            "{file} is not written, because it would be invalid:\n{problems}"
        ))
    })?;
    Ok((partial, config))
}
