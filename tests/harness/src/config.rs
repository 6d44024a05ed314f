//! The configuration files of nodes and facades on loopback.

use std::{fmt::Write, path::Path};

/// A member, as the configuration describes it.
#[derive(Debug, Clone)]
pub struct Member {
    pub name: String,
    pub id: u64,
    pub api: String,
    pub peer: String,
    pub roles: &'static [&'static str],
}

/// Further lines of a node's configuration.
#[derive(Debug, Clone, Copy, Default)]
pub struct Further<'a> {
    /// Keys of `[node]`.
    pub node: &'a str,
    /// Keys of `[api]`.
    pub api: &'a str,
    /// Whole sections.
    pub sections: &'a str,
}

/// The configuration of one of the members of a cluster with this name. Many tests buy by `GET`.
pub fn node(
    cluster: &str,
    members: &[Member],
    own: &Member,
    data: &Path,
    Further { node, api, sections }: Further<'_>,
) -> String {
    let mut text = format!(
        "[node]\nname = \"{}\"\ndata_dir = {data:?}\n{node}\n[api]\nlisten = \"{}\"\n{api}\n\
         legacy_get_buy = true\n[peer]\nlisten = \"{}\"\n\n[cluster]\nname = \"{cluster}\"\n\
         secret = \"only for tests on loopback\"\n",
        own.name, own.api, own.peer
    );
    for Member { name, id, api, peer, roles } in members {
        write!(
            text,
            "\n[[cluster.members]]\nname = \"{name}\"\nid = {id}\napi = \"{api}\"\n\
             peer = \"{peer}\"\nroles = {roles:?}\n"
        )
        .unwrap();
    }
    text + "\n" + sections
}

/// The configuration of a facade of these members, with further keys.
pub fn facade(listen: &str, members: &[Member], further: &str) -> String {
    let seeds: Vec<_> = members.iter().map(|member| &member.api).collect();
    format!("[facade]\nlisten = \"{listen}\"\nseeds = {seeds:?}\n{further}\n")
}
