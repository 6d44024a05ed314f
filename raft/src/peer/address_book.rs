//! The current peer addresses of the members, in front of a transport.
//!
//! The membership alone is not enough for members that move. openraft keeps the address with which
//! it started a replication stream. And if a majority has moved, the members must reach each other
//! before they can elect a leader that records the new addresses.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use parking_lot::Mutex;

use super::{CallError, Transport};
use crate::{credentials::CallHeader, member::NodeId};

/// An announced address overrides the membership for this many refreshes. Its member repeats it
/// until the membership has it.
const ANNOUNCED_REFRESHES: u8 = 10;

/// A transport that sends each call to the current address of its target. Clones share the
/// addresses.
#[derive(Clone)]
pub(crate) struct AddressBook<T> {
    transport: T,
    entries: Arc<Mutex<BTreeMap<NodeId, Entry>>>,
}

struct Entry {
    address: Arc<str>,
    /// The refreshes until the address of the membership applies again.
    announced_for: u8,
}

impl<T> AddressBook<T> {
    pub(crate) fn new(transport: T) -> Self {
        Self { transport, entries: Arc::default() }
    }

    /// The transport below, for calls to one particular address.
    pub(crate) fn direct(&self) -> &T {
        &self.transport
    }

    /// Records the address that a member has announced.
    pub(crate) fn announce(&self, id: NodeId, address: &str) {
        let entry = Entry { address: address.into(), announced_for: ANNOUNCED_REFRESHES };
        self.entries.lock().insert(id, entry);
    }

    /// Takes the addresses of the membership, except where a recent announcement overrides them.
    pub(crate) fn refresh(&self, membership: impl IntoIterator<Item = (NodeId, String)>) {
        let mut entries = self.entries.lock();
        let mut before = std::mem::take(&mut *entries);
        for (id, address) in membership {
            let entry = match before.remove(&id).filter(|entry| entry.announced_for > 0) {
                Some(entry) => Entry { announced_for: entry.announced_for - 1, ..entry },
                None => Entry { address: address.into(), announced_for: 0 },
            };
            entries.insert(id, entry);
        }
    }

    /// The current address of a member.
    pub(crate) fn address(&self, id: NodeId) -> Option<Arc<str>> {
        self.entries.lock().get(&id).map(|entry| entry.address.clone())
    }
}

impl<T: Transport> Transport for AddressBook<T> {
    async fn reach(
        &self,
        address: &str,
        header: &CallHeader,
        timeout: Duration,
    ) -> Result<(), CallError> {
        let current = self.address(header.target);
        self.transport.reach(current.as_deref().unwrap_or(address), header, timeout).await
    }

    async fn resolve(&self, address: &str) {
        self.transport.resolve(address).await;
    }

    async fn is_refused(&self, address: &str) -> bool {
        self.transport.is_refused(address).await
    }

    async fn round_trip(&self, address: &str) -> Option<Duration> {
        self.transport.round_trip(address).await
    }

    async fn call(
        &self,
        address: &str,
        header: CallHeader,
        body: Vec<u8>,
        timeout: Duration,
    ) -> Result<Vec<u8>, CallError> {
        let current = self.address(header.target);
        self.transport.call(current.as_deref().unwrap_or(address), header, body, timeout).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn announcement_expires_unless_membership_records_it() {
        let book = AddressBook::new(());
        book.announce(1, "new");
        book.announce(2, "removed");
        for _ in 0..ANNOUNCED_REFRESHES {
            book.refresh([(1, "old".to_owned())]);
            assert_eq!(book.address(1).as_deref(), Some("new"));
        }
        book.refresh([(1, "old".to_owned())]);
        assert_eq!((book.address(1).as_deref(), book.address(2)), (Some("old"), None));
    }
}
