//! The start of a server, as a service manager sees it.

use std::{
    fs,
    io::{ErrorKind, Write},
    net::TcpStream,
    os::{
        linux::net::SocketAddrExt,
        unix::{
            fs::OpenOptionsExt,
            net::{SocketAddr, UnixDatagram},
        },
    },
    path::{Path, PathBuf},
    process::Command,
};

use pygmy_harness::{
    cluster::{Cluster, Spec},
    launch,
    process::Process,
    until,
};
use rustix::fs::OFlags;

use super::{await_log, finish, relay_config, spawn};

/// The socket of a service manager.
struct Manager(UnixDatagram, PathBuf);

impl Manager {
    fn new(directory: &Path, name: &str) -> Self {
        let path = directory.join(format!("{name}.socket"));
        let socket = UnixDatagram::bind(&path).unwrap();
        socket.set_nonblocking(true).unwrap();
        Self(socket, path)
    }

    fn command(&self, verb: &str, config: &Path) -> Command {
        let mut command = launch::command(&launch::program());
        command.env("NOTIFY_SOCKET", &self.1).args([verb, "--config"]).arg(config);
        command
    }

    fn message(&self) -> Option<String> {
        let mut bytes = [0; 256];
        match self.0.recv(&mut bytes) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => None,
            length => Some(String::from_utf8_lossy(&bytes[..length.unwrap()]).into_owned()),
        }
    }
}

/// The command, the configuration and the address of a node, a facade and a relay.
fn servers(cluster: &Cluster) -> [(&'static str, PathBuf, String); 3] {
    let (directory, facade) = (cluster.directory(), cluster.facade(""));
    let data = directory.join("relay-data");
    let (relay, listen) = relay_config(directory, &facade, &data);
    // Written by hand, because `--set-position` needs a running store.
    let positions = r#"{"changes": {"cluster_id": "unknown", "after": 0}}"#;
    std::fs::create_dir_all(&data).unwrap();
    std::fs::write(data.join("positions.json"), positions).unwrap();
    [
        ("serve", cluster.config("node1"), cluster.member("node1").api.clone()),
        ("facade", cluster.config("facade"), facade.replace("http://", "")),
        ("relay", relay, listen),
    ]
}

/// Each one runs alone, as on the first machine of three.
#[tokio::test]
async fn server_reports_start_without_other_machines() {
    let cluster = Cluster::prepare(Spec::three());
    let joining = ("serve", cluster.config("node3"), cluster.member("node3").api.clone());
    let all = servers(&cluster).map(|server| (server, None));
    for (at, (server, flag)) in all.into_iter().chain([(joining, Some("--join"))]).enumerate() {
        let (verb, config, address) = server;
        let manager = Manager::new(cluster.directory(), &at.to_string());
        let mut command = manager.command(verb, &config);
        command.args(flag);
        let mut server = spawn(command, &cluster.directory().join("server.log"));
        let message = until("the start is reported", async || manager.message()).await;
        assert!(message.starts_with("READY=1\n"), "{verb}: {message}");
        TcpStream::connect(address).unwrap();
        server.kill().await.unwrap();
    }
}

#[tokio::test]
async fn start_is_reported_to_abstract_socket() {
    let cluster = Cluster::prepare(Spec::three());
    let name = cluster.directory().to_str().unwrap();
    let socket = UnixDatagram::bind_addr(&SocketAddr::from_abstract_name(name).unwrap()).unwrap();
    socket.set_nonblocking(true).unwrap();
    let manager = Manager(socket, format!("@{name}").into());
    let command = manager.command("facade", &cluster.config("facade"));
    let mut server = spawn(command, &cluster.directory().join("server.log"));
    let message = until("the start is reported", async || manager.message()).await;
    assert!(message.starts_with("READY=1\n"), "{message}");
    server.kill().await.unwrap();
}

/// The mistake shows only after the ports are bound and the data directory is open.
#[tokio::test]
async fn failed_start_is_not_reported() {
    let mut cluster = Cluster::start(Spec::three()).await;
    for name in ["node1", "node2"] {
        cluster.stop(name).await;
    }
    let manager = Manager::new(cluster.directory(), "node2");
    let mut command = manager.command("serve", &cluster.config("node2"));
    command.arg("--join").arg("--data").arg(cluster.data("node1"));
    assert!(finish(command, 1).await.contains("node1"));
    assert_eq!(manager.message(), None);
}

/// The configuration is a pipe, so the signal arrives while the server reads it.
#[tokio::test]
async fn hang_up_during_start_does_not_stop_server() {
    let cluster = Cluster::prepare(Spec::three());
    for (verb, config, _) in servers(&cluster) {
        let [pipe, log] =
            ["pipe", "log"].map(|end| cluster.directory().join(verb).with_extension(end));
        assert!(Command::new("mkfifo").arg(&pipe).status().unwrap().success());
        let mut server = Process::start([verb, "--config", pipe.to_str().unwrap()], &log);
        let mut options = fs::File::options();
        options.write(true).custom_flags(OFlags::NONBLOCK.bits().cast_signed());
        let mut input = until("the server reads", async || options.open(&pipe).ok()).await;
        server.hang_up();
        input.write_all(&fs::read(config).unwrap()).unwrap();
        drop(input);
        await_log(&log, "starting").await;
        assert!(server.exit_status().is_none(), "{verb}");
    }
}
