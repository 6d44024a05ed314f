//! The leader books the sales of SKUs that were unknown, once items have these SKUs.

use std::{collections::BTreeSet, sync::Weak, time::Duration};

use openraft::type_config::TypeConfigExt;
use pygmy_storage::{
    model::{Command, OrderId, Outcome},
    state::State,
};

use crate::{
    environment::Environment,
    node::{Node, after},
    peer::Transport,
    types::TypeConfig,
};

const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// The time after which refused orders are tried again.
const RETRY_INTERVAL: Duration = Duration::from_secs(600);
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs until the node is dropped or its Raft core has stopped.
pub(super) async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    let (mut refused, mut cleared_at) = (BTreeSet::new(), TypeConfig::<E>::now());
    while let Some(node) = after(&node, CHECK_INTERVAL).await {
        if TypeConfig::<E>::now() - cleared_at >= RETRY_INTERVAL {
            (refused, cleared_at) = (BTreeSet::new(), TypeConfig::<E>::now());
        }
        let has_work = |state: &State| state.unknown_sales().next().is_some();
        if node.is_leader() && node.read_views.peek(has_work) == Some(true) {
            node.book_unknown_skus(&mut refused).await;
        }
    }
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Each order is an entry of its own, so the writes of clients are applied between them.
    async fn book_unknown_skus(&self, refused: &mut BTreeSet<OrderId>) {
        let due: Vec<_> =
            self.view().state.bookable_orders().filter(|id| !refused.contains(id)).collect();
        for order in due {
            if self.read_views.peek(State::maintenance) != Some(false) || self.is_draining() {
                return;
            }
            let reply = self.write(None, Command::BookUnknownSkus(order), WRITE_TIMEOUT).await;
            // After a failure the order is still due, so the next check retries this.
            let Ok(reply) = reply else { return };
            if let Outcome::Rejected(why) = reply.applied.outcome {
                tracing::warn!(order, %why, "the sales of formerly unknown SKUs cannot be booked");
                refused.insert(order);
            }
        }
    }
}
