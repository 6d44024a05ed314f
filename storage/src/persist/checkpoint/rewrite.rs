//! Removes erased data from the packed chunks of orders, a few with each checkpoint.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use crate::{
    Result,
    disk::{Batch, Engine, Key, Packer, Record, blob},
    model::Order,
    packed::{CHUNK_ROWS, Chunk, Replaced, SharedChunk, Summaries, order_chunk},
    persist::references::{Hashes, hashes_of},
    state::State,
};

/// The most chunks of orders that one checkpoint rewrites.
const CHUNKS_REWRITTEN_MAX: usize = 16;

/// The chunks of orders that a checkpoint must rewrite, now or later.
pub(crate) struct Rewrite<'a> {
    pub(crate) state: &'a State,
    pub(crate) summaries: &'a Summaries,
    /// The summaries that the batch has already, by their places. Their chunks are rewritten later.
    pub(crate) replaced: &'a [Replaced],
    /// Whether the old chunks are no longer needed.
    pub(crate) may_rewrite: bool,
}

impl Rewrite<'_> {
    /// Adds the rewritten chunks to the batch of a checkpoint, and a mark for each that is left.
    /// Returns the new summaries with their places, and the references of the rewritten chunks.
    pub(crate) fn add(
        &self,
        engine: &dyn Engine,
        batch: &mut Batch,
        packer: &mut Packer,
        chunks: &BTreeSet<u64>,
    ) -> Result<(Vec<Replaced>, BTreeMap<u64, Hashes>)> {
        let mut summaries = Vec::new();
        let mut rewritten = BTreeMap::new();
        for &number in chunks {
            let place = usize::try_from(number).unwrap_or(usize::MAX);
            let is_free = self.replaced.iter().all(|(other, _)| *other != place);
            if !self.may_rewrite || !is_free || rewritten.len() == CHUNKS_REWRITTEN_MAX {
                blob::put(engine, batch, Key::ErasedData(number), &Record::of(&number))?;
                continue;
            }
            let chunk = self.chunk(engine, number)?;
            rewritten.insert(number, hashes_of(&chunk));
            blob::put(engine, batch, Key::Orders(number), &order_chunk::encode(&chunk, packer)?)?;
            blob::delete(engine, batch, Key::ErasedData(number))?;
            if let Some(before) = self.summaries.get(place) {
                let summary = before.rebuilt(&chunk);
                blob::put(engine, batch, Key::OrderSummary(number), &Record::of(&summary))?;
                summaries.push((place, Arc::new(summary)));
            }
        }
        Ok((summaries, rewritten))
    }

    /// The orders of a chunk without erased data. Those in memory have none, and the chunk in the
    /// engine may have fewer rows.
    fn chunk(&self, engine: &dyn Engine, number: u64) -> Result<SharedChunk<Order>> {
        let orders = self.state.orders.sales();
        match number * CHUNK_ROWS >= orders.base() {
            true => Ok(Arc::new(orders.chunk(number))),
            false => {
                let chunk = Chunk::read(engine, Key::Orders(number))?;
                Ok(self.state.orders.without_erased(Arc::new(chunk)))
            }
        }
    }
}
