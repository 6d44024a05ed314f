//! Tests of the state machine with its store: every command, random histories, restarts and
//! snapshots.

mod archive;
mod backorders;
mod batches;
mod bound;
mod branch_history;
mod carts;
mod changes;
mod channel_orders;
mod channels;
mod charges;
mod chunks_read;
mod commit_default;
mod correction;
mod customer_limits;
mod damage;
mod dated_lines;
mod erasure;
mod expiry;
mod idempotency;
mod item_names;
mod items;
mod judge;
mod lamps;
mod late_parcels;
mod locations;
mod long_history;
mod maintenance;
mod old_keys;
mod orderable;
mod orders;
mod overlapping_imports;
mod past_orders;
mod pickups;
mod policy;
mod purge;
mod random_commands;
mod recovery;
mod references;
mod released_rules;
mod reservations;
mod restore;
mod returns;
mod sales;
mod sales_scan;
mod shared_limits;
mod shelf_debts;
mod shop_model;
mod skipped_time;
mod stockroom;
mod stories;
mod titles;
mod unknown_skus;

use std::sync::Arc;

use pygmy_storage::{
    Error,
    apply::{ApplyState, apply},
    disk::{Level, MemoryVolume, Volume},
    model::{
        Applied, BatchOrder, BatchOutcome, CancelOrder, Change, Changes, Command, KeyClaim,
        Outcome, PlaceOrder, PlaceOrderLine, PlaceOrders, Precondition, Proposal, PutItem, Reserve,
        StockPolicy,
    },
    packed::{CHUNK_ROWS, History},
    persist::{
        checkpoint::DirtyPages,
        store::{self, Origin, StateStore},
        verify,
    },
    query::{View, journal::Entry},
    state::{Effects, RECENT_ORDERS, State},
};

/// A state with its store. Entries are applied as a node applies them.
struct Machine {
    volume: Arc<dyn Volume>,
    store: StateStore,
    apply_state: ApplyState,
    history: Arc<History>,
    dirty: DirtyPages,
}

impl Machine {
    fn open(volume: Arc<dyn Volume>) -> (Self, Origin) {
        let (store, view, origin) = loop {
            match StateStore::open(volume.clone()) {
                // sled's threads may keep the files open for a short time after the last handle is
                // dropped.
                Err(Error::Locked { .. }) => std::thread::yield_now(),
                opened => break opened.unwrap(),
            }
        };
        let View { state, history } = view;
        let apply_state = ApplyState::new(state);
        (Self { volume, store, apply_state, history, dirty: DirtyPages::default() }, origin)
    }

    fn memory() -> Self {
        Self::open(Arc::new(MemoryVolume::new())).0
    }

    /// A store in memory, at the highest feature level, that reports no shipments.
    fn latest() -> Self {
        let mut m = Self::memory();
        m.run(Command::RaiseLevel(Level::LATEST));
        m.run(stock_policy(false));
        m
    }

    /// The same store after a checkpoint and a start.
    fn restarted(mut self) -> Self {
        self.checkpoint();
        let (volume, before) = (self.volume.clone(), fingerprint(&self));
        drop(self);
        let m = Self::open(volume).0;
        assert_eq!(fingerprint(&m), before);
        m
    }

    fn install_own_snapshot(&mut self) {
        let (file, _) = store::build_snapshot(&*self.volume, &self.view(), &mut || ()).unwrap();
        self.install(&file);
    }

    /// Makes all orders so far leave memory, by selling a free item without a stock.
    fn age_orders(&mut self) {
        const FILLER: u64 = 1000;
        let Command::PutItem(mut item) = put(FILLER, 0, 0) else { unreachable!() };
        (item.stock, item.flags.is_tracked) = (None, Some(false));
        self.run(Command::PutItem(item));
        let policy = self.state().stock_policy();
        self.run(stock_policy(false));
        for _ in 0..RECENT_ORDERS + CHUNK_ROWS {
            assert!(matches!(self.run(order(&[(FILLER, 1)])), Outcome::Ordered(_)));
        }
        self.run(Command::SetStockPolicy(policy));
        self.checkpoint();
    }

    fn state(&self) -> &State {
        self.apply_state.state()
    }

    fn apply(&mut self, proposal: &Proposal) -> Applied {
        let index = self.state().applied().map_or(0, |index| index + 1);
        let mut effects = Effects::default();
        let applied = apply(&mut self.apply_state, index, proposal, &mut effects);
        self.dirty.take(&mut effects);
        applied
    }

    fn run(&mut self, command: Command) -> Outcome {
        self.apply(&Proposal { stamp_ms: 1000, key: None, command, author: Default::default() })
            .outcome
    }

    fn checkpoint(&mut self) {
        let packed =
            self.store.checkpoint(self.apply_state.state(), &self.dirty, &mut || ()).unwrap();
        self.dirty.clear();
        self.apply_state.evict_packed(packed);
    }

    fn install(&mut self, file: &str) {
        let view = self.store.install(file, &mut || ()).unwrap();
        assert_eq!(view.state.state_hash(), self.state().state_hash());
        (self.apply_state, self.history) = (ApplyState::new(view.state), view.history);
        self.dirty.clear();
    }

    /// The changes after an index.
    fn changes(&self, after: u64) -> Vec<Change> {
        match self.view().changes(after, 1000).unwrap() {
            Changes::Page(page) => page.changes.iter().map(|row| row.change).collect(),
            gone @ Changes::Gone { .. } => panic!("{gone:?}"),
        }
    }

    fn view(&self) -> View {
        View { state: self.state().clone(), history: self.history.clone() }
    }

    fn assert_consistent(&self) {
        self.view().update_sales().unwrap();
        for check in verify::verify(&self.view()).unwrap() {
            assert!(check.mismatches.is_empty(), "{check:?}");
        }
        assert!(self.apply_state.key_index_is_consistent());
    }
}

fn put(id: u64, price_cents: u64, stock: u64) -> Command {
    Command::PutItem(PutItem {
        id,
        title: format!("Title {id}"),
        topic: format!("Topic {}", id % 3),
        price_cents,
        stock: Some(stock),
        precondition: Precondition::None,
        ..PutItem::default()
    })
}

fn plain_order(lines: &[(u64, u64)]) -> PlaceOrder {
    PlaceOrder {
        lines: lines
            .iter()
            .map(|&(item, quantity)| PlaceOrderLine { item, quantity, ..PlaceOrderLine::default() })
            .collect(),
        reference: Some("ref".to_owned()),
        ..PlaceOrder::default()
    }
}

fn order(lines: &[(u64, u64)]) -> Command {
    Command::PlaceOrder(plain_order(lines))
}

/// A batch of orders with one line each: key, item and units.
fn batch(orders: &[(Option<&str>, u64, u64)]) -> PlaceOrders {
    let orders = orders.iter().map(|&(key, item, quantity)| {
        let order = plain_order(&[(item, quantity)]);
        let key = key.map(|key| KeyClaim::new(key, &Command::PlaceOrder(order.clone())));
        BatchOrder { key, order }
    });
    PlaceOrders { orders: orders.collect() }
}

fn batch_outcome(outcome: Outcome) -> BatchOutcome {
    match outcome {
        Outcome::Batch(batch) => BatchOutcome::clone(&batch),
        other => panic!("{other:?}"),
    }
}

fn reserve(lines: &[(u64, u64)], ttl_ms: u64) -> Command {
    let PlaceOrder { lines, customer, reference, .. } = plain_order(lines);
    Command::Reserve(Reserve { lines, ttl_ms, customer, reference, ..Reserve::default() })
}

/// The command with which a node that has this view cancels an order.
fn cancel(view: &View, id: u64, reason: Option<&str>) -> Command {
    let order = view.order(id).unwrap().unwrap();
    Command::CancelOrder(CancelOrder::of(&order, reason.map(str::to_owned)))
}

fn stock_policy(commits: bool) -> Command {
    let policy = StockPolicy { commits, ..StockPolicy::default() };
    Command::SetStockPolicy(policy)
}

/// The rows of the journal from a log time on.
fn journal(view: &View, from_ms: u64) -> Vec<Entry> {
    let mut reader = view.journal(from_ms..u64::MAX, None).unwrap();
    std::iter::from_fn(|| reader.read().unwrap()).collect()
}

fn at(stamp_ms: u64, command: Command) -> Proposal {
    Proposal { stamp_ms, key: None, command, author: Default::default() }
}

fn keyed(key: &str, stamp_ms: u64, command: Command) -> Proposal {
    Proposal {
        stamp_ms,
        key: Some(KeyClaim::new(key, &command)),
        command,
        author: Default::default(),
    }
}

fn fingerprint(m: &Machine) -> (u128, Vec<(u64, u128)>) {
    (m.state().state_hash(), m.state().hash_ring().collect())
}

/// The level and the body of a sealed record.
fn hex(sealed: Vec<u8>) -> String {
    let (level, body) = pygmy_storage::disk::codec::unseal_body(&sealed, "golden").unwrap();
    [&[level.number()], body].concat().iter().map(|byte| format!("{byte:02x}")).collect()
}
