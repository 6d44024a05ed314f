//! Orders that another system keeps: finds the order and the hold of a reference, and decides
//! whether a report is new.

mod aside;
mod dated;
mod difference;
mod hold;
mod movements;
mod pickup;
mod placement;
mod reuse;
pub(super) mod unknown;

use std::sync::Arc;

use self::{difference::Difference, reuse::is_other_order};
use super::{
    checks::{
        customer_limits, facts,
        fetched::{Fetched, check_reference},
    },
    sales::{
        added_units::{Taking, end_of_queue},
        orders::check_open_orders,
        reservations::still_held,
    },
    stock,
};
use crate::{
    disk::{
        codec,
        level::{OPEN_SHELVES, REUSED_REFERENCES},
    },
    model::{
        Amendment, Author, ChangeKind, ChannelCall, ChannelOrder, Event, FACT_AGE_DAYS, Growth,
        Metadata, Order, OrderId, Outcome, QueuePlace, Rejection, Report, ReportedUnits,
        Reservation, Sale, Source,
    },
    state::State,
};

/// What the store has of a reference.
struct Known<'a> {
    order: Option<Arc<Order>>,
    /// Without an order, it has the revision 0 and no lines.
    report: &'a Report,
    /// When its own system first used the reference.
    created_ms: Option<u64>,
    hold: Option<Arc<Reservation>>,
    /// The reservation that has put units aside for it.
    aside: Option<Arc<Reservation>>,
}

/// The content of a report.
#[derive(Clone, Copy)]
struct Reported<'a> {
    revision: u64,
    /// The hash by which a repetition of this revision is told from another report.
    fingerprint: u64,
    /// The units of each SKU, sorted by the SKU.
    lines: &'a [(&'a str, ReportedUnits)],
    /// Whether its shipped units have left before the store began to keep this order.
    is_baseline: bool,
}

pub(super) fn call(
    state: &mut State,
    request: &ChannelOrder,
    author: &Author,
    fetched: Option<&Fetched>,
) -> Result<Outcome, Rejection> {
    let order = fetched.and_then(|fetched| fetched.channel_order.clone());
    if let Some(order) = &order
        && state.unknown_sales.all().contains_key(&order.id)
    {
        unknown::catch_up(state, order, &request.call);
    }
    let hold = find_hold(state, &request.reference, author, order.as_deref(), fetched)?;
    let aside = aside::find(state, request, author, hold.is_some())?;
    // An expiry can have changed the units that the hold has on the shelf.
    let hold = hold.and_then(|hold| match request.reservation {
        Some(_) => still_held(state, hold.id),
        None => Some(hold),
    });
    let amendment = order.as_ref().and_then(|order| state.amendment(order.id)).cloned();
    let none = Report::default();
    let last = amendment.as_ref().and_then(|row| row.report()).unwrap_or(&none);
    let own_ms = request.created_ms.or(last.created_ms);
    let mut known = Known { order, report: last, created_ms: own_ms, hold, aside };
    let is_other = |ms| is_other_order(ms, own_ms);
    // The hold of another order keeps its units, but cannot refuse a fact. Its owner can end it.
    let other_hold = known.hold.take_if(|hold| is_other(hold.order_created_ms));
    let releases = matches!(&request.call, ChannelCall::Hold { lines, .. } if lines.is_empty())
        && known.hold.as_ref().is_some_and(|hold| hold.order_created_ms == own_ms);
    if is_other(last.created_ms) && !releases {
        return Err(Rejection::ReferenceReused(()));
    }
    reuse::check_goods(state, request, &known)?;
    match &request.call {
        ChannelCall::Hold { .. } if other_hold.is_some() => Err(Rejection::ReferenceReused(())),
        ChannelCall::Hold { lines, ttl_ms } => {
            hold::hold(state, request, author, &known, lines, *ttl_ms)
        }
        ChannelCall::Report { revision, lines, is_baseline } => {
            let lines = lines.iter().filter(|(_, units)| **units != ReportedUnits::default());
            let lines: Vec<_> = lines.map(|(sku, units)| (sku.as_str(), *units)).collect();
            let is_baseline = *is_baseline && known.order.is_none();
            // Without times, so that an upgraded adapter can send an old revision again.
            let fingerprint = codec::hash64(0, &codec::encode(&(&lines, &request.gone)));
            let reported =
                Reported { revision: *revision, fingerprint, lines: &lines, is_baseline };
            let held = known.hold.clone();
            let outcome = report(state, request, known, reported)?;
            if request.ends_hold && *revision >= last.revision {
                hold::end(state, request, held.as_deref(), *revision);
            }
            Ok(outcome)
        }
    }
}

/// All channels share the references. If each had its own, a shop whose token gets another channel
/// would sell its orders again. So the reference of another channel is refused.
fn find_hold(
    state: &mut State,
    reference: &str,
    author: &Author,
    order: Option<&Order>,
    fetched: Option<&Fetched>,
) -> Result<Option<Arc<Reservation>>, Rejection> {
    let hold = state.holds.of_channel_order(reference).and_then(|id| still_held(state, id));
    let (own, is_own) = (state.source().channel.clone(), author.owns(Some(reference)));
    let channel = match order {
        Some(order) => &order.source.channel,
        None => {
            check_reference(fetched)?;
            hold.as_ref().filter(|_| !is_own).map_or(&own, |hold| &hold.source.channel)
        }
    };
    // An order may be older than the channel of its shop's token.
    if !is_own && own.is_some() && own != *channel && (channel.is_some() || order.is_none()) {
        return Err(Rejection::OtherChannel(()));
    }
    state.set_source(Source { channel: channel.clone(), ..state.source().clone() });
    Ok(hold)
}

fn report(
    state: &mut State,
    request: &ChannelOrder,
    known: Known<'_>,
    reported: Reported<'_>,
) -> Result<Outcome, Rejection> {
    let (last, Reported { revision, fingerprint, .. }) = (known.report, reported);
    if let Some(order) = known.order.as_ref().filter(|_| revision <= last.revision) {
        let is_repeated = revision == last.revision;
        if is_repeated && fingerprint != last.fingerprint {
            return Err(Rejection::RevisionConflict { revision });
        }
        if fingerprint != last.fingerprint && state.level() >= REUSED_REFERENCES {
            return Ok(Outcome::ReportIgnored(order.id));
        }
        let is_known = |sku| state.item_of_reported(sku).is_some();
        if !(is_repeated && last.unknown_skus().any(is_known)) {
            return Ok(Outcome::Amended(order.id));
        }
    }
    facts::check_time(state, request.happened_ms, FACT_AGE_DAYS)?;
    // Each report repeats the old lines, so a line may have any age.
    let newest = request.dated.values().filter_map(|lines| lines.keys().last()?.happened_ms).max();
    facts::check_time(state, newest, u64::MAX)?;
    let (order, has_unknown) = book(state, request, known, reported)?;
    if has_unknown || !last.unknown.is_empty() {
        unknown::keep(state, order, last, request);
    }
    Ok(Outcome::Amended(order))
}

/// Books the difference from the last report. Returns the order, and whether it has unknown SKUs.
fn book(
    state: &mut State,
    request: &ChannelOrder,
    known: Known<'_>,
    reported: Reported<'_>,
) -> Result<(OrderId, bool), Rejection> {
    let Reported { revision, fingerprint, lines, is_baseline } = reported;
    let (last, created_ms) = (known.report, known.created_ms);
    let pickup = known.place_of_order(state, request)?;
    if pickup.is_some() && request.location.is_none() {
        state.set_source(Source { location: pickup.clone(), ..state.source().clone() });
    }
    let Known { order, hold, aside, .. } = known;
    let held = hold.as_ref().map_or(&[][..], |hold| &hold.lines);
    let Difference { report, moves } =
        Difference::of(state, last, held, lines, request, is_baseline)?;
    let amendment = order.as_ref().and_then(|order| state.amendment(order.id));
    if amendment.is_none_or(|row| row.open.is_empty()) && moves.iter().any(|one| one.opens()) {
        check_open_orders(state)?;
    }

    // Nothing is refused from here on.
    let (is_new, has_unknown) = (order.is_none(), !report.unknown.is_empty());
    let (order, place) = match order {
        Some(order) => {
            state.push_change(ChangeKind::Order, order.id, Event::Edited);
            (order, end_of_queue(state))
        }
        None => {
            let earlier = hold.as_deref().or(aside.as_deref());
            (begin(state, request, earlier, pickup.clone()), QueuePlace::default())
        }
    };
    let (at, reference) = (state.source().spot(), order.reference.clone());
    let mut taking =
        Taking { holds: [aside.clone(), hold], is_recorded: true, place, at, reference };
    movements::expect_shelves(state, &moves, &taking.at, pickup.is_some());
    if state.amendment(order.id).is_some_and(|row| row.pickup_location != pickup) {
        stock::move_order(state, order.id, pickup.as_ref());
    }
    taking.free_elsewhere(state, order.id, pickup.as_ref(), movements::added(&moves));
    let mut amendment = match is_new {
        true => Amendment::of_sale(&order).expect("it commits its units"),
        false => state.orders.amendment_of(order.id),
    };
    // Lines move up when one of a deleted item is dropped.
    for open in &mut amendment.open {
        let mut all = moves.get(open.line as usize).into_iter().chain(&moves);
        open.line = all.find(|one| one.line.item == open.item).expect("it stays").line.line;
    }
    let open_shelf = open_shelf(state, &order, &report);
    let report = Report { revision, fingerprint, created_ms, open_shelf, ..report };
    amendment.growth = Some(Arc::new(Growth::Reported(report)));
    let is_limited = customer_limits::concern(state, order.id, moves.iter().map(|it| it.line.item));
    let sale = is_limited.then(|| Sale::with(&order, &amendment));
    let customer = amendment.customer.clone().unwrap_or_else(|| order.customer.clone());
    movements::book(state, amendment, &moves, taking);
    if let Some(aside) = aside {
        aside::free_rest(state, &aside);
    }
    if let Some(sale) = sale {
        customer_limits::count_reported(state, order.id, &sale, customer.as_deref());
    }
    Ok((order.id, has_unknown))
}

/// See [`Report::open_shelf`].
fn open_shelf(state: &State, order: &Order, report: &Report) -> Option<Arc<str>> {
    let is_kept = state.level() >= OPEN_SHELVES
        && state.locations().were_several()
        && report.lines.iter().any(|line| line.units.shipped < line.units.quantity);
    is_kept.then(|| Arc::clone(order.source.shelf()))
}

/// Adds an order without lines, so that its first report is booked like any other.
fn begin(
    state: &mut State,
    request: &ChannelOrder,
    hold: Option<&Reservation>,
    pickup_location: Option<Arc<str>>,
) -> Arc<Order> {
    let order = Order {
        id: state.next_order_number(),
        lines: Vec::new(),
        total_cents: 0,
        customer: request.customer.as_deref().map(Arc::from).or_else(|| hold?.customer.clone()),
        reference: Some(request.reference.as_str().into()),
        index: state.index(),
        placed_ms: state.log_time_ms(),
        reservation: None,
        charged: None,
        currency: state.policy().currency,
        metadata: Metadata::default(),
        commits: true,
        backordered: None,
        imported: None,
        is_recorded: true,
        source: state.source().clone(),
        credit: None,
        leaves_at_booking: false,
        is_stock_only: true,
        pickup_location,
    };
    state.push_change_in(&order.source.channel, (ChangeKind::Order, order.id), Event::Placed);
    let order = Arc::new(order);
    state.orders.push(Arc::clone(&order), 0);
    order
}
