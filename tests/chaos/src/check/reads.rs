//! Replies, compared with the state at their index.

use std::collections::BTreeMap;

use super::{
    Check,
    model::{ItemState, Model},
};
use crate::history::{BuyReply, Found, History, Level, LogIndex, OrderRead, StockOutcome};

/// Every read, with any consistency level, and every reply to a change of stock shows the state at
/// its index.
pub(super) fn match_model(history: &History, model: &Model) -> Check {
    let mut check = Check::new("every reply shows the state at its index");
    for read in &history.reads {
        let state = model.at(read.item, read.index);
        let matches = state.is_some_and(|state| {
            u64::try_from(state.stock) == Ok(read.stock)
                && u64::try_from(state.reserved) == Ok(read.reserved)
                && u64::try_from(state.committed) == Ok(read.committed)
                && state.version == read.version
        });
        check.expect(matches, || format!("{read:?}, but the state was {state:?}"));
        if let Level::Session(min_index) = read.level
            && read.index < min_index
        {
            check.violation(|| format!("{read:?} is older than the session"));
        }
    }
    for change in &history.stock_changes {
        if let StockOutcome::Applied { index, stock } = change.outcome {
            let state = model.at(change.item, index);
            let matches = state.is_some_and(|state| u64::try_from(state.stock) == Ok(stock));
            check.expect(matches, || format!("{change:?}, but the state was {state:?}"));
        }
    }
    check
}

/// Every refused request exceeded the available units at its index, and the refusal shows their
/// number.
pub(super) fn refusals_match_model(history: &History, model: &Model) -> Check {
    let mut check = Check::new("every refusal fits the stock at its index");
    for attempt in &history.attempts {
        let BuyReply::Refused { index, item, requested, available, .. } = attempt.reply else {
            continue;
        };
        let line = attempt.lines.as_slice().iter().find(|line| line.item == item);
        let expected = model.at(item, index).map(ItemState::available);
        let matches = line.is_some_and(|line| u64::from(line.quantity) == requested)
            && expected.map(u64::try_from) == Some(Ok(available))
            && available < requested;
        check.expect(matches, || format!("{attempt:?}, but {expected:?} were available"));
    }
    for change in &history.stock_changes {
        if let StockOutcome::Refused { index } = change.outcome {
            let available = model.at(change.item, index).map(ItemState::available);
            let matches = available.is_some_and(|available| available + change.delta < 0);
            check.expect(matches, || format!("{change:?}, but {available:?} were available"));
        }
    }
    check
}

/// Every linearizable read after the confirmation returns the order, from any node. It shows the
/// order as cancelled from the index of the cancellation on.
pub(super) fn confirmed_orders_found(
    reads: &[OrderRead],
    cancelled_at: &BTreeMap<u64, LogIndex>,
) -> Check {
    let mut check = Check::new("every node returns the confirmed orders");
    for read in reads {
        let cancelled_at = cancelled_at.get(&read.order).copied();
        let is_cancelled = cancelled_at.is_some_and(|at| at <= read.index);
        check.expect(read.found == Found::Same && read.cancelled == is_cancelled, || {
            format!("{read:?}, cancelled at index {cancelled_at:?}")
        });
    }
    check
}
