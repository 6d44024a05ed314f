//! What members know of each other outside the log: clocks, disks and versions.
//!
//! The [`survey`] collects it, and [`status`] and [`metrics`] show it.

mod clock;
pub(super) mod clock_check;
mod disk;
pub(super) mod level;
mod log_time;
pub(super) mod metrics;
pub(super) mod status;
pub(super) mod survey;

use std::{collections::BTreeMap, sync::Arc, time::SystemTime};

use parking_lot::Mutex;

use super::Node;
use crate::{environment::Environment, member::NodeId, peer::Transport, types::spawn};

/// The last measurements of this member and of the others.
pub(super) struct Health<E: Environment> {
    answers: Mutex<survey::Answers>,
    /// The members that have reported their exclusion, each with the reason.
    excluded_members: Mutex<BTreeMap<NodeId, String>>,
    versions: Mutex<level::MemberVersions<E>>,
    clock: clock::LogClock<E>,
    disk: disk::Disk,
    last_backup: Mutex<Option<SystemTime>>,
}

impl<E: Environment> Health<E> {
    pub(super) fn new() -> Self {
        let (answers, excluded_members, versions, disk, last_backup) = Default::default();
        let clock = clock::LogClock::new();
        Self { answers, excluded_members, versions, clock, disk, last_backup }
    }

    pub(super) fn disk(&self) -> &disk::Disk {
        &self.disk
    }
}

/// Starts the tasks of this part.
pub(super) fn start<E: Environment, T: Transport>(node: &Arc<Node<E, T>>) {
    spawn::<E>(disk::run(Arc::downgrade(node)));
    spawn::<E>(disk::run_hang_check(Arc::downgrade(node)));
    spawn::<E>(level::run(Arc::downgrade(node)));
}
