//! Finds the records that an erasure changes.

use std::collections::BTreeSet;

use super::{OrderFilter, OrderListing, View};
use crate::{
    Error, Result,
    disk::level::{REPEATED_ERASURE, WHOLE_ERASURES},
    model::{
        Amendment, Erase, ErasedOrder, FullOrder, Hashed, KeyRecord, OrderId, PersonalFields,
        ReservationId, ReservationStatus,
        erased_reference::{prefix_of, stand_in},
        names_channel,
    },
    packed::Chunk,
    state::Subjects,
};

/// The most records of each kind that one command erases data from.
const ERASED_PER_ENTRY: usize = 1000;
/// The most chunks of idempotency records that one plan changes.
const KEY_CHUNKS_PER_PLAN: usize = 128;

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
            self.plan(&page.rows, &is_former, (Some(customer), &BTreeSet::new()), fields)?;
        Ok((erase, if is_complete { page.next_after } else { after.or(Some(0)) }))
    }

    /// The command that erases data from an order, its reservation and their idempotency records.
    /// It has a limited size: plan again after it, until it names no record.
    pub fn plan_order_erasure(&self, order: &FullOrder, fields: PersonalFields) -> Result<Erase> {
        self.plan_repeated(std::slice::from_ref(order), false, &BTreeSet::new(), fields)
    }

    /// The first order of a planned erasure that has units to ship, or that waits for some.
    pub fn first_unshipped(&self, erase: &Erase) -> Option<OrderId> {
        let is_open =
            |id: &OrderId| self.state.amendment(*id).is_some_and(|it| !it.open.is_empty());
        erase.orders.iter().filter(|one| !one.is_former).map(|one| one.order).find(is_open)
    }

    /// The first reservation of a planned erasure that may still become an order.
    pub fn first_held(&self, erase: &Erase) -> Option<ReservationId> {
        let status = |id| self.state.holds.all().get(id).map(|row| row.status);
        erase.reservations.iter().find(|id| status(*id) == Some(ReservationStatus::Held)).copied()
    }

    /// Like [`plan_order_erasure`](Self::plan_order_erasure), for several orders and reservations.
    pub(crate) fn plan_repeated(
        &self,
        orders: &[FullOrder],
        is_former: bool,
        reservations: &BTreeSet<ReservationId>,
        fields: PersonalFields,
    ) -> Result<Erase> {
        Ok(self.plan(orders, &|_| is_former, (None, reservations), fields)?.0)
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
    ) -> Result<(Erase, bool)> {
        let own = || orders.iter().filter(|row| !is_former(row)).map(|row| &row.order);
        let confirmed = own().filter_map(|order| order.reservation);
        let ids: BTreeSet<_> = own().map(|order| order.id).collect();
        let references: BTreeSet<_> =
            own().filter(|order| order.is_stock_only).map(|order| &order.reference).collect();
        // An order does not name the reservations from which it has grown.
        let used = self.state.holds.all().values().filter(|row| {
            row.status.order().is_some_and(|id| ids.contains(&id))
                || row.is_stock_only && references.contains(&row.reference)
        });
        let subjects = Subjects {
            customer,
            orders: ids.clone(),
            reservations: confirmed
                .chain(used.map(|row| row.id))
                .chain(named.iter().copied())
                .collect(),
        };
        let reservations = self
            .state
            .holds
            .all()
            .values()
            .filter(|row| subjects.own_reservation(row) && row.without(fields).is_some());
        let (keys, has_all_keys) = self.plan_keys(&subjects, fields)?;
        let mut erase = Erase {
            fields,
            orders: Vec::new(),
            reservations: reservations.map(|row| row.id).take(ERASED_PER_ENTRY).collect(),
            keys,
            found_at: (self.state.level() >= REPEATED_ERASURE).then(|| self.index()),
        };
        let is_complete = has_all_keys && erase.reservations.len() < ERASED_PER_ENTRY;
        if is_complete {
            let erased = |row| self.erased_order(row, fields, is_former(row));
            erase.orders = orders.iter().filter_map(erased).collect();
        }
        Ok((erase, is_complete))
    }

    /// The first idempotency records that have data of these subjects, and whether they are all.
    fn plan_keys(
        &self,
        subjects: &Subjects<'_>,
        fields: PersonalFields,
    ) -> Result<(Vec<u64>, bool)> {
        let (mut numbers, mut chunks) = (Vec::new(), 0);
        for chunk in self.state.keys.chunks_with(subjects) {
            let Chunk { first, rows } = match self.state.keys.chunk(chunk, Some(&self.history)) {
                // Its records were pruned after this view.
                Err(Error::Gone { .. }) => continue,
                read => read?,
            };
            let theirs = (first..).zip(&rows).filter(|(_, KeyRecord { outcome, .. })| {
                subjects.own(outcome) && outcome.without(fields).is_some()
            });
            let before = numbers.len();
            numbers.extend(theirs.map(|(number, _)| number).take(ERASED_PER_ENTRY - before));
            chunks += usize::from(numbers.len() > before);
            if numbers.len() == ERASED_PER_ENTRY || chunks == KEY_CHUNKS_PER_PLAN {
                return Ok((numbers, false));
            }
        }
        Ok((numbers, true))
    }

    /// `None` if the order has lost these fields already.
    fn erased_order(
        &self,
        row: &FullOrder,
        fields: PersonalFields,
        is_former: bool,
    ) -> Option<ErasedOrder> {
        let amendment = row.amendment.as_deref().cloned().unwrap_or_else(Amendment::default);
        let is_whole = self.state.level() >= WHOLE_ERASURES;
        let stand_in = self.stand_in_of(row).filter(|_| is_whole && fields.reference && !is_former);
        let after = match is_whole {
            true => amendment.clone().with_stand_ins(fields, is_former, stand_in.as_deref()),
            false => amendment.clone().without(fields, is_former),
        };
        if after == amendment {
            return None;
        }
        let erased = row.record().without(fields.for_order(is_former));
        let hash_change =
            erased.map_or(0, |erased| erased.hash().wrapping_sub(row.record().hash()));
        let (order, before) = (row.order.id, amendment.erased);
        Some(ErasedOrder { order, before, hash_change, is_former, stand_in })
    }

    /// The stand-in for an order's reference. Its prefix stays only if it is the name of a channel,
    /// because any other may be personal. A channel order keeps its reference.
    fn stand_in_of(&self, row: &FullOrder) -> Option<String> {
        let reference = row.reference().filter(|_| !row.order.is_stock_only)?;
        let is_named = |channel: Option<&str>| names_channel(Some(reference), channel);
        let is_channel = |_: &&str| {
            is_named(row.order.source.channel.as_deref())
                || self.state.tokens().list().iter().any(|it| is_named(it.channel.as_deref()))
        };
        Some(stand_in(reference, prefix_of(reference).filter(is_channel)))
    }
}
