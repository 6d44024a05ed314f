//! What all changes of an order share: its version, the names of its lines, and its revision as the
//! outcome. Also changes its texts.

use std::sync::Arc;

use super::{
    Effects, cancel, customer_limits, fetch::Fetched, items::patched_metadata, returns, ship,
};
use crate::{
    model::{
        Amendment, ChangeKind, ChangeOrder, Event, ItemId, LineName, LogIndex, Metadata,
        MetadataPatch, OrderChange, OrderLine, Outcome, Rejection, Revision, Sale,
    },
    state::{Owner, State},
};

/// An order during its change.
pub(super) struct Changing<'a> {
    pub(super) state: &'a mut State,
    pub(super) effects: &'a mut Effects,
    pub(super) index: LogIndex,
    pub(super) sale: Sale,
    /// A copy. [`Changing::store`] stores it.
    pub(super) amendment: Amendment,
    pub(super) is_cancelled: bool,
}

/// Applies a change. `carried` has the facts of the sale if they were not fetched.
pub(super) fn change_order(
    state: &mut State,
    index: LogIndex,
    (request, fetched): (&ChangeOrder, Option<&Fetched>),
    carried: impl FnOnce() -> Sale,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    let order = request.order;
    state.order_status(order).ok_or(Rejection::UnknownOrder { order })?;
    let sale = fetched.and_then(|fetched| fetched.order.as_ref()).map_or_else(carried, Sale::of);
    let cancelled = fetched.and_then(|fetched| fetched.cancellations.first());
    let unamended = cancelled.map_or(sale.sold.index, |cancellation| cancellation.index);
    let amendment = state.amendment_of(order);
    let current = amendment.index.max(unamended);
    if request.version.is_some_and(|version| version != current) {
        return Err(Rejection::VersionMismatch { current: Some(current) });
    }
    let is_cancelled = state.cancelled.contains_key(&order);
    let mut changing = Changing { state, effects, index, sale, amendment, is_cancelled };
    let event = match &request.change {
        OrderChange::Patch { label, metadata, customer, reference } => {
            let moved = customer.as_ref().and_then(Option::as_deref).map(|customer| {
                customer_limits::plan_correction(changing.state, (order, &changing.sale), customer)
            });
            let moved = moved.transpose()?;
            let event = changing.patch([label, customer, reference], metadata.as_ref())?;
            if let Some(counts) = moved {
                customer_limits::remove(changing.state, Owner::order(order), changing.effects);
                counts.store(changing.state, Owner::order(order), changing.effects);
            } else if customer.is_some() {
                customer_limits::remove_customer(changing.state, order, changing.effects);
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
            Some(ship::ship(&mut changing, lines, reference.as_deref())?)
        }
    };
    if matches!(event, Some(Event::Cancelled | Event::Returned)) {
        customer_limits::give_back(changing.state, order, &changing.sale, changing.effects);
    }
    if let Some(event) = event {
        state.push_change(index, ChangeKind::Order, order, event);
    }
    // Read again, because returned units may have served this order, too.
    let amendment = state.amendment_of(order);
    let version = amendment.index.max(current);
    Ok(Outcome::OrderChanged(Arc::new(Revision::of(amendment, version))))
}

impl Changing<'_> {
    /// Stores the amendment. Must precede changes of items, which may change open orders.
    pub(super) fn store(&mut self) {
        put_amendment(self.state, self.index, std::mem::take(&mut self.amendment), self.effects);
    }

    /// The position of a line of the order.
    pub(super) fn find_line(&self, place: u32, name: &LineName) -> Result<usize, Rejection> {
        let lines = self.sale.order.as_ref().map_or(&[][..], |order| &order.lines);
        let items = self.sale.sold.lines.iter().map(|line| line.item);
        find_line(self.state, items, lines, (place, name))
    }

    /// Changes label, customer, reference and metadata. `None` if they have these values already.
    fn patch(
        &mut self,
        [label, customer, reference]: [&Option<Option<String>>; 3],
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

/// The position of the line that a request names at a place. `items` are those of the lines.
pub(super) fn find_line(
    state: &State,
    items: impl Iterator<Item = ItemId>,
    lines: &[OrderLine],
    (place, name): (u32, &LineName),
) -> Result<usize, Rejection> {
    let owner = match name {
        LineName::Sku(sku) => state.skus.get(sku.as_str()).copied(),
        LineName::Item(_) | LineName::Position(_) => None,
    };
    let mut named = items.enumerate().filter(|(position, item)| match name {
        LineName::Item(wanted) => wanted == item,
        LineName::Position(wanted) => *wanted as usize == *position,
        LineName::Sku(wanted) => match lines.get(*position).and_then(OrderLine::sku) {
            Some(sold) => sold == wanted,
            // The line is older than the SKU, or than SKUs in lines.
            None => owner == Some(*item),
        },
    });
    match (named.next(), named.next()) {
        (Some((position, _)), None) => Ok(position),
        (Some((_, item)), Some(_)) => Err(Rejection::AmbiguousLine { line: place, item }),
        (None, _) => Err(Rejection::UnknownLine { line: place }),
    }
}

/// Stores a changed amendment.
pub(super) fn put_amendment(
    state: &mut State,
    index: LogIndex,
    mut amendment: Amendment,
    effects: &mut Effects,
) {
    amendment.index = index;
    effects.amendments.push(amendment.order);
    state.put_amendment(amendment);
}
