//! A single node without a configuration file.

use std::path::PathBuf;

use tempfile::TempDir;

use crate::{
    ports::free_port,
    preload::Preload,
    process::{Process, pygmy_ok},
};

/// The address and the files of a node, across restarts. Dropping it deletes its directory.
pub struct Single {
    pub listen: String,
    pub url: String,
    pub data: PathBuf,
    pub log: PathBuf,
    pub preload: Preload,
    pub directory: TempDir,
}

impl Single {
    /// Starts no process.
    pub fn prepare() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let (data, log) = (directory.path().join("data"), directory.path().join("log"));
        let listen = format!("127.0.0.1:{}", free_port());
        let url = format!("http://{listen}");
        Self { listen, url, data, log, preload: Preload::default(), directory }
    }

    /// Starts the node with further arguments, and does not wait for it.
    pub fn spawn(&self, further: &[&str]) -> Process {
        let data = self.data.to_str().unwrap();
        let args = ["serve", "--single", "--data", data, "--listen", &self.listen];
        Process::start_with(args.iter().chain(further), &self.log, &self.preload)
    }

    /// Starts the node, and waits until it serves.
    pub async fn start(&self) -> Process {
        let process = self.spawn(&[]);
        pygmy_ok(&["wait", "--url", &self.url, "--timeout", "60"]).await;
        process
    }
}
