//! Writes the backup of a store with years of channel orders.
//!
//! Sending millions of orders would take an hour, so their commands go directly to `apply`, with
//! checkpoints as on a node.

use std::{
    fs,
    path::{Path, PathBuf},
    sync::Arc,
    time::Instant,
};

use anyhow::{Context, Result, bail};
use pygmy_bench::{Items, STOCK};
use pygmy_client::Client;
use pygmy_harness::ports::free_ports;
use pygmy_raft::{
    read_view::encode_raft,
    types::alias::{LeaderId, LogId, StoredMembership},
};
use pygmy_storage::{
    apply::{ApplyState, try_apply},
    disk::{DirVolume, Level},
    model::{
        BookStock, ChannelCall, ChannelOrder, Command, Outcome, PlaceOrder, PlaceOrderLine,
        Proposal, PutItem, ReportedUnits, StockChange, StockFact, StockReason,
    },
    persist::{checkpoint::DirtyPages, snapshot, store::StateStore},
    query::View,
    state::Effects,
};
use rustix::process::Signal;
use serde::Deserialize;

use super::orders::{OldOrder, sku};
use crate::process::Process;

/// 3,000 orders a day.
const ORDER_INTERVAL_MS: u64 = 28_800;
/// An ordinary order and a delivery follow this many channel orders, for journal and ledger.
const OTHER_WORK_INTERVAL: u64 = 100;
const CHECKPOINT_ENTRIES: u64 = 20_000;
const CACHE_BYTES: u64 = 64 << 20;

/// Returns a backup at the feature level of `program`. Writes it unless `directory` has it.
pub async fn backup(program: &Path, directory: &Path, items: u32, orders: u64) -> Result<PathBuf> {
    fs::create_dir_all(directory)
        .with_context(|| format!("cannot create {}", directory.display()))?;
    let directory = directory.canonicalize()?;
    let scratch = tempfile::tempdir_in(&directory)?;
    let level = level_of(program, scratch.path()).await?;
    let file = directory.join(format!("level-{level}-items-{items}-orders-{orders}.backup"));
    if !file.exists() {
        eprintln!("writing {}", file.display());
        let (began, draft) = (Instant::now(), scratch.path().join("draft"));
        let level = Level::LATEST.allow(level, "the measured program")?;
        let view =
            fill(&scratch.path().join("store"), level, Items { count: items }, orders).await?;
        snapshot::export(&view, &mut fs::File::create(&draft)?)?;
        fs::rename(draft, &file)?;
        eprintln!("the backup took {} s", began.elapsed().as_secs());
    }
    Ok(file)
}

/// The feature level that a program gives a new store.
async fn level_of(program: &Path, scratch: &Path) -> Result<u8> {
    let program =
        program.canonicalize().with_context(|| format!("cannot find {}", program.display()))?;
    let address = format!("127.0.0.1:{}", free_ports(1)?[0]);
    let data = scratch.join("single").display().to_string();
    let args = ["serve", "--single", "--data", &data, "--listen", &address].map(str::to_owned);
    let mut node = Process::start("a single node", &program, &args, None, &scratch.join("log"))?;
    let client = Client::new(&format!("http://{address}"))?;
    let level = async |_: &str| {
        let level = client.cluster_status().await.ok()?.level;
        (level > Level::FIRST.number()).then_some(level)
    };
    let level = node.until("has its feature level", level).await?;
    node.stop(Signal::TERM).await?;
    Ok(level)
}

async fn fill(directory: &Path, level: Level, items: Items, orders: u64) -> Result<View> {
    fs::create_dir(directory)?;
    let (store, view, _) = StateStore::open(Arc::new(DirVolume::open(directory, CACHE_BYTES)?))?;
    let now_ms = u64::try_from(jiff::Timestamp::now().as_millisecond())?;
    let mut replica = Replica {
        store,
        state: ApplyState::new(view.state),
        dirty: DirtyPages::default(),
        entries: 0,
        stamp_ms: now_ms - orders * ORDER_INTERVAL_MS,
    };
    replica.apply(Command::RaiseLevel(level))?;
    (0..items.count).try_for_each(|position| replica.apply(item(items.id(position))))?;

    // Each reference is new, so the search for it counts as done. Only serde can set that field.
    let no_call = ChannelCall::Hold { lines: Vec::new(), ttl_ms: 0 };
    let mut searched = serde_json::to_value(ChannelOrder::new(String::new(), no_call))?;
    for number in 0..orders {
        replica.stamp_ms += ORDER_INTERVAL_MS;
        let OldOrder { reference, customer, cart } = OldOrder::new(number, items);
        searched["search"]["rows"] = replica.state.state().order_count().into();
        let mut report = ChannelOrder::deserialize(&searched)?;
        let lines = cart.map(|item| (sku(item), ReportedUnits::new(1, 1, 0))).into();
        report.call = ChannelCall::Report { revision: 2, lines, is_baseline: false };
        (report.reference, report.customer) = (reference, Some(customer));
        replica.apply(Command::ChannelOrder(report))?;
        if (number + 1).is_multiple_of(OTHER_WORK_INTERVAL) {
            replica.apply(ordinary_order(number, &cart))?;
            replica.apply(delivery(number, &cart))?;
            // Lets a signal end the program.
            tokio::task::yield_now().await;
        }
    }
    let last = LogId::new(LeaderId { term: 1, node_id: 1 }, replica.entries - 1);
    replica.state.set_raft(encode_raft(Some(last), &StoredMembership::default()));
    replica.checkpoint()?;
    Ok(View { state: replica.state.state().clone(), history: view.history })
}

fn item(id: u64) -> Command {
    Command::PutItem(PutItem {
        id,
        title: format!("Benchmark item {id}"),
        topic: "Benchmark".into(),
        price_cents: 100,
        stock: Some(STOCK),
        sku: Some(sku(id)),
        ..PutItem::default()
    })
}

fn ordinary_order(number: u64, cart: &[u64]) -> Command {
    let line = |&item| PlaceOrderLine { item, quantity: 1, ..PlaceOrderLine::default() };
    let (lines, reference) = (cart.iter().map(line).collect(), Some(format!("web-{number}")));
    Command::PlaceOrder(PlaceOrder { lines, reference, ..PlaceOrder::default() })
}

/// Replaces the units of the ordinary order.
fn delivery(number: u64, cart: &[u64]) -> Command {
    let reference = Some(format!("note-{number}"));
    let mut sheet = BookStock::new(StockReason::Received, reference, StockFact::default());
    sheet.lines.extend(cart.iter().map(|item| ((*item, None), StockChange::Delta(1))));
    Command::BookStock(sheet)
}

/// A state on disk, without a log.
struct Replica {
    store: StateStore,
    state: ApplyState,
    dirty: DirtyPages,
    entries: u64,
    stamp_ms: u64,
}

impl Replica {
    fn apply(&mut self, command: Command) -> Result<()> {
        let proposal =
            Proposal { stamp_ms: self.stamp_ms, key: None, command, author: Default::default() };
        let mut effects = Effects::default();
        let applied = try_apply(&mut self.state, self.entries, &proposal, &mut effects)?;
        if let Outcome::Rejected(why) = applied.outcome {
            bail!("the old store refuses {:?}: {why}", proposal.command);
        }
        self.dirty.take(&mut effects);
        self.entries += 1;
        if self.entries.is_multiple_of(CHECKPOINT_ENTRIES) {
            self.checkpoint()?;
        }
        Ok(())
    }

    fn checkpoint(&mut self) -> Result<()> {
        let packed = self.store.checkpoint(self.state.state(), &self.dirty, &mut || ())?;
        self.dirty.clear();
        self.state.evict_packed(packed);
        Ok(())
    }
}
