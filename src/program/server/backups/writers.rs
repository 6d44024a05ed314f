//! Records the members that have a backup schedule in their files, and warns when the last of them
//! has left the cluster: its replacement does not inherit the file.

use std::{sync::Arc, time::Duration};

use pygmy_raft::production::Node;
use pygmy_rest::{
    backup_record::{BackupRecord, Writer},
    cluster_settings, registry,
};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs until the node shuts down.
pub(super) async fn run(node: Arc<Node>, has_schedule: bool) {
    while !node.is_draining() {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let Some(cluster) = node.cluster().filter(|_| node.has_recovered()) else { continue };
        let own = Writer { cluster: cluster.to_string(), id: node.id(), name: node.name().into() };
        let members = node.members();
        let is_member = |writer: &Writer| {
            writer.cluster == own.cluster && members.iter().any(|(id, ..)| *id == writer.id)
        };
        // A member that has just joined may not have applied its own membership yet.
        if !is_member(&own) {
            continue;
        }
        let is_scheduled = cluster_settings::current(&node).is_ok_and(|s| s.backup_to.is_some());
        let is_leader = node.is_leader();
        let change = |writers: &mut Vec<Writer>| {
            match (has_schedule, writers.contains(&own)) {
                (true, false) => writers.push(own.clone()),
                // The operator has removed the keys from the file.
                (false, true) => writers.retain(|writer| *writer != own),
                (true, true) | (false, false) => {}
            }
            if is_leader && (is_scheduled || writers.iter().any(is_member)) {
                writers.retain(is_member);
            }
        };
        let before = BackupRecord::of(&node).writers;
        let mut writers = before.clone();
        change(&mut writers);
        if writers != before {
            let update = registry::update(&node, WRITE_TIMEOUT, |record: &mut BackupRecord| {
                change(&mut record.writers);
                Ok(())
            });
            // After a failure the next check finds the same difference.
            if update.await.is_ok() && !has_schedule && before.contains(&own) {
                tracing::warn!("the file has no backup schedule any more; its backups have ended");
            }
        } else if is_leader && let Some(last) = writers.last().filter(|last| !is_member(last)) {
            node.warn(format!(
                "scheduled backups have ended: their schedule was only in the file of the former \
                 member {} (id {}). Give it to the cluster with `pygmy cluster settings --set \
                 backup_to=TARGET`",
                last.name, last.id
            ));
        }
    }
}
