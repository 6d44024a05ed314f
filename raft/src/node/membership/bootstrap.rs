//! Bootstraps a cluster, once, and joins a new node to an existing one.
//!
//! The member with the lowest id in the configuration bootstraps the cluster. It waits until every
//! other member answers and belongs to no cluster, generates the cluster's id, lets each member
//! store it, and only then initializes Raft. From then on, a node with an empty directory cannot be
//! mistaken for a member: without a cluster id it gets no vote requests and no entries.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Weak},
    time::Duration,
};

use futures_util::future::BoxFuture;
use openraft::type_config::{TypeConfigExt, alias::InstantOf};
use pygmy_storage::disk::Level;

use crate::{
    credentials::{Credentials, SecretProof},
    environment::Environment,
    identity::Identity,
    member::{ClusterId, Member, NodeId},
    node::{Node, Settings, start_error::StartError},
    peer::{
        CallError, Refusal, Transport,
        call::{call, unexpected},
        wire::{HelloReply, MembershipError, PeerRequest, PeerResponse},
    },
    types::TypeConfig,
};

const CALL_TIMEOUT: Duration = Duration::from_secs(2);
const JOIN_TIMEOUT: Duration = Duration::from_secs(10);
const BOOTSTRAP_RETRY: Duration = Duration::from_millis(100);
const JOIN_RETRY: Duration = Duration::from_millis(500);
/// The interval of log messages while a node waits.
const LOG_INTERVAL: Duration = Duration::from_secs(5);

impl<E: Environment, T: Transport> Node<E, T> {
    /// Makes this node a member of a cluster, unless it belongs to one. Returns its cluster.
    pub(in crate::node) async fn adopt(&self, cluster: ClusterId) -> Result<ClusterId, Refusal> {
        if let Some(own) = self.credentials.cluster() {
            return Ok(own);
        }
        let identity = Identity {
            name: self.name().to_owned(),
            node_id: self.id(),
            cluster,
            level: Level::FIRST,
        };
        let volume = self.volume.clone();
        let store = move || identity.store(&*volume);
        E::offload(store).await.map_err(|e| Refusal::Stopped(e.to_string()))?;
        self.credentials.set_cluster(cluster);
        tracing::info!(%cluster, "this node now belongs to a cluster");
        Ok(cluster)
    }

    async fn call_hello(&self, id: NodeId, member: &Member) -> Result<HelloReply, CallError> {
        // Without a cluster id, because members of other clusters would refuse the call.
        let anonymous =
            Credentials::new(self.id(), None, self.credentials.proof(), self.settings.level);
        let request = PeerRequest::<E>::Hello;
        let reply =
            call(&self.transport, &anonymous, id, &member.peer, &request, CALL_TIMEOUT).await?;
        match reply {
            PeerResponse::Hello(hello) => Ok(hello),
            _ => Err(unexpected(&member.peer)),
        }
    }

    async fn call_adopt(&self, id: NodeId, member: &Member, cluster: ClusterId) -> bool {
        let request = PeerRequest::<E>::Adopt(cluster);
        let Self { transport, credentials, .. } = self;
        match call(transport, credentials, id, &member.peer, &request, CALL_TIMEOUT).await {
            Ok(PeerResponse::Adopt(adopted)) => adopted == cluster,
            Ok(_) => false,
            Err(error) => {
                tracing::warn!(%error, "a member did not store the cluster's id; retrying");
                false
            }
        }
    }
}

/// Bootstraps the cluster, or waits until another member has done so.
///
/// Errors: this node must not take part in the cluster.
pub(in crate::node) async fn run<E: Environment, T: Transport>(
    node: Weak<Node<E, T>>,
) -> Result<(), StartError> {
    let mut logged_at: Option<InstantOf<TypeConfig<E>>> = None;
    loop {
        let Some(node) = node.upgrade() else { return Ok(()) };
        // A node that joins gets its log from the leader.
        if !node.log.is_pristine() || node.is_draining() || node.settings.join {
            return Ok(());
        }
        let obstacles = try_bootstrap(&node).await?;
        if obstacles.is_empty() {
            return Ok(());
        }
        let now = TypeConfig::<E>::now();
        if logged_at.is_none_or(|at| now - at >= LOG_INTERVAL) {
            tracing::info!("waiting to bootstrap the cluster: {}", obstacles.join("; "));
            logged_at = Some(now);
        }
        drop(node);
        TypeConfig::<E>::sleep(BOOTSTRAP_RETRY).await;
    }
}

/// Tries to bootstrap the cluster. Returns the obstacles; there are none on success.
async fn try_bootstrap<E: Environment, T: Transport>(
    node: &Arc<Node<E, T>>,
) -> Result<Vec<String>, StartError> {
    let members = node.settings.bootstrap.clone();
    let others: Vec<(NodeId, Member)> =
        members.iter().filter(|(id, _)| *id != node.id()).cloned().collect();
    let mut calls: Vec<BoxFuture<'_, _>> = Vec::with_capacity(others.len());
    for (id, member) in &others {
        calls.push(Box::pin(node.call_hello(*id, member)));
    }
    let replies = futures_util::future::join_all(calls).await;

    let own = node.credentials.cluster();
    let mut obstacles = Vec::new();
    for ((_, member), reply) in others.iter().zip(replies) {
        match reply {
            Ok(hello) if hello.formed && own.is_none() => {
                return Err(StartError::DataGone {
                    location: node.volume.location(),
                    name: node.name().to_owned(),
                    cluster: hello.cluster.map_or_else(String::new, |id| id.to_string()),
                });
            }
            Ok(hello) if hello.cluster.is_some() && hello.cluster != own && own.is_some() => {
                return Err(StartError::OtherCluster { name: member.name.clone() });
            }
            Ok(_) => {}
            Err(error) => obstacles.push(format!("{} at {}: {error}", member.name, member.peer)),
        }
    }
    let lowest = members.iter().map(|(id, _)| *id).min();
    if lowest != Some(node.id()) {
        obstacles.push("the member with the lowest id bootstraps the cluster".to_owned());
        return Ok(obstacles);
    }
    if !obstacles.is_empty() {
        return Ok(obstacles);
    }
    let cluster = match own {
        Some(cluster) => cluster, // Generated by an earlier attempt that was interrupted.
        None => {
            let generated = ClusterId(E::random_bytes());
            node.adopt(generated).await.map_err(|e| StartError::Refused(e.to_string()))?
        }
    };
    for (id, member) in &others {
        if !node.call_adopt(*id, member, cluster).await {
            return Ok(vec![format!("{} does not belong to the cluster yet", member.name)]);
        }
    }
    node.admitted().await.map_err(|refusal| StartError::Refused(refusal.to_string()))?;
    let count = members.len();
    let nodes: BTreeMap<NodeId, Arc<Member>> =
        members.into_iter().map(|(id, member)| (id, member.into())).collect();
    // Boxed with its own handle: the compiler cannot prove the nested future `Send` otherwise.
    let raft = node.raft.clone();
    let initialize: BoxFuture<'static, _> = Box::pin(async move { raft.initialize(nodes).await });
    match initialize.await {
        Ok(()) => tracing::info!(%cluster, members = count, "bootstrapped the cluster"),
        // An earlier attempt initialized Raft, or the log has got entries from another member.
        Err(error) => tracing::info!(%error, "the cluster was already bootstrapped"),
    }
    Ok(Vec::new())
}

/// Joins an existing cluster as a learner, before Raft is started. Retries until it succeeds or is
/// refused for good. Returns the ids of the cluster and of this node.
pub(in crate::node) async fn join<E: Environment, T: Transport>(
    settings: Settings,
    transport: T,
) -> Result<(ClusterId, NodeId), StartError> {
    let proof = SecretProof::new(&settings.cluster_name, &settings.secret);
    let anonymous = Credentials::new(0, None, proof, settings.level);
    let mut logged_at: Option<InstantOf<TypeConfig<E>>> = None;
    loop {
        let mut reasons = Vec::new();
        let (mut refusal, mut is_accepted) = (None, false);
        // Every hint is followed: a member that lags may name a former leader or a former address.
        let configured = settings.bootstrap.iter().rev().map(|(_, member)| member.peer.clone());
        let mut next: Vec<String> = configured.collect();
        let mut called = BTreeSet::from([settings.member.peer.clone()]);
        while let Some(address) = &next.pop() {
            if !called.insert(address.clone()) {
                continue;
            }
            let request = PeerRequest::<E>::Join(settings.member.clone());
            let reply = call(&transport, &anonymous, 0, address, &request, JOIN_TIMEOUT).await;
            is_accepted |= reply.is_ok();
            match reply {
                Ok(PeerResponse::Join(Ok(ids))) => return Ok(ids),
                Ok(PeerResponse::Join(Err(MembershipError::NotLeader(hint)))) => {
                    reasons.push(match &hint.leader {
                        Some((_, member)) => format!("{address}: its leader is {}", member.name),
                        None => format!("{address}: no member leads; start a majority of them"),
                    });
                    next.extend(hint.leader.map(|(_, member)| member.peer));
                }
                Ok(PeerResponse::Join(Err(error @ MembershipError::Failed(_)))) => {
                    reasons.push(format!("{address}: {error}"));
                }
                Ok(PeerResponse::Join(Err(MembershipError::NameInUse(reason)))) => {
                    return Err(StartError::NameInUse(reason));
                }
                Ok(_) => reasons.push(unexpected(address).to_string()),
                Err(error @ CallError::Refused { refusal: Refusal::WrongSecret, .. }) => {
                    reasons.push(error.to_string());
                    refusal = Some(error.to_string());
                }
                Err(error) => reasons.push(error.to_string()),
            }
        }
        // If another member accepts the secret, the refusing one has missed a rotation.
        if let Some(refusal) = refusal.filter(|_| !is_accepted) {
            return Err(StartError::Refused(refusal));
        }
        let now = TypeConfig::<E>::now();
        if logged_at.is_none_or(|at| now - at >= LOG_INTERVAL) {
            tracing::info!("waiting to join the cluster: {}", reasons.join("; "));
            logged_at = Some(now);
        }
        TypeConfig::<E>::sleep(JOIN_RETRY).await;
    }
}
