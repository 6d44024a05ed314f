//! Visits a range of the rows of a history, packed ones and those in memory.

use std::{ops::Range, sync::Arc};

use super::State;
use crate::{
    Result,
    model::{LedgerRow, Order},
    packed::{CHUNK_ROWS, History, Sequence, SharedChunk, Summaries, Summary},
};

/// The rows, and the test for the summaries of the chunks that are visited. It also skips chunks in
/// memory.
type Walk<'a> = (Range<u64>, &'a dyn Fn(&Summary) -> bool);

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
    (wanted, may_match): Walk<'_>,
    visit: &mut dyn FnMut(&Arc<T>) -> Result<()>,
) -> Result<()> {
    for number in rows.chunks_from(wanted.start).take_while(|it| it * CHUNK_ROWS < wanted.end) {
        let summary = summaries.as_ref().and_then(|all| all.get(usize::try_from(number).ok()?));
        if summary.is_some_and(|summary| !may_match(summary)) {
            continue;
        }
        if number < rows.base() / CHUNK_ROWS {
            let chunk = read(number)?;
            (chunk.first..)
                .zip(&chunk.rows)
                .filter(|(at, _)| wanted.contains(at))
                .try_for_each(|(_, row)| visit(row))?;
        } else {
            let numbers =
                wanted.start.max(number * CHUNK_ROWS)..wanted.end.min((number + 1) * CHUNK_ROWS);
            numbers.clone().zip(rows.from(numbers.start)).try_for_each(|(_, row)| visit(row))?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::packed::Chunk;

    /// Chunk 0 has left memory, chunks 0 to 2 have summaries, and the last two have none.
    #[test]
    fn summaries_skip_chunks_also_in_memory() {
        const END: u64 = 4 * CHUNK_ROWS + 7;
        let rows = Sequence::with_rows(CHUNK_ROWS, (CHUNK_ROWS..END).map(Arc::new));
        let summary = |number| {
            Summary::of(&Chunk::<Arc<Order>> { first: number * CHUNK_ROWS, rows: Vec::new() })
        };
        let summaries: Summaries = (0..3).map(summary).map(Arc::new).collect();
        let read =
            |_| Ok(Arc::new(Chunk { first: 0, rows: (0..CHUNK_ROWS).map(Arc::new).collect() }));
        let bounds = [0, 5, CHUNK_ROWS + 5, 2 * CHUNK_ROWS + 5, END - 1, END, u64::MAX];
        for (first, end) in bounds.into_iter().flat_map(|first| bounds.map(|end| (first, end))) {
            let mut visited = Vec::new();
            let may_match = |summary: &Summary| summary.first != CHUNK_ROWS;
            walk(&rows, (Some(summaries.clone()), read), (first..end, &may_match), &mut |row| {
                visited.push(**row);
                Ok(())
            })
            .unwrap();
            let expected = (first..end.min(END)).filter(|number| number / CHUNK_ROWS != 1);
            assert!(visited.into_iter().eq(expected), "from {first} to {end}");
        }
    }
}
