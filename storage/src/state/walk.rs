//! Visits the rows of a history from a number on, packed ones and those in memory.

use std::sync::Arc;

use super::State;
use crate::{
    Result,
    model::{LedgerRow, Order},
    packed::{CHUNK_ROWS, History, Sequence, SharedChunk, Summaries, Summary},
};

/// The first row, and the test for the packed chunks that are read.
pub(crate) type Walk<'a> = (u64, &'a dyn Fn(&Summary) -> bool);

impl State {
    pub(crate) fn walk_orders(
        &self,
        history: Option<&History>,
        from: Walk<'_>,
        visit: &mut dyn FnMut(&Arc<Order>) -> Result<()>,
    ) -> Result<()> {
        let read = |number| {
            Ok(self.orders.without_erased(History::required(history)?.order_chunk(number)?))
        };
        walk(self.orders.sales(), (history.map(|all| all.index().orders()), read), from, visit)
    }

    pub(crate) fn walk_ledger(
        &self,
        history: Option<&History>,
        from: Walk<'_>,
        visit: &mut dyn FnMut(&Arc<LedgerRow>) -> Result<()>,
    ) -> Result<()> {
        let read = |number| History::required(history)?.ledger_chunk(number);
        walk(self.catalog.ledger(), (history.map(|all| all.index().ledger()), read), from, visit)
    }
}

fn walk<T>(
    rows: &Sequence<Arc<T>>,
    (summaries, read): (Option<Summaries>, impl Fn(u64) -> Result<SharedChunk<T>>),
    (first, may_match): Walk<'_>,
    visit: &mut dyn FnMut(&Arc<T>) -> Result<()>,
) -> Result<()> {
    for number in first / CHUNK_ROWS..rows.base() / CHUNK_ROWS {
        let summary = summaries.as_ref().and_then(|all| all.get(usize::try_from(number).ok()?));
        if summary.is_none_or(|summary| may_match(summary)) {
            let chunk = read(number)?;
            (chunk.first..)
                .zip(&chunk.rows)
                .filter(|(at, _)| *at >= first)
                .try_for_each(|(_, row)| visit(row))?;
        }
    }
    rows.from(first).try_for_each(visit)
}
