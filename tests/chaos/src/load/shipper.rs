//! Ships and refunds orders of all clients. Some are already shipped or cancelled.

use std::{rc::Rc, time::Duration};

use rand::{RngExt, seq::IndexedRandom};

use super::{Shared, follow_ups::FollowUps};
use crate::history::{FollowUp, Series};

/// Share of refunds, in a run with shipments.
const REFUND_SHARE: f64 = 0.3;
/// Share of shipments with a concurrent cancellation.
const CONFLICT_SHARE: f64 = 0.2;

/// Refunds until the load ends, and ships if orders commit their units.
pub(super) async fn run(shared: Rc<Shared>, mut sender: FollowUps, ships: bool) -> Vec<FollowUp> {
    while !shared.has_ended() {
        let order = shared.orders.borrow().choose(sender.rng()).map(|chosen| chosen.order);
        if let Some(order) = order {
            if !ships || sender.rng().random_bool(REFUND_SHARE) {
                sender.send(Series::Refund, order).await;
            } else if sender.rng().random_bool(CONFLICT_SHARE) {
                sender.send_conflicting([Series::Ship, Series::Cancel], order).await;
            } else {
                sender.send(Series::Ship, order).await;
            }
        }
        let pause = Duration::from_millis(sender.rng().random_range(1..10));
        tokio::time::sleep(pause.max(shared.pause)).await;
    }
    sender.into_records()
}
