//! The node of a server: on tokio, with HTTP between the members.
//!
//! A crate that calls a generic function generates its code. These functions are not generic, so
//! that the Raft core is generated once, here, and not again in each program and test.

use std::{io::Read, sync::Arc};

use axum::Router;
use futures_util::future::BoxFuture;
use pygmy_storage::{disk::Volume, model::LogTimeMs};

use crate::{
    environment::Tokio,
    member::{Member, NodeId},
    network::listener,
    node::{self, Settings, StartError},
    peer::http::HttpTransport,
    restore::{Phase, RestoreError, Restored, restore_corrected},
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

/// [`listener::router`].
#[inline(never)]
pub fn peer_router(node: Arc<Node>) -> Router {
    listener::router(node)
}

/// [`restore_corrected`].
#[inline(never)]
pub fn restore(
    volume: &Arc<dyn Volume>,
    member: (NodeId, Member),
    now_ms: LogTimeMs,
    open: &mut dyn FnMut() -> pygmy_storage::Result<Box<dyn Read>>,
    progress: &mut dyn FnMut(Phase),
) -> Result<Restored, RestoreError> {
    restore_corrected::<Tokio>(volume, member, now_ms, open, progress)
}
