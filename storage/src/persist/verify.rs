//! Derives all derived data a second time, and compares.
//!
//! Equal hashes show that the replicas agree, not that they are right: a bug that is the same on
//! every replica gives the same hash. So the stock is computed again from the ledger and the
//! orders, reserved units from the reservations, totals from the lines, the changes from the
//! objects that they belong to, and the hash from every record. The index of the idempotency keys
//! needs no check here, because every load rebuilds it. A check that cannot finish is an error and
//! never counts as passed.

mod amendments;
mod bound;
mod customer_counts;
mod growth;
mod history;
mod keys;
mod shelves;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use self::{
    amendments::{OrderChecks, check_refunds},
    customer_counts::CountChecks,
    history::{check_cancellations, check_changes, check_ledger, check_orders},
    shelves::ShelfChecks,
};
use crate::{
    Result,
    disk::level::{PACED_EXPIRY, WAITING_HOLDS},
    model::{
        Cancellation, Change, ChangeAction, Charged, Hashed, ItemId, LogIndex, MissingUnits, Order,
        OrderId, OrderLine, Queue, RecordKind, RefundRow, ReservationId, ReservationStatus,
        StateHash, record_hash, units_of,
    },
    packed::{CHUNK_ROWS, Sequence, SharedChunk},
    query::View,
    state::{Check, Findings},
};

/// The unit counters of an item according to its history.
#[derive(Default, Clone, Copy)]
struct Tally {
    /// Of the current item with this number.
    received: i128,
    sold: i128,
    written_off: i128,
    /// Stock left by all items that ever had this number, less the units that are owed. Only the
    /// current one can have any.
    left: i128,
    /// In the open lines of orders from the pool.
    allocated: i128,
    waiting: i128,
}

/// Data derived from the records read so far.
#[derive(Default)]
struct Derived {
    hash: StateHash,
    tallies: BTreeMap<ItemId, Tally>,
    cancellations: BTreeMap<OrderId, Arc<Cancellation>>,
    /// The ledger rows that cancellations and returns lead to, by order, item, log index and
    /// whether the units were written off. Each has the units of the current item with that number,
    /// and those of deleted ones, too, which may have no row.
    ledger_rows: BTreeMap<(OrderId, ItemId, LogIndex, bool), (i128, i128)>,
    /// The rows that returns lead to in the journal, by log index and whether it is an addition.
    refund_rows: BTreeMap<(LogIndex, bool), RefundRow>,
    /// The sum of all payments less all refunds according to the orders, and that of their taxes.
    balance: [i128; 2],
    /// The numbers of the confirmed reservations.
    confirmed: BTreeSet<ReservationId>,
    /// The orders of those that are retained.
    sold_as: BTreeMap<ReservationId, Arc<Order>>,
    /// The retained changes.
    changes: ReportedChanges,
    counts: CountChecks,
    /// The returns without a receipt, and the imported orders with later returns. Their units
    /// arrive like a delivery.
    credits: BTreeSet<OrderId>,
    /// The units that orders have taken after their sale, less the rows of the ledger for them.
    later_units: BTreeMap<(OrderId, ItemId), i128>,
    channel_orders: BTreeSet<OrderId>,
    /// The orders with additions. Like channel orders, they can use up reservations.
    grown: BTreeSet<OrderId>,
    shelves: ShelfChecks,
}

/// Changes by the object that they belong to.
#[derive(Default)]
struct ReportedChanges {
    /// The newest change of each item.
    items: BTreeMap<ItemId, Change>,
    placed: Vec<(OrderId, LogIndex)>,
    cancelled: BTreeMap<OrderId, LogIndex>,
    /// The newest other change of each order.
    amended: BTreeMap<OrderId, LogIndex>,
    /// The newest change of each reservation.
    reservations: BTreeMap<ReservationId, Change>,
}

/// Checks a view. Reads its whole history.
///
/// Errors: I/O errors and damage, and [`Error::Gone`](crate::Error::Gone) for a view that is too
/// old; see [`View::pin`].
pub fn verify(view: &View) -> Result<Vec<Check>> {
    let _pin = view.pin()?;
    let mut derived = Derived::default();
    let mut summary_findings = Findings::default();
    let mut amended = OrderChecks::new(view);
    let mut checks = vec![
        check_changes(view, &mut derived)?,
        check_cancellations(view, &mut derived)?,
        check_orders(view, &mut derived, &mut amended, &mut summary_findings)?,
        amended.finish(&derived)?,
        check_refunds(view, &mut derived)?,
        check_ledger(view, &mut derived, &mut summary_findings)?,
        check_items(view, &mut derived),
        check_reservations(view, &mut derived),
        std::mem::take(&mut derived.counts).finish(&view.state, &mut derived.hash),
        check_prices(view, &mut derived),
        view.state.catalog.check_lists(),
        view.state.catalog.check_skus(),
        keys::check_keys(view, &mut derived.hash)?,
        check_hash(view, &derived.hash),
    ];
    let index = view.history.index();
    let counted = format!("{} summaries", index.orders().len() + index.ledger().len());
    checks.push(summary_findings.into_check("summaries of the history's chunks", counted));
    checks.push(view.check_sales_sums()?);
    Ok(checks)
}

fn check_hash(view: &View, hash: &StateHash) -> Check {
    let mut findings = Findings::default();
    findings.expect(*hash == view.state.sums(), || {
        format!("the records have the hash {hash:?}, the state has {:?}", view.state.sums())
    });
    findings.into_check("state hash", format!("{:032x}", view.state.state_hash()))
}

/// The total of these lines. Saturates, because a damaged record may have any numbers.
fn total_of(lines: &[OrderLine]) -> u128 {
    let costs = lines.iter().map(|l| u128::from(l.quantity) * u128::from(l.unit_price_cents));
    costs.fold(0, u128::saturating_add)
}

/// The total of these lines with the amounts that the shop gave. `None` if a damaged record has
/// impossible ones.
fn charged_total_of(lines: &[OrderLine], charged: &Charged) -> Option<u128> {
    if lines.len() != charged.lines.len() {
        return None;
    }
    let order = charged.order;
    let tax = if order.tax_included { 0 } else { order.tax_cents };
    let mut total = u128::from(order.shipping_cents) + u128::from(tax);
    for (line, charge) in lines.iter().zip(&charged.lines) {
        let cost = u128::from(line.quantity) * u128::from(charge.unit_price_cents);
        total = total.checked_add(cost.checked_sub(u128::from(charge.discount_cents))?)?;
    }
    total.checked_sub(u128::from(order.discount_cents))
}

fn check_items(view: &View, derived: &mut Derived) -> Check {
    let mut findings = Findings::default();
    let complete_after = view.state.changes.complete_after();
    for (id, item) in view.state.catalog.items().iter() {
        let tally = derived.tallies.remove(id).unwrap_or_default();
        findings.expect(item.id == *id, || {
            format!("the record of item {id} has the number {}", item.id)
        });
        findings.expect(item.is_consistent(), || {
            format!("item {id}: received + owed is not stock + sold + written off: {item:?}")
        });
        let [received, sold, written_off, on_hand, committed] =
            [item.received, item.sold, item.written_off, item.on_hand(), item.committed()]
                .map(i128::from);
        let stored = [received, sold, written_off, on_hand - committed];
        let counted = [tally.received, tally.sold, tally.written_off, tally.left];
        findings.expect(stored == counted, || {
            format!(
                "item {id} has (received, sold, written off, stock) {stored:?}, its history gives \
                 {counted:?}"
            )
        });
        let (stored, open) = ([item.allocated, item.waiting], [tally.allocated, tally.waiting]);
        findings.expect(stored.map(i128::from) == open, || {
            format!("item {id} has (allocated, waiting) {stored:?}, its open orders give {open:?}")
        });
        derived.shelves.check(&view.state, item, &mut findings);
        let change = derived.changes.items.remove(id);
        let reported =
            change.filter(|change| change.action != ChangeAction::Deleted).map(|c| c.index);
        let expected = (item.version > complete_after).then_some(item.version);
        findings.expect(reported == expected, || {
            format!("item {id} changed at {}, the change history has {change:?}", item.version)
        });
        derived.hash.items = derived.hash.items.wrapping_add(item.hash());
    }
    for id in view.state.catalog.deleted() {
        let hash = record_hash(RecordKind::DeletedItem, id);
        derived.hash.items = derived.hash.items.wrapping_add(hash);
    }
    for part in view.state.open_counts.all().values() {
        derived.hash.items = derived.hash.items.wrapping_add(part.hash());
    }
    for sale in view.state.unknown_sales() {
        derived.hash.items = derived.hash.items.wrapping_add(sale.hash());
    }
    derived.shelves.finish(&mut findings);
    bound::check_bound(&view.state, &mut findings);
    for (id, tally) in &derived.tallies {
        findings.expect([tally.left, tally.allocated, tally.waiting] == [0; 3], || {
            format!("the history leaves {} units of item {id}, which does not exist", tally.left)
        });
    }
    for change in derived.changes.items.values() {
        findings.expect(change.action == ChangeAction::Deleted, || {
            format!("{change:?} belongs to an item that does not exist")
        });
    }
    let counted = format!("{} items", view.state.item_count());
    findings.into_check("stock: received = stock + sold + written off", counted)
}

fn check_reservations(view: &View, derived: &mut Derived) -> Check {
    let mut findings = Findings::default();
    let state = &view.state;
    let complete_after = state.changes.complete_after();
    let mut held: BTreeMap<ItemId, u128> = BTreeMap::new();

    for (id, row) in state.holds.all().iter() {
        findings.expect(row.id == *id && (1..=state.reservation_count()).contains(id), || {
            format!(
                "the record of reservation {id} has the number {} of {}",
                row.id,
                state.reservation_count()
            )
        });
        let total = total_of(&row.lines);
        findings.expect(total == u128::from(row.total_cents), || {
            format!(
                "reservation {id} has the total {}, its lines add up to {total}",
                row.total_cents
            )
        });
        let holds = row.status == ReservationStatus::Held;
        findings.expect(holds == row.ended.is_none(), || {
            format!("reservation {id} is {}, but has the end {:?}", row.status.as_str(), row.ended)
        });

        let is_in_pool = holds && row.pickup.is_none();
        for line in row.lines.iter().filter(|line| is_in_pool && !line.is_untracked) {
            *held.entry(line.item).or_default() += u128::from(line.quantity);
        }
        let is_held = |one: &MissingUnits| {
            holds && (one.lost.max(1)..=units_of(&row.lines, one.item)).contains(&one.waiting)
        };
        findings.expect(row.missing.iter().all(is_held), || {
            format!("reservation {id} does not hold the units that it waits for: {:?}", row.missing)
        });
        let order = derived.sold_as.get(id).filter(|order| order.lines == row.lines);
        let is_used_up = row
            .status
            .order()
            .is_some_and(|id| derived.grown.contains(&id) || derived.channel_orders.contains(&id));
        findings.expect(is_used_up || order.map(|order| order.id) == row.status.order(), || {
            format!("reservation {id} is {:?}, but the order from it is {order:?}", row.status)
        });
        let newest = row.version();
        let reported = derived.changes.reservations.remove(id).map(|change| change.index);
        findings.expect(reported == (newest > complete_after).then_some(newest), || {
            format!("reservation {id} changed at {newest}, the change history has {reported:?}")
        });
        derived.hash.reservations = derived.hash.reservations.wrapping_add(row.hash());
    }
    for (id, item) in state.catalog.items().iter() {
        let held = held.remove(id).unwrap_or(0);
        findings.expect(held == u128::from(item.reserved), || {
            format!("item {id} has {} reserved units, its reservations hold {held}", item.reserved)
        });
        let (lacking, waiting) = (
            item.reserved.saturating_sub(item.unsold()),
            state.holds.waiting_units(&Queue::pool(*id)),
        );
        findings.expect(lacking == waiting || state.level() < WAITING_HOLDS, || {
            format!("item {id} lacks {lacking} reserved units, its reservations wait for {waiting}")
        });
    }
    for item in held.keys() {
        findings.expect(false, || format!("item {item} is reserved, but does not exist"));
    }
    state.holds.check_lists(&mut findings);
    let (expiries, ended) = (state.holds.expiries(), state.holds.ended());
    let early = expiries.iter().take_while(|(at_ms, _)| *at_ms <= state.log_time_ms()).count();
    findings.expect(early == 0 || state.level() >= PACED_EXPIRY, || {
        format!("{early} reservations are held past their expiry")
    });
    for change in derived.changes.reservations.values() {
        findings.expect(change.action != ChangeAction::Created, || {
            format!("{change:?} belongs to a reservation that does not exist")
        });
    }
    for id in &derived.confirmed {
        findings.expect((1..=state.reservation_count()).contains(id), || {
            format!("an order belongs to reservation {id}, which never existed")
        });
    }
    let counted = format!("{} held, {} ended", expiries.len(), ended.len());
    findings.into_check("reservations: reserved is what they hold", counted)
}

fn check_prices(view: &View, derived: &mut Derived) -> Check {
    let mut findings = Findings::default();
    for (id, prices) in view.state.catalog.prices() {
        let item = view.item(*id);
        let last = prices.spans.last().map(|span| span.price_cents);
        findings.expect(last.is_some() && last == item.map(|item| item.price_cents), || {
            format!("the last price in the history of item {id} is {last:?}, the item is {item:?}")
        });
        let created_index = item.map_or(0, |item| item.created_index);
        let begins = prices.spans.first().is_some_and(|span| span.index >= created_index);
        let ordered = prices.spans.windows(2).all(|two| {
            two[0].from_ms <= two[1].from_ms
                && two[0].index <= two[1].index
                && two[0].price_cents != two[1].price_cents
        });
        findings.expect(begins && ordered, || {
            format!("the price history of item {id} is inconsistent: {prices:?}")
        });
        derived.hash.prices = derived.hash.prices.wrapping_add(prices.hash(*id));
    }
    findings.into_check("prices", format!("{} items", view.state.catalog.prices().len()))
}

/// Calls `add` for every row of a history that is never pruned: first the packed rows, then those
/// in memory.
fn each_row<T>(
    sequence: &Sequence<Arc<T>>,
    mut chunk: impl FnMut(u64) -> Result<SharedChunk<T>>,
    mut add: impl FnMut(&Arc<T>) -> Result<()>,
) -> Result<()> {
    for number in 0..sequence.base() / CHUNK_ROWS {
        chunk(number)?.rows.iter().try_for_each(&mut add)?;
    }
    sequence.from(0).try_for_each(add)
}

/// Whether a log index is not before the creation of the current item with this number.
fn is_of_current_item(view: &View, item: ItemId, index: LogIndex) -> bool {
    view.item(item).is_some_and(|item| item.created_index <= index)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{disk::MemoryEngine, model::Metadata, packed::History, state::State};

    #[test]
    fn overflowing_total_is_reported() {
        let most = OrderLine {
            item: 1,
            title: "T".into(),
            quantity: u64::MAX,
            unit_price_cents: u64::MAX,
            is_untracked: false,
            sku: None,
            requires_shipping: None,
        };
        let mut state = State::default();
        let order = Arc::new(Order {
            id: 1,
            lines: vec![most; 2],
            total_cents: 1,
            customer: None,
            reference: None,
            index: 1,
            placed_ms: 1,
            imported: None,
            reservation: None,
            charged: None,
            currency: None,
            metadata: Metadata::default(),
            backordered: None,
            commits: false,
            is_recorded: false,
            credit: None,
            source: Default::default(),
            leaves_at_booking: false,
            is_stock_only: false,
            pickup_location: None,
        });
        state.orders.push(order, 0);
        let history = Arc::new(History::new(Arc::new(MemoryEngine::new())));
        let checks = verify(&View { state, history }).unwrap();
        let mismatches = checks.iter().flat_map(|check| &check.mismatches);
        assert!(
            mismatches
                .into_iter()
                .any(|mismatches| mismatches.starts_with("order 1 has the total 1, its lines"))
        );
    }
}
