//! A cluster with its facade.

use std::{
    collections::BTreeMap,
    fmt::Write,
    fs,
    path::{Path, PathBuf},
    process::ExitStatus,
    time::Duration,
};

use jiff::Timestamp;
use pygmy_client::api::ClusterStatus as ClusterDocument;
use serde_json::Value;
use tempfile::TempDir;

use crate::{
    clock::Clock,
    config::{self, Further, Member},
    http::{Http, Reply},
    ports::free_port,
    preload::Preload,
    process::{Process, pygmy_ok, pygmy_with, successful},
    until,
};

/// The catalog of the repository, which every profile loads.
pub const CATALOG: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../config/catalog.csv");

/// Small limits, so that a few hundred writes cause snapshots and purges.
pub const SMALL_STORAGE: &str = "[storage]\ncheckpoint_interval_ms = 100\n\
    checkpoint_entries = 50\nsnapshot_entries = 200\nkeep_log_entries = 20\n";

/// Long election timeouts, so that a busy machine causes no elections.
pub const SLOW_ELECTIONS: &str =
    "[raft]\nheartbeat_ms = 500\nelection_min_ms = 5000\nelection_max_ms = 6000\n";

/// Describes a cluster.
#[derive(Debug, Clone)]
pub struct Spec {
    /// The name and the roles of each member.
    pub members: Vec<(&'static str, &'static [&'static str])>,
    /// Further sections of each node's configuration.
    pub node_sections: String,
    /// Further keys of the facade's section.
    pub facade_settings: String,
    /// Data directories outside the cluster's directory, by node.
    pub data_dirs: BTreeMap<&'static str, PathBuf>,
}

impl Spec {
    /// One member with both roles.
    pub fn one() -> Self {
        Self::of(vec![("node1", &["catalog", "order"])])
    }

    /// Three members with both roles.
    pub fn three() -> Self {
        let both: &[&str] = &["catalog", "order"];
        Self::of(vec![("node1", both), ("node2", both), ("node3", both)])
    }

    /// Five members with one role each, as the legacy system had them.
    pub fn separate_roles() -> Self {
        let (catalog, order): (&[&str], &[&str]) = (&["catalog"], &["order"]);
        Self::of(vec![
            ("catalog1", catalog),
            ("catalog2", catalog),
            ("catalog3", catalog),
            ("order1", order),
            ("order2", order),
        ])
    }

    fn of(members: Vec<(&'static str, &'static [&'static str])>) -> Self {
        let (node_sections, facade_settings) = (String::new(), String::new());
        Self { members, node_sections, facade_settings, data_dirs: BTreeMap::new() }
    }

    pub fn with_node_sections(mut self, sections: &str) -> Self {
        self.node_sections = sections.to_owned();
        self
    }

    pub fn with_facade_settings(mut self, settings: &str) -> Self {
        self.facade_settings = settings.to_owned();
        self
    }
}

/// A cluster on free ports. Dropping it kills its processes and deletes its directory.
pub struct Cluster {
    pub members: Vec<Member>,
    pub http: Http,
    facade_address: String,
    /// Declared before the directory, so that the processes end before it is deleted.
    running: BTreeMap<String, Process>,
    /// Replaced functions of the C library, by process.
    preloads: BTreeMap<String, Preload>,
    clocks: BTreeMap<String, Clock>,
    spec: Spec,
    directory: TempDir,
}

const FACADE: &str = "facade";

impl Cluster {
    /// Writes the configurations and starts no process.
    pub fn prepare(spec: Spec) -> Self {
        let members: Vec<Member> = (1..)
            .zip(&spec.members)
            .map(|(id, (name, roles))| Member {
                name: (*name).to_owned(),
                id,
                api: format!("127.0.0.1:{}", free_port()),
                peer: format!("127.0.0.1:{}", free_port()),
                roles,
            })
            .collect();
        let facade_address = format!("127.0.0.1:{}", free_port());
        let directory = tempfile::Builder::new().prefix("pygmy-e2e-").tempdir().unwrap();
        let cluster = Self {
            members,
            http: Http::new(),
            facade_address,
            running: BTreeMap::new(),
            preloads: BTreeMap::new(),
            clocks: BTreeMap::new(),
            spec,
            directory,
        };
        cluster.write_configs();
        cluster
    }

    fn write_configs(&self) {
        let further = Further { sections: &self.spec.node_sections, ..Further::default() };
        for member in &self.members {
            let text =
                config::node("e2e", &self.members, member, &self.data(&member.name), further);
            fs::write(self.config(&member.name), text).unwrap();
        }
        let facade =
            config::facade(&self.facade_address, &self.members, &self.spec.facade_settings);
        fs::write(self.config(FACADE), facade).unwrap();
    }

    /// Gives a member new addresses in all configurations, and adds it if it is new.
    pub fn configure(&mut self, name: &str) {
        let [api, peer] = [(); 2].map(|()| format!("127.0.0.1:{}", free_port()));
        let id = self.members.iter().map(|member| member.id).max().unwrap_or(0) + 1;
        let roles = &["catalog", "order"];
        match self.members.iter_mut().find(|member| member.name == name) {
            Some(member) => (member.api, member.peer) = (api, peer),
            None => self.members.push(Member { name: name.to_owned(), id, api, peer, roles }),
        }
        self.write_configs();
    }

    /// Starts a cluster with a facade, waits until both serve, and sets up the book store.
    pub async fn start(spec: Spec) -> Self {
        let mut cluster = Self::prepare(spec);
        cluster.start_all();
        cluster.await_serving().await;
        let url = cluster.facade("");
        pygmy_ok(&["policy", "set", "commit_until_shipped=false", "--url", &url]).await;
        pygmy_ok(&["load", CATALOG, "--url", &url]).await;
        cluster
    }

    /// The configuration file of a process.
    pub fn config(&self, name: &str) -> PathBuf {
        self.directory.path().join(format!("{name}.toml"))
    }

    /// The data directory of a node.
    pub fn data(&self, name: &str) -> PathBuf {
        let other = self.spec.data_dirs.get(name).cloned();
        other.unwrap_or_else(|| self.directory.path().join(name).join("data"))
    }

    /// The cluster's directory, for further files of the test.
    pub fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// Everything that a process has logged since the test began, across restarts.
    pub fn log(&self, name: &str) -> String {
        crate::process::output(&self.log_path(name))
    }

    fn log_path(&self, name: &str) -> PathBuf {
        self.directory.path().join(format!("{name}.log"))
    }

    /// Waits until the log of a process contains a text at or after the offset `from`.
    pub async fn await_log(&self, name: &str, from: usize, text: &str) {
        let condition = format!("the log of {name} contains {text:?}");
        until(&condition, async || self.log(name)[from..].contains(text).then_some(())).await;
    }

    pub fn member(&self, name: &str) -> &Member {
        self.members.iter().find(|member| member.name == name).unwrap()
    }

    pub fn names(&self) -> Vec<String> {
        self.members.iter().map(|member| member.name.clone()).collect()
    }

    /// The URL of a path on a node.
    pub fn node(&self, name: &str, path: &str) -> String {
        format!("http://{}{path}", self.member(name).api)
    }

    /// The URL of a path on the facade.
    pub fn facade(&self, path: &str) -> String {
        format!("http://{}{path}", self.facade_address)
    }

    // Clocks and ports. They take effect when a process starts.

    /// Gives each process its own wall clock, which starts at `time`.
    pub fn set_clocks(&mut self, time: Timestamp) {
        for name in self.process_names() {
            let clock = Clock::new(&self.directory.path().join(format!("{name}.clock")));
            clock.set(time);
            self.preloads.entry(name.clone()).or_default().set_clock(clock.path());
            self.clocks.insert(name, clock);
        }
    }

    /// The wall clock of a process. It can be set while the process is running.
    pub fn clock(&self, name: &str) -> &Clock {
        &self.clocks[name]
    }

    /// Redirects connections between the processes from the ports that stored data names, an API
    /// and a peer port for each node, to those of this cluster.
    pub fn redirect_ports(&mut self, stored: &[(u16, u16)]) {
        let port = |address: &str| address.rsplit_once(':').unwrap().1.parse().unwrap();
        let pairs: Vec<(u16, u16)> = stored
            .iter()
            .zip(&self.members)
            .flat_map(|((api, peer), member)| {
                [(*api, port(&member.api)), (*peer, port(&member.peer))]
            })
            .collect();
        for name in self.process_names() {
            self.preloads.entry(name).or_default().set_ports(&pairs);
        }
    }

    /// Makes the processes address each member by a host name, whose lookup takes this time. The
    /// listeners and the test keep their IP addresses.
    pub fn use_host_names(&mut self, lookup: Duration) {
        for process in self.process_names() {
            let mut text = String::new();
            for line in fs::read_to_string(self.config(&process)).unwrap().lines() {
                let mut line = line.to_owned();
                for Member { name, api, peer, .. } in &self.members {
                    for address in [api, peer].map(|address| format!("\"{address}\"")) {
                        if !line.starts_with("listen") {
                            let named = address.replace("127.0.0.1", &format!("{name}.test"));
                            line = line.replace(&address, &named);
                        }
                    }
                }
                writeln!(text, "{line}").unwrap();
            }
            fs::write(self.config(&process), text).unwrap();
            self.preloads.entry(process).or_default().set_lookup_time(lookup);
        }
    }

    /// Sets a variable for all processes that start from now on.
    pub fn set_variable(&mut self, variable: &'static str, value: &str) {
        for name in self.process_names() {
            self.preloads.entry(name).or_default().set_variable(variable, value);
        }
    }

    fn preload(&self, name: &str) -> Preload {
        self.preloads.get(name).cloned().unwrap_or_default()
    }

    /// The names of all processes.
    fn process_names(&self) -> Vec<String> {
        self.names().into_iter().chain([FACADE.to_owned()]).collect()
    }

    // Processes.

    /// Starts every process that is not running.
    pub fn start_all(&mut self) {
        for name in self.names() {
            self.start_node(&name);
        }
        self.start_facade();
    }

    pub fn start_node(&mut self, name: &str) {
        self.start_node_with(name, &[]);
    }

    /// Starts a node with further arguments.
    pub fn start_node_with(&mut self, name: &str, further: &[&str]) {
        let config = self.config(name);
        let mut args = vec!["serve", "--config", config.to_str().unwrap()];
        args.extend(further);
        self.start_process(name, &args);
    }

    /// Starts a node with limits for the shell's `ulimit`.
    pub fn start_node_limited(&mut self, name: &str, limits: &str) {
        let config = self.config(name);
        let args = ["serve", "--config", config.to_str().unwrap()];
        let process = Process::start_limited(limits, args, &self.log_path(name));
        self.running.insert(name.to_owned(), process);
    }

    pub fn start_facade(&mut self) {
        let config = self.config(FACADE);
        self.start_process(FACADE, &["facade", "--config", config.to_str().unwrap()]);
    }

    fn start_process(&mut self, name: &str, args: &[&str]) {
        if !self.running.contains_key(name) {
            let process = Process::start_with(args, &self.log_path(name), &self.preload(name));
            self.running.insert(name.to_owned(), process);
        }
    }

    /// A running process.
    pub fn process(&mut self, name: &str) -> &mut Process {
        self.running.get_mut(name).unwrap()
    }

    /// Sends SIGKILL to a process and waits for its end.
    pub fn kill(&mut self, name: &str) {
        self.running.remove(name).unwrap().kill();
    }

    /// Sends SIGKILL to all processes, one directly after the other.
    pub fn kill_all(&mut self) {
        let running = std::mem::take(&mut self.running);
        drop(running);
    }

    /// Sends SIGTERM to a process and waits for its end.
    pub async fn stop(&mut self, name: &str) -> ExitStatus {
        self.running.remove(name).unwrap().stop().await
    }

    /// Sends SIGTERM to all processes at once. All must exit with status 0.
    pub async fn stop_all(&mut self) {
        let mut running = std::mem::take(&mut self.running);
        for process in running.values() {
            process.terminate();
        }
        for (name, process) in &mut running {
            let status = process.wait().await;
            assert!(status.success(), "{name}: {status}\n{}", self.log(name));
        }
    }

    /// Waits until a process has ended by itself.
    pub async fn await_end(&mut self, name: &str) -> ExitStatus {
        let mut process = self.running.remove(name).unwrap();
        process.wait().await
    }

    // State.

    /// Waits until every running process serves, including the facade.
    pub async fn await_serving(&mut self) {
        for name in self.names() {
            if self.running.contains_key(&name) {
                self.await_node(&name).await;
            }
        }
        if self.running.contains_key(FACADE) {
            self.await_ok(FACADE, &self.facade("/clusterz")).await;
        }
    }

    /// Waits until a node is ready and serves linearizable reads.
    pub async fn await_node(&mut self, name: &str) {
        for path in ["/readyz", "/clusterz"] {
            let url = self.node(name, path);
            self.await_ok(name, &url).await;
        }
    }

    async fn await_ok(&mut self, name: &str, url: &str) {
        let http = self.http.clone();
        let process = self.running.get_mut(name).unwrap();
        let condition = format!("{name} answers {url} with 200");
        until(&condition, async || {
            if let Some(status) = process.exit_status() {
                panic!("{name} ended by itself: {status}");
            }
            http.try_get(url).await.filter(|reply| reply.status == 200)
        })
        .await;
    }

    /// The cluster's status and members, from the facade.
    pub async fn status(&self) -> ClusterDocument {
        let reply = self.http.get(&self.facade("/v1/cluster")).await;
        serde_json::from_str(&reply.body).unwrap_or_else(|e| panic!("{e}: {reply:?}"))
    }

    /// Waits until a running member leads, and returns its name.
    pub async fn leader(&self) -> String {
        until("a running member leads", async || {
            for name in self.names().iter().filter(|name| self.running.contains_key(*name)) {
                let reply = self.http.try_get(&self.node(name, "/v1/cluster")).await;
                let leader = reply.and_then(|r| r.json()["leader"].as_str().map(str::to_owned));
                if let Some(leader) = leader.filter(|leader| self.running.contains_key(leader)) {
                    return Some(leader);
                }
            }
            None
        })
        .await
    }

    /// The reply of a node to `/readyz?verbose`.
    pub async fn readiness(&self, name: &str) -> Value {
        self.http.get(&self.node(name, "/readyz?verbose")).await.json()
    }

    /// Waits until a URL returns these flags of a legacy heartbeat.
    pub async fn await_flags(&self, url: &str, expected: &BTreeMap<String, u8>) {
        let condition = format!("the flags of {url} are {expected:?}");
        until(&condition, async || {
            let reply = self.http.try_get(url).await.filter(|reply| reply.status == 200)?;
            let flags: BTreeMap<String, u8> = serde_json::from_str(&reply.body).ok()?;
            (flags == *expected).then_some(())
        })
        .await;
    }

    /// Waits until a node has applied the log up to an index.
    pub async fn await_applied(&self, name: &str, index: u64) {
        let path = format!("/v1/items?limit=1&consistency=session&min_index={index}");
        let url = self.node(name, &path);
        let condition = format!("{name} has applied {index}");
        until(&condition, async || {
            self.http.try_get(&url).await.filter(|reply: &Reply| reply.status == 200)
        })
        .await;
    }

    /// Runs `pygmy verify`: every member is reachable, and all replicas are valid and equal.
    pub async fn verify(&self) {
        let url = self.facade("");
        let args = ["verify", "--json", "--url", &url];
        // The command connects to the recorded addresses of the members, as the facade does.
        let output = successful(&args, pygmy_with(&args, &self.preload(FACADE)).await);
        let report: Value = serde_json::from_str(&output).unwrap();
        let members = report["members"].as_array().unwrap();
        assert!(members.len() >= self.members.len(), "{output}");
        assert!(report["compared_at"].is_u64(), "{output}");
    }
}
