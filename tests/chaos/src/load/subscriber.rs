//! Subscribes to the change feed at changing nodes, and resumes after the last received event.

use std::{net::SocketAddr, rc::Rc, sync::Arc, time::Duration};

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::Shared;
use crate::{
    client::Events,
    history::{Feed, LogIndex, ReservationEnd, Status},
};

/// The time without an event after which the subscriber changes the node.
const SILENCE_MAX: Duration = Duration::from_millis(500);
/// The pause between two feeds.
const PAUSE: Duration = Duration::from_millis(50);
/// Share of events after which the subscriber changes the node without a reason.
const CHANGE_SHARE: f64 = 0.005;

/// A client that subscribes to the change feed.
pub(super) struct Subscriber {
    shared: Rc<Shared>,
    nodes: Arc<[SocketAddr]>,
    rng: ChaCha8Rng,
    feed: Feed,
}

impl Subscriber {
    /// A subscriber to all changes after an index.
    pub(super) fn new(
        shared: Rc<Shared>,
        nodes: Arc<[SocketAddr]>,
        rng: ChaCha8Rng,
        after: LogIndex,
    ) -> Self {
        Self { shared, nodes, rng, feed: Feed { after, upto: after, ends: Vec::new() } }
    }

    /// Reads events until the load ends.
    pub(super) async fn run(mut self) -> Feed {
        while !self.shared.has_ended() {
            let node = self.nodes[self.rng.random_range(0..self.nodes.len())];
            if let Some(events) = Events::begin(node, self.feed.upto).await {
                self.follow(events).await;
            }
            tokio::time::sleep(PAUSE).await;
        }
        self.feed
    }

    async fn follow(&mut self, mut events: Events) {
        while !self.shared.has_ended()
            && let Some((index, changes)) = events.next(SILENCE_MAX).await
        {
            self.feed.upto = index;
            self.feed.ends.extend(changes.iter().filter_map(|change| {
                let status = Status::parse(&change.what)?;
                Some(ReservationEnd { reservation: change.id, index: change.index, status })
            }));
            if self.rng.random_bool(CHANGE_SHARE) {
                return;
            }
        }
    }
}
