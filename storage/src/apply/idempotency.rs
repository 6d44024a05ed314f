//! Idempotency keys: the decision by a key's record, and the expiry of records.

use crate::{
    apply_state::ApplyState,
    command::{Applied, Command, KeyClaim, Outcome, Proposal, Rejection},
    idempotency::KeyRecord,
    ids::LogIndex,
    state::State,
};

/// The outcome of a proposal that its key decides. `None` for a new request.
pub(super) fn replay(target: &ApplyState, index: LogIndex, proposal: &Proposal) -> Option<Applied> {
    if let Some(applied) = proposal.key.and_then(|claim| replay_claim(target, index, &claim)) {
        return Some(applied);
    }
    // An order of a non-atomic batch. Its first order has the batch's own key, which another
    // request may have used.
    let Command::PlaceOrderOfBatch(one) = &proposal.command else { return None };
    let record = find_record(target, &one.batch)?;
    (record.fingerprint != one.batch.fingerprint).then_some(Applied {
        index,
        replayed: false,
        outcome: Outcome::Rejected(Rejection::KeyReused),
    })
}

/// The record of a key, unless it has expired.
pub(super) fn find_record<'a>(target: &'a ApplyState, claim: &KeyClaim) -> Option<&'a KeyRecord> {
    target.key(&claim.key).filter(|record| !is_expired(&target.state, record))
}

/// Records the outcome of a request.
pub(super) fn store_record(
    target: &mut ApplyState,
    index: LogIndex,
    claim: KeyClaim,
    outcome: Outcome,
) {
    let record = new_record(target, index, claim, outcome);
    target.push_key(record);
}

pub(super) fn new_record(
    target: &ApplyState,
    index: LogIndex,
    claim: KeyClaim,
    outcome: Outcome,
) -> KeyRecord {
    let KeyClaim { key, fingerprint } = claim;
    KeyRecord { key, fingerprint, outcome, index, at_ms: target.state.log_time_ms }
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

fn is_expired(state: &State, record: &KeyRecord) -> bool {
    record.at_ms.saturating_add(state.policy.key_retention_ms) <= state.log_time_ms
}

pub(super) fn prune_keys(target: &mut ApplyState, at_most: u64) {
    for _ in 0..at_most {
        let state = &target.state;
        let Some(oldest) = state.keys.get(state.keys.base()) else { return };
        if state.key_count() <= state.policy.key_limit && !is_expired(state, oldest) {
            return;
        }
        target.state.pop_key();
    }
}
