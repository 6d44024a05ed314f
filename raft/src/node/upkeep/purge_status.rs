//! The progress of all members in a [purge](super::purge), from the replies to the survey.

use crate::{environment::Environment, member::NodeId, node::Node, peer::Transport};

/// The progress of one member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberPurge {
    /// Its node id.
    pub id: NodeId,
    /// Its name.
    pub name: String,
    /// Whether it is running and takes part in the cluster.
    pub is_up: bool,
    /// The log index of the newest purge that it has finished, if it answered the last survey.
    pub finished: Option<u64>,
    /// The step of its running purge, for people.
    pub step: Option<String>,
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// The progress of each member in purging erased data.
    pub async fn purge_status(&self) -> Vec<MemberPurge> {
        let status = self.cluster_status().await;
        let answers = self.answers();
        let members = status.members.into_iter().map(|(member, is_up)| {
            let hello = answers.get(&member.id).map(|answer| &answer.hello);
            MemberPurge {
                id: member.id,
                name: member.member.name,
                // A busy member may miss a survey, or heartbeats.
                is_up: hello.map_or(is_up, |hello| hello.exclusion.is_none()),
                finished: hello.and_then(|hello| hello.finished_purge),
                step: hello.and_then(|hello| hello.purge_step.clone()),
            }
        });
        members.collect()
    }
}
