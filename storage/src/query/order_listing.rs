//! Pages of orders that match a filter.

use std::{ops::Range, sync::Arc};

use super::{AmendmentReader, View, Work, orders::AmendedKeys, search::fold};
use crate::{
    Result,
    model::{
        Amendment, Fulfillment, FullOrder, ItemId, LogTimeMs, Order, OrderId, OrderStatus,
        SourceFilter, UnknownSale, customer_key, erased_reference::stands_for, label_key,
        reference_key, reference_keys, shop_number, shop_number_key,
    },
    packed::{CHUNK_ROWS, ChunkBudget, Criteria, HistoryScan, ScanOrder, Step, Summary},
};

/// A filter for orders. All conditions must match.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OrderFilter {
    /// Orders with this item.
    pub item: Option<ItemId>,
    /// Orders of this customer.
    pub customer: Option<String>,
    /// Orders with this reference of the client.
    pub reference: Option<String>,
    /// Orders with this status.
    pub status: Option<OrderStatus>,
    /// Orders with this label of the shop.
    pub label: Option<String>,
    /// Orders placed at this log time or later.
    pub from_ms: Option<LogTimeMs>,
    /// Orders placed before this log time.
    pub to_ms: Option<LogTimeMs>,
}

/// The selection and the direction of a listing of orders.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OrderListing {
    /// Customer, reference and label are compared with the current ones.
    pub filter: OrderFilter,
    /// The current customer contains each word of this text, whatever its case and accents. No
    /// summary can exclude a chunk for it.
    pub customer_contains: Option<String>,
    /// Open orders in this state.
    pub fulfillment: Option<Fulfillment>,
    /// Whether it begins with the highest number.
    pub newest_first: bool,
    /// Whether the customer of the sale matches, too, after a correction.
    pub has_former: bool,
    /// Only those of an actor or a channel.
    pub source: SourceFilter,
    /// Open orders that are bound to this location.
    pub pickup_location: Option<Arc<str>>,
    /// Channel orders whose sales wait for an item with this SKU, or with `Some(None)` for any.
    pub unknown_sku: Option<Option<String>>,
    /// Only the order with this number.
    pub id: Option<OrderId>,
    /// Open orders of both kinds that wait for this work.
    pub work: Option<Work>,
    /// See [`Order::fulfillment_location`].
    pub fulfillment_location: Option<Arc<str>>,
    /// Orders that were sold with this [`shop_number`], and still have it.
    pub shop_number: Option<String>,
    /// Whether the period is that of the [sale](Order::sold_ms), and not that of the booking.
    pub is_by_sale: bool,
    /// Orders that are cancelled as a whole or in all of their units, or the others.
    pub is_void: Option<bool>,
}

impl From<OrderFilter> for OrderListing {
    fn from(filter: OrderFilter) -> Self {
        Self { filter, ..Self::default() }
    }
}

/// A page of orders with their later changes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OrderPage {
    /// The orders.
    pub rows: Vec<FullOrder>,
    /// The next page continues after this number; `None` on the last one.
    pub next_after: Option<OrderId>,
}

impl OrderListing {
    /// Whether an order is open in the wanted way. Packers read the ready orders, but another
    /// system packs a channel order, and a bound one is collected.
    fn has_open(&self, row: &Amendment) -> bool {
        let is_in_state = self.fulfillment.is_none() || row.fulfillment() == self.fulfillment;
        let is_packed = row.report().is_none() && row.pickup_location.is_none();
        is_in_state
            && self.work.is_none_or(|work| work.includes(row))
            && match &self.pickup_location {
                Some(name) => row.open_at() == Some(name),
                None => is_packed || self.fulfillment != Some(Fulfillment::Ready),
            }
    }

    /// Whether an open order may have the wanted channel and location. Forgotten orders lie far
    /// apart, so each one that is read costs a chunk or a part of one.
    fn may_list(&self, row: &Amendment, location: Option<&Arc<str>>) -> bool {
        // Only an order that commits its units has had its amendment since its sale.
        let knows_channel = row.commits;
        let (channel, place) = (&self.source.channel, self.fulfillment_location.as_ref());
        (channel.is_none() || !knows_channel || *channel == row.channel)
            && place.zip(location).is_none_or(|(wanted, own)| wanted == own)
    }

    fn has_unknown(&self, sale: &UnknownSale) -> bool {
        let wanted = self.unknown_sku.as_ref().and_then(Option::as_deref);
        wanted.is_none_or(|wanted| sale.skus().any(|(sku, _)| sku.trim() == wanted.trim()))
    }

    /// Whether the texts of an order match.
    fn matches_texts(&self, row: &FullOrder) -> bool {
        let OrderFilter { customer, reference, label, .. } = &self.filter;
        let is = |wanted: &Option<String>, text| wanted.is_none() || wanted.as_deref() == text;
        let is_former = self.has_former && is(customer, row.order.customer.as_deref());
        let was_erased = || {
            row.reference().zip(reference.as_deref()).is_some_and(|(own, it)| stands_for(own, it))
        };
        (is(customer, row.customer()) || is_former)
            && (is(reference, row.reference()) || was_erased())
            && is(label, row.label())
            && is(&self.shop_number, row.reference().and_then(shop_number))
    }

    /// Whether an order matches what only its amendment can tell.
    fn matches_state(&self, row: &FullOrder, is_cancelled: bool) -> bool {
        let location = row.order.fulfillment_location(row.amendment.as_deref());
        let is_void = || {
            let progress = row.progress();
            let mut lines = row.order.lines.iter().zip(&progress);
            let has_none_left = lines.all(|(line, progress)| progress.cancelled >= line.quantity);
            is_cancelled || has_none_left && !progress.is_empty()
        };
        self.fulfillment_location.as_ref().is_none_or(|wanted| wanted == location)
            && self.is_void.is_none_or(|wanted| wanted == is_void())
    }

    /// Whether it may read many orders that it does not list, because no index has its filter.
    pub fn is_scan(&self) -> bool {
        let OrderFilter { customer, reference, .. } = &self.filter;
        let is_indexed = self.lists_open()
            || self.id.is_some()
            || [customer, reference, &self.shop_number].iter().any(|it| it.is_some());
        let needs_amendments = self.fulfillment_location.is_some() || self.is_void == Some(true);
        self.customer_contains.is_some() || needs_amendments && !is_indexed
    }

    fn lists_open(&self) -> bool {
        self.fulfillment.is_some() || self.pickup_location.is_some() || self.work.is_some()
    }
}

impl View {
    /// The orders of a listing that follow the one with the number `after`.
    ///
    /// Reads a limited number of packed chunks: see
    /// [`CHUNKS_READ_MAX`](crate::packed::CHUNKS_READ_MAX). A page that reaches the limit
    /// ends early and still has the start of the next one.
    pub fn list_orders(
        &self,
        listing: &OrderListing,
        after: Option<OrderId>,
        limit: usize,
    ) -> Result<OrderPage> {
        let mut page = self.scan_orders(listing, after, limit)?;
        let orders: Vec<_> = page.rows.iter().map(|row| Arc::clone(&row.order)).collect();
        for (row, cancellation) in page.rows.iter_mut().zip(self.cancellations_of(&orders)?) {
            row.cancellation = cancellation;
        }
        Ok(page)
    }

    /// Like [`list_orders`](Self::list_orders), without the cancellations.
    pub(crate) fn scan_orders(
        &self,
        listing: &OrderListing,
        after: Option<OrderId>,
        limit: usize,
    ) -> Result<OrderPage> {
        let (state, filter) = (&self.state, &listing.filter);
        let numbers = state.orders.numbers();
        let rows_below = |id: OrderId| numbers.rows_up_to(id.saturating_sub(1));
        let (direction, rows) = match listing.newest_first {
            true => (ScanOrder::NewestFirst, 0..after.map_or(u64::MAX, rows_below)),
            false => (ScanOrder::OldestFirst, numbers.rows_up_to(after.unwrap_or(0))..u64::MAX),
        };
        let rows = match listing.id {
            Some(id) => rows.start.max(rows_below(id))..rows.end.min(numbers.rows_up_to(id)),
            None => rows,
        };
        let mut amendments = AmendmentReader::new(self);
        let amended = AmendedKeys::of(self);
        let customer = filter.customer.as_deref().map(customer_key);
        let reference = filter.reference.as_deref().map(reference_key);
        let both_keys = filter.reference.as_deref().map(reference_keys);
        let label = filter.label.as_deref().map(label_key);
        let item = filter.item;
        let has_item = |order: &Order| {
            filter.item.is_none_or(|item| order.lines.iter().any(|line| line.item == item))
        };
        // Each text and the item must be that of the sale, or else that of an amendment.
        let may_match = |first, last, [has_customer, has_reference, has_item]: [bool; 3]| {
            let texts = [(customer, has_customer), (reference, has_reference), (label, false)];
            texts.into_iter().all(|(key, is_sold_with)| {
                key.is_none_or(|key| is_sold_with || amended.may_have_text(key, first, last))
            }) && item.is_none_or(|item| has_item || amended.may_have_item(item, first, last))
        };
        let period_ms = filter.from_ms.unwrap_or(0)..filter.to_ms.unwrap_or(LogTimeMs::MAX);
        let is_in_period = |summary: &Summary| {
            let imported = summary.imported;
            let first_ms =
                if listing.is_by_sale { summary.earliest_ms() } else { summary.first_ms };
            imported.is_some_and(|span| span.has_sales_in(&period_ms))
                || first_ms < period_ms.end && !imported.is_some_and(|span| span.is_whole())
        };
        let number = listing.shop_number.as_deref();
        let number_key = number.map(shop_number_key);
        let chunk_may_match = |summary: &Summary| {
            let sold_with = [
                customer.is_some_and(|key| summary.filter.may_contain(key)),
                both_keys.is_some_and(|keys| summary.may_have_reference(keys)),
                item.is_some_and(|item| summary.may_have_item(item)),
            ];
            let (first, last) = state.orders.ids_of_chunk(summary.first / CHUNK_ROWS).into_inner();
            is_in_period(summary)
                && number_key.is_none_or(|key| summary.may_have_detail(key))
                && may_match(first, last, sold_with)
        };
        let is_open = |row: &Arc<Amendment>| {
            listing.has_open(row) && listing.may_list(row, self.known_location(row))
        };
        let lists_open = listing.lists_open();
        let (unknown, lists_unknown) = (state.unknown_sales.all(), listing.unknown_sku.is_some());
        let has_list = reference.is_some()
            || lists_open
            || lists_unknown
            || filter.status == Some(OrderStatus::Cancelled);
        let first_row = |rows: Range<u64>| {
            if let Some(reference) = &filter.reference {
                let (first, last) = state.orders.bounds_of(reference, rows)?;
                return Some(if listing.newest_first { last } else { first });
            }
            let ids = numbers.of_row(rows.start)..numbers.of_row(rows.end);
            if lists_unknown {
                let mut all = unknown.range(ids).filter(|(_, sale)| listing.has_unknown(sale));
                let found = if listing.newest_first { all.next_back() } else { all.next() };
                return found.map(|(order, _)| rows_below(*order));
            }
            if !lists_open {
                let mut all = state.orders.cancelled().range(ids);
                let found = if listing.newest_first { all.next_back() } else { all.next() };
                return found.map(|(order, _)| rows_below(*order));
            }
            let mut open = state.orders.amendments().range(ids).filter(|row| is_open(row));
            let found = if listing.newest_first { open.next_back() } else { open.next() };
            found.map(|row| rows_below(row.order))
        };
        let criteria = Criteria {
            keys: listing.source.keys().collect(),
            from_ms: period_ms.start,
            // The date of an imported order is before its log time, and so is a late report's.
            to_ms: filter.to_ms.filter(|_| !state.order_fields().imported && !listing.is_by_sale),
            chunks: Some(&chunk_may_match),
            rows: has_list.then_some(&first_row),
        };
        let read = |row| match has_list || listing.id.is_some() {
            true => Ok(state.orders.without_erased(self.history.orders_around(row)?)),
            false => self.order_chunk(row / CHUNK_ROWS),
        };
        let summaries = self.history.index().orders();
        let mut scan =
            HistoryScan::new(state.orders.sales(), summaries, read, criteria, direction, rows);
        let is_candidate = |order: &Order| {
            let sold_with = [
                order.customer.as_deref() == filter.customer.as_deref(),
                order.reference.as_deref() == filter.reference.as_deref(),
                has_item(order),
            ];
            filter.status.is_none_or(|status| state.status_of(order) == status)
                && (!lists_open || state.amendment(order.id).is_some_and(is_open))
                && (!lists_unknown
                    || unknown.get(&order.id).is_some_and(|it| listing.has_unknown(it)))
                && listing.source.matches(&order.source)
                && period_ms.contains(&if listing.is_by_sale {
                    order.sold_ms()
                } else {
                    order.date_ms()
                })
                && (number.is_none() || number == order.reference.as_deref().and_then(shop_number))
                && may_match(order.id, order.id, sold_with)
        };
        let words = listing.customer_contains.as_deref().map(fold);
        let has_words = |row: &FullOrder| {
            let Some(words) = &words else { return true };
            let name = row.customer().map(fold);
            name.is_some_and(|name| words.split_whitespace().all(|word| name.contains(word)))
        };
        let mut rows: Vec<FullOrder> = Vec::new();
        let mut budget = ChunkBudget::of_page(limit);
        let next_after = loop {
            let order = match scan.next(&mut budget, is_candidate)? {
                Step::Row(_, order) => order,
                Step::End => break None,
                // The newest of the remaining rows is the order below this number.
                Step::OverBudget => {
                    break Some(numbers.of_row(scan.boundary()) - u64::from(!listing.newest_first));
                }
            };
            let amendment = amendments.get(order.id)?;
            let row = FullOrder::new(order, amendment, None);
            // A channel order that has never had a line only keeps a revision.
            let is_shown =
                !(row.order.is_stock_only && row.order.lines.is_empty()) || listing.has_former;
            let is_cancelled = state.status_of(&row.order) == OrderStatus::Cancelled;
            let matches = listing.matches_texts(&row) && listing.matches_state(&row, is_cancelled);
            match is_shown && matches && has_words(&row) && has_item(&row.order) {
                true if rows.len() < limit => rows.push(row),
                true => break rows.last().map(|row| row.order.id),
                false => {}
            }
        };
        Ok(OrderPage { rows, next_after })
    }
}
