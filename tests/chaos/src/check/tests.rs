//! A correct history passes all checks, and the check of each rule finds errors that break it.

mod cancellations;
mod orders;
mod reads;
mod replicas;
mod reservations;
mod scenes;
mod shipments;
mod stock;

use pygmy_client::api::{HashAt, VerificationReport};

use super::check;
use crate::history::{
    Attempt, BuyReply, Feed, FinalItem, FinalOrder, FinalReservation, FollowUp, FollowUpReply,
    Found, History, InitialItem, Key, Level, Line, Lines, LogTimeMs, Moment, Movement,
    MovementKind, NodeIndex, OrderRead, Payment, Read, Replica, ReservationEnd, Series, Span,
    Status, StockChange, StockOutcome,
};

// The names of the checks.
const EXISTS: &str = "every confirmed order exists";
const ONCE: &str = "no order exists twice or although it was refused";
const CONTENTS: &str = "every order has the requested and confirmed contents";
const NUMBERS: &str = "order numbers have no gaps and follow the log";
const SAME_RESULT: &str = "every attempt with a key returns the same result";
const CANCELLED: &str = "an order is cancelled once, and only on request";
const SHIPPED: &str = "an order is shipped once, on request, and never also cancelled";
const COMMITTED: &str = "per item: committed = sold - shipped - cancelled";
const JOURNAL: &str = "the journal has every payment once";
const ENDED: &str = "a reservation ends once, as confirmed to the client";
const MISSING: &str = "only missing orders and reservations are reported as missing";
const BECAME_ORDERS: &str = "only confirmed reservations become an order, each of them one";
const ON_TIME: &str = "reservations expire on time";
const LOG_TIME: &str = "log time is right while a minority of the clocks is wrong";
const CHANGES: &str = "the change history has every end of a reservation once";
const FEEDS: &str = "change feeds deliver every end of a reservation once";
const NEGATIVE: &str = "stock and available units are never negative";
const BALANCE: &str = "per item: received = available + reserved + sold + written off";
const LEDGER: &str = "the ledgers have every sale, return and change of stock once";
const SAME_CONTENTS: &str = "all replicas have the same orders, reservations and items";
const SAME_HASH: &str = "all replicas pass verification and have the same state hash";
const STATE: &str = "every reply shows the state at its index";
const REFUSALS: &str = "every refusal fits the stock at its index";
const FOUND: &str = "every node returns the confirmed orders";
const REAL_TIME: &str = "linearizable: no reply is older than an earlier one";
const MONOTONIC: &str = "no node returns an older state than before";
const INTERFACE: &str = "every reply follows the rules of the interface";

/// The names of the checks with violations.
fn failed(history: &History) -> Vec<&'static str> {
    check(history).into_iter().filter(|check| check.violations > 0).map(|c| c.name).collect()
}

#[track_caller]
fn expect_violation(history: &History, of: &'static str) {
    let failed = failed(history);
    assert!(failed.contains(&of), "no violation of {of:?}, only of {failed:?}");
}

fn key(series: Series, number: u32) -> Key {
    Key { series, client: 1, number }
}

fn lines(item: u32, quantity: u32) -> Lines {
    Lines::from_slice(&[Line { item, quantity }]).unwrap()
}

/// A time span in milliseconds.
fn span(start: u64, end: u64) -> Span {
    Span { start: Moment(start * 1_000_000), end: Moment(end * 1_000_000) }
}

fn attempt(number: u32, lines: Lines, node: usize, span: Span, reply: BuyReply) -> Attempt {
    Attempt { key: key(Series::Buy, number), lines, node: NodeIndex::new(node), span, reply }
}

fn sold(order: u64, index: u64, total_cents: u64) -> BuyReply {
    BuyReply::Confirmed { order, index, total_cents, replayed: false }
}

/// A read of item 1.
fn read(level: Level, node: usize, span: Span, index: u64, stock: u64, version: u64) -> Read {
    let node = NodeIndex::new(node);
    Read { client: 9, node, level, item: 1, span, index, stock, reserved: 0, committed: 0, version }
}

fn orders() -> Vec<FinalOrder> {
    let order = |id, index, number, lines, total_cents| FinalOrder {
        id,
        index,
        key: Some(key(Series::Buy, number)),
        reservation: None,
        cancelled: false,
        lines,
        total_cents,
    };
    let two = Lines::from_slice(&[Line { item: 1, quantity: 1 }, Line { item: 2, quantity: 2 }]);
    vec![
        order(1, 10, 1, lines(1, 2), 200),
        order(2, 14, 4, lines(1, 1), 100),
        order(3, 16, 5, two.unwrap(), 500),
    ]
}

fn movement(item: u32, delta: i64, kind: MovementKind, index: u64) -> Movement {
    Movement { item, delta, kind, index }
}

fn movements() -> Vec<Movement> {
    vec![
        movement(1, 3, MovementKind::Stock, 3),
        movement(2, 10, MovementKind::Stock, 4),
        movement(1, -2, MovementKind::Sold(1), 10),
        movement(1, 4, MovementKind::Stock, 12),
        movement(1, -1, MovementKind::Sold(2), 14),
        movement(1, -1, MovementKind::Sold(3), 16),
        movement(2, -2, MovementKind::Sold(3), 16),
    ]
}

fn replica(name: &str, index: u64) -> Replica {
    let hash = |index| HashAt { index, hash: format!("hash-{index}") };
    Replica {
        name: name.to_owned(),
        orders: orders(),
        items: vec![
            FinalItem { id: 1, stock: 3, reserved: 0, committed: 0 },
            FinalItem { id: 2, stock: 8, reserved: 0, committed: 0 },
        ],
        reservations: Vec::new(),
        verification: Ok({
            let mut report = VerificationReport::default();
            report.node = name.to_owned();
            report.index = index;
            report.ok = true;
            report.state_hash = format!("hash-{index}");
            report.hash_ring = vec![hash(10), hash(16)];
            report
        }),
    }
}

/// A correct history. The stock of item 1 is 3 at index 3, 1 at 10, 5 at 12, 4 at 14 and 3 at 16. A
/// purchase was refused at 11, and the client of the sale at 14 got no reply.
fn history() -> History {
    let (first, third) = (orders()[0], orders()[2]);
    let replay = BuyReply::Confirmed { order: 1, index: 10, total_cents: 200, replayed: true };
    let refusal =
        BuyReply::Refused { index: 11, item: 1, requested: 2, available: 1, replayed: false };
    History {
        items: vec![
            InitialItem { id: 1, stock: 3, price_cents: 100, index: 3 },
            InitialItem { id: 2, stock: 10, price_cents: 200, index: 4 },
        ],
        attempts: vec![
            attempt(1, first.lines, 0, span(10, 20), BuyReply::Unknown),
            attempt(1, first.lines, 1, span(21, 25), sold(1, 10, 200)),
            attempt(1, first.lines, 2, span(26, 28), replay),
            attempt(2, lines(1, 2), 1, span(30, 34), refusal),
            attempt(3, lines(1, 1), 1, span(40, 41), BuyReply::NotApplied),
            attempt(4, lines(1, 1), 0, span(50, 60), BuyReply::Unknown),
            attempt(5, third.lines, 2, span(61, 66), sold(3, 16, 500)),
        ],
        stock_changes: vec![StockChange {
            number: 1,
            item: 1,
            delta: 4,
            span: span(36, 44),
            outcome: StockOutcome::Applied { index: 12, stock: 5 },
        }],
        reads: vec![
            read(Level::Linearizable, 1, span(29, 30), 10, 1, 10),
            read(Level::Stale, 2, span(31, 32), 9, 3, 3),
            read(Level::Session(12), 1, span(45, 46), 13, 5, 12),
            read(Level::Stale, 2, span(47, 48), 10, 1, 10),
            read(Level::Linearizable, 0, span(67, 68), 16, 3, 16),
        ],
        order_reads: vec![OrderRead {
            order: 1,
            key: key(Series::Buy, 1),
            node: NodeIndex::new(2),
            span: span(29, 31),
            index: 10,
            found: Found::Same,
            cancelled: false,
        }],
        movements: movements(),
        replicas: vec![replica("node1", 17), replica("node2", 17), replica("node3", 18)],
        ..History::default()
    }
}

fn follow_up(series: Series, number: u32, target: u64, at: u64, reply: FollowUpReply) -> FollowUp {
    let (key, node) = (key(series, number), NodeIndex::new(0));
    FollowUp { key, target, node, span: span(at, at + 1), reply }
}

fn done(index: u64, order: Option<u64>) -> FollowUpReply {
    FollowUpReply::Done { index, order, replayed: false }
}

fn ended(index: u64, status: Status) -> FollowUpReply {
    FollowUpReply::Ended { index, status, replayed: false }
}

/// A reservation of item 2, whose key has the same number.
fn reservation(
    id: u32,
    index: u64,
    quantity: u32,
    status: Status,
    (created_ms, ended_ms): (LogTimeMs, LogTimeMs),
) -> FinalReservation {
    FinalReservation {
        id: u64::from(id),
        index,
        key: Some(key(Series::Reserve, id)),
        lines: lines(2, quantity),
        total_cents: u64::from(quantity) * 200,
        status: Some(status),
        order: None,
        created_ms,
        expires_ms: created_ms + [1_000, 2_000, 4_000][id as usize % 3],
        ended_ms: Some(ended_ms),
    }
}

/// The history of [`history`] with later follow-ups. Of item 2, three units are reserved at index
/// 18 and become order 4 at 20, one is reserved at 19 and released at 21, and two are reserved at
/// 22 and expire at 24. Order 1 is cancelled at 23.
fn history_with_follow_ups() -> History {
    let mut history = History { started_ms: Some(0), ..history() };
    let confirmed =
        FinalReservation { order: Some(4), ..reservation(1, 18, 3, Status::Confirmed, (0, 1_500)) };
    let reservations = vec![
        confirmed,
        reservation(2, 19, 1, Status::Released, (0, 1_600)),
        reservation(3, 22, 2, Status::Expired, (1_700, 2_700)),
    ];
    for (reservation, at) in reservations.iter().zip([72, 74, 83]) {
        let FinalReservation { id, index, lines, total_cents, .. } = *reservation;
        let reply = sold(id, index, total_cents);
        let key = reservation.key.unwrap();
        history.attempts.push(Attempt { key, ..attempt(1, lines, 0, span(at, at + 1), reply) });
    }
    history.follow_ups = vec![
        follow_up(Series::Confirm, 1, 1, 80, done(20, Some(4))),
        follow_up(Series::Release, 2, 2, 82, done(21, None)),
        follow_up(Series::Cancel, 3, 1, 84, done(23, Some(1))),
        follow_up(Series::Confirm, 4, 3, 86, ended(25, Status::Expired)),
        follow_up(Series::Cancel, 5, 1, 88, ended(26, Status::Cancelled)),
        follow_up(Series::Cancel, 6, 99, 90, FollowUpReply::Missing { index: 26 }),
        follow_up(Series::Release, 7, 3, 91, FollowUpReply::NotApplied),
    ];
    let end = |reservation, index, status| ReservationEnd { reservation, index, status };
    history.reservation_ends = vec![
        end(1, 20, Status::Confirmed),
        end(2, 21, Status::Released),
        end(3, 24, Status::Expired),
    ];
    history.feeds = vec![Feed { after: 5, upto: 24, ends: history.reservation_ends.clone() }];
    history.movements.extend([
        movement(2, -3, MovementKind::Sold(4), 20),
        movement(1, 2, MovementKind::Cancelled(1), 23),
    ]);
    history.reads.extend([
        Read { item: 2, reserved: 4, ..read(Level::Linearizable, 0, span(79, 79), 19, 8, 19) },
        read(Level::Linearizable, 0, span(95, 96), 26, 5, 23),
        Read { item: 2, ..read(Level::Linearizable, 0, span(95, 96), 26, 5, 24) },
    ]);
    history.order_reads.push(OrderRead {
        span: span(92, 93),
        index: 26,
        cancelled: true,
        ..history.order_reads[0]
    });
    for replica in &mut history.replicas {
        replica.orders[0].cancelled = true;
        replica.orders.push(FinalOrder {
            id: 4,
            index: 20,
            key: confirmed.key,
            reservation: Some(1),
            cancelled: false,
            lines: confirmed.lines,
            total_cents: 600,
        });
        replica.reservations = reservations.clone();
        replica.items[0].stock = 5;
        replica.items[1].stock = 5;
    }
    history
}

/// [`history_with_follow_ups`] with the same error on all replicas.
fn with_replicas(change: impl Fn(&mut Replica)) -> History {
    let mut history = history_with_follow_ups();
    history.replicas.iter_mut().for_each(change);
    history
}

#[test]
fn correct_history_passes_all_checks() {
    assert_eq!(failed(&history()), [""; 0]);
    assert_eq!(failed(&history_with_follow_ups()), [""; 0]);
    for check in check(&shipments::history_with_shipments()) {
        assert_eq!(check.violations, 0, "{check:?}");
        assert!(check.examined > 0 || check.name == INTERFACE, "{check:?}");
    }
}

#[test]
fn violation_of_the_interface_is_reported() {
    let mut history = history();
    history.violations.add("error that is not a problem document", || "500".to_owned());
    assert_eq!(failed(&history), [INTERFACE]);
}
