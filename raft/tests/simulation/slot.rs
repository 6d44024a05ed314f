//! One machine of the simulated cluster: everything that outlasts its processes.

use std::sync::{Arc, atomic::AtomicBool};

use pygmy_raft::member::{Member, Role};
use pygmy_storage::disk::MemoryVolume;

use crate::{
    disk::{Condition, Disk},
    network::SimNode,
    runtime::Scope,
};

/// The name of a slot's machine, and of its member.
pub(crate) fn host(slot: usize) -> String {
    format!("node{}", slot + 1)
}

#[derive(Default)]
pub(crate) struct Slot {
    pub(crate) volume: MemoryVolume,
    pub(crate) condition: Arc<Condition>,
    pub(crate) running: Option<Incarnation>,
    pub(crate) starts: u64,
    /// The feature level that the node's version supports; 0 before its first start.
    pub(crate) level: u8,
    /// Whether the node has ever run the newest version.
    pub(crate) upgraded: bool,
    /// The offset of its clock from the right time.
    pub(crate) skew_ms: i64,
    /// How often it has got another address.
    pub(crate) moves: u64,
    /// Whether its configuration has an address at which it does not listen.
    pub(crate) has_wrong_address: bool,
    /// The addresses of all slots at its last start, from its configuration.
    pub(crate) configured: Vec<String>,
    /// Whether its configuration has no other member, like that of `pygmy cluster init`.
    pub(crate) lists_only_itself: bool,
    /// Whether it starts with `--join`.
    pub(crate) joins: bool,
    /// Whether its removal was requested, or an interrupted join may remove it.
    pub(crate) may_be_removed: bool,
    pub(crate) is_old_copy: bool,
    /// Whether faults leave its process and its disk alone.
    pub(crate) is_protected: bool,
    /// Whether it is not started.
    pub(crate) is_held_down: bool,
    /// Until this time, clients send their writes to other nodes.
    pub(crate) avoided_until: std::time::Duration,
}

/// A node process, from its start to its end.
#[derive(Clone)]
pub(crate) struct Incarnation {
    pub(crate) scope: Arc<Scope>,
    pub(crate) disk: Disk,
    pub(crate) address: String,
    /// `None` until the node has started.
    pub(crate) node: Option<Arc<SimNode>>,
    /// Whether the node is being stopped on purpose.
    pub(crate) stopping: Arc<AtomicBool>,
}

impl Slot {
    pub(crate) fn member(&self, slot: usize) -> Member {
        Member {
            name: host(slot),
            api: format!("api{}", slot + 1),
            peer: format!("{}:{}", host(slot), self.moves),
            roles: [Role::Catalog, Role::Order].into(),
        }
    }

    /// Whether it has the id and the address of the bootstrap.
    pub(crate) fn is_original(&self) -> bool {
        self.moves == 0 && !self.joins
    }

    /// Gives it an empty directory, for a join.
    pub(crate) fn empty(&mut self) {
        self.volume = MemoryVolume::new();
        (self.joins, self.may_be_removed) = (true, true);
        if std::mem::take(&mut self.is_old_copy) {
            (self.is_protected, self.is_held_down) = (false, false);
        }
    }

    /// Puts an old copy of its directory back.
    pub(crate) fn restore(&mut self, copy: MemoryVolume) {
        self.volume = copy;
        (self.is_old_copy, self.is_protected) = (true, true);
    }
}
