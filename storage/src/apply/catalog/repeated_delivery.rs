//! Refuses a delivery that the books seem to have already.

use std::{collections::BTreeSet, sync::Arc};

use crate::{
    apply::checks::lookup::existing,
    disk::level::{RECENT_DELIVERIES, WITHHOLDS_BY_DEFAULT},
    model::{
        BookStock, BookedPaper, Item, ItemId, LocationRefusal, LogTimeMs, RECENT_MS, Rejection,
        Spot, StockFact, StockPast, StockReason, StockSearch, StockroomRefusal,
    },
    state::State,
};

/// What a request says about all of its lines.
#[derive(Clone, Copy)]
pub(super) struct Paper<'a> {
    pub(super) reason: StockReason,
    pub(super) reference: Option<&'a str>,
    pub(super) fact: &'a StockFact,
    /// See [`BookStock::order`].
    pub(super) order: Option<&'a str>,
}

impl<'a> Paper<'a> {
    pub(super) fn of(request: &'a BookStock) -> Self {
        Self {
            reason: request.reason,
            reference: request.reference.as_deref(),
            fact: &request.fact,
            order: request.order.as_deref(),
        }
    }
}

impl State {
    /// Whether a delivery at a location is compared with the earlier ones. A reference that need
    /// not be unique, such as `ERP`, says nothing, so it is compared only on request.
    pub(crate) fn compares_delivery(&self, location: &str, fact: &StockFact) -> bool {
        let is_telling =
            fact.is_unique || fact.new_goods.is_some() || self.level() < RECENT_DELIVERIES;
        is_telling && self.locations().doubts_delivery(location, fact.new_goods)
    }

    /// The earliest time of the deliveries that one with this time can repeat.
    pub fn recent_since_ms(&self, happened_ms: Option<LogTimeMs>) -> LogTimeMs {
        match self.level() >= RECENT_DELIVERIES {
            true => happened_ms.unwrap_or(self.log_time_ms()).saturating_sub(RECENT_MS),
            false => 0,
        }
    }
}

/// Refuses units that a recent delivery has brought: with this reference to another location, under
/// a similar reference, or for an order that is complete. An order can have a share for each
/// location.
pub(super) fn check(
    state: &State,
    item: &Item,
    units: u64,
    at: &Spot,
    paper: Paper<'_>,
    search: Option<&StockSearch>,
) -> Result<(), LocationRefusal> {
    let is_compared =
        paper.reason == StockReason::Received && state.compares_delivery(at.shelf(), paper.fact);
    let Some((search, own)) = search.filter(|_| is_compared).zip(paper.reference) else {
        return Ok(());
    };
    let (order, since_ms) = (paper.order.unwrap_or(own), state.recent_since_ms(at.happened_ms));
    let shelves = search.delivered.range((item.id, Arc::default())..);
    for ((_, location), earlier) in shelves.take_while(|((id, _), _)| *id == item.id) {
        let is_share =
            item.expects_share(order, (at.shelf(), units), (location, earlier.single_units()));
        if !is_share && earlier.at_ms.is_none_or(|ms| ms >= since_ms) {
            return Err(LocationRefusal::Delivered {
                item: item.id,
                name: item.name(),
                location: Arc::clone(location),
                units: earlier.units,
                reference: earlier.reference.clone().unwrap_or_else(|| own.into()),
                has_others: earlier.has_others,
                at_ms: earlier.at_ms,
            });
        }
    }
    // A delivery with a number of its own can bring the rest of one item, and further units of
    // others.
    let lacks = |item: &Arc<Item>| {
        item.expected_lines().iter().any(|line| *line.reference == *order && line.incoming() > 0)
    };
    let is_open = || paper.order.is_some() && state.items_expecting(order).any(lacks);
    item.complete_order(order, since_ms).filter(|_| !is_open()).map_or(Ok(()), |(order, _)| {
        Err(LocationRefusal::Arrived { item: item.id, name: item.name(), order: Arc::clone(order) })
    })
}

/// Checks the items that a replacement adds to the `booked` lines of its delivery.
pub(super) fn check_added_lines(
    state: &State,
    request: &BookStock,
    booked: &BookedPaper,
    search: Option<&StockSearch>,
) -> Result<(), Rejection> {
    let booked: BTreeSet<_> = booked.lines.keys().map(|((item, ..), _)| *item).collect();
    let mut fact = StockFact::new(None, request.fact.is_unique);
    fact.new_goods =
        request.fact.new_goods.or((state.level() < WITHHOLDS_BY_DEFAULT).then_some(false));
    let paper = Paper { fact: &fact, ..Paper::of(request) };
    for ((id, location), change) in request.lines.iter().filter(|((id, _), _)| !booked.contains(id))
    {
        if let units @ 1.. = change.units() {
            let at = state.source().spot().at(location.as_ref());
            check(state, &*existing(state, *id)?, units.unsigned_abs(), &at, paper, search)?;
        }
    }
    Ok(())
}

/// Refuses to take a line for the repetition of a much older one, if the request says that it is
/// new: by its time, or by naming an order. Suppliers use their numbers again.
pub(super) fn check_age(
    state: &State,
    request: &BookStock,
    id: ItemId,
    past: &StockPast,
) -> Result<(), Rejection> {
    let Some(at_ms) = past.delivered_ms.filter(|_| request.reason == StockReason::Received) else {
        return Ok(());
    };
    let happened_ms = state.source().happened_ms;
    if happened_ms.is_none() && request.order.is_none()
        || at_ms >= state.recent_since_ms(happened_ms)
    {
        return Ok(());
    }
    let item = existing(state, id)?;
    let order = request.reference.as_deref().and_then(|delivery| item.order_of(delivery));
    match happened_ms.is_none() && order.map(|it| &**it) == request.order.as_deref() {
        true => Ok(()),
        false => Err(StockroomRefusal::OldDelivery { name: item.name(), at_ms }.into()),
    }
}

/// Refuses new lines if the request lacks a booked item whose text has moved to one of its items.
/// The same file would otherwise book those units again. The new line need not be of that heir,
/// because codes can move along a chain of items.
pub(super) fn check_former_owners(
    state: &State,
    reason: StockReason,
    search: Option<&StockSearch>,
) -> Result<(), Rejection> {
    let shelves = || search.into_iter().flat_map(|search| &search.shelves);
    let moved = shelves().find_map(|((heir, _), past)| {
        let (former, _) = past.former_owner.filter(|(_, units)| *units != 0)?;
        Some((*heir, state.item(former)?))
    });
    match moved.filter(|_| shelves().any(|(_, past)| past.booked.is_none())) {
        Some((heir, former)) => Err(StockroomRefusal::NameMoved {
            name: existing(state, heir)?.name(),
            former: former.name(),
            is_replaceable: matches!(reason, StockReason::Received | StockReason::Transfer),
        }
        .into()),
        None => Ok(()),
    }
}
