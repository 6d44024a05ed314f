//! Idempotency: all definite replies to one key are equal, at most one of them is not a replay, and
//! a request that was sent after a definite reply gets a replay.

use std::fmt::Debug;

use super::Check;
use crate::history::{Key, Moment, Span};

/// A reply that shows the result of a write.
#[derive(Debug)]
pub(super) struct Definite<R> {
    /// The part that is equal in all replies.
    pub(super) result: R,
    /// Whether the reply is marked as a replay.
    pub(super) replayed: bool,
    /// The time of the request.
    pub(super) span: Span,
}

/// The check of all keys, without cases.
pub(super) fn new() -> Check {
    Check::new("every attempt with a key returns the same result")
}

/// Checks the definite replies to one key, sorted by the start of their requests.
pub(super) fn check_key<R: PartialEq + Debug>(
    check: &mut Check,
    key: Key,
    definite: impl Iterator<Item = Definite<R>>,
) {
    let replies: Vec<Definite<R>> = definite.collect();
    check.expect(is_consistent(&replies), || format!("{key}: {replies:?}"));
}

fn is_consistent<R: PartialEq>(replies: &[Definite<R>]) -> bool {
    let mut originals = 0;
    let mut definite_since = Moment::NEVER;
    for reply in replies {
        originals += u32::from(!reply.replayed);
        let is_late = !reply.replayed && reply.span.start > definite_since;
        if originals > 1 || is_late || reply.result != replies[0].result {
            return false;
        }
        definite_since = definite_since.min(reply.span.end);
    }
    true
}
