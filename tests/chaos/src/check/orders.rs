//! The orders and reservations at the end of the run, compared with the replies to the clients.

use std::collections::BTreeMap;

use super::{
    Check,
    purchases::{Outcome, Purchase, find},
};
use crate::history::{
    FinalOrder, FinalReservation, InitialItem, ItemId, Key, Lines, LogIndex, Series,
};

/// The common fields of an order and a reservation.
#[derive(Debug, Clone, Copy)]
struct Entry {
    series: Series,
    id: u64,
    index: LogIndex,
    key: Option<Key>,
    lines: Lines,
    total_cents: u64,
}

/// All orders and reservations, except for orders from reservations, which have the same key.
fn entries<'a>(
    orders: &'a [FinalOrder],
    reservations: &'a [FinalReservation],
) -> impl Iterator<Item = Entry> + 'a {
    let orders = orders.iter().filter(|order| order.reservation.is_none()).map(|order| Entry {
        series: Series::Buy,
        id: order.id,
        index: order.index,
        key: order.key,
        lines: order.lines,
        total_cents: order.total_cents,
    });
    let reservations = reservations.iter().map(|reservation| Entry {
        series: Series::Reserve,
        id: reservation.id,
        index: reservation.index,
        key: reservation.key,
        lines: reservation.lines,
        total_cents: reservation.total_cents,
    });
    orders.chain(reservations)
}

/// Every confirmed order and every confirmed reservation exists.
pub(super) fn confirmed_exist(
    purchases: &[Purchase],
    orders: &[FinalOrder],
    reservations: &[FinalReservation],
) -> Check {
    let mut check = Check::new("every confirmed order exists");
    let mut keys: Vec<Key> = entries(orders, reservations)
        .filter_map(|entry| entry.key.filter(|key| key.series == entry.series))
        .collect();
    keys.sort_unstable();
    for purchase in purchases {
        if matches!(purchase.outcome, Outcome::Confirmed { .. } | Outcome::Applied) {
            check.expect(keys.binary_search(&purchase.key).is_ok(), || {
                format!("{} is missing after the reply {:?}", purchase.key, purchase.outcome)
            });
        }
    }
    check
}

/// Two checks: each order and reservation exists once and was not refused, and it has the requested
/// and confirmed contents.
pub(super) fn check(
    purchases: &[Purchase],
    orders: &[FinalOrder],
    reservations: &[FinalReservation],
    items: &[InitialItem],
) -> (Check, Check) {
    let mut once = Check::new("no order exists twice or although it was refused");
    let mut contents = Check::new("every order has the requested and confirmed contents");
    let prices: BTreeMap<ItemId, u64> =
        items.iter().map(|item| (item.id, item.price_cents)).collect();
    let mut keys: Vec<(Key, u64)> =
        entries(orders, reservations).filter_map(|entry| Some((entry.key?, entry.id))).collect();
    keys.sort_unstable();
    for twice in keys.windows(2).filter(|pair| pair[0].0 == pair[1].0) {
        once.violation(|| {
            format!("{} has the numbers {} and {}", twice[0].0, twice[0].1, twice[1].1)
        });
    }
    for entry in entries(orders, reservations) {
        once.examine();
        let Some(key) = entry.key.filter(|key| key.series == entry.series) else {
            once.violation(|| format!("not created by a client: {entry:?}"));
            continue;
        };
        let Some(purchase) = find(purchases, key) else {
            once.violation(|| format!("{key} was never sent: {entry:?}"));
            continue;
        };
        if matches!(purchase.outcome, Outcome::Refused { .. } | Outcome::NotApplied) {
            once.violation(|| format!("{key} was refused ({:?}): {entry:?}", purchase.outcome));
        }
        contents.expect(is_as_requested(&entry, purchase, &prices), || {
            let Purchase { lines, outcome, .. } = purchase;
            format!("{key}: requested {lines:?}, reply {outcome:?}, stored {entry:?}")
        });
    }
    (once, contents)
}

fn is_as_requested(entry: &Entry, purchase: &Purchase, prices: &BTreeMap<ItemId, u64>) -> bool {
    let is_as_confirmed = match purchase.outcome {
        Outcome::Confirmed { order: id, index, total_cents } => {
            (id, index, total_cents) == (entry.id, entry.index, entry.total_cents)
        }
        Outcome::Applied | Outcome::Refused { .. } | Outcome::NotApplied | Outcome::Unknown => true,
    };
    is_as_confirmed
        && entry.lines == purchase.lines
        && total(entry.lines, prices) == Some(entry.total_cents)
}

fn total(lines: Lines, prices: &BTreeMap<ItemId, u64>) -> Option<u64> {
    lines
        .as_slice()
        .iter()
        .map(|line| Some(prices.get(&line.item)? * u64::from(line.quantity)))
        .sum()
}

/// Orders are numbered from 1 without gaps, in log order, and each has its own index. The same
/// holds for reservations.
pub(super) fn numbered(orders: &[FinalOrder], reservations: &[FinalReservation]) -> Check {
    let mut check = Check::new("order numbers have no gaps and follow the log");
    check_numbers(&mut check, "order", orders.iter().map(|order| (order.id, order.index)));
    let reservations = reservations.iter().map(|reservation| (reservation.id, reservation.index));
    check_numbers(&mut check, "reservation", reservations);
    check
}

fn check_numbers(check: &mut Check, kind: &str, entries: impl Iterator<Item = (u64, LogIndex)>) {
    let mut previous = 0;
    for ((id, index), position) in entries.zip(1..) {
        check.expect(id == position && previous < index, || {
            format!("position {position}: {kind} {id} at index {index}, after index {previous}")
        });
        previous = index;
    }
}
