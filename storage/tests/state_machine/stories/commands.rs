//! Turns a line of a story into the command that the store gets.

use pygmy_storage::model::{
    BookStock, Booking, ChangeOrder, ChannelCall, ChannelOrder, Command, Dismissal, Location,
    OrderChange, PlaceOrder, PutItem, RecordedSale, RefundAmounts, StockChange, StockFact,
    StockReason,
};

use super::language::{DAY_MS, Line, Time};
use crate::state_machine::{
    Machine, batch, channel_orders,
    lamps::NOW_MS,
    locations::{receipt, sheet},
    pickups::{patch_place, put_aside, with},
    plain_order, reserve,
};

/// The only item of a story.
pub(super) const LAMP: u64 = 1;
/// The start of day 1.
pub(super) const START_MS: u64 = NOW_MS - DAY_MS;
/// How long a hold or a reservation in the pool lasts, unless its line has a `ttl`.
const SHORT_TTL_MS: u64 = 200;

/// The time of the store. It is at the end of the latest day that the story has named.
pub(super) struct Clock {
    pub(super) now_ms: u64,
}

impl Clock {
    /// Moves on to the end of `day`, and returns when the fact has happened; `None` for now.
    fn date(&mut self, time: Option<Time>, day: Option<u64>) -> Option<u64> {
        assert!(time.is_some() || day.is_none(), "a day needs a time");
        let end_ms = START_MS + day.unwrap_or(1) * DAY_MS;
        self.now_ms = self.now_ms.max(end_ms);
        time.map(|time| end_ms - DAY_MS + time.since_midnight_ms)
    }
}

/// Unless the story says otherwise, only the van is outside the pool.
pub(super) fn set_location(name: &str, pooled: Option<bool>, withholds: Option<bool>) -> Command {
    let location = Location {
        is_pooled: pooled.unwrap_or(name != "van"),
        withholds_found: withholds,
        ..Location::default()
    };
    Command::SetLocation { name: name.to_owned(), location: Some(location) }
}

pub(super) fn dated(at: &str, change: StockChange, happened_ms: Option<u64>) -> BookStock {
    let mut sheet = sheet(LAMP, at, change, Booking::Units);
    sheet.fact = StockFact::new(happened_ms, false);
    sheet
}

/// `pool` stands for no pickup location.
fn pickup(place: &str) -> Option<&str> {
    (place != "pool").then_some(place)
}

/// A call without a place keeps the pickup location of its channel order.
fn bind(call: &mut ChannelOrder, place: Option<&str>) {
    call.pickup_location = place.map(|place| pickup(place).map(Into::into));
}

fn change_order(order: u64, change: OrderChange) -> Command {
    Command::ChangeOrder(ChangeOrder::new(order, None, change))
}

/// Returns `None` for a line that is no command of the store.
pub(super) fn command(line: &Line, m: &Machine, clock: &mut Clock) -> Option<Command> {
    setting(line)
        .or_else(|| fact(line, clock))
        .or_else(|| order_command(line, m, clock))
        .or_else(|| reservation_command(line))
        .or_else(|| channel_call(line))
}

fn setting(line: &Line) -> Option<Command> {
    Some(match line {
        Line::Location { name, pooled, withhold_found } => {
            set_location(name, *pooled, *withhold_found)
        }
        Line::RemoveLocation { name } => {
            Command::SetLocation { name: name.clone(), location: None }
        }
        Line::Item { backorder_limit, requires_shipping } => {
            let Command::PutItem(mut put) = channel_orders::put_with_sku(LAMP, 0) else {
                unreachable!()
            };
            put.flags.requires_shipping = requires_shipping.map(Some);
            Command::PutItem(PutItem { stock: None, backorder_limit: *backorder_limit, ..put })
        }
        Line::SafetyStock { units, at } => {
            Command::BookStock(sheet(LAMP, at, StockChange::Set(*units), Booking::SafetyStock))
        }
        _ => return None,
    })
}

fn fact(line: &Line, clock: &mut Clock) -> Option<Command> {
    Some(match line {
        Line::Deliver { units, at, time, day, reference, new_goods, order, replace } => {
            let mut sheet = dated(at, StockChange::Delta((*units).into()), clock.date(*time, *day));
            if reference.is_some() {
                sheet.reason = StockReason::Received;
                sheet.fact.is_unique = true;
            }
            sheet.reference.clone_from(reference);
            sheet.fact.new_goods = *new_goods;
            sheet.order.clone_from(order);
            sheet.replaces = *replace;
            Command::BookStock(sheet)
        }
        Line::Undo { reference } => {
            let fact = StockFact::new(None, true);
            let mut sheet = BookStock::new(StockReason::Received, Some(reference.clone()), fact);
            sheet.replaces = true;
            Command::BookStock(sheet)
        }
        Line::Expect { units, reference } => {
            let change = StockChange::Delta((*units).into());
            let mut sheet = sheet(LAMP, "main", change, Booking::Expected(()));
            sheet.reference = Some(reference.clone());
            Command::BookStock(sheet)
        }
        Line::FullCount { at, time } => {
            let happened_ms = clock.date(Some(*time), None);
            let mut sheet = BookStock::new(StockReason::Count, None, StockFact::default());
            sheet.fact.location = Some(at.clone());
            sheet.coverage.full_ms = happened_ms;
            Command::BookStock(sheet)
        }
        Line::Count { units, at, time, day, reference, new_goods } => {
            let mut sheet = dated(at, StockChange::Set(*units), clock.date(*time, *day));
            sheet.fact.is_unique = reference.is_some();
            sheet.reference.clone_from(reference);
            sheet.fact.new_goods = *new_goods;
            Command::BookStock(sheet)
        }
        Line::Sell { units, at, time, day } => Command::PlaceOrder(PlaceOrder {
            location: at.clone(),
            happened_ms: clock.date(*time, *day),
            ..receipt(LAMP, "main", *units)
        }),
        Line::Transfer { units, from, to, time, day, already_moved } => {
            let booking = Booking::Transfer { to: to.clone(), has_moved: *already_moved };
            let mut sheet = sheet(LAMP, from, StockChange::Delta(-i64::from(*units)), booking);
            sheet.fact = StockFact::new(clock.date(*time, *day), false);
            Command::BookStock(sheet)
        }
        Line::WriteOff { units, at, time, day } => {
            let change = StockChange::Delta(-i64::from(*units));
            Command::BookStock(dated(at, change, clock.date(*time, *day)))
        }
        Line::Dismiss { at } => {
            let mut dismissal = Dismissal::from(LAMP);
            dismissal.location.clone_from(at);
            Command::DismissWithheld(dismissal)
        }
        _ => return None,
    })
}

fn order_command(line: &Line, m: &Machine, clock: &mut Clock) -> Option<Command> {
    Some(match line {
        Line::Order { units, time } => Command::PlaceOrder(PlaceOrder {
            recorded: time.map(|_| RecordedSale::Promised),
            happened_ms: clock.date(*time, None),
            ..plain_order(&[(LAMP, *units)])
        }),
        Line::Collect { units, at, time, day } => Command::PlaceOrder(PlaceOrder {
            pickup_location: Some(at.clone()),
            recorded: time.map(|_| RecordedSale::Promised),
            happened_ms: clock.date(*time, *day),
            ..plain_order(&[(LAMP, *units)])
        }),
        Line::Batch { orders } => {
            let lines = Vec::from_iter(orders.iter().map(|(_, units)| (None, LAMP, *units)));
            let mut all = batch(&lines);
            for (one, (place, _)) in all.orders.iter_mut().zip(orders) {
                one.order.pickup_location = pickup(place).map(Into::into);
            }
            Command::PlaceOrders(all)
        }
        Line::Ship { order, at } => {
            let ship = OrderChange::Ship { lines: Vec::new(), reference: None };
            let mut request = ChangeOrder::new(*order, None, ship);
            request.location = at.as_deref().map(Into::into);
            Command::ChangeOrder(request)
        }
        Line::Unship { order } => {
            let shipment = m.state().amendment(*order).unwrap().shipments[0].index;
            change_order(*order, OrderChange::Unship { shipment })
        }
        Line::Cancel { order } => {
            let refund = RefundAmounts::default();
            change_order(*order, OrderChange::Cancel { refund, reason: None })
        }
        Line::Move { order, to } => patch_place(*order, pickup(to)),
        _ => return None,
    })
}

fn reservation_command(line: &Line) -> Option<Command> {
    Some(match line {
        Line::Reserve { units, ttl } => {
            reserve(&[(LAMP, *units)], ttl.map_or(SHORT_TTL_MS, |ttl| ttl.ms))
        }
        Line::PutAside { units, at, ttl } => {
            put_aside(LAMP, Some(at), *units, ttl.map_or(3 * DAY_MS, |ttl| ttl.ms))
        }
        Line::Extend { reservation, ttl } => {
            Command::ExtendReservation { id: *reservation, ttl_ms: ttl.ms }
        }
        Line::Confirm { reservation } => Command::ConfirmReservation { id: *reservation },
        Line::Release { reservation } => Command::ReleaseReservation { id: *reservation },
        _ => return None,
    })
}

fn channel_call(line: &Line) -> Option<Command> {
    Some(match line {
        Line::Hold { units, cart, at, in_hand, reservation, ttl, created_ms } => {
            let lines = vec![(format!("SKU {LAMP}"), *units)];
            let ttl_ms = ttl.map_or(SHORT_TTL_MS, |ttl| ttl.ms);
            with(channel_orders::call(*cart, ChannelCall::Hold { lines, ttl_ms }), |call| {
                bind(call, at.as_deref());
                call.is_in_hand = *in_hand;
                call.reservation = *reservation;
                call.created_ms = *created_ms;
            })
        }
        Line::ReleaseHold { cart, at } => {
            let empty = ChannelCall::Hold { lines: Vec::new(), ttl_ms: 1 };
            with(channel_orders::call(*cart, empty), |call| bind(call, at.as_deref()))
        }
        Line::Report { units, cart, revision, shipped, restocked, at, reservation } => {
            let lines = [(LAMP, [*units, *shipped, *restocked])].into();
            with(channel_orders::report(*cart, revision.unwrap_or(1), &lines, false), |call| {
                bind(call, at.as_deref());
                call.reservation = *reservation;
            })
        }
        _ => return None,
    })
}
