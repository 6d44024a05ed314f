//! The proposer's part in an import of orders: the search for those that the store has, and the
//! preview of the outcome.

mod review;

use std::collections::VecDeque;

use super::View;
use crate::{
    Result,
    apply::past_orders::{
        Stamp, booked, plan_import,
        search::{Review, find, unsearched_from},
    },
    disk::{
        codec,
        level::{FACTS, SEARCHED_IMPORTS},
    },
    model::{Known, LogTimeMs, Order, OrdersImported, PastOrder, Searched, StoredOrder},
    state::Namesakes,
};

/// The imports whose search is kept for their retries.
const SEARCHES_KEPT: usize = 4;

/// The newest searches of a proposer, by the hash of their orders. A search can take longer than an
/// attempt of its request may, so the next attempt continues it.
#[derive(Debug, Default)]
pub struct Searches(VecDeque<(u128, Vec<Searched>)>);

impl Searches {
    /// Searches a view for the orders of an import, and adds the results to them, if the feature
    /// level allows that. May wait for the disk.
    pub fn search(&mut self, view: &View, orders: &mut [PastOrder]) -> Result<()> {
        if view.state.level() < SEARCHED_IMPORTS {
            return Ok(());
        }
        let hash = codec::hash_of(0, &*orders);
        let place = self.0.iter().position(|(other, _)| *other == hash);
        if let Some((_, earlier)) = place.and_then(|place| self.0.remove(place)) {
            for (order, result) in orders.iter_mut().zip(earlier) {
                order.searched = Some(result);
            }
        }
        let (rows, found) = (view.state.order_count(), view.find_imported(orders)?);
        let results: Vec<_> = found.into_iter().map(|known| Searched { rows, known }).collect();
        for (order, mut result) in orders.iter_mut().zip(results.clone()) {
            review::later_changes(view, order, &mut result.known)?;
            order.searched = Some(result);
        }
        self.0.push_front((hash, results));
        self.0.truncate(SEARCHES_KEPT);
        Ok(())
    }
}

impl View {
    /// The outcome that an import would have at this time. May wait for the disk.
    pub fn preview_import(
        &self,
        orders: &[PastOrder],
        now_ms: LogTimeMs,
    ) -> Result<OrdersImported> {
        let mut known = self.find_imported(orders)?;
        for (wanted, found) in orders.iter().zip(&mut known) {
            review::later_changes(self, wanted, found)?;
        }
        let stamp = Stamp { index: self.index() + 1, at_ms: self.state.log_time_ms().max(now_ms) };
        Ok(plan_import(&self.state, stamp, orders, &known).1)
    }

    fn find_imported(&self, orders: &[PastOrder]) -> Result<Vec<Known>> {
        let review: Review<'_> =
            &|wanted, order, rows| review::stored_order(self, wanted, order, rows);
        let mut found = find(&self.state, Some(&self.history), orders, Some(review))?;
        let mut wanted = Vec::new();
        for (at, order) in orders.iter().enumerate().filter(|_| self.state.level() >= FACTS) {
            // The number of an export is no reference, but that of another Pygmy store.
            let number = order.exported_index.is_none().then_some(&order.number);
            for text in order.reference.iter().chain(number) {
                wanted.push((text.as_str(), at));
            }
        }
        let first = unsearched_from(orders, self.state.level());
        let mut visit = |at: usize, order: &Order| {
            if order.imported.is_none()
                && order.is_credit_note() == orders[at].is_credit_note
                && !booked::only_shares_number(&orders[at], order)
            {
                found[at].namesake = Some(StoredOrder {
                    date_ms: order.source.time(order.placed_ms),
                    ..StoredOrder::of(order)
                });
            }
        };
        self.with_namesakes(|all| {
            Namesakes { first, skips_imports: true, ..all }.find(wanted, &mut visit)
        })?;
        Ok(found)
    }
}
