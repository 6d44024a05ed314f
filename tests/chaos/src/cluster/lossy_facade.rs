//! A facade whose connections to the nodes go through proxies that can lose answers.
//!
//! `LD_PRELOAD` redirects its connections, as those between the members: see
//! [`proxy`](super::proxy).

use std::{
    ffi::OsString,
    path::{Path, PathBuf},
};

use anyhow::Result;
use pygmy_harness::ports::free_ports;
use tokio::{sync::watch, task::JoinSet};

use super::{
    Cluster, Controls, Facade,
    proxy::{Direction, Proxy, Relaying},
};

/// The facade and its proxies. Dropping it ends both.
#[derive(Debug)]
pub struct LossyFacade {
    facade: Facade,
    replies: watch::Sender<Direction>,
    _proxies: JoinSet<()>,
}

impl LossyFacade {
    /// `library` is the one for `LD_PRELOAD`.
    pub(super) async fn start(
        cluster: &Cluster,
        program: PathBuf,
        library: &Path,
        mut environment: Vec<(OsString, OsString)>,
    ) -> Result<Self> {
        let [requests, replies] = [Direction::default(); 2].map(watch::Sender::new);
        let (mut proxies, mut redirects) = (JoinSet::new(), Vec::new());
        for (target, port) in cluster.apis().iter().zip(free_ports(cluster.len())?) {
            proxies.spawn(Proxy::new(port, *target, &requests, &replies).serve());
            redirects.push(format!("{}={port}", target.port()));
        }
        let controls = Controls::new(library, cluster.directory(), Some(redirects.join(",")))?;
        environment.extend_from_slice(controls.environment());
        let facade = Facade::start(cluster, "facade", program, environment)?;
        Ok(Self { facade, replies, _proxies: proxies })
    }

    /// The facade.
    pub fn facade(&self) -> &Facade {
        &self.facade
    }

    /// Changes the state of all proxies.
    pub fn relay(&self, relaying: Relaying) {
        self.replies.send_modify(|replies| replies.relaying = relaying);
    }
}
