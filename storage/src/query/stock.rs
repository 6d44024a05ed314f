//! The reads for a delivery or a count: the proposer's search, the preview, and the result.

use std::{collections::BTreeMap, sync::Arc};

use super::{View, rows::Rows};
use crate::{
    Result,
    apply::{
        catalog::{
            book_stock,
            stock_search::{Question, Replay},
        },
        checks::facts::{age_days, location_of},
        share_marked,
    },
    model::{
        Author, BookStock, COUNT_AGE_DAYS, Command, Delivered, ItemId, LogIndex, LogTimeMs, MAIN,
        Rejection, Source, StockBooked, StockPast, StockSearch,
    },
};

impl View {
    pub(super) fn search_stock(&self, command: &mut Command, author: &Author) -> Result<()> {
        let state = &self.state;
        let Some(mut question) = Question::of(state, command) else { return Ok(()) };
        // `apply` refuses such a count, unless it is a repetition.
        question.count_ms.take_if(|ms| age_days(state, *ms) > COUNT_AGE_DAYS);
        // A repetition may name a location that was removed since.
        let named = command.location().and_then(|name| name.as_deref());
        let own = named.map(Arc::from).or_else(|| author.location.clone());
        let time_of = |line| match &*command {
            Command::BookStock(request) => request.times.get(line).copied(),
            _ => None,
        };
        let shelves = question.lines.iter().filter_map(|line @ (id, named)| {
            let (item, location) =
                (state.item(*id)?, named.as_ref().or(own.as_ref()).unwrap_or(&MAIN));
            let shelf = question.count_ms.map(|_| item.units_at(location));
            Some((
                (*id, Arc::clone(location)),
                StockPast { shelf, count_ms: time_of(line), ..StockPast::default() },
            ))
        });
        let mut search = StockSearch { shelves: shelves.collect(), ..StockSearch::default() };
        if let Some(fact) = command.stock_fact().filter(|fact| !fact.is_unique) {
            let doubts = |(_, at): &(_, Arc<str>)| state.compares_delivery(at, fact);
            question.delivery.take_if(|_| !search.shelves.keys().any(doubts));
            if question.delivery.is_none() && !fact.needs_search() {
                return Ok(());
            }
        }
        question.read(state, Some(&self.history), Replay::Backward, &mut search)?;
        if let Some(count_ms) = question.count_ms.filter(|_| search.has_main()) {
            self.shipments_since(count_ms, &mut |one| {
                search.add(state, one, Replay::Backward, count_ms)
            })?;
        }
        command.set_stock_search(search);
        Ok(())
    }

    /// What the newest deliveries with a reference have brought to the other shelves of the items
    /// that lie on these, and those with a similar one to any of them.
    pub fn delivered_already(
        &self,
        reference: &str,
        shelves: impl Iterator<Item = (ItemId, Arc<str>)>,
    ) -> Result<Delivered> {
        let shelves = shelves.map(|shelf| (shelf, StockPast::default())).collect();
        let (mut search, history) = (StockSearch { shelves, ..Default::default() }, &self.history);
        let question = Question::of_delivery(reference);
        question.read(&self.state, Some(history), Replay::Backward, &mut search)?;
        Ok(search.delivered)
    }

    /// The rows that an entry has added to the ledger. `ms` is its log time, or an earlier one.
    pub fn rows_of_entry(&self, (index, ms): (LogIndex, LogTimeMs)) -> Result<StockBooked> {
        let read = |view: &Self, chunk| view.history.ledger_chunk(chunk);
        let mut rows = Rows::new(self, self.state.catalog.ledger(), read, 0);
        rows.skip_until(&self.history.index().ledger(), ms)?;
        rows.skip(|row| row.index < index)?;
        let first = rows.next;
        rows.skip(|row| row.index == index)?;
        Ok(StockBooked { rows: first..rows.next, ..StockBooked::default() })
    }

    /// The outcome that a request would have at a time, and the view after it.
    pub fn preview_stock(
        &self,
        (request, author): (&BookStock, &Author),
        now_ms: LogTimeMs,
    ) -> Result<Result<(StockBooked, Self), Rejection>> {
        let (mut command, mut state) = (Command::BookStock(request.clone()), self.state.clone());
        self.search_stock(&mut command, author)?;
        state.begin_entry(self.index() + 1, now_ms);
        let happened_ms = command.happened_ms().map(|ms| ms.min(state.log_time_ms()));
        let search = command.stock_fact().and_then(|fact| fact.search.as_deref());
        let booked = location_of(&state, &command, author, None).and_then(|location| {
            state.set_source(Source { happened_ms, location, ..Source::default() });
            book_stock::many(&mut state, request, search)
        });
        share_marked(&mut state);
        Ok(booked.map(|booked| (booked, Self { state, history: Arc::clone(&self.history) })))
    }

    /// How much a delivery or a count has changed each shelf that it has booked.
    pub fn stock_differences(
        &self,
        booked: &StockBooked,
    ) -> Result<BTreeMap<(ItemId, Arc<str>), i64>> {
        let read = |view: &Self, chunk| view.history.ledger_chunk(chunk);
        let mut rows = Rows::new(self, self.state.catalog.ledger(), read, booked.rows.start);
        let mut differences = BTreeMap::new();
        while rows.next < booked.rows.end
            && let Some(row) = rows.peek()?
        {
            if row.is_listed() {
                let shelf = (row.item, Arc::clone(row.source.shelf()));
                *differences.entry(shelf).or_default() += row.delta;
            }
            rows.next += 1;
        }
        Ok(differences)
    }
}
