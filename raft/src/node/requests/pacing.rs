//! Makes expensive writes wait before they enter the log, so that sales need not wait in it.
//!
//! Entries are applied one after the other. One that reads old records from the disk delays all
//! later ones, and so does one that fills the memory faster than checkpoints empty it. So the node
//! that receives such a write lets few of them be in flight. Other writes pass them.

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
    time::Duration,
};

use openraft::type_config::{TypeConfigExt, alias::InstantOf};
use pygmy_storage::{apply::CHUNKS_PER_ENTRY, model::Command, packed::CHUNK_ROWS, query::Searches};
use tokio::sync::{Mutex, OnceCell, OwnedSemaphorePermit, Semaphore};

use crate::{
    environment::Environment,
    node::Node,
    peer::Transport,
    proposal::{Proposed, WriteError},
    types::TypeConfig,
};

/// A batch with more lines than these is bulk work, as each import of orders is.
const SHORT_BATCH_LINES: usize = 250;
/// The most lines of bulk work in flight. An import counts as all of them.
const BULK_LINES_MAX: usize = 10_000;
/// The interval at which bulk work checks whether the checkpoints have caught up.
pub(super) const BULK_RETRY: Duration = Duration::from_millis(50);

/// The expensive writes of one node.
pub(super) struct Pacing {
    /// The chunks that the writes in flight read.
    chunks: Arc<Semaphore>,
    lines: Arc<Semaphore>,
    /// The changes of old orders that wait together, by the chunk of their orders.
    waiting: parking_lot::Mutex<BTreeMap<u64, Weak<Shared>>>,
    /// Locked while [old records](super::old_records) are read for a request.
    pub(super) searches: Arc<Mutex<Searches>>,
}

impl Default for Pacing {
    fn default() -> Self {
        let [chunks, lines] = [CHUNKS_PER_ENTRY, BULK_LINES_MAX].map(Semaphore::new).map(Arc::new);
        Self { chunks, lines, waiting: Default::default(), searches: Arc::default() }
    }
}

/// The permits of some writes, once they have them.
pub(super) type Shared = OnceCell<Option<OwnedSemaphorePermit>>;

impl Pacing {
    /// Waits until a write may read this many chunks. Changes of neighbouring orders that wait at
    /// the same time share one turn, because only the first of them reads their chunk.
    async fn read(&self, chunks: usize, neighbours: Option<u64>) -> Arc<Shared> {
        let mut shared = Arc::<Shared>::default();
        if let Some(chunk) = neighbours {
            let mut waiting = self.waiting.lock();
            // A turn that has begun takes no further writes, so that it ends.
            waiting.retain(|_, group| group.upgrade().is_some_and(|group| !group.initialized()));
            shared = waiting.get(&chunk).and_then(Weak::upgrade).unwrap_or(shared);
            waiting.insert(chunk, Arc::downgrade(&shared));
        }
        shared.get_or_init(|| acquire(&self.chunks, chunks.min(CHUNKS_PER_ENTRY))).await;
        shared
    }
}

/// What the writes of a request cost the state machine.
#[derive(Debug, Clone, Copy)]
pub(super) struct Cost {
    pub(super) chunks: usize,
    /// 0 unless they are bulk work.
    lines: usize,
}

impl Cost {
    pub(super) fn is_free(self) -> bool {
        self.chunks == 0 && self.lines == 0
    }
}

/// The right to have some writes in flight.
pub(super) type Turn = (Option<OwnedSemaphorePermit>, Arc<Shared>);

fn batch_lines(command: &Command) -> usize {
    match command {
        Command::PlaceOrder(order) => order.lines.len(),
        Command::PlaceOrderOfBatch(one) => one.order.lines.len(),
        Command::PlaceOrders(batch) => batch.orders.iter().map(|one| one.order.lines.len()).sum(),
        // It can take back more lines than it has.
        Command::BookStock(book) if book.replaces => BULK_LINES_MAX,
        Command::BookStock(book) => book.lines.len(),
        Command::ImportOrders(_) => BULK_LINES_MAX,
        _ => 0,
    }
}

async fn acquire(semaphore: &Arc<Semaphore>, permits: usize) -> Option<OwnedSemaphorePermit> {
    let permits = u32::try_from(permits).ok().filter(|permits| *permits > 0)?;
    Arc::clone(semaphore).acquire_many_owned(permits).await.ok()
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// For a change of one order: a number that it shares with the orders of about one chunk.
    fn neighbourhood(&self, writes: &[Proposed]) -> Option<u64> {
        let [write] = writes else { return None };
        Some(self.read_views.head().ok()?.apply_state.changed_order(&write.command)? / CHUNK_ROWS)
    }

    pub(super) fn cost_of(&self, writes: &[Proposed]) -> Cost {
        let is_single = matches!(writes, [one] if !matches!(
            one.command,
            Command::PlaceOrders(_) | Command::ImportOrders(_) | Command::Erase(_)
                | Command::BookStock(_)
        ));
        let lines = || writes.iter().map(|one| batch_lines(&one.command)).sum::<usize>();
        let lines = if is_single { 0 } else { lines() };
        // A sale does not wait for the entry that is being applied. So a single write can pass
        // unchecked, but only until one of its kind was noticed.
        let head = match is_single
            && self.requests.pacing.chunks.available_permits() == CHUNKS_PER_ENTRY
        {
            true => self.read_views.try_head(),
            false => self.read_views.head().ok(),
        };
        let chunks = head.map_or(0, |head| {
            let of = |one: &Proposed| {
                head.apply_state.chunks_to_read(one.key.as_ref(), &one.command, &one.author)
            };
            writes.iter().map(of).sum()
        });
        Cost { chunks, lines: if lines > SHORT_BATCH_LINES { lines } else { 0 } }
    }

    /// Waits until these writes may be in flight.
    pub(super) async fn wait_for_turn(
        &self,
        writes: &[Proposed],
        until: InstantOf<TypeConfig<E>>,
    ) -> Result<Turn, WriteError> {
        let cost = self.cost_of(writes);
        let turn = async {
            let lines = acquire(&self.requests.pacing.lines, cost.lines.min(BULK_LINES_MAX)).await;
            while lines.is_some() && self.read_views.is_checkpoint_behind() {
                TypeConfig::<E>::sleep(BULK_RETRY).await;
            }
            // More chunks than those of its order are for an old key, which no other write shares.
            let neighbours = self.neighbourhood(writes).filter(|_| cost.chunks <= 2);
            (lines, self.requests.pacing.read(cost.chunks, neighbours).await)
        };
        let turn = TypeConfig::<E>::timeout(Self::time_until(until), turn).await;
        turn.map_err(|_| WriteError::Overloaded)
    }

    /// The time at which a request stops waiting: after half of its timeout. The other half is for
    /// the write, because one that times out has an unknown outcome.
    pub(super) fn end_of_wait(until: InstantOf<TypeConfig<E>>) -> InstantOf<TypeConfig<E>> {
        TypeConfig::<E>::now() + Self::time_until(until) / 2
    }

    pub(super) fn time_until(time: InstantOf<TypeConfig<E>>) -> Duration {
        let now = TypeConfig::<E>::now();
        if now < time { time - now } else { Duration::ZERO }
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn waiting_neighbours_share_a_turn_that_ends() {
        let pacing = Pacing::default();
        let read = |chunk| pacing.read(CHUNKS_PER_ENTRY, Some(chunk));
        let running = read(1).now_or_never().unwrap();
        let (mut first, mut other, mut second) = (pin!(read(1)), pin!(read(2)), pin!(read(1)));
        for waiting in [&mut first, &mut other, &mut second] {
            assert!(waiting.now_or_never().is_none());
        }
        drop(running);
        let both = [first.now_or_never().unwrap(), second.now_or_never().unwrap()];
        assert!(other.as_mut().now_or_never().is_none() && read(1).now_or_never().is_none());
        drop(both);
        assert!(other.now_or_never().is_some());
    }
}
