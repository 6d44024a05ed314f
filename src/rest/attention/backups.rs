//! The concerns about backups that are missing or stale. A backup that fails is a warning of the
//! member that writes it.

use std::{net::SocketAddr, time::Duration};

use super::Concern;
use crate::{
    Node,
    backup_record::BackupRecord,
    cluster_settings::{self, ClusterSettings},
};

pub(crate) const BACKUP_MISSING: &str = "the store has no backup; turn on the archive with `pygmy \
    cluster settings --set archive_to=TARGET --set encrypt_to=KEY`, or decline it with --set \
    require_backup=false";

/// The time for the first backup of a large store.
const WRITE_GRACE: Duration = Duration::from_mins(20);
/// A backup is not stale before this age, however short the interval is.
const STALE_AGE_MIN: Duration = Duration::from_hours(3);

/// Whether the store is in production, and has neither a backup nor an operator who declines one.
/// Only a store on loopback without tokens counts as a trial.
pub(crate) fn lacks_backup(node: &Node, requires_token: bool) -> bool {
    let members = node.members();
    let is_trial = !requires_token && members.iter().all(|(_, it, _)| is_loopback(&it.api));
    if is_trial || !node.has_recovered() {
        return false;
    }
    let settings = cluster_settings::current(node).unwrap_or_default();
    let has_target = settings.archive_to.is_some() || settings.backup_to.is_some();
    let has_writer = || {
        let (cluster, writers) = (node.cluster().map(|id| id.to_string()), BackupRecord::of(node));
        let mut own = writers.writers.iter().filter(|it| Some(&it.cluster) == cluster.as_ref());
        own.any(|writer| members.iter().any(|(id, ..)| *id == writer.id))
    };
    settings.require_backup && !has_target && !has_writer()
}

fn is_loopback(address: &str) -> bool {
    address.starts_with("localhost:")
        || address.parse().is_ok_and(|address: SocketAddr| address.ip().is_loopback())
}

pub(super) fn concerns(node: &Node, settings: &ClusterSettings) -> Vec<Concern> {
    let mut all = Vec::new();
    if node.archive().is_some_and(|progress| progress.restorable.is_none()) {
        let text = "the archive has no base backup; read the log of the leader";
        all.push(Concern::after(WRITE_GRACE, text));
    }
    let age = BackupRecord::newest_of(node).map(|it| it.written.elapsed().unwrap_or_default());
    if is_stale(age, settings) {
        let text = "the scheduled backup is overdue; read the log of the leader";
        all.push(Concern::after(WRITE_GRACE, text));
    }
    all
}

fn is_stale(age: Option<Duration>, settings: &ClusterSettings) -> bool {
    let age_max = STALE_AGE_MIN.max(2 * Duration::from_secs(settings.backup_interval_s));
    settings.backup_to.is_some() && age.is_none_or(|age| age > age_max)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backup_is_stale_after_two_intervals() {
        let mut settings = ClusterSettings::default();
        let hours = |hours| Some(Duration::from_hours(hours));
        assert!(!is_stale(None, &settings));
        settings.backup_to = Some("/backups".to_owned());
        assert_eq!(
            [None, hours(3), hours(4)].map(|age| is_stale(age, &settings)),
            [true, false, true]
        );
        settings.backup_interval_s = 86_400;
        assert_eq!([hours(48), hours(49)].map(|age| is_stale(age, &settings)), [false, true]);
    }

    #[test]
    fn only_this_machine_is_loopback() {
        assert!(["127.0.0.11:8101", "[::1]:8101", "localhost:80"].into_iter().all(is_loopback));
        assert!(!["10.0.0.1:8101", "node1:8080", "0.0.0.0:80"].into_iter().any(is_loopback));
    }
}
