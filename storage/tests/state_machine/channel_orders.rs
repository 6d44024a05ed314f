//! Reports of channel orders: the stock follows from the last one alone.

use std::collections::BTreeMap;

use proptest::prelude::*;
use pygmy_storage::{
    model::{ChannelCall, ChannelOrder, Command, Outcome, PersonalFields, PutItem, ReportedUnits},
    query::OrderFilter,
};

use super::{Machine, order, put, reserve, stock_policy};

const ITEMS: u64 = 3;

/// Quantity, shipped and restocked units of some items.
type Lines = BTreeMap<u64, [u64; 3]>;

pub(super) fn call(reference: u64, call: ChannelCall) -> Command {
    Command::ChannelOrder(ChannelOrder::new(format!("shop:{reference}"), call))
}

pub(super) fn report(reference: u64, revision: u64, lines: &Lines, is_baseline: bool) -> Command {
    let lines = lines.iter().map(|(item, &[quantity, shipped, restocked])| {
        (format!("SKU {item}"), ReportedUnits::new(quantity, shipped, restocked))
    });
    call(reference, ChannelCall::Report { revision, lines: lines.collect(), is_baseline })
}

pub(super) fn hold(reference: u64, lines: &Lines) -> Command {
    let lines = lines.iter().map(|(item, [quantity, ..])| (format!("SKU {item}"), *quantity));
    call(reference, ChannelCall::Hold { lines: lines.collect(), ttl_ms: 200 })
}

pub(super) fn put_with_sku(item: u64, units: u64) -> Command {
    let Command::PutItem(put) = put(item, 100, units) else { unreachable!() };
    Command::PutItem(PutItem { sku: Some(format!("SKU {item}")), ..put })
}

/// Each item has these units, and two more for an order and a reservation.
fn stocked(units: u64) -> Machine {
    let mut m = Machine::latest();
    m.run(stock_policy(true));
    for item in 1..=ITEMS {
        m.run(put_with_sku(item, units + 2));
        m.run(order(&[(item, 1)]));
        m.run(reserve(&[(item, 1)], 500));
    }
    m
}

fn book(m: &mut Machine, mut command: Command) -> u64 {
    m.view().search_reference(&mut command).unwrap();
    match m.run(command) {
        Outcome::Amended(order) | Outcome::ReportIgnored(order) => order,
        other => panic!("{other:?}"),
    }
}

/// On hand, committed and available.
fn stock(m: &Machine, item: u64) -> [u64; 3] {
    let item = m.state().item(item).unwrap();
    [item.on_hand(), item.committed(), item.available()]
}

/// One SKU is unknown.
fn lines() -> impl Strategy<Value = Lines> {
    let units = (0..4u64, 0..4u64, 0..3u64)
        .prop_map(|(open, gone, back)| [open + gone + back, gone + back, back]);
    prop::collection::btree_map(1..=ITEMS + 1, units, 0..4)
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 300,
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    /// Three orders have six states each, and the first order has a baseline. Any of the reports
    /// arrive, in any sequence and number, and holds between them.
    #[test]
    fn repeated_reordered_and_lost_reports_converge(
        units in 0..16u64,
        baseline in lines(),
        states in prop::collection::vec(lines(), 18),
        arrivals in prop::collection::vec(0..24usize, 0..40)
            .prop_map(|some| [some, vec![15, 16, 17]].concat())
            .prop_shuffle(),
    ) {
        let mut m = stocked(units);
        // These reports replace all goods of an order, which needs its time of creation.
        let created = |mut call: Command| {
            let Command::ChannelOrder(request) = &mut call else { unreachable!() };
            request.created_ms = Some(1);
            call
        };
        book(&mut m, created(report(0, 1, &baseline, true)));
        for at in arrivals {
            let (reference, revision) = (at as u64 % 3, at as u64 + 2);
            if let Some(state) = states.get(at) {
                book(&mut m, created(report(reference, revision, state, false)));
            } else {
                m.run(created(hold(reference, &states[at % 18])));
            }
        }
        m.assert_consistent();
        for reference in 0..3 {
            m.run(created(hold(reference, &Lines::new())));
        }
        for item in 1..=ITEMS {
            let [_, shipped, restocked] = baseline.get(&item).copied().unwrap_or_default();
            let (shelf, mut gone, mut open) = (units + 2 + shipped - restocked, 0, 1);
            let last = states[15..].iter().filter_map(|state| state.get(&item));
            for [quantity, shipped, restocked] in last {
                gone += shipped - restocked;
                open += quantity - shipped;
            }
            let (on_hand, unbooked) = (shelf.saturating_sub(gone), gone.saturating_sub(shelf));
            let expected = [on_hand, open + unbooked, on_hand.saturating_sub(open + 1)];
            prop_assert_eq!(stock(&m, item), expected);
        }
    }
}

#[test]
fn revision_outlives_erasure_age_and_restart() {
    let mut m = stocked(8);
    let (sold, shipped) = (Lines::from([(1, [3, 0, 0])]), Lines::from([(1, [2, 2, 0])]));
    let id = book(&mut m, report(7, 2, &shipped, false));
    let fields = PersonalFields { customer: true, reference: true, metadata: true, reasons: true };
    let row = m.view().full_order(id).unwrap().unwrap();
    m.run(Command::Erase(m.view().plan_order_erasure(&row, fields).unwrap()));
    m.run(stock_policy(false));
    m.age_orders();
    let mut m = m.restarted();
    assert!(m.state().amendment(id).is_none(), "it is cold");
    let filter = OrderFilter { item: Some(1), ..OrderFilter::default() };
    let found = m.view().list_orders(&filter.clone().into(), None, 10).unwrap().rows;
    assert_eq!(Vec::from_iter(found.iter().map(|row| row.order.id)), [1, id]);

    assert_eq!(book(&mut m, report(7, 1, &sold, false)), id);
    assert_eq!(stock(&m, 1), [8, 1, 6]);
    book(&mut m, report(7, 3, &sold, false));
    assert_eq!(stock(&m, 1), [10, 4, 5]);
    m.restarted().assert_consistent();
}

#[test]
fn concurrent_first_reports_make_one_order() {
    let mut m = stocked(8);
    let mut slow = report(7, 2, &[(1, [2, 0, 0])].into(), false);
    m.view().search_reference(&mut slow).unwrap();
    let id = book(&mut m, report(7, 1, &[(1, [1, 0, 0])].into(), false));
    assert_eq!((m.run(slow), stock(&m, 1)), (Outcome::Amended(id), [10, 3, 6]));
}

#[test]
fn endless_reports_keep_the_order_small() {
    let mut m = stocked(0);
    let mut id = 0;
    for revision in 1..=300 {
        id = book(&mut m, report(7, revision, &[(1, [revision, revision % 2, 0])].into(), false));
    }
    assert!(m.state().amendment(id).unwrap().open.len() <= 5);
    m.assert_consistent();
}
