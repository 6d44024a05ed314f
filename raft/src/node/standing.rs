//! The standing of a member: whether it may vote, and whether it may serve.
//!
//! ```text
//! CHECKING ──admit──▶ RECOVERING ──recover──▶ SERVING
//!     └───────────────────┴──────exclude─────────┴──────▶ EXCLUDED
//! ```
//!
//! | phase | votes and acknowledges | serves reads |
//! |---|---|---|
//! | checking | waits: its directory may be an old copy | no |
//! | recovering | yes | no: it may have shown a newer state before its restart |
//! | serving | yes | yes |
//! | excluded | no | no |
//!
//! No transition leads back. [`integrity`](super::integrity) collects the evidence for each. In any
//! phase, a member can also [end its join](Standing::end_join) and [stop](Standing::stop).

use std::{
    pin::pin,
    sync::{
        OnceLock,
        atomic::{AtomicBool, AtomicU8, Ordering},
    },
};

use tokio::sync::Notify;

const CHECKING: u8 = 0;
const RECOVERING: u8 = 1;
const SERVING: u8 = 2;
const EXCLUDED: u8 = 3;

/// Why a node must not take part in the cluster any more.
#[derive(Debug)]
pub(super) struct Exclusion {
    pub(super) kind: Kind,
    pub(super) reason: String,
}

/// The kinds of exclusions, which differ in what becomes of the process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Removed,
    UnusableLog,
    Diverged,
}

/// The standing of this member. Each request reads it, so it has no lock.
#[derive(Debug, Default)]
pub(super) struct Standing {
    phase: AtomicU8,
    exclusion: OnceLock<Exclusion>,
    /// Wakes the requests that wait for the end of the first phase.
    checked: Notify,
    is_joining: AtomicBool,
    is_stopping: AtomicBool,
}

impl Standing {
    pub(super) fn new(is_joining: bool) -> Self {
        Self { is_joining: is_joining.into(), ..Self::default() }
    }

    /// The start check has found nothing against this member.
    pub(super) fn admit(&self) {
        self.advance(CHECKING, RECOVERING);
        self.checked.notify_waiters();
    }

    /// The state is as new as any that this member has shown. Returns whether it now serves.
    pub(super) fn recover(&self) -> bool {
        self.advance(RECOVERING, SERVING)
    }

    /// Returns whether it is the first exclusion, which is the one that counts.
    pub(super) fn exclude(&self, exclusion: Exclusion) -> bool {
        let is_first = self.exclusion.set(exclusion).is_ok();
        self.phase.store(EXCLUDED, Ordering::Release);
        self.checked.notify_waiters();
        is_first
    }

    /// The member has become a voter, or was demoted.
    pub(super) fn end_join(&self) {
        self.is_joining.store(false, Ordering::Relaxed);
    }

    /// The process shuts down. It takes no more writes, but acknowledges entries until its end.
    pub(super) fn stop(&self) {
        self.is_stopping.store(true, Ordering::Release);
    }

    fn advance(&self, from: u8, to: u8) -> bool {
        self.phase.compare_exchange(from, to, Ordering::AcqRel, Ordering::Acquire).is_ok()
    }

    #[inline]
    fn phase(&self) -> u8 {
        self.phase.load(Ordering::Acquire)
    }

    pub(super) fn is_checking(&self) -> bool {
        self.phase() == CHECKING
    }

    pub(super) fn may_vote(&self) -> bool {
        matches!(self.phase(), RECOVERING | SERVING)
    }

    #[inline]
    pub(super) fn may_serve(&self) -> bool {
        self.phase() == SERVING
    }

    #[inline]
    pub(super) fn is_excluded(&self) -> bool {
        self.phase() == EXCLUDED
    }

    pub(super) fn exclusion(&self) -> Option<&Exclusion> {
        self.exclusion.get()
    }

    /// Whether the member has joined to become a voter, and still requests its promotion.
    pub(super) fn is_joining(&self) -> bool {
        self.is_joining.load(Ordering::Relaxed)
    }

    #[inline]
    pub(super) fn is_stopping(&self) -> bool {
        self.is_stopping.load(Ordering::Acquire)
    }

    /// Waits until the member is admitted or excluded.
    pub(super) async fn checked(&self) {
        let mut checked = pin!(self.checked.notified());
        // Registered before the check, so that no change in between is missed.
        checked.as_mut().enable();
        if self.is_checking() {
            checked.await;
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn transitions_skip_nothing_and_never_lead_back() {
        // Each letter is a transition: admit, recover or exclude.
        for (steps, votes, serves) in [
            ("r", false, false),
            ("ra", true, false),
            ("ara", true, true),
            ("e", false, false),
            ("ear", false, false),
            ("aer", false, false),
            ("are", false, false),
        ] {
            let standing = Standing::new(false);
            let mut request = pin!(standing.checked());
            assert!(request.as_mut().now_or_never().is_none());
            for step in steps.chars() {
                match step {
                    'a' => standing.admit(),
                    'r' => _ = standing.recover(),
                    _ => _ = standing.exclude(Exclusion { kind: Kind::Removed, reason: "".into() }),
                }
            }
            assert_eq!((standing.may_vote(), standing.may_serve()), (votes, serves), "{steps}");
            assert_eq!(request.now_or_never().is_some(), steps != "r", "{steps}");
        }
    }
}
