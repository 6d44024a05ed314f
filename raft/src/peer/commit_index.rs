//! Delays an empty AppendEntries by up to `HOLD`, so that the commit index travels with the next
//! entries.
//!
//! Every append carries the commit index, and usually the next one follows at once: a client that
//! has its reply sends its next request. A separate message and its reply would cost the members
//! CPU just then. So an append without entries waits, and the next append replaces it. No reply to
//! a client depends on it. A read that waits for the commit index asks the leader for a read index
//! (`node::requests::read`), which releases the delayed append to its member.
//!
//! Premise 5 of `node::requests::read_index`: a commit index is recorded here before it is sent.
//! The Raft core lets its replication send a commit index before it passes it to the log store, and
//! may wait for a disk in between. Without this record, a read index could be lower than the index
//! of a state that a follower already shows.

use std::{
    collections::BTreeMap,
    pin::pin,
    sync::{Arc, Weak},
    time::Duration,
};

use futures_util::{
    Stream, StreamExt,
    future::{Either, select},
    stream,
};
use openraft::{raft::AppendEntriesRequest, type_config::TypeConfigExt};
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::{
    environment::Environment,
    member::NodeId,
    types::{TypeConfig, alias::LogId},
};

/// How long an append without entries waits. tokio's timers take up to a millisecond more.
const HOLD: Duration = Duration::from_millis(1);

/// The commit index that a node has sent to other members. Clones share it.
#[derive(Debug, Clone, Default)]
pub(crate) struct SentCommitIndex(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    /// For each member with a replication stream: releases its delayed append.
    releases: Mutex<BTreeMap<NodeId, Weak<Notify>>>,
    committed: Mutex<Option<LogId>>,
}

impl SentCommitIndex {
    /// Releases the delayed append to a member, because a read there waits for the commit index.
    pub(crate) fn release(&self, member: NodeId) {
        let releases = self.0.releases.lock();
        if let Some(release) = releases.get(&member).and_then(Weak::upgrade) {
            release.notify_waiters();
        }
    }

    /// The signal of [`release`](Self::release) for a member.
    pub(super) fn release_signal(&self, member: NodeId) -> Arc<Notify> {
        let mut releases = self.0.releases.lock();
        releases.retain(|_, release| release.strong_count() > 0);
        let release = releases.get(&member).and_then(Weak::upgrade).unwrap_or_default();
        releases.insert(member, Arc::downgrade(&release));
        release
    }

    /// Records a commit index. Called before it is sent.
    pub(super) fn record_sent(&self, committed: Option<LogId>) {
        let mut newest = self.0.committed.lock();
        *newest = committed.max(*newest);
    }

    /// The newest entry that other members may know to be committed, from this node.
    pub(crate) fn newest_sent(&self) -> Option<LogId> {
        *self.0.committed.lock()
    }
}

type Append<E> = AppendEntriesRequest<TypeConfig<E>>;

/// Passes appends on. One without entries waits up to `HOLD`, and is dropped if the next append
/// supersedes it.
pub(super) fn delay_empty_appends<E: Environment>(
    input: impl Stream<Item = Append<E>> + Unpin,
    release: Arc<Notify>,
) -> impl Stream<Item = Append<E>> {
    stream::unfold((input.fuse(), None), move |(mut input, queued)| {
        let release = release.clone();
        async move {
            let mut append: Append<E> = match queued {
                Some(queued) => queued,
                None => input.next().await?,
            };
            if !append.entries.is_empty() {
                return Some((append, (input, None)));
            }
            let (delayed, released) =
                (pin!(TypeConfig::<E>::sleep(HOLD)), pin!(release.notified()));
            let mut delay_ends = select(delayed, released);
            while append.entries.is_empty() {
                match select(input.next(), &mut delay_ends).await {
                    Either::Left((Some(next), _)) if supersedes(&next, &append) => append = next,
                    Either::Left((Some(next), _)) => return Some((append, (input, Some(next)))),
                    Either::Left((None, _)) | Either::Right(_) => break,
                }
            }
            Some((append, (input, None)))
        }
    })
}

/// Whether an append carries all the information of an empty one before it.
fn supersedes<E: Environment>(next: &Append<E>, delayed: &Append<E>) -> bool {
    next.vote == delayed.vote
        && next.prev_log_id == delayed.prev_log_id
        && next.leader_commit >= delayed.leader_commit
}

#[cfg(test)]
pub(super) mod tests {
    use futures_util::FutureExt;
    use openraft::EntryPayload;
    use tokio::sync::mpsc;

    use super::*;
    use crate::{
        environment::Tokio,
        types::alias::{Entry, LeaderId, Vote},
    };

    const LEADER: LeaderId = LeaderId { term: 3, node_id: 1 };

    /// An append of the entries `(prev, last]` with a commit index.
    pub(in crate::peer) fn append(prev: u64, last: u64, committed: u64) -> Append<Tokio> {
        let id = |index| LogId::new(LEADER, index);
        let entry = |index| Entry { log_id: id(index), payload: EntryPayload::Blank };
        AppendEntriesRequest {
            vote: Vote::new_committed(3, 1),
            prev_log_id: Some(id(prev)),
            entries: (prev + 1..=last).map(entry).collect(),
            leader_commit: Some(id(committed)),
        }
    }

    fn indexes(append: &Append<Tokio>) -> (u64, u64, u64) {
        let index = |id: &Option<LogId>| id.as_ref().unwrap().index;
        let prev = index(&append.prev_log_id);
        (prev, prev + append.entries.len() as u64, index(&append.leader_commit))
    }

    type Appends = std::pin::Pin<Box<dyn Stream<Item = Append<Tokio>>>>;

    fn start() -> (mpsc::UnboundedSender<Append<Tokio>>, Appends, SentCommitIndex) {
        let (sender, mut receiver) = mpsc::unbounded_channel();
        let input = stream::poll_fn(move |context| receiver.poll_recv(context));
        let commit_index = SentCommitIndex::default();
        (
            sender,
            Box::pin(delay_empty_appends::<Tokio>(input, commit_index.release_signal(2))),
            commit_index,
        )
    }

    #[tokio::test(start_paused = true)]
    async fn commit_index_travels_with_next_entries() {
        let (sender, mut appends, _) = start();
        sender.send(append(7, 8, 7)).unwrap();
        assert_eq!(indexes(&appends.next().await.unwrap()), (7, 8, 7), "entries never wait");
        sender.send(append(8, 8, 8)).unwrap();
        assert!(appends.next().now_or_never().is_none());
        sender.send(append(8, 10, 8)).unwrap();
        assert_eq!(indexes(&appends.next().now_or_never().unwrap().unwrap()), (8, 10, 8));
    }

    #[tokio::test(start_paused = true)]
    async fn newest_commit_index_is_sent_without_entries() {
        let (sender, mut appends, _) = start();
        sender.send(append(9, 9, 8)).unwrap();
        sender.send(append(9, 9, 9)).unwrap();
        let began = tokio::time::Instant::now();
        assert_eq!(indexes(&appends.next().await.unwrap()), (9, 9, 9));
        assert!(began.elapsed() >= HOLD);
        assert!(appends.next().now_or_never().is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn waiting_read_releases_delayed_append() {
        let (sender, mut appends, commit_index) = start();
        sender.send(append(9, 9, 9)).unwrap();
        assert!(appends.next().now_or_never().is_none());
        commit_index.release(3);
        assert!(appends.next().now_or_never().is_none(), "the read is at another member");
        commit_index.release(2);
        let began = tokio::time::Instant::now();
        assert_eq!(indexes(&appends.next().await.unwrap()), (9, 9, 9));
        assert_eq!(began.elapsed(), Duration::ZERO);
    }

    #[tokio::test(start_paused = true)]
    async fn different_append_is_sent_separately() {
        let (sender, mut appends, _) = start();
        sender.send(append(9, 9, 9)).unwrap();
        sender.send(append(4, 6, 9)).unwrap();
        drop(sender);
        assert_eq!(indexes(&appends.next().await.unwrap()), (9, 9, 9));
        assert_eq!(indexes(&appends.next().await.unwrap()), (4, 6, 9));
        assert!(appends.next().await.is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn delayed_append_is_sent_at_stream_end() {
        let (sender, mut appends, _) = start();
        sender.send(append(9, 9, 9)).unwrap();
        drop(sender);
        assert_eq!(indexes(&appends.next().now_or_never().unwrap().unwrap()), (9, 9, 9));
        assert!(appends.next().await.is_none());
    }
}
