//! The command that changes an order: checks its version, and returns its revision. Also changes
//! its texts and its place.

use std::sync::Arc;

use super::{
    cancel,
    changing::{Changing, amendment_to_change},
    edit, late_parcel, refund, returns, ship,
};
use crate::{
    apply::{
        checks::{customer_limits, facts, fetched::Fetched, metadata::patched_metadata},
        stock,
    },
    model::{
        Amendment, ChangeKind, ChangeOrder, Event, Metadata, MetadataPatch, OrderChange, Outcome,
        Rejection, Revision, Sale, WrongState,
    },
    state::{Owner, State},
};

/// Applies a change. `carried` has the facts of the sale if they were not fetched.
pub(crate) fn change_order(
    state: &mut State,
    request: &ChangeOrder,
    fetched: Option<&Fetched>,
    carried: impl FnOnce() -> Sale,
) -> Result<Outcome, Rejection> {
    let order = request.order;
    state.order_status(order).ok_or(Rejection::UnknownOrder { order })?;
    let (record, amendment) =
        (fetched.and_then(|fetched| fetched.order.as_ref()), amendment_to_change(state, order));
    if amendment.report().is_some()
        && !matches!(request.change, OrderChange::Patch { reference: None, .. })
    {
        return Err(WrongState::StockOnly(()).into());
    }
    let sale = record.map_or_else(carried, |record| Sale::with(record, &amendment));
    let cancelled = fetched.and_then(|fetched| fetched.cancellations.first());
    let unamended = cancelled.map_or(sale.sold.index, |cancellation| cancellation.index);

    let current = amendment.index.max(unamended);
    if request.is_unique && is_booked(state, request, &amendment) {
        let is_repetition = state.repeats_change(request, sale.order.as_deref(), &amendment);
        return Err(state.used_reference(is_repetition));
    }
    if let Some(sold) = &sale.order {
        facts::check_time_after(state, request.happened_ms, sold)?;
    }
    if request.version.is_some_and(|version| version != current) {
        return Err(Rejection::VersionMismatch { current: Some(current) });
    }
    let is_cancelled = state.orders.cancelled().contains_key(&order);
    let sale = sale.at_level(state.level());
    let reference = request.reference.as_deref().map(Arc::from);
    let credited = fetched.map(|fetched| fetched.credited.clone()).unwrap_or_default();
    let mut changing = Changing { state, sale, amendment, is_cancelled, credited, reference };
    let event = match &request.change {
        OrderChange::Patch { label, metadata, customer, reference } => {
            let moved = customer.as_ref().and_then(Option::as_deref).map(|customer| {
                customer_limits::plan_correction(changing.state, order, &changing.sale, customer)
            });
            let moved = moved.transpose()?;
            let place =
                request.pickup_location.as_ref().map(|to| changing.plan_move(to.as_deref()));
            let place = place.transpose()?.flatten();
            let mut event = changing.patch(label, customer, reference, metadata.as_ref())?;
            if let Some(to) = place {
                stock::move_order(changing.state, order, to.as_ref());
                event = Some(Event::Edited);
            }
            if let Some(counts) = moved {
                customer_limits::remove(changing.state, Owner::order(order));
                counts.store(changing.state, Owner::order(order));
            } else if customer.is_some() {
                customer_limits::remove_customer(changing.state, order);
            }
            event
        }
        OrderChange::Cancel { refund, reason } => {
            Some(cancel::cancel(&mut changing, *refund, reason.as_deref())?)
        }
        OrderChange::Return { lines, restock, refund, reason } => {
            Some(returns::take_back(&mut changing, lines, *restock, *refund, reason.as_deref())?)
        }
        OrderChange::Ship { lines, reference } => {
            Some(ship::ship(&mut changing, lines, reference.as_deref(), false)?)
        }
        OrderChange::RecordShipment { lines, reference } => {
            Some(late_parcel::record_shipment(&mut changing, record, lines, reference.as_deref())?)
        }
        OrderChange::CancelUnits { lines, refund, reason } => {
            Some(cancel::cancel_units(&mut changing, lines, *refund, reason.as_deref())?)
        }
        OrderChange::Refund { lines, has_shipping, reference, refund, reason } => {
            let (reference, reason) = (reference.as_deref(), reason.as_deref());
            Some(refund::refund(&mut changing, lines, *has_shipping, *refund, reference, reason)?)
        }
        OrderChange::Unship { shipment } => Some(late_parcel::take_back(&mut changing, *shipment)?),
        OrderChange::Edit(request) => Some(edit::edit(&mut changing, request)?),
    };
    if let (Some(Event::UnitsAdded), Some(record)) = (event, record) {
        let grown = Sale::with(record, &changing.state.orders.amendment_of(order));
        customer_limits::recount(changing.state, order, &grown);
    }
    if matches!(event, Some(Event::Cancelled | Event::Returned | Event::UnitsCancelled)) {
        customer_limits::recount(changing.state, order, &changing.sale);
    }
    if let Some(event) = event {
        state.push_change(ChangeKind::Order, order, event);
    }
    // Read again, because returned units may have served this order, too.
    let unchanged = Amendment { order, ..Amendment::default() };
    let amendment = state.amendment(order).map_or(&unchanged, Arc::as_ref);
    let version = amendment.index.max(current);
    Ok(Outcome::OrderChanged(Arc::new(Revision::of(amendment, version))))
}

/// Whether an order has a change of this kind with this reference. One receipt can have several
/// kinds. A shipment counts even if it was taken back, or a repeated file would ship again.
fn is_booked(state: &State, request: &ChangeOrder, amendment: &Amendment) -> bool {
    let is = |wanted: &Option<String>, known: &Option<Arc<str>>| {
        wanted.as_deref().is_some_and(|wanted| state.is_reference(known.as_deref(), wanted))
    };
    let has_refund = |wanted, has_goods: bool, cancels: bool| {
        amendment.returns.iter().any(|one| {
            is(wanted, &one.subject.reference)
                && one.lines.is_empty() != has_goods
                && one.subject.cancelled.is_empty() != cancels
        })
    };
    match &request.change {
        OrderChange::Ship { reference, .. } | OrderChange::RecordShipment { reference, .. } => {
            amendment.shipments.iter().any(|one| is(reference, &one.reference))
        }
        OrderChange::Return { lines, .. } => {
            has_refund(&request.reference, !lines.is_empty(), false)
        }
        OrderChange::Refund { reference, .. } => has_refund(reference, false, false),
        OrderChange::CancelUnits { .. } => has_refund(&request.reference, false, true),
        OrderChange::Edit(_) => {
            has_refund(&request.reference, false, true)
                || amendment.additions().iter().any(|one| is(&request.reference, &one.reference))
        }
        OrderChange::Cancel { .. } => is(&request.reference, &amendment.cancel_reference),
        OrderChange::Patch { .. } | OrderChange::Unship { .. } => false,
    }
}

impl Changing<'_> {
    /// The checked location to which the order moves, or the pool. `None` if it is there already.
    fn plan_move(&self, name: Option<&str>) -> Result<Option<Option<Arc<str>>>, Rejection> {
        let to = self.state.locations().find_any(name)?;
        if to == self.amendment.pickup_location.as_ref() {
            return Ok(None);
        }
        self.check_placed()?;
        if self.amendment.open.is_empty() {
            return Err(WrongState::OrderShipped { order: self.amendment.order }.into());
        }
        stock::check_move(self.state, &self.amendment, to).map(|()| Some(to.cloned()))
    }

    /// Changes label, customer, reference and metadata. `None` if they have these values already.
    fn patch(
        &mut self,
        label: &Option<Option<String>>,
        customer: &Option<Option<String>>,
        reference: &Option<Option<String>>,
        metadata: Option<&Option<MetadataPatch>>,
    ) -> Result<Option<Event>, Rejection> {
        let (before, sold) = (self.amendment.clone(), self.sale.order.as_deref());
        let after = &mut self.amendment;
        for (corrected, wanted, sold) in [
            (&mut after.customer, customer, sold.and_then(|order| order.customer.as_deref())),
            (&mut after.reference, reference, sold.and_then(|order| order.reference.as_deref())),
        ] {
            if let Some(wanted) = wanted.as_ref().map(Option::as_deref) {
                *corrected = (wanted != sold).then(|| wanted.map(Arc::from));
            }
        }
        let current = match &before.metadata {
            Some(metadata) => metadata.clone(),
            None if before.erased.metadata => Metadata::default(),
            None => self.sale.metadata.clone(),
        };
        if let Some(patched) = patched_metadata(&current, metadata)?
            && patched != current
        {
            after.metadata = Some(patched);
        }
        let event = if *after == before { Event::Labelled } else { Event::Edited };
        if let Some(label) = label {
            after.label = label.as_deref().map(Arc::from);
        }
        let has_changed = *after != before;
        if has_changed {
            self.store();
        }
        Ok(has_changed.then_some(event))
    }
}
