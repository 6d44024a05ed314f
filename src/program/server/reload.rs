//! Applies changed settings to a running server: on SIGHUP, and when certificate files change.
//!
//! A reload first checks everything and then applies it, so that a mistake changes nothing.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use anyhow::{Context, Result, anyhow};
use jiff::Timestamp;
use pygmy_base::task::spawn_blocking;
use pygmy_http::tls::{Tls, TlsFiles};
use pygmy_raft::{environment::Tokio, log_throttle::LogThrottle, production::Node};
use tokio::{
    signal::unix::{Signal, SignalKind, signal},
    task::JoinSet,
};

use crate::{
    config::{ClusterSection, FacadeConfig, NodeConfig, Secret, Sources},
    logging,
};

/// The interval at which certificate files are compared with the loaded ones.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// The keys that a reload applies, besides those of certificates.
const RELOADED: [&str; 4] =
    ["log.filter", "cluster.secret", "cluster.secret_file", "cluster.accepted_secrets_file"];

type RunningNode = Arc<Node>;

/// The parts of a server that a reload changes.
pub(crate) struct Reloader {
    /// `None` if the file cannot be read a second time.
    sources: Option<Sources>,
    /// The values at the start, by key.
    started_with: BTreeMap<String, String>,
    /// TLS towards clients and towards members.
    tls: [Option<Arc<Tls>>; 2],
    /// For each of them: why its changed files are refused, and in how many polls in a row.
    refused: [(String, u32); 2],
    /// `None` in a facade.
    node: Option<RunningNode>,
    hang_up: Signal,
    warnings: LogThrottle<Tokio>,
}

impl Reloader {
    /// Loads the certificates towards clients and towards members. A SIGHUP from now on is handled
    /// after [`Self::start`].
    pub(crate) fn new(sources: Sources, files: [&Option<TlsFiles>; 2]) -> Result<Self> {
        let sources =
            Some(sources).filter(|all| all.file.as_ref().is_none_or(|file| file.is_file()));
        Ok(Self {
            started_with: sources.as_ref().map(Sources::values).transpose()?.unwrap_or_default(),
            sources,
            tls: [Tls::open(files[0].as_ref())?, Tls::open(files[1].as_ref())?],
            refused: Default::default(),
            node: None,
            hang_up: signal(SignalKind::hangup()).context("cannot install a signal handler")?,
            warnings: LogThrottle::default(),
        })
    }

    /// TLS towards clients and towards members.
    pub(crate) fn tls(&self) -> [Option<Arc<Tls>>; 2] {
        self.tls.clone()
    }

    /// Sets the secrets of a node, now and with each reload.
    pub(crate) fn with_node(self, node: RunningNode, cluster: &ClusterSection) -> Self {
        set_secrets(&node, cluster);
        Self { node: Some(node), ..self }
    }

    /// Runs until the returned set is dropped.
    pub(crate) fn start(mut self) -> JoinSet<()> {
        let has_tls = self.tls.iter().any(Option::is_some);
        let run = async move {
            loop {
                self.warn_of_expiry();
                let step: fn(&mut Self) = tokio::select! {
                    Some(()) = self.hang_up.recv() => Self::on_signal,
                    () = tokio::time::sleep(POLL_INTERVAL), if has_tls => Self::poll_files,
                    else => return,
                };
                // The files may be on a slow disk.
                let stepped = spawn_blocking(move || {
                    step(&mut self);
                    self
                });
                let Ok(reloader) = stepped.await else { return };
                self = reloader;
            }
        };
        JoinSet::from_iter([run])
    }

    fn on_signal(&mut self) {
        let Some(sources) = &self.sources else {
            tracing::info!("ignoring SIGHUP: the configuration cannot be read again");
            return;
        };
        if let Err(error) = self.reload(sources) {
            let error = error.to_string().replace('\n', "; ");
            tracing::error!(
                %error,
                "the reload failed and changed nothing; correct the mistake and send SIGHUP again"
            );
        }
    }

    fn reload(&self, sources: &Sources) -> Result<()> {
        let (log, files, cluster) = if self.node.is_some() {
            // Only a single node runs without a file.
            let config = match sources.file {
                Some(_) => NodeConfig::load(sources)?,
                None => NodeConfig::load_single(sources)?,
            };
            (config.log, [config.api.tls, config.peer.tls], Some(config.cluster))
        } else {
            let config = FacadeConfig::load(sources)?;
            (config.log, [config.facade.tls, config.facade.nodes_tls], None)
        };
        let values = sources.values()?;
        let (mut applied, mut certificates) = (RELOADED.to_vec(), Vec::new());
        // Turning TLS on or off needs a restart.
        for pair in self.tls.iter().zip(&files) {
            if let (Some(tls), Some(files)) = pair {
                certificates.push((tls, files.load()?));
                applied.extend(files.settings());
            }
        }
        logging::set_filter(&log.filter).map_err(|error| anyhow!(error))?;

        // Nothing fails from here on.
        for (tls, loaded) in certificates {
            tls.replace(loaded);
        }
        if let (Some(node), Some(cluster)) = (&self.node, &cluster) {
            set_secrets(node, cluster);
        }
        let keys: BTreeSet<&str> =
            values.keys().chain(self.started_with.keys()).map(String::as_str).collect();
        let changed =
            keys.into_iter().filter(|key| values.get(*key) != self.started_with.get(*key));
        let pending: Vec<&str> = changed.filter(|key| !applied.contains(key)).collect();
        if !pending.is_empty() {
            let keys = pending.join(", ");
            tracing::warn!(%keys, "these changed keys need a restart");
        }
        let accepted_secrets = cluster.map(|cluster| cluster.accepted_secrets.len());
        tracing::info!(
            filter = log.filter,
            accepted_secrets,
            "reloaded the configuration on SIGHUP"
        );
        Ok(())
    }

    fn poll_files(&mut self) {
        for (tls, (reason, polls)) in self.tls.iter().zip(&mut self.refused) {
            let Some(Err(error)) = tls.as_deref().map(load_if_changed) else {
                *polls = 0;
                continue;
            };
            let error = error.to_string();
            *polls = if error == *reason { polls.saturating_add(1) } else { 1 };
            // Not at the first poll, which may fall between the writes of certificate and key.
            if *polls == 2 {
                tracing::error!(
                    %error,
                    "changed certificates are refused; the old ones stay"
                );
            }
            *reason = error;
        }
    }

    fn warn_of_expiry(&self) {
        let all = self.tls.iter().flatten();
        for warning in all.flat_map(|tls| tls.current().expiry_warnings(Timestamp::now())) {
            match &self.node {
                Some(node) => node.warn(format!("{}: {warning}", node.name())),
                None if self.warnings.due(&warning).is_some() => {
                    tracing::warn!("{warning}")
                }
                None => {}
            }
        }
    }
}

fn load_if_changed(tls: &Tls) -> Result<()> {
    let current = tls.current();
    if current.files.digest()? != current.digest {
        tls.replace(current.files.load()?);
        let keys = current.files.settings().join(", ");
        tracing::info!(%keys, "loaded changed certificates");
    }
    Ok(())
}

fn set_secrets(node: &RunningNode, cluster: &ClusterSection) {
    // An editor may have put a byte order mark into the file of some members. It is not removed,
    // because members of earlier versions know the secret only with it.
    let own = cluster.secret.expose();
    let twin = own.strip_prefix('\u{feff}').map_or_else(|| format!("\u{feff}{own}"), str::to_owned);
    node.set_secrets(own, cluster.accepted_secrets.iter().map(Secret::expose).chain([&*twin]));
}
