//! Locations: their limit, the sweep of a change, and channel orders that name them.

use pygmy_storage::model::{
    BookStock, Booking, Command, Location, LocationRefusal, Outcome, PlaceOrder, RecordedSale,
    Rejection, SourceFilter, StockChange, StockFact, StockReason,
};
use rand::{RngExt, SeedableRng, seq::SliceRandom};
use rand_chacha::ChaCha8Rng;

use super::{CHUNK_ROWS, Machine, channel_orders, order, plain_order, put, stock_policy};

pub(super) const NAMES: [&str; 3] = ["main", "town", "van"];

pub(super) fn set(name: &str, is_pooled: bool) -> Command {
    let location = Location { is_pooled, ..Location::default() };
    Command::SetLocation { name: name.to_owned(), location: Some(location) }
}

pub(super) fn withhold_found(name: &str) -> Command {
    let mut location = Location::default();
    (location.is_pooled, location.withholds_found) = (name != "van", Some(true));
    Command::SetLocation { name: name.to_owned(), location: Some(location) }
}

/// A store with [`NAMES`]. The van is not pooled.
pub(super) fn with_branches() -> Machine {
    let mut m = Machine::latest();
    for command in [stock_policy(true), set("town", true), set("van", false)] {
        assert_eq!(m.run(command), Outcome::PolicySet);
    }
    m
}

pub(super) fn sheet(item: u64, location: &str, change: StockChange, booking: Booking) -> BookStock {
    let reason = match (&booking, change) {
        (Booking::Transfer { .. }, _) => StockReason::Transfer,
        (_, StockChange::Set(_)) => StockReason::Count,
        _ => StockReason::Correction,
    };
    let mut sheet = BookStock::new(reason, None, StockFact::default());
    sheet.lines.insert((item, Some(location.into())), change);
    sheet.booking = booking;
    sheet
}

pub(super) fn receipt(item: u64, place: &str, units: u64) -> PlaceOrder {
    let (recorded, location) = (Some(RecordedSale::HandedOver), Some(place.to_owned()));
    PlaceOrder { recorded, location, ..plain_order(&[(item, units)]) }
}

/// The units of an item at [`NAMES`].
pub(super) fn shelves(m: &Machine, id: u64) -> [i128; 3] {
    NAMES.map(|name| shelf(m, id, name))
}

/// The units of an item at a location. The ledger of that shelf must add up to them.
pub(super) fn shelf(m: &Machine, id: u64, name: &str) -> i128 {
    let (view, item) = (m.view(), m.state().item(id).unwrap());
    let (mut filter, mut next, mut sum) = (SourceFilter::default(), None, 0);
    filter.location = Some(name.into());
    loop {
        let page = view.ledger((id, &filter), next, 1000).unwrap();
        sum += page.rows.iter().map(|row| i128::from(row.delta)).sum::<i128>();
        next = page.next;
        if next.is_none() {
            break;
        }
    }
    assert!(item.shelves.is_none() || sum == item.units_at(name), "{name}: {sum}, {item:?}");
    item.units_at(name)
}

#[test]
fn locations_have_a_limit() {
    let mut m = with_branches();
    (3..500).for_each(|n| assert_eq!(m.run(set(&n.to_string(), true)), Outcome::PolicySet));
    assert_eq!(m.run(set("more", true)), Outcome::Rejected(LocationRefusal::TooMany.into()));
    assert_eq!(m.run(set("van", true)), Outcome::PolicySet);
}

/// The search reads a few chunks of the item, however many deliveries have that reference.
#[test]
fn reference_of_all_deliveries_is_compared_with_the_newest_of_an_item() {
    let deliver = |item, location| {
        let mut sheet = sheet(item, location, StockChange::Delta(1), Booking::Units);
        (sheet.reason, sheet.reference) = (StockReason::Received, Some("ERP".to_owned()));
        Command::BookStock(sheet)
    };
    let mut m = with_branches();
    let first = [put(1, 100, 0), put(2, 100, 0), deliver(1, "town"), deliver(2, "town")];
    for command in first.into_iter().chain((0..20 * CHUNK_ROWS).map(|_| deliver(2, "main"))) {
        m.run(command);
    }
    let mut m = m.restarted();
    for (item, is_refused) in [(1, true), (2, false)] {
        let Command::BookStock(mut doubted) = deliver(item, "main") else { unreachable!() };
        doubted.fact.new_goods = Some(false);
        let mut command = Command::BookStock(doubted);
        m.view().search_reference(&mut command).unwrap();
        assert_eq!(matches!(m.run(command), Outcome::Rejected(_)), is_refused, "item {item}");
    }
}

#[test]
fn similar_references_are_found_in_packed_chunks() {
    let deliver = |item, reference: &str| {
        let mut sheet = sheet(item, "main", StockChange::Delta(1), Booking::Units);
        (sheet.reason, sheet.reference) = (StockReason::Received, Some(reference.to_owned()));
        sheet.fact.is_unique = true;
        Command::BookStock(sheet)
    };
    let mut m = with_branches();
    for command in [withhold_found("main"), put(1, 100, 0), put(2, 100, 0)] {
        m.run(command);
    }
    let search = |m: &Machine, mut command| {
        m.view().search_reference(&mut command).unwrap();
        command
    };
    // These searches are from before all rows, so `apply` reads them.
    let asked = ["dn7", "d5", "D6"].map(|reference| search(&m, deliver(1, reference)));
    let others = (0..2 * CHUNK_ROWS).map(|number| deliver(2, &format!("X/{number}")));
    for command in [deliver(1, "DN-07"), deliver(1, "D5/town")].into_iter().chain(others) {
        m.run(search(&m, command));
    }
    let mut m = m.restarted();
    let fresh = ["dn7", "d5", "D7"].map(|reference| search(&m, deliver(1, reference)));
    for commands in [asked, fresh] {
        let refused = commands.map(|command| matches!(m.run(command), Outcome::Rejected(_)));
        assert_eq!(refused, [true, true, false]);
    }
}

#[test]
fn sweep_survives_sales_restart_and_maintenance() {
    let mut m = with_branches();
    for id in 1..=300 {
        m.run(put(id, 100, 0));
        m.run(Command::BookStock(sheet(id, "town", StockChange::Delta(2), Booking::Units)));
    }
    m.run(set("town", false));
    assert!(matches!(m.run(order(&[(1, 1)])), Outcome::Rejected(_)));
    assert_eq!(m.run(order(&[(300, 1)])), Outcome::Ordered(1));
    m.run(Command::SetMaintenance(true));
    for next in [Some(257), None] {
        m = m.restarted();
        m.run(Command::Tick);
        m.assert_consistent();
        assert_eq!(m.state().next_swept_item(), next);
    }
    assert_eq!(m.state().item(300).unwrap().waiting, 1);
}

#[test]
fn last_report_decides_all_shelves() {
    for seed in 0..200 {
        let (mut m, mut random) = (with_branches(), ChaCha8Rng::seed_from_u64(seed));
        m.run(channel_orders::put_with_sku(1, 9));
        let (first, sku) = (shelves(&m, 1), m.state().item(1).unwrap().sku.clone().unwrap());
        let (mut reports, mut expected) = (Vec::new(), first);
        for revision in 1..=5 {
            let shipped = NAMES.map(|_| random.random_range(0..3u8));
            let mut restocked = shipped.map(|most| random.random_range(0..=most));
            restocked.shuffle(&mut random);
            let [out, back] = [shipped, restocked].map(|all| all.iter().sum::<u8>().into());
            let lines = [(1, [out + random.random_range(1..3u64), out, back])];
            let mut report = channel_orders::report(1, revision, &lines.into(), false);
            let Command::ChannelOrder(request) = &mut report else { unreachable!() };
            for (at, name) in NAMES.into_iter().enumerate() {
                let gone = i32::from(shipped[at]) - i32::from(restocked[at]);
                request.gone.entry(sku.to_string()).or_default().insert(name.into(), gone);
                expected[at] = first[at] - i128::from(gone);
            }
            reports.extend(vec![report; random.random_range(usize::from(revision == 5)..3)]);
        }
        reports.shuffle(&mut random);
        for mut report in reports {
            m.view().search_reference(&mut report).unwrap();
            assert!(matches!(m.run(report), Outcome::Amended(1) | Outcome::ReportIgnored(1)));
        }
        assert_eq!(shelves(&m, 1), expected, "seed {seed}");
        m.assert_consistent();
    }
}

#[test]
fn equal_receipt_elsewhere_is_another_sale() {
    let mut m = with_branches();
    m.run(put(1, 100, 5));
    let [_, same, other] = ["main", "main", "town"].map(|name| {
        let mut sale = receipt(1, name, 1);
        sale.unique = Some(Default::default());
        m.run(Command::PlaceOrder(sale))
    });
    assert_eq!(same, Outcome::Rejected(Rejection::ReferenceTaken { order: 1 }));
    assert_eq!(other, Outcome::Rejected(Rejection::ReferenceReused(())));
}

#[test]
fn token_tells_undated_receipts_apart() {
    let refusals = [None, Some(1)].map(|happened_ms| {
        let mut m = with_branches();
        m.run(put(1, 100, 5));
        let [_, second] = ["main", "town"].map(|name| {
            let mut sale = PlaceOrder { happened_ms, ..receipt(1, name, 1) };
            (sale.location, sale.unique) = (None, Some(Default::default()));
            let mut proposal = super::at(2, Command::PlaceOrder(sale));
            proposal.author.location = Some(name.into());
            m.apply(&proposal).outcome
        });
        second
    });
    let expected = [Rejection::ReferenceReused(()), Rejection::ReferenceTaken { order: 1 }];
    assert_eq!(refusals, expected.map(Outcome::Rejected));
}
