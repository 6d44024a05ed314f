//! The cluster.

use crate::{
    Client, ClientError,
    api::{Cluster, Verification},
};

impl Client {
    /// The members of the cluster, as the replying node knows them.
    pub async fn cluster(&self) -> Result<Cluster, ClientError> {
        self.read_default(self.path(&["v1", "cluster"])).await
    }

    /// Lets the replying node verify its own state.
    pub async fn verify(&self) -> Result<Verification, ClientError> {
        self.read_default(self.path(&["v1", "verify"])).await
    }
}
