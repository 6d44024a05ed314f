//! Correction of a store whose log time is in the future, during the copy of its snapshot.

use std::sync::Arc;

use pygmy_storage::{
    apply::ApplyState,
    disk::{Level, MemoryVolume},
    model::{
        CancelOrder, Cancellation, Command, Item, Order, Outcome, Policy, Reservation,
        ReservationStatus, SourceFilter,
    },
    persist::{snapshot, store},
    query::{OrderFilter, View},
};

use super::{Machine, at, cancel, keyed, order, put, reserve};

const NOW: u64 = 1_800_000_000_000;
const MINUTE: u64 = 60_000;
const HOUR: u64 = 60 * MINUTE;
/// Longer than the retention of idempotency keys, and longer than any date in a shop.
const JUMPS: [u64; 2] = [25 * HOUR, 20 * 365 * 24 * HOUR];
/// With this number of orders some chunks are packed, and the jump after a quarter of them is
/// inside a chunk.
const PACKED: u64 = 6200;

/// A store whose log time jumped ahead of [`NOW`] after a quarter of its orders. The newest rows of
/// its history are only in memory.
fn jumped(ahead_ms: u64, orders: u64) -> Machine {
    let mut m = Machine::memory();
    let opened = NOW - HOUR;
    for id in 1..=40 {
        m.apply(&at(opened, put(id, 500, 1_000_000)));
    }
    m.apply(&at(opened, reserve(&[(2, 1)], 30 * MINUTE)));
    trade(&mut m, 0..orders / 4, opened);
    m.checkpoint();

    let ahead = NOW + ahead_ms;
    m.apply(&at(ahead, put(1, 400, 1_000_000)));
    m.apply(&at(ahead + 1, put(1, 450, 1_000_000)));
    m.apply(&at(ahead + 1, put(99, 100, 10)));
    // Reservation 1 has expired in the jump. 2 is confirmed, 3 released, 4 expired, and 5 held.
    for (key, ttl_ms) in [("two", HOUR), ("three", HOUR), ("four", 5), ("five", 10 * MINUTE)] {
        m.apply(&keyed(key, ahead + 2, reserve(&[(2, 3)], ttl_ms)));
    }
    m.apply(&at(ahead + 3, Command::ConfirmReservation { id: 2 }));
    m.apply(&at(ahead + 4, Command::ReleaseReservation { id: 3 }));
    m.apply(&keyed("order", ahead + 5, order(&[(1, 1)])));
    let cancellation = cancel(&m.view(), m.state().order_count(), None);
    m.apply(&keyed("cancel", ahead + 6, cancellation));
    m.apply(&keyed("item", ahead + 7, put(99, 200, 10)));
    trade(&mut m, orders / 4..orders, ahead + 8);
    m.checkpoint();
    trade(&mut m, orders..orders + 30, ahead + 8 + orders);
    m.assert_consistent();
    m
}

/// Places orders, one in each millisecond, and cancels every other one.
fn trade(m: &mut Machine, orders: std::ops::Range<u64>, from_ms: u64) {
    for (number, stamp_ms) in orders.zip(from_ms..) {
        let (item, units) = (number % 40 + 1, 1);
        let placed = m.apply(&at(stamp_ms, order(&[(item, units)])));
        if let (Outcome::Ordered(order), 0) = (placed.outcome, number % 2) {
            let (lines, placed_index) = (vec![(item, units)], placed.index);
            let cancellation = CancelOrder { order, lines, placed_index, reason: None };
            m.apply(&at(stamp_ms, Command::CancelOrder(cancellation)));
        }
    }
}

fn backup(m: &Machine) -> Vec<u8> {
    let mut backup = Vec::new();
    snapshot::export(&m.view(), &mut backup).unwrap();
    backup
}

/// The store restored from a backup of another one, with corrected times.
fn corrected(m: &Machine) -> Machine {
    let backup = backup(m);
    let (header, correction) = snapshot::verify_times(&mut &backup[..], NOW).unwrap();
    assert_eq!(header.log_time_ms, m.state().log_time_ms());
    let (mut restored, _) = Machine::open(Arc::new(MemoryVolume::new()));
    let (volume, from) = (&*restored.volume, &mut &backup[..]);
    let copied = store::copy_snapshot(volume, from, b"raft", correction.as_ref(), &mut || ());
    let View { state, history } = restored.store.install(copied.unwrap(), &mut || ()).unwrap();
    (restored.apply_state, restored.history) = (ApplyState::new(state), history);
    restored
}

/// The orders that were placed between two times.
fn orders(view: &View, from_ms: Option<u64>, to_ms: Option<u64>) -> Vec<Arc<Order>> {
    let filter = OrderFilter { from_ms, to_ms, ..OrderFilter::default() };
    let (mut after, mut orders) = (None, Vec::new());
    loop {
        let page = view.list_orders(&filter.clone().into(), after, 1000).unwrap();
        orders.extend(page.rows.into_iter().map(|row| row.order));
        match page.next_after {
            Some(next) => after = Some(next),
            None => return orders,
        }
    }
}

#[test]
fn correction_sets_later_times_to_now() {
    for ahead_ms in JUMPS {
        let (jumped, mut m) = {
            let jumped = jumped(ahead_ms, PACKED);
            let corrected = corrected(&jumped);
            (jumped.view(), corrected)
        };
        assert!(jumped.history.index().orders().len() > 3 && jumped.state.hash_ring().count() > 0);
        m.assert_consistent();
        let view = m.view();
        assert_eq!(view.state.log_time_ms(), NOW);
        assert_eq!(view.state.hash_ring().count(), 0);
        let (before, after) = (orders(&jumped, None, None), orders(&view, None, None));
        let expected = before.iter().map(|order| {
            let placed_ms = order.placed_ms.min(NOW);
            Arc::new(Order { placed_ms, ..Order::clone(order) })
        });
        assert!(after.iter().cloned().eq(expected));
        let expected = jumped.cancellations_of(&before).unwrap().into_iter().map(|found| {
            let cancellation = Cancellation::clone(&*found?);
            let at_ms = cancellation.at_ms.min(NOW);
            Some(Arc::new(Cancellation { at_ms, ..cancellation }))
        });
        assert!(view.cancellations_of(&after).unwrap().into_iter().eq(expected));
        for before in jumped.items(None, None, 100).rows {
            let (created_ms, updated_ms) = (before.created_ms.min(NOW), before.updated_ms.min(NOW));
            let expected = Item { created_ms, updated_ms, ..Item::clone(&before) };
            assert_eq!(**view.item(before.id).unwrap(), expected);
        }
        let movements =
            |view: &View| view.ledger((99, &SourceFilter::default()), None, 100).unwrap().rows;
        assert_eq!(movements(&jumped)[0].at_ms, NOW + ahead_ms + 1);
        assert_eq!(movements(&view)[0].at_ms, NOW);

        let prices = view.prices(1).unwrap();
        let spans: Vec<_> = prices.prices.iter().map(|p| (p.price_cents, p.from_ms)).collect();
        assert_eq!(spans, [(500, NOW - HOUR), (400, NOW), (450, NOW)]);
        assert_eq!(prices.lowest_30_days_cents, Some(400));

        let (earlier, later) = after.split_at(usize::try_from(PACKED / 4).unwrap());
        assert!(orders(&view, None, Some(NOW)) == earlier);
        assert!(orders(&view, Some(NOW), None) == later);
        assert_eq!(orders(&view, Some(NOW + 1), None), []);

        // Log time follows the clock again, also after a restart.
        m.apply(&at(NOW + 5, order(&[(1, 1)])));
        m.checkpoint();
        m.assert_consistent();
        let (m, _) = Machine::open(m.volume);
        m.assert_consistent();
        let newest = m.view().order(m.state().order_count()).unwrap();
        assert_eq!(orders(&m.view(), Some(NOW + 5), None), Vec::from_iter(newest));
    }
}

#[test]
fn corrected_keys_have_full_retention() {
    let retention_ms = Policy::default().key_retention_ms;
    for ahead_ms in JUMPS {
        let jumped = jumped(ahead_ms, 0);
        let last_ms = NOW + retention_ms - 1;
        let mut m = corrected(&jumped);
        let again = m.apply(&keyed("order", last_ms, order(&[(1, 1)])));
        assert_eq!((again.replayed, again.outcome), (true, Outcome::Ordered(2)));
        let again = m.apply(&keyed("cancel", last_ms, cancel(&jumped.view(), 2, None)));
        let Outcome::Cancelled(cancellation) = again.outcome else { panic!("{again:?}") };
        assert_eq!((again.replayed, cancellation.at_ms), (true, NOW));
        let again = m.apply(&keyed("item", last_ms, put(99, 200, 10)));
        let Outcome::Item(item) = again.outcome else { panic!("{again:?}") };
        assert_eq!((again.replayed, item.created_ms, item.updated_ms), (true, NOW, NOW));
        let again = m.apply(&keyed("five", last_ms, reserve(&[(2, 3)], 10 * MINUTE)));
        let Outcome::Reservation(reservation) = again.outcome else { panic!("{again:?}") };
        assert_eq!((again.replayed, reservation.created_ms), (true, NOW));
        let after = m.apply(&keyed("order", last_ms + 1, order(&[(1, 1)])));
        assert!(!after.replayed, "{after:?}");
        m.assert_consistent();
    }
}

#[test]
fn corrected_reservations_keep_the_time_left() {
    // The pages of the latest level are compressed.
    for (ahead_ms, level) in
        JUMPS.into_iter().flat_map(|ms| [(ms, Level::FIRST), (ms, Level::LATEST)])
    {
        let mut jumped = jumped(ahead_ms, 0);
        jumped.run(Command::RaiseLevel(level));
        let log_time_ms = jumped.state().log_time_ms();
        let mut m = corrected(&jumped);
        let reservation = |m: &Machine, id| Reservation::clone(m.view().reservation(id).unwrap());
        for id in 1..=4 {
            let before = reservation(&jumped, id);
            let expected = Reservation {
                created_ms: before.created_ms.min(NOW),
                expires_ms: before.expires_ms.min(NOW),
                ended: before.ended.map(|(index, _)| (index, NOW)),
                ..before
            };
            assert_eq!(reservation(&m, id), expected);
        }
        let left_ms = reservation(&jumped, 5).expires_ms - log_time_ms;
        let held = reservation(&m, 5);
        assert_eq!((held.created_ms, held.expires_ms), (NOW, NOW + left_ms));
        m.apply(&at(NOW + left_ms - 1, Command::Tick));
        assert_eq!(reservation(&m, 5).status, ReservationStatus::Held);
        m.apply(&at(NOW + left_ms, Command::Tick));
        assert_eq!(reservation(&m, 5).status, ReservationStatus::Expired);
        m.assert_consistent();
    }
}

#[test]
fn snapshot_without_later_times_is_copied_unchanged() {
    let mut m = Machine::memory();
    m.apply(&at(NOW, put(1, 500, 10)));
    m.apply(&keyed("held", NOW, reserve(&[(1, 1)], HOUR)));
    let backup = backup(&m);
    let (_, correction) = snapshot::verify_times(&mut &backup[..], NOW).unwrap();
    assert_eq!(correction, None);
    let mut copy = Vec::new();
    let raft = m.state().raft();
    snapshot::rewrite(&mut &backup[..], &mut copy, raft, None).unwrap();
    assert!(copy == backup);
    let (_, correction) = snapshot::verify_times(&mut &backup[..], NOW - 1).unwrap();
    assert!(correction.is_some());
}

#[test]
fn correction_of_another_snapshot_is_refused() {
    let mut m = Machine::memory();
    m.apply(&at(NOW + HOUR, put(1, 500, 10)));
    let (_, correction) = snapshot::verify_times(&mut &backup(&m)[..], NOW).unwrap();
    m.apply(&at(NOW + HOUR, order(&[(1, 1)])));
    let (other, mut copy) = (backup(&m), Vec::new());
    let copied = snapshot::rewrite(&mut &other[..], &mut copy, b"", correction.as_ref());
    assert!(copied.unwrap_err().is_damage());
}
