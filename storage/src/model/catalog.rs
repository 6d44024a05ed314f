//! Items, and the counters of their units.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    Discrepancies, ExpectedLine, ItemCodes, ItemId, LogIndex, LogTimeMs, Metadata, NameKind,
    ShelfSums, Shelves, Unshipped, Withholding, clamped,
};
use crate::disk::Since;

/// An item.
///
/// Invariants, at every log index:
///
/// - `received + owed == stock + sold + written_off`: every unit is accounted for.
/// - Without back-orders `reserved <= stock` and `owed == 0`: nothing is promised that is not in
///   stock.
/// - `waiting + unbooked <= owed` and `allocated + owed - unbooked <= sold`.
/// - With unbooked units, none are on hand.
///
/// If it lies at several locations, its counters describe the pool. The first invariant then also
/// has the units outside the pool, the unbooked ones of each location, and those of bound orders.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Item {
    /// The item's number.
    pub id: ItemId,
    /// The title.
    #[serde(deserialize_with = "crate::disk::texts::shared")]
    pub title: Arc<str>,
    /// The topic.
    #[serde(deserialize_with = "crate::disk::texts::shared")]
    pub topic: Arc<str>,
    /// Price of a unit in cents.
    pub price_cents: u64,
    /// Unsold units in stock, including reserved ones.
    pub stock: u64,
    /// Units held by reservations from the pool.
    pub reserved: u64,
    /// Units ever received.
    pub received: u64,
    /// Units sold.
    pub sold: u64,
    /// Units removed other than by a sale.
    pub written_off: u64,
    /// Log index of the last change.
    pub version: LogIndex,
    /// Log index of the creation.
    pub created_index: LogIndex,
    /// Log time of the creation.
    pub created_ms: LogTimeMs,
    /// Log time of the last change.
    pub updated_ms: LogTimeMs,
    /// The shop's own stock keeping unit. Unique among the items.
    #[serde(with = "Since::<2>")]
    pub sku: Option<Arc<str>>,
    /// The shop's own strings.
    #[serde(with = "Since::<4>")]
    pub metadata: Metadata,
    /// Units that may be sold or reserved beyond the stock. `None` if there were never any: an item
    /// that owes units keeps its limit, even if that is 0.
    #[serde(with = "Since::<4>")]
    pub backorder_limit: Option<u64>,
    /// Units sold beyond the stock. The next units received are theirs, so it is 0 while any are
    /// available.
    #[serde(with = "Since::<4>")]
    pub owed: u64,
    /// Sold units that are still on the shelf.
    #[serde(with = "Since::<8>")]
    pub allocated: u64,
    /// The owed units that are in open lines. The others were sold before orders had such lines.
    #[serde(with = "Since::<8>")]
    pub waiting: u64,
    /// Whether new orders and reservations are refused.
    #[serde(with = "Since::<8>")]
    pub is_inactive: bool,
    /// Whether new orders and reservations take no units, as for postage and downloads.
    #[serde(with = "Since::<8>")]
    pub is_untracked: bool,
    /// The most units that one customer may have in orders and reservations; 0 for no limit.
    #[serde(with = "Since::<11>")]
    pub customer_limit: u64,
    /// Whether sold units need a shipment. `None`: they do if the item is tracked.
    #[serde(with = "Since::<14>")]
    pub requires_shipping: Option<bool>,
    /// The owed units that customers have taken already, although the books did not have them.
    #[serde(with = "Since::<14>")]
    pub unbooked: u64,
    /// The time of its last count. The shelf has no further movements from before it.
    #[serde(with = "Since::<15>")]
    pub counted_ms: Option<LogTimeMs>,
    /// The available units at or below which the shop wants to order more.
    #[serde(with = "Since::<15>")]
    pub reorder_point: Option<u64>,
    /// Whether the counters of a sale have a hash of their own. Its first sale sets this, so that
    /// raising the level hashes no item again.
    #[serde(with = "Since::<15>")]
    pub has_split_hash: bool,
    /// Its units by location. They replace `unbooked` and `counted_ms`.
    #[serde(with = "Since::<15>")]
    pub shelves: Option<Arc<Shelves>>,
    /// Its codes besides the SKU.
    #[serde(with = "Since::<16>")]
    pub codes: Option<Arc<ItemCodes>>,
    /// Shelves below zero lower the offer only with this record, which earlier levels never write.
    #[serde(with = "Since::<16>")]
    pub discrepancies: Option<Arc<Discrepancies>>,
    /// Its lines of expected deliveries.
    #[serde(with = "Since::<16>")]
    pub expected: Option<Arc<Vec<ExpectedLine>>>,
    /// Whether it was created without a stock. A first stock already lacks the units that had been
    /// sold while its SKU was unknown. Without one, these sales are still to be subtracted.
    #[serde(with = "Since::<17>")]
    pub lacks_first_stock: bool,
}

impl Item {
    /// Whether its first stock already lacks the units that had left at a log index.
    pub(crate) fn has_first_stock_after(&self, index: LogIndex) -> bool {
        self.created_index > index && !self.lacks_first_stock
    }

    /// Units on the shelf, including reserved and allocated ones.
    pub fn on_hand(&self) -> u64 {
        self.shelves.as_ref().map_or(self.pooled(), |all| clamped(all.sums().on_hand))
    }

    /// Those of them at pooled locations.
    pub(crate) fn pooled(&self) -> u64 {
        self.stock.saturating_add(self.allocated)
    }

    /// The units on hand that no order has. The field's name is older than allocations.
    pub(crate) fn unsold(&self) -> u64 {
        self.stock
    }

    /// Sold units that have not left the shelf, or have not arrived on it.
    pub fn committed(&self) -> u64 {
        let at_shelves = self.of_shelves(|all| all.unbooked + all.in_orders);
        self.allocated.saturating_add(self.owed).saturating_add(at_shelves)
    }

    #[inline]
    pub(super) fn of_shelves(&self, sum: impl FnOnce(&ShelfSums) -> i128) -> u64 {
        self.shelves.as_ref().map_or(0, |all| clamped(sum(all.sums())))
    }

    /// The units in the pool that are safety stocks.
    pub fn kept(&self) -> u64 {
        self.of_shelves(|all| all.kept)
    }

    /// The units that have left shelves whose books lacked them, and that no count has settled.
    pub fn below_zero(&self) -> u64 {
        self.unbooked.saturating_add(self.of_shelves(|all| all.unbooked))
    }

    /// The units that counts have found, and that another shelf may still have in its books.
    pub fn withheld(&self) -> u64 {
        self.discrepancies.as_ref().map_or(0, |known| known.withheld())
    }

    /// The counts that withhold units. The item can withhold further ones, whose count is
    /// forgotten.
    pub fn withholding_counts(&self) -> impl Iterator<Item = Withholding<'_>> {
        self.discrepancies.iter().flat_map(|known| known.withholding_counts())
    }

    /// The units that the pool has in its books, and may lack: unbooked and withheld ones, and the
    /// bound ones that their shelves lack.
    #[inline]
    pub(crate) fn uncertain(&self) -> u64 {
        let Some(known) = &self.discrepancies else { return self.of_shelves(|all| all.lacking) };
        self.of_shelves(|all| all.unbooked + all.lacking).saturating_add(known.withheld())
    }

    /// The units in the pool that are not offered, although no customer waits because of them.
    pub(crate) fn unoffered(&self) -> u64 {
        self.kept().saturating_add(self.uncertain())
    }

    /// The units that have left the pool at their sale, and are still on its shelves.
    #[inline]
    pub(crate) fn left_without_shipment(&self) -> u64 {
        self.of_shelves(|all| all.pooled - i128::from(self.pooled()))
    }

    /// Whether it is for sale, and is at its reorder point even with the units that are on order.
    pub fn needs_reorder(&self) -> bool {
        let unsold = || self.incoming(None).saturating_sub(self.backordered());
        !self.is_inactive
            && !self.is_untracked
            && self.reorder_point.is_some_and(|at| self.available().saturating_add(unsold()) <= at)
    }

    /// Whether an automatic restock fills it up.
    pub(crate) fn is_sold_out(&self) -> bool {
        self.stock == 0 && !self.is_untracked
    }

    /// Units in stock that can be sold now.
    pub fn available(&self) -> u64 {
        self.free().saturating_sub(self.unoffered())
    }

    /// The units in the pool that no reservation or order has.
    pub(crate) fn free(&self) -> u64 {
        self.stock.saturating_sub(self.reserved)
    }

    /// Units sold or reserved beyond the stock.
    pub fn backordered(&self) -> u64 {
        let claimed = self.owed.saturating_add(self.reserved).saturating_add(self.uncertain());
        claimed.saturating_sub(self.stock)
    }

    /// Units that can be sold or reserved now: those available, and those that may be back-ordered.
    #[inline]
    pub fn sellable(&self) -> u64 {
        let beyond = self.backorder_limit.unwrap_or(0).saturating_sub(self.backordered());
        self.available().saturating_add(beyond).min(self.countable())
    }

    /// The further units that can be sold without an overflow, if all reserved ones are sold, too.
    pub(crate) fn countable(&self) -> u64 {
        u64::MAX.saturating_sub(self.sold).saturating_sub(self.held()).saturating_sub(self.unbooked)
    }

    /// Whether the invariants hold.
    pub fn is_consistent(&self) -> bool {
        let sum = |counts: &[u64]| counts.iter().copied().map(u128::from).sum::<u128>();
        let has_no_backorders = self.owed == 0 && self.reserved <= self.stock;
        let (outside, unbooked) =
            (self.of_shelves(|all| all.on_hand - all.pooled), self.of_shelves(|all| all.unbooked));
        let bound = self.of_shelves(|all| all.in_orders);
        let has_pool = |all: &Arc<Shelves>| {
            all.is_consistent() && (all.sums().pooled, self.unbooked) == (self.pooled().into(), 0)
        };
        sum(&[self.received, self.owed, unbooked, bound])
            == sum(&[self.stock, outside, self.sold, self.written_off])
            && self.shelves.as_ref().is_none_or(has_pool)
            && (self.free() == 0 || self.owed == 0)
            && sum(&[self.waiting, self.unbooked]) <= sum(&[self.owed])
            && (self.unbooked == 0 || self.on_hand() == 0)
            && sum(&[self.allocated, self.owed, bound]) <= sum(&[self.sold, self.unbooked])
            && (self.backorder_limit.is_some() || has_no_backorders)
    }

    /// Sets the number of units that may be sold beyond the stock. Units beyond a lower limit stay
    /// sold or reserved.
    pub(crate) fn limit_backorders(&mut self, limit: u64) {
        if limit != self.backorder_limit.unwrap_or(0) {
            let keeps_limit = limit > 0 || self.backordered() > 0;
            self.backorder_limit = keeps_limit.then_some(limit);
        }
    }

    /// Adds units to the stock, after those that are owed. `None` if a counter would overflow; then
    /// nothing changes.
    pub(crate) fn receive(&mut self, units: u64) -> Option<()> {
        let received = self.received.checked_add(units)?;
        let delivered = units.min(self.owed);
        self.stock = self.stock.checked_add(units - delivered)?;
        self.owed -= delivered;
        self.received = received;
        Some(())
    }

    /// Removes units other than by a sale. `None` if fewer are available.
    pub(crate) fn write_off(&mut self, units: u64) -> Option<()> {
        if units > self.free() {
            return None;
        }
        self.stock -= units;
        self.written_off += units;
        Some(())
    }

    /// Writes off units that an empty shelf does not have. Later sales have taken them.
    pub(crate) fn write_off_unbooked(&mut self, units: u64) {
        self.owed += units;
        self.unbooked += units;
        self.written_off += units;
    }

    /// Books a delivery or a loss that a count has seen, with the correction of that count.
    pub(crate) fn explain_count(&mut self, units: u64) {
        self.received += units;
        self.written_off += units;
    }

    /// Sells units that a count has missed already, and corrects that count.
    pub(crate) fn sell_counted(&mut self, units: u64) {
        self.received += units;
        self.sold += units;
    }

    /// Whether its counters, and a row of the ledger, can take a movement of these units.
    pub(crate) fn has_room_for(&self, units: u64) -> bool {
        let at_shelves = self.of_shelves(|all| all.unbooked + all.in_orders);
        let total = self.received.saturating_add(self.owed).saturating_add(at_shelves);
        total.checked_add(units).is_some() && i64::try_from(units).is_ok()
    }

    /// Sells units: those in stock, then those to be delivered later. Returns the number of the
    /// latter.
    pub(crate) fn sell(&mut self, units: u64, terms: SaleTerms) -> u64 {
        let takeable = if terms.spares_reserved { self.free() } else { self.stock };
        let in_stock = (units - terms.missing).min(takeable);
        let owed = units - in_stock;
        self.stock -= in_stock;
        self.owed += owed;
        self.sold += units;
        self.allocated += if terms.commits { in_stock } else { 0 };
        self.waiting += if terms.is_queued { owed } else { 0 };
        owed
    }

    /// Sells units that the customer has already. Those beyond the stock are unbooked.
    pub(crate) fn sell_taken(&mut self, units: u64, terms: SaleTerms) {
        self.unbooked += self.sell(units, terms);
    }

    /// Ends the unbooked units beyond these, because an arrival or a count explains them.
    pub(crate) fn limit_unbooked(&mut self, units: u64) {
        self.unbooked = self.unbooked.min(units);
    }

    /// Keeps sold units that have arrived on the shelf, until they are shipped.
    pub(crate) fn allocate(&mut self, units: u64) {
        self.allocated += units;
    }

    /// Ends the allocation and the wait of units in an open line.
    pub(crate) fn close(&mut self, units: Unshipped) {
        self.allocated -= units.allocated;
        self.waiting -= units.waiting;
    }

    /// Takes allocated units back into the stock. They are owed again.
    pub(crate) fn unallocate(&mut self, units: u64) {
        self.allocated -= units;
        self.stock += units;
        self.owed += units;
        self.waiting += units;
        self.backorder_limit.get_or_insert(0);
    }

    /// Returns sold units to the stock, after those that are owed. `None` if fewer were sold.
    pub(crate) fn take_back(&mut self, units: u64) -> Option<()> {
        self.sold = self.sold.checked_sub(units)?;
        self.gain(units);
        Some(())
    }

    /// Adds units to the pool, after those that are owed.
    pub(crate) fn gain(&mut self, units: u64) {
        let owed = units.min(self.owed);
        self.owed -= owed;
        self.stock = self.stock.saturating_add(units - owed);
    }

    /// Takes unsold units out of the pool, even if they are reserved.
    pub(crate) fn lose(&mut self, units: u64) {
        self.stock -= units;
        self.admit_backorders();
    }

    /// Counts units as received, or as written off if they are negative. Moves none.
    pub(crate) fn add_to_history(&mut self, units: i64) {
        let counter = if units < 0 { &mut self.written_off } else { &mut self.received };
        *counter += units.unsigned_abs();
    }

    /// Writes off sold units that were returned but cannot be sold again. `None` if fewer were
    /// delivered.
    pub(crate) fn write_off_sold(&mut self, units: u64) -> Option<()> {
        if units > self.delivered() {
            return None;
        }
        self.written_off = self.written_off.checked_add(units)?;
        self.sold -= units;
        Some(())
    }

    /// Sold units that customers have.
    pub(crate) fn delivered(&self) -> u64 {
        let unshipped = self.allocated.saturating_add(self.owed).saturating_sub(self.unbooked);
        self.sold.saturating_sub(unshipped).saturating_sub(self.of_shelves(|all| all.in_orders))
    }

    /// Sets the reserved units aside, for a count.
    pub(crate) fn take_reserved(&mut self) -> u64 {
        std::mem::take(&mut self.reserved)
    }

    /// Reserves units again that were set aside while the stock was counted. Those that are missing
    /// become back-orders.
    pub(crate) fn reserve_counted(&mut self, units: u64) {
        self.reserved += units;
        self.admit_backorders();
    }

    /// Gives a limit of 0 to an item that has back-orders without allowing any.
    pub(crate) fn admit_backorders(&mut self) {
        if self.backordered() > 0 {
            self.backorder_limit.get_or_insert(0);
        }
    }

    /// Puts shipped units on the shelf again for their order. Returns how many of them wait,
    /// because unbooked sales have taken them. `None` if fewer were delivered.
    pub(crate) fn unship(&mut self, units: u64) -> Option<u64> {
        let taken = (units <= self.delivered()).then_some(units.min(self.unbooked))?;
        self.unbooked -= taken;
        self.waiting += taken;
        self.allocated += units - taken;
        Some(taken)
    }

    /// Gives available units to the customers that wait for them, and these `freed` ones even if
    /// reservations lack some.
    pub(crate) fn deliver(&mut self, freed: u64) {
        let units = self.free().max(freed.min(self.stock)).min(self.owed);
        self.stock -= units;
        self.owed -= units;
    }

    /// Ends the reservation of units. `None` if fewer are reserved.
    pub(crate) fn release(&mut self, units: u64) -> Option<()> {
        self.reserved = self.reserved.checked_sub(units)?;
        Some(())
    }

    /// Its barcodes, and the numbers of its suppliers.
    pub fn further_codes(&self) -> &[Arc<str>] {
        self.codes.as_deref().map_or(&[], |all| &all.codes)
    }

    /// The SKUs that it has had, oldest first.
    pub fn former_skus(&self) -> &[Arc<str>] {
        self.codes.as_deref().map_or(&[], ItemCodes::former_skus)
    }

    /// All texts that name it: its SKU, its codes and its former SKUs.
    pub fn names(&self) -> impl Iterator<Item = (NameKind, &Arc<str>)> {
        let sku = self.sku.iter().map(|sku| (NameKind::Sku, sku));
        let codes = self.further_codes().iter().map(|code| (NameKind::Code, code));
        sku.chain(codes).chain(self.former_skus().iter().map(|sku| (NameKind::FormerSku, sku)))
    }

    /// `requires_shipping` as a line has it: only if it differs from being tracked.
    pub(crate) fn unusual_shipping(&self) -> Option<bool> {
        self.requires_shipping.filter(|is_required| *is_required == self.is_untracked)
    }
}

/// How a sale takes its units.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SaleTerms {
    /// Whether they stay on hand until they are shipped.
    pub(crate) commits: bool,
    /// Whether the order records the units that it waits for.
    pub(crate) is_queued: bool,
    /// Whether a back-order leaves reserved units on the shelf. A confirmation takes them.
    pub(crate) spares_reserved: bool,
    /// The units that a reservation does not have on the shelf. Those in stock belong to others.
    pub(crate) missing: u64,
}

impl SaleTerms {
    /// The terms for a tracked item with this [`Item::requires_shipping`].
    pub(crate) fn with_shipping(self, is_required: Option<bool>) -> Self {
        Self { commits: self.commits && is_required != Some(false), ..self }
    }
}
