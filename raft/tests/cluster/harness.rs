//! Clusters in this process. Each node has its own runtime and a real HTTP peer listener. Links can
//! be cut, and disks are in memory or in a directory.

mod latency;

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
    future::Future,
    net::SocketAddr,
    path::PathBuf,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, AtomicU32, Ordering},
    },
    time::{Duration, Instant},
};

use pygmy_raft::{
    credentials::CallHeader,
    environment::Tokio,
    member::{Member, NodeId, Role},
    network::{CallError, Transport, http::HttpTransport, listener::router, wire::PeerRequest},
    node::{Freshness, Node, ReadError, Settings, StartError, Timing},
    proposal::{Reply, WriteError},
    state_machine::CheckpointPolicy,
    types::alias::{Entry, Payload},
};
use pygmy_storage::{
    disk::{DirVolume, Level, MemoryVolume, Volume, codec},
    model::{
        Applied, Command, FullOrder, ItemId, KeyClaim, Outcome, PlaceOrder, PlaceOrderLine, Policy,
        Precondition, PutItem,
    },
    persist::verify,
    query::View,
};
use tokio::{net::TcpListener, runtime::Runtime, sync::oneshot, task::JoinHandle};

pub(crate) use self::latency::Latency;

/// A node in these tests.
pub(crate) type TestNode = Node<Tokio, CuttableTransport>;

/// The timeout for everything that must succeed. Long, because the machine may be busy.
pub(crate) const DEADLINE: Duration = Duration::from_secs(30);
/// The deadline of requests that are expected to fail.
pub(crate) const SHORT: Duration = Duration::from_millis(1500);
/// The time after which a silent connection is closed.
const SILENCE_MAX: Duration = Duration::from_secs(4);
/// How late [delayed](Cluster::delay) messages are delivered.
const LATE: Duration = Duration::from_secs(1);
/// The item of all orders.
pub(crate) const ITEM: ItemId = 7;

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Waits until a condition holds. Panics with the message after [`DEADLINE`].
pub(crate) async fn eventually<F: Future<Output = bool>>(what: &str, condition: impl Fn() -> F) {
    let until = Instant::now() + DEADLINE;
    while !condition().await {
        assert!(Instant::now() < until, "{what}: not within {DEADLINE:?}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// The links between peer addresses, with their faults.
#[derive(Debug, Clone, Default)]
pub(crate) struct Links(Arc<Mutex<Faults>>);

#[derive(Debug, Default)]
struct Faults {
    /// Links that drop all messages, as pairs of sender and receiver.
    cut: BTreeSet<(String, String)>,
    /// Addresses to which only messages without log entries are delivered.
    starved: BTreeSet<String>,
    /// Whether appends with a membership are dropped.
    drops_memberships: bool,
    /// Addresses to which messages are delivered late, also if their sender has given up.
    delayed: BTreeSet<String>,
}

impl Links {
    fn is_cut(&self, from: &str, to: &str) -> bool {
        lock(&self.0).cut.contains(&(from.to_owned(), to.to_owned()))
    }

    fn delays(&self, to: &str) -> bool {
        lock(&self.0).delayed.contains(to)
    }

    fn drops(&self, to: &str, body: &[u8]) -> bool {
        let faults = lock(&self.0);
        let is_starved = faults.starved.contains(to);
        let is_dropped =
            |entry: &Entry| is_starved || matches!(entry.payload, Payload::Membership(_));
        (is_starved || faults.drops_memberships)
            && matches!(
                codec::unseal::<PeerRequest<Tokio>>(body, "a request"),
                Ok(PeerRequest::Append(rpc, ..)) if rpc.entries.iter().any(is_dropped)
            )
    }
}

/// HTTP over links that can be cut.
#[derive(Debug, Clone)]
pub(crate) struct CuttableTransport {
    http: HttpTransport,
    own: String,
    links: Links,
    round_trip: Option<Duration>,
}

impl Transport for CuttableTransport {
    async fn reach(
        &self,
        address: &str,
        header: &CallHeader,
        timeout: Duration,
    ) -> Result<(), CallError> {
        // An open connection shows a cut link only after a message was sent on it.
        match self.links.is_cut(&self.own, address) {
            true => Ok(()),
            false => self.http.reach(address, header, timeout).await,
        }
    }

    async fn round_trip(&self, _: &str) -> Option<Duration> {
        self.round_trip
    }

    async fn is_refused(&self, address: &str) -> bool {
        !self.links.is_cut(&self.own, address) && self.http.is_refused(address).await
    }

    async fn call(
        &self,
        address: &str,
        header: CallHeader,
        body: Vec<u8>,
        timeout: Duration,
    ) -> Result<Vec<u8>, CallError> {
        // A cut link drops packets, so the caller gets no answer until the connection is closed.
        let silence = || async {
            let address = address.to_owned();
            tokio::time::sleep(timeout.min(SILENCE_MAX)).await;
            Err(match timeout <= SILENCE_MAX {
                true => CallError::Timeout { address, waited: timeout },
                false => CallError::Broken { address, detail: "the link is cut".to_owned() },
            })
        };
        if self.links.is_cut(&self.own, address) || self.links.drops(address, &body) {
            return silence().await;
        }
        if self.links.delays(address) {
            let (http, to) = (self.http.clone(), address.to_owned());
            let delivery = tokio::spawn(async move {
                tokio::time::sleep(LATE).await;
                http.call(&to, header, body, timeout).await
            });
            let address = address.to_owned();
            return match tokio::time::timeout(timeout, delivery).await {
                Ok(Ok(reply)) => reply,
                Ok(Err(_)) | Err(_) => Err(CallError::Timeout { address, waited: timeout }),
            };
        }
        let reply = self.http.call(address, header, body, timeout).await;
        match self.links.is_cut(address, &self.own) {
            true => silence().await,
            false => reply,
        }
    }
}

/// The disk of a node.
#[derive(Debug, Clone)]
pub(crate) enum Disk {
    Memory(MemoryVolume),
    Dir(PathBuf),
}

impl Disk {
    fn open(&self) -> Arc<dyn Volume> {
        match self {
            Self::Memory(volume) => Arc::new(volume.clone()),
            Self::Dir(path) => Arc::new(DirVolume::open(path, 8 << 20).unwrap()),
        }
    }
}

struct Running {
    runtime: Runtime,
    node: Arc<TestNode>,
}

/// A change to the settings of a node.
type Adjustment = Box<dyn Fn(&mut Settings) + Send>;

/// A slot for a node: its id and addresses, its disk, and the node while it runs.
pub(crate) struct Slot {
    pub(crate) id: NodeId,
    pub(crate) member: Member,
    /// The address that it binds. With latency, a proxy has the address in `member`.
    listen: String,
    disk: Mutex<Disk>,
    running: Mutex<Option<Running>>,
    adjust: Mutex<Adjustment>,
}

/// A cluster and its links.
pub(crate) struct Cluster {
    pub(crate) name: String,
    pub(crate) slots: Vec<Slot>,
    links: Links,
    latency: Option<Latency>,
}

/// A loopback address that no other test uses, so that its ports stay free while a node is down.
pub(crate) fn own_address() -> SocketAddr {
    static NEXT: AtomicU32 = AtomicU32::new(1);
    let number = NEXT.fetch_add(1, Ordering::Relaxed);
    let process = std::process::id();
    let byte = |number: u32| u8::try_from(number % 254 + 1).unwrap();
    SocketAddr::from(([127, byte(process / 254), byte(process), byte(number)], 0))
}

impl Slot {
    async fn new(id: NodeId, name: String, latency: Option<&Latency>) -> Self {
        // Bound here only to get a free port. The node binds it at each start.
        let listen = TcpListener::bind(own_address()).await.unwrap().local_addr().unwrap();
        let peer = match latency {
            Some(latency) => latency.proxy(listen).await,
            None => listen,
        };
        let member = Member {
            name,
            api: format!("api{id}:80"),
            peer: peer.to_string(),
            roles: [Role::Catalog, Role::Order].into(),
        };
        let disk = Mutex::new(Disk::Memory(MemoryVolume::new()));
        let adjust: Adjustment = Box::new(|_| {});
        let (running, adjust) = (Mutex::new(None), Mutex::new(adjust));
        Self { id, member, listen: listen.to_string(), disk, running, adjust }
    }
}

impl Cluster {
    /// A cluster of stopped nodes with disks in memory.
    pub(crate) async fn stopped(count: u64) -> Self {
        Self::with_latency(count, None).await
    }

    /// A cluster of stopped nodes, with latency between them.
    pub(crate) async fn with_latency(count: u64, latency: Option<Latency>) -> Self {
        let mut slots = Vec::new();
        for id in 1..=count {
            slots.push(Slot::new(id, format!("node{id}"), latency.as_ref()).await);
        }
        Self { name: "tested".to_owned(), slots, links: Links::default(), latency }
    }

    /// A running cluster with a leader, and with this stock of the item.
    pub(crate) async fn started(count: u64, stock: u64) -> Self {
        let cluster = Self::stopped(count).await;
        cluster.start_all().await;
        cluster.put_item(stock).await;
        cluster
    }

    /// Adds a slot for a node with the name of another one and its own address. The node joins the
    /// cluster when it is started. Returns the slot's id.
    pub(crate) async fn add_namesake(&mut self, of: NodeId) -> NodeId {
        let id = self.slots.iter().map(|slot| slot.id).max().unwrap_or(0) + 1;
        let slot = Slot::new(id, self.slot(of).member.name.clone(), self.latency.as_ref()).await;
        self.slots.push(slot);
        self.adjust(id, |settings| settings.join = true);
        id
    }

    fn slot(&self, id: NodeId) -> &Slot {
        self.slots.iter().find(|slot| slot.id == id).unwrap()
    }

    pub(crate) fn ids(&self) -> Vec<NodeId> {
        self.slots.iter().map(|slot| slot.id).collect()
    }

    pub(crate) fn others(&self, id: NodeId) -> Vec<NodeId> {
        self.ids().into_iter().filter(|other| *other != id).collect()
    }

    pub(crate) fn adjust(&self, id: NodeId, adjust: impl Fn(&mut Settings) + Send + 'static) {
        *lock(&self.slot(id).adjust) = Box::new(adjust);
    }

    pub(crate) fn set_disk(&self, id: NodeId, disk: Disk) {
        *lock(&self.slot(id).disk) = disk;
    }

    pub(crate) fn memory(&self, id: NodeId) -> MemoryVolume {
        match &*lock(&self.slot(id).disk) {
            Disk::Memory(volume) => volume.clone(),
            Disk::Dir(path) => panic!("the disk is in {}", path.display()),
        }
    }

    fn settings(&self, id: NodeId) -> Settings {
        let slot = self.slot(id);
        let mut settings = Settings {
            member: slot.member.clone(),
            bootstrap: self.slots.iter().map(|slot| (slot.id, slot.member.clone())).collect(),
            join: false,
            learner: false,
            cluster_name: self.name.clone(),
            secret: "a secret of these tests".to_owned(),
            timing: Timing {
                heartbeat: Duration::from_millis(75),
                election_min: Duration::from_millis(400),
                election_max: Duration::from_millis(800),
            },
            checkpoint: CheckpointPolicy { entries: 20, interval: Duration::from_millis(200) },
            snapshot_entries: 50,
            keep_log_entries: 5,
            log_limit_bytes: 1 << 30,
            log_cache_bytes: 1 << 20,
            policy: Policy::default(),
            failure_window: Duration::from_millis(1500),
            waiting_max: 1024,
            version: "tested".to_owned(),
            level: Level::LATEST,
            raise_level_after: Duration::ZERO,
        };
        lock(&slot.adjust)(&mut settings);
        settings
    }

    /// Starts a node and its listener. The node bootstraps or joins its cluster in the background.
    ///
    /// Errors: it does not start, or must not take part in the cluster.
    pub(crate) async fn try_start(&self, id: NodeId) -> Result<(), StartError> {
        let slot = self.slot(id);
        assert!(lock(&slot.running).is_none(), "node {id} is running");
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .thread_name(format!("node{id}"))
            .enable_all()
            .build()
            .unwrap();
        let settings = self.settings(id);
        let transport = CuttableTransport {
            http: HttpTransport::new().unwrap(),
            own: slot.member.peer.clone(),
            links: self.links.clone(),
            round_trip: self.latency.as_ref().map(|latency| latency.round_trip),
        };
        let (disk, peer) = (lock(&slot.disk).clone(), slot.listen.clone());
        let starting = runtime.spawn(async move {
            let listener = TcpListener::bind(&peer).await.unwrap();
            let node = TestNode::start(disk.open(), settings, transport).await?;
            let serving = router(node.clone());
            tokio::spawn(async move { axum::serve(listener, serving).await });
            Ok(node)
        });
        let node: Result<Arc<TestNode>, StartError> = starting.await.unwrap();
        let node = match node {
            Ok(node) => node,
            Err(error) => {
                shut_down(runtime).await;
                return Err(error);
            }
        };
        let (refusal, mut refused) = oneshot::channel();
        let establishing = node.clone();
        runtime.spawn(async move {
            if let Err(error) = establishing.establish().await {
                let _ = refusal.send(error);
            }
        });
        *lock(&slot.running) = Some(Running { runtime, node: node.clone() });
        loop {
            match refused.try_recv() {
                Ok(error) => {
                    self.crash(id).await;
                    return Err(error);
                }
                // The node belongs to a cluster.
                Err(oneshot::error::TryRecvError::Closed) => return Ok(()),
                Err(oneshot::error::TryRecvError::Empty) => {}
            }
            if self.slots.iter().any(|slot| lock(&slot.running).is_none()) {
                // While some nodes are stopped, it may have to wait. The running ones may refuse
                // it.
                let wait = tokio::time::timeout(Duration::from_millis(1500), &mut refused).await;
                if let Ok(Ok(error)) = wait {
                    self.crash(id).await;
                    return Err(error);
                }
                return Ok(());
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    pub(crate) async fn start(&self, id: NodeId) {
        if let Err(error) = self.try_start(id).await {
            panic!("node {id} does not start: {error}");
        }
    }

    /// Starts all nodes at once, and waits until each answers a linearizable read.
    pub(crate) async fn start_all(&self) {
        let starts = self.ids().into_iter().map(|id| self.start(id));
        futures_util::future::join_all(starts).await;
        self.all_serve().await;
    }

    /// Waits until every node that runs answers a linearizable read.
    pub(crate) async fn all_serve(&self) {
        for id in self.running() {
            eventually(&format!("node {id} answers a linearizable read"), || async {
                self.read(id, Freshness::Linearizable, SHORT).await.is_ok()
            })
            .await;
        }
    }

    /// Crashes a node, and waits until all its tasks have ended.
    pub(crate) async fn crash(&self, id: NodeId) {
        let running = lock(&self.slot(id).running).take();
        if let Some(Running { runtime, node }) = running {
            drop(node);
            shut_down(runtime).await;
        }
    }

    /// Stops a node gracefully.
    pub(crate) async fn stop(&self, id: NodeId) {
        self.ask(id, |node| async move { node.stop().await }).await;
        self.crash(id).await;
    }

    pub(crate) fn running(&self) -> Vec<NodeId> {
        let is_running = |slot: &&Slot| lock(&slot.running).is_some();
        self.slots.iter().filter(is_running).map(|slot| slot.id).collect()
    }

    pub(crate) fn node(&self, id: NodeId) -> Arc<TestNode> {
        let running = lock(&self.slot(id).running);
        running.as_ref().unwrap_or_else(|| panic!("node {id} is not running")).node.clone()
    }

    /// Runs a request to a node on the node's runtime. `None` if the node is stopped or crashes
    /// meanwhile.
    pub(crate) async fn try_ask<T, F>(
        &self,
        id: NodeId,
        request: impl FnOnce(Arc<TestNode>) -> F,
    ) -> Option<T>
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        let task = {
            let running = lock(&self.slot(id).running);
            let Running { runtime, node } = running.as_ref()?;
            runtime.spawn(request(node.clone()))
        };
        task.await.ok()
    }

    pub(crate) async fn ask<T, F>(&self, id: NodeId, request: impl FnOnce(Arc<TestNode>) -> F) -> T
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        let answer = self.try_ask(id, request).await;
        answer.unwrap_or_else(|| panic!("node {id} crashed during a request"))
    }

    /// Cuts the link between two nodes, both ways.
    pub(crate) fn cut(&self, one: NodeId, other: NodeId) {
        self.cut_one_way(one, other);
        self.cut_one_way(other, one);
    }

    /// Drops all messages from one node to another.
    pub(crate) fn cut_one_way(&self, from: NodeId, to: NodeId) {
        let link = (self.peer(from).to_owned(), self.peer(to).to_owned());
        lock(&self.links.0).cut.insert(link);
    }

    /// Drops log entries to a node, but no heartbeats.
    pub(crate) fn starve(&self, id: NodeId) {
        lock(&self.links.0).starved.insert(self.peer(id).to_owned());
    }

    /// Drops all appends with a membership.
    pub(crate) fn drop_memberships(&self) {
        lock(&self.links.0).drops_memberships = true;
    }

    /// Delivers all messages to a node late, as after a pause of its process.
    pub(crate) fn delay(&self, id: NodeId) {
        lock(&self.links.0).delayed.insert(self.peer(id).to_owned());
    }

    /// The peer address of a node.
    pub(crate) fn peer(&self, id: NodeId) -> &str {
        &self.slot(id).member.peer
    }

    /// Cuts all links of a node.
    pub(crate) fn isolate(&self, id: NodeId) {
        self.others(id).into_iter().for_each(|other| self.cut(id, other));
    }

    /// Isolates a follower until the others have purged entries that it lacks. After
    /// [`heal`](Self::heal) it needs a snapshot. Returns its id and the orders that it lacks.
    pub(crate) async fn isolate_until_purge(&self) -> (NodeId, BTreeMap<String, u64>) {
        let leader = self.leader().await;
        // The last one, because `buy_many` uses the first node that answers.
        let lagging = self.others(leader).pop().unwrap();
        self.isolate(lagging);
        let last = self.node(lagging).status().last_log_index;
        let bought = self.buy_many("missed", 150).await;
        eventually("the others have purged entries that the follower lacks", || async {
            let purged = |id: NodeId| self.node(id).status().purged_index;
            self.others(lagging).into_iter().all(|id| purged(id) > last.map(|last| last + 1))
        })
        .await;
        (lagging, bought)
    }

    pub(crate) fn heal(&self) {
        *lock(&self.links.0) = Faults::default();
    }

    /// Waits until these nodes agree on a leader among them, and returns it.
    pub(crate) async fn leader_among(&self, ids: &[NodeId]) -> NodeId {
        eventually(&format!("nodes {ids:?} agree on a leader"), || async {
            self.agreed_leader(ids).is_some()
        })
        .await;
        match self.agreed_leader(ids) {
            Some(leader) => leader,
            None => Box::pin(self.leader_among(ids)).await,
        }
    }

    fn agreed_leader(&self, ids: &[NodeId]) -> Option<NodeId> {
        let mut leaders = ids.iter().map(|id| self.node(*id).leader().map(|(id, _)| id));
        let first = leaders.next()??;
        (ids.contains(&first) && leaders.all(|leader| leader == Some(first))).then_some(first)
    }

    pub(crate) async fn leader(&self) -> NodeId {
        self.leader_among(&self.running()).await
    }

    pub(crate) async fn write(
        &self,
        id: NodeId,
        key: Option<KeyClaim>,
        command: Command,
        deadline: Duration,
    ) -> Result<Reply, WriteError> {
        self.ask(id, move |node| async move { node.write(key, command, deadline).await }).await
    }

    pub(crate) async fn read(
        &self,
        id: NodeId,
        freshness: Freshness,
        deadline: Duration,
    ) -> Result<Arc<View>, ReadError> {
        self.ask(id, move |node| async move { node.read(freshness, deadline).await }).await
    }

    pub(crate) async fn put_item(&self, stock: u64) {
        let command = Command::PutItem(PutItem {
            id: ITEM,
            title: "The tested item".to_owned(),
            topic: "tests".to_owned(),
            price_cents: 100,
            stock: Some(stock),
            precondition: Precondition::None,
            ..PutItem::default()
        });
        let id = self.running()[0];
        self.write(id, None, command, DEADLINE).await.expect("the item is stored");
    }

    /// Orders one unit through a node. The name is the idempotency key and the order's reference.
    pub(crate) async fn buy(
        &self,
        id: NodeId,
        name: &str,
        deadline: Duration,
    ) -> Result<Applied, WriteError> {
        let command = purchase(name);
        let key = KeyClaim::new(name, &command);
        Ok(self.write(id, Some(key), command, deadline).await?.applied)
    }

    /// Orders one unit through any running node, with retries until the order is confirmed. Returns
    /// the order's id.
    pub(crate) async fn buy_with_retries(&self, name: &str) -> u64 {
        let until = Instant::now() + DEADLINE;
        loop {
            for id in self.running() {
                match self.buy(id, name, SHORT).await {
                    Ok(Applied { outcome: Outcome::Ordered(order), .. }) => return order,
                    Ok(other) => panic!("{name}: {other:?}"),
                    Err(_) => {}
                }
            }
            assert!(Instant::now() < until, "{name} is not confirmed");
        }
    }

    /// Places this many orders. Returns their ids by name.
    pub(crate) async fn buy_many(&self, prefix: &str, count: u64) -> BTreeMap<String, u64> {
        let mut bought = BTreeMap::new();
        for number in 1..=count {
            let name = format!("{prefix}-{number}");
            let order = self.buy_with_retries(&name).await;
            bought.insert(name, order);
        }
        bought
    }

    /// Waits until all running nodes have the same state, and verifies it.
    pub(crate) async fn assert_equal(&self) -> Arc<View> {
        let ids = self.running();
        let views = || ids.iter().map(|id| self.node(*id).view()).collect::<Vec<_>>();
        let same = |views: &[Arc<View>]| {
            let hash = |view: &View| (view.state.applied(), view.state.state_hash());
            views.iter().all(|view| hash(view) == hash(&views[0]))
        };
        eventually("all nodes have the same state", || async { same(&views()) }).await;
        let views = views();
        for view in &views {
            for check in verify::verify(view).unwrap() {
                assert!(check.mismatches.is_empty(), "{}: {:?}", check.name, check.mismatches);
            }
        }
        views.into_iter().next().unwrap()
    }

    /// Checks that each of these orders exists once, under its id.
    pub(crate) async fn assert_bought(&self, bought: &BTreeMap<String, u64>) {
        let view = self.assert_equal().await;
        let found = orders_by_reference(&view);
        for (name, order) in bought {
            assert_eq!(found.get(name), Some(&vec![*order]), "{name}");
        }
        for (name, orders) in found {
            assert_eq!(orders.len(), 1, "{name}: {orders:?}");
        }
    }
}

/// Shuts down a runtime, and waits until all its tasks have ended.
async fn shut_down(runtime: Runtime) {
    let ended = tokio::task::spawn_blocking(move || runtime.shutdown_timeout(DEADLINE)).await;
    ended.unwrap();
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for slot in &self.slots {
            if let Some(running) = lock(&slot.running).take() {
                drop(running.node);
                running.runtime.shutdown_background();
            }
        }
    }
}

pub(crate) fn purchase(name: &str) -> Command {
    Command::PlaceOrder(PlaceOrder {
        lines: vec![PlaceOrderLine { item: ITEM, quantity: 1, ..PlaceOrderLine::default() }],
        reference: Some(name.to_owned()),
        ..PlaceOrder::default()
    })
}

/// The ids of all orders, by reference.
pub(crate) fn orders_by_reference(view: &View) -> BTreeMap<String, Vec<u64>> {
    let mut found: BTreeMap<String, Vec<u64>> = BTreeMap::new();
    for FullOrder { order, .. } in
        view.list_orders(&Default::default(), None, 1 << 20).unwrap().rows
    {
        let reference = order.reference.as_deref().unwrap_or_default().to_owned();
        found.entry(reference).or_default().push(order.id);
    }
    found
}

/// Unwraps an error, for tests of refusals.
pub(crate) fn refused<T: Debug, E>(result: Result<T, E>) -> E {
    match result {
        Ok(value) => panic!("not refused: {value:?}"),
        Err(error) => error,
    }
}

/// Clients that order in the background.
pub(crate) struct Load {
    stop: Arc<AtomicBool>,
    clients: Vec<JoinHandle<BTreeMap<String, u64>>>,
    confirmed: Arc<AtomicU32>,
}

impl Load {
    pub(crate) fn start(cluster: &Arc<Cluster>, clients: usize) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let confirmed = Arc::new(AtomicU32::new(0));
        let tasks = (0..clients).map(|client| {
            let (cluster, stop, confirmed) = (cluster.clone(), stop.clone(), confirmed.clone());
            tokio::spawn(async move { run_client(&cluster, client, &stop, &confirmed).await })
        });
        let clients = tasks.collect();
        Self { stop, clients, confirmed }
    }

    /// Waits until this many more orders are confirmed.
    pub(crate) async fn await_orders(&self, more: u32) {
        let target = self.confirmed.load(Ordering::Relaxed) + more;
        eventually(&format!("{more} more orders are confirmed"), || async {
            self.confirmed.load(Ordering::Relaxed) >= target
        })
        .await;
    }

    /// Stops the clients and returns their confirmed orders.
    pub(crate) async fn finish(self) -> BTreeMap<String, u64> {
        self.stop.store(true, Ordering::Relaxed);
        let mut bought = BTreeMap::new();
        for client in self.clients {
            bought.extend(client.await.unwrap());
        }
        bought
    }
}

/// Places orders through all nodes, round-robin. An unconfirmed order is retried with the same key,
/// so at the end only the outcome of the last one can be unknown.
async fn run_client(
    cluster: &Cluster,
    client: usize,
    stop: &AtomicBool,
    confirmed: &AtomicU32,
) -> BTreeMap<String, u64> {
    let ids = cluster.ids();
    let mut bought = BTreeMap::new();
    let mut attempt = client;
    for number in 1.. {
        let name = format!("client{client}-{number}");
        let command = purchase(&name);
        let key = KeyClaim::new(&name, &command);
        loop {
            if stop.load(Ordering::Relaxed) {
                return bought;
            }
            attempt += 1;
            let command = command.clone();
            let write = cluster.try_ask(ids[attempt % ids.len()], move |node| async move {
                node.write(Some(key), command, SHORT).await
            });
            match write.await {
                Some(Ok(Reply { applied: Applied { outcome, .. }, .. })) => {
                    let Outcome::Ordered(order) = outcome else { panic!("{name}: {outcome:?}") };
                    bought.insert(name, order);
                    confirmed.fetch_add(1, Ordering::Relaxed);
                    break;
                }
                Some(Err(_)) | None => tokio::time::sleep(Duration::from_millis(10)).await,
            }
        }
    }
    bought
}
