//! Requests the status of a cluster for a process that knows its secret and is no member yet.

use std::time::Duration;

use pygmy_storage::disk::Level;

use super::{
    CallError,
    call::{call, unexpected},
    http::HttpTransport,
    wire::{LeaderStatus, PeerRequest, PeerResponse},
};
use crate::{
    credentials::{Credentials, SecretProof},
    environment::Tokio,
    member::{ClusterId, NodeId},
};

const CALL_TIMEOUT: Duration = Duration::from_secs(5);

/// A client of the peer listeners of one cluster.
#[derive(Debug)]
pub struct Inquiry {
    transport: HttpTransport,
    proof: SecretProof,
    seed: String,
    /// The member that has answered as the leader, or was named as such.
    leader: Option<(ClusterId, NodeId, String)>,
}

impl Inquiry {
    /// `seed` is the peer address of any member.
    pub fn new(transport: HttpTransport, proof: SecretProof, seed: &str) -> Self {
        Self { transport, proof, seed: seed.to_owned(), leader: None }
    }

    /// The status from the leader. `None` if the called member does not lead: the next call goes
    /// to the leader that it has named, or to the seed.
    pub async fn status(&mut self) -> Result<Option<LeaderStatus>, CallError> {
        let (cluster, id, address) = match self.leader.take() {
            Some(leader) => leader,
            None => match self.call(None, 0, &self.seed, PeerRequest::Hello).await? {
                PeerResponse::Hello(hello) => match hello.cluster {
                    Some(cluster) => (cluster, hello.node_id, self.seed.clone()),
                    None => return Ok(None),
                },
                _ => return Err(unexpected(&self.seed)),
            },
        };
        match self.call(Some(cluster), id, &address, PeerRequest::Status).await? {
            PeerResponse::Status(Ok(status)) => {
                self.leader = Some((cluster, id, address));
                Ok(Some(status))
            }
            PeerResponse::Status(Err(hint)) => {
                self.leader = hint.leader.map(|(id, member)| (cluster, id, member.peer));
                Ok(None)
            }
            _ => Err(unexpected(&address)),
        }
    }

    /// Whether a member answers at its peer address.
    pub async fn is_up(&self, id: NodeId, address: &str) -> bool {
        self.call(None, id, address, PeerRequest::Hello).await.is_ok()
    }

    async fn call(
        &self,
        cluster: Option<ClusterId>,
        id: NodeId,
        address: &str,
        request: PeerRequest<Tokio>,
    ) -> Result<PeerResponse<Tokio>, CallError> {
        let anonymous = Credentials::new(0, cluster, self.proof, Level::LATEST);
        call(&self.transport, &anonymous, id, address, &request, CALL_TIMEOUT).await
    }
}
