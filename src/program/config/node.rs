//! Configuration of a node.

use std::{collections::BTreeMap, net::SocketAddr, path::PathBuf};

use pygmy_raft::node::{Settings, Timing};

use super::{
    ApiSection, ClusterSection, ConfigError, LogSection, MemberConfig, PolicySection, Secret,
    Sources, StorageSection, TlsFiles,
    document::{Document, Entry, Origin, Value},
    reader::{Reader, Setting},
};

/// Above the number of CPUs of any machine.
const THREADS_MAX: u64 = 1024;

pub(super) const SECTIONS: [&str; 8] =
    ["node", "api", "peer", "cluster", "raft", "storage", "policy", "log"];

/// Checked configuration of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeConfig {
    /// Name, data directory and threads.
    pub node: NodeSection,
    /// REST interface.
    pub api: ApiSection,
    /// Listener for the other members.
    pub peer: PeerSection,
    /// The cluster and its members.
    pub cluster: ClusterSection,
    /// Heartbeats and election timeouts.
    pub raft: Timing,
    /// Checkpoints, snapshots, length of the log.
    pub storage: StorageSection,
    /// The replicated policy at bootstrap.
    pub policy: PolicySection,
    /// Logging.
    pub log: LogSection,
}

/// `[node]` of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeSection {
    /// This node's name, which is the name of a member.
    pub name: String,
    /// Directory of the databases.
    pub data_dir: PathBuf,
    /// Number of worker threads; 0 for this node's share of the CPUs.
    pub threads: usize,
    /// Run the worker threads under SCHED_BATCH, which preempts other threads less.
    pub batch_scheduling: bool,
}

/// `[peer]` of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerSection {
    /// Address and port for the other members. Port 0 on a single node.
    pub listen: SocketAddr,
    /// Allow an address that other machines can reach.
    pub insecure: bool,
    /// The files for mutual TLS; `None` for plain connections.
    pub tls: Option<TlsFiles>,
}

impl NodeConfig {
    /// Reads the configuration of a single node, which needs no file: a cluster of one member with
    /// id 1 and a random secret that is never stored. `sources` can override the defaults.
    pub fn load_single(sources: &Sources) -> Result<Self, ConfigError> {
        let mut document = Document::load(sources, &SECTIONS)?;
        let text = |text: &str| Value::Text(text.into());
        document.set_default("node", "name", text("single"));
        document.set_default("node", "data_dir", text("pygmy-data"));
        document.set_default("api", "listen", text("127.0.0.1:8080"));
        document.set_default("peer", "listen", text("127.0.0.1:0"));
        document.set_default("cluster", "name", text("single"));
        if !document.sections["cluster"].contains_key("secret_file") {
            document.set_default("cluster", "secret", text(Secret::random().expose()));
        }
        let of = |section: &str, key: &str| document.sections[section][key].value.clone();
        // Placeholders for the check of members, which refuses port 0. They are replaced below.
        let member = [
            ("name", of("node", "name")),
            ("id", Value::Integer(1)),
            ("api", text("localhost:1")),
            ("peer", text("localhost:2")),
            ("roles", Value::List(["catalog", "order"].map(|role| built_in(text(role))).into())),
        ];
        let member = member.map(|(key, value)| (key.to_owned(), built_in(value)));
        let members = vec![built_in(Value::Table(BTreeMap::from(member)))];
        document.set_default("cluster", "members", Value::List(members));

        let mut config = Self::read(document)?;
        if let [member] = config.cluster.members.as_mut_slice() {
            member.api = config.api.listen.to_string();
            member.peer = config.peer.listen.to_string();
        }
        Ok(config)
    }

    /// This node's entry in the list of members.
    pub fn member(&self) -> &MemberConfig {
        self.cluster
            .members
            .iter()
            .find(|member| member.name == self.node.name)
            .expect("loading refuses a configuration whose node is not a member")
    }

    /// The number of worker threads on a machine with this many CPUs. Members on the same host
    /// share the CPUs, because more threads than CPUs only add context switches.
    pub fn threads(&self, cpus: usize) -> usize {
        if self.node.threads > 0 {
            return self.node.threads;
        }
        let host = |member: &MemberConfig| {
            member.peer.rsplit_once(':').map(|(host, _)| host.to_ascii_lowercase())
        };
        let own = host(self.member());
        let sharing = self.cluster.members.iter().filter(|member| host(member) == own).count();
        (cpus / sharing.max(1)).max(1)
    }

    /// Settings of the replicated store.
    pub(crate) fn settings(&self) -> Settings {
        let mut settings = Settings {
            member: self.member().into(),
            policy: self.policy.policy(),
            timing: self.raft,
            ..Settings::default()
        };
        self.cluster.apply(&mut settings);
        self.storage.apply(&mut settings);
        settings
    }

    pub(super) fn read(mut document: Document) -> Result<Self, ConfigError> {
        let (node, name) = NodeSection::read(document.section("node"));
        let api = ApiSection::read(document.section("api"));
        let mut peer = PeerSection::read(document.section("peer"));
        let (raft, heartbeat) = super::raft::read(document.section("raft"));
        let cluster = ClusterSection::read(document.section("cluster"), &name, &heartbeat);
        let storage = StorageSection::read(document.section("storage"));
        let policy = PolicySection::read(document.section("policy"));
        let log = LogSection::read(document.section("log"));
        let own = cluster.members.iter().find(|member| member.name == node.name);
        if let (Some(tls), Some(own)) = (&mut peer.tls, own) {
            tls.set_address(&own.peer);
        }
        document.check_tls([&api.tls, &peer.tls]);
        document.finish()?;
        Ok(Self { node, api, peer, cluster, raft, storage, policy, log })
    }
}

fn built_in(value: Value) -> Entry {
    Entry { value, origin: Origin::BuiltIn }
}

impl NodeSection {
    fn read(mut reader: Reader<'_>) -> (Self, Setting<String>) {
        let name = reader.name("name", None);
        let data_dir = reader.directory("data_dir").value;
        let threads = reader.size("threads", 0, 0..=THREADS_MAX);
        let batch_scheduling = reader.switch("batch_scheduling", true).value;
        reader.finish();
        (Self { name: name.value.clone(), data_dir, threads, batch_scheduling }, name)
    }
}

impl PeerSection {
    fn read(mut reader: Reader<'_>) -> Self {
        let insecure = reader.switch("insecure", false).value;
        let tls = reader.member_tls();
        let guards = [super::reader::tls_guard(tls.as_ref())];
        let listen = reader.listen("listen", None, insecure, &guards).value;
        reader.finish();
        Self { listen, insecure, tls }
    }
}
