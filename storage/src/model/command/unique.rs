//! Sales and other facts whose reference must be unique.

use serde::{Deserialize, Serialize};

use crate::{
    disk::Since,
    model::{Command, Order, OrderChange, OrderId, PlaceOrderOfBatch, ReservationChange},
};

/// How far the proposer has searched the orders for a reference. `apply` searches the later ones.
///
/// A request has the default, and its fingerprint is taken before the
/// [search](crate::query::View::search_reference).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReferenceSearch {
    /// The number of searched orders.
    pub(crate) rows: u64,
    /// One of them that has the reference.
    pub(crate) found: Option<OrderId>,
    /// Whether the author may not see that order.
    #[serde(with = "Since::<15>")]
    pub(crate) is_hidden: bool,
    /// Whether the command repeats none of the orders that have the reference.
    #[serde(with = "Since::<16>")]
    pub(crate) is_reused: bool,
}

impl ReferenceSearch {
    /// Keeps the first order that the command repeats. A channel order has precedence.
    pub(crate) fn offer(&mut self, order: &Order, is_seen: bool, is_repeated: bool) {
        if self.found.is_none() || is_repeated && (self.is_reused || order.is_stock_only) {
            self.is_reused = !is_repeated;
            (self.found, self.is_hidden) = (Some(order.id), !is_seen);
        }
    }
}

impl Command {
    /// The reference that no order may have yet, with the search for it.
    pub fn unique_reference(&self) -> Option<(&str, ReferenceSearch)> {
        let (search, reference) = match self {
            Self::PlaceOrder(order) => (order.unique?, &order.reference),
            Self::PlaceOrderOfBatch(one) => (one.order.unique?, &one.order.reference),
            Self::ConfirmCharged(confirm) => (confirm.unique?, &confirm.reference),
            Self::ChangeReservationIf { change: ReservationChange::Confirm(confirm), .. } => {
                (confirm.unique?, &confirm.reference)
            }
            Self::ChannelOrder(request) => return Some((&request.reference, request.search)),
            _ => return None,
        };
        Some((reference.as_deref()?, search))
    }

    /// Makes its reference unique, if it has one and reports what has happened. An order or a
    /// confirmation only asks, and a shop asks again under one reference after a declined card.
    pub fn make_fact_unique(&mut self) {
        match self {
            Self::PlaceOrder(order) | Self::PlaceOrderOfBatch(PlaceOrderOfBatch { order, .. })
                if order.recorded.is_some() && order.reference.is_some() =>
            {
                order.unique.get_or_insert_default();
            }
            Self::ChangeOrder(request) => {
                request.is_unique = match &request.change {
                    OrderChange::Ship { reference, .. }
                    | OrderChange::RecordShipment { reference, .. }
                    | OrderChange::Refund { reference, .. } => reference.is_some(),
                    _ => request.reference.is_some(),
                };
            }
            Self::ChangeStock(change) | Self::ChangeStockOfSku { change, .. } => {
                change.fact.is_unique = change.reference.is_some();
            }
            _ => {}
        }
    }

    pub(crate) fn reference_search(&mut self) -> Option<&mut ReferenceSearch> {
        match self {
            Self::PlaceOrder(order) => order.unique.as_mut(),
            Self::PlaceOrderOfBatch(one) => one.order.unique.as_mut(),
            Self::ConfirmCharged(confirm) => confirm.unique.as_mut(),
            Self::ChangeReservationIf { change: ReservationChange::Confirm(confirm), .. } => {
                confirm.unique.as_mut()
            }
            Self::ChannelOrder(request) => Some(&mut request.search),
            _ => None,
        }
    }
}
