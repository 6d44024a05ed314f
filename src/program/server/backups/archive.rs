//! Writes the log of the cluster to its archive. `docs/internals/archive.md` has the reasons.
//!
//! The leader writes, and the archive itself says where to continue. The other members copy the
//! leader's progress, so that their logs keep the entries that they would have to write after it.

use std::{
    io::ErrorKind,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use anyhow::ensure;
use parking_lot::{Mutex, MutexGuard};
use pygmy_base::task::spawn_blocking;
use pygmy_raft::{
    archive::{Position, Progress},
    member::ClusterId,
    node::Freshness,
    production::Node,
};
use pygmy_rest::{cluster_settings::ClusterSettings, registry, time};
use pygmy_storage::model::LogIndex;
use tokio::{
    sync::watch,
    time::{Instant, sleep, sleep_until},
};

use super::{
    conditions::{Backoff, Conditions},
    export,
};
use crate::{
    backup::{
        archive::{Archive, ArchiveFile},
        encoding::Recipients,
        repository::{Repository, cause},
    },
    config::backup_schedule::Target,
};

/// The interval at which the settings and the leadership are checked, and progress is recorded.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The interval of segments while the log grows.
const SEGMENT_INTERVAL: Duration = Duration::from_secs(1);
/// The promise to the operator: a longer lag is a warning.
pub(super) const LAG_MAX: Duration = Duration::from_secs(5);
/// The interval at which the newest base and segment must still exist.
const PRESENCE_INTERVAL: Duration = Duration::from_secs(5);
/// The interval of the retention, and of the search for missing segments.
const UPKEEP_INTERVAL: Duration = Duration::from_secs(3600);
/// A new base follows after this much log time or this many entries. Both bound a replay.
const BASE_INTERVAL_MS: u64 = DAY_MS;
const BASE_ENTRIES: u64 = 10_000_000;
const DAY_MS: u64 = 24 * 3_600_000;
/// The longest pauses after a failed segment, listing and base.
const RETRY_MAX: Duration = Duration::from_secs(4);
const OPEN_RETRY_MAX: Duration = Duration::from_secs(15);
const BASE_RETRY_MAX: Duration = Duration::from_secs(60);
/// The time for which a gap is a warning: long enough for an alert.
const GAP_SHOWN_FOR: Duration = Duration::from_secs(30 * 60);
/// The time for the last segment of a member that no longer leads.
const LAST_SEGMENT_TIMEOUT: Duration = Duration::from_secs(2);
const READ_TIMEOUT: Duration = Duration::from_secs(2);

/// The settings of the archive.
#[derive(PartialEq)]
struct Plan {
    target: Target,
    cluster: ClusterId,
    encrypt_to: Vec<String>,
    keep_days: u64,
    /// The index of their last change. A base follows it, so that a new key suffices alone.
    version: LogIndex,
}

impl Plan {
    fn of(node: &Node) -> Option<Self> {
        let (settings, version) =
            registry::get::<ClusterSettings>(&node.read_views().registry()).ok()?;
        let ClusterSettings { archive_to, encrypt_to, keep_days, .. } = settings;
        let (target, cluster) = (Target::parse(&archive_to?)?, node.cluster()?);
        Some(Self { target, cluster, encrypt_to, keep_days, version: version? })
    }
}

/// Runs until `stopping` is set.
pub(super) async fn run(node: Arc<Node>, data_dir: PathBuf, stopping: watch::Receiver<bool>) {
    let is_running = || !*stopping.borrow() && stopping.has_changed().is_ok();
    let mut target = None;
    while is_running() {
        let plan = Plan::of(&node);
        let current = plan.as_ref().map(|plan| plan.target.clone());
        if target != current {
            node.record_archive(current.as_ref().map(|_| Progress::default()));
            target = current;
        }
        match plan {
            Some(plan) if node.is_leader() && node.has_recovered() => {
                let writer = Writer::new(&node, plan);
                tokio::select! {
                    () = writer.write(&data_dir) => {}
                    () = writer.report_while(|| is_running() && node.is_leader()) => {}
                }
                // A member that shuts down may have no successor.
                let _ = tokio::time::timeout(LAST_SEGMENT_TIMEOUT, writer.finish()).await;
                continue;
            }
            Some(_) => node.record_archive(node.archive_of_leader().or_else(|| node.archive())),
            None => {}
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// The archive while this member leads and the settings stay the same.
struct Writer<'a> {
    node: &'a Node,
    plan: Plan,
    conditions: Conditions,
    state: Mutex<State>,
}

struct State {
    /// Missing until the archive was listed.
    opened: Option<(Archive, Recipients)>,
    /// The newest base, if the segments follow it without a gap.
    base: Option<ArchiveFile>,
    /// The newest segment that this writer has written or continued.
    segment: Option<ArchiveFile>,
    /// Whether the files are known to be from this history of the cluster. After a restart of all
    /// members they need not be: these may have started from old copies of their directories.
    is_own: bool,
    progress: Progress,
    /// The lag is the time since this one.
    complete_at: Instant,
    gap_found_at: Option<Instant>,
}

/// Why the writer lists the archive again.
#[derive(PartialEq)]
enum Break {
    /// The log no longer has the next entry.
    Purged,
    /// Files are missing.
    Lost,
}

impl<'a> Writer<'a> {
    fn new(node: &'a Node, plan: Plan) -> Self {
        let (progress, now) = (node.archive().unwrap_or_default(), Instant::now());
        let complete_at = now.checked_sub(Duration::from_millis(progress.lag_ms)).unwrap_or(now);
        let state = State {
            opened: None,
            base: None,
            segment: None,
            is_own: progress.restorable.is_some(),
            progress,
            complete_at,
            gap_found_at: None,
        };
        Self { node, plan, conditions: Conditions::default(), state: Mutex::new(state) }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    fn is_current(&self) -> bool {
        Plan::of(self.node).as_ref() == Some(&self.plan)
    }

    /// Shows the failure of a step, or ends its warning.
    fn note<T>(&self, step: &'static str, result: anyhow::Result<T>) -> Option<T> {
        let (name, target) = (self.node.name(), &self.plan.target);
        let warning =
            |error| format!("{name} cannot {step} the archive {target}: {}", cause(error));
        self.conditions.set(step, result.as_ref().err().map(warning));
        result.ok()
    }

    fn note_gap(&self, warning: String) {
        self.state().gap_found_at = Some(Instant::now());
        let minutes = GAP_SHOWN_FOR.as_secs() / 60;
        let warning = format!("{warning}. This warning ends by itself after {minutes} minutes");
        self.conditions.set("gap", Some(warning));
    }

    async fn report_while(&self, holds: impl Fn() -> bool) {
        while holds() && self.is_current() {
            self.report();
            sleep(POLL_INTERVAL).await;
        }
    }

    fn report(&self) {
        let mut state = self.state();
        let lag = state.complete_at.elapsed();
        state.progress.lag_ms = lag.as_millis().try_into().unwrap_or(u64::MAX);
        self.node.record_archive(Some(state.progress));
        if state.gap_found_at.take_if(|at| at.elapsed() > GAP_SHOWN_FOR).is_some() {
            self.conditions.set("gap", None);
        }
        // The first base of a large store takes longer.
        if lag > LAG_MAX && state.progress.restorable.is_some() {
            let (target, seconds) = (&self.plan.target, LAG_MAX.as_secs());
            self.node.warn(format!("the archive {target} is more than {seconds} s behind"));
        }
        self.conditions.show(self.node);
    }

    /// Runs until it is dropped.
    async fn write(&self, data_dir: &Path) {
        let mut needs_base = false;
        loop {
            let mut backoff = Backoff::up_to(OPEN_RETRY_MAX);
            let (archive, recipients) = loop {
                match self.note("open", self.open(data_dir, &mut needs_base).await) {
                    Some(opened) => break opened,
                    None => backoff.pause().await,
                }
            };
            let reason = tokio::select! {
                reason = self.write_segments(&archive, &recipients) => reason,
                reason = self.write_bases(&archive, &recipients) => reason,
                reason = self.keep_up(&archive) => reason,
            };
            needs_base = reason == Break::Purged;
            self.state().base = None;
            if needs_base {
                let last = self.state().progress.restorable.map_or(0, |(_, time_ms)| time_ms);
                self.note_gap(format!(
                    "the archive {} has a gap after {}: it fell behind the log, and continues with \
                     a new base",
                    self.plan.target,
                    time(last)
                ));
            }
        }
    }

    /// Finds the entry to continue with.
    async fn open(
        &self,
        data_dir: &Path,
        needs_base: &mut bool,
    ) -> anyhow::Result<(Archive, Recipients)> {
        let Plan { target, cluster, encrypt_to, .. } = &self.plan;
        let repository = Repository::open(target, Some(data_dir)).await?;
        let opened =
            (Archive::new(repository, &cluster.to_string()), Recipients::parse(encrypt_to)?);
        let chain = opened.0.newest_chain().await?;
        let end = chain.as_ref().map(|[_, end]| (end.last.index, end.last.log_time_ms));
        let applied = self.node.read(Freshness::Linearizable, READ_TIMEOUT).await?.index();
        let is_foreign = end.is_some_and(|(index, _)| index > applied);
        *needs_base |= is_foreign;
        ensure!(
            !is_foreign,
            "it has entries that the cluster lacks, as after old data directories were put back; \
             set archive_to to another folder"
        );
        let written = self.state().progress.restorable;
        if written.map(|(index, _)| index) > end.map(|(index, _)| index) {
            self.note_gap(format!(
                "the archive {target} has lost files, or it is a directory that the members do not \
                 share; it continues from its last file or with a new base"
            ));
        }
        let [base, segment] = chain.filter(|_| !*needs_base).map_or([None, None], |c| c.map(Some));
        let mut state = self.state();
        state.progress.next = segment.as_ref().map_or(applied, |end| end.last.index) + 1;
        state.progress.restorable = end;
        (state.base, state.segment, state.opened) = (base, segment, Some(opened.clone()));
        tracing::info!(%target, next = state.progress.next, "archiving the log");
        Ok(opened)
    }

    async fn write_segments(&self, archive: &Archive, recipients: &Recipients) -> Break {
        let mut backoff = Backoff::up_to(RETRY_MAX);
        loop {
            let began = Instant::now();
            match self.note("write to", self.catch_up(archive, recipients).await) {
                Some(Err(reason)) => return reason,
                Some(Ok(())) => {
                    backoff = Backoff::up_to(RETRY_MAX);
                    sleep_until(began + SEGMENT_INTERVAL).await;
                }
                None => backoff.pause().await,
            }
        }
    }

    /// Writes the entries that are applied now.
    async fn catch_up(
        &self,
        archive: &Archive,
        recipients: &Recipients,
    ) -> anyhow::Result<Result<(), Break>> {
        let (began, applied) = (Instant::now(), self.node.read_views().applied());
        loop {
            let first = self.state().progress.next;
            let read = match self.node.segment(first).await {
                Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Err(Break::Purged)),
                read => read?,
            };
            let Some((segment, last)) = read else { break };
            // Entries after a change of the settings belong to the new target and the new keys.
            if !self.is_current() {
                return Ok(Ok(()));
            }
            let (file, recipients) =
                (archive.new_segment(first, last, recipients), recipients.clone());
            let encode = move || {
                let mut bytes = Vec::new();
                recipients.encrypt(&mut bytes, |out| Ok(out.write_all(&segment.encode()?)?))?;
                anyhow::Ok(bytes)
            };
            archive.repository.put(&file.path, spawn_blocking(encode).await??).await?;
            let mut state = self.state();
            (state.progress.next, state.segment) = (last.index + 1, Some(file));
            state.update_restorable();
            if Some(last.index) >= applied {
                break;
            }
        }
        let mut state = self.state();
        if state.base.is_some() && !self.conditions.has("read") {
            state.complete_at = began;
        }
        Ok(Ok(()))
    }

    async fn finish(&self) {
        let opened = self.state().opened.clone();
        if let Some((archive, recipients)) = opened
            && let Err(error) = self.catch_up(&archive, &recipients).await
        {
            tracing::info!(cause = cause(&error), "the last segment is left to the next leader");
        }
    }

    async fn write_bases(&self, archive: &Archive, recipients: &Recipients) -> Break {
        let mut backoff = Backoff::up_to(BASE_RETRY_MAX);
        loop {
            if self.is_base_due() {
                let written = self.write_base(archive, recipients).await;
                if self.note("write a base to", written).is_none() {
                    backoff.pause().await;
                    continue;
                }
                backoff = Backoff::up_to(BASE_RETRY_MAX);
            }
            sleep(PRESENCE_INTERVAL).await;
            if self.note("read", self.is_present(archive).await) == Some(false) {
                return Break::Lost;
            }
        }
    }

    fn is_base_due(&self) -> bool {
        let state = self.state();
        let Some(base) = state.base.as_ref().map(|base| base.last) else { return true };
        let entries = state.progress.next.saturating_sub(base.index + 1);
        let newest_ms = state.progress.restorable.map_or(0, |(_, time_ms)| time_ms);
        !state.is_own
            || base.index < self.plan.version
            || entries >= BASE_ENTRIES
            || newest_ms.saturating_sub(base.log_time_ms) >= BASE_INTERVAL_MS
    }

    async fn write_base(&self, archive: &Archive, recipients: &Recipients) -> anyhow::Result<()> {
        archive.remove_abandoned().await?;
        let view = self.node.view();
        ensure!(self.is_current(), "its settings have changed");
        let file = archive.new_base(Position::of(&view.state), recipients);
        export::write(self.node, view, (&archive.repository, &file.path), recipients).await?;
        tracing::info!(path = file.path, "wrote a base of the archive");
        let mut state = self.state();
        (state.base, state.is_own) = (Some(file), true);
        state.update_restorable();
        Ok(())
    }

    async fn is_present(&self, archive: &Archive) -> anyhow::Result<bool> {
        let files = {
            let state = self.state();
            // Retention may delete a segment that the base contains.
            let is_needed = |one: &&ArchiveFile| {
                state.base.as_ref().is_some_and(|base| base.last.index < one.last.index)
            };
            [state.base.clone(), state.segment.as_ref().filter(is_needed).cloned()]
        };
        for file in files.into_iter().flatten() {
            if archive.repository.length(&file.path).await?.is_none() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Deletes old files, and checks that no newer one is missing.
    async fn keep_up(&self, archive: &Archive) -> Break {
        loop {
            // In log time, because the clock of this machine may be wrong.
            let now_ms = self.node.view().state.log_time_ms();
            let before_ms = now_ms.saturating_sub(self.plan.keep_days * DAY_MS);
            self.note("delete old files of", archive.expire(before_ms).await);
            sleep(UPKEEP_INTERVAL).await;
            let written = self.state().progress.restorable.map(|(index, _)| index);
            // The other steps report an unreachable archive.
            if let Ok(chain) = archive.newest_chain().await
                && chain.map(|[_, end]| end.last.index) < written
            {
                return Break::Lost;
            }
        }
    }
}

impl State {
    fn update_restorable(&mut self) {
        let Some(base) = &self.base else { return };
        let files = self.segment.iter().chain([base]);
        self.progress.restorable = files.map(|file| (file.last.index, file.last.log_time_ms)).max();
    }
}
