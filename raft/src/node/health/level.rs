//! The feature level of the cluster: which levels the members support, and when it is raised.
//!
//! The leader gets the version of every member. When all of them support a higher level than the
//! cluster has, the leader raises the cluster's level after `raise_level_after`. Until then an
//! operator can return to the earlier version, or raise the level at once. A new cluster starts
//! with the highest level that all members support. See [`pygmy_storage::disk::level`] for its
//! effects.
//!
//! No cluster serves below [`Level::SERVED`]. The leader of older data raises it to that level at
//! once, through the log, so all earlier entries are replayed by their own rules.

use std::{collections::BTreeMap, sync::Weak, time::Duration};

use openraft::type_config::{TypeConfigExt, alias::InstantOf};
use pygmy_storage::{
    disk::Level,
    model::{Command, Outcome},
    state::State,
};

use crate::{
    environment::{Environment, millis},
    identity::Identity,
    member::{Member, NodeId},
    node::{Node, after},
    peer::{Transport, quorum::has_quorum},
    proposal::WriteError,
    types::TypeConfig,
};

/// The interval of checks whether the level has risen or is due to rise.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// The timeout of the leader's command that raises the level.
const RAISE_TIMEOUT: Duration = Duration::from_secs(5);

/// The version of a member, and the offset of its clock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberVersion {
    /// The program's version.
    pub version: String,
    /// The highest feature level that it supports.
    pub level: Level,
    /// How far its wall clock is ahead of the agreed time of all members, in milliseconds.
    pub clock_offset_ms: Option<i64>,
}

/// The known versions of the members.
#[derive(Debug)]
pub(super) struct MemberVersions<E: Environment> {
    /// The last answer of each member.
    pub(super) known: BTreeMap<NodeId, MemberVersion>,
    /// The highest level that every member supports, and the time since when they do.
    available: Option<(Level, InstantOf<TypeConfig<E>>)>,
    /// When this node's wrong clock was last logged.
    pub(super) clock_logged: Option<InstantOf<TypeConfig<E>>>,
    /// Whether it was logged that log time is in the future.
    pub(super) log_time_logged: bool,
}

impl<E: Environment> Default for MemberVersions<E> {
    fn default() -> Self {
        Self { known: BTreeMap::new(), available: None, clock_logged: None, log_time_logged: false }
    }
}

/// Why the feature level was not raised. Nothing changed unless the write may have been applied.
#[derive(Debug, thiserror::Error)]
pub enum RaiseError {
    /// This node's version does not support the level.
    #[error("feature level {level} is unknown to this version, which supports up to {highest}")]
    Unknown {
        /// The requested level.
        level: Level,
        /// The highest level that this node supports.
        highest: Level,
    },
    /// Some members do not support the level, or did not answer.
    #[error("not every member supports feature level {level}: {}", .members.join(", "))]
    Unable {
        /// The requested level.
        level: Level,
        /// These members, each with the reason.
        members: Vec<String>,
    },
    /// The command has no outcome.
    #[error(transparent)]
    Write(#[from] WriteError),
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// The feature level of the cluster, as far as this node has applied the log.
    pub fn level(&self) -> Level {
        self.read_views.level()
    }

    /// Whether the cluster has a level at which it serves, and its policy, as far as this node has
    /// applied the log.
    pub(in crate::node) fn is_open(&self) -> bool {
        self.level() >= Level::SERVED && self.read_views.peek(State::policy_is_set) == Some(true)
    }

    /// Raises the feature level of the cluster, by default to the highest level that this node
    /// supports. Returns the cluster's level.
    ///
    /// Errors: see [`RaiseError`].
    pub async fn raise_level(
        &self,
        level: Option<Level>,
        deadline: Duration,
    ) -> Result<Level, RaiseError> {
        let highest = self.settings.level;
        let level = level.unwrap_or(highest);
        if level > highest {
            return Err(RaiseError::Unknown { level, highest });
        }
        if level <= self.level() {
            return Ok(self.level());
        }
        let versions = self.survey().await;
        let unable = self.members().into_iter().filter_map(|(id, Member { name, .. }, _)| {
            match versions.get(&id) {
                Some(member) if member.level >= level => None,
                Some(MemberVersion { version, level, .. }) => {
                    Some(format!("{name} runs version {version}, which supports level {level}"))
                }
                None => Some(format!("{name} does not answer")),
            }
        });
        let members: Vec<String> = unable.collect();
        if !members.is_empty() {
            return Err(RaiseError::Unable { level, members });
        }
        let reply = self.write(None, Command::RaiseLevel(level), deadline).await?;
        match reply.applied.outcome {
            Outcome::Level(level) => Ok(level),
            outcome => {
                tracing::error!(?outcome, "unexpected outcome of raising the feature level");
                Ok(self.level())
            }
        }
    }

    /// The program's version of a member, if it is known.
    pub(super) fn version_of(&self, id: NodeId) -> Option<String> {
        match id == self.id() {
            true => Some(self.settings.version.clone()),
            false => {
                self.health.versions.lock().known.get(&id).map(|member| member.version.clone())
            }
        }
    }

    /// The highest level that every member is known to support.
    pub(super) fn available_level(&self) -> Level {
        self.health
            .versions
            .lock()
            .available
            .map_or(Level::FIRST, |(level, _)| level)
            .max(self.level())
    }

    /// Records the versions of the members that answered a survey.
    pub(super) fn record_versions(&self, answered: &BTreeMap<NodeId, MemberVersion>) {
        let members = self.members();
        let levels = members.iter().map(|(id, ..)| answered.get(id).map(|member| member.level));
        let level = levels.collect::<Option<Vec<_>>>().and_then(|all| all.into_iter().min());
        let now = TypeConfig::<E>::now();
        let mut versions = self.health.versions.lock();
        versions.known.retain(|id, _| members.iter().any(|(member, ..)| member == id));
        versions.known.extend(answered.clone());
        versions.available = level.map(|level| match versions.available {
            Some((before, since)) if before == level => (level, since),
            _ => (level, now),
        });
    }

    /// The highest level that every member supports, and for how long they have. `None` while a
    /// member does not answer.
    fn supported_level(&self) -> Option<(Level, Duration)> {
        let available = self.health.versions.lock().available;
        available.map(|(level, since)| (level, TypeConfig::<E>::now() - since))
    }

    /// Whether the cluster has data from before [`Level::SERVED`], as far as this node has applied
    /// the log. A new cluster gets its level before its policy.
    pub(super) fn has_older_data(&self) -> bool {
        self.level() < Level::SERVED && self.read_views.peek(State::policy_is_set) == Some(true)
    }

    /// Whether a quorum has answered the last survey with a version that knows [`Level::SERVED`].
    fn has_upgraded_quorum(&self) -> bool {
        let upgraded =
            self.answers().iter().filter(|(_, it)| !it.is_too_old()).map(|(id, _)| *id).collect();
        has_quorum(&self.voters(), &upgraded)
    }

    /// Whether this node must not campaign. Older members would elect it, but it could not raise
    /// their data, and so would serve nothing. A silent member may be an older one.
    pub(in crate::node) fn needs_older_voters(&self) -> bool {
        self.has_older_data() && !self.has_upgraded_quorum()
    }

    /// On the leader of a new cluster: raises the level to the highest one that every member
    /// supports.
    pub(in crate::node) async fn set_initial_level(&self) {
        self.survey().await;
        let level = self.available_level().max(Level::SERVED);
        if level > self.level()
            && let Some(time) = self.log_time()
        {
            self.raise_first(level, time.now_ms).await;
        }
    }

    /// On the leader of older data: raises the level to [`Level::SERVED`].
    pub(in crate::node) async fn raise_older_data(&self) {
        self.survey().await;
        // Log time stays, so that the next write can announce the downtime, which then ages no key.
        self.raise_first(Level::SERVED, self.read_views.log_time_ms()).await;
    }

    /// Raises the level of a cluster that accepts no write yet. A minority may be down, because
    /// each member must be upgraded before it returns. The caller retries after a failure.
    async fn raise_first(&self, level: Level, stamp_ms: u64) {
        if !self.has_upgraded_quorum() {
            return;
        }
        if let Err(error) = self.check_disk_space() {
            if matches!(error, WriteError::DiskFull(_)) {
                self.warnings.note(format!(
                    "the cluster serves nothing: it cannot write feature level {level}, because \
                     {error}; free some space there"
                ));
            }
            return;
        }
        let from = self.level();
        let raise = self.write_at(stamp_ms, &Command::RaiseLevel(level));
        if let Ok(Some(())) = TypeConfig::<E>::timeout(RAISE_TIMEOUT, raise).await {
            tracing::info!(%from, %level, "raised the feature level of the cluster");
        }
    }

    async fn propose_level(&self, level: Level) {
        // After a failure the level is still the old one, so the next check retries this.
        match self.write(None, Command::RaiseLevel(level), RAISE_TIMEOUT).await {
            Ok(_) => tracing::info!(%level, "raised the feature level of the cluster"),
            Err(error) => tracing::debug!(%error, "raising the feature level failed; retrying"),
        }
    }
}

/// Records the cluster's level in the data directory, and raises the level when it is due and this
/// node leads. Runs until the node is dropped or stops.
pub(super) async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    let (mut recorded, mut announced) = (Level::FIRST, None);
    while let Some(node) = after(&node, CHECK_INTERVAL).await {
        if node.level() > recorded {
            recorded = node.level();
            let volume = node.volume.clone();
            let record = move || Identity::record_level(&*volume, recorded);
            if let Err(error) = E::offload(record).await {
                tracing::warn!(%error, "the feature level could not be recorded");
                recorded = Level::FIRST;
            }
        }
        let available = node.supported_level();
        let (true, Some((level, since))) = (node.is_leader(), available) else { continue };
        // Until the cluster serves, `set_initial_level` or `raise_older_data` sets its level.
        if level <= node.level() || !node.is_open() {
            continue;
        }
        if since >= node.settings.raise_level_after {
            node.propose_level(level).await;
        } else if announced != Some(level) {
            tracing::info!(
                level = %node.level(),
                available = %level,
                after_s = millis(node.settings.raise_level_after) / 1000,
                "every member supports a higher feature level: it is raised after this time, or \
                 with `pygmy cluster raise-level`"
            );
            announced = Some(level);
        }
    }
}
