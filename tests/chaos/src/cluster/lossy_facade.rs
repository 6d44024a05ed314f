//! A facade whose connections to the nodes go through relays that can lose answers.
//!
//! `LD_PRELOAD` redirects its connections, as those between the members: see
//! [`proxy`](super::proxy).

use std::{
    ffi::OsString,
    io,
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};
use pygmy_harness::ports::free_ports;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    sync::watch,
    task::JoinSet,
};

use super::{Cluster, Controls, Facade};

/// The most bytes that a relay forwards at once.
const BUFFER_BYTES: usize = 64 << 10;

/// The state of all relays.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Relaying {
    /// Both directions work.
    Everything,
    /// Requests arrive. A connection is closed in place of its next answer.
    RequestsOnly,
    /// All connections are closed, also new ones.
    Nothing,
}

/// The facade and its relays. Dropping it ends both.
#[derive(Debug)]
pub struct LossyFacade {
    facade: Facade,
    relaying: watch::Sender<Relaying>,
    _relays: JoinSet<()>,
}

impl LossyFacade {
    /// `library` is the one for `LD_PRELOAD`.
    pub(super) async fn start(
        cluster: &Cluster,
        program: PathBuf,
        library: &Path,
        mut environment: Vec<(OsString, OsString)>,
    ) -> Result<Self> {
        let relaying = watch::Sender::new(Relaying::Everything);
        let (mut relays, mut redirects) = (JoinSet::new(), Vec::new());
        for (target, port) in cluster.apis().iter().zip(free_ports(cluster.len())?) {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await;
            let listener = listener.context("cannot start a relay")?;
            relays.spawn(accept(listener, *target, relaying.subscribe()));
            redirects.push(format!("{}={port}", target.port()));
        }
        let controls = Controls::new(library, cluster.directory(), Some(redirects.join(",")))?;
        environment.extend_from_slice(controls.environment());
        let facade = Facade::start(cluster, "facade", program, environment)?;
        Ok(Self { facade, relaying, _relays: relays })
    }

    /// The facade.
    pub fn facade(&self) -> &Facade {
        &self.facade
    }

    /// Changes the state of all relays.
    pub fn relay(&self, relaying: Relaying) {
        self.relaying.send_replace(relaying);
    }
}

async fn accept(listener: TcpListener, target: SocketAddr, relaying: watch::Receiver<Relaying>) {
    while let Ok((facade, _)) = listener.accept().await {
        // An error closes both connections.
        tokio::spawn(relay(facade, target, relaying.clone()));
    }
}

async fn relay(
    mut facade: TcpStream,
    target: SocketAddr,
    relaying: watch::Receiver<Relaying>,
) -> io::Result<()> {
    let mut node = TcpStream::connect(target).await?;
    facade.set_nodelay(true)?;
    node.set_nodelay(true)?;
    let ((mut requests, mut to_facade), (mut answers, mut to_node)) =
        (facade.split(), node.split());
    let forward_answers = async {
        let mut buffer = vec![0; BUFFER_BYTES];
        loop {
            let count = answers.read(&mut buffer).await?;
            if count == 0 || *relaying.borrow() != Relaying::Everything {
                return Ok(());
            }
            to_facade.write_all(&buffer[..count]).await?;
        }
    };
    let mut changes = relaying.clone();
    tokio::select! {
        biased;
        _ = changes.wait_for(|relaying| *relaying == Relaying::Nothing) => Ok(()),
        ended = tokio::io::copy(&mut requests, &mut to_node) => ended.map(drop),
        ended = forward_answers => ended,
    }
}
