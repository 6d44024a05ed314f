//! The reservation that has put goods aside for a channel order.
//!
//! A hold leaves that reservation in place, so that the goods stay put aside if the payment fails.
//! It *earmarks* the reservation for its own duration, so that nothing else gives the units away.

use std::sync::Arc;

use crate::{
    apply::sales::reservations::{expiry, extend, still_held},
    model::{Author, ChannelCall, ChannelOrder, Earmark, Rejection, Reservation, ReservationId},
    state::State,
};

/// Refuses the earmark of another order with the reference of a call, as its hold would be refused.
fn check_order(state: &State, request: &ChannelOrder, earmark: &Earmark) -> Result<(), Rejection> {
    let own = &state.source().channel;
    if own.is_some() && *own != earmark.channel {
        return Err(Rejection::OtherChannel(()));
    }
    match earmark.created_ms.zip(request.created_ms).is_some_and(|(one, other)| one != other) {
        true => Err(Rejection::ReferenceReused(())),
        false => Ok(()),
    }
}

/// The bound reservation that a call names, or that the hold of a report has earmarked.
///
/// Others are passed over, because the shelf may have further units: a reservation that has ended,
/// that the author does not see, or that is the hold of a channel order, whose own report would
/// sell the units again. So is one that another order has earmarked, except by a report without a
/// hold, whose customer has left with the goods.
pub(super) fn find(
    state: &mut State,
    request: &ChannelOrder,
    author: &Author,
    has_hold: bool,
) -> Result<Option<Arc<Reservation>>, Rejection> {
    let (all, now_ms) = (state.holds.all(), state.log_time_ms());
    let is_report = matches!(request.call, ChannelCall::Report { .. });
    let earmarked = state.holds.earmarked_by(&request.reference);
    let own = match earmarked.and_then(|id| all.get(&id)?.earmark_at(now_ms)) {
        Some(earmark) if is_report => {
            earmarked.filter(|_| check_order(state, request, earmark).is_ok())
        }
        Some(earmark) => check_order(state, request, earmark).map(|()| earmarked)?,
        None => None,
    };
    let wanted = request.reservation.or(own.filter(|_| is_report));
    let found = wanted.and_then(|id| all.get(&id)).filter(|row| {
        let is_free =
            own == Some(row.id) || row.earmark_at(now_ms).is_none() || is_report && !has_hold;
        let is_seen = author.has(&row.source, row.reference.as_deref())
            || author.serves(row.pickup_location());
        is_free && is_seen && row.pickup.is_some() && !row.is_stock_only
    });
    Ok(found.map(|row| row.id).and_then(|id| still_held(state, id)))
}

/// Ends the earlier earmark of a hold, and makes its new one.
pub(super) fn earmark(
    state: &mut State,
    request: &ChannelOrder,
    aside: Option<ReservationId>,
    ttl_ms: u64,
) {
    if let Some(earlier) = state.holds.earmarked_by(&request.reference) {
        state.holds.set_earmark(earlier, None);
    }
    if let Some((id, ends_ms)) = aside.and_then(|id| Some((id, expiry(state, ttl_ms).ok()?))) {
        // What is put aside must outlast the payment, too.
        extend(state, id, ttl_ms).ok();
        let (reference, channel) =
            (request.reference.as_str().into(), state.source().channel.clone());
        let (created_ms, revision) = (request.created_ms, request.hold_revision);
        let earmark = Earmark { reference, ends_ms, channel, created_ms, revision };
        state.holds.set_earmark(id, Some(Arc::new(earmark)));
    }
}

/// Ends the earmark of a hold that is older than a report with this revision.
pub(super) fn end_earmark(state: &mut State, request: &ChannelOrder, revision: u64) {
    let Some(id) = state.holds.earmarked_by(&request.reference) else { return };
    let earmark = state.holds.all().get(&id).and_then(|row| row.earmark_at(state.log_time_ms()));
    let own = earmark.filter(|earmark| check_order(state, request, earmark).is_ok());
    if own.and_then(|earmark| earmark.revision).is_some_and(|own| own < revision) {
        state.holds.set_earmark(id, None);
    }
}

/// After a report has sold some units of a reservation, another receipt can have the rest.
pub(super) fn free_rest(state: &mut State, before: &Reservation) {
    let rest = state.holds.all().get(&before.id);
    if rest.is_some_and(|rest| rest.ended.is_none() && rest.lines != before.lines) {
        state.holds.set_earmark(before.id, None);
    }
}
