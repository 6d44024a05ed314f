//! Makes the demotion of a silent member last.
//!
//! A node that has joined requests its promotion until it sees that it is a voter, and only the
//! node itself knows whether it still does. If it cannot be asked, the leader records the demotion
//! in the registry, and no later leader grants such a request.

use bytes::Bytes;
use pygmy_storage::model::{Command, Outcome, Proposal, RegistryChange};

use crate::{
    environment::Environment,
    member::NodeId,
    node::Node,
    peer::Transport,
    proposal::{EntryData, WriteError},
};

/// The name of the record. Its value is a JSON string with the cluster's id and the members' ids,
/// separated by spaces. A restored store has another cluster id, and gives node ids out again.
const RECORD: &str = "demoted";

impl<E: Environment, T: Transport> Node<E, T> {
    /// Whether a member was demoted while it was silent, as far as this node has applied the log.
    pub(super) fn was_demoted(&self, id: NodeId) -> bool {
        let registry = self.read_views.registry();
        let Some((record, cluster)) = registry.get(RECORD).zip(self.cluster()) else {
            return false;
        };
        let ids = record.value.trim_matches('"').strip_prefix(&cluster.to_string());
        ids.is_some_and(|ids| ids.split(' ').any(|text| text.parse() == Ok(id)))
    }

    /// On the leader: records a demotion, and forgets those of former members.
    pub(super) async fn record_demotion(&self, demoted: NodeId) -> Result<(), WriteError> {
        let Some(cluster) = self.cluster() else {
            return Ok(());
        };
        let version = self.read_views.registry().get(RECORD).map(|record| record.version);
        let members = self.members().into_iter().map(|(id, ..)| id);
        let kept = members.filter(|id| *id == demoted || self.was_demoted(*id));
        let ids: Vec<String> = kept.map(|id| id.to_string()).collect();
        let value = format!("\"{cluster} {}\"", ids.join(" "));
        let command = Command::ChangeRegistry(RegistryChange::new(RECORD, version, Some(&value)));
        // Like all entries of a change of members, it may use the reserve of a full disk.
        let entry = Proposal::encode_parts(self.read_views.log_time_ms(), None, &command);
        let written = self.raft.client_write(EntryData(Bytes::from(entry))).await;
        match written.map(|response| response.data.map(|reply| reply.applied.outcome)) {
            Ok(Some(Outcome::RegistryChanged(()))) => Ok(()),
            // A new leader had not applied the last record yet. The change is repeated.
            Ok(_) => Err(WriteError::NoLeader),
            Err(_) => Err(WriteError::LeadershipLost),
        }
    }
}
