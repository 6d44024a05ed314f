//! Cancels orders of all clients. Some are already cancelled, and some do not exist.

use std::{rc::Rc, time::Duration};

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::{ConfirmedOrder, Shared, follow_ups::FollowUps};
use crate::{
    client::Client,
    history::{FollowUp, FollowUpReply, Series},
};

/// Share of cancellations of orders that do not exist.
const NO_SUCH_ORDER_SHARE: f64 = 0.03;
/// Share of orders with two concurrent cancellations.
const CONFLICT_SHARE: f64 = 0.1;
/// A number that no order of a run reaches.
const NO_SUCH_ORDER: u64 = 1 << 40;

/// A client that cancels orders.
pub(super) struct Canceller {
    shared: Rc<Shared>,
    follow_ups: FollowUps,
}

impl Canceller {
    pub(super) fn new(id: u32, shared: Rc<Shared>, clients: [Client; 2], rng: ChaCha8Rng) -> Self {
        Self { follow_ups: FollowUps::new(id, Rc::clone(&shared), clients, rng), shared }
    }

    /// Cancels until the load ends.
    pub(super) async fn run(mut self) -> Vec<FollowUp> {
        while !self.shared.has_ended() {
            self.cancel().await;
            // Most orders must not be cancelled.
            let pause = Duration::from_millis(self.follow_ups.rng().random_range(5..30));
            tokio::time::sleep(pause.max(self.shared.pause)).await;
        }
        self.follow_ups.into_records()
    }

    async fn cancel(&mut self) {
        if self.follow_ups.rng().random_bool(NO_SUCH_ORDER_SHARE) {
            let of = NO_SUCH_ORDER + self.follow_ups.rng().random_range(0..1000);
            self.follow_ups.send(Series::Cancel, of).await;
            return;
        }
        let Some(ConfirmedOrder { order, lines, .. }) = self.choose() else { return };
        let reply = if self.follow_ups.rng().random_bool(CONFLICT_SHARE) {
            self.follow_ups.send_conflicting([Series::Cancel; 2], order).await
        } else {
            self.follow_ups.send(Series::Cancel, order).await
        };
        if matches!(reply, FollowUpReply::Done { .. }) {
            self.shared.add_returned(lines);
        }
    }

    /// Any order, or one of the newest: a replica may lack it.
    fn choose(&mut self) -> Option<ConfirmedOrder> {
        let orders = self.shared.orders.borrow();
        let rng = self.follow_ups.rng();
        let from = if rng.random_bool(0.5) { orders.len().saturating_sub(8) } else { 0 };
        (!orders.is_empty()).then(|| orders[rng.random_range(from..orders.len())])
    }
}
