//! Divides an erasure into commands that each read few chunks, so that sales continue between them.

use std::collections::BTreeSet;

use crate::{
    apply::CHUNKS_PER_ENTRY,
    disk::Key,
    model::Erase,
    packed::{CHUNK_ROWS, cold_amendments::cold_page_of},
    state::State,
};

/// The commands so far, and the chunks that the last one names.
struct Parts<'a> {
    whole: &'a Erase,
    commands: Vec<Erase>,
    chunks: BTreeSet<Key>,
}

impl Parts<'_> {
    /// The command for a record in these chunks: the last one, or a new one if it would read too
    /// many.
    fn with_room_for(&mut self, chunks: &[Key]) -> &mut Erase {
        self.chunks.extend(chunks);
        if self.commands.is_empty() || self.chunks.len() > CHUNKS_PER_ENTRY {
            self.chunks = chunks.iter().copied().collect();
            let Erase { fields, found_at, .. } = *self.whole;
            self.commands.push(Erase { fields, found_at, ..Erase::default() });
        }
        self.commands.last_mut().expect("it was added above")
    }
}

impl Erase {
    /// Commands with the same effect, each of which names records in at most [`CHUNKS_PER_ENTRY`]
    /// chunks of a state. The orders come last, because a later plan finds the other records by
    /// them.
    pub fn parts(&self, state: &State) -> Vec<Self> {
        let mut parts = Parts { whole: self, commands: Vec::new(), chunks: BTreeSet::new() };
        parts.with_room_for(&[]).reservations.clone_from(&self.reservations);
        for &number in &self.keys {
            parts.with_room_for(&[Key::Keys(number / CHUNK_ROWS)]).keys.push(number);
        }
        for one in &self.orders {
            let cancelled =
                state.orders.cancelled().get(&one.order).filter(|_| self.fields.reasons);
            let mut chunks = vec![Key::Archive(cold_page_of(one.order))];
            chunks.extend(cancelled.map(|row| Key::Cancellations(row / CHUNK_ROWS)));
            parts.with_room_for(&chunks).orders.push(one.clone());
        }
        parts.commands
    }
}
