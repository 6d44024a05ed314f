//! The members of a rolling upgrade with their builds, and the actions of its operator.

use std::{
    cell::{Cell, RefCell},
    fs,
    path::PathBuf,
    process::{ExitStatus, Output},
    time::Duration,
};

use anyhow::{Context, Result, bail, ensure};
use pygmy_harness::launch;
use serde_json::Value;
use tokio::{
    process::Command,
    time::{Instant, sleep, timeout},
};

use super::Build;
use crate::{
    client::Client,
    cluster::{Cluster, Facade, NodeProcess},
    history::{Clock, LogIndex},
};

/// The timeout for a member to be ready after its start.
const READY_TIMEOUT: Duration = Duration::from_secs(120);
/// The timeout of an election.
const LEADER_TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout of a leadership transfer before the leader stops. It includes the shutdown delay.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout for the leader to purge the entries that a stopped member lacks.
const PURGE_TIMEOUT: Duration = Duration::from_secs(120);
/// The timeout for the members to reach an index at which all have a state hash.
const VERIFY_TIMEOUT: Duration = Duration::from_secs(120);
/// The timeout of a subcommand.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout of a request that reads a status.
const STATUS_TIMEOUT: Duration = Duration::from_secs(10);
/// The number of entries that a follower lacks so that it does not become the next leader.
const ENTRIES_FEW: usize = 10;
/// The number of entries that are appended at once, so that the leader purges older ones.
const ENTRIES_MANY: usize = 100;
/// The most leadership transfers until a member of the wanted build leads.
const TRANSFERS_MAX: usize = 5;
/// The interval at which a condition is polled.
const POLL: Duration = Duration::from_millis(100);

/// One of the two builds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Version {
    Old,
    New,
}

/// The members with their builds.
pub(super) struct Fleet<'a> {
    cluster: &'a Cluster,
    facades: &'a [Facade],
    old: &'a Build,
    new: &'a Build,
    versions: RefCell<Vec<Version>>,
    /// The builds that have got leadership from the other build, in their first election.
    successors: RefCell<Vec<Version>>,
    /// The facade that got the last request.
    last_facade: Cell<usize>,
    clock: Clock,
}

impl<'a> Fleet<'a> {
    /// Members that all run the old build.
    pub(super) fn new(
        cluster: &'a Cluster,
        facades: &'a [Facade],
        old: &'a Build,
        new: &'a Build,
        clock: Clock,
    ) -> Self {
        let versions = RefCell::new(vec![Version::Old; cluster.len()]);
        let (successors, last_facade) = Default::default();
        Self { cluster, facades, old, new, versions, successors, last_facade, clock }
    }

    /// Prints a line of progress.
    pub(super) fn say(&self, text: &str) {
        println!("{:>6.1} s  {text}", self.clock.now().0 as f64 / 1e9);
    }

    fn build(&self, version: Version) -> &'a Build {
        match version {
            Version::Old => self.old,
            Version::New => self.new,
        }
    }

    fn version(&self, member: usize) -> Version {
        self.versions.borrow()[member]
    }

    /// A member with its build, for messages.
    fn named(&self, member: usize) -> String {
        format!("{} ({})", self.cluster.name(member), self.build(self.version(member)).name)
    }

    /// The number of members that run the new build.
    pub(super) fn upgraded(&self) -> usize {
        self.members(Version::New).len()
    }

    /// The names of the members that run this build.
    pub(super) fn members(&self, version: Version) -> Vec<&str> {
        let members = (0..self.cluster.len()).filter(|member| self.version(*member) == version);
        members.map(|member| self.cluster.name(member)).collect()
    }

    /// A follower that runs this build.
    pub(super) async fn follower(&self, version: Version) -> Result<usize> {
        let leader = self.leader().await?;
        let mut members = 0..self.cluster.len();
        members
            .find(|member| *member != leader && self.version(*member) == version)
            .with_context(|| format!("no follower runs {}", self.build(version).name))
    }

    /// A member that runs this build: a follower, or the leader if it is the only one.
    pub(super) async fn any(&self, version: Version) -> Result<usize> {
        match self.follower(version).await {
            Ok(member) => Ok(member),
            Err(_) => self.leader().await,
        }
    }

    async fn leader(&self) -> Result<usize> {
        let (leader, _term) =
            self.cluster.await_leader(LEADER_TIMEOUT).await.context("no member leads")?;
        Ok(leader)
    }

    /// Stops a member and starts it with this build on the same data directory.
    pub(super) async fn replace(&self, member: usize, version: Version) -> Result<()> {
        self.stop(member).await?;
        self.launch(member, version, &[])?;
        self.await_ready(member).await?;
        self.say(&format!("{} started on the same data directory", self.named(member)));
        Ok(())
    }

    /// Sends SIGTERM to a member and waits for its exit, which must be successful.
    pub(super) async fn stop(&self, member: usize) -> Result<()> {
        self.cluster.node(member).terminate();
        self.await_exit(member).await
    }

    async fn await_exit(&self, member: usize) -> Result<()> {
        let ended = self.cluster.node(member).exited().await;
        let status = ended.with_context(|| self.named(member))?;
        ensure!(
            status.is_some_and(|status| status.success()),
            "{} ended with {status:?} after SIGTERM\n{}",
            self.named(member),
            self.cluster.node(member).log_tail()
        );
        Ok(())
    }

    /// Starts a stopped member with a build, without waiting until it is ready.
    pub(super) fn launch(&self, member: usize, version: Version, more: &[&str]) -> Result<()> {
        self.versions.borrow_mut()[member] = version;
        let Build { program, environment, .. } = self.build(version);
        self.cluster.node(member).set_program(&program.canonicalize()?, environment);
        self.cluster.node(member).start_with(more)
    }

    async fn start(&self, member: usize) -> Result<()> {
        self.cluster.node(member).start()?;
        self.await_ready(member).await
    }

    /// Waits until a member is ready.
    pub(super) async fn await_ready(&self, member: usize) -> Result<()> {
        let ready = self.cluster.await_ready(member, READY_TIMEOUT).await;
        let log = || format!("{}\n{}", self.named(member), self.cluster.node(member).log_tail());
        ready.with_context(log)
    }

    /// The exit status of a member that ended by itself.
    pub(super) fn exit_status(&self, member: usize) -> Option<ExitStatus> {
        self.cluster.node(member).unexpected_exit()
    }

    /// Kills a member and waits for its exit.
    pub(super) async fn kill(&self, member: usize) -> Result<()> {
        self.cluster.node(member).kill();
        self.cluster.node(member).exited().await?;
        Ok(())
    }

    /// A member's data directory.
    pub(super) fn data(&self, member: usize) -> PathBuf {
        self.cluster.data(member)
    }

    /// Empties a stopped member's data directory.
    pub(super) fn empty(&self, member: usize) -> Result<()> {
        self.cluster.empty(member)
    }

    /// The log of a member since its first start.
    pub(super) fn log(&self, member: usize) -> Result<String> {
        let log = self.cluster.directory().join(self.cluster.name(member)).join("log");
        Ok(String::from_utf8_lossy(&fs::read(log)?).into_owned())
    }

    /// Sends SIGTERM to the leader, which transfers its leadership, until a member of this build
    /// leads.
    pub(super) async fn lead(&self, version: Version) -> Result<()> {
        for _ in 0..TRANSFERS_MAX {
            let leader = self.leader().await?;
            if self.version(leader) == version {
                self.say(&format!("{} leads", self.named(leader)));
                return Ok(());
            }
            self.transfer(leader, version).await?;
        }
        bail!("no member of {} leads after {TRANSFERS_MAX} transfers", self.build(version).name)
    }

    /// Restarts the leader. Followers of the other build are paused and miss a few entries, so that
    /// the leader does not choose them.
    pub(super) async fn transfer(&self, leader: usize, version: Version) -> Result<()> {
        let before = self.cluster.await_leader(LEADER_TIMEOUT).await;
        let others = (0..self.cluster.len())
            .filter(|member| *member != leader && self.version(*member) != version);
        let others: Vec<_> = others.map(|member| self.cluster.node(member)).collect();
        others.iter().for_each(|node| node.pause());
        self.append(ENTRIES_FEW).await;
        self.cluster.node(leader).terminate();
        // Only running members reply. If the transfer fails, there is no quorum without the paused
        // one.
        let after = self.cluster.await_leader(TRANSFER_TIMEOUT).await;
        // A successor that is refused has used up the next term.
        if let (Some((_, term)), Some((successor, next_term))) = (before, after)
            && next_term == term + 1
            && self.version(successor) != self.version(leader)
        {
            self.say(&format!("{} transferred to {}", self.named(leader), self.named(successor)));
            self.successors.borrow_mut().push(self.version(successor));
        }
        others.iter().for_each(|node| node.resume());
        self.await_exit(leader).await?;
        self.start(leader).await
    }

    /// Lets each build lead, until both have got leadership by a transfer from the other one. After
    /// a failed transfer an ordinary election follows, so a new leader alone proves nothing.
    pub(super) async fn transfer_both_ways(&self) -> Result<()> {
        let both = [Version::Old, Version::New];
        for _ in 0..TRANSFERS_MAX {
            for version in both {
                self.lead(version).await?;
            }
            if both.iter().all(|version| self.successors.borrow().contains(version)) {
                return Ok(());
            }
        }
        bail!("transfers between the builds succeed only to {:?}", self.successors.borrow())
    }

    /// Restarts the leader with its build, so that another member leads.
    pub(super) async fn change_leader(&self) -> Result<()> {
        let leader = self.leader().await?;
        self.transfer(leader, self.version(leader)).await?;
        self.say(&format!("{} leads", self.named(self.leader().await?)));
        Ok(())
    }

    /// Stops a follower until the leader has purged entries that it lacks. Then it must install a
    /// snapshot.
    pub(super) async fn install_snapshot(&self, member: usize) -> Result<()> {
        let leader = self.leader().await?;
        self.stop(member).await?;
        // Read after the stop, because the follower receives entries until then.
        let last = self.status(leader, "last_log_index").await?;
        let deadline = Instant::now() + PURGE_TIMEOUT;
        let purged = loop {
            let purged = self.status(leader, "purged_index").await?;
            if purged > last {
                break purged;
            }
            ensure!(Instant::now() < deadline, "{} does not purge its log", self.named(leader));
            self.append(ENTRIES_MANY).await;
            sleep(POLL).await;
        };
        self.start(member).await?;
        self.expect_snapshot(member, leader, purged).await
    }

    /// Starts an emptied member, which joins the cluster, and waits until it votes instead of its
    /// former id. Until then, the cluster tolerates no other stopped member.
    pub(super) async fn join(&self, member: usize, version: Version) -> Result<()> {
        self.launch(member, version, &["--join"])?;
        self.await_ready(member).await?;
        self.cluster.await_voters(READY_TIMEOUT).await.with_context(|| self.named(member))?;
        self.say(&format!("{} joined with an emptied data directory", self.named(member)));
        Ok(())
    }

    /// Empties a follower's directory, so that it joins again.
    pub(super) async fn join_again(&self, member: usize) -> Result<()> {
        let leader = self.leader().await?;
        self.stop(member).await?;
        self.empty(member)?;
        let purged = self.status(leader, "purged_index").await?;
        ensure!(purged > 0, "{} has purged nothing yet", self.named(leader));
        self.join(member, self.version(member)).await?;
        self.expect_snapshot(member, leader, purged).await
    }

    /// Checks that a member has installed a snapshot: it lacked entries up to `purged`, which the
    /// leader could not send.
    async fn expect_snapshot(&self, member: usize, leader: usize, purged: LogIndex) -> Result<()> {
        let (from, to) = (self.named(leader), self.named(member));
        ensure!(
            self.leader().await? == leader,
            "{from} was no longer the leader when {to} was ready"
        );
        let index = self.status(member, "snapshot_index").await?;
        ensure!(index >= purged, "{to} has a snapshot at {index}, but needed one at {purged}");
        self.say(&format!("{to} installed a snapshot from {from}"));
        Ok(())
    }

    /// Appends entries that change nothing: a batch of orders of a missing item. The reply does not
    /// matter, so there is no retry.
    async fn append(&self, entries: usize) {
        let order = r#"{"lines":[{"item":4000000000,"quantity":1}]}"#;
        let orders = vec![order; entries].join(",");
        let body = format!("{{\"atomic\":false,\"orders\":[{orders}]}}");
        let mut client = Client::new([self.facade().address()].into(), STATUS_TIMEOUT);
        let key = format!("append-{}", self.clock.now().0);
        let _ = client.post(0, "/v1/orders/batch", &key, body).await;
    }

    /// The facades in rotation.
    fn facade(&self) -> &Facade {
        let next = (self.last_facade.get() + 1) % self.facades.len();
        self.last_facade.set(next);
        &self.facades[next]
    }

    /// An index in `/readyz?verbose`, or 0 if it is missing.
    async fn status(&self, member: usize, name: &str) -> Result<LogIndex> {
        Ok(self.get(member, "/readyz?verbose=").await?[name].as_u64().unwrap_or(0))
    }

    /// A member's reply to `GET` of a path.
    pub(super) async fn get(&self, member: usize, path: &str) -> Result<Value> {
        let reply = self.cluster.client(STATUS_TIMEOUT).get(member, path).await;
        let reply = reply.map_err(|failure| {
            anyhow::anyhow!("{} does not answer GET {path}: {failure:?}", self.named(member))
        })?;
        Ok(reply.json()?)
    }

    /// The URL of a member's REST API.
    pub(super) fn url(&self, member: usize) -> String {
        format!("http://{}", self.cluster.api(member))
    }

    /// The URLs of the facades in rotation.
    pub(super) fn facade_url(&self) -> String {
        format!("http://{}", self.facade().address())
    }

    /// Runs a subcommand of the new build with `--url`.
    pub(super) async fn cli(&self, url: &str, args: &[&str]) -> Result<Output> {
        let mut command = Command::from(launch::command(&self.new.program));
        command.args(args).args(["--url", url]).kill_on_drop(true);
        let output = timeout(COMMAND_TIMEOUT, command.output()).await;
        output.with_context(|| format!("pygmy {args:?} does not end"))?.context("cannot run pygmy")
    }

    /// Checks that all processes run. Then runs `pygmy verify` until it has compared the members at
    /// an index that is newer than this call.
    pub(super) async fn verify(&self) -> Result<()> {
        for (name, process) in self.processes() {
            if let Some(status) = process.unexpected_exit() {
                bail!("{name} ended by itself: {status}\n{}", process.log_tail());
            }
        }
        let since = self.status(self.leader().await?, "last_log_index").await?;
        let deadline = Instant::now() + VERIFY_TIMEOUT;
        loop {
            let index = self.verify_once().await?;
            if index > since {
                self.say(&format!("verify: all state hashes are equal at index {index}"));
                return Ok(());
            }
            ensure!(Instant::now() < deadline, "no hashes to compare above index {since}");
            // Members keep hashes at some indexes only.
            self.append(ENTRIES_MANY).await;
        }
    }

    /// The index at which `pygmy verify` of the new build has compared all members through a
    /// facade, or 0 if they have no index in common yet.
    async fn verify_once(&self) -> Result<LogIndex> {
        let output = self.cli(&self.facade_url(), &["verify", "--json"]).await?;
        let errors = String::from_utf8_lossy(&output.stderr);
        let report: Value = serde_json::from_slice(&output.stdout)
            .with_context(|| format!("pygmy verify: {}: {errors}", output.status))?;
        let problems = report["problems"].as_array().map_or(&[][..], Vec::as_slice);
        let again = |problem: &Value| problem.as_str().is_some_and(|p| p.ends_with("verify again"));
        ensure!(problems.iter().all(again), "pygmy verify: {}", report["problems"]);
        Ok(report["compared_at"].as_u64().unwrap_or(0))
    }

    fn processes(&self) -> impl Iterator<Item = (&str, &NodeProcess)> {
        let members = (0..self.cluster.len())
            .map(|member| (self.cluster.name(member), self.cluster.node(member)));
        members.chain(self.facades.iter().map(|facade| (facade.name(), facade.process())))
    }
}
