//! A cluster of real processes on free loopback ports, with its files in one temporary directory.
//!
//! It observes the nodes as an operator does: by their processes and their REST API.

mod config;
mod controls;
mod disk;
mod facade;
mod lossy_facade;
mod process;
mod proxy;

use std::{
    cell::RefCell,
    ffi::OsString,
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use anyhow::{Context, Result, bail, ensure};
use pygmy_client::api;
use pygmy_harness::preload;
use serde_json::Value;
use tempfile::TempDir;
use tokio::time::Instant;

pub use self::{
    config::{Address, Storage},
    controls::Controls,
    disk::Disk,
    facade::Facade,
    lossy_facade::LossyFacade,
    process::{Condition, NodeProcess},
    proxy::{Proxies, Relaying},
};
use crate::client::Client;

/// The interval at which a condition is polled.
const POLL: Duration = Duration::from_millis(50);
/// The timeout of a request that reads a status.
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);
/// The timeout for a cluster to serve after its processes were started.
const SERVING_TIMEOUT: Duration = Duration::from_secs(30);
/// The limit on a node's open files with [`FaultSupport::few_files`]. The load needs about 100.
pub(crate) const FILES_MAX: u32 = 512;

/// How to start a cluster.
#[derive(Debug, Clone)]
pub struct ClusterSpec {
    /// The `pygmy` program.
    pub program: PathBuf,
    /// The number of nodes.
    pub nodes: usize,
    /// The parent of the cluster's directory; by default the system's temporary directory.
    pub parent: Option<PathBuf>,
    /// The storage limits of the nodes.
    pub storage: Storage,
    /// Added to the environment of the nodes.
    pub environment: Vec<(OsString, OsString)>,
}

/// The mechanisms for faults that a cluster is started with.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FaultSupport {
    /// Wall clocks and syncs, by [`Controls`].
    pub preload: bool,
    /// The network between the members, by [`Proxies`]. Needs `preload`.
    pub proxies: bool,
    /// The size of the disk with the data of all nodes, by [`Disk`].
    pub disk: bool,
    /// A low limit on open files.
    pub few_files: bool,
    /// A [`LossyFacade`].
    pub facade: bool,
}

/// A running cluster. Dropping it kills its processes and removes its directory.
#[derive(Debug)]
pub struct Cluster {
    addresses: Vec<Address>,
    apis: Arc<[SocketAddr]>,
    nodes: Vec<NodeProcess>,
    /// By node; empty without [`FaultSupport::preload`].
    controls: Vec<Controls>,
    proxies: Option<Proxies>,
    disk: Option<Disk>,
    facade: Option<LossyFacade>,
    path: PathBuf,
    /// Removes the directory when dropped; `None` if the directory is kept.
    directory: RefCell<Option<TempDir>>,
}

impl Cluster {
    /// Starts a cluster and waits until every node serves.
    pub async fn start(spec: &ClusterSpec) -> Result<Self> {
        Self::start_with(spec, FaultSupport::default()).await
    }

    /// [`Self::start`] with mechanisms for faults.
    pub async fn start_with(spec: &ClusterSpec, support: FaultSupport) -> Result<Self> {
        let mut cluster = Self::prepare(spec, support)?;
        for node in &cluster.nodes {
            node.start()?;
        }
        if let Err(error) = cluster.await_serving(SERVING_TIMEOUT).await {
            let logs = cluster.logs();
            cluster.keep();
            bail!("{error:#}\n{logs}\nlogs and data: {}", cluster.directory().display());
        }
        // Without the library, faults would have no effect and the run would prove nothing.
        let has_library = |node: &NodeProcess| node.has_loaded(preload::LIBRARY) != Some(false);
        if support.facade {
            let library = match support.preload {
                true => cluster.path.join(preload::LIBRARY),
                false => preload::compile(&cluster.path)?,
            };
            let (program, environment) = (spec.program.clone(), spec.environment.clone());
            let lossy = LossyFacade::start(&cluster, program, &library, environment).await?;
            lossy.facade().await_serving(SERVING_TIMEOUT).await?;
            cluster.facade = Some(lossy);
        }
        ensure!(
            (!support.preload || cluster.nodes.iter().all(has_library))
                && cluster.facade.iter().all(|lossy| has_library(lossy.facade().process())),
            "the nodes do not load {} by LD_PRELOAD: the program must be dynamically linked, and \
             the directory {} must allow executable files (--dir selects another one)",
            preload::LIBRARY,
            cluster.directory().display()
        );
        Ok(cluster)
    }

    /// Creates the directories and configurations, and starts no node.
    fn prepare(spec: &ClusterSpec, support: FaultSupport) -> Result<Self> {
        let program = spec.program.canonicalize().with_context(|| {
            format!("no program at {}: build it, or name it with --bin", spec.program.display())
        })?;
        let mut directory = tempfile::Builder::new();
        directory.prefix("pygmy-chaos-");
        let directory = match &spec.parent {
            Some(parent) => directory.tempdir_in(parent),
            None => directory.tempdir(),
        }
        .context("cannot create a directory for the cluster")?;
        let addresses = config::addresses(spec.nodes)?;
        let path = directory.path().to_owned();
        let library = support.preload.then(|| preload::compile(&path)).transpose()?;
        let mut cluster = Self {
            apis: addresses.iter().map(|address| address.api).collect(),
            nodes: Vec::with_capacity(spec.nodes),
            controls: Vec::with_capacity(spec.nodes),
            proxies: support.proxies.then(|| Proxies::start(&addresses)).transpose()?,
            disk: support.disk.then(|| Disk::mount(path.join("disk"))).transpose()?,
            facade: None,
            path,
            directory: RefCell::new(Some(directory)),
            addresses,
        };
        for (index, member) in cluster.addresses.iter().enumerate() {
            let home = cluster.path.join(&member.name);
            let data = cluster.data(index);
            fs::create_dir_all(&home).context("cannot create a node's directory")?;
            fs::create_dir_all(&data).context("cannot create a node's data directory")?;
            let mut environment = spec.environment.clone();
            if let Some(library) = &library {
                let redirects = cluster.proxies.as_ref().map(|proxies| proxies.redirects(index));
                let controls = Controls::new(library, &home, redirects)?;
                environment.extend_from_slice(controls.environment());
                cluster.controls.push(controls);
            }
            cluster.nodes.push(NodeProcess::new(process::Launch {
                program: program.clone(),
                command: "serve",
                config: config::write(&home, &data, member, &cluster.addresses, spec.storage)?,
                log: home.join("log"),
                environment,
                open_files_max: support.few_files.then_some(FILES_MAX),
            }));
        }
        Ok(cluster)
    }

    /// A foreign node with the name of a member, an empty directory and its own addresses. It is
    /// not started yet.
    pub fn namesake(&self, index: usize, storage: Storage) -> Result<NodeProcess> {
        let home = tempfile::Builder::new().prefix("namesake-").tempdir_in(&self.path)?.keep();
        let mut members = self.addresses.clone();
        let new = config::addresses(1)?.remove(0);
        members[index].api = new.api;
        members[index].peer = new.peer;
        let config = config::write(&home, &home.join("data"), &members[index], &members, storage)?;
        Ok(self.nodes[index].copy(config, home.join("log")))
    }

    /// The number of nodes.
    pub fn len(&self) -> usize {
        self.nodes.len()
    }

    /// Whether there are no nodes. This is always false.
    pub fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    /// A node's process.
    pub fn node(&self, index: usize) -> &NodeProcess {
        &self.nodes[index]
    }

    /// All processes.
    pub fn nodes(&self) -> &[NodeProcess] {
        &self.nodes
    }

    /// A node's name.
    pub fn name(&self, index: usize) -> &str {
        &self.addresses[index].name
    }

    /// The address of a node's REST API.
    pub fn api(&self, index: usize) -> SocketAddr {
        self.addresses[index].api
    }

    /// A node's data directory.
    pub fn data(&self, index: usize) -> PathBuf {
        match &self.disk {
            Some(disk) => disk.path().join(self.name(index)),
            None => self.path.join(self.name(index)).join("data"),
        }
    }

    /// Empties a stopped node's data directory.
    pub fn empty(&self, index: usize) -> Result<()> {
        let data = self.data(index);
        remove_directory(&data)?;
        fs::create_dir(&data).with_context(|| format!("cannot create {}", data.display()))
    }

    /// Copies a stopped node's data directory and returns the path of the copy. An earlier copy is
    /// removed.
    pub fn copy_data(&self, index: usize) -> Result<PathBuf> {
        let copy = self.path.join(self.name(index)).join("copy");
        if copy.exists() {
            remove_directory(&copy)?;
        }
        disk::copy(&self.data(index), &copy)?;
        Ok(copy)
    }

    /// Replaces a stopped node's data directory by a copy.
    pub fn restore_data(&self, index: usize, copy: &Path) -> Result<()> {
        let data = self.data(index);
        remove_directory(&data)?;
        disk::copy(copy, &data)
    }

    /// The clock and the syncs of a node.
    ///
    /// # Panics
    ///
    /// The cluster was started without [`FaultSupport::preload`].
    pub fn controls(&self, index: usize) -> &Controls {
        &self.controls[index]
    }

    /// The network between the members.
    ///
    /// # Panics
    ///
    /// The cluster was started without [`FaultSupport::proxies`].
    pub fn proxies(&self) -> &Proxies {
        self.proxies.as_ref().expect("the cluster was started with proxies")
    }

    /// The facade, if the cluster was started with [`FaultSupport::facade`].
    pub fn lossy_facade(&self) -> Option<&LossyFacade> {
        self.facade.as_ref()
    }

    /// The disk of all nodes.
    ///
    /// # Panics
    ///
    /// The cluster was started without [`FaultSupport::disk`].
    pub fn disk(&self) -> &Disk {
        self.disk.as_ref().expect("the cluster was started with a disk")
    }

    /// The addresses of all nodes' REST APIs.
    pub fn apis(&self) -> &Arc<[SocketAddr]> {
        &self.apis
    }

    /// The directory of the cluster.
    pub fn directory(&self) -> &Path {
        &self.path
    }

    /// A new client of all nodes.
    pub fn client(&self, timeout: Duration) -> Client {
        Client::new(Arc::clone(&self.apis), timeout)
    }

    /// The leader and its term, from the reply with the highest term.
    pub async fn leader(&self) -> Option<(usize, u64)> {
        let mut client = self.client(STATUS_TIMEOUT);
        let mut newest: Option<api::ClusterStatus> = None;
        for (index, node) in self.nodes.iter().enumerate() {
            if node.condition() != Condition::Up {
                continue;
            }
            let Ok(reply) = client.get(index, "/v1/cluster").await else { continue };
            let Ok(status) = reply.json::<api::ClusterStatus>() else { continue };
            if status.leader.is_some() && newest.as_ref().is_none_or(|n| n.term < status.term) {
                newest = Some(status);
            }
        }
        let newest = newest?;
        let leader = newest.leader?;
        let index = self.addresses.iter().position(|address| address.name == leader)?;
        Some((index, newest.term))
    }

    /// Waits for a leader whose process runs. Returns it and its term.
    pub async fn await_leader(&self, timeout: Duration) -> Option<(usize, u64)> {
        let deadline = Instant::now() + timeout;
        loop {
            if let Some((leader, term)) = self.leader().await
                && self.nodes[leader].condition() == Condition::Up
            {
                return Some((leader, term));
            }
            if Instant::now() >= deadline {
                return None;
            }
            tokio::time::sleep(POLL).await;
        }
    }

    /// The status of a node in `/readyz?verbose`. `None` unless the node is ready.
    pub async fn status(&self, index: usize) -> Option<Value> {
        let reply = self.client(STATUS_TIMEOUT).get(index, "/readyz?verbose=").await.ok()?;
        reply.json().ok().filter(|_| reply.status == 200)
    }

    /// Waits until there is one member of each name and all of them vote. After a join, the cluster
    /// tolerates another stopped member only from then on.
    pub async fn await_voters(&self, timeout: Duration) -> Result<()> {
        let deadline = Instant::now() + timeout;
        loop {
            let mut members = Vec::new();
            if let Some((leader, _term)) = self.leader().await
                && let Ok(reply) = self.client(STATUS_TIMEOUT).get(leader, "/v1/cluster").await
                && let Ok(status) = reply.json::<api::ClusterStatus>()
            {
                members = status.members;
            }
            if members.len() == self.len() && members.iter().all(|member| member.kind == "voter") {
                return Ok(());
            }
            if Instant::now() >= deadline {
                bail!("not every member votes: {members:?}");
            }
            tokio::time::sleep(POLL).await;
        }
    }

    /// Waits until a node is ready.
    pub async fn await_ready(&self, index: usize, timeout: Duration) -> Result<()> {
        self.await_ok(index, "/readyz", Instant::now() + timeout).await
    }

    /// Waits until every node is ready and answers linearizable reads.
    pub async fn await_serving(&self, timeout: Duration) -> Result<()> {
        let deadline = Instant::now() + timeout;
        for index in 0..self.len() {
            self.await_ok(index, "/readyz", deadline).await?;
            self.await_ok(index, "/clusterz", deadline).await?;
        }
        Ok(())
    }

    async fn await_ok(&self, index: usize, path: &str, deadline: Instant) -> Result<()> {
        await_ok(self.name(index), &self.nodes[index], self.api(index), path, deadline).await
    }

    /// Ends all faults: resets clocks, syncs, network and disk, resumes paused nodes and starts
    /// stopped ones.
    pub fn heal(&self) -> Result<()> {
        if let Some(proxies) = &self.proxies {
            proxies.reset();
        }
        self.controls.iter().try_for_each(Controls::reset)?;
        if let Some(disk) = &self.disk {
            disk.free()?;
        }
        for node in &self.nodes {
            match node.condition() {
                Condition::Up => {}
                Condition::Paused => node.resume(),
                Condition::Down => node.start()?,
            }
        }
        Ok(())
    }

    /// The ends of all logs, for an error message.
    pub fn logs(&self) -> String {
        let of = |index| format!("--- {} ---\n{}", self.name(index), self.nodes[index].log_tail());
        (0..self.len()).map(of).collect::<Vec<_>>().join("\n")
    }

    /// Kills the processes, waits for their exit, and removes the directory unless it is kept.
    pub async fn stop(&self) -> Result<()> {
        let facade = self.facade.as_ref().map(|lossy| lossy.facade().process());
        self.nodes.iter().chain(facade).for_each(NodeProcess::kill);
        for process in self.nodes.iter().chain(facade) {
            process.exited().await?;
        }
        let directory = self.directory.take();
        if let Some(disk) = &self.disk {
            if directory.is_none()
                && let Err(error) = disk.save(&self.path.join("data"))
            {
                println!("cannot keep the data: {error:#}");
            }
            disk.unmount();
        }
        match directory {
            Some(directory) => directory.close().context("cannot remove the cluster's directory"),
            None => Ok(()),
        }
    }

    /// Keeps the directory with data and logs after the run, for analysis.
    pub fn keep(&self) {
        if let Some(directory) = self.directory.take() {
            let _path = directory.keep();
        }
    }
}

fn remove_directory(path: &Path) -> Result<()> {
    fs::remove_dir_all(path).with_context(|| format!("cannot remove {}", path.display()))
}

/// Waits until a process answers a path with status 200.
async fn await_ok(
    name: &str,
    process: &NodeProcess,
    address: SocketAddr,
    path: &str,
    deadline: Instant,
) -> Result<()> {
    let mut client = Client::new([address].into(), STATUS_TIMEOUT);
    loop {
        let last = match client.get(0, path).await {
            Ok(reply) if reply.status == 200 => return Ok(()),
            Ok(reply) => format!("{} {}", reply.status, String::from_utf8_lossy(&reply.body)),
            Err(failure) => format!("no reply ({failure:?})"),
        };
        if let Some(status) = process.exit_status() {
            bail!("{name} ended by itself: {status}");
        }
        if Instant::now() >= deadline {
            bail!("{name} did not become ready: {path}: {last}");
        }
        tokio::time::sleep(POLL).await;
    }
}
