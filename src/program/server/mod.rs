//! The composition root: starts a node or a facade from its parts, and shuts it down.

mod auto_purge;
mod backups;
mod facade_token;
mod last_membership;
pub(crate) mod machines;
mod open_files;
mod preferred_leaders;
pub(crate) mod relay;
mod reload;
pub(crate) mod restart;
pub(crate) mod service_manager;
pub(crate) mod supervise;
pub(crate) mod time_zone;
mod token_requirement;

use std::{
    io::{self, IsTerminal},
    net::SocketAddr,
    pin::pin,
    sync::{Arc, Mutex, OnceLock, Weak, mpsc},
    thread,
    time::Duration,
};

use anyhow::{Context, bail};
use pygmy_base::task::{spawn, spawn_blocking};
use pygmy_http::{
    app::App,
    frames::with_frames,
    lifecycle::Lifecycle,
    scheduling,
    serve::{self, Limits},
    tls::Tls,
};
use pygmy_raft::{
    identity::Identity,
    network::http::HttpTransport,
    production::{self, Node, peer_router},
};
use pygmy_rest::cluster_settings;
use pygmy_storage::disk::DirVolume;
use tokio::{
    net::TcpListener,
    runtime::{Builder, Handle},
    signal::unix::{Signal, SignalKind, signal},
    sync::{oneshot, watch},
    task::JoinSet,
};

use self::{reload::Reloader, supervise::supervise};
use crate::config::{FacadeConfig, NodeConfig, Sources};

/// Time limit for requests in flight during shutdown.
const DRAIN: Duration = Duration::from_secs(5);
/// Time limit for error replies when the server is shut down while it starts.
const START_DRAIN: Duration = Duration::from_millis(500);
/// The threads of the storage and of blocking tasks; a node has at least this many.
const STORAGE_THREADS: usize = 16;

/// The worker threads of a server.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Threads {
    /// Number of threads.
    pub count: usize,
    /// Run them under SCHED_BATCH, which preempts other threads less; see sched(7).
    pub batch_scheduling: bool,
}

/// Runs a server in a runtime of its own, and shuts the runtime down afterwards.
pub(crate) async fn on_threads(
    threads: Threads,
    server: impl Future<Output = anyhow::Result<()>> + Send + 'static,
) -> anyhow::Result<()> {
    spawn_blocking(move || check_threads(threads.count + STORAGE_THREADS, thread::Builder::new))
        .await
        .context("the check of the thread limit was aborted")??;
    let mut builder = Builder::new_multi_thread();
    builder.worker_threads(threads.count).enable_all();
    if threads.batch_scheduling {
        builder.on_thread_start(scheduling::on_start).on_thread_park(scheduling::on_park);
    }
    let runtime = builder.build().context("cannot start the worker threads")?;
    let ended = runtime.spawn(server).await;
    // This blocks: it waits for the log writer, which may wait for the disk.
    spawn_blocking(move || drop(runtime)).await.context("stopping the threads")?;
    ended.context("the server was aborted")?
}

/// Checks that this process can start `count` threads. Without the check, libraries panic, or wait
/// forever for threads that do not exist.
fn check_threads(count: usize, builder: fn() -> thread::Builder) -> anyhow::Result<()> {
    let (release, released) = mpsc::sync_channel::<()>(0);
    let released = Arc::new(Mutex::new(released));
    let mut threads = Vec::with_capacity(count);
    let refused = (0..count).find_map(|_| {
        let released = Arc::clone(&released);
        // All threads end together, when the sender is dropped or the lock is poisoned.
        let thread = builder().spawn(move || drop(released.lock().map(|r| r.recv())));
        thread.map(|thread| threads.push(thread)).err()
    });
    drop(release);
    let started = threads.len();
    for thread in threads {
        // It only waited, so it has no result.
        let _ = thread.join();
    }
    match refused {
        None => Ok(()),
        Some(error) => bail!(
            "cannot start more than {started} of {count} threads: {error}; raise the limits on \
             processes and memory (`ulimit -u`, `ulimit -v`, TasksMax=, MemoryMax=)"
        ),
    }
}

/// Opens the data directory and starts the node. This happens on a separate thread, because reading
/// from disk blocks for a long time and health checks need replies in the meantime. Dropping the
/// future cancels the start while the node waits for other nodes, for example to join a cluster, or
/// for disk space.
async fn start_node(
    config: NodeConfig,
    tls: Option<Arc<Tls>>,
) -> anyhow::Result<Option<Arc<Node>>> {
    let runtime = Handle::current();
    let (_cancel, cancelled) = oneshot::channel::<()>();
    let (started, result) = oneshot::channel();
    let start = async move {
        let cache_bytes = config.storage.cache_mb << 20;
        let volume = Arc::new(DirVolume::open(&config.node.data_dir, cache_bytes)?);
        let transport =
            HttpTransport::new().context("cannot create the client for other members")?;
        if config.cluster.join && matches!(Identity::load(&*volume), Ok(None)) {
            service_manager::report_started("waiting to join the cluster");
        }
        let node = production::start(volume.clone(), config.settings(), transport.with_tls(tls));
        tokio::select! {
            // The node must not be polled after a cancellation: its timers end with the runtime.
            biased;
            _ = cancelled => Ok(None),
            node = node => match node {
                Ok(node) => Ok(Some(node)),
                Err(error) => {
                    volume.remove_if_unused();
                    Err(error.into())
                }
            },
        }
    };
    thread::Builder::new()
        .name("start".to_owned())
        .spawn(move || drop(started.send(runtime.block_on(start))))
        .context("cannot start a thread")?;
    result.await.context("the start was aborted")?
}

/// Runs a node until a signal or a fault stops it. SIGHUP reloads the configuration from `sources`.
///
/// # Errors
///
/// The node cannot start, or a fault stopped it. The process must then exit with an error code.
pub(crate) async fn run_node(mut config: NodeConfig, sources: Sources) -> anyhow::Result<()> {
    let mut signals = StopSignals::catch()?;
    let credentials = sources.credentials();
    let reloader = Reloader::new(sources, [&config.api.tls, &config.peer.tls])?;
    let [api_tls, peer_tls] = reloader.tls();
    let files = open_files::raise_limit();
    let files = open_files::for_node(files, config.api.max_connections, config.api.rest.max_feeds);
    let api_listener = bind(config.api.listen, "api.listen").await?;
    let peer_listener = bind(config.peer.listen, "peer.listen").await?;
    tracing::info!(
        name = config.node.name,
        version = env!("CARGO_PKG_VERSION"),
        data = %config.node.data_dir.display(),
        api = %config.api.listen,
        peer = %config.peer.listen,
        api_tls = api_tls.is_some(),
        peer_tls = peer_tls.is_some(),
        "starting"
    );
    if cfg!(feature = "sabotage") {
        tracing::warn!(
            "this build can inject known bugs; use it only for tests, never with real data"
        );
    }

    let (stop, stopping) = watch::channel(false);
    let stopped = |mut stopping: watch::Receiver<bool>| async move {
        // A dropped sender means stop, too.
        let _ = stopping.wait_for(|stop| *stop).await;
    };
    let limits = Limits {
        max_connections: files.clients,
        max_refusals: files.refused,
        ..config.api.limits()
    };
    let request_timeout = config.api.rest.request_timeout;
    let lifecycle = Lifecycle::new(&config.node.name, request_timeout);
    let running = Arc::<OnceLock<Weak<Node>>>::default();
    let (in_file, asked) = (config.api.rest.require_token, Arc::clone(&running));
    let (app, frames) = with_frames(App::new(lifecycle.clone()), move || {
        let registry = asked.get().and_then(Weak::upgrade).map(|node| node.read_views().registry());
        in_file || registry.is_some_and(|registry| cluster_settings::requires_token(&registry))
    });
    let api = serve::serve(api_listener, api_tls, app, limits, stopped(stopping), DRAIN);
    let mut api = spawn(api);

    let start = |config| start_node(config, peer_tls.clone());
    let node = tokio::select! {
        started = machines::start_with_current_secret(credentials.as_ref(), &mut config, start) => {
            started?
        }
        signal = signals.next() => {
            tracing::info!(signal, "stopping during the start");
            None
        }
    };
    let Some(node) = node else {
        lifecycle.stop();
        stop.send_replace(true);
        // Only error replies are in flight. The data directory is in the same state as after a
        // crash.
        let _ = tokio::time::timeout(START_DRAIN, api).await;
        return Ok(());
    };
    if let Some(credentials) = &credentials {
        last_membership::recall(&node, credentials);
        let following = last_membership::follow(Arc::downgrade(&node), credentials.clone());
        supervise(&node, "the record of the members", following);
    }
    running.get_or_init(|| Arc::downgrade(&node));
    let mut reloading = reloader.with_node(node.clone(), &config.cluster).start();
    let (_reloading, returned) = oneshot::channel::<()>();
    supervise(&node, "the reload of settings and certificates", async move {
        tokio::select! {
            _ = reloading.join_next() => {}
            _ = returned => {}
        }
    });
    node.allow_restarts(restart::prepare);
    let comparison = token_requirement::compare(Arc::downgrade(&node), in_file);
    supervise(&node, "the comparison of api.require_token", comparison);
    // Not supervised, because it ends once the store has a zone.
    drop(spawn(time_zone::adopt(Arc::downgrade(&node))));
    supervise(&node, "the update of the search index", node.maintain_search_index());
    supervise(&node, "the purge after erasures", auto_purge::run(Arc::downgrade(&node)));
    supervise(&node, "the choice of leaders", preferred_leaders::follow(Arc::downgrade(&node)));
    let backups = backups::Backups::start(&node, &config);

    let (peer_stop, peer_stopping) = watch::channel(false);
    let mut peers = spawn(serve::serve(
        peer_listener,
        peer_tls,
        peer_router(node.clone()),
        Limits { max_connections: files.members, essential: true, ..Limits::default() },
        stopped(peer_stopping),
        Duration::from_secs(1),
    ));
    let (end_feeds, feeds_ending) = watch::channel(false);
    let settings = config.api.settings(&config.cluster.members);
    let settings = pygmy_rest::Settings { max_feeds: files.feeds, ..settings };
    let mut app = pygmy_rest::app(node.clone(), settings, feeds_ending);
    let mut upkeep = JoinSet::new();
    if let Some(credentials) = credentials {
        app = machines::in_front_of(app, node.clone(), credentials.clone());
        upkeep.spawn(machines::run_member(node.clone(), credentials));
    }
    lifecycle.serve(app);
    service_manager::report_started("running");

    let mut established = spawn(production::establish(&node));
    let mut is_establishing = true;
    let delay = Duration::from_millis(config.api.shutdown_delay_ms);
    let mut stop_requested = pin!(signals.stop_after_delay(&lifecycle, delay));
    let fault = loop {
        tokio::select! {
            result = &mut established, if is_establishing => match result {
                Ok(Ok(())) => is_establishing = false,
                Ok(Err(error)) => break Some(error.to_string()),
                Err(error) => break Some(format!("bootstrap or join was aborted: {error}")),
            },
            reason = node.stopped() => break Some(reason),
            Some(ended) = upkeep.join_next() => break Some(match ended {
                Ok(error) => error.to_string(),
                Err(error) => format!("the renewal of the credentials was aborted: {error}"),
            }),
            ended = &mut api => break Some(format!("the API listener ended: {ended:?}")),
            ended = &mut peers => {
                break Some(format!("the listener for other members ended: {ended:?}"));
            }
            () = &mut stop_requested => break None,
        }
    };
    if let Some(fault) = fault {
        // The state in memory may be wrong, so no request is completed and nothing is written.
        bail!("{fault}");
    }
    // Subscribers of change feeds reconnect to another node before the listener closes.
    end_feeds.send_replace(true);
    production::transfer_leadership(&node).await;
    stop.send_replace(true);
    match api.await {
        Ok(Ok(())) => {}
        Ok(Err(error)) => tracing::warn!(%error, "closing the API listener failed"),
        Err(error) => tracing::warn!(%error, "closing the API listener failed"),
    }
    frames.end(DRAIN).await;
    backups.finish().await;
    node.stop().await;
    peer_stop.send_replace(true);
    if let Err(error) = peers.await {
        tracing::warn!(%error, "closing the listener for other members failed");
    }
    tracing::info!("stopped");
    Ok(())
}

/// Runs a facade until a signal stops it. SIGHUP reloads the configuration from `sources`.
///
/// # Errors
///
/// The facade cannot start, or its listener failed.
pub(crate) async fn run_facade(config: FacadeConfig, sources: Sources) -> anyhow::Result<()> {
    let mut signals = StopSignals::catch()?;
    let section = config.facade;
    // A pipe cannot be read a second time.
    let token_file = section.token_file.clone().filter(|file| file.is_file());
    let renewal = sources.credentials().map(|own| machines::run_facade(own, sources.seeds()));
    let _renewal = JoinSet::from_iter(renewal);
    let reloader = Reloader::new(sources, [&section.tls, &section.nodes_tls])?;
    let [tls, nodes_tls] = reloader.tls();
    let _reloading = reloader.start();
    let files = open_files::raise_limit();
    let files = open_files::for_facade(files, section.max_connections, section.max_feeds);
    let listener = bind(section.listen, "facade.listen").await?;
    tracing::info!(
        name = section.name,
        version = env!("CARGO_PKG_VERSION"),
        listen = %section.listen,
        seeds = ?section.seeds,
        tls = tls.is_some(),
        nodes_tls = nodes_tls.is_some(),
        "starting"
    );
    let limits =
        Limits { max_connections: files.clients, max_refusals: files.refused, ..section.limits() };
    let settings = pygmy_facade::Settings { max_feeds: files.feeds, ..section.settings() };
    let lifecycle = Lifecycle::new(&section.name, settings.deadline);
    let delay = Duration::from_millis(section.shutdown_delay_ms);
    let facade = pygmy_facade::Facade::start(settings, nodes_tls);
    lifecycle.serve(facade.app());
    service_manager::report_started("running");
    let token = token_file.zip(section.token.clone());
    let following = token.map(|(file, token)| facade_token::follow(facade.clone(), file, token));
    let _following = tokio::task::JoinSet::from_iter(following);
    let (stopping, app) = (facade.clone(), App::new(lifecycle.clone()));
    let stop = async move {
        signals.stop_after_delay(&lifecycle, delay).await;
        stopping.begin_shutdown();
    };
    let served = serve::serve(listener, tls, app, limits, stop, DRAIN).await;
    facade.shutdown();
    tracing::info!("stopped");
    served.context("the listener failed")
}

async fn bind(address: SocketAddr, key: &str) -> anyhow::Result<TcpListener> {
    let bound = TcpListener::bind(address).await.map_err(|error| match error.kind() {
        io::ErrorKind::AddrInUse => io::Error::new(
            error.kind(),
            "the address is in use; stop the other process or change the key",
        ),
        _ => error,
    });
    bound.with_context(|| format!("{key}: cannot listen on {address}"))
}

/// The signals that stop a server. The handlers are installed first, so that a signal during the
/// start is not lost.
struct StopSignals {
    terminate: Signal,
    interrupt: Signal,
    hang_up: Signal,
    /// On a terminal, SIGHUP means that the terminal was closed. Otherwise it requests a reload,
    /// which the [`Reloader`] handles.
    on_terminal: bool,
}

impl StopSignals {
    fn catch() -> anyhow::Result<Self> {
        let catch = |kind| signal(kind).context("cannot install a signal handler");
        Ok(Self {
            terminate: catch(SignalKind::terminate())?,
            interrupt: catch(SignalKind::interrupt())?,
            hang_up: catch(SignalKind::hangup())?,
            on_terminal: io::stderr().is_terminal(),
        })
    }

    /// Waits for a signal and returns its name.
    async fn next(&mut self) -> &'static str {
        loop {
            tokio::select! {
                _ = self.terminate.recv() => return "SIGTERM",
                _ = self.interrupt.recv() => return "SIGINT",
                _ = self.hang_up.recv() => {
                    if self.on_terminal {
                        return "SIGHUP";
                    }
                }
            }
        }
    }

    /// Waits for a signal, then fails `/readyz` and waits until load balancers have polled it. A
    /// second signal ends the delay.
    async fn stop_after_delay(&mut self, lifecycle: &Lifecycle, delay: Duration) {
        let signal = tokio::select! {
            signal = self.next() => signal,
            () = restart::requested() => "restart",
        };
        restart::forbid();
        let delay = if lifecycle.is_polled() { delay } else { Duration::ZERO };
        tracing::info!(signal, delay_ms = delay.as_millis(), "stopping");
        lifecycle.stop();
        tokio::select! {
            () = tokio::time::sleep(delay) => {}
            signal = self.next() => tracing::info!(signal, "ending the shutdown delay early"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thread_limit_is_reported() {
        check_threads(20, thread::Builder::new).unwrap();
        // No address space has room for this stack.
        let refused = check_threads(20, || thread::Builder::new().stack_size(1 << 60));
        let message = refused.unwrap_err().to_string();
        assert!(message.contains("0 of 20 threads") && message.contains("ulimit"), "{message}");
    }
}
