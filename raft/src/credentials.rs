//! What a node sends to identify itself to its peers: its ids, and a proof of the cluster secret.

use std::sync::{Arc, PoisonError, RwLock};

use pygmy_storage::disk::Level;

use crate::member::{ClusterId, NodeId};

/// The identity of a node, as its calls carry it.
#[derive(Debug)]
pub struct Credentials {
    node_id: NodeId,
    cluster: RwLock<Option<ClusterId>>,
    /// The proof that calls carry, and the further ones that are accepted.
    proofs: RwLock<(SecretProof, Vec<SecretProof>)>,
    level: Level,
}

impl Credentials {
    /// Credentials of a node. `cluster` is `None` until the node joins one; `level` is the highest
    /// feature level that the node supports.
    pub fn new(
        node_id: NodeId,
        cluster: Option<ClusterId>,
        proof: SecretProof,
        level: Level,
    ) -> Arc<Self> {
        let proofs = RwLock::new((proof, Vec::new()));
        Arc::new(Self { node_id, cluster: RwLock::new(cluster), proofs, level })
    }

    /// The node id.
    pub fn node_id(&self) -> NodeId {
        self.node_id
    }

    /// The cluster that the node belongs to, if any.
    pub fn cluster(&self) -> Option<ClusterId> {
        *self.cluster.read().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn set_cluster(&self, cluster: ClusterId) {
        *self.cluster.write().unwrap_or_else(PoisonError::into_inner) = Some(cluster);
    }

    /// The proof of the secret.
    pub fn proof(&self) -> SecretProof {
        self.proofs.read().unwrap_or_else(PoisonError::into_inner).0
    }

    /// Whether a caller's proof is valid. Hashes are compared in constant time.
    pub(crate) fn accepts(&self, proof: SecretProof) -> bool {
        let (sent, accepted) = &*self.proofs.read().unwrap_or_else(PoisonError::into_inner);
        proof == *sent || accepted.contains(&proof)
    }

    pub(crate) fn set_proofs(&self, sent: SecretProof, accepted: Vec<SecretProof>) {
        *self.proofs.write().unwrap_or_else(PoisonError::into_inner) = (sent, accepted);
    }

    /// The header of a call to a member.
    pub fn header(&self, target: NodeId) -> CallHeader {
        let Self { node_id: from, level, .. } = *self;
        CallHeader { cluster: self.cluster(), from, target, proof: self.proof(), level }
    }
}

/// The header of a peer call. The receiver checks it before it decodes the body.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CallHeader {
    /// The cluster that the caller belongs to; `None` while it belongs to none.
    pub cluster: Option<ClusterId>,
    /// The caller.
    pub from: NodeId,
    /// The node that the caller expects at this address; 0 for any.
    pub target: NodeId,
    /// Proof of the cluster secret.
    pub proof: SecretProof,
    /// The highest feature level that the caller supports. The reply is encoded in a form of that
    /// level.
    pub level: Level,
}

/// A hash that stands for the cluster secret on the wire, so that the secret itself never leaves
/// the process.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct SecretProof(blake3::Hash);

impl SecretProof {
    /// Hashes the secret together with the cluster's name, so that two clusters with the same
    /// secret do not accept each other either.
    pub fn new(cluster_name: &str, secret: &str) -> Self {
        let mut hasher = blake3::Hasher::new_derive_key("pygmy peer secret proof");
        hasher.update(&(cluster_name.len() as u64).to_le_bytes());
        hasher.update(cluster_name.as_bytes());
        hasher.update(secret.as_bytes());
        Self(hasher.finalize())
    }

    /// Reads the form that [`to_hex`](Self::to_hex) writes.
    pub fn from_hex(text: &str) -> Option<Self> {
        blake3::Hash::from_hex(text).ok().map(Self)
    }

    /// The form for an HTTP header.
    pub fn to_hex(self) -> String {
        self.0.to_hex().to_string()
    }
}

impl std::fmt::Debug for SecretProof {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("SecretProof(hidden)")
    }
}
