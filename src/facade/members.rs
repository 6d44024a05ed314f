//! The members as all parts of the facade share them: the current view, the choice of a replica,
//! and the newest log indexes that this facade has seen.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, AtomicUsize, Ordering},
    },
    time::Duration,
};

use tokio::{
    sync::{Notify, watch},
    time::Instant,
};

use crate::{
    replica::{Backoff, Replica},
    route::Role,
    upstream::Failure,
    view::{ClusterView, KnownMember},
};

/// The shared membership.
#[derive(Debug)]
pub(super) struct Members {
    view: watch::Sender<Arc<ClusterView>>,
    backoff: Backoff,
    /// Notified when a reply hints at a change: the members are polled at once.
    pub(super) poll_now: Notify,
    /// Round-robin counters: catalog, order, any role.
    round_robin: [AtomicUsize; 3],
    newest_write: AtomicU64,
    /// The highest index in any reply.
    newest_seen: AtomicU64,
    /// The highest index that a member has reported as applied.
    newest_reported: AtomicU64,
    started: Instant,
    /// When a member was last heard from: milliseconds after `started`, plus one; 0 is never.
    heard: AtomicU64,
}

impl Members {
    pub(super) fn new(seeds: &[String], backoff: Backoff) -> Self {
        Self {
            view: watch::Sender::new(Arc::new(ClusterView::of_seeds(seeds))),
            backoff,
            poll_now: Notify::new(),
            round_robin: Default::default(),
            newest_write: AtomicU64::new(0),
            newest_seen: AtomicU64::new(0),
            newest_reported: AtomicU64::new(0),
            started: Instant::now(),
            heard: AtomicU64::new(0),
        }
    }

    /// The current view.
    pub(super) fn view(&self) -> Arc<ClusterView> {
        Arc::clone(&self.view.borrow())
    }

    /// Receives the current view and each later one.
    pub(super) fn watch(&self) -> watch::Receiver<Arc<ClusterView>> {
        self.view.subscribe()
    }

    /// Replaces the view. For another cluster it also resets the indexes, which have no meaning
    /// there.
    pub(super) fn publish(&self, view: ClusterView) {
        let old = self.view();
        if old.cluster_id.is_some() && old.cluster_id != view.cluster_id {
            self.reset_indexes();
        }
        self.view.send_replace(Arc::new(view));
    }

    /// Resets the indexes of replies and writes: the log of the store does not contain them.
    pub(super) fn reset_indexes(&self) {
        self.newest_write.store(0, Ordering::SeqCst);
        self.newest_seen.store(0, Ordering::SeqCst);
        self.newest_reported.store(0, Ordering::SeqCst);
    }

    /// Notes that a member was heard from.
    pub(super) fn note_heard(&self) {
        let now = u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX - 1);
        self.heard.store(now + 1, Ordering::Relaxed);
    }

    /// Whether a member was heard from within this time.
    pub(super) fn heard_within(&self, time: Duration) -> bool {
        let heard = self.heard.load(Ordering::Relaxed);
        heard != 0 && self.started.elapsed() <= time + Duration::from_millis(heard - 1)
    }

    /// Notes the log index of a reply.
    pub(super) fn note_seen(&self, index: u64) {
        self.newest_seen.fetch_max(index, Ordering::SeqCst);
    }

    /// Notes the log index at which a write of this facade was applied.
    pub(super) fn note_write(&self, index: u64) {
        self.newest_write.fetch_max(index, Ordering::SeqCst);
        self.note_seen(index);
    }

    /// The log index of this facade's newest write. Reads of the legacy API reflect it.
    pub(super) fn newest_write(&self) -> u64 {
        self.newest_write.load(Ordering::SeqCst)
    }

    /// The highest log index in any reply, if there was one.
    pub(super) fn newest_seen(&self) -> Option<u64> {
        Some(self.newest_seen.load(Ordering::SeqCst)).filter(|index| *index > 0)
    }

    /// Notes an applied index from the report of a member.
    pub(super) fn note_reported(&self, index: u64) {
        self.newest_reported.fetch_max(index, Ordering::SeqCst);
    }

    /// The highest log index in any reply or report. It is recent also while no client sends
    /// requests, so that it can date a write.
    pub(super) fn newest_known(&self) -> Option<u64> {
        let reported = Some(self.newest_reported.load(Ordering::SeqCst)).filter(|index| *index > 0);
        self.newest_seen().max(reported)
    }

    /// Notes a failure that the replica itself may have caused. Only a new one polls the members,
    /// or each failed poll of a dead member would request the next round.
    pub(super) fn note_failure(&self, replica: &Replica, failure: Failure) {
        if replica.note_failure(failure, self.backoff) {
            self.poll_now.notify_one();
        }
    }

    /// Notes that a health check of a replica failed.
    pub(super) fn check_failed(&self, replica: &Replica) {
        replica.check_failed(self.backoff);
    }

    /// Chooses a replica that is not in `tried`: the one with the fewest requests in flight, round
    /// robin among equals. Healthy replicas of the role come first, then healthy ones of any role,
    /// then those that are suspect or that the cluster reports as down. Unavailable ones come last:
    /// they may still reply.
    pub(super) fn pick(&self, role: Option<Role>, tried: &[Arc<Replica>]) -> Option<Arc<Replica>> {
        let view = self.view();
        let untried =
            |member: &KnownMember| !tried.iter().any(|done| Arc::ptr_eq(done, &member.replica));
        let of_role = |member: &KnownMember| role.is_none_or(|role| member.serves(role));
        let tiers: [&dyn Fn(&KnownMember) -> bool; 4] = [
            &|member| of_role(member) && member.is_healthy(),
            &|member| member.is_healthy(),
            &|member| !member.replica.is_unavailable(),
            &|_| true,
        ];
        // Each counter is read once: it changes meanwhile, and the minimum must be one of these.
        let mut tier = tiers.into_iter().find_map(|fits| {
            let fitting = view.members.iter().filter(|member| untried(member) && fits(member));
            let counted = fitting.map(|member| (member.replica.in_flight(), &member.replica));
            let tier: Vec<_> = counted.collect();
            (!tier.is_empty()).then_some(tier)
        })?;
        let fewest = tier.iter().map(|(in_flight, _)| *in_flight).min()?;
        tier.retain(|(count, _)| *count == fewest);
        let counter = &self.round_robin[match role {
            Some(Role::Catalog) => 0,
            Some(Role::Order) => 1,
            None => 2,
        }];
        // A retry does not advance the counter.
        let next = match tried.is_empty() {
            true => counter.fetch_add(1, Ordering::Relaxed),
            false => counter.load(Ordering::Relaxed),
        };
        tier.get(next % tier.len()).map(|(_, replica)| Arc::clone(replica))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BACKOFF: Backoff =
        Backoff { min: Duration::from_secs(100), max: Duration::from_secs(100) };

    fn member(address: &str, catalog: bool, orders: bool) -> KnownMember {
        KnownMember {
            name: Some(address.to_owned()),
            replica: Replica::new(address),
            serves_catalog: catalog,
            serves_orders: orders,
            up: true,
        }
    }

    fn shared(members: Vec<KnownMember>) -> Members {
        let shared = Members::new(&[], BACKOFF);
        shared.publish(ClusterView { members, ..ClusterView::default() });
        shared
    }

    fn picks(members: &Members, role: Option<Role>, count: usize) -> Vec<String> {
        (0..count).map(|_| members.pick(role, &[]).unwrap().address.clone()).collect()
    }

    #[tokio::test]
    async fn replicas_of_role_are_used_round_robin() {
        let members = shared(vec![
            member("c1", true, false),
            member("o1", false, true),
            member("c2", true, false),
        ]);
        assert_eq!(picks(&members, Some(Role::Catalog), 4), ["c1", "c2", "c1", "c2"]);
        assert_eq!(picks(&members, Some(Role::Order), 2), ["o1", "o1"]);
        assert_eq!(picks(&members, None, 3), ["c1", "o1", "c2"]);
    }

    #[tokio::test]
    async fn busy_replica_gets_no_reads() {
        let members = shared(vec![member("c1", true, true), member("c2", true, true)]);
        let busy = members.view().members[0].replica.start_request();
        assert_eq!(picks(&members, None, 3), ["c2", "c2", "c2"]);
        drop(busy);
        assert_ne!(picks(&members, None, 2), ["c2", "c2"]);
    }

    #[tokio::test]
    async fn other_roles_and_unhealthy_replicas_are_fallbacks() {
        let mut down = member("c2", true, false);
        down.up = false;
        let members = shared(vec![member("c1", true, false), down, member("o1", false, true)]);
        let view = members.view();
        let replica = |n: usize| Arc::clone(&view.members[n].replica);
        assert_eq!(picks(&members, Some(Role::Catalog), 2), ["c1", "c1"]);
        members.note_failure(&replica(0), Failure::Unavailable);
        assert_eq!(picks(&members, Some(Role::Catalog), 2), ["o1", "o1"]);
        members.note_failure(&replica(2), Failure::Unavailable);
        assert_eq!(
            picks(&members, Some(Role::Catalog), 1),
            ["c2"],
            "only the cluster reports it as down"
        );
        let tried = [replica(1), replica(2)];
        assert_eq!(members.pick(None, &tried).unwrap().address, "c1");
        assert!(members.pick(None, &[replica(0), replica(1), replica(2)]).is_none());
    }

    #[tokio::test]
    async fn known_failure_requests_no_poll() {
        use futures_util::FutureExt;
        let members = shared(vec![member("c1", true, true)]);
        let polls = [Failure::Ambiguous, Failure::Unavailable].map(|failure| {
            [(); 2].map(|()| {
                members.note_failure(&members.view().members[0].replica, failure);
                members.poll_now.notified().now_or_never().is_some()
            })
        });
        assert_eq!(polls, [[true, false]; 2]);
    }

    #[tokio::test]
    async fn other_cluster_resets_indexes() {
        let members = Members::new(&[], BACKOFF);
        let of = |id: &str| ClusterView { cluster_id: Some(id.into()), ..ClusterView::default() };
        members.publish(of("a"));
        members.note_write(7);
        members.note_write(5);
        assert_eq!(members.newest_write(), 7);
        members.publish(of("a"));
        assert_eq!(members.newest_write(), 7);
        members.publish(of("b"));
        assert_eq!((members.newest_write(), members.newest_seen()), (0, None));
    }

    #[tokio::test(start_paused = true)]
    async fn silence_is_detected() {
        let members = Members::new(&[], BACKOFF);
        assert!(!members.heard_within(Duration::from_secs(100)));
        members.note_heard();
        tokio::time::advance(Duration::from_secs(2)).await;
        assert!(members.heard_within(Duration::from_secs(3)));
        assert!(!members.heard_within(Duration::from_secs(1)));
    }

    #[test]
    fn replica_is_picked_while_counters_change() {
        let members = shared(vec![member("a", true, true), member("b", true, true)]);
        let view = members.view();
        let done = std::sync::atomic::AtomicBool::new(false);
        std::thread::scope(|scope| {
            for member in &view.members {
                scope.spawn(|| {
                    while !done.load(Ordering::Relaxed) {
                        drop(member.replica.start_request());
                    }
                });
            }
            // Stops the others also when a pick panics.
            let picked = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
                (0..200_000).all(|_| members.pick(None, &[]).is_some())
            }));
            done.store(true, Ordering::Relaxed);
            assert!(picked.expect("a pick does not panic"));
        });
    }
}
