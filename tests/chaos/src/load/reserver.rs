//! Reserves items, and then confirms the reservation, releases it, or lets it expire.

use std::{collections::VecDeque, rc::Rc};

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::{ConfirmedOrder, Shared, buyer::Buyer, follow_ups::FollowUps};
use crate::{
    client::Client,
    history::{Attempt, FollowUp, FollowUpReply, Series},
};

/// Share of reservations that are confirmed immediately.
const CONFIRMED_SHARE: f64 = 0.5;
/// Share of the others that are released immediately. The rest stays open.
const RELEASED_SHARE: f64 = 0.4;
/// Share of reservations that two concurrent requests end.
const CONFLICT_SHARE: f64 = 0.15;
/// Share of confirmations of reservations that do not exist.
const NO_SUCH_RESERVATION_SHARE: f64 = 0.02;
/// A number that no reservation of a run reaches.
const NO_SUCH_RESERVATION: u64 = 1 << 40;
/// The most open reservations. If there are more, the client ends the oldest one, which has nearly
/// expired.
const OPEN_MAX: usize = 50;

/// A client that reserves items.
pub(super) struct Reserver {
    shared: Rc<Shared>,
    buyer: Buyer,
    follow_ups: FollowUps,
    open: VecDeque<ConfirmedOrder>,
}

impl Reserver {
    pub(super) fn new(
        id: u32,
        shared: &Rc<Shared>,
        clients: [[Client; 2]; 2],
        rngs: [ChaCha8Rng; 2],
    ) -> Self {
        let [to_reserve, to_end] = clients;
        let [buying, ending] = rngs;
        Self {
            buyer: Buyer::new(Series::Reserve, id, Rc::clone(shared), to_reserve, buying),
            follow_ups: FollowUps::new(id, Rc::clone(shared), to_end, ending),
            shared: Rc::clone(shared),
            open: VecDeque::new(),
        }
    }

    /// Reserves until the load ends.
    pub(super) async fn run(mut self) -> (Vec<Attempt>, Vec<FollowUp>) {
        while !self.shared.has_ended() {
            if let Some(held) = self.buyer.buy().await {
                self.settle(held).await;
            }
            if self.open.len() > OPEN_MAX
                && let Some(oldest) = self.open.pop_front()
            {
                self.end(oldest).await;
            }
            if self.follow_ups.rng().random_bool(NO_SUCH_RESERVATION_SHARE) {
                let of = NO_SUCH_RESERVATION + self.follow_ups.rng().random_range(0..1000);
                self.follow_ups.send(Series::Confirm, of).await;
            }
            tokio::time::sleep(self.shared.pause).await;
        }
        (self.buyer.into_attempts(), self.follow_ups.into_records())
    }

    async fn settle(&mut self, held: ConfirmedOrder) {
        let rng = self.follow_ups.rng();
        if rng.random_bool(CONFIRMED_SHARE) || rng.random_bool(RELEASED_SHARE) {
            self.end(held).await;
        } else {
            self.open.push_back(held);
        }
    }

    /// Confirms or releases a reservation, or sends two such requests concurrently.
    async fn end(&mut self, held: ConfirmedOrder) {
        let rng = self.follow_ups.rng();
        let kinds = [(); 2].map(|()| {
            if rng.random_bool(CONFIRMED_SHARE) { Series::Confirm } else { Series::Release }
        });
        let reply = if rng.random_bool(CONFLICT_SHARE) {
            self.follow_ups.send_conflicting(kinds, held.order).await
        } else {
            self.follow_ups.send(kinds[0], held.order).await
        };
        if let FollowUpReply::Done { order: Some(order), .. } = reply {
            self.shared.add_demand(held.lines);
            // The order has the reservation's reference.
            self.shared.keep(ConfirmedOrder { order, ..held }, self.follow_ups.rng());
        }
    }
}
