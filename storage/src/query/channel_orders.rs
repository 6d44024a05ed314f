//! Pages of the channel orders that have changed after a log index.
//!
//! Each report is in the amendment of its order, and the summary of a page of cold amendments has
//! the index of its newest change. So the listing needs no change history, which a day of sales can
//! outlast.

use super::{AmendmentReader, OrderPage, View};
use crate::{
    Result,
    model::{Amendment, Author, FullOrder, LogIndex, OrderId, channel_key},
    packed::{
        CHUNK_ROWS,
        cold_amendments::{cold_page_of, orders_of},
    },
};

/// The orders that a page may read beyond its own: those of other channels, and unchanged ones.
const FURTHER_READS_MAX: usize = 512;
/// The amendments in memory that a page compares with the index.
const COMPARED_MAX: usize = 50_000;

impl View {
    /// The channel orders of an author's channel that follow the number `after`, and have changed
    /// after a log index. A page may end early, and even be empty. May wait for the disk.
    pub fn changed_channel_orders(
        &self,
        author: &Author,
        changed_after: LogIndex,
        after: OrderId,
        limit: usize,
    ) -> Result<OrderPage> {
        let first = after.saturating_add(1);
        let is_changed = |row: &Amendment| row.index > changed_after && row.report().is_some();
        let may_be_own = |order: OrderId| self.may_be_of_channel(order, author.channel.as_deref());
        let summaries = self.history.cold_summaries();
        let pages = summaries.range(cold_page_of(first)..).filter(|(page, summary)| {
            let (first, last) = orders_of(**page).into_inner();
            summary.index > changed_after && (may_be_own(first) || may_be_own(last))
        });
        let cold = pages.flat_map(|(page, _)| orders_of(*page));
        let mut cold = cold.filter(|order| *order >= first).peekable();
        let mut recent = self.state.orders.amendments().range(first..).peekable();

        let (mut page, mut amendments) = (OrderPage::default(), AmendmentReader::new(self));
        let (mut reads, mut compared, mut last) = (0, 0, after);
        loop {
            let next = [cold.peek().copied(), recent.peek().map(|row| row.order)];
            let Some(id) = next.into_iter().flatten().min() else { return Ok(page) };
            let is_spent = reads >= limit + FURTHER_READS_MAX || compared >= COMPARED_MAX;
            if is_spent || page.rows.len() == limit {
                return Ok(OrderPage { next_after: Some(last), ..page });
            }
            last = id;
            cold.next_if_eq(&id);
            let in_memory = recent.next_if(|row| row.order == id);
            compared += 1;
            if in_memory.is_some_and(|row| !is_changed(row) || !may_be_own(id)) {
                continue;
            }
            reads += 1;
            let Some(amendment) = amendments.get(id)?.filter(|row| is_changed(row)) else {
                continue;
            };
            let Some(order) = self.order(id)? else { continue };
            let row = FullOrder::new(order, Some(amendment), None);
            let is_own = author.channel.is_none() || row.order.source.channel == author.channel;
            if is_own && author.has_order(&row.order.source, row.reference()) {
                page.rows.push(row);
            }
        }
    }

    /// Whether the chunk of an order may have an order of a channel. `false` is certain.
    fn may_be_of_channel(&self, order: OrderId, channel: Option<&str>) -> bool {
        let (Some(channel), Some(row)) = (channel, self.state.orders.numbers().row_of(order))
        else {
            return true;
        };
        let chunk = usize::try_from(row / CHUNK_ROWS).unwrap_or(usize::MAX);
        let summaries = self.history.index().orders();
        summaries.get(chunk).is_none_or(|summary| summary.filter.may_contain(channel_key(channel)))
    }
}
