//! What a command tells this module: which units move, where, when and why.

use std::sync::Arc;

use crate::model::{
    Amendment, Held, LogTimeMs, OrderId, RecordedSale, SaleTerms, Spot, StockReason, Unshipped,
    clamped,
};

/// Units of one item that leave a shelf, or arrive on it.
pub(crate) struct Movement {
    pub(super) kind: Kind,
    /// Negative if they leave.
    pub(crate) units: i128,
    pub(crate) at: Spot,
    /// For the ledger, like `reference` and `note`.
    pub(crate) order: Option<OrderId>,
    pub(crate) reference: Option<Arc<str>>,
    pub(crate) note: Option<Arc<str>>,
    /// The location to which its order is bound.
    pub(super) pickup: Option<Arc<str>>,
}

/// The order whose units a movement sells or ships.
#[derive(Clone, Copy)]
pub(crate) struct OfOrder<'a> {
    pub(crate) id: OrderId,
    /// The location to which the order is bound.
    pub(crate) pickup: Option<&'a Arc<str>>,
}

impl<'a> From<&'a Amendment> for OfOrder<'a> {
    fn from(amendment: &'a Amendment) -> Self {
        Self { id: amendment.order, pickup: amendment.pickup_location.as_ref() }
    }
}

/// The other end of a movement.
pub(super) enum Kind {
    /// Outside the books: a delivery, a loss, or the difference that a count finds.
    Adjustment(Adjustment),
    /// Another shelf.
    Transfer { to: Spot },
    /// The customer of a new order that was sold elsewhere.
    Sale { terms: SaleTerms, how: RecordedSale },
    /// The customer of an existing order. Without terms, the customer takes the units at once.
    AddedSale { terms: Option<SaleTerms>, held: Held },
    /// A parcel with units that an order had on the shelf, or was waiting for. It `is_listed` if
    /// the order's amendment lists the parcel with its time.
    Shipment { closed: Unshipped, parts: Parts, is_listed: bool },
    /// A parcel that has never left. `Restocked` has given its units back to their order.
    Unshipment { parts: Parts },
    /// An order that returns or cancels them. `Restocked` has made them unsold.
    Return(Returned),
}

/// The shares of a movement that has several places or times. Empty if it has one.
pub(crate) type Parts = Vec<(Spot, u64)>;

/// What happens if a change removes reserved or allocated units.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shortage {
    /// The change is refused, because it may be a mistake.
    Refused,
    /// They become back-orders, because a count is true whatever is promised.
    Owed,
}

#[derive(Clone, Copy)]
pub(super) struct Returned {
    pub(super) reason: StockReason,
    /// The units that had not left the shelf.
    pub(super) unshipped: i64,
    /// Whether the last count has seen the others.
    pub(super) is_counted: bool,
    /// Otherwise the units are written off.
    pub(super) is_sellable: bool,
    /// No unit comes back before this time, because none has left the shelf before it.
    pub(super) earliest_ms: LogTimeMs,
}

#[derive(Clone, Copy)]
pub(super) struct Adjustment {
    pub(super) reason: StockReason,
    pub(super) shortage: Shortage,
    /// Whether it replaces the units on hand, and so includes the unbooked ones.
    pub(super) is_total: bool,
    /// The units that a count has found.
    pub(super) counted: Option<u64>,
    /// Whether it may exceed the shelf, and gets a row with its reference even without a
    /// difference.
    pub(super) is_reported: bool,
    /// What its fact says about the units that a count finds.
    pub(super) new_goods: Option<bool>,
    /// See [`LedgerRow::is_left_out`](crate::model::LedgerRow::is_left_out).
    pub(super) is_left_out: bool,
}

impl Adjustment {
    /// One that has happened, so that no lack of units refuses it, or one that is only planned.
    pub(super) fn new(reason: StockReason, is_reported: bool) -> Self {
        let shortage = if is_reported { Shortage::Owed } else { Shortage::Refused };
        Self {
            reason,
            shortage,
            is_total: false,
            counted: None,
            is_reported,
            new_goods: None,
            is_left_out: false,
        }
    }
}

impl Movement {
    pub(super) fn arriving(kind: Kind, units: impl Into<i128>, at: Spot) -> Self {
        Self {
            kind,
            units: units.into(),
            at,
            order: None,
            reference: None,
            note: None,
            pickup: None,
        }
    }

    /// Units that go to the customer of an order.
    fn leaving(kind: Kind, order: OfOrder<'_>, units: u64, at: Spot) -> Self {
        let movement = Self::arriving(kind, -i128::from(units), at);
        Self { order: Some(order.id), pickup: order.pickup.cloned(), ..movement }
    }

    /// See [`Kind::Sale`].
    pub(crate) fn sale(
        order: OfOrder<'_>,
        units: u64,
        terms: SaleTerms,
        how: RecordedSale,
        at: Spot,
    ) -> Self {
        Self::leaving(Kind::Sale { terms, how }, order, units, at)
    }

    /// See [`Kind::AddedSale`].
    pub(crate) fn added_sale(
        order: OfOrder<'_>,
        units: u64,
        terms: Option<SaleTerms>,
        held: Held,
        at: Spot,
    ) -> Self {
        Self::leaving(Kind::AddedSale { terms, held }, order, units, at)
    }

    /// A parcel that the amendment of its order lists.
    pub(crate) fn listed_parcel(order: OfOrder<'_>, closed: Unshipped, at: Spot) -> Self {
        let kind = Kind::Shipment { closed, parts: Parts::new(), is_listed: true };
        Self::leaving(kind, order, closed.total(), at)
    }

    /// The parcels of a channel order's report, each with its place and time.
    pub(crate) fn reported_parcels(
        order: OfOrder<'_>,
        closed: Unshipped,
        parts: Parts,
        at: Spot,
    ) -> Self {
        Self::leaving(Kind::Shipment { closed, parts, is_listed: false }, order, closed.total(), at)
    }

    /// Negative units take an earlier transfer back.
    pub(crate) fn transfer(units: impl Into<i128>, from: Spot, to: Spot) -> Self {
        Self::arriving(Kind::Transfer { to }, -units.into(), from)
    }

    /// Names the order that has brought these units back, for the ledger.
    pub(crate) fn returned_by(self, order: OrderId) -> Self {
        Self { order: Some(order), ..self }
    }

    pub(crate) fn with_reference(self, reference: Option<Arc<str>>) -> Self {
        Self { reference, ..self }
    }

    /// Its units without their direction.
    pub(crate) fn amount(&self) -> u64 {
        clamped(self.units.abs())
    }

    /// The units that it moves on an item without shelves, unless it is a count. With shelves, each
    /// of its parts is booked by itself.
    pub(super) fn moved_at_once(&self, has_shelves: bool) -> i128 {
        match self.kind {
            _ if has_shelves => 0,
            Kind::Adjustment(Adjustment { counted: None, .. })
            | Kind::Sale { how: RecordedSale::HandedOver, .. }
            | Kind::Shipment { .. } => self.units,
            _ => 0,
        }
    }

    /// The most units that it adds to a counter. A transfer changes two shelves.
    pub(crate) fn room_needed(&self) -> u64 {
        let shelves = if matches!(self.kind, Kind::Transfer { .. }) { 2 } else { 1 };
        self.amount().saturating_mul(shelves)
    }

    /// Its units in a row of the ledger.
    pub(super) fn delta(&self) -> i64 {
        self.units.try_into().expect("the command has checked that they fit")
    }
}
