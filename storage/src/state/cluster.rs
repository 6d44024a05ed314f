//! The settings that all members share: policies, locations, tokens, senders, registry and level.

use std::sync::Arc;

use super::{Meta, State};
use crate::{
    disk::Level,
    disk::level::WHOLE_ERASURES,
    model::purge_times::PurgeTimes,
    model::{
        Currency, ItemId, Locations, LogIndex, LogTimeMs, Policy, Registry, RegistryChange,
        Rejection, Senders, StockPolicy, TokenChange, Tokens,
    },
};

/// How many retentions the time of the keys may lag behind log time when a downtime begins.
const RETENTIONS_BEHIND_MAX: u64 = 6;

/// All fields are in the [`Meta`] record, so this part has no pages and no sum.
#[derive(Debug, Clone, Default)]
pub(crate) struct Cluster {
    policy: Policy,
    /// Log index at which the policy was last set; `None` for the built-in one.
    policy_index: Option<LogIndex>,
    stock_policy: StockPolicy,
    next_node_id: u64,
    maintenance: bool,
    tokens: Arc<Tokens>,
    registry: Arc<Registry>,
    level: Level,
    purge_index: Option<LogIndex>,
    purge_times: PurgeTimes,
    /// The log times before and after the newest skip.
    skipped: Option<(LogTimeMs, LogTimeMs)>,
    locations: Arc<Locations>,
    senders: Arc<Senders>,
    /// The log index up to which all channels have shared one set of idempotency keys.
    keys_shared_up_to: LogIndex,
}

impl State {
    /// The current policy.
    pub fn policy(&self) -> &Policy {
        &self.cluster.policy
    }

    /// When the units of new orders leave the shelf.
    pub fn stock_policy(&self) -> StockPolicy {
        self.cluster.stock_policy
    }

    /// Whether the policy was set by a command. Otherwise the built-in one is in force.
    pub fn policy_is_set(&self) -> bool {
        self.cluster.policy_index.is_some()
    }

    /// The log index at which the policy was last set.
    pub fn policy_index(&self) -> Option<LogIndex> {
        self.cluster.policy_index
    }

    /// Whether maintenance is on.
    pub fn maintenance(&self) -> bool {
        self.cluster.maintenance
    }

    /// The settings and the machines of the cluster.
    pub fn registry(&self) -> &Arc<Registry> {
        &self.cluster.registry
    }

    /// The places of its goods.
    pub fn locations(&self) -> &Arc<Locations> {
        &self.cluster.locations
    }

    /// The item with which a tick would continue the change of a location.
    pub fn next_swept_item(&self) -> Option<ItemId> {
        self.locations().sweep_from()
    }

    /// The access tokens.
    pub fn tokens(&self) -> &Arc<Tokens> {
        &self.cluster.tokens
    }

    /// The last reports and the refusals of the tokens that sell.
    pub fn senders(&self) -> &Arc<Senders> {
        &self.cluster.senders
    }

    /// The feature level of the cluster.
    pub fn level(&self) -> Level {
        self.cluster.level
    }

    /// The log index of the newest purge of erased data.
    pub fn purge_index(&self) -> Option<LogIndex> {
        self.cluster.purge_index
    }

    /// Whether data was erased after the start of the newest purge.
    pub fn has_waiting_erasure(&self) -> bool {
        self.cluster.purge_times.has_waiting_erasure()
    }

    /// Whether erased data has waited long enough for a purge.
    pub fn is_purge_due(&self, now_ms: LogTimeMs) -> bool {
        self.cluster.purge_times.is_due(now_ms)
    }

    /// Whether an idempotency record of a time has expired at another one.
    pub(crate) fn is_key_expired(&self, at_ms: LogTimeMs, now_ms: LogTimeMs) -> bool {
        at_ms.saturating_add(self.policy().key_retention_ms) <= self.key_time_ms(now_ms)
    }

    /// The time by which keys expire. It stands still for one retention after a skip, so a key
    /// lasts at least its time, and no record needs a change.
    fn key_time_ms(&self, now_ms: LogTimeMs) -> LogTimeMs {
        let retention_ms = self.policy().key_retention_ms;
        let recent =
            self.cluster.skipped.filter(|(_, to)| now_ms < to.saturating_add(retention_ms));
        recent.map_or(now_ms, |(from, _)| from)
    }

    /// Moves log time forward without ageing the keys.
    pub(crate) fn skip_time(&mut self, to_ms: LogTimeMs) {
        self.cluster.skipped = Some((self.key_time_ms(self.log_time_ms), to_ms));
        self.log_time_ms = to_ms;
    }

    /// The same, but the keys of a store that is started each morning still expire.
    pub(crate) fn skip_downtime(&mut self, to_ms: LogTimeMs) {
        let behind_max_ms = self.policy().key_retention_ms.saturating_mul(RETENTIONS_BEHIND_MAX);
        let earliest_ms = self.log_time_ms.saturating_sub(behind_max_ms);
        self.cluster.skipped = Some((self.key_time_ms(self.log_time_ms).max(earliest_ms), to_ms));
        self.log_time_ms = to_ms;
    }
}

impl Cluster {
    pub(super) fn resume(meta: &Meta) -> Self {
        Self {
            policy: meta.policy.clone(),
            policy_index: meta.policy_index,
            stock_policy: meta.stock_policy,
            next_node_id: meta.next_node_id,
            maintenance: meta.maintenance,
            tokens: meta.tokens.clone(),
            registry: meta.registry.clone(),
            level: meta.level,
            purge_index: meta.purge_index,
            purge_times: meta.purge_times,
            skipped: meta.skipped,
            locations: meta.locations.clone(),
            senders: meta.senders.clone(),
            keys_shared_up_to: meta.keys_shared_up_to,
        }
    }

    pub(super) fn skipped(&self) -> Option<(LogTimeMs, LogTimeMs)> {
        self.skipped
    }

    pub(crate) fn keys_shared_up_to(&self) -> LogIndex {
        self.keys_shared_up_to
    }

    pub(crate) fn end_shared_keys(&mut self, index: LogIndex) {
        self.keys_shared_up_to = index;
    }

    pub(super) fn next_node_id(&self) -> u64 {
        self.next_node_id
    }

    pub(crate) fn take_node_id(&mut self, at_least: u64) -> u64 {
        let id = self.next_node_id.max(at_least);
        self.next_node_id = id.saturating_add(1);
        id
    }

    pub(crate) fn set_policy(&mut self, policy: Policy, index: LogIndex) {
        (self.policy, self.policy_index) = (policy, Some(index));
    }

    pub(crate) fn set_currency(&mut self, currency: Option<Currency>) {
        self.policy.currency = currency;
    }

    pub(crate) fn set_stock_policy(&mut self, policy: StockPolicy) {
        self.stock_policy = policy;
    }

    pub(crate) fn locations_mut(&mut self) -> &mut Locations {
        Arc::make_mut(&mut self.locations)
    }

    pub(crate) fn senders_mut(&mut self) -> &mut Senders {
        Arc::make_mut(&mut self.senders)
    }

    pub(crate) fn set_maintenance(&mut self, is_on: bool) {
        self.maintenance = is_on;
    }

    pub(crate) fn change_token(
        &mut self,
        change: &TokenChange,
        now_ms: LogTimeMs,
    ) -> Result<(), Rejection> {
        if let TokenChange::Create { location: Some(name), .. } = change {
            self.locations.find(name)?;
        }
        Arc::make_mut(&mut self.tokens).apply(change, now_ms, self.level)
    }

    pub(crate) fn change_registry(
        &mut self,
        change: &RegistryChange,
        index: LogIndex,
    ) -> Result<(), Rejection> {
        Arc::make_mut(&mut self.registry).apply(change, index)
    }

    pub(crate) fn start_purge(&mut self, index: LogIndex, now_ms: LogTimeMs) {
        self.purge_index = Some(index);
        if self.level >= WHOLE_ERASURES {
            self.purge_times.note_purge(now_ms);
        }
    }

    pub(crate) fn note_erasure(&mut self, now_ms: LogTimeMs) {
        self.purge_times.note_erasure(now_ms);
    }

    pub(super) fn purge_times(&self) -> PurgeTimes {
        self.purge_times
    }

    /// The level is never lowered.
    pub(crate) fn raise_level(&mut self, level: Level) {
        self.level = self.level.max(level);
    }
}
