//! The node of a server: on tokio, with HTTP between the members.
//!
//! A crate that calls a generic function generates its code. These functions are not generic, so
//! that the Raft core is generated once, here, and not again in each program and test.

use std::{io::Read, sync::Arc, time::Duration};

use axum::Router;
use futures_util::future::BoxFuture;
use pygmy_storage::{
    disk::{Level, Volume},
    model::{Command, LogTimeMs},
};

use crate::{
    environment::Tokio,
    member::{Member, NodeId},
    member_change::{ChangeError, MemberChange},
    network::listener,
    node::{self, ClusterStatus, MemberPurge, RaiseError, Settings, StartError},
    peer::http::HttpTransport,
    proposal::{Reply, WriteError},
    restore::{self, Phase, RestoreError, Restored},
};

/// The node of a server.
pub type Node = node::Node<Tokio, HttpTransport>;

/// [`node::Node::start`].
#[inline(never)]
pub fn start(
    volume: Arc<dyn Volume>,
    settings: Settings,
    transport: HttpTransport,
) -> BoxFuture<'static, Result<Arc<Node>, StartError>> {
    Box::pin(Node::start(volume, settings, transport))
}

/// [`node::Node::establish`].
#[inline(never)]
pub fn establish(node: &Arc<Node>) -> BoxFuture<'static, Result<(), StartError>> {
    node.establish()
}

/// [`node::Node::write`], for the seldom writes of the servers themselves.
#[inline(never)]
pub fn write(
    node: &Node,
    command: Command,
    timeout: Duration,
) -> BoxFuture<'_, Result<Reply, WriteError>> {
    Box::pin(node.write(None, command, timeout))
}

/// [`node::Node::raise_level`].
#[inline(never)]
pub fn raise_level(
    node: &Node,
    level: Option<Level>,
    timeout: Duration,
) -> BoxFuture<'_, Result<Level, RaiseError>> {
    Box::pin(node.raise_level(level, timeout))
}

/// [`node::Node::cluster_status`].
#[inline(never)]
pub fn cluster_status(node: &Node) -> BoxFuture<'_, ClusterStatus> {
    Box::pin(node.cluster_status())
}

/// [`node::Node::purge_status`].
#[inline(never)]
pub fn purge_status(node: &Node) -> BoxFuture<'_, Vec<MemberPurge>> {
    Box::pin(node.purge_status())
}

/// [`node::Node::change_member`].
#[inline(never)]
pub fn change_member<'a>(
    node: &'a Node,
    change: &'a MemberChange,
    timeout: Duration,
) -> BoxFuture<'a, Result<(), ChangeError>> {
    Box::pin(node.change_member(change, timeout))
}

/// [`node::Node::transfer_leadership`].
#[inline(never)]
pub fn transfer_leadership(node: &Node) -> BoxFuture<'_, ()> {
    Box::pin(node.transfer_leadership())
}

/// [`listener::router`].
#[inline(never)]
pub fn peer_router(node: Arc<Node>) -> Router {
    listener::router(node)
}

/// [`restore::restore`].
#[inline(never)]
pub fn restore(
    volume: &Arc<dyn Volume>,
    member: (NodeId, Member),
    now_ms: LogTimeMs,
    open: &mut dyn FnMut() -> pygmy_storage::Result<Box<dyn Read>>,
    progress: &mut dyn FnMut(Phase),
) -> Result<Restored, RestoreError> {
    restore::restore::<Tokio>(volume, member, now_ms, open, progress)
}
