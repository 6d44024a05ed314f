//! A facade in front of a cluster.

use std::{
    ffi::OsString,
    net::{Ipv4Addr, SocketAddr},
    path::PathBuf,
    time::Duration,
};

use anyhow::{Context, Result};
use pygmy_harness::ports::free_ports;
use tokio::time::Instant;

use super::{
    Cluster, await_ok, config,
    process::{Launch, NodeProcess},
};

/// A running facade. Dropping it kills its process.
#[derive(Debug)]
pub struct Facade {
    name: String,
    address: SocketAddr,
    process: NodeProcess,
}

impl Facade {
    /// Starts a facade of the cluster, with its files in the cluster's directory.
    pub fn start(
        cluster: &Cluster,
        name: &str,
        program: PathBuf,
        environment: Vec<(OsString, OsString)>,
    ) -> Result<Self> {
        let keys = format!(
            "name = {name:?}\nbatch_scheduling = false\nattempt_timeout_ms = 8000\n\
             deadline_ms = 11000"
        );
        Self::start_with(cluster, name, program, environment, &keys)
    }

    /// [`Self::start`] with these keys in the configuration, in place of those for a busy machine.
    pub fn start_with(
        cluster: &Cluster,
        name: &str,
        program: PathBuf,
        environment: Vec<(OsString, OsString)>,
        keys: &str,
    ) -> Result<Self> {
        let home = cluster.directory().join(name);
        std::fs::create_dir_all(&home).context("cannot create the facade's directory")?;
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, free_ports(1)?[0]));
        let process = NodeProcess::new(Launch {
            program,
            command: "facade",
            config: config::write_facade(&home, keys, address, &cluster.addresses)?,
            log: home.join("log"),
            environment,
            open_files_max: None,
        });
        process.start()?;
        Ok(Self { name: name.to_owned(), address, process })
    }

    /// Waits until the cluster answers linearizable reads through the facade.
    pub async fn await_serving(&self, timeout: Duration) -> Result<()> {
        let deadline = Instant::now() + timeout;
        await_ok(&self.name, &self.process, self.address, "/clusterz", deadline).await
    }

    /// The address of its REST API.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Its name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Its process.
    pub fn process(&self) -> &NodeProcess {
        &self.process
    }
}
