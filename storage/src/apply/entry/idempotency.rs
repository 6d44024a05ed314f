//! Idempotency keys: the decision by a key's record, and the expiry of records.

use super::apply_state::ApplyState;
use crate::{
    Result,
    model::{
        Applied, Command, KeyClaim, KeyRecord, LogIndex, LogTimeMs, Outcome, Pool, Proposal,
        Rejection,
    },
    state::State,
};

/// Generated keys keep this part of `key_limit`, as a divisor, even if clients use all of it.
const GENERATED_SHARE: u64 = 10;

/// Reads the records of all keys that a proposal names.
pub(crate) fn fetch(target: &mut ApplyState, proposal: &Proposal) -> Result<()> {
    let (of_batch, orders) = match &proposal.command {
        Command::PlaceOrderOfBatch(one) => (Some(&one.batch), &[][..]),
        Command::PlaceOrders(batch) => (None, &batch.orders[..]),
        _ => (None, &[][..]),
    };
    let of_orders = orders.iter().map(|one| one.key.as_ref());
    let claims = [proposal.key.as_ref(), of_batch].into_iter().chain(of_orders);
    target.use_keys_of(&proposal.author);
    target.fetch_keys(claims.flatten(), proposal.stamp_ms)
}

/// The outcome of a proposal that its key decides. `None` for a new request.
pub(crate) fn replay(target: &ApplyState, index: LogIndex, proposal: &Proposal) -> Option<Applied> {
    if let Some(applied) = proposal.key.and_then(|claim| replay_claim(target, index, &claim)) {
        return Some(applied);
    }
    let refusal = |reason| Applied { index, replayed: false, outcome: Outcome::Rejected(reason) };
    if let Some(reason) = proposal.key.and_then(|claim| forgotten(target, index, &claim)) {
        return Some(refusal(reason));
    }
    match &proposal.command {
        // An order of a non-atomic batch. Its first order has the batch's own key, which another
        // request may have used.
        Command::PlaceOrderOfBatch(one) => {
            let record = find_record(target, &one.batch)?;
            (record.fingerprint != one.batch.fingerprint).then(|| refusal(Rejection::KeyReused))
        }
        Command::PlaceOrders(batch) => {
            let mut claims = batch.orders.iter().filter_map(|one| one.key.as_ref());
            claims.find_map(|claim| forgotten(target, index, claim)).map(refusal)
        }
        _ => None,
    }
}

impl ApplyState {
    /// For each claim, the outcome that the record of its key decides at this log time, if it has
    /// one. May wait for the disk. The caller has [pinned](crate::query::View::pin) the history.
    pub fn replays(
        mut self,
        claims: &[KeyClaim],
        now_ms: LogTimeMs,
    ) -> Result<Vec<Option<Applied>>> {
        self.fetch_keys(claims.iter(), now_ms)?;
        let index = self.state.index();
        // This copy decides as the next entry would.
        self.state.begin_entry(index + 1, now_ms);
        let too_late = |claim: &KeyClaim| {
            self.key(&claim.key)?;
            let outcome = Outcome::Rejected(forgotten(&self, index + 1, claim)?);
            Some(Applied { index, replayed: false, outcome })
        };
        let decide = |claim| replay_claim(&self, index, claim).or_else(|| too_late(claim));
        Ok(claims.iter().map(decide).collect())
    }
}

/// The refusal of a claim whose key has no valid record, although an earlier attempt may have left
/// one.
fn forgotten(target: &ApplyState, index: LogIndex, claim: &KeyClaim) -> Option<Rejection> {
    let (since, state) = (claim.since?, &target.state);
    let [of_clients, generated] = state.keys.counters().pruned_up_to;
    // A generated key may be from the time before it had a pool of its own.
    let pruned_up_to = if claim.is_generated { generated.max(of_clients) } else { of_clients };
    // An index that this log has not reached is from another one, as before a restore.
    let is_doubtful = pruned_up_to > since || since >= index;
    let is_forgotten = match target.key(&claim.key) {
        Some(record) => is_expired(state, record.at_ms) && (is_doubtful || record.index > since),
        None => is_doubtful,
    };
    is_forgotten.then_some(Rejection::KeyForgotten { since })
}

/// The recorded outcome of a claim, or a refusal if the key was used for another request.
fn replay_claim(target: &ApplyState, index: LogIndex, claim: &KeyClaim) -> Option<Applied> {
    let record = find_record(target, claim)?;
    let (index, replayed, outcome) = match record.fingerprint == claim.fingerprint {
        true => (record.index, true, record.outcome.clone()),
        false => (index, false, Outcome::Rejected(Rejection::KeyReused)),
    };
    Some(Applied { index, replayed, outcome })
}

/// The record of a key, unless it has expired.
pub(crate) fn find_record<'a>(target: &'a ApplyState, claim: &KeyClaim) -> Option<&'a KeyRecord> {
    target.key(&claim.key).filter(|record| !is_expired(&target.state, record.at_ms))
}

/// Records the outcome of a request.
pub(crate) fn store_record(target: &mut ApplyState, claim: KeyClaim, outcome: Outcome) {
    let (key, fingerprint) = (target.stored_key(&claim), claim.fingerprint);
    let (index, at_ms) = (target.state.index(), target.state.log_time_ms());
    target.push_key(KeyRecord { key, fingerprint, outcome, index, at_ms }, &claim);
}

fn is_expired(state: &State, at_ms: LogTimeMs) -> bool {
    state.is_key_expired(at_ms, state.log_time_ms())
}

/// Prunes expired records and those over the limit. Generated keys get what clients leave of the
/// limit, and at least their share.
pub(crate) fn prune_keys(state: &mut State, at_most: u64) {
    let limit = state.policy().key_limit;
    prune_pool(state, Pool::Client, limit, at_most);
    let left = limit.saturating_sub(state.keys[Pool::Client].count());
    prune_pool(state, Pool::Generated, left.max(limit.div_ceil(GENERATED_SHARE)), at_most);
}

fn prune_pool(state: &mut State, pool: Pool, limit: u64, at_most: u64) {
    for _ in 0..at_most {
        let Some(oldest) = state.keys[pool].oldest() else { return };
        if state.keys[pool].count() <= limit && !is_expired(state, oldest.at_ms) {
            return;
        }
        state.keys.pop(pool, state.level());
    }
}
