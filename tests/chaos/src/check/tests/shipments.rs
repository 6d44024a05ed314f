//! Lost, duplicate and unrequested shipments and payments.

use super::*;

fn payment(order: u64, index: u64, cause: Series, cents: i128) -> Payment {
    Payment { order, index, cause: Some(cause), cents }
}

/// The history of [`history_with_follow_ups`] with `commit_until_shipped`. Order 2 is shipped at
/// index 27 and gets a refund at 28. Then its cancellation is refused, and a refund of order 1.
pub(super) fn history_with_shipments() -> History {
    let mut history = with_replicas(|replica| {
        (replica.items[0].committed, replica.items[1].committed) = (1, 5);
    });
    history.commits = true;
    for (read, committed) in history.reads.iter_mut().zip([2, 0, 2, 2, 4, 2, 2, 5]) {
        read.committed = committed;
    }
    history.follow_ups.extend([
        follow_up(Series::Ship, 8, 2, 100, done(27, Some(2))),
        follow_up(Series::Refund, 9, 2, 102, done(28, Some(2))),
        follow_up(Series::Cancel, 10, 2, 104, ended(29, Status::Shipped)),
        follow_up(Series::Refund, 11, 1, 106, ended(30, Status::Cancelled)),
    ]);
    history.shipments = vec![(2, 27)];
    history.journal = Some(vec![
        payment(1, 10, Series::Buy, 200),
        payment(2, 14, Series::Buy, 100),
        payment(3, 16, Series::Buy, 500),
        payment(4, 20, Series::Buy, 600),
        payment(1, 23, Series::Cancel, -200),
        payment(2, 28, Series::Refund, -1),
    ]);
    history
}

fn failed_after(change: impl FnOnce(&mut History)) -> Vec<&'static str> {
    let mut history = history_with_shipments();
    change(&mut history);
    failed(&history)
}

#[test]
fn wrong_shipments_are_found() {
    let lost = failed_after(|history| history.shipments.clear());
    assert_eq!(lost, [CANCELLED, SHIPPED, COMMITTED]);
    assert_eq!(failed_after(|history| history.shipments.push((2, 27))), [SHIPPED]);
    let unrequested =
        failed_after(|history| history.follow_ups[7].reply = FollowUpReply::NotApplied);
    assert_eq!(unrequested, [SHIPPED]);
}

#[test]
fn shipment_of_cancelled_order_is_found() {
    let failed = failed_after(|history| {
        history.follow_ups.push(follow_up(Series::Ship, 12, 1, 108, done(31, Some(1))));
        history.shipments.push((1, 31));
    });
    assert_eq!(failed, [SHIPPED, COMMITTED]);
}

#[test]
fn wrong_committed_units_are_found() {
    assert_eq!(failed_after(|history| history.reads[0].committed = 0), [STATE]);
    let kept = failed_after(|history| {
        history.replicas.iter_mut().for_each(|replica| replica.items[0].committed = 2);
    });
    assert_eq!(kept, [COMMITTED]);
}

#[test]
fn wrong_journal_is_found() {
    let errors: [fn(&mut Vec<Payment>); 6] = [
        |rows| rows.truncate(5),
        |rows| _ = rows.remove(0),
        |rows| rows.swap(1, 2),
        |rows| rows[4].cents = -199,
        |rows| rows.push(payment(2, 31, Series::Refund, -1)),
        |rows| rows.push(payment(9, 31, Series::Buy, 100)),
    ];
    for error in errors {
        assert_eq!(failed_after(|history| error(history.journal.as_mut().unwrap())), [JOURNAL]);
    }
    // Only a cancelled order may refuse a refund.
    assert_eq!(failed_after(|history| history.follow_ups[10].target = 3), [JOURNAL]);
    // A request without a reply may have a row.
    let unknown = failed_after(|history| history.follow_ups[8].reply = FollowUpReply::Unknown);
    assert_eq!(unknown, [""; 0]);
}
