//! Skipped numbers, and the erasures and revocations that a restore repeats.

use pygmy_storage::{
    model::{
        Command, Fulfillment, Outcome, PersonalFields, PlaceOrder, Reserve, TokenChange, TokenHash,
    },
    persist::{CarryOver, snapshot},
    query::{OrderFilter, OrderListing},
};

use super::{Machine, cancel, journal, keyed, order, plain_order, put, reserve, stock_policy};

const FIELDS: PersonalFields =
    PersonalFields { customer: true, reference: true, metadata: true, reasons: true };

fn order_of(customer: &str) -> Command {
    let customer = Some(customer.to_owned());
    Command::PlaceOrder(PlaceOrder { customer, ..plain_order(&[(1, 1)]) })
}

fn erasure(m: &Machine, customer: &str) -> Command {
    Command::Erase(m.view().plan_erasure(customer, FIELDS, None).unwrap().0)
}

/// The numbers of a listing, read in pages of one order.
fn listed(m: &Machine, listing: &OrderListing) -> Vec<u64> {
    let (mut ids, mut after) = (Vec::new(), None);
    loop {
        let page = m.view().list_orders(listing, after, 1).unwrap();
        ids.extend(page.rows.iter().map(|row| row.order.id));
        after = page.next_after;
        if after.is_none() {
            return ids;
        }
    }
}

fn orders_of(m: &Machine, customer: &str, newest_first: bool) -> Vec<u64> {
    let filter = OrderFilter { customer: Some(customer.to_owned()), ..OrderFilter::default() };
    let mut listing = OrderListing::from(filter);
    listing.newest_first = newest_first;
    listed(m, &listing)
}

#[test]
fn orders_around_skipped_numbers_stay_reachable() {
    let mut m = Machine::latest();
    m.run(put(1, 500, 100));
    m.run(stock_policy(true));
    let skip = |last_order| Command::SkipNumbers { last_order, last_reservation: 70 };
    for (last, id) in [(0, 1), (9, 10), (5, 11), (1_000_000, 1_000_001)] {
        m.run(skip(last));
        assert_eq!(m.run(order_of("ada")), Outcome::Ordered(id));
    }
    let Outcome::Reservation(held) = m.run(reserve(&[(1, 1)], 1000)) else { panic!() };
    assert_eq!(held.id, 71);
    m.run(cancel(&m.view(), 11, Some("why")));
    m.age_orders();
    m = m.restarted();

    assert_eq!(orders_of(&m, "ada", false), [1, 10, 11, 1_000_001]);
    assert_eq!(orders_of(&m, "ada", true), [1_000_001, 11, 10, 1]);
    let open = OrderListing { fulfillment: Some(Fulfillment::Ready), ..OrderListing::default() };
    assert_eq!(listed(&m, &open), [1, 10, 1_000_001]);
    let sales = journal(&m.view(), 0).into_iter().map(|entry| entry.order).take(5);
    assert!(sales.eq([1, 10, 11, 1_000_001, 11]));
    for id in [2, 9, 12, 1_000_000] {
        assert!(m.view().full_order(id).unwrap().is_none(), "order {id}");
    }
    m.run(cancel(&m.view(), 1_000_001, None));
    assert_eq!(m.run(erasure(&m, "ada")), Outcome::Erased { orders: 4, reservations: 0 });
    m.assert_consistent();
    m.checkpoint();
    assert!(m.history.order_chunk(0).unwrap().rows.iter().all(|row| row.customer.is_none()));
    m.install_own_snapshot();
    m.assert_consistent();
    let next = 1_000_002 + m.state().order_count() - 4;
    assert_eq!(m.run(order(&[(1, 1)])), Outcome::Ordered(next));
}

/// Two orders, a reservation under a key, and two tokens.
fn restored() -> Machine {
    let mut m = Machine::latest();
    m.run(put(1, 500, 100));
    m.run(order_of("ada"));
    m.run(order_of("bob"));
    let Command::Reserve(held) = reserve(&[(1, 1)], 60_000) else { unreachable!() };
    let held = Reserve { customer: Some("ada".to_owned()), ..held };
    m.apply(&keyed("cart", 1000, Command::Reserve(held)));
    for name in ["kept", "revoked"] {
        let (name, hash) = (name.to_owned(), TokenHash::of(name));
        let create = TokenChange::Create {
            name,
            scopes: Vec::new(),
            hash,
            ttl_ms: None,
            channel: None,
            location: None,
            link_ttl_ms: None,
        };
        m.run(Command::ChangeToken(create));
    }
    m
}

#[test]
fn later_erasures_and_revocations_are_carried_over() {
    let mut later = restored();
    later.run(order_of("ada"));
    let revoke = Command::ChangeToken(TokenChange::Revoke("revoked".to_owned()));
    let commands = [erasure(&later, "ada"), revoke];
    commands.iter().for_each(|command| drop(later.run(command.clone())));
    later.age_orders();
    let mut backup = Vec::new();
    snapshot::export(&later.view(), &mut backup).unwrap();

    for is_in_log in [true, false] {
        let (mut m, mut carried) = (restored(), CarryOver::default());
        match is_in_log {
            true => commands.iter().for_each(|command| carried.add_command(m.state(), command)),
            false => carried.add_snapshot(m.state(), &mut &backup[..]).unwrap(),
        }
        assert!(carried.revoked().eq(["revoked"]));
        while let Some(erase) = carried.next_erasure(&m.view()).unwrap() {
            m.run(Command::Erase(erase));
        }
        m.assert_consistent();
        assert_eq!((orders_of(&m, "ada", false), orders_of(&m, "bob", false)), (vec![], vec![2]));
        assert_eq!(m.view().reservation(1).unwrap().customer, None);
        let (rest, _) = m.view().plan_erasure("ada", FIELDS, None).unwrap();
        assert!(rest.keys.is_empty(), "the reply under the key is erased");
        // The number of the erased order that this state never had.
        assert_eq!(m.run(order_of("eve")), Outcome::Ordered(3));
        assert_eq!(orders_of(&m, "eve", false), [3]);
    }
}

/// The later snapshot cannot tell whether it was erased first.
#[test]
fn reservation_pruned_within_gap_loses_its_customer() {
    let mut backup = Vec::new();
    snapshot::export(&Machine::latest().view(), &mut backup).unwrap();
    let (mut m, mut carried) = (restored(), CarryOver::default());
    carried.add_snapshot(m.state(), &mut &backup[..]).unwrap();
    while let Some(erase) = carried.next_erasure(&m.view()).unwrap() {
        m.run(Command::Erase(erase));
    }
    m.assert_consistent();
    assert_eq!(m.view().reservation(1).unwrap().customer, None);
    assert_eq!(orders_of(&m, "ada", false), [1]);
}
