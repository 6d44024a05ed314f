//! A single node in its own process.

use pygmy_harness::{
    ports::free_port,
    process::{Process, pygmy_ok},
};
use tempfile::TempDir;

/// A running node. Dropping this value kills it.
pub(crate) struct Single {
    pub(crate) listen: String,
    pub(crate) directory: TempDir,
    _process: Process,
}

impl Single {
    pub(crate) async fn start() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let (data, log) = (directory.path().join("data"), directory.path().join("log"));
        let listen = format!("127.0.0.1:{}", free_port());
        let args = ["serve", "--single", "--data", data.to_str().unwrap(), "--listen", &listen];
        let process = Process::start(args, &log);
        pygmy_ok(&["wait", "--url", &listen, "--timeout", "60"]).await;
        Self { listen, directory, _process: process }
    }
}
