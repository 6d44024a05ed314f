//! Counts the records of each channel, for its part of a shared limit.

use std::sync::Arc;

type Channel = Option<Arc<str>>;

/// It has no entry for a channel without records.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct ChannelCounts(imbl::OrdMap<Channel, u64>);

impl ChannelCounts {
    pub(super) fn get(&self, channel: &Channel) -> u64 {
        self.0.get(channel).copied().unwrap_or(0)
    }

    pub(super) fn add(&mut self, channel: &Channel) {
        match self.0.get_mut(channel) {
            Some(count) => *count += 1,
            None => _ = self.0.insert(channel.clone(), 1),
        }
    }

    pub(super) fn remove(&mut self, channel: &Channel) {
        match self.0.get_mut(channel) {
            Some(count @ 2..) => *count -= 1,
            _ => _ = self.0.remove(channel),
        }
    }
}
