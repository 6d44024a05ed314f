//! Finds the members that are able to commit. Each change of a member and each transfer of
//! leadership asks here.
//!
//! Replies to heartbeats prove little: they also come from a member that is far behind, or whose
//! disk hangs while the store is idle. So the leader appends an entry without effect, the *probe*.
//! A member is able to commit if it acknowledges that entry in time.
//!
//! A full disk takes the probe from the reserve of its log, but no writes for long. Its member
//! counts only if there is no quorum without such members, so that an operator can replace them.

use std::{collections::BTreeSet, time::Duration};

use bytes::Bytes;
use openraft::{async_runtime::watch::WatchReceiver, type_config::TypeConfigExt};
use pygmy_storage::model::{Command, Proposal};

use crate::{
    disk_state::DiskState,
    environment::Environment,
    member::NodeId,
    node::Node,
    peer::{Transport, quorum::has_quorum},
    proposal::EntryData,
    types::TypeConfig,
};

/// How long a member may take to acknowledge the probe.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

impl<E: Environment, T: Transport> Node<E, T> {
    /// On the leader: the members that are able to commit, this node included. Returns as soon as
    /// they are `enough`. `None` if this node does not lead any more.
    pub(in crate::node) async fn able_to_commit(
        &self,
        enough: impl Fn(&BTreeSet<NodeId>) -> bool + Send + Sync,
    ) -> Option<BTreeSet<NodeId>> {
        let answering = self.answers().keys().copied().collect();
        let may_do_without = has_quorum(&self.voters(), &self.with_space(&answering));
        let mut metrics = self.raft.metrics();
        let vote = metrics.borrow_watched().vote;
        // The probe gets this index or a higher one. No earlier entry proves anything.
        let index = self.log.last_index().map_or(0, |last| last + 1);
        // It leaves log time as it is, and may use the reserve of a full disk.
        let probe = Proposal::encode_parts(self.read_views.log_time_ms(), None, &Command::Tick);
        let mut able = BTreeSet::new();
        let acknowledged = async {
            self.raft.client_write_ff(EntryData(Bytes::from(probe)), None).await.ok()?;
            loop {
                able = {
                    let metrics = metrics.borrow_and_update();
                    let matched = metrics.replication.as_ref().filter(|_| metrics.vote == vote)?;
                    let has_probe =
                        matched.iter().filter(|(_, id)| id.map(|id| id.index) >= Some(index));
                    has_probe.map(|(member, _)| *member).collect()
                };
                if enough(&self.with_space(&able)) || !may_do_without && enough(&able) {
                    return Some(());
                }
                metrics.changed().await.ok()?;
            }
        };
        let ended = TypeConfig::<E>::timeout(PROBE_TIMEOUT, acknowledged).await;
        let with_space = self.with_space(&able);
        let needs_full = !enough(&with_space) && !has_quorum(&self.voters(), &with_space);
        (!matches!(ended, Ok(None))).then_some(if needs_full { able } else { with_space })
    }

    /// Some members, without those whose disk was full at the last survey.
    fn with_space(&self, members: &BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        let answers = self.answers();
        let is_full = |id| answers.get(id).is_some_and(|a| a.hello.disk == DiskState::Full);
        members.iter().filter(|id| !is_full(*id)).copied().collect()
    }
}
