//! Finds the records that an erasure changes.

use std::collections::BTreeSet;

use super::PersonalFields;
use crate::{
    amendments::Amendment,
    command::{Erase, ErasedOrder, Outcome},
    error::Result,
    full_order::FullOrder,
    ids::{OrderId, ReservationId},
    level::STOCK_AND_MONEY,
    order_listing::OrderListing,
    orders::Order,
    query::{OrderFilter, View},
    reservations::Reservation,
    state_hash::{RecordKind, record_hash},
};

/// The most records of each kind that one command erases data from.
const ERASED_PER_ENTRY: usize = 1000;

impl View {
    /// The command that erases a customer's data from the orders with numbers above `after`, and
    /// from reservations and idempotency records. The command has a limited size and reads a
    /// limited number of packed chunks: if there may be more, the next one continues after the
    /// returned number.
    pub fn plan_erasure(
        &self,
        customer: &str,
        fields: PersonalFields,
        after: Option<OrderId>,
    ) -> Result<(Erase, Option<OrderId>)> {
        let filter = OrderFilter { customer: Some(customer.to_owned()), ..OrderFilter::default() };
        let listing = OrderListing { has_former: true, ..filter.into() };
        let page = self.scan_orders(&listing, after, ERASED_PER_ENTRY)?;
        let is_former = |row: &FullOrder| row.customer() != Some(customer);
        let (erase, is_complete) =
            self.plan(&page.rows, &is_former, (Some(customer), &BTreeSet::new()), fields);
        Ok((erase, if is_complete { page.next_after } else { after.or(Some(0)) }))
    }

    /// The command that erases data from an order, its reservation and their idempotency records.
    /// It has a limited size: plan again after it, until it names no record.
    pub fn plan_order_erasure(&self, order: &FullOrder, fields: PersonalFields) -> Erase {
        self.plan_repeated(std::slice::from_ref(order), false, &BTreeSet::new(), fields)
    }

    /// Like [`plan_order_erasure`](Self::plan_order_erasure), for several orders and reservations.
    pub(crate) fn plan_repeated(
        &self,
        orders: &[FullOrder],
        is_former: bool,
        reservations: &BTreeSet<ReservationId>,
        fields: PersonalFields,
    ) -> Erase {
        self.plan(orders, &|_| is_former, (None, reservations), fields).0
    }

    /// The command for some orders and the other records of them, of a customer or of some
    /// reservations, and whether it is complete. An incomplete one leaves the orders, because they
    /// lead to the other records.
    fn plan(
        &self,
        orders: &[FullOrder],
        is_former: &dyn Fn(&FullOrder) -> bool,
        (customer, named): (Option<&str>, &BTreeSet<ReservationId>),
        fields: PersonalFields,
    ) -> (Erase, bool) {
        let own = || orders.iter().filter(|row| !is_former(row)).map(|row| &row.order);
        let ids: BTreeSet<OrderId> = own().map(|order| order.id).collect();
        let confirmed: BTreeSet<u64> = own().filter_map(|order| order.reservation).collect();
        let is_customer = |name: Option<&str>| name.is_some() && name == customer;
        let is_theirs = |row: &Reservation| {
            is_customer(row.customer.as_deref())
                || confirmed.contains(&row.id)
                || named.contains(&row.id)
        };
        let reservations = self.state.reservations.values();
        let reservations =
            reservations.filter(|row| is_theirs(row) && row.without(fields).is_some());
        let keys = self.state.keys.numbered().filter(|(_, record)| {
            let is_theirs = match &record.outcome {
                Outcome::Reservation(row) => is_theirs(row),
                Outcome::OrderChanged(row)
                    if is_customer(row.customer.as_ref().and_then(Option::as_deref)) =>
                {
                    true
                }
                other => other.changed_order().is_some_and(|order| ids.contains(&order)),
            };
            is_theirs && record.outcome.without(fields).is_some()
        });
        let mut erase = Erase {
            fields,
            orders: Vec::new(),
            reservations: reservations.map(|row| row.id).take(ERASED_PER_ENTRY).collect(),
            keys: keys.map(|(number, _)| number).take(ERASED_PER_ENTRY).collect(),
            found_at: (self.state.level >= STOCK_AND_MONEY).then(|| self.index()),
        };
        let is_complete = erase.reservations.len().max(erase.keys.len()) < ERASED_PER_ENTRY;
        if is_complete {
            let erased = |row| erased_order(row, fields, is_former(row));
            erase.orders = orders.iter().filter_map(erased).collect();
        }
        (erase, is_complete)
    }
}

/// `None` if the order has lost these fields already.
fn erased_order(row: &FullOrder, fields: PersonalFields, is_former: bool) -> Option<ErasedOrder> {
    let amendment = row.amendment.as_deref().cloned().unwrap_or_else(Amendment::default);
    if amendment.clone().without(fields, is_former) == amendment {
        return None;
    }
    let hash = |order: &Order| record_hash(RecordKind::Order, order);
    let erased = row.order.without(fields.for_order(is_former));
    let hash_change = erased.map_or(0, |erased| hash(&erased).wrapping_sub(hash(&row.order)));
    Some(ErasedOrder { order: row.order.id, before: amendment.erased, hash_change, is_former })
}
