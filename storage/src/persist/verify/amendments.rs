//! Checks what has happened to orders since their sale: each unit and each cent is accounted for.

use std::sync::Arc;

use super::{Derived, each_row, growth, is_of_current_item};
use crate::{
    Result,
    disk::level::JOURNAL,
    model::{
        Amendment, EntryKind, FullOrder, Hashed, Money, OpenLine, Order, PastRefund, RefundRow,
        Return, UsedFields,
    },
    packed::cold_amendments::{self, PageSummary},
    query::{AmendmentReader, View},
    state::{Check, Findings},
};

/// The checks of each order with its amendment, during the scan over the orders.
pub(super) struct OrderChecks<'a> {
    view: &'a View,
    amendments: AmendmentReader<'a>,
    findings: Findings,
    fields: UsedFields,
    /// The numbers of orders with an amendment, and with erased data.
    amended: u64,
    erased: usize,
}

impl<'a> OrderChecks<'a> {
    pub(super) fn new(view: &'a View) -> Self {
        let (amendments, findings) = (AmendmentReader::new(view), Findings::default());
        Self { view, amendments, findings, fields: UsedFields::default(), amended: 0, erased: 0 }
    }

    pub(super) fn check(&mut self, order: &Arc<Order>, derived: &mut Derived) -> Result<()> {
        let (id, amendment) = (order.id, self.amendments.get(order.id)?);
        let cancellation = derived.cancellations.remove(&id);
        let row = FullOrder::new(Arc::clone(order), amendment, cancellation);
        self.fields.add(order);
        self.check_money(&row, derived);
        let is_found =
            row.reference().is_none_or(|text| self.view.state.orders.finds(text, order.id));
        self.findings
            .expect(is_found, || format!("the index lacks the reference of order {}", order.id));
        derived.counts.check_order(&self.view.state, &row);
        if let Some(amendment) = &row.amendment {
            self.check_amendment(&row, amendment, derived);
            growth::check_additions((order, amendment), derived, &mut self.findings);
            if let Some(report) = amendment.report() {
                growth::check_report(self.view, (amendment, report), derived, &mut self.findings);
                return Ok(());
            }
        }
        let is_changed = row.amendment.is_some() || row.cancellation.is_some();
        if is_changed || order.commits {
            self.check_units(&row, derived);
        }
        Ok(())
    }

    fn check_amendment(&mut self, row: &FullOrder, amendment: &Amendment, derived: &mut Derived) {
        let (state, id, index) = (&self.view.state, row.order.id, amendment.index);
        self.amended += 1;
        let is_later_return = |one: &Return| one.restocked && one.index > row.order.index;
        if row.order.imported.is_some() && amendment.returns.iter().any(is_later_return) {
            derived.credits.insert(id);
        }
        self.erased += usize::from(amendment.erased.any());
        self.fields.amend(amendment);
        let erased = state.orders.erased().get(&id).copied().unwrap_or_default();
        self.findings.expect(erased == amendment.erased, || {
            format!("the list of erased data does not match the amendment of order {id}")
        });
        // The sale and the cancellation are reported as such.
        let reported = derived.changes.amended.remove(&id);
        let is_cancellation = row.cancellation.as_ref().is_some_and(|one| one.index == index);
        let is_right = match index == row.order.index || is_cancellation {
            true => reported.is_none_or(|reported| reported < index || row.order.is_stock_only),
            false => reported == (index > state.changes.complete_after()).then_some(index),
        };
        self.findings.expect(is_right, || {
            format!("order {id} changed at {index}, the change history has {reported:?}")
        });
        derived.hash.amendments = derived.hash.amendments.wrapping_add(amendment.hash());
    }

    /// Each unit of a line waits, is on the shelf, was shipped, or was cancelled.
    fn check_units(&mut self, row: &FullOrder, derived: &mut Derived) {
        let (order, id, sale) = (&row.order, row.order.id, row.sale());
        let amendment = row.amendment.as_deref().cloned().unwrap_or_default();
        let mut expect_row = |at: usize, index, is_written_off, units: u64| {
            let item = order.lines[at].item;
            let is_needed = is_of_current_item(self.view, item, sale.index_of(at));
            let key = (id, item, index, is_written_off);
            let (needed, most) = derived.ledger_rows.entry(key).or_default();
            *needed += if is_needed { i128::from(units) } else { 0 };
            *most += i128::from(units);
        };
        let mut open = amendment.open.iter().peekable();
        for (at, (line, progress)) in order.lines.iter().zip(sale.progress(&amendment)).enumerate()
        {
            let open = open.next_if(|open| (open.line as usize, open.item) == (at, line.item));
            let allocated = open.map_or(0, |open| open.allocated);
            let cancelled =
                row.cancellation.as_ref().filter(|_| !line.is_untracked || sale.ships(at));
            let freed = cancelled.map_or(0, |_| sale.cancelled_units(at, &progress));
            if let Some(cancellation) = cancelled.filter(|_| freed > 0 && !line.is_untracked) {
                expect_row(at, cancellation.index, false, freed);
            }
            let sum = |units: &[u64]| units.iter().copied().map(u128::from).sum::<u128>();
            let (sold, unshipped) = (sum(&[line.quantity]), sum(&[allocated, progress.waiting]));
            let is_right = match sale.ships(at) {
                true => {
                    unshipped + sum(&[progress.shipped, progress.cancelled, freed]) == sold
                        && progress.returned <= progress.shipped
                }
                false => {
                    unshipped + sum(&[progress.returned, progress.cancelled, freed]) <= sold
                        && (allocated, progress.shipped) == (0, 0)
                }
            };
            self.findings.expect(is_right, || {
                format!("line {at} of order {id} has {sold} units, but {progress:?} and {open:?}")
            });
            if amendment.pickup_location.is_none() {
                let tally = derived.tallies.entry(line.item).or_default();
                tally.allocated += i128::from(open.map_or(0, OpenLine::counted));
                tally.waiting += i128::from(progress.waiting);
            }
        }
        let is_later = row.cancellation.as_ref().is_none_or(|one| match one.imported_ms {
            Some(_) => one.index == order.index,
            None => one.index > order.index,
        });
        self.findings.expect(open.next().is_none() && is_later, || {
            format!("the changes of order {id} do not match it: {row:?}")
        });
        for one in &amendment.returns {
            for &(at, units) in &one.subject.cancelled {
                if order.lines.get(at as usize).is_some_and(|line| !line.is_untracked) {
                    expect_row(at as usize, one.index, false, units);
                }
            }
            for (place, &(item, units)) in one.lines.iter().enumerate() {
                let at = match one.positions.get(place) {
                    Some(at) => *at as usize,
                    None => order.lines.iter().take_while(|line| line.item != item).count(),
                };
                let line = order.lines.get(at).filter(|line| line.item == item);
                self.findings.expect(line.is_some(), || {
                    format!("the returns of order {id} do not match it: {one:?}")
                });
                if line.is_some_and(|line| !line.is_untracked) {
                    expect_row(at, one.index, false, units);
                    if !one.restocked {
                        expect_row(at, one.index, true, units);
                    }
                }
            }
        }
    }

    /// No more is refunded than was paid.
    fn check_money(&mut self, row: &FullOrder, derived: &mut Derived) {
        let (id, mut balance) = (row.order.id, [0; 2]);
        book(&mut balance, EntryKind::Sale, row.order.paid());
        let mut imported = Vec::new();
        for (number, one) in (1..).zip(row.returns()) {
            let (kind, money) =
                (EntryKind::of_return(number, !one.lines.is_empty()), row.refund_of(one));
            book(&mut balance, kind, money);
            if one.index == row.order.index && row.order.imported.is_some() {
                imported.push(PastRefund { kind, money, at_ms: one.at_ms });
            } else {
                let refund = RefundRow::of(id, number, one, row.order.currency);
                derived.refund_rows.insert((one.index, false), refund);
            }
        }
        let cancelled_ms = row.cancellation.as_ref().and_then(|one| one.imported_ms);
        if let Some((at_ms, money)) = cancelled_ms.zip(row.cancel_refund()) {
            imported.push(PastRefund { kind: EntryKind::Cancellation, money, at_ms });
        }
        let rows = row.order.imported.as_ref().map_or(&[][..], |imported| &imported.refunds);
        let is_equal =
            rows.len() == imported.len() && imported.iter().all(|one| rows.contains(one));
        self.findings.expect(is_equal, || {
            format!("order {id} was imported with {rows:?}, its changes give {imported:?}")
        });
        book(&mut balance, EntryKind::Cancellation, row.cancel_refund().unwrap_or_default());
        let recorded = row.amendment.as_ref().and_then(|amendment| amendment.cancel_refund);
        let is_recorded = recorded == row.cancellation.as_ref().and_then(|one| one.refund);
        let is_covered = balance.iter().all(|cents| *cents >= 0) || row.order.is_credit_note();
        self.findings.expect(is_covered && is_recorded, || {
            format!("the refunds of order {id} leave {balance:?} of its payment and its tax")
        });
        derived.balance = [0, 1].map(|at| derived.balance[at] + balance[at]);
    }

    pub(super) fn finish(mut self, derived: &Derived) -> Result<Check> {
        let (view, findings) = (self.view, &mut self.findings);
        let state = &view.state;
        for order in derived.changes.amended.keys() {
            findings
                .expect(false, || format!("only the change history has a change of order {order}"));
        }
        findings.expect(state.order_fields().include(self.fields), || {
            format!("the orders have {:?}, the state has {:?}", self.fields, state.order_fields())
        });
        findings.expect(
            state.orders.amendments().is_consistent() && self.erased == state.orders.erased().len(),
            || "the lists of orders do not match the amendments".to_owned(),
        );
        for page in view.history.archive_pages().map(|key| key.number()) {
            let Some((record, summary)) = view.history.cold_record(page)? else { continue };
            let rows = cold_amendments::decode(page, &record)?;
            let is_right = rows.iter().all(|row| row.open.is_empty());
            findings.expect(
                is_right && PageSummary::of(&rows, summary.references.is_some()) == *summary,
                || format!("page {page} of the archive has open orders, or a wrong summary"),
            );
        }
        let counted = format!("{} orders, {} open", self.amended, state.open_order_count());
        Ok(self.findings.into_check("amendments: returned units", counted))
    }
}

/// Adds a payment to a balance and to that of its tax, or subtracts a refund.
fn book(balance: &mut [i128; 2], kind: EntryKind, money: Money) {
    let sign = if kind == EntryKind::Sale { 1 } else { -1 };
    balance[0] += sign * i128::from(money.cents);
    balance[1] += sign * i128::from(money.tax_cents);
}

/// The journal has each return once, and the same balance as the orders.
pub(super) fn check_refunds(view: &View, derived: &mut Derived) -> Result<Check> {
    let mut findings = Findings::default();
    let read = |number| view.history.refund_chunk(number);
    each_row(view.state.orders.refunds(), read, |row| {
        let expected = derived.refund_rows.pop_first().map(|(_, row)| row);
        findings.expect(expected.as_ref() == Some(row), || {
            format!("the journal has {row:?}, the orders have {expected:?}")
        });
        derived.hash.refunds = derived.hash.refunds.wrapping_add(row.hash());
        Ok(())
    })?;
    let (mut rows, mut balance) = (0u64, [0; 2]);
    if view.state.level() >= JOURNAL && findings.mismatches.is_empty() {
        let mut journal = view.journal(0..u64::MAX, None)?.with_imported([0; 3]);
        while let Some(entry) = journal.read()? {
            book(&mut balance, entry.kind, entry.money);
            rows += 1;
        }
        findings.expect(balance == derived.balance && derived.refund_rows.is_empty(), || {
            format!("amount and tax add up to {balance:?}, the orders have {:?}", derived.balance)
        });
    }
    Ok(findings.into_check("journal: paid = kept + refunded", format!("{rows} rows")))
}
