//! The leader books the sales of SKUs that were unknown, once items have these SKUs.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Weak},
    time::Duration,
};

use openraft::type_config::TypeConfigExt;
use pygmy_storage::{
    model::{Command, NotedRefusal, OrderId, Outcome, Rejection, UnknownSale},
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
/// The code under which the view of the channels shows a refused booking.
const REFUSAL_CODE: &str = "late_booking";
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
        let is_new = |sale: &&Arc<UnknownSale>| !refused.contains(&sale.order);
        let due = Vec::from_iter(self.view().state.bookable_sales().filter(is_new).cloned());
        let mut by_token = BTreeMap::new();
        for sale in due {
            if self.read_views.peek(State::maintenance) != Some(false) || self.is_draining() {
                break;
            }
            let reply = self.write(None, Command::BookUnknownSkus(sale.order), WRITE_TIMEOUT).await;
            // After a failure the order is still due, so the next check retries this.
            let Ok(reply) = reply else { break };
            if let Outcome::Rejected(why) = reply.applied.outcome {
                note_refusal(&mut by_token, &sale, &why);
                refused.insert(sale.order);
            }
        }
        if !by_token.is_empty() {
            let noted = Command::NoteRefusals(by_token.into_values().collect());
            // The next attempt notes them again.
            if let Err(error) = self.write(None, noted, WRITE_TIMEOUT).await {
                tracing::debug!(%error, "some refused bookings are not recorded");
            }
        }
    }
}

/// Adds a refused booking to those of the token that has reported its sale.
fn note_refusal(
    by_token: &mut BTreeMap<String, NotedRefusal>,
    sale: &UnknownSale,
    why: &Rejection,
) {
    let (order, source) = (sale.order, sale.source().cloned().unwrap_or_default());
    tracing::warn!(order, %why, "the sales of formerly unknown SKUs cannot be booked");
    let token = source.actor.as_deref().unwrap_or_default();
    let noted = by_token.entry(token.to_owned()).or_default();
    (noted.token, noted.channel) = (token.to_owned(), source.channel.as_deref().map(str::to_owned));
    (noted.code, noted.count) = (REFUSAL_CODE.to_owned(), noted.count + 1);
    noted.set_detail(format!("The waiting sale of order {order} cannot be booked: {why}."));
}
