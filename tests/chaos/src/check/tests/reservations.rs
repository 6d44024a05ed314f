//! Reservations that are lost, end twice or do not end, and their change events.

use super::*;

#[test]
fn reservation_without_end_is_found() {
    let mut history = with_replicas(|replica| {
        replica.reservations[2].status = Some(Status::Held);
        replica.reservations[2].ended_ms = None;
        replica.items[1].reserved = 2;
    });
    history.reservation_ends.pop();
    history.feeds[0].ends.pop();
    history.follow_ups.remove(3);
    history.reads.pop();
    assert_eq!(failed(&history), [ON_TIME]);
}

#[test]
fn reserved_units_without_reservation_are_found() {
    assert_eq!(failed(&with_replicas(|replica| replica.items[1].reserved = 2)), [BALANCE]);
    let mut history = history_with_follow_ups();
    history.reads.last_mut().unwrap().reserved = 2;
    assert_eq!(failed(&history), [STATE]);
}

#[test]
fn early_and_late_ends_are_found() {
    let early = with_replicas(|replica| replica.reservations[2].ended_ms = Some(2_699));
    assert_eq!(failed(&early), [ON_TIME]);
    let confirmed_late = with_replicas(|replica| replica.reservations[0].ended_ms = Some(2_000));
    assert_eq!(failed(&confirmed_late), [ON_TIME]);
    let too_long = with_replicas(|replica| replica.reservations[0].expires_ms += 1);
    assert_eq!(failed(&too_long), [ON_TIME]);
}

#[test]
fn wrong_log_time_is_found() {
    for offset_ms in [-60_000, 60_000] {
        let history = with_replicas(|replica| {
            let reservation = &mut replica.reservations[0];
            reservation.created_ms += offset_ms;
            reservation.expires_ms += offset_ms;
            reservation.ended_ms = reservation.ended_ms.map(|ended_ms| ended_ms + offset_ms);
        });
        assert_eq!(failed(&history), [LOG_TIME]);
    }
}

#[test]
fn lost_reservation_is_found() {
    let mut history = with_replicas(|replica| {
        replica.reservations.pop();
    });
    history.follow_ups.remove(3);
    history.reads.pop();
    assert_eq!(failed(&history), [EXISTS]);
}

#[test]
fn confirmation_without_exactly_one_order_is_found() {
    let lost = with_replicas(|replica| {
        replica.orders.pop();
    });
    expect_violation(&lost, BECAME_ORDERS);
    let duplicate = with_replicas(|replica| {
        let second = FinalOrder { id: 5, index: 27, ..*replica.orders.last().unwrap() };
        replica.orders.push(second);
    });
    expect_violation(&duplicate, BECAME_ORDERS);
    let changed = with_replicas(|replica| replica.orders[3].lines = lines(2, 2));
    expect_violation(&changed, BECAME_ORDERS);
    for other in [77, 2] {
        // Reservation 77 does not exist, and reservation 2 was released.
        let history = with_replicas(|replica| replica.orders[3].reservation = Some(other));
        expect_violation(&history, BECAME_ORDERS);
    }
}

#[test]
fn end_other_than_confirmed_is_found() {
    // Confirmed to the client as sold, but expired.
    let expired = with_replicas(|replica| replica.reservations[0].status = Some(Status::Expired));
    expect_violation(&expired, ENDED);
    for (position, reply) in [
        (0, done(20, Some(3))),
        (0, done(19, Some(4))),
        (1, done(22, None)),
        (3, ended(25, Status::Released)),
        (3, ended(23, Status::Expired)),
        // Confirmed to the client as released, but expired.
        (6, done(24, None)),
        // The reservation was released, but no other request can have released it.
        (1, FollowUpReply::NotApplied),
    ] {
        let mut history = history_with_follow_ups();
        history.follow_ups[position].reply = reply;
        assert_eq!(failed(&history).first(), Some(&ENDED), "{reply:?}");
    }
}

#[test]
fn wrong_change_history_is_found() {
    let mut missing = history_with_follow_ups();
    missing.reservation_ends.pop();
    expect_violation(&missing, CHANGES);
    let mut duplicate = history_with_follow_ups();
    duplicate.reservation_ends.push(duplicate.reservation_ends[1]);
    assert_eq!(failed(&duplicate), [CHANGES, FEEDS]);
    let mut changed = history_with_follow_ups();
    changed.reservation_ends[2].status = Status::Released;
    assert_eq!(failed(&changed), [CHANGES, FEEDS]);
}

#[test]
fn wrong_feed_events_are_found() {
    let changes: [fn(&mut Vec<ReservationEnd>); 4] = [
        |ends| ends.truncate(2),
        |ends| ends.retain(|end| end.index != 20),
        |ends| ends.push(ends[2]),
        |ends| ends.swap(0, 1),
    ];
    for change in changes {
        let mut history = history_with_follow_ups();
        change(&mut history.feeds[0].ends);
        assert_eq!(failed(&history), [FEEDS]);
    }
    let mut history = history_with_follow_ups();
    history.feeds[0].upto = 23;
    history.feeds[0].ends.pop();
    assert_eq!(failed(&history), [""; 0], "later events were not received yet");
}
