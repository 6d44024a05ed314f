//! A Pygmy cluster: three nodes with the default configuration, and a facade.

use pygmy_client::{api::FeatureLevel, request::RaiseLevel};
use std::{path::Path, time::Duration};

use anyhow::Result;
use pygmy_bench::Store;
use pygmy_chaos::cluster::{Cluster, ClusterSpec, Facade, Storage};

use crate::process::START_TIMEOUT;

const NODES: usize = 3;

/// A running cluster with its facade.
#[derive(Debug)]
pub(crate) struct PygmyCluster {
    // Declared first, so that it ends before the nodes.
    facade: Facade,
    cluster: Cluster,
    pub(crate) direct: Store,
    pub(crate) any_node: Store,
    pub(crate) through_facade: Store,
}

impl PygmyCluster {
    pub(crate) async fn start(program: &Path, directory: &Path, timeout: Duration) -> Result<Self> {
        let cluster = Cluster::start(&ClusterSpec {
            program: program.to_owned(),
            nodes: NODES,
            parent: Some(directory.to_owned()),
            storage: Storage::Default,
            environment: Vec::new(),
        })
        .await?;
        let facade = Facade::start_with(&cluster, "facade", program.canonicalize()?, vec![], "")?;
        facade.await_serving(START_TIMEOUT).await?;
        let [seed, url] = [cluster.api(0), facade.address()].map(|api| format!("http://{api}"));
        // A new cluster has its highest feature level already, unless a member was late.
        let client = pygmy_client::Client::new(&seed)?;
        client.execute(RaiseLevel::new(&FeatureLevel::new(None))).await?;
        // The single operations ship nothing, like those of the other stores.
        let policy = pygmy_client::api::StockPolicy::new(false);
        client.execute(pygmy_client::request::PutStockPolicy::new(&policy)).await?;
        let direct = Store::direct(&seed, timeout).await?;
        let any_node = Store::direct(&seed, timeout).await?.spread_writes();
        let through_facade = Store::at(&url, timeout).await?;
        Ok(Self { facade, cluster, direct, any_node, through_facade })
    }

    pub(crate) async fn stop(self) -> Result<()> {
        let Self { facade, cluster, .. } = self;
        facade.process().terminate();
        facade.process().exited().await?;
        cluster.stop().await
    }
}
