//! Finds the orders with some references, in one pass over the summaries.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::{AmendmentReader, View};
use crate::{
    Result,
    model::{Author, Command, FullOrder, Order, ReferenceSearch, reference_keys},
    packed::{CHUNK_ROWS, Summary},
    state::Walk,
};

impl View {
    /// Searches all orders for the [unique reference](Command::unique_reference) of a command, and
    /// adds the result to it. May wait for the disk.
    pub fn search_reference(&self, command: &mut Command) -> Result<()> {
        self.search_facts(std::slice::from_mut(command), &Author::default())
    }

    /// Searches the history for all commands of a request that [need it](Command::needs_search).
    #[doc(hidden)]
    pub fn search_facts(&self, commands: &mut [Command], author: &Author) -> Result<()> {
        let mut wanted: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        for (at, command) in commands.iter().enumerate() {
            if let Some((reference, _)) = command.unique_reference() {
                wanted.entry(reference).or_default().push(at);
            }
        }
        let searched =
            ReferenceSearch { rows: self.state.order_count(), ..ReferenceSearch::default() };
        let mut searches = vec![searched; commands.len()];
        let mut namesakes = Vec::new();
        self.find_references(&wanted, (0, &|_| true), &mut |at, order| {
            if self.state.is_same_sale(&commands[at], author, order) {
                let is_repeated = self.state.repeats_sale(&commands[at], author, order);
                searches[at].offer(order, author, is_repeated);
                namesakes.extend(searches[at].is_reused.then_some((at, order.id)));
            }
        })?;
        for (at, id) in namesakes {
            if searches[at].is_reused
                && let Some(row) = self.full_order(id)?
            {
                let is_repeated = self.state.repeats_changed_sale(&commands[at], author, &row);
                searches[at].offer(&row.order, author, is_repeated);
            }
        }
        for (command, found) in commands.iter_mut().zip(searches) {
            match command.reference_search() {
                Some(search) => *search = found,
                None => self.search_stock(command, author)?,
            }
        }
        Ok(())
    }

    /// The channel order with a reference. May wait for the disk.
    #[doc(hidden)]
    pub fn channel_order(&self, reference: &str) -> Result<Option<FullOrder>> {
        let mut found = None;
        self.find_references(&[(reference, vec![0])].into(), (0, &|_| true), &mut |_, order| {
            found = found.or(order.is_stock_only.then_some(order.id));
        })?;
        found.map_or(Ok(None), |id| self.full_order(id))
    }

    /// Visits the orders whose present reference is wanted, oldest first, once for each position
    /// that wants it.
    pub(super) fn find_references(
        &self,
        wanted: &BTreeMap<&str, Vec<usize>>,
        (first, is_needed): Walk<'_>,
        visit: &mut dyn FnMut(usize, &Order),
    ) -> Result<()> {
        if wanted.is_empty() {
            return Ok(());
        }
        let orders = &self.state.orders;
        let keys: Vec<_> = wanted.keys().map(|text| reference_keys(text)).collect();
        let mut corrected: BTreeSet<_> =
            keys.iter().flat_map(|[key, _]| orders.amendments().with_text(*key)).collect();
        let is_wanted =
            |text: &Option<Arc<str>>| text.as_deref().is_some_and(|text| wanted.contains_key(text));
        for (page, summary) in self.history.cold_summaries() {
            let may_have = |[key, _]: &[u64; 2]| summary.texts.may_contain(*key);
            if summary.index > self.index()
                || !summary.texts.is_empty() && keys.iter().any(may_have)
            {
                let rows = self.valid_rows(self.history.cold_page(page)?).into_iter();
                corrected.extend(
                    rows.filter(|row| row.reference.as_ref().is_some_and(is_wanted))
                        .map(|row| row.order),
                );
            }
        }
        let may_match = |summary: &Summary| {
            keys.iter().any(|keys| summary.may_have_reference(*keys))
                || corrected.range(orders.ids_of_chunk(summary.first / CHUNK_ROWS)).next().is_some()
        };
        let mut amendments = AmendmentReader::new(self);
        self.state.walk_orders(
            Some(&self.history),
            (first, &|summary| is_needed(summary) && may_match(summary)),
            &mut |order| {
                if is_wanted(&order.reference) || corrected.contains(&order.id) {
                    let row = FullOrder::new(Arc::clone(order), amendments.get(order.id)?, None);
                    row.reference()
                        .and_then(|text| wanted.get(text))
                        .into_iter()
                        .flatten()
                        .for_each(|at| visit(*at, order));
                }
                Ok(())
            },
        )
    }
}
