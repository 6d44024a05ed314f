//! The limits of items for each customer: checks new counts, and keeps the stored ones equal to
//! their orders and reservations.
//!
//! One rule covers all commands: a customer's sum may not rise above the limit.

use std::collections::BTreeMap;

use super::refused_lines::RefusedLines;
use crate::{
    disk::level::COUNTS_WITHOUT_CUSTOMER,
    model::{
        ItemId, OrderId, OrderLine, RecordedSale, RefusedLine, Rejection, Reservation, Sale,
        units_of,
    },
    state::{COUNTS_MAX, Count, CustomerHash, Owner, State},
};

/// The customer of an order or a reservation that is being planned.
#[derive(Clone, Copy, Default)]
pub(crate) struct Buyer<'a> {
    pub(crate) customer: Option<&'a str>,
    /// Whether it is a reservation, which may get its customer at the confirmation.
    pub(crate) is_holding: bool,
    /// The order or reservation whose counts the new ones replace.
    pub(crate) replaces: Option<Owner>,
    pub(crate) batch: Option<&'a BatchCounts>,
    /// How the sale has happened, if it has. It is counted, but no limit refuses it.
    pub(crate) recorded: Option<RecordedSale>,
    /// The lines that the reservation holds already.
    pub(crate) held: &'a [OrderLine],
}

/// The counts of the earlier orders of an atomic batch, which are not stored yet.
#[derive(Default)]
pub(crate) struct BatchCounts {
    sums: BTreeMap<(ItemId, CustomerHash), u64>,
    len: u64,
}

impl BatchCounts {
    pub(crate) fn add(&mut self, counts: &NewCounts) {
        let Some(customer) = counts.customer else { return };
        for one in &counts.items {
            *self.sums.entry((one.item, customer)).or_default() += one.units;
            self.len += 1;
        }
    }
}

/// All lines of an item with a limit.
struct Limited {
    /// Position of the first one.
    line: u32,
    item: ItemId,
    units: u64,
    limit: u64,
}

/// The counts that an order or a reservation is to get.
#[derive(Default)]
pub(crate) struct NewCounts {
    /// Set by the check. Without a customer nothing is stored.
    customer: Option<CustomerHash>,
    items: Vec<Limited>,
}

impl NewCounts {
    /// Adds a line, if its item has a limit.
    #[inline]
    pub(crate) fn add(&mut self, line: u32, sold: &OrderLine, limit: u64) {
        if limit == 0 {
            return;
        }
        let (item, units) = (sold.item, sold.quantity);
        match self.items.iter_mut().find(|one| one.item == item) {
            Some(earlier) => earlier.units = earlier.units.saturating_add(units),
            None => self.items.push(Limited { line, item, units, limit }),
        }
    }

    /// Refuses the lines over their limits, together with those that were refused before.
    #[inline]
    pub(crate) fn check(
        self,
        state: &State,
        buyer: Buyer<'_>,
        refused: RefusedLines,
    ) -> Result<Self, Rejection> {
        match self.items.is_empty() {
            true => refused.finish().map(|()| self),
            false => self.check_limited(state, buyer, refused),
        }
    }

    fn check_limited(
        self,
        state: &State,
        buyer: Buyer<'_>,
        mut refused: RefusedLines,
    ) -> Result<Self, Rejection> {
        let customer = buyer.customer.map(CustomerHash::of);
        for &Limited { line, item, units: requested, limit } in &self.items {
            let available = match customer {
                _ if buyer.recorded.is_some() => u64::MAX,
                Some(customer) => buyer.available(state, item, customer, limit),
                None if buyer.is_holding => limit,
                None => return Err(Rejection::CustomerMissing { line, item }),
            };
            if requested > available {
                let over = RefusedLine::CustomerLimit { line, item, requested, available, limit };
                refused.add(state, over)?;
            }
        }
        refused.finish()?;
        let stored = &state.customer_counts;
        let replaced = buyer.replaces.map_or(0, |owner| stored.of(owner).count() as u64);
        let others = stored.len() - replaced + buyer.batch.map_or(0, |batch| batch.len);
        if customer.is_some() && others + self.items.len() as u64 > COUNTS_MAX {
            let uncounted = buyer.recorded.map(|_| Self::default());
            return uncounted.ok_or(Rejection::TooManyCustomerCounts { limit: COUNTS_MAX });
        }
        Ok(Self { customer, ..self })
    }

    /// Stores the counts for an order or a reservation that has none.
    #[inline]
    pub(crate) fn store(&self, state: &mut State, owner: Owner) {
        let Some(customer) = self.customer else { return };
        for &Limited { item, units, .. } in &self.items {
            state.customer_counts.put(Count { owner, item, customer, units });
        }
    }
}

impl Buyer<'_> {
    /// The units of an item that the new count may have. Units that are counted for this customer
    /// already stay, even if the limit is lower now.
    fn available(&self, state: &State, item: ItemId, customer: CustomerHash, limit: u64) -> u64 {
        let counts = &state.customer_counts;
        let replaced = self.replaces.and_then(|owner| counts.get(owner, item));
        let own = replaced.filter(|count| count.customer == customer).map_or(0, |one| one.units);
        let planned = self.batch.and_then(|batch| batch.sums.get(&(item, customer)));
        let others = counts.sum(item, customer) - own + planned.unwrap_or(&0);
        limit.saturating_sub(others).max(own)
    }
}

fn limit_of(state: &State, item: ItemId) -> u64 {
    state.item(item).map_or(0, |item| item.customer_limit)
}

/// Whether an order with these items has counts, or may get some.
pub(crate) fn concern(
    state: &State,
    order: OrderId,
    mut items: impl Iterator<Item = ItemId>,
) -> bool {
    items.any(|item| limit_of(state, item) > 0)
        || state.customer_counts.of(Owner::order(order)).next().is_some()
}

/// The counts of the order that confirms a reservation, for this customer.
pub(crate) fn plan_confirmation(
    state: &State,
    held: &Reservation,
    customer: Option<&str>,
) -> Result<NewCounts, Rejection> {
    let mut counts = NewCounts::default();
    for (line, sold) in (0..).zip(&held.lines) {
        counts.add(line, sold, limit_of(state, sold.item));
    }
    let replaces = Some(Owner::reservation(held.id));
    counts.check(state, Buyer { customer, replaces, ..Buyer::default() }, RefusedLines::default())
}

/// The counts of an order after its customer is corrected.
pub(crate) fn plan_correction(
    state: &State,
    order: OrderId,
    sale: &Sale,
    customer: &str,
) -> Result<NewCounts, Rejection> {
    let owner = Owner::order(order);
    let limited = |Count { item, units, .. }| {
        let first = (0..).zip(&sale.sold.lines).find(|(_, line)| line.item == item);
        let line = first.map_or(0, |(position, _)| position);
        Limited { line, item, units, limit: limit_of(state, item) }
    };
    let items = state.customer_counts.of(owner).map(limited);
    let buyer = Buyer { customer: Some(customer), replaces: Some(owner), ..Buyer::default() };
    let counts = NewCounts { customer: None, items: items.collect() };
    counts.check(state, buyer, RefusedLines::default())
}

/// Counts the units of a channel order. No limit refuses them.
pub(crate) fn count_reported(
    state: &mut State,
    order: OrderId,
    sale: &Sale,
    customer: Option<&str>,
) {
    let (mut counts, owner) = (NewCounts::default(), Owner::order(order));
    for sold in sale.order.iter().flat_map(|order| &order.lines) {
        counts.add(0, sold, limit_of(state, sold.item));
    }
    let buyer = Buyer {
        customer,
        replaces: Some(owner),
        recorded: Some(RecordedSale::Promised),
        ..Buyer::default()
    };
    counts.check(state, buyer, RefusedLines::default()).unwrap_or_default().store(state, owner);
    recount(state, order, sale);
}

/// Makes the counts of a reservation equal to its lines.
pub(crate) fn recount_hold(state: &mut State, hold: &Reservation) {
    for count in Vec::from_iter(state.customer_counts.of(Owner::reservation(hold.id))) {
        state.customer_counts.put(Count { units: units_of(&hold.lines, count.item), ..count });
    }
}

/// Makes the counts of an order equal to the units that its customer has or will get.
pub(crate) fn recount(state: &mut State, order: OrderId, sale: &Sale) {
    let counts: Vec<Count> = state.customer_counts.of(Owner::order(order)).collect();
    if counts.is_empty() {
        return;
    }
    let kept = sale.kept_units(
        &state.orders.amendment_of(order),
        state.orders.cancelled().contains_key(&order),
    );
    for count in counts {
        let units = kept.get(&count.item).copied().unwrap_or(0);
        state.customer_counts.put(Count { units, ..count });
    }
}

/// Removes the counts of an order or a reservation.
pub(crate) fn remove(state: &mut State, owner: Owner) {
    if state.customer_counts.is_empty() {
        return;
    }
    let items: Vec<ItemId> = state.customer_counts.of(owner).map(|count| count.item).collect();
    items.into_iter().for_each(|item| state.customer_counts.remove(owner, item));
}

/// Takes the counts of an order from its customer. The order keeps them for the next customer that
/// it gets, because otherwise two corrections would free a limit.
pub(crate) fn remove_customer(state: &mut State, order: OrderId) {
    let counts: Vec<Count> = state.customer_counts.of(Owner::order(order)).collect();
    remove(state, Owner::order(order));
    if state.level() >= COUNTS_WITHOUT_CUSTOMER {
        for count in counts {
            state.customer_counts.put(Count { customer: CustomerHash::REMOVED, ..count });
        }
    }
}

/// Removes the counts of an item that loses its limit, or is deleted.
pub(crate) fn remove_of_item(state: &mut State, item: ItemId) {
    let owners: Vec<Owner> = state.customer_counts.owners(item).collect();
    for owner in owners {
        state.customer_counts.remove(owner, item);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        apply::{ApplyState, apply},
        disk::Level,
        model::{
            BatchOrder, Command, Outcome, PlaceOrder, PlaceOrderLine, PlaceOrders, Proposal,
            PutItem, Reserve,
        },
        state::Effects,
    };

    #[test]
    fn full_counts_refuse_only_further_ones() {
        let mut state = State::default();
        state.customer_counts.fill(COUNTS_MAX - 1);
        let (mut target, mut index) = (ApplyState::new(state), 0);
        let mut run = |command| {
            index += 1;
            let proposal = Proposal { stamp_ms: 1, key: None, command, author: Default::default() };
            apply(&mut target, index, &proposal, &mut Effects::default()).outcome
        };
        run(Command::RaiseLevel(Level::LATEST));
        for (id, customer_limit) in [(1, Some(5)), (2, None)] {
            run(Command::PutItem(PutItem {
                id,
                stock: Some(9),
                customer_limit,
                ..PutItem::default()
            }));
        }
        let order = |item| PlaceOrder {
            lines: vec![PlaceOrderLine { item, quantity: 1, ..PlaceOrderLine::default() }],
            customer: Some("ada".to_owned()),
            ..PlaceOrder::default()
        };
        let full = Rejection::TooManyCustomerCounts { limit: COUNTS_MAX };
        let orders = vec![BatchOrder { key: None, order: order(1) }; 2];
        let Outcome::Batch(batch) = run(Command::PlaceOrders(PlaceOrders { orders })) else {
            panic!()
        };
        assert_eq!((batch.refused[0].position, &batch.refused[0].reason), (1, &full));
        let PlaceOrder { lines, customer, .. } = order(1);
        run(Command::Reserve(Reserve { lines, customer, ttl_ms: 9, ..Reserve::default() }));
        assert_eq!(run(Command::PlaceOrder(order(1))), Outcome::Rejected(full));
        assert_eq!(run(Command::PlaceOrder(order(2))), Outcome::Ordered(1));
        assert_eq!(run(Command::ConfirmReservation { id: 1 }), Outcome::Ordered(2));
    }
}
