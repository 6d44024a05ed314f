//! The load: clients that buy, reserve, cancel, change stock, read, and subscribe to changes. Each
//! is a task that sends one request at a time, or two conflicting ones.
//!
//! All tasks share one thread, because the load and the cluster share the CPUs. Each task returns
//! its records when it ends.

mod batcher;
mod buyer;
mod canceller;
mod facade_buyer;
mod follow_ups;
mod node_selector;
mod reader;
mod reserver;
mod retries;
mod scenes;
mod shipper;
mod shopper;
mod stage;
mod subscriber;
mod supplier;

use std::{
    cell::{Cell, RefCell},
    net::SocketAddr,
    rc::Rc,
    sync::Arc,
    time::Duration,
};

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use tokio::task::JoinHandle;

pub use self::retries::{OPERATION_TIMEOUT, Retry};
pub(crate) use self::{
    buyer::{buy_body, buy_path, hold_seconds},
    follow_ups::send_follow_up,
    supplier::repeat_until_known,
};
use crate::{
    client::Client,
    history::{
        Attempt, CartWrite, Clock, Feed, FollowUp, InitialItem, ItemId, Key, Lines, LogIndex,
        OrderRead, Plot, Read, SCENE_ITEM_MIN, Scene, Series, StockChange,
    },
    protocol::Inspector,
};

/// The most confirmed orders that are kept for readers. A further one replaces a random one.
const ORDERS_KEPT_MAX: usize = 1 << 16;

/// The number of buyers for each client that reserves.
const BUYERS_PER_RESERVER: u32 = 8;
/// The number of buyers for each client that cancels.
const BUYERS_PER_CANCELLER: u32 = 16;
/// The number of buyers for each client that places batches.
const BUYERS_PER_BATCHER: u32 = 16;
/// The number of clients of a facade.
const FACADE_BUYERS: u32 = 8;
/// The number of clients that ship and refund.
const SHIPPERS: u32 = 4;
/// The number of clients that fill carts.
const SHOPPERS: u32 = 3;
/// The number of subscribers of the change feed.
const SUBSCRIBERS: usize = 2;

/// The size of the load.
#[derive(Debug, Clone, Copy)]
pub struct LoadSpec {
    /// The number of clients that buy. The numbers of those that reserve, cancel and place batches
    /// are fractions of it.
    pub buyers: u32,
    /// The number of linearizable readers. Half as many read with consistency `session`.
    pub readers: u32,
    /// The number of operations after which the load ends, because the records occupy memory.
    pub operations_max: u64,
    /// The pause of each client after an operation. Readers pause for at least 2 ms.
    pub pause: Duration,
    /// The treatment of requests without a reply.
    pub retry: Retry,
    /// The seed of the random choices. The replies of the store are not repeatable.
    pub seed: u64,
}

/// A confirmed order or reservation, for use by other clients.
#[derive(Debug, Clone, Copy)]
struct ConfirmedOrder {
    order: u64,
    key: Key,
    lines: Lines,
}

/// The state that the tasks share.
#[derive(Debug)]
pub struct Shared {
    /// The clock of the run.
    pub clock: Clock,
    /// Counts the replies, and checks them against the rules of the API.
    pub inspector: RefCell<Inspector>,
    /// The number of writes with a definite outcome, refusals included.
    pub writes_confirmed: Cell<u64>,
    /// The number of answered linearizable reads.
    pub reads_confirmed: Cell<u64>,
    /// Operations without a reply to any attempt, with [`Retry::UntilAnswered`].
    pub failed: RefCell<Vec<String>>,
    retry: Retry,
    pause: Duration,
    stop: Cell<bool>,
    operations_left: Cell<u64>,
    items: Vec<ItemId>,
    /// The units that buyers requested.
    demand: Cell<u64>,
    /// The units that cancellations returned since the supplier last read this.
    returned: Cell<u64>,
    newest_index: Cell<LogIndex>,
    /// The item of the next scene.
    scene_item: Cell<ItemId>,
    orders: RefCell<Vec<ConfirmedOrder>>,
}

impl Shared {
    /// Whether the tasks must end.
    fn has_ended(&self) -> bool {
        self.stop.get() || self.operations_left.get() == 0
    }

    fn count_operation(&self) {
        self.operations_left.set(self.operations_left.get().saturating_sub(1));
    }

    fn count_confirmed(&self, count: &Cell<u64>, index: LogIndex) {
        count.set(count.get() + 1);
        self.newest_index.set(self.newest_index.get().max(index));
    }

    fn add_demand(&self, lines: Lines) {
        self.demand.set(self.demand.get() + units(lines));
    }

    fn add_returned(&self, lines: Lines) {
        self.returned.set(self.returned.get() + units(lines));
    }

    fn keep(&self, order: ConfirmedOrder, rng: &mut ChaCha8Rng) {
        let mut orders = self.orders.borrow_mut();
        if orders.len() < ORDERS_KEPT_MAX {
            orders.push(order);
        } else {
            orders[rng.random_range(0..ORDERS_KEPT_MAX)] = order;
        }
    }
}

fn units(lines: Lines) -> u64 {
    lines.as_slice().iter().map(|line| u64::from(line.quantity)).sum()
}

/// The records of all tasks.
#[derive(Debug, Default)]
pub struct Records {
    /// Purchases and reservations.
    pub attempts: Vec<Attempt>,
    /// Cancellations, shipments, refunds, confirmations and releases.
    pub follow_ups: Vec<FollowUp>,
    /// Writes to carts.
    pub carts: Vec<CartWrite>,
    /// Scenes.
    pub scenes: Vec<Scene>,
    /// Changes of stock.
    pub stock_changes: Vec<StockChange>,
    /// Reads of items.
    pub reads: Vec<Read>,
    /// Reads of orders.
    pub order_reads: Vec<OrderRead>,
    /// The events of the subscribers.
    pub feeds: Vec<Feed>,
}

/// A running load.
#[derive(Debug)]
pub struct Load {
    /// The state that the tasks share.
    pub shared: Rc<Shared>,
    buyers: Vec<JoinHandle<Vec<Attempt>>>,
    reservers: Vec<JoinHandle<(Vec<Attempt>, Vec<FollowUp>)>>,
    cancellers: Vec<JoinHandle<Vec<FollowUp>>>,
    shoppers: Vec<JoinHandle<Vec<CartWrite>>>,
    scenes: Vec<JoinHandle<Vec<Scene>>>,
    supplier: JoinHandle<Vec<StockChange>>,
    readers: Vec<JoinHandle<Vec<Read>>>,
    order_readers: Vec<JoinHandle<Vec<OrderRead>>>,
    subscribers: Vec<JoinHandle<Feed>>,
}

impl Load {
    /// Starts all tasks, which send to these addresses: nodes or facades. Must be called within a
    /// `LocalSet`.
    pub fn start(
        targets: &Arc<[SocketAddr]>,
        spec: LoadSpec,
        items: &[InitialItem],
        clock: Clock,
    ) -> Self {
        let shared = Rc::new(Shared {
            clock,
            inspector: RefCell::default(),
            writes_confirmed: Cell::new(0),
            reads_confirmed: Cell::new(0),
            failed: RefCell::default(),
            retry: spec.retry,
            pause: spec.pause,
            stop: Cell::new(false),
            operations_left: Cell::new(spec.operations_max),
            items: items.iter().map(|item| item.id).collect(),
            demand: Cell::new(0),
            returned: Cell::new(0),
            newest_index: Cell::new(items.iter().map(|item| item.index).max().unwrap_or(0)),
            scene_item: Cell::new(SCENE_ITEM_MIN),
            orders: RefCell::default(),
        });
        let client = || Client::new(Arc::clone(targets), Duration::from_secs(2));
        // Each task has its own random stream, so that a new task does not change the others.
        let mut streams = 0;
        let mut rng = || {
            let mut rng = ChaCha8Rng::seed_from_u64(spec.seed);
            rng.set_stream(streams);
            streams += 1;
            rng
        };
        let mut readers = Vec::new();
        let mut ids = 0..;
        let mut reader = |style, rng| {
            let id = ids.next().expect("the range has no end");
            let reader = reader::Reader::new(id, style, Rc::clone(&shared), client(), rng);
            readers.push(tokio::task::spawn_local(reader.run()));
        };
        for _ in 0..spec.readers {
            reader(reader::Style::Linearizable, rng());
        }
        for _ in 0..spec.readers.div_ceil(2) {
            reader(reader::Style::Session, rng());
        }
        for node in 0..targets.len() {
            reader(reader::Style::Stale(node), rng());
        }
        let order_readers = (0..spec.readers.div_ceil(4))
            .map(|_| reader::OrderReader::new(Rc::clone(&shared), client(), rng()))
            .map(|reader| tokio::task::spawn_local(reader.run()))
            .collect();
        let supplier = supplier::Supplier::new(Rc::clone(&shared), client(), rng());
        let supplier = tokio::task::spawn_local(supplier.run());
        let mut buyers: Vec<_> = (0..spec.buyers)
            .map(|id| {
                let clients = [client(), client()];
                buyer::Buyer::new(Series::Buy, id, Rc::clone(&shared), clients, rng())
            })
            .map(|buyer| tokio::task::spawn_local(buyer.run()))
            .collect();
        let pair = || [client(), client()];
        let reservers = (0..spec.buyers.div_ceil(BUYERS_PER_RESERVER))
            .map(|id| reserver::Reserver::new(id, &shared, [pair(), pair()], [rng(), rng()]))
            .map(|reserver| tokio::task::spawn_local(reserver.run()))
            .collect();
        let cancellers = (0..spec.buyers.div_ceil(BUYERS_PER_CANCELLER))
            .map(|id| canceller::Canceller::new(id, Rc::clone(&shared), pair(), rng()))
            .map(|canceller| tokio::task::spawn_local(canceller.run()))
            .collect();
        let batchers = (0..spec.buyers.div_ceil(BUYERS_PER_BATCHER)).map(|place| {
            batcher::Batcher::new(spec.buyers + place, Rc::clone(&shared), client(), rng())
        });
        buyers.extend(batchers.map(|batcher| tokio::task::spawn_local(batcher.run())));
        let newest = shared.newest_index.get();
        let subscribers = (0..SUBSCRIBERS)
            .map(|_| {
                let (shared, targets) = (Rc::clone(&shared), Arc::clone(targets));
                subscriber::Subscriber::new(shared, targets, rng(), newest)
            })
            .map(|subscriber| tokio::task::spawn_local(subscriber.run()))
            .collect();
        Self {
            shared,
            buyers,
            reservers,
            cancellers,
            shoppers: Vec::new(),
            scenes: Vec::new(),
            supplier,
            readers,
            order_readers,
            subscribers,
        }
    }

    /// Adds clients that buy through a facade.
    pub fn add_facade(&mut self, facade: SocketAddr, seed: u64) {
        // The other buyers are numbered by their places.
        let first = u32::try_from(self.buyers.len()).expect("there are few buyers");
        for id in first..first + FACADE_BUYERS {
            let mut rng = ChaCha8Rng::seed_from_u64(seed);
            rng.set_stream(u64::MAX - u64::from(id));
            let client = Client::new([facade].into(), facade_buyer::TIMEOUT);
            let buyer =
                facade_buyer::FacadeBuyer { id, shared: Rc::clone(&self.shared), client, rng };
            self.buyers.push(tokio::task::spawn_local(buyer.run()));
        }
    }

    /// Adds clients that refund orders, and that ship them if `ships`.
    pub fn add_shippers(&mut self, targets: &Arc<[SocketAddr]>, ships: bool, seed: u64) {
        // They cancel, too. The cancellers are numbered by their places.
        let first = u32::try_from(self.cancellers.len()).expect("there are few cancellers");
        for id in first..first + SHIPPERS {
            let mut rng = ChaCha8Rng::seed_from_u64(seed);
            rng.set_stream(u64::MAX / 2 - u64::from(id));
            let clients =
                [(); 2].map(|()| Client::new(Arc::clone(targets), Duration::from_secs(2)));
            let sender = follow_ups::FollowUps::new(id, Rc::clone(&self.shared), clients, rng);
            let shipper = shipper::run(Rc::clone(&self.shared), sender, ships);
            self.cancellers.push(tokio::task::spawn_local(shipper));
        }
    }

    /// Adds clients that fill carts with the limited item, which must exist.
    pub fn add_shoppers(&mut self, targets: &Arc<[SocketAddr]>, seed: u64) {
        for id in 0..SHOPPERS {
            let mut rng = ChaCha8Rng::seed_from_u64(seed);
            rng.set_stream(u64::MAX / 4 - u64::from(id));
            let client = Client::new(Arc::clone(targets), Duration::from_secs(2));
            let shopper = shopper::Shopper::new(id, Rc::clone(&self.shared), client, rng);
            self.shoppers.push(tokio::task::spawn_local(shopper.run()));
        }
    }

    /// Adds a client for each plot.
    pub fn add_scenes(&mut self, targets: &Arc<[SocketAddr]>, commits: bool, seed: u64) {
        for (id, plot) in (0..).zip(Plot::all(commits)) {
            let mut rng = ChaCha8Rng::seed_from_u64(seed);
            rng.set_stream(u64::MAX / 8 - id);
            let stage = stage::Stage::new(Rc::clone(&self.shared), Arc::clone(targets), rng);
            self.scenes.push(tokio::task::spawn_local(scenes::run(stage, plot)));
        }
    }

    /// Whether the load has reached its maximum number of operations, and so has ended.
    pub fn exhausted(&self) -> bool {
        self.shared.operations_left.get() == 0
    }

    /// Stops all tasks, waits for the requests in flight, and returns the records.
    pub async fn stop(self) -> anyhow::Result<(Records, Rc<Shared>)> {
        self.shared.stop.set(true);
        let mut records = Records::default();
        for buyer in self.buyers {
            records.attempts.append(&mut buyer.await?);
        }
        for reserver in self.reservers {
            let (mut attempts, mut follow_ups) = reserver.await?;
            records.attempts.append(&mut attempts);
            records.follow_ups.append(&mut follow_ups);
        }
        for canceller in self.cancellers {
            records.follow_ups.append(&mut canceller.await?);
        }
        for shopper in self.shoppers {
            records.carts.append(&mut shopper.await?);
        }
        for scenes in self.scenes {
            records.scenes.append(&mut scenes.await?);
        }
        records.stock_changes = self.supplier.await?;
        for reader in self.readers {
            records.reads.append(&mut reader.await?);
        }
        for reader in self.order_readers {
            records.order_reads.append(&mut reader.await?);
        }
        for subscriber in self.subscribers {
            records.feeds.push(subscriber.await?);
        }
        Ok((records, self.shared))
    }
}
