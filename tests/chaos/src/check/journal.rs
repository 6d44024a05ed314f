//! The journal, compared with the orders, the cancellations and the replies to refunds.

use std::collections::BTreeMap;

use super::{
    Check,
    follow_ups::{Action, Outcome},
};
use crate::history::{FinalOrder, History, LogIndex, Payment, Series, Status};

/// The rows of each order are its sale, its refunds of a cent, and its cancellation with the rest.
/// Other checks compare the orders and the cancellations with their replies.
pub(super) fn check(
    history: &History,
    actions: &[Action],
    orders: &[FinalOrder],
    cancelled_at: &BTreeMap<u64, LogIndex>,
) -> Check {
    let mut check = Check::new("the journal has every payment once");
    let Some(journal) = &history.journal else { return check };
    check.expect(journal.is_sorted_by_key(|row| row.index), || "not in log order".to_owned());
    let mut rows: BTreeMap<u64, Vec<Payment>> = BTreeMap::new();
    for row in journal {
        rows.entry(row.order).or_default().push(*row);
    }
    let mut refunds: BTreeMap<u64, Vec<Outcome>> = BTreeMap::new();
    for action in actions.iter().filter(|action| action.key.series == Series::Refund) {
        refunds.entry(action.target).or_default().push(action.outcome);
    }
    for order in orders {
        let rows = rows.remove(&order.id).unwrap_or_default();
        // The check of its scene knows its rows.
        if order.lines.are_of_scene() {
            continue;
        }
        let refunds = refunds.remove(&order.id).unwrap_or_default();
        let cancelled_at = cancelled_at.get(&order.id).copied();
        check.expect(fits(order, &rows, &refunds, cancelled_at), || {
            format!("{order:?}, cancelled at {cancelled_at:?}, refunds {refunds:?}: {rows:?}")
        });
    }
    check.expect(rows.is_empty(), || format!("without an order: {:?}", rows.first_key_value()));
    check
}

fn fits(
    order: &FinalOrder,
    rows: &[Payment],
    refunds: &[Outcome],
    cancelled_at: Option<LogIndex>,
) -> bool {
    let row = |index, cause, cents| Payment { order: order.id, index, cause: Some(cause), cents };
    let found = rows.iter().filter(|row| row.cause == Some(Series::Refund));
    let mut unclaimed: Vec<LogIndex> = found.map(|row| row.index).collect();
    let mut expected = vec![row(order.index, Series::Buy, i128::from(order.total_cents))];
    expected.extend(unclaimed.iter().map(|index| row(*index, Series::Refund, -1)));
    let left: i128 = expected.iter().map(|row| row.cents).sum();
    expected.extend(cancelled_at.map(|index| row(index, Series::Cancel, -left)));
    // The fewest and the most rows of refunds whose index no reply has.
    let (mut least, mut most) = (0, 0);
    for outcome in refunds {
        match *outcome {
            Outcome::Done { index, .. } => match unclaimed.iter().position(|at| *at == index) {
                Some(position) => _ = unclaimed.swap_remove(position),
                None => return false,
            },
            Outcome::Ended { index, status } => {
                if status != Status::Cancelled || cancelled_at.is_none_or(|at| at > index) {
                    return false;
                }
            }
            Outcome::Applied => (least, most) = (least + 1, most + 1),
            Outcome::Unknown => most += 1,
            Outcome::NotApplied => {}
        }
    }
    rows == expected && (least..=most).contains(&unclaimed.len())
}
