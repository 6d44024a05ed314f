//! Reads items with each consistency level, and confirmed orders.

use std::{rc::Rc, time::Duration};

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::{Shared, node_selector::NodeSelector, retries::Retries};
use crate::{
    client::Client,
    history::{Level, LogIndex, NodeIndex, OrderRead, Read, Span},
    protocol::{ItemSeen, Kind},
};

/// Share of reads that are lists. A list has all items at one index.
const LIST_SHARE: f64 = 0.1;
/// The `max_staleness_ms` of half of the stale reads.
const STALENESS_MAX_MS: u64 = 1_000;

/// The consistency level of a reader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Style {
    /// Linearizable reads from any node.
    Linearizable,
    /// Session reads from any node, at an index that this client or another one has observed.
    Session,
    /// Stale reads from this node.
    Stale(usize),
}

/// A client that reads items.
pub(super) struct Reader {
    id: u32,
    style: Style,
    shared: Rc<Shared>,
    client: Client,
    selector: NodeSelector,
    rng: ChaCha8Rng,
    /// The newest index of its replies.
    seen: LogIndex,
    reads: Vec<Read>,
}

impl Reader {
    pub(super) fn new(
        id: u32,
        style: Style,
        shared: Rc<Shared>,
        client: Client,
        rng: ChaCha8Rng,
    ) -> Self {
        let selector = NodeSelector::new(client.node_count());
        Self { id, style, shared, client, selector, rng, seen: 0, reads: Vec::new() }
    }

    /// Reads until the load ends.
    pub(super) async fn run(mut self) -> Vec<Read> {
        while !self.shared.has_ended() {
            let mut retries = Retries::of_read(&self.shared);
            while !self.read().await && retries.again(&mut self.rng, &"a read").await {}
            pause(&self.shared, &mut self.rng).await;
        }
        self.reads
    }

    /// Reads once. Returns whether there was a result.
    async fn read(&mut self) -> bool {
        let now = self.shared.clock.now();
        let node = match self.style {
            Style::Stale(node) => node,
            Style::Linearizable | Style::Session => self.selector.select(now, &mut self.rng),
        };
        let level = match self.style {
            Style::Linearizable => Level::Linearizable,
            Style::Session => {
                let newest = self.shared.newest_index.get();
                Level::Session(if self.rng.random_bool(0.5) { newest } else { self.seen })
            }
            Style::Stale(_) => Level::Stale,
        };
        self.client.set_timeout(self.shared.attempt_timeout(&mut self.rng));
        self.shared.count_operation();
        let listed = !matches!(level, Level::Session(_)) && self.rng.random_bool(LIST_SHARE);
        let index = if listed { self.list(node, level).await } else { self.one(node, level).await };
        let Some(index) = index else {
            self.selector.failed(node, self.shared.clock.now());
            return false;
        };
        self.selector.answered(node);
        self.seen = self.seen.max(index);
        if level == Level::Linearizable {
            self.shared.count_confirmed(&self.shared.reads_confirmed, index);
        }
        true
    }

    async fn one(&mut self, node: usize, level: Level) -> Option<LogIndex> {
        let item = self.shared.items[self.rng.random_range(0..self.shared.items.len())];
        let mut path = format!("/v1/items/{item}");
        let mut staleness_max_ms = None;
        let kind = match level {
            // This is the default. Half of the requests name it.
            Level::Linearizable => {
                if self.rng.random_bool(0.5) {
                    path += "?consistency=linearizable";
                }
                Kind::ReadLinearizable
            }
            Level::Session(min_index) => {
                path += &format!("?consistency=session&min_index={min_index}");
                Kind::ReadSession
            }
            Level::Stale => {
                path += "?consistency=stale";
                if self.rng.random_bool(0.5) {
                    path += &format!("&max_staleness_ms={STALENESS_MAX_MS}");
                    staleness_max_ms = Some(STALENESS_MAX_MS);
                }
                Kind::ReadStale
            }
        };
        let start = self.shared.clock.now();
        let reply = self.client.get(node, &path).await;
        let span = Span { start, end: self.shared.clock.now() };
        let asked = reply.as_ref().map_err(|failure| *failure);
        let mut inspector = self.shared.inspector.borrow_mut();
        let seen = inspector.item_read(kind, asked, item, level, staleness_max_ms);
        drop(inspector);
        let (index, seen) = seen?;
        self.record(node, level, span, index, seen);
        Some(index)
    }

    async fn list(&mut self, node: usize, level: Level) -> Option<LogIndex> {
        let consistency = if level == Level::Stale { "stale" } else { "linearizable" };
        // The items of carts and scenes have higher numbers, and checks of their own.
        let limit = self.shared.items.len().min(1000);
        let path = format!("/v1/items?limit={limit}&consistency={consistency}");
        let start = self.shared.clock.now();
        let reply = self.client.get(node, &path).await;
        let span = Span { start, end: self.shared.clock.now() };
        let asked = reply.as_ref().map_err(|failure| *failure);
        let shown = self.shared.inspector.borrow_mut().list(asked, level);
        let (index, rows) = shown?;
        for seen in rows {
            self.record(node, level, span, index, seen);
        }
        Some(index)
    }

    fn record(&mut self, node: usize, level: Level, span: Span, index: LogIndex, seen: ItemSeen) {
        let (client, node) = (self.id, NodeIndex::new(node));
        let ItemSeen { id: item, stock, reserved, committed, version } = seen;
        self.reads.push(Read {
            client,
            node,
            level,
            item,
            span,
            index,
            stock,
            reserved,
            committed,
            version,
        });
    }
}

/// A client that reads confirmed orders.
pub(super) struct OrderReader {
    shared: Rc<Shared>,
    client: Client,
    selector: NodeSelector,
    rng: ChaCha8Rng,
    reads: Vec<OrderRead>,
}

impl OrderReader {
    pub(super) fn new(shared: Rc<Shared>, client: Client, rng: ChaCha8Rng) -> Self {
        let selector = NodeSelector::new(client.node_count());
        Self { shared, client, selector, rng, reads: Vec::new() }
    }

    /// Reads until the load ends.
    pub(super) async fn run(mut self) -> Vec<OrderRead> {
        while !self.shared.has_ended() {
            let mut retries = Retries::of_read(&self.shared);
            while !self.read().await && retries.again(&mut self.rng, &"a read").await {}
            pause(&self.shared, &mut self.rng).await;
        }
        self.reads
    }

    /// Reads once. Returns whether there was a result.
    async fn read(&mut self) -> bool {
        let wanted = {
            let orders = self.shared.orders.borrow();
            if orders.is_empty() {
                return true;
            }
            // A replica most likely lacks the newest orders.
            let from = if self.rng.random_bool(0.5) { orders.len().saturating_sub(8) } else { 0 };
            orders[self.rng.random_range(from..orders.len())]
        };
        let start = self.shared.clock.now();
        let node = self.selector.select(start, &mut self.rng);
        self.client.set_timeout(self.shared.attempt_timeout(&mut self.rng));
        self.shared.count_operation();
        let path = format!("/v1/orders/{}?consistency=linearizable", wanted.order);
        let reply = self.client.get(node, &path).await;
        let span = Span { start, end: self.shared.clock.now() };
        let asked = reply.as_ref().map_err(|failure| *failure);
        let (order, key) = (wanted.order, wanted.key);
        let found = self.shared.inspector.borrow_mut().order_read(asked, order, key, wanted.lines);
        let Some((index, found, cancelled)) = found else {
            self.selector.failed(node, span.end);
            return false;
        };
        self.selector.answered(node);
        self.shared.count_confirmed(&self.shared.reads_confirmed, index);
        let node = NodeIndex::new(node);
        self.reads.push(OrderRead { order, key, node, span, index, found, cancelled });
        true
    }
}

/// Pauses between reads, so that the buyers get enough CPU time.
async fn pause(shared: &Shared, rng: &mut ChaCha8Rng) {
    let pause = Duration::from_millis(rng.random_range(2..12));
    tokio::time::sleep(pause.max(shared.pause)).await;
}
