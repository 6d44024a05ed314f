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
    },
    model::{
        Amendment, Author, BookStock, COUNT_AGE_DAYS, Command, ItemId, LogTimeMs, MAIN, Rejection,
        Sale, Shipment, Source, StockBooked, StockPast, StockSearch,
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
        let shelves = question.lines.iter().filter_map(|(id, named)| {
            let (item, location) =
                (state.item(*id)?, named.as_ref().or(own.as_ref()).unwrap_or(&MAIN));
            let shelf = question.count_ms.map(|_| item.units_at(location));
            Some(((*id, Arc::clone(location)), StockPast { shelf, ..StockPast::default() }))
        });
        let mut search = StockSearch { shelves: shelves.collect(), ..StockSearch::default() };
        question.read(state, Some(&self.history), Replay::Backward, &mut search)?;
        if let Some(count_ms) = question.count_ms {
            self.undo_shipments(count_ms, &mut search)?;
        }
        command.set_stock_search(search);
        Ok(())
    }

    /// Puts the units of the shipments since a time back on the shelves. Most have no row in the
    /// ledger, because each checkout would pay for it.
    fn undo_shipments(&self, count_ms: LogTimeMs, search: &mut StockSearch) -> Result<()> {
        let mut undo = |row: &Arc<Amendment>| -> Result<()> {
            let is_remainder = |one: &Shipment| {
                row.shipments
                    .iter()
                    .any(|other| other.taken_back.is_some_and(|(at, _)| at == one.index))
            };
            let later = row.shipments.iter().filter(|one| {
                one.at_ms >= count_ms && one.source.happened_ms.is_none() && !is_remainder(one)
            });
            for one in later {
                let Some(order) = self.order(row.order)? else { continue };
                let sale = Sale::with(&order, row);
                let order = sale.order.as_ref().unwrap_or(&order);
                for &(at, units) in &one.lines {
                    if let Some(line) =
                        order.lines.get(at as usize).filter(|line| !line.is_untracked)
                    {
                        search.add_sold(
                            &self.state,
                            (line.item, sale.index_of(at as usize)),
                            one.index,
                            units.into(),
                        );
                    }
                }
            }
            Ok(())
        };
        // A page has no times, but it is older than the last sale before the count.
        let mut sales = Rows::new(self, self.state.orders.sales(), Self::order_chunk, 0);
        sales.skip_until(&self.history.index().orders(), count_ms)?;
        sales.next = sales.next.saturating_sub(1);
        let index = sales.peek()?.map_or(0, |order| order.index);
        for (page, _) in
            self.history.cold_summaries().into_iter().filter(|(_, summary)| summary.index >= index)
        {
            self.valid_rows(self.history.cold_page(page)?).iter().try_for_each(&mut undo)?;
        }
        self.state.orders.amendments().range(..).try_for_each(undo)
    }

    /// The outcome that a request would have at a time, and the view after it.
    #[doc(hidden)]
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
        let booked = location_of(&state, (&command, author), None).and_then(|location| {
            state.set_source(Source { happened_ms, location, ..Source::default() });
            book_stock::many(&mut state, request, search)
        });
        Ok(booked.map(|booked| (booked, Self { state, history: Arc::clone(&self.history) })))
    }

    /// How much a delivery or a count has changed each shelf that it has booked.
    #[doc(hidden)]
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
