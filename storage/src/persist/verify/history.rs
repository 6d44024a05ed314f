//! Checks that read the whole history: changes, cancellations, orders and ledger rows.

use std::sync::Arc;

use super::{
    Derived, ReportedChanges, amendments::OrderChecks, charged_total_of, each_row,
    is_of_current_item, total_of,
};
use crate::{
    Error, Result,
    model::{Change, ChangeAction, ChangeKind, ChangeRow, Event, Hashed, LedgerRow, StockReason},
    packed::{CHUNK_ROWS, Chunk, Indexed, Summaries},
    persist::references,
    query::View,
    state::{Check, Findings},
};

pub(super) fn check_changes(view: &View, derived: &mut Derived) -> Result<Check> {
    let mut findings = Findings::default();
    let log = &view.state.changes;
    let (mut count, mut index) = (0, log.complete_after());
    let mut sums: Vec<u128> = Vec::new();
    let mut add = |change: &ChangeRow| {
        findings.expect(change.index >= index, || format!("{change:?} is out of order"));
        index = change.index;
        let hash = change.hash();
        derived.hash.changes = derived.hash.changes.wrapping_add(hash);
        match sums.last_mut() {
            Some(sum) if count % CHUNK_ROWS != 0 => *sum = sum.wrapping_add(hash),
            Some(_) | None => sums.push(hash),
        }
        count += 1;
        // Some changes of the index `complete_after` may have been pruned.
        if change.index > log.complete_after() {
            derived.changes.add(change);
        }
    };
    for number in log.first_chunk()..log.rows().base() / CHUNK_ROWS {
        let chunk = view.history.change_rows(number)?;
        let chunk = chunk.ok_or(Error::Gone { what: "the change history" })?;
        chunk.rows.iter().for_each(&mut add);
    }
    log.rows().from(0).for_each(&mut add);
    findings.expect(count == log.count(), || {
        format!("{count} changes found, {} expected", log.count())
    });
    findings.expect(log.has_sums(&sums), || "the sums over the chunks are wrong".to_owned());
    Ok(findings.into_check("changes: in order, sums", format!("{count} changes")))
}

impl ReportedChanges {
    fn add(&mut self, change: &Change) {
        match (change.kind, change.action) {
            (ChangeKind::Item, _) => {
                self.items.insert(change.id, *change);
            }
            (ChangeKind::Order, ChangeAction::Cancelled) => {
                self.cancelled.insert(change.id, change.index);
            }
            (ChangeKind::Order, ChangeAction::Changed)
                if !matches!(change.event, Some(Event::Imported | Event::Credited)) =>
            {
                self.amended.insert(change.id, change.index);
            }
            (ChangeKind::Order, _) => self.placed.push((change.id, change.index)),
            (ChangeKind::Reservation, _) => {
                self.reservations.insert(change.id, *change);
            }
            (ChangeKind::Policy, _) => {}
        }
    }
}

pub(super) fn check_cancellations(view: &View, derived: &mut Derived) -> Result<Check> {
    let mut findings = Findings::default();
    let state = &view.state;
    let complete_after = state.changes.complete_after();
    let (mut rows, mut index) = (0, 0);
    let read = |number| view.cancelled_chunk(number);
    each_row(state.orders.cancellations(), read, |cancellation| {
        let order = cancellation.order;
        findings.expect(cancellation.index >= index, || {
            format!("the cancellation of order {order} is out of order")
        });
        index = cancellation.index;
        findings.expect(state.orders.cancelled().get(&order) == Some(&rows), || {
            format!("the cancellation of order {order} is in row {rows}, but indexed elsewhere")
        });
        let reported = derived.changes.cancelled.remove(&order);
        let is_reported = index > complete_after && cancellation.imported_ms.is_none();
        let expected = is_reported.then_some(index);
        findings.expect(reported == expected, || {
            format!("order {order} was cancelled at {index}, the change history has {reported:?}")
        });
        let twice = derived.cancellations.insert(order, cancellation.clone()).is_some();
        findings.expect(!twice, || format!("order {order} is cancelled twice"));
        derived.hash.cancellations = derived.hash.cancellations.wrapping_add(cancellation.hash());
        rows += 1;
        Ok(())
    })?;
    findings.expect(rows == state.orders.cancellations().next(), || {
        format!("{rows} cancellations found, {} expected", state.orders.cancellations().next())
    });
    findings.expect(rows == state.orders.cancelled().len() as u64, || {
        format!("{rows} cancellations found, {} indexed", state.orders.cancelled().len())
    });
    for order in derived.changes.cancelled.keys() {
        findings.expect(false, || {
            format!("only the change history has a cancellation of order {order}")
        });
    }
    Ok(findings.into_check("cancellations", format!("{rows} orders")))
}

pub(super) fn check_orders(
    view: &View,
    derived: &mut Derived,
    amended: &mut OrderChecks<'_>,
    summary_findings: &mut Findings,
) -> Result<Check> {
    let mut findings = Findings::default();
    let state = &view.state;
    let complete_after = state.changes.complete_after();
    let mut reported = std::mem::take(&mut derived.changes.placed).into_iter();
    let (mut expected, mut index) = (0, 0);
    let summaries = view.history.index().orders();
    let hashed_chunks = references::stored_chunks(&view.history, state)?;
    each_row(
        state.orders.sales(),
        |number| {
            let chunk = view.order_chunk(number)?;
            // A summary is replaced after its chunk.
            let is_exact = !state.orders.has_erased(number);
            check_summary(&chunk, &summaries, is_exact, summary_findings);
            let is_right =
                number >= hashed_chunks || references::are_of(&view.history, &chunk, is_exact)?;
            summary_findings
                .expect(is_right, || format!("the references of chunk {number} are wrong"));
            Ok(chunk)
        },
        |order| {
            let (id, number) = (order.id, state.orders.numbers().of_row(expected));
            expected += 1;
            findings.expect(id == number, || format!("order {id} is in row {expected}"));
            findings.expect(order.index >= index, || format!("order {id} is out of order"));
            index = order.index;
            derived.credits.extend(order.credit.as_ref().map(|_| id));
            let total = total_of(&order.lines);
            for line in &order.lines {
                findings.expect(line.quantity > 0, || format!("order {id} has an empty line"));
                if line.is_untracked {
                    continue;
                }
                let tally = derived.tallies.entry(line.item).or_default();
                tally.left -= i128::from(line.quantity);
                if is_of_current_item(view, line.item, index) {
                    tally.sold += i128::from(line.quantity);
                }
            }
            findings.expect(total == u128::from(order.total_cents), || {
                format!(
                    "order {id} has the total {}, its lines add up to {total}",
                    order.total_cents
                )
            });
            if let Some(charged) = &order.charged {
                let total = charged_total_of(&order.lines, charged);
                findings.expect(total == Some(u128::from(charged.total_cents)), || {
                    format!("the amounts of order {id} add up to {total:?}: {charged:?}")
                });
            }
            if index > complete_after {
                let reported = reported.next();
                findings.expect(reported == Some((id, index)), || {
                    format!("order {id} was placed at {index}, the change history has {reported:?}")
                });
            }
            if let Some(reservation) = order.reservation {
                let is_first = derived.confirmed.insert(reservation);
                findings.expect(is_first, || format!("reservation {reservation} was sold twice"));
                if state.holds.all().contains_key(&reservation) {
                    derived.sold_as.insert(reservation, order.clone());
                }
            }
            derived.hash.orders = derived.hash.orders.wrapping_add(order.hash());
            amended.check(order, derived)
        },
    )?;
    findings.expect(expected == state.order_count(), || {
        format!("{expected} orders found, {} expected", state.order_count())
    });
    findings
        .expect(reported.next().is_none(), || "the change history has further orders".to_owned());
    for order in derived.cancellations.keys() {
        findings.expect(false, || format!("order {order} is cancelled, but does not exist"));
    }
    Ok(findings.into_check("orders: dense, totals", format!("{expected} orders")))
}

pub(super) fn check_ledger(
    view: &View,
    derived: &mut Derived,
    summary_findings: &mut Findings,
) -> Result<Check> {
    let mut findings = Findings::default();
    let mut rows = 0;
    let summaries = view.history.index().ledger();
    let read = |number| {
        let chunk = view.history.ledger_chunk(number)?;
        check_summary(&chunk, &summaries, true, summary_findings);
        Ok(chunk)
    };
    each_row(view.state.catalog.ledger(), read, |row: &Arc<LedgerRow>| {
        rows += 1;
        derived.hash.ledger = derived.hash.ledger.wrapping_add(row.hash());
        derived.shelves.add(&view.state, row);
        if !row.is_listed() {
            return Ok(());
        }
        let sold_by = row.order.filter(|order| !row.is_count() && !derived.credits.contains(order));
        let tally = derived.tallies.entry(row.item).or_default();
        let delta = i128::from(row.delta);
        tally.left += delta;
        if is_of_current_item(view, row.item, row.index) {
            match (row.reason, sold_by) {
                (StockReason::Cancelled | StockReason::Sold, _)
                | (StockReason::Returned, Some(_)) => {
                    tally.sold -= delta;
                }
                (StockReason::Transfer, _) => {}
                _ if delta >= 0 => tally.received += delta,
                _ => tally.written_off -= delta,
            }
        }
        findings.expect(row.reason != StockReason::Cancelled || row.order.is_some(), || {
            format!("the row {row:?} has no order")
        });
        if let Some(order) = sold_by.filter(|order| derived.channel_orders.contains(order)) {
            let is_current = is_of_current_item(view, row.item, row.index);
            *derived.later_units.entry((order, row.item)).or_default() +=
                if is_current { delta } else { 0 };
        } else if row.reason == StockReason::Sold {
            *derived.later_units.entry((sold_by.unwrap_or(0), row.item)).or_default() += delta;
        } else if let Some(order) = sold_by {
            let expected = derived.ledger_rows.remove(&(order, row.item, row.index, delta < 0));
            let is_right = expected.is_some_and(|(needed, most)| {
                needed == delta.abs() || needed == 0 && delta.abs() <= most
            });
            findings.expect(is_right, || format!("the row {row:?} does not match its order"));
        }

        Ok(())
    })?;
    findings.expect(rows == view.state.catalog.ledger().next(), || {
        format!("{rows} rows found, {} expected", view.state.catalog.ledger().next())
    });
    for ((order, item), units) in &derived.later_units {
        findings.expect(*units == 0, || {
            format!("the ledger lacks {units} later units of item {item} from order {order}")
        });
    }
    for ((order, item, index, _), (units, _)) in &derived.ledger_rows {
        findings.expect(*units == 0, || {
            format!("the ledger lacks {units} units of item {item} from order {order} at {index}")
        });
    }
    Ok(findings.into_check("ledger: complete", format!("{rows} rows")))
}

fn check_summary<T: Indexed>(
    chunk: &Chunk<Arc<T>>,
    summaries: &Summaries,
    is_exact: bool,
    findings: &mut Findings,
) {
    let number = usize::try_from(chunk.first / CHUNK_ROWS).unwrap_or(usize::MAX);
    let right = summaries.get(number).is_some_and(|summary| match is_exact {
        true => summary.is_of(chunk),
        false => summary.covers(chunk),
    });
    findings
        .expect(right, || format!("the summary of the chunk from row {} on is wrong", chunk.first));
}
