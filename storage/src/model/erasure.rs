//! Erasure of a customer's personal data.
//!
//! Readers do not see erased data as soon as the command is applied: the state knows the fields
//! that each order has lost. The packed chunks of the history still have the data until a
//! checkpoint rewrites them with their summaries, a few at a time. Packed cancellations keep their
//! reasons until the database is purged.

mod parts;
mod plan;

use std::{collections::BTreeSet, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{Amendment, Cancellation, Metadata, Order, Outcome, Reservation, Revision};
use crate::{
    Result,
    disk::{Batch, Engine, Key, Packer, Record, Since, blob},
    packed::{CHUNK_ROWS, Chunk, Indexed, Replaced, SharedChunk, Summaries},
    query::View,
    state::State,
};

/// The most chunks of orders that one checkpoint rewrites.
const CHUNKS_REWRITTEN_MAX: usize = 16;

/// The fields of orders and reservations that can have personal data.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PersonalFields {
    /// The customer.
    pub customer: bool,
    /// The client's own reference, also those of shipments.
    pub reference: bool,
    /// The shop's own strings.
    pub metadata: bool,
    /// The reasons of cancellation and returns.
    #[serde(with = "Since::<8>")]
    pub reasons: bool,
}

impl PersonalFields {
    /// The fields of both sets.
    #[must_use]
    pub fn with(self, other: Self) -> Self {
        Self {
            customer: self.customer || other.customer,
            reference: self.reference || other.reference,
            metadata: self.metadata || other.metadata,
            reasons: self.reasons || other.reasons,
        }
    }

    /// The fields that are erased from an order. A `former` customer leaves only the name.
    pub(crate) fn for_order(self, is_former: bool) -> Self {
        if is_former { Self { customer: true, ..Self::default() } } else { self }
    }

    /// Whether there is a field in the set.
    pub fn any(self) -> bool {
        self != Self::default()
    }

    /// Clears these fields of a record. Returns whether one of them had data.
    fn clear(
        self,
        customer: &mut Option<Arc<str>>,
        reference: &mut Option<Arc<str>>,
        metadata: &mut Metadata,
    ) -> bool {
        let had_customer = self.customer && customer.take().is_some();
        let had_reference = self.reference && reference.take().is_some();
        let had_metadata = self.metadata && !std::mem::take(metadata).is_empty();
        had_customer || had_reference || had_metadata
    }
}

impl Order {
    /// The order without these fields. `None` if none of them has data.
    pub(crate) fn without(&self, fields: PersonalFields) -> Option<Self> {
        let mut order = fields.any().then(|| self.clone())?;
        let Self { customer, reference, metadata, .. } = &mut order;
        fields.clear(customer, reference, metadata).then_some(order)
    }
}

impl Reservation {
    /// The reservation without these fields. `None` if none of them has data.
    pub(crate) fn without(&self, fields: PersonalFields) -> Option<Self> {
        let mut reservation = fields.any().then(|| self.clone())?;
        let Self { customer, reference, metadata, .. } = &mut reservation;
        fields.clear(customer, reference, metadata).then_some(reservation)
    }
}

impl Amendment {
    /// The amendment after these fields were erased from its order.
    pub(crate) fn without(mut self, fields: PersonalFields, is_former: bool) -> Self {
        self.erased = self.erased.with(fields.for_order(is_former));
        if is_former {
            return self;
        }
        self.customer.take_if(|_| fields.customer);
        self.reference.take_if(|_| fields.reference);
        self.metadata.take_if(|_| fields.metadata);
        for one in &mut self.shipments {
            one.reference.take_if(|_| fields.reference);
        }
        for one in &mut self.returns {
            one.reason.take_if(|_| fields.reasons);
        }
        self
    }
}

impl Cancellation {
    /// The cancellation without these fields. `None` if none of them has data.
    pub(crate) fn without(&self, fields: PersonalFields) -> Option<Self> {
        (fields.reasons && self.reason.is_some()).then(|| Self { reason: None, ..self.clone() })
    }
}

impl Outcome {
    /// The outcome without these fields. `None` if none of them has data.
    pub(crate) fn without(&self, fields: PersonalFields) -> Option<Self> {
        match self {
            Self::Reservation(row) => row.without(fields).map(Arc::new).map(Self::Reservation),
            Self::Cancelled(row) => row.without(fields).map(Arc::new).map(Self::Cancelled),
            Self::OrderChanged(before) => {
                let mut revision = Revision::clone(before);
                revision.customer.take_if(|_| fields.customer);
                revision.reference.take_if(|_| fields.reference);
                revision.metadata.take_if(|_| fields.metadata);
                (revision != **before).then(|| Self::OrderChanged(Arc::new(revision)))
            }
            _ => None,
        }
    }

    /// Whether [`without`](Self::without) finds data for any field.
    pub(crate) fn has_personal_data(&self) -> bool {
        match self {
            Self::Reservation(row) => {
                row.customer.is_some() || row.reference.is_some() || !row.metadata.is_empty()
            }
            Self::Cancelled(row) => row.reason.is_some(),
            Self::OrderChanged(row) => {
                row.customer.is_some() || row.reference.is_some() || row.metadata.is_some()
            }
            _ => false,
        }
    }

    /// The order whose change it shows.
    pub(crate) fn changed_order(&self) -> Option<u64> {
        match self {
            Self::Cancelled(cancellation) => Some(cancellation.order),
            Self::OrderChanged(revision) => Some(revision.order),
            _ => None,
        }
    }
}

impl State {
    /// A packed cancellation without its reason, if that was erased.
    pub(crate) fn without_erased_reason(&self, row: Arc<Cancellation>) -> Arc<Cancellation> {
        let erased = self.erased.get(&row.order).and_then(|fields| row.without(*fields));
        erased.map_or(row, Arc::new)
    }

    /// A chunk of the packed history without the data that was erased from its orders. The same
    /// one if it has none of that.
    pub(crate) fn without_erased(&self, chunk: SharedChunk<Order>) -> SharedChunk<Order> {
        let mut erased =
            self.erased.range(self.orders_of_chunk(chunk.first / CHUNK_ROWS)).peekable();
        if erased.peek().is_none() {
            return chunk;
        }
        let (mut rows, mut has_changed) = (chunk.rows.clone(), false);
        for (id, fields) in erased {
            let row = rows.binary_search_by_key(id, |row| row.id).ok().map(|at| &mut rows[at]);
            if let Some(row) = row
                && let Some(order) = row.without(*fields)
            {
                *row = Arc::new(order);
                has_changed = true;
            }
        }
        match has_changed {
            true => Arc::new(Chunk { first: chunk.first, rows }),
            false => chunk,
        }
    }

    /// Whether data was erased from an order of this chunk.
    pub(crate) fn has_erased(&self, chunk: u64) -> bool {
        self.erased.range(self.orders_of_chunk(chunk)).next().is_some()
    }
}

impl View {
    /// The orders of a chunk of the packed history, for a scan.
    pub(crate) fn order_chunk(&self, number: u64) -> Result<SharedChunk<Order>> {
        Ok(self.state.without_erased(self.history.order_chunk(number)?))
    }

    /// The cancellations of a chunk of the packed history.
    pub(crate) fn cancelled_chunk(&self, number: u64) -> Result<SharedChunk<Cancellation>> {
        let Chunk { first, rows } = self.history.cancellation_chunk(number)?;
        let rows = rows.into_iter().map(|row| self.state.without_erased_reason(row)).collect();
        Ok(Arc::new(Chunk { first, rows }))
    }
}

/// The chunks of orders that still have erased data, according to the engine.
pub(crate) fn unfinished(engine: &dyn Engine) -> Result<BTreeSet<u64>> {
    let marks = blob::scan(engine, Key::ErasedData(0));
    marks.map(|mark| mark.map(|(key, _)| key.number())).collect()
}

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
    /// Returns the new summaries with their places, and the number of chunks that are left.
    pub(crate) fn add(
        &self,
        engine: &dyn Engine,
        batch: &mut Batch,
        packer: &mut Packer,
        chunks: &BTreeSet<u64>,
    ) -> Result<(Vec<Replaced>, usize)> {
        let mut summaries = Vec::new();
        let (mut rewritten, mut left) = (0, 0);
        for &number in chunks {
            let place = usize::try_from(number).unwrap_or(usize::MAX);
            let is_free = self.replaced.iter().all(|(other, _)| *other != place);
            if !self.may_rewrite || !is_free || rewritten == CHUNKS_REWRITTEN_MAX {
                blob::put(engine, batch, Key::ErasedData(number), &Record::of(&number))?;
                left += 1;
                continue;
            }
            rewritten += 1;
            let chunk = self.chunk(engine, number)?;
            blob::put(engine, batch, Order::chunk(number), &packer.pack(&chunk)?)?;
            blob::delete(engine, batch, Key::ErasedData(number))?;
            if let Some(before) = self.summaries.get(place) {
                let summary = before.rebuilt(&chunk);
                blob::put(engine, batch, Order::summary(number), &Record::of(&summary))?;
                summaries.push((place, Arc::new(summary)));
            }
        }
        Ok((summaries, left))
    }

    /// The orders of a chunk without erased data. Those in memory have none, and the chunk in the
    /// engine may have fewer rows.
    fn chunk(&self, engine: &dyn Engine, number: u64) -> Result<SharedChunk<Order>> {
        let orders = &self.state.orders;
        match number * CHUNK_ROWS >= orders.base() {
            true => Ok(Arc::new(orders.chunk(number))),
            false => {
                let chunk = Chunk::read(engine, Order::chunk(number))?;
                Ok(self.state.without_erased(Arc::new(chunk)))
            }
        }
    }
}
