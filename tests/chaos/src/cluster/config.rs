//! Ports and configuration files of a cluster on loopback.

use std::{
    fs,
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};
use pygmy_harness::{
    config::{self, Further, Member},
    ports::free_ports,
};

/// The storage limits in the nodes' configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Storage {
    /// The program's defaults.
    Default,
    /// Low limits: within seconds nodes create snapshots, purge their logs, and install snapshots
    /// of others.
    Small,
    /// For a light load on debug builds: snapshots within seconds, and election timeouts that a
    /// busy machine meets.
    Light,
}

/// A member as in the cluster's configuration.
#[derive(Debug, Clone)]
pub struct Address {
    /// The node's name.
    pub name: String,
    /// Its Raft id, from 1.
    pub id: u64,
    /// The address of its REST API.
    pub api: SocketAddr,
    /// Its address for other members.
    pub peer: SocketAddr,
}

/// Names, ids and free ports for a cluster of this size.
pub(super) fn addresses(nodes: usize) -> Result<Vec<Address>> {
    let ports = free_ports(2 * nodes)?;
    let at = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    Ok((1u64..)
        .zip(ports.as_chunks::<2>().0)
        .map(|(id, ports)| Address {
            name: format!("node{id}"),
            id,
            api: at(ports[0]),
            peer: at(ports[1]),
        })
        .collect())
}

fn member(Address { name, id, api, peer }: &Address) -> Member {
    let (api, peer) = (api.to_string(), peer.to_string());
    Member { name: name.clone(), id: *id, api, peer, roles: &["catalog", "order"] }
}

/// Writes a node's configuration to a directory and returns its path.
pub(super) fn write(
    directory: &Path,
    data: &Path,
    member: &Address,
    members: &[Address],
    storage: Storage,
) -> Result<PathBuf> {
    let path = directory.join("node.toml");
    let text = text(data, member, members, storage);
    fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))?;
    Ok(path)
}

/// Writes the configuration of a facade of these members and returns its path.
pub(super) fn write_facade(
    directory: &Path,
    further: &str,
    listen: SocketAddr,
    members: &[Address],
) -> Result<PathBuf> {
    let path = directory.join("facade.toml");
    let members: Vec<_> = members.iter().map(member).collect();
    let text = config::facade(&listen.to_string(), &members, further);
    fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))?;
    Ok(path)
}

fn text(data: &Path, own: &Address, members: &[Address], storage: Storage) -> String {
    // Beside compilers, SCHED_BATCH delays the nodes' threads. Requests that time out are retried,
    // which adds to the load of a busy machine.
    let (node, api) = match storage {
        Storage::Light => ("batch_scheduling = false\n", "request_timeout_ms = 7000\n"),
        Storage::Default | Storage::Small => ("", ""),
    };
    let limits = match storage {
        Storage::Default => "",
        Storage::Small => {
            "\n[storage]\ncheckpoint_interval_ms = 500\ncheckpoint_entries = 2000\n\
             snapshot_entries = 5000\nkeep_log_entries = 500\n"
        }
        Storage::Light => {
            "\n[storage]\ncheckpoint_interval_ms = 500\ncheckpoint_entries = 200\n\
             snapshot_entries = 200\nkeep_log_entries = 400\n\n\
             [raft]\nheartbeat_ms = 200\nelection_min_ms = 4000\nelection_max_ms = 8000\n"
        }
    };
    // The checks read the whole history at the end of the run.
    let sections = &format!(
        "{limits}\n[policy]\nrestock = false\n\
         change_history = 100000000\nreservation_history = 10000000\n"
    );
    let members: Vec<_> = members.iter().map(member).collect();
    config::node("chaos", &members, &member(own), data, Further { node, api, sections })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn assigned_ports_are_distinct() {
        let members = [addresses(5).unwrap(), addresses(5).unwrap()].concat();
        let ports: BTreeSet<u16> =
            members.iter().flat_map(|member| [member.api.port(), member.peer.port()]).collect();
        assert_eq!(ports.len(), 20);
        assert!(ports.iter().all(|port| *port >= 10_000));
    }

    #[test]
    fn configuration_has_all_members() {
        let members = addresses(3).unwrap();
        let text = text(Path::new("/tmp/a \"b\"/data"), &members[1], &members, Storage::Small);
        let table: toml::Table = text.parse().unwrap();
        assert_eq!(table["node"]["name"].as_str(), Some("node2"));
        assert_eq!(table["node"]["data_dir"].as_str(), Some("/tmp/a \"b\"/data"));
        assert_eq!(table["cluster"]["members"].as_array().map(Vec::len), Some(3));
        assert_eq!(table["cluster"]["members"][2]["id"].as_integer(), Some(3));
        assert_eq!(table["storage"]["snapshot_entries"].as_integer(), Some(5000));
    }
}
