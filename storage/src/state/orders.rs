//! The orders, and all that has happened to them since their sale.

mod erased;
mod references;

use std::{
    collections::BTreeMap,
    num::Wrapping,
    ops::{Range, RangeInclusive},
    sync::Arc,
};

pub(crate) use self::references::Namesakes;
use super::{
    AmendmentSet, Effects, Meta, State,
    table::{RowLog, move_dirty},
};
use crate::{
    Result,
    disk::level::COLD_AMENDMENTS,
    model::{
        Amendment, Cancellation, FullOrder, Order, OrderId, OrderNumbers, OrderStatus,
        PersonalFields, RefundRow, StateHash, UsedFields,
    },
    packed::{
        CHUNK_ROWS, Chunk, History, Packed, ReferenceIndex, Sequence, UndoLog,
        cold_amendments::PageSummaries,
    },
};

/// The fewest orders that stay in memory after they are packed.
pub const RECENT_ORDERS: u64 = 4096;
/// The fewest cancellations, and the fewest returns of the journal, that stay in memory.
pub(crate) const RECENT_CANCELLATIONS: u64 = 1024;

/// Orders are numbered in log order. One that is in memory has its amendment there, too.
#[derive(Debug, Clone, Default)]
pub(crate) struct Orders {
    sales: RowLog<Order>,
    /// The number of the order in each row.
    numbers: OrderNumbers,
    cancellations: RowLog<Cancellation>,
    refunds: RowLog<RefundRow>,
    /// The amendments in memory. The sum includes the cold ones.
    amendments: AmendmentSet,
    amendments_sum: Wrapping<u128>,
    /// Derived: the optional fields of the orders.
    fields: UsedFields,
    /// Derived: for each cancelled order, the row of its cancellation.
    cancelled: imbl::OrdMap<OrderId, u64>,
    /// Derived: the orders from which personal data was erased.
    erased: imbl::OrdMap<OrderId, PersonalFields>,
    /// Derived, and shared with all other versions of this state.
    references: Arc<ReferenceIndex>,
    /// Not part of the content: packed channel orders whose amendments are in memory.
    kept: imbl::OrdMap<OrderId, Arc<Order>>,
    /// Not part of the content: cold amendments that were changed after this state.
    undo: UndoLog<Arc<Amendment>>,
    /// Not part of the content: the share of new orders in `ApplyState::take_title_bytes`.
    title_bytes: usize,
    /// The orders that the current entry has amended, and those that it has erased data from.
    dirty: Vec<OrderId>,
    dirty_erased: Vec<OrderId>,
}

/// The location of an order.
#[derive(Debug, Clone)]
pub enum OrderLocation {
    /// The order does not exist.
    Missing,
    /// The order is in memory.
    InMemory(Arc<Order>),
    /// The order is in the packed history. Reading it may wait for the disk.
    InHistory {
        /// Its row.
        row: u64,
        /// The personal data that was erased since.
        erased: PersonalFields,
    },
}

impl OrderLocation {
    /// The order. Reads the history if necessary.
    pub fn load(self, history: &History) -> Result<Option<Arc<Order>>> {
        match self {
            Self::Missing => Ok(None),
            Self::InMemory(order) => Ok(Some(order)),
            Self::InHistory { row, erased } => {
                let order = history.order(row)?;
                let cleared = order.without(erased).map(Arc::new);
                Ok(Some(cleared.unwrap_or(order)))
            }
        }
    }
}

impl State {
    /// The number of orders ever placed.
    pub fn order_count(&self) -> OrderId {
        self.orders.sales().next()
    }

    /// The number of orders with unshipped units.
    pub fn open_order_count(&self) -> u64 {
        self.orders.amendments.open_count()
    }

    /// Whether an order was ever cancelled.
    pub fn has_cancellations(&self) -> bool {
        self.orders.cancellations().next() > 0
    }

    /// The number that the next order gets.
    pub fn next_order_number(&self) -> OrderId {
        self.orders.numbers.of_row(self.orders.sales().next())
    }

    /// The optional fields that at least one order has had.
    pub fn order_fields(&self) -> UsedFields {
        self.orders.fields
    }

    /// The location of an order. Does not wait for the disk.
    pub fn find_order(&self, id: OrderId) -> OrderLocation {
        match self.orders.row_of(id) {
            None => OrderLocation::Missing,
            Some(row) => match self.orders.sales().get(row).or_else(|| self.orders.kept.get(&id)) {
                Some(order) => OrderLocation::InMemory(order.clone()),
                None => {
                    let erased = self.orders.erased.get(&id).copied().unwrap_or_default();
                    OrderLocation::InHistory { row, erased }
                }
            },
        }
    }

    /// An order as it was sold. Needs the history only if it has left memory.
    pub(crate) fn read_order(
        &self,
        id: OrderId,
        history: Option<&History>,
    ) -> Result<Option<Arc<Order>>> {
        match self.find_order(id) {
            OrderLocation::Missing => Ok(None),
            OrderLocation::InMemory(order) => Ok(Some(order)),
            packed @ OrderLocation::InHistory { .. } => packed.load(History::required(history)?),
        }
    }

    /// The amendment of an order. A cold one may be newer than this state, unless that is the last.
    pub(crate) fn read_amendment(
        &self,
        id: OrderId,
        history: Option<&History>,
    ) -> Result<Option<Arc<Amendment>>> {
        if self.has_in_memory(id) {
            return Ok(self.amendment(id).cloned());
        }
        let (_, rows) = History::required(history)?.cold_neighbours(id)?;
        Ok(rows.into_iter().find(|row| row.order == id))
    }

    /// An order with its later changes, if it exists and needs no disk.
    pub fn recent_order(&self, id: OrderId) -> Option<FullOrder> {
        let OrderLocation::InMemory(order) = self.find_order(id) else { return None };
        let cancellation = match self.orders.cancelled.get(&id) {
            Some(row) => Some(Arc::clone(self.orders.cancellations().get(*row)?)),
            None => None,
        };
        Some(FullOrder::new(order, self.orders.amendments.get(id).cloned(), cancellation))
    }

    /// The changes of an order since its sale, if they are in memory: the order is open, among
    /// the [`RECENT_ORDERS`], or was just changed.
    /// [`View::full_order`](crate::query::View::full_order) finds those of any order.
    pub fn amendment(&self, order: OrderId) -> Option<&Arc<Amendment>> {
        self.orders.amendments.get(order)
    }

    /// The status of an order at this log index.
    pub(crate) fn status_of(&self, order: &Order) -> OrderStatus {
        match self.orders.cancelled.contains_key(&order.id) {
            true => OrderStatus::Cancelled,
            false => OrderStatus::Placed,
        }
    }

    /// The status of the order with this number. Does not wait for the disk.
    pub fn order_status(&self, id: OrderId) -> Option<OrderStatus> {
        self.orders.row_of(id)?;
        Some(match self.orders.cancelled.contains_key(&id) {
            true => OrderStatus::Cancelled,
            false => OrderStatus::Placed,
        })
    }

    /// Whether the amendment of an order is in memory, if it has one.
    pub(crate) fn has_in_memory(&self, order: OrderId) -> bool {
        self.level() < COLD_AMENDMENTS
            || self.orders.is_recent(order)
            || self.orders.amendments.get(order).is_some()
    }

    /// Stores an amendment that the current entry has changed.
    pub(crate) fn amend(&mut self, amendment: Amendment) {
        self.orders.put_amendment(Amendment { index: self.index(), ..amendment });
    }
}

impl Orders {
    pub(super) fn resume(
        meta: &Meta,
        sales: Sequence<Arc<Order>>,
        refunds: Sequence<Arc<RefundRow>>,
    ) -> Self {
        Self {
            amendments: AmendmentSet::starting_at(meta.order_numbers.of_row(sales.base())),
            sales: RowLog::new(sales, meta.hash.orders),
            numbers: meta.order_numbers.clone(),
            refunds: RowLog::new(refunds, meta.hash.refunds),
            fields: meta.order_fields,
            ..Self::default()
        }
    }

    /// Adds what is known of the cold amendments, after all others were loaded.
    pub(crate) fn load_cold(&mut self, meta: &Meta, summaries: &PageSummaries) {
        for &(order, fields) in summaries.values().flat_map(|summary| &summary.erased) {
            self.erased.entry(order).or_insert(fields);
        }
        // The packed orders may still have erased data.
        for (order, fields) in &self.erased.clone() {
            self.clear(*order, *fields);
        }
        if meta.level >= COLD_AMENDMENTS {
            self.amendments_sum = Wrapping(meta.hash.amendments);
        }
    }

    /// Adds the next packed chunk of cancellations. Only the newest ones stay in memory.
    pub(crate) fn load_cancellations(&mut self, chunk: Chunk<Arc<Cancellation>>) {
        for row in chunk.rows {
            self.push_cancellation(self.without_erased_reason(row));
        }
        self.cancellations.rows.evict_packed(u64::MAX, RECENT_CANCELLATIONS);
    }

    pub(crate) fn sales(&self) -> &Sequence<Arc<Order>> {
        &self.sales.rows
    }

    pub(crate) fn cancellations(&self) -> &Sequence<Arc<Cancellation>> {
        &self.cancellations.rows
    }

    pub(crate) fn refunds(&self) -> &Sequence<Arc<RefundRow>> {
        &self.refunds.rows
    }

    pub(crate) fn numbers(&self) -> &OrderNumbers {
        &self.numbers
    }

    pub(crate) fn amendments(&self) -> &AmendmentSet {
        &self.amendments
    }

    pub(crate) fn cancelled(&self) -> &imbl::OrdMap<OrderId, u64> {
        &self.cancelled
    }

    pub(crate) fn erased(&self) -> &imbl::OrdMap<OrderId, PersonalFields> {
        &self.erased
    }

    /// A cold amendment as it was before its first change after this state.
    pub(crate) fn before_later_changes(&self, order: OrderId) -> Option<Arc<Amendment>> {
        self.undo.oldest(order)
    }

    /// The row of an order that exists.
    pub(crate) fn row_of(&self, id: OrderId) -> Option<u64> {
        self.numbers.row_of(id).filter(|row| *row < self.sales.rows.next())
    }

    /// The numbers that the orders of a chunk have or will have, with the gaps between them.
    pub(crate) fn ids_of_chunk(&self, chunk: u64) -> RangeInclusive<OrderId> {
        let first = chunk * CHUNK_ROWS;
        self.numbers.of_row(first)..=self.numbers.of_row(first + CHUNK_ROWS - 1)
    }

    /// Whether no order with this number or a higher one has left memory.
    pub(crate) fn is_recent(&self, id: OrderId) -> bool {
        self.numbers.rows_up_to(id) > self.sales.rows.base()
    }

    /// A copy of the amendment of an order that is open or was fetched; a new one if it has none.
    pub(crate) fn amendment_of(&self, order: OrderId) -> Amendment {
        match self.amendments.get(order) {
            Some(amendment) => Amendment::clone(amendment),
            None => Amendment { order, ..Amendment::default() },
        }
    }

    /// The cancellation of each order, as it is stored. Reads each packed chunk once.
    pub(crate) fn read_cancellations(
        &self,
        orders: impl IntoIterator<Item = OrderId>,
        history: Option<&History>,
    ) -> Result<Vec<Option<Arc<Cancellation>>>> {
        let (mut found, mut packed) = (Vec::new(), BTreeMap::<_, Vec<_>>::new());
        for row in orders.into_iter().map(|order| self.cancelled.get(&order).copied()) {
            if let Some(row) = row.filter(|row| *row < self.cancellations().base()) {
                packed.entry(row / CHUNK_ROWS).or_default().push((row, found.len()));
            }
            found.push(row.and_then(|row| self.cancellations().get(row).cloned()));
        }
        for (number, wanted) in packed {
            let chunk = History::required(history)?.cancellation_chunk(number)?;
            for (row, position) in wanted {
                found[position] = Some(Arc::clone(chunk.row(row)?));
            }
        }
        Ok(found)
    }

    /// Adds an order under the next number. Its texts add these bytes to the next checkpoint.
    pub(crate) fn push(&mut self, order: Arc<Order>, title_bytes: usize) {
        self.title_bytes = self.title_bytes.wrapping_add(title_bytes);
        self.fields.add(&order);
        let row = self.sales.push(Arc::clone(&order));
        self.index_reference(order.reference.as_deref(), row);
    }

    /// Keeps a packed order in memory for as long as its amendment is there.
    pub(crate) fn keep(&mut self, order: &Arc<Order>) {
        if !self.is_recent(order.id) && self.amendments.get(order.id).is_some() {
            self.kept.insert(order.id, Arc::clone(order));
        }
    }

    /// The rows of those channel orders among these whose amendments are in memory.
    pub(crate) fn reported_rows(&self, rows: Range<u64>) -> Vec<u64> {
        let ids = self.numbers.of_row(rows.start)..self.numbers.of_row(rows.end);
        let reported = self.amendments.range(ids).filter(|row| row.report().is_some());
        reported.filter_map(|row| self.row_of(row.order)).collect()
    }

    /// Gives no number up to this one any more.
    pub(crate) fn skip_ids_up_to(&mut self, id: OrderId) {
        self.numbers.skip(self.sales.rows.next(), id + 1);
    }

    /// Stores an amendment, replacing the earlier one of the order.
    pub(crate) fn put_amendment(&mut self, amendment: Amendment) {
        if amendment.erased.any() {
            self.erased.insert(amendment.order, amendment.erased);
        }
        self.fields.amend(&amendment);
        self.index_correction(&amendment);
        self.dirty.push(amendment.order);
        self.amendments_sum += self.amendments.insert(&Arc::new(amendment));
    }

    /// Brings a cold amendment back into memory, for a change.
    pub(crate) fn recall(&mut self, row: &Arc<Amendment>) {
        self.undo.add(row.order, Arc::clone(row));
        // Older views keep this version, which its page may lose before it is indexed.
        self.index_correction(row);
        self.amendments.insert(row);
    }

    /// Prepares a copy for a trial change of an amendment, which no other view must learn of.
    pub(crate) fn detach(&mut self, changed: Option<&Arc<Amendment>>) {
        self.undo = UndoLog::default();
        if let Some(row) = changed {
            self.amendments.insert(row);
        }
    }

    pub(crate) fn push_refund(&mut self, row: RefundRow) {
        self.refunds.push(Arc::new(row));
    }

    pub(crate) fn push_cancellation(&mut self, row: Arc<Cancellation>) {
        self.cancelled.insert(row.order, self.cancellations.push(row));
    }

    pub(crate) fn take_title_bytes(&mut self) -> usize {
        std::mem::take(&mut self.title_bytes)
    }

    pub(super) fn evict_packed(&mut self, packed: Packed) {
        let before = self.sales.rows.clone();
        self.sales.rows.evict_packed(packed.orders, RECENT_ORDERS);
        self.cancellations.rows.evict_packed(packed.cancellations, RECENT_CANCELLATIONS);
        self.refunds.rows.evict_packed(packed.refunds, RECENT_CANCELLATIONS);
        let first_recent = self.numbers.of_row(before.base());
        let evicted = self.amendments.evict(packed.archived_below, packed.index);
        for order in evicted.iter().take_while(|order| **order < first_recent) {
            self.kept.remove(order);
        }
        for row in self.reported_rows(before.base()..self.sales.rows.base()) {
            self.keep(before.get(row).expect("it was in memory"));
        }
        self.undo.begin_segment();
    }

    pub(super) fn take_dirty(&mut self, effects: &mut Effects) {
        move_dirty(&mut self.dirty, &mut effects.amendments, |id| id);
        move_dirty(&mut self.dirty_erased, &mut effects.erased, |id| id);
    }

    pub(super) fn set_sums(&self, hash: &mut StateHash) {
        (hash.orders, hash.amendments) = (self.sales.sum.0, self.amendments_sum.0);
        (hash.cancellations, hash.refunds) = (self.cancellations.sum.0, self.refunds.sum.0);
    }

    pub(super) fn note_source(&mut self) {
        self.fields.sources = true;
    }
}
