//! Writes the backup of a store with a long history.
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
use pygmy_client::Client;
use pygmy_harness::ports::free_ports;
use pygmy_raft::{
    read_view::encode_raft,
    types::alias::{LeaderId, LogId, StoredMembership},
};
use pygmy_storage::{
    apply::{ApplyState, try_apply},
    disk::{DirVolume, Level},
    model::{Author, ChannelCall, ChannelOrder, Command, Outcome, Proposal},
    packed::History,
    persist::{checkpoint::DirtyPages, snapshot, store::StateStore},
    query::View,
    state::Effects,
};
use rustix::process::Signal;
use serde::Deserialize;

use crate::process::Process;

const CHECKPOINT_ENTRIES: u64 = 20_000;
const CACHE_BYTES: u64 = 64 << 20;

/// Returns a backup at the feature level of `program`. Unless `directory` has one with this name,
/// `fill` writes a history of `span_ms` that ends now.
pub(super) async fn backup(
    program: &Path,
    directory: &Path,
    (name, span_ms): (&str, u64),
    fill: impl AsyncFnOnce(&mut Replica) -> Result<()>,
) -> Result<PathBuf> {
    fs::create_dir_all(directory)
        .with_context(|| format!("cannot create {}", directory.display()))?;
    let directory = directory.canonicalize()?;
    let scratch = tempfile::tempdir_in(&directory)?;
    let level = level_of(program, scratch.path()).await?;
    let file = directory.join(format!("level-{level}-{name}.backup"));
    if !file.exists() {
        eprintln!("writing {}", file.display());
        let (began, draft) = (Instant::now(), scratch.path().join("draft"));
        let now_ms = u64::try_from(jiff::Timestamp::now().as_millisecond())?;
        let mut replica = Replica::open(&scratch.path().join("store"), now_ms - span_ms)?;
        replica.apply(Command::RaiseLevel(Level::LATEST.allow(level, "the measured program")?))?;
        fill(&mut replica).await?;
        snapshot::export(&replica.finish()?, &mut fs::File::create(&draft)?)?;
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

/// A state on disk, without a log.
pub(super) struct Replica {
    store: StateStore,
    state: ApplyState,
    history: Arc<History>,
    dirty: DirtyPages,
    entries: u64,
    /// A call whose search has found nothing. Only serde can set that field.
    searched: serde_json::Value,
    /// The time and the author of the next entries.
    pub(super) stamp_ms: u64,
    pub(super) author: Author,
}

impl Replica {
    fn open(directory: &Path, stamp_ms: u64) -> Result<Self> {
        fs::create_dir(directory)?;
        let (store, view, _) =
            StateStore::open(Arc::new(DirVolume::open(directory, CACHE_BYTES)?))?;
        let no_call = ChannelCall::Hold { lines: Vec::new(), ttl_ms: 0 };
        Ok(Self {
            store,
            state: ApplyState::new(view.state),
            history: view.history,
            dirty: DirtyPages::default(),
            entries: 0,
            searched: serde_json::to_value(ChannelOrder::new(String::new(), no_call))?,
            stamp_ms,
            author: Author::default(),
        })
    }

    /// A call for a reference that is new, so that the search for it counts as done.
    pub(super) fn new_order(
        &mut self,
        reference: String,
        call: ChannelCall,
    ) -> Result<ChannelOrder> {
        self.searched["search"]["rows"] = self.state.state().order_count().into();
        let mut order = ChannelOrder::deserialize(&self.searched)?;
        (order.reference, order.call) = (reference, call);
        Ok(order)
    }

    pub(super) fn search_and_apply(&mut self, mut command: Command) -> Result<()> {
        self.view().search_facts(std::slice::from_mut(&mut command), &self.author)?;
        self.apply(command)
    }

    pub(super) fn apply(&mut self, command: Command) -> Result<()> {
        let author = self.author.clone();
        let proposal = Proposal { stamp_ms: self.stamp_ms, key: None, command, author };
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

    fn view(&self) -> View {
        View { state: self.state.state().clone(), history: Arc::clone(&self.history) }
    }

    fn checkpoint(&mut self) -> Result<()> {
        let packed = self.store.checkpoint(self.state.state(), &self.dirty, &mut || ())?;
        self.dirty.clear();
        self.state.evict_packed(packed);
        Ok(())
    }

    fn finish(&mut self) -> Result<View> {
        let last = LogId::new(LeaderId { term: 1, node_id: 1 }, self.entries - 1);
        self.state.set_raft(encode_raft(Some(last), &StoredMembership::default()));
        self.checkpoint()?;
        Ok(self.view())
    }
}
