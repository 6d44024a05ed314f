//! Checks the idempotency records, and the stubs and summaries that are derived from them.

use crate::{
    Result,
    model::{KeyRecord, OrderId, Outcome, Pool, StateHash},
    query::View,
    state::{Check, Findings, State, Stub},
};

pub(super) fn check_keys(view: &View, hash: &mut StateHash) -> Result<Check> {
    let mut findings = Findings::default();
    let (state, keys) = (&view.state, &view.state.keys);
    for pool in Pool::ALL {
        let (mut stubs, mut newest_ms) = (keys[pool].iter(), 0);
        for number in keys.chunks(pool) {
            let (chunk, summary) = (keys.chunk(number, Some(&view.history))?, keys.summary(number));
            for (number, record) in (chunk.first..).zip(&chunk.rows) {
                let (key, stub) = (record.key, Stub::of(record));
                check_orders(state, record, &mut findings);
                findings.expect(record.at_ms >= newest_ms, || {
                    format!("{key:?} is older than the record before it")
                });
                findings.expect(stubs.next() == Some((number, stub)), || {
                    format!("{key:?} differs from its stub in memory")
                });
                findings.expect(summary.is_none_or(|it| it.covers(&record.outcome)), || {
                    format!("{key:?} is missing in the summary of its chunk")
                });
                newest_ms = record.at_ms;
                hash.keys = hash.keys.wrapping_add(stub.hash);
            }
        }
    }
    Ok(findings.into_check("idempotency records", format!("{} records", state.key_count())))
}

fn check_orders(state: &State, record: &KeyRecord, findings: &mut Findings) {
    let mut check_order = |id: OrderId| {
        findings.expect(state.orders.row_of(id).is_some(), || {
            format!("{:?} has placed order {id}, which does not exist", record.key)
        });
    };
    match &record.outcome {
        Outcome::Ordered(id) | Outcome::Amended(id) | Outcome::ReportIgnored(id) => {
            check_order(*id)
        }
        Outcome::Batch(batch) => batch.orders().for_each(check_order),
        Outcome::Cancelled(cancellation) => check_order(cancellation.order),
        Outcome::OrderChanged(revision) => check_order(revision.order),
        Outcome::Item(_)
        | Outcome::Restocked(_)
        | Outcome::PolicySet
        | Outcome::NodeId(_)
        | Outcome::Rejected(_)
        | Outcome::Deleted { .. }
        | Outcome::Imported(_)
        | Outcome::Reservation(_)
        | Outcome::MaintenanceSet(_)
        | Outcome::TokenChanged(())
        | Outcome::StockBooked(_)
        | Outcome::NothingHeld(())
        | Outcome::SkusDismissed(_)
        | Outcome::RegistryChanged(())
        | Outcome::NumbersSkipped(())
        | Outcome::Ticked
        | Outcome::PurgeStarted(())
        | Outcome::OrdersImported(_)
        | Outcome::Level(_)
        | Outcome::Erased { .. } => {}
    }
}
