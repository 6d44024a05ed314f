//! Selects the node for each request.

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::history::Moment;

/// The time for which a node is unhealthy after a failure.
const UNHEALTHY_NS: u64 = 500_000_000;
/// Share of requests for an unhealthy node that are sent to it, because its errors are checked.
const UNHEALTHY_SHARE: f64 = 0.1;

/// Selects nodes at random, and seldom unhealthy ones. Otherwise every client would soon wait for a
/// paused node, and there would be no load.
#[derive(Debug)]
pub(super) struct NodeSelector {
    unhealthy_until: Vec<Moment>,
}

impl NodeSelector {
    pub(super) fn new(nodes: usize) -> Self {
        Self { unhealthy_until: vec![Moment::default(); nodes] }
    }

    /// The node for the next request.
    pub(super) fn select(&self, now: Moment, rng: &mut ChaCha8Rng) -> usize {
        let nodes = self.unhealthy_until.len();
        let node = rng.random_range(0..nodes);
        if self.unhealthy_until[node] <= now || rng.random_bool(UNHEALTHY_SHARE) {
            return node;
        }
        let next = rng.random_range(0..nodes);
        (0..nodes)
            .map(|step| (next + step) % nodes)
            .find(|node| self.unhealthy_until[*node] <= now)
            .unwrap_or(node)
    }

    /// Records a request without a useful reply.
    pub(super) fn failed(&mut self, node: usize, now: Moment) {
        self.unhealthy_until[node] = Moment(now.0 + UNHEALTHY_NS);
    }

    /// Records a useful reply.
    pub(super) fn answered(&mut self, node: usize) {
        self.unhealthy_until[node] = Moment::default();
    }
}
