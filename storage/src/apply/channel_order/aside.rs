//! The reservation that has put goods aside for a channel order.
//!
//! A hold leaves that reservation in place, so that the goods stay put aside if the payment fails.
//! It *claims* the reservation for its own duration, so that no second hold counts the same units.

use std::sync::Arc;

use crate::{
    apply::sales::reservations::{expiry, extend, still_held},
    model::{Author, ChannelCall, ChannelOrder, Reservation, ReservationId},
    state::State,
};

/// Whether an author may use a reservation.
fn is_seen(row: &Reservation, author: &Author) -> bool {
    author.sees(row.source.channel.as_deref()) || author.serves(row.pickup_location())
}

/// The bound reservation that a call names, or that the hold of a report has claimed.
///
/// Others are passed over, because the shelf may have further units: a reservation that has ended,
/// that the author does not see, or that is the hold of a channel order, whose own report would
/// sell the units again. So is one that another order has claimed, except by a report without a
/// hold, whose customer has left with the goods.
pub(super) fn find(
    state: &mut State,
    (request, author): (&ChannelOrder, &Author),
    has_hold: bool,
) -> Option<Arc<Reservation>> {
    let is_report = matches!(request.call, ChannelCall::Report { .. });
    let claimed = || state.holds.claimed_by(&request.reference).filter(|_| is_report);
    let row = state.holds.all().get(&request.reservation.or_else(claimed)?)?;
    let is_free = match row.claimant(state.log_time_ms()) {
        Some(claimant) => **claimant == request.reference || is_report && !has_hold,
        None => request.reservation.is_some(),
    };
    let is_aside = row.pickup.is_some() && !row.is_stock_only;
    still_held(state, Some(row.id).filter(|_| is_free && is_aside && is_seen(row, author))?)
}

/// Ends the earlier claim of a hold, and makes its new one.
pub(super) fn claim(
    state: &mut State,
    (request, author): (&ChannelOrder, &Author),
    aside: Option<ReservationId>,
    ttl_ms: u64,
) {
    if let Some(earlier) = state.holds.claimed_by(&request.reference) {
        // All channels share the references, so this may be the claim of another one.
        if aside.is_some() || state.holds.all().get(&earlier).is_some_and(|it| is_seen(it, author))
        {
            state.holds.set_claim(earlier, None);
        }
    }
    if let Some((id, ends_ms)) = aside.and_then(|id| Some((id, expiry(state, ttl_ms).ok()?))) {
        // What is put aside must outlast the payment, too.
        extend(state, id, ttl_ms).ok();
        state.holds.set_claim(id, Some((request.reference.as_str().into(), ends_ms)));
    }
}

/// After a report has sold some units of a reservation, another receipt can have the rest.
pub(super) fn free_rest(state: &mut State, before: &Reservation) {
    let rest = state.holds.all().get(&before.id);
    if rest.is_some_and(|rest| rest.ended.is_none() && rest.lines != before.lines) {
        state.holds.set_claim(before.id, None);
    }
}
