//! A node and a facade in the process of a user's program.

use std::{
    io,
    net::{SocketAddr, TcpListener as StdListener},
    num::NonZeroU32,
    path::Path,
    time::Duration,
};

use anyhow::{Context, bail, ensure};
use pygmy::{
    client::{Client, Timeouts},
    config::{
        ConfigError, FacadeConfig, FacadeSection, MEMBERS_MAX, MemberConfig, NodeConfig, Role,
        Secret, Sources,
    },
    facade::{Facade, Settings},
    http::{
        rate_limit::{self, RateLimit},
        serve::{Limits, serve},
    },
    server::{Threads, on_threads, serve_facade, serve_node},
};
use rustix::process::{Signal, getpid, kill_process};
use tempfile::TempDir;
use tokio::{net::TcpListener, sync::oneshot, task::JoinHandle, time::timeout};

/// For the start of a node, also on a slow machine.
const DEADLINE: Duration = Duration::from_secs(60);
/// Between two signals to a server that has not stopped.
const SIGNAL_INTERVAL: Duration = Duration::from_secs(2);
/// The number of ports to try, because another process may take a port before the node uses it.
const PORTS_TRIED: usize = 20;

/// A node and an unused facade. They run until the process gets SIGTERM.
pub(crate) struct Node {
    url: String,
    running: Vec<JoinHandle<anyhow::Result<()>>>,
    _data: TempDir,
}

impl Node {
    pub(crate) async fn start() -> anyhow::Result<Self> {
        for _ in 0..PORTS_TRIED {
            let listen = StdListener::bind("127.0.0.1:0")?.local_addr()?;
            let data = tempfile::tempdir()?;
            let name = format!("released-{}-{}", std::process::id(), listen.port());
            let config = config(data.path(), listen, &name)?;
            let threads = Threads { count: config.threads(1), batch_scheduling: false };
            let mut running = tokio::spawn(on_threads(threads, serve_node(config)));
            let url = format!("http://{listen}");
            // The client retries while no server listens at the address.
            let timeouts = Timeouts { nobody_there: DEADLINE, ..Timeouts::within(DEADLINE) };
            let store = Client::with_timeouts(&url, timeouts)?;
            // A linearizable read waits until the node has formed its cluster.
            let formed = async {
                store.topics().await?;
                store.cluster().await
            };
            let cluster = tokio::select! {
                ended = &mut running => {
                    let error = ended?.err().context("the node ended by itself")?;
                    if is_port_taken(&error) {
                        continue;
                    }
                    return Err(error);
                }
                cluster = formed => cluster?,
            };
            if cluster.members.iter().any(|member| member.name == name) {
                let facade = tokio::spawn(serve_facade(facade_config(listen)?));
                return Ok(Self { url, running: vec![running, facade], _data: data });
            }
        }
        bail!("{PORTS_TRIED} ports were taken by other processes")
    }

    pub(crate) fn url(&self) -> &str {
        &self.url
    }

    pub(crate) fn client(&self) -> anyhow::Result<Client> {
        Ok(Client::new(&self.url)?)
    }

    /// Sends SIGTERM to the process until both servers have stopped. A server that is still
    /// starting may miss a signal.
    pub(crate) async fn stop(self) -> anyhow::Result<()> {
        for mut server in self.running {
            loop {
                kill_process(getpid(), Signal::TERM)?;
                if let Ok(ended) = timeout(SIGNAL_INTERVAL, &mut server).await {
                    ended??;
                    break;
                }
            }
        }
        Ok(())
    }
}

fn is_port_taken(error: &anyhow::Error) -> bool {
    let mut causes = error.chain().filter_map(|cause| cause.downcast_ref::<io::Error>());
    causes.any(|cause| cause.kind() == io::ErrorKind::AddrInUse)
}

/// Loads and checks the configuration of a single node.
fn config(data: &Path, listen: SocketAddr, name: &str) -> anyhow::Result<NodeConfig> {
    let simple: NodeConfig = NodeConfig::single(data, listen)?;
    let env = vec![("PYGMY_NODE_NAME".to_owned(), name.to_owned())];
    let sources = Sources { file: None, env, flags: Vec::new() }
        .with_flag("--listen", "api.listen", listen.to_string())
        .with_flag("--data", "node.data_dir", data.display().to_string());
    let mut config = NodeConfig::load_single(&sources)?;
    ensure!(config.api == simple.api && config.node.data_dir == simple.node.data_dir);
    // The upgrade step of a book store.
    (config.api.legacy_get_buy, config.api.legacy_restock) = (true, true);
    let member: &MemberConfig = config.member();
    ensure!(member.name == name && member.roles == [Role::Catalog, Role::Order]);
    ensure!(config.cluster.members.len() <= MEMBERS_MAX);
    let secret: &Secret = &config.cluster.secret;
    ensure!(!secret.expose().is_empty());

    let missing = Sources::file("/nowhere/node.toml").with_process_env();
    let refused: ConfigError = NodeConfig::load(&missing).err().context("no file, no error")?;
    let ConfigError { problems } = refused;
    ensure!(problems.len() == 1);
    Ok(config)
}

fn facade_config(node: SocketAddr) -> anyhow::Result<FacadeConfig> {
    let sources = Sources::default()
        .with_flag("--listen", "facade.listen", "127.0.0.1:0")
        .with_flag("--set", "facade.seeds", node.to_string());
    let config = FacadeConfig::load(&sources)?;
    let section: &FacadeSection = &config.facade;
    ensure!(section.seeds == [node.to_string()]);
    Ok(config)
}

/// Serves a facade on a listener of this program, with a rate limit for each client.
pub(crate) async fn check_facade(node: &Node) -> anyhow::Result<()> {
    let rate = NonZeroU32::new(1000).context("not zero")?;
    let limit = rate_limit::Settings { per_second: rate, burst: rate, trusted_proxies: Vec::new() };
    let facade = Facade::start(Settings {
        name: "mine".to_owned(),
        seeds: vec![node.url().trim_start_matches("http://").to_owned()],
        rate_limit: Some(RateLimit::new(limit)),
        ..Settings::default()
    });
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let store = Client::new(&listener.local_addr()?.to_string())?;
    let (stop, stopped) = oneshot::channel::<()>();
    let stopped = async move { drop(stopped.await) };
    let limits = Limits { tell_peer: true, ..Limits::default() };
    let server = tokio::spawn(serve(listener, facade.app(), limits, stopped, DEADLINE));
    ensure!(store.item(1).await?.id == 1);
    facade.begin_shutdown();
    drop(stop);
    // Dropping the client closes its connections.
    drop(store);
    server.await??;
    facade.shutdown();
    Ok(())
}
