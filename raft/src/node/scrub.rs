//! Checks the snapshot and the packed history in the background.

use std::sync::{Arc, Weak};

use super::Node;
use crate::{
    environment::Environment,
    network::{Transport, client::snapshot::SnapshotTransfers},
};

/// The state of a node's checks.
pub(super) struct Scrub<E: Environment> {
    transfers: Arc<SnapshotTransfers<E>>,
}

impl<E: Environment> Scrub<E> {
    pub(super) fn new(transfers: Arc<SnapshotTransfers<E>>) -> Self {
        Self { transfers }
    }
}

/// Runs until the node is dropped or stops.
pub(super) async fn run<E: Environment, T: Transport>(_node: Weak<Node<E, T>>) {}
