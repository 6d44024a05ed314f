//! Promises that are bound to a location. Each story starts with 5 lamps in the depot, 3 in town,
//! and 4 in the unpooled van.

mod random;

use pygmy_storage::model::{
    Booking, ChangeOrder, ChannelCall, ChannelOrder, Command, Item, LocationRefusal, OrderChange,
    Outcome, PlaceOrder, PutItem, RecordedSale, RefundAmounts, Rejection, Reserve, StockChange,
};

use super::{
    Machine, at, batch, batch_outcome, channel_orders,
    locations::{NAMES, receipt, sheet},
    order, plain_order, reserve,
    shelf_debts::{Lamps, NOW_MS, hour},
};

const DAY_MS: u64 = 86_400_000;

pub(super) fn put_aside(item: u64, place: Option<&str>, units: u64, ttl_ms: u64) -> Command {
    let Command::Reserve(plain) = reserve(&[(item, units)], ttl_ms) else { unreachable!() };
    Command::Reserve(Reserve { pickup_location: place.map(Into::into), ..plain })
}

pub(super) fn patch_place(order: u64, place: Option<&str>) -> Command {
    let patch = OrderChange::Patch { label: None, metadata: None, customer: None, reference: None };
    let mut request = ChangeOrder::new(order, None, patch);
    request.pickup_location = Some(place.map(Into::into));
    Command::ChangeOrder(request)
}

pub(super) fn with(mut call: Command, change: impl FnOnce(&mut ChannelOrder)) -> Command {
    let Command::ChannelOrder(request) = &mut call else { unreachable!() };
    change(request);
    call
}

pub(super) fn bound_to(place: Option<&str>, call: Command) -> Command {
    with(call, |call| call.pickup_location = Some(place.map(Into::into)))
}

fn collect(place: &str, units: u64) -> Command {
    let pickup_location = Some(place.to_owned());
    Command::PlaceOrder(PlaceOrder { pickup_location, ..plain_order(&[(1, units)]) })
}

fn hold(reference: u64, place: Option<&str>, units: u64) -> Command {
    bound_to(place, channel_orders::hold(reference, &[(1, [units, 0, 0])].into()))
}

fn in_hand(reference: u64, place: &str, units: u64) -> Command {
    with(hold(reference, Some(place), units), |call| call.is_in_hand = true)
}

fn report(reference: u64, revision: u64, units: [u64; 3]) -> Command {
    channel_orders::report(reference, revision, &[(1, units)].into(), false)
}

fn till_sale(place: &str, units: u64) -> Command {
    Command::PlaceOrder(receipt(1, place, units))
}

fn transfer(from: &str, to: &str, units: i64) -> Command {
    let planned = Booking::Transfer { to: to.to_owned(), has_moved: false };
    Command::BookStock(sheet(1, from, StockChange::Delta(-units), planned))
}

fn ship(order: u64, place: Option<&str>) -> Command {
    let ship = OrderChange::Ship { lines: Vec::new(), reference: None };
    let mut request = ChangeOrder::new(order, None, ship);
    request.location = place.map(Into::into);
    Command::ChangeOrder(request)
}

fn remove(name: &str) -> Command {
    Command::SetLocation { name: name.to_owned(), location: None }
}

impl Lamps {
    fn item(&self) -> &Item {
        self.0.state().item(1).unwrap()
    }

    /// Returns what the pool offers afterwards, and then each location.
    fn offers(&mut self, command: Command) -> (u64, [u64; 3]) {
        (self.run(command)[0], NAMES.map(|name| self.item().available_at(name)))
    }

    /// Returns the units that a refused command could have had.
    fn lacks(&mut self, command: Command) -> u64 {
        match self.try_run(command) {
            Outcome::Rejected(
                Rejection::OutOfStock { available, .. }
                | Rejection::Location(LocationRefusal::Bound { spare: available, .. }),
            ) => available,
            other => panic!("{other:?}"),
        }
    }

    fn refusal(&mut self, command: Command) -> String {
        let Outcome::Rejected(why) = self.try_run(command) else { panic!("it is accepted") };
        why.to_string()
    }

    fn waiting(&self, order: u64) -> u64 {
        self.0.state().amendment(order).unwrap().open.iter().map(|line| line.waiting).sum()
    }

    fn short(&self, reservation: u64) -> u64 {
        self.0.view().reservation(reservation).unwrap().missing.iter().map(|it| it.lost).sum()
    }

    fn place_of(&self, order: u64) -> Option<&str> {
        self.0.state().amendment(order).unwrap().pickup_location.as_deref()
    }
}

#[test]
fn collection_leaves_web_orders_their_units() {
    let mut lamps = Lamps::new();
    assert_eq!(lamps.offers(order(&[(1, 7)])), (1, [1, 1, 4]));
    assert_eq!(lamps.lacks(hold(1, Some("town"), 2)), 1);
    assert_eq!(lamps.offers(hold(1, Some("town"), 1)), (0, [0, 0, 4]));
    assert_eq!(lamps.waiting(1), 0);
}

#[test]
fn units_are_put_aside_once() {
    let mut lamps = Lamps::new();
    assert_eq!(lamps.offers(put_aside(1, Some("town"), 3, 3 * DAY_MS)), (5, [5, 0, 4]));
    assert_eq!(lamps.lacks(hold(1, Some("town"), 1)), 0);
    assert_eq!(lamps.lacks(in_hand(1, "town", 1)), 0);
    assert_eq!(lamps.lacks(order(&[(1, 6)])), 5);
    assert_eq!((lamps.item().held(), lamps.item().on_hand()), (3, 12));
    let mut lamps = Lamps(lamps.0.restarted());
    assert_eq!(lamps.offers(Command::ReleaseReservation { id: 1 }), (8, [5, 3, 4]));
}

#[test]
fn only_bound_reservations_outlast_the_policy() {
    let mut lamps = Lamps::new();
    for (place, days) in [(None, 3), (Some("town"), 15)] {
        let outcome = lamps.try_run(put_aside(1, place, 1, days * DAY_MS));
        assert!(matches!(outcome, Outcome::Rejected(Rejection::TtlTooLong { .. })), "{outcome:?}");
    }
    lamps.run(put_aside(1, Some("town"), 1, 1));
    lamps.run(Command::ExtendReservation { id: 1, ttl_ms: 14 * DAY_MS });
}

#[test]
fn van_and_window_can_promise() {
    let mut lamps = Lamps::new();
    assert_eq!(lamps.offers(hold(1, Some("van"), 4)), (8, [5, 3, 0]));
    let window = sheet(1, "town", StockChange::Set(3), Booking::SafetyStock);
    assert_eq!(lamps.offers(Command::BookStock(window)), (5, [5, 3, 0]));
    assert_eq!(lamps.offers(hold(2, Some("town"), 3)), (5, [5, 0, 0]));
}

#[test]
fn order_waits_where_its_unit_was_sold() {
    let mut lamps = Lamps::new();
    lamps.run(collect("town", 2));
    assert_eq!((lamps.run(till_sale("town", 2))[0], lamps.waiting(1)), (4, 1));
    assert_eq!((lamps.run(transfer("main", "town", 1))[0], lamps.waiting(1)), (4, 0));
    lamps.run(ship(1, None));
    assert_eq!(lamps.shelves(), [4, 0, 4]);
}

#[test]
fn newest_promise_loses_first() {
    let mut lamps = Lamps::new();
    for command in [collect("town", 1), put_aside(1, Some("town"), 1, 9), collect("town", 1)] {
        lamps.run(command);
    }
    let missing = |lamps: &Lamps| [lamps.waiting(1), lamps.waiting(2), lamps.short(1)];
    for expected in [[0, 0, 1], [0, 1, 1], [1, 1, 1]] {
        lamps.run(till_sale("town", 1));
        assert_eq!(missing(&lamps), expected);
    }
    for expected in [[0, 1, 1], [0, 0, 1], [0, 0, 0]] {
        lamps.run(transfer("main", "town", 1));
        assert_eq!(missing(&lamps), expected);
    }
}

#[test]
fn short_confirmation_takes_no_other_units() {
    let mut lamps = Lamps::new();
    for units in [2, 1] {
        lamps.run(put_aside(1, Some("town"), units, 9));
    }
    lamps.run(till_sale("town", 1));
    lamps.run(Command::ConfirmReservation { id: 2 });
    assert_eq!((lamps.place_of(2), lamps.waiting(2), lamps.short(1)), (Some("town"), 1, 0));
}

#[test]
fn goods_in_hand_come_from_the_pool() {
    let mut lamps = Lamps::new();
    assert_eq!(lamps.lacks(in_hand(1, "town", 9)), 8);
    assert_eq!(lamps.lacks(in_hand(1, "van", 13)), 12);
    assert_eq!(lamps.offers(in_hand(1, "town", 5)), (3, [3, 0, 4]));
    assert_eq!(lamps.short(1), 0);
    assert_eq!(lamps.offers(in_hand(1, "town", 5)), (3, [3, 0, 4]));
    assert_eq!(lamps.offers(report(1, 1, [5, 5, 0])), (3, [3, 0, 4]));
    assert_eq!(lamps.shelves(), [5, -2, 4]);
}

#[test]
fn plans_leave_bound_units_alone() {
    let mut lamps = Lamps::new();
    for command in [collect("main", 5), collect("town", 2), order(&[(1, 1)])] {
        lamps.run(command);
    }
    assert_eq!(lamps.lacks(transfer("town", "main", 2)), 1);
    assert_eq!(lamps.lacks(ship(3, Some("main"))), 0);
    let write_off = sheet(1, "main", StockChange::Delta(-1), Booking::Units);
    assert_eq!(lamps.lacks(Command::BookStock(write_off)), 0);
    assert!(lamps.refusal(ship(2, Some("van"))).contains("to be collected at town"));
    lamps.run(ship(3, None));
    assert_eq!((lamps.shelves(), lamps.waiting(1), lamps.waiting(2)), ([5, 2, 4], 0, 0));
}

#[test]
fn bound_promise_takes_no_backorder() {
    let mut lamps = Lamps::new();
    let Command::PutItem(put) = channel_orders::put_with_sku(1, 0) else { unreachable!() };
    lamps.run(Command::PutItem(PutItem { stock: None, backorder_limit: Some(9), ..put }));
    assert_eq!(lamps.lacks(collect("town", 4)), 3);
    lamps.run(collect("town", 3));
    lamps.run(order(&[(1, 7)]));
    assert_eq!([lamps.waiting(1), lamps.waiting(2)], [0, 2]);
}

#[test]
fn order_moves_with_its_own_units() {
    let mut lamps = Lamps::new();
    for units in [3, 5] {
        lamps.run(order(&[(1, units)]));
    }
    assert_eq!(lamps.lacks(patch_place(2, Some("town"))), 3);
    assert_eq!(lamps.offers(patch_place(1, Some("town"))), (0, [0, 0, 4]));
    assert_eq!(lamps.offers(patch_place(1, Some("van"))), (3, [3, 3, 1]));
    assert_eq!(lamps.offers(patch_place(1, None)), (0, [0, 0, 4]));
    assert_eq!([lamps.waiting(1), lamps.waiting(2)], [0, 0]);
}

#[test]
fn hold_moves_with_its_own_units() {
    let mut lamps = Lamps::new();
    lamps.run(hold(1, None, 3));
    lamps.run(order(&[(1, 5)]));
    for place in [Some("town"), Some("main"), None] {
        assert_eq!(lamps.offers(hold(1, place, 3)), (0, [0, 0, 4]));
        assert_eq!((lamps.short(1), lamps.waiting(1)), (0, 0));
    }
}

#[test]
fn report_keeps_the_place_of_its_hold() {
    let mut lamps = Lamps::new();
    lamps.run(hold(1, Some("van"), 2));
    assert_eq!(lamps.offers(report(1, 1, [2, 0, 0])), (8, [5, 3, 2]));
    assert!(lamps.refusal(hold(1, Some("town"), 3)).contains("to be collected at van"));
    lamps.run(channel_orders::hold(1, &[(1, [4, 0, 0])].into()));
    assert_eq!(lamps.offers(bound_to(Some("town"), report(1, 2, [4, 0, 0]))), (4, [4, 0, 4]));
    assert_eq!((lamps.waiting(1), lamps.item().held()), (1, 0));
    lamps.run(report(1, 3, [3, 3, 0]));
    assert_eq!(lamps.shelves(), [5, 0, 4]);
}

#[test]
fn till_sells_the_unit_put_aside() {
    let mut lamps = Lamps::new();
    for units in [1, 2] {
        lamps.run(put_aside(1, Some("town"), units, 1));
    }
    assert_eq!(lamps.lacks(for_first(in_hand(1, "town", 2))), 0);
    assert_eq!(lamps.try_run(for_first(in_hand(1, "town", 1))), Outcome::NothingHeld(()));
    let view = lamps.0.view();
    assert!(view.reservation(1).unwrap().expires_ms > view.reservation(2).unwrap().expires_ms);
    lamps.run(for_first(report(1, 1, [1, 1, 0])));
    assert_eq!(lamps.0.view().reservation(1).unwrap().status.order(), Some(1));
    assert_eq!((lamps.shelves(), lamps.short(2)), ([5, 2, 4], 0));
}

fn for_first(call: Command) -> Command {
    with(call, |call| call.reservation = Some(1))
}

/// All 3 lamps in town are put aside, 2 of them under the number 1, for which receipt 1 holds 1.
fn claimed() -> Lamps {
    let mut lamps = Lamps::new();
    for units in [2, 1] {
        lamps.run(put_aside(1, Some("town"), units, 3 * DAY_MS));
    }
    lamps.run(for_first(in_hand(1, "town", 1)));
    lamps
}

#[test]
fn second_receipt_cannot_count_the_same_units() {
    let mut lamps = claimed();
    assert_eq!(lamps.lacks(for_first(in_hand(2, "town", 2))), 0);
    lamps.run(for_first(in_hand(1, "town", 2)));
}

#[test]
fn claimed_units_are_not_given_away() {
    let mut lamps = claimed();
    for command in [Command::ReleaseReservation { id: 1 }, Command::ConfirmReservation { id: 1 }] {
        assert!(lamps.refusal(command).contains("a till is selling"));
    }
}

#[test]
fn claim_refuses_other_order_with_its_reference() {
    let mut lamps = claimed();
    let of_cart = |ms| with(for_first(in_hand(1, "town", 1)), |call| call.created_ms = Some(ms));
    lamps.run(of_cart(1));
    assert_eq!(lamps.try_run(of_cart(2)), Outcome::Rejected(Rejection::ReferenceReused(())));
}

#[test]
fn claim_ends_with_its_hold() {
    let release = |reference| {
        channel_orders::call(reference, ChannelCall::Hold { lines: Vec::new(), ttl_ms: 1 })
    };
    let mut lamps = claimed();
    lamps.run(release(1));
    let short = ChannelCall::Hold { lines: vec![("SKU 1".into(), 2)], ttl_ms: 1 };
    lamps.run(for_first(bound_to(Some("town"), channel_orders::call(2, short))));
    lamps.0.apply(&at(NOW_MS + 1, release(9)));
    lamps.run(for_first(in_hand(3, "town", 2)));
    lamps.run(release(2));
    assert_eq!(lamps.lacks(for_first(in_hand(4, "town", 1))), 0);
}

#[test]
fn report_sells_claimed_unit_and_frees_rest() {
    let mut lamps = claimed();
    lamps.run(report(1, 1, [1, 1, 0]));
    assert_eq!((lamps.shelves(), lamps.short(1), lamps.short(2)), ([5, 2, 4], 0, 0));
    // The hold arrives again, and lacks nothing.
    lamps.run(for_first(in_hand(1, "town", 1)));
    lamps.run(for_first(in_hand(2, "town", 1)));
}

#[test]
fn report_with_own_hold_spares_claimed_units() {
    let mut lamps = claimed();
    lamps.run(transfer("main", "town", 1));
    lamps.run(for_first(in_hand(2, "town", 1)));
    lamps.run(for_first(report(2, 1, [1, 1, 0])));
    let view = lamps.0.view();
    assert_eq!(view.reservation(1).unwrap().lines[0].quantity, 2);
    assert_eq!(view.reservation(3).unwrap().status.order(), Some(1));
}

#[test]
fn till_takes_no_hold_of_another_order() {
    let mut lamps = Lamps::new();
    lamps.run(hold(1, Some("town"), 3));
    assert_eq!(lamps.lacks(with(in_hand(2, "town", 1), |call| call.reservation = Some(1))), 0);
}

#[test]
fn hold_loses_its_long_time_in_the_pool() {
    let mut lamps = Lamps::new();
    let long = ChannelCall::Hold { lines: vec![("SKU 1".into(), 1)], ttl_ms: 9 * DAY_MS };
    lamps.run(bound_to(Some("town"), channel_orders::call(1, long)));
    lamps.run(hold(1, None, 1));
    assert!(lamps.0.state().next_expiry_ms().unwrap() < hour(24) + DAY_MS);
}

/// The lamps need no shipment, like vouchers.
fn vouchers() -> Lamps {
    let mut lamps = Lamps::new();
    let Command::PutItem(mut put) = channel_orders::put_with_sku(1, 0) else { unreachable!() };
    (put.stock, put.flags.requires_shipping) = (None, Some(Some(false)));
    lamps.run(Command::PutItem(put));
    lamps
}

fn late_sale(place: &str, units: u64) -> Command {
    let Command::PlaceOrder(plain) = collect(place, units) else { unreachable!() };
    let (recorded, happened_ms) = (Some(RecordedSale::Promised), Some(hour(10)));
    Command::PlaceOrder(PlaceOrder { recorded, happened_ms, ..plain })
}

#[test]
fn vouchers_leave_and_return_at_their_location() {
    let mut lamps = vouchers();
    lamps.run(collect("van", 2));
    assert_eq!(lamps.shelves(), [5, 3, 2]);
    let cancel = OrderChange::Cancel { refund: RefundAmounts::default(), reason: None };
    lamps.run(Command::ChangeOrder(ChangeOrder::new(1, None, cancel)));
    assert_eq!(lamps.shelves(), [5, 3, 4]);
}

#[test]
fn count_has_seen_late_sale_of_vouchers() {
    let mut lamps = vouchers();
    lamps.count(11, "town", 1);
    lamps.run(late_sale("town", 2));
    assert_eq!((lamps.shelves(), lamps.waiting(1)), ([5, 1, 4], 0));
}

#[test]
fn late_sale_without_shipments_leaves_at_booking() {
    let mut lamps = Lamps(Machine::latest());
    lamps.0.run(channel_orders::put_with_sku(1, 1));
    lamps.count(11, "main", 1);
    lamps.run(late_sale("main", 2));
    assert_eq!((lamps.item().on_hand(), lamps.waiting(1)), (0, 1));
}

#[test]
fn atomic_batch_counts_its_earlier_orders() {
    let refused = |orders: &[(Option<&str>, u64)]| {
        let mut all = batch(&Vec::from_iter(orders.iter().map(|(_, units)| (None, 1, *units))));
        for (one, (place, _)) in all.orders.iter_mut().zip(orders) {
            one.order.pickup_location = place.map(Into::into);
        }
        let outcome = batch_outcome(Lamps::new().try_run(Command::PlaceOrders(all)));
        Vec::from_iter(outcome.refused.iter().map(|one| one.position))
    };
    let (town, van) = (Some("town"), Some("van"));
    assert!(refused(&[(town, 2), (van, 4), (None, 5), (town, 1)]).is_empty());
    assert_eq!(refused(&[(town, 2), (town, 2), (None, 7), (None, 6), (town, 1)]), [1, 2, 4]);
}

#[test]
fn location_with_promises_stays() {
    let mut lamps = Lamps::new();
    assert!(lamps.refusal(collect("port", 1)).contains("no location is named"));
    assert!(lamps.refusal(hold(1, Some("port"), 1)).contains("no location is named"));
    lamps.run(collect("town", 1));
    lamps.run(till_sale("town", 3));
    assert!(lamps.refusal(remove("town")).contains("bound to town (reservations: 0, orders: 1)"));
    let cancel = OrderChange::Cancel { refund: RefundAmounts::default(), reason: None };
    lamps.run(Command::ChangeOrder(ChangeOrder::new(1, None, cancel)));
    lamps.run(remove("town"));
}

#[test]
fn order_outlives_its_location() {
    let mut lamps = Lamps::new();
    lamps.run(collect("town", 2));
    lamps.run(ship(1, None));
    lamps.run(bound_to(Some("town"), report(1, 1, [1, 1, 0])));
    lamps.run(remove("town"));
    let shipment = lamps.0.state().amendment(1).unwrap().shipments[0].index;
    lamps.run(Command::ChangeOrder(ChangeOrder::new(1, None, OrderChange::Unship { shipment })));
    lamps.run(bound_to(Some("town"), report(1, 2, [2, 1, 1])));
    assert_eq!([lamps.place_of(1), lamps.place_of(2)], [None, None]);
    lamps.run(patch_place(2, Some("van")));
    lamps.run(bound_to(Some("town"), report(1, 3, [2, 1, 1])));
    assert_eq!(lamps.place_of(2), Some("van"));
    lamps.run(patch_place(2, None));
    let released = channel_orders::call(1, ChannelCall::Hold { lines: Vec::new(), ttl_ms: 1 });
    assert_eq!(lamps.run(bound_to(Some("town"), released))[0], 5);
}
